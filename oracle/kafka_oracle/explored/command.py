"""The command `explored-paths`."""

import json
import re
import shutil
import tempfile
from argparse import ArgumentParser
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from functools import cache, partial
from pathlib import Path

from .. import home
from ..driver import Driver
from ..unusual.schema import Json
from .cluster import Cluster, StuckError
from .path import UpgradePath
from .requests import SCHEMAS


def record(path: UpgradePath, folder: Path, tools: Callable[[str], Driver]) -> Json:
    recording: Json = {"responses": [], "steps": [], "stuck": None}
    with Cluster(path, folder, tools) as cluster:
        try:
            for number, line in path.lines.items():
                if path.is_sent(number):
                    recording["responses"].append({"line": number, "request": line, "codes": cluster.request(line, path.responses[number])})
                elif line == "audit":
                    # The cluster gets its past between the first two audits.
                    if len(recording["steps"]) == 1:
                        cluster.age()
                    recording["steps"].append({"line": number, **cluster.audit()})
                    print(f"  audit {len(recording['steps'])} of {len(path.audits)}", flush=True)
                else:
                    cluster.execute(line)
            if path.exits:
                cluster.wait(lambda _: cluster.exits().keys() >= path.exits.keys(), quiet=10)
        except StuckError as error:
            recording["stuck"] = f"line {number}: {error}"
        return recording | {"exits": cluster.exits()}


def differences(path: UpgradePath, recording: Json, simulated: Callable[[int], dict[int, set[str]]]) -> Iterator[str]:
    if [step["line"] for step in recording["steps"]] != path.audits or (recording["stuck"] and not recording["exits"]):
        yield f"the real servers did not take the whole path: {recording['stuck']}"
    for node in sorted({*path.exits, *recording["exits"]}):
        real, model = recording["exits"].get(node, "no exit"), path.exits.get(node, "no exit")
        if not any(exception in model for exception in re.findall(r"\w+Exception", real)):
            yield f"node {node}: real {real}; model {model}"
    for response in recording["responses"]:
        if response["codes"][-1] != (code := path.responses.get(response["line"])):
            yield f"line {response['line']}, `{response['request']}`: real {', '.join(response['codes'])}; model {code}"
    for step in recording["steps"]:
        nodes = simulated(step["line"])
        if sorted(nodes) != step["running"]:
            yield f"line {step['line']}, running nodes: real {step['running']}; model {sorted(nodes)}"
        for fact in sorted({fact for held in nodes.values() for fact in held ^ set(step["facts"])}):
            yield f"line {step['line']}: only {'real' if fact in step['facts'] else 'in the model'}: {fact}"


def run(kraftsim: str, paths: dict[Path, UpgradePath], force: bool, keep: Path | None) -> int:
    agreed = 0
    home.fetch(SCHEMAS)
    with ExitStack() as stack:
        scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kafka-oracle-explored-")))
        tools = cache(lambda release: stack.enter_context(closing(Driver(release, scratch / f"{release}.log"))))
        for file, path in paths.items():
            result = file.with_suffix(".json")
            if force or not result.exists():
                folder = Path(tempfile.mkdtemp(prefix=f"{file.stem}-", dir=keep or scratch)).resolve()
                result.write_text(json.dumps(record(path, folder, tools)).replace('{"line"', '\n{"line"').replace(" \n", "\n") + "\n")
            recording = json.loads(result.read_text())
            found = list(differences(path, recording, partial(path.simulated, kraftsim)))
            counts = f"{len(recording['steps'])} audits, {len(recording['responses'])} of {len(path.responses)} requests"
            print(f"{file.stem}: {'DIFFERS' if found else 'agrees'} ({counts})", *found, sep="\n  ", flush=True)
            agreed += not found
    print(f"{agreed} of {len(paths)} paths agree")
    return int(agreed < len(paths))


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("explored-paths", help="take paths of `kraftsim explore --from A --to B` on real servers, and compare")
    parser.add_argument("kraftsim", help="the program")
    parser.add_argument("scenarios", nargs="+", type=Path, help="written by --write; NAME.scenario is recorded in NAME.json")
    parser.add_argument("--force", action="store_true", help="also take the paths that have a recording")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the servers' files in this existing directory")

    def checked(kraftsim: str, files: list[Path], force: bool, keep: Path | None) -> int:
        if not shutil.which(kraftsim):
            parser.error(f"{kraftsim} is not a program; build kraftsim, and give its path")
        if keep and not keep.is_dir():
            parser.error(f"{keep} is not a directory; create it")
        paths = {file: UpgradePath(file) for file in files if file.is_file() and file.suffix == ".scenario"}
        for file in files:
            if file not in paths or not paths[file].audits:
                parser.error(f"{file} is not a path; write one with `kraftsim explore --from A --to B --seed N --write NAME.scenario`")
            if "set listeners" in paths[file].text:
                parser.error(f"{file} sets a listener, but the servers listen only on loopback; choose another seed")
            if any(re.match(r"(at \S+ )?(fail|disk|resume|stop \d+ within) ", line) for line in paths[file].lines.values()):
                parser.error(f"{file} has a fault that the servers cannot be given; choose another seed")
        return run(kraftsim, paths, force, keep)

    parser.set_defaults(run=lambda args: checked(args.kraftsim, args.scenarios, args.force, args.keep))
