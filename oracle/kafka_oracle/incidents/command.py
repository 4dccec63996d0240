"""The command line, the recordings and the reuse of their real runs."""

import json
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path

from .. import home, stored
from ..patience import patiently
from . import bases, judge, runs
from .draw import Incident, drawn
from .judge import Json, Judgement

RECORDINGS = home.HERE.parent / "tests" / "incidents"
ARCHIVE, RESULT = "input.tar.gz", "result.json"


class NoVerdictError(Exception):
    """`diagnose` refused the input, or crashed."""


class RefusedError(Exception):
    """`diagnose` refused the configuration of a node that real Kafka did not start either."""


def seeds(text: str) -> list[int]:
    found: list[int] = []
    for part in text.split(","):
        if not (bounds := re.fullmatch(r"(\d+)(?:-(\d+))?", part)) or int(bounds[2] or bounds[1]) < int(bounds[1]):
            raise ArgumentTypeError(f"{part!r} is neither a number nor a range such as 1-16")
        found += range(int(bounds[1]), int(bounds[2] or bounds[1]) + 1)
    return found


def name_of(seed: int) -> str:
    return f"seed-{seed:03}"


def save(folder: Path, recording: Json) -> None:
    # A list or an object without nested ones takes one line, which keeps the files short.
    without_nesting = r"[\[{]\n(?:[^\n]*[^\[{\n]\n)*? *[\]}](?=,?\n)"
    text = re.sub(without_nesting, lambda flat: json.dumps(json.loads(flat[0])), json.dumps(recording, indent=1))
    (partial := folder / f"{RESULT}.part").write_text(text + "\n")
    partial.rename(folder / RESULT)


def load(incident: Incident, folder: Path) -> Json | None:
    """The recording, if it is of the same mistakes. Their accepted causes may have been corrected since."""
    if not (folder / RESULT).exists() or not (folder / ARCHIVE).exists():
        return None
    recording: Json = json.loads((folder / RESULT).read_text())
    shells = [one["shell"] for one in recording["mistakes"]]
    if recording["base"] != incident.base.name or shells != [one.shell for one in incident.mistakes]:
        return None
    return recording | mistakes_of(incident)


def mistakes_of(incident: Incident) -> Json:
    causes = sorted({cause for one in incident.mistakes for cause in one.causes})
    return {"mistakes": [asdict(one) for one in incident.mistakes], "causes": causes}


def record(incident: Incident, folder: Path, work: Path) -> Json:
    base, archive = incident.base, work / ARCHIVE
    with bases.reserved(base):
        runs.break_cluster(incident, work, archive)
        copy = runs.unpack(archive, work / "plain")
        now, held = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), runs.held(copy, base.partitions())
        held["diminished"] = runs.diminished(base, held)
        configs = stored.configs(copy)
        arguments = ["--on", base.release, "--now", now, *(word for config in configs.values() for word in ("-c", config.path.name))]
        # `diagnose` takes a missing directory for a wrong path, unless it is told otherwise.
        arguments += [word for node, config in configs.items() if not config.log_dirs[0].exists() for word in ("--unformatted", str(node))]
        plain = runs.plain_start(copy, base.release, held)
    folder.mkdir(parents=True, exist_ok=True)
    (folder / RESULT).unlink(missing_ok=True)
    shutil.copy(archive, folder)
    head = {"seed": incident.seed, "base": base.name, "release": base.release, "now": now, "arguments": arguments}
    return head | mistakes_of(incident) | {"held": held, "plain": plain, "procedure": None}


def diagnose(kraftsim: Path, recording: Json, copy: Path) -> Json:
    """Gives `--unformatted` only for the nodes for which the program asks, and corrects the recorded arguments."""
    recorded = recording["arguments"]
    arguments = recorded[: recorded.index("--unformatted")] if "--unformatted" in recorded else recorded
    while True:
        command = [str(kraftsim.resolve()), "diagnose", "--json", *arguments]
        done = subprocess.run(command, cwd=copy, capture_output=True, text=True, timeout=patiently(600), check=False)
        if done.returncode in (0, 1) and done.stdout.startswith("{"):
            recording["arguments"] = arguments
            (copy / "diagnose.json").write_text(done.stdout)
            report: Json = json.loads(done.stdout)
            return report
        refused = re.search(r"the configuration cannot be used.*\bat:\s+(\d+)\.properties", done.stderr, re.DOTALL)
        if done.returncode == 2 and refused and recording["plain"]["nodes"].get(refused[1]) == "exited":
            raise RefusedError
        asked = re.search(r"--unformatted (\d+)", done.stderr)
        if not asked or asked[1] in arguments:
            raise NoVerdictError(f"exit status {done.returncode}: {' '.join(done.stderr.split())[:400]}")
        arguments = [*arguments, "--unformatted", asked[1]]


def examine(incident: Incident, recording: Json, args: Namespace, work: Path) -> Judgement:
    archive = args.out / name_of(incident.seed) / ARCHIVE
    try:
        report = diagnose(args.kraftsim, recording, runs.unpack(archive, work / "given"))
    except RefusedError:
        return Judgement(True, judge.REFUSED, explained=["configuration" in one.causes for one in incident.mistakes])
    except NoVerdictError as error:
        return Judgement(judge.is_broken(recording), failures=[(judge.NO_VERDICT, str(error))], explained=[False] * len(incident.mistakes))
    if not args.verdicts_only:
        way_out = next(iter(report["ways_out"]), None)
        run = judge.stored_run(recording, way_out) if way_out and not args.again else None
        if way_out and not run:
            with bases.reserved(incident.base):
                run = runs.paste(runs.unpack(archive, work / "procedure"), incident.base, recording["held"], way_out["commands"])
        recording["procedure"] = None
        if way_out and run:
            claims = {key: way_out.get(key) for key in ("kind", "do", "only_if", "lossless", "commands")}
            recording["procedure"] = claims | {"failure": run["failure"], "result": run["result"]}
    return judge.judge(recording, report)


def line(recording: Json, judgement: Judgement | None) -> str:
    plain = recording["plain"]
    facts = judge.down(plain) + ["no leader"] * (plain["leader"] is None)
    facts += [f"{len(plain['offline'])} partitions offline"] * bool(plain["offline"] and plain["leader"] is not None)
    facts += [f"loses {' '.join(loss)}" for loss in [[one + "," for one in judge.describe(plain["lost"])]] if loss]
    facts += [f"no replica of {' '.join(gone)}" for gone in [recording["held"]["gone"]] if gone]
    parts = [
        f"{name_of(recording['seed'])} {recording['base']}: {' + '.join(one['kind'] for one in recording['mistakes'])}",
        f"plain start: {'; '.join(fact.rstrip(',') for fact in facts) or 'healthy'}",
    ]
    if judgement:
        cause = f", cause {'found' if any(judgement.explained) else 'NOT FOUND'}" if judgement.is_broken else ""
        parts.append(f"verdict: {judgement.status}{cause}, procedure: {judgement.procedure}")
        parts += [f"{kind.upper()} ({details})" for kind, details in judgement.failures] or ["ok"]
    return " | ".join(parts)


@contextmanager
def working_folder(keep: Path | None, name: str) -> Iterator[Path]:
    if keep:
        keep.mkdir(parents=True, exist_ok=True)
        yield Path(tempfile.mkdtemp(prefix=f"{name}-", dir=keep.resolve()))
    else:
        with tempfile.TemporaryDirectory(prefix=f"kafka-oracle-{name}-") as folder:
            yield Path(folder)


def run(args: Namespace) -> int:
    if not args.plain_only and not (args.kraftsim and args.kraftsim.is_file()):
        print("kafka-oracle incidents: give the path of the kraftsim program, or --plain-only", file=sys.stderr)
        return 2
    # Without a handler, SIGTERM would leave the servers running.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    recorded = sorted(int(path.parent.name[5:]) for path in args.out.glob(f"seed-[0-9]*/{RESULT}"))
    if not (chosen := args.seeds or recorded):
        print(f"kafka-oracle incidents: {args.out} has no recordings; give --seeds", file=sys.stderr)
        return 2
    judgements = []
    for incident in map(drawn, chosen):
        folder, judgement = args.out / name_of(incident.seed), None
        with working_folder(args.keep, folder.name) as work:
            recording = None if args.again and args.plain_only else load(incident, folder)
            if not recording:
                save(folder, recording := record(incident, folder, work))
            if not args.plain_only:
                judgements.append(judgement := examine(incident, recording, args, work))
            save(folder, recording)
        print(line(recording, judgement), flush=True)
    if args.plain_only:
        return 0
    lines, has_passed = judge.summary(judgements)
    print("", *lines, sep="\n")
    return int(not has_passed)


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("incidents", help="make random operator mistakes on real Kafka, and judge the verdicts of diagnose")
    parser.add_argument("kraftsim", type=Path, nargs="?", help="not needed with --plain-only")
    parser.add_argument("--seeds", type=seeds, help="such as 1-16,20 (default: those that are recorded in --out)")
    parser.add_argument("--out", type=Path, default=RECORDINGS, help="where recordings are written and reused (default: tests/incidents)")
    only = parser.add_mutually_exclusive_group()
    only.add_argument("--plain-only", action="store_true", help="record the plain starts, without kraftsim")
    only.add_argument("--verdicts-only", action="store_true", help="paste no procedure; a stored run of the same commands is still judged")
    parser.add_argument("--again", action="store_true", help="repeat the stored procedures, or with --plain-only the plain starts")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the directories, the servers' logs and the output of diagnose there")
    parser.set_defaults(run=run)
