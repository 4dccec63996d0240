"""The command line, the recordings and the reuse of their real runs."""

import json
import re
import shutil
import signal
import sys
import tempfile
import time
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path

from .. import home, stored
from ..nodes import Nodes
from . import bases, beside, cache, given, judge, program, runs
from .answers import Json, listed
from .draw import Incident, drawn
from .judge import Judgement

RECORDINGS = home.HERE.parent / "tests/kafka-recordings/incidents"
ARCHIVE, RESULT, PASTED = "input.tar.gz", "result.json", "pasted.tar.gz"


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


def load(folder: Path, args: Namespace) -> Json | None:
    """None if the seed must be recorded. Only a new recording can collect running nodes again."""
    if not (folder / RESULT).exists() or not (folder / ARCHIVE).exists():
        return None
    recording: Json = json.loads((folder / RESULT).read_text())
    is_repeated = args.again and not args.verdicts_only and (args.plain_only or recording.get("live_copies"))
    return None if is_repeated else recording


def whole_arguments(folder: Path) -> list[str]:
    """What gives `diagnose` the whole directories. It takes a missing one for a wrong path, unless it is told otherwise."""
    configs = stored.configs(folder)
    missing = [node for node, config in configs.items() if not config.log_dirs[0].exists()]
    options = [("-c", config.path.name) for config in configs.values()] + [("--unformatted", str(node)) for node in missing]
    return [word for option in options for word in option]


def record_stopped(incident: Incident, work: Path, kraftsim: Path) -> Json:
    ledger, copy = cache.ledger(incident.base), work / "plain"
    acknowledged = runs.stop_and_break(incident, work / "prepared", ledger)
    continued = runs.collect_running(incident, work / "prepared", ledger, kraftsim) if incident.live_copies else None
    cache.copy_disks(work / "prepared", copy)
    facts, held = pack_input(incident, copy), runs.held(copy, ledger)
    acknowledged = acknowledged if incident.mistakes else held["messages"]
    held["diminished"] = runs.diminished(acknowledged, held)
    plain = continued or runs.plain_start(copy, incident.base.release, held, incident.late_node)
    return facts | {"acknowledged": acknowledged, "held": held, "plain": plain}


def record_beside(incident: Incident, work: Path, kraftsim: Path) -> Json:
    with beside.staged(incident, work / "plain", kraftsim) as stage:
        cache.copy_disks(work / "plain", work / "prepared", is_running=True)
        return pack_input(incident, work / "prepared") | stage.facts | {"plain": stage.plain_start()}


def pack_input(incident: Incident, copy: Path) -> Json:
    runs.pack(copy, copy.parent / ARCHIVE)
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    return {"now": now, "arguments": ["--on", incident.base.release, "--now", now, *whole_arguments(copy)]}


def record(incident: Incident, folder: Path, work: Path, kraftsim: Path) -> Json:
    with cache.reserved(base := incident.base):
        facts = (record_beside if incident.is_beside_running_nodes else record_stopped)(incident, work, kraftsim)
    folder.mkdir(parents=True, exist_ok=True)
    for name in RESULT, PASTED:
        (folder / name).unlink(missing_ok=True)
    shutil.copy(work / ARCHIVE, folder)
    causes = sorted({cause for mistake in incident.mistakes for cause in mistake.causes})
    return asdict(incident) | {"base": base.name, "release": base.release, "collect": True, "causes": causes} | facts | {"procedure": None}


def diagnose(kraftsim: Path, recording: Json, copy: Path) -> Json:
    if not recording.get("collect"):
        return program.diagnose(kraftsim, copy, recording["arguments"])
    if not recording["live_copies"]:
        for node in stored.configs(copy):
            program.collect(kraftsim, copy, node)
    # As on an operator's own machine, only the archives are there to read.
    for config in stored.configs(copy).values():
        config.path.unlink()
    for disks in list(copy.glob("data-*")):
        shutil.rmtree(disks)
    return program.diagnose_archives(kraftsim, copy, recording["release"])


def as_recorded(way_out: Json, run: Json) -> Json:
    return run | {key: way_out.get(key) for key in ("kind", "do", "only_if", "lossless", "commands")}


def paste_stopped(recording: Json, report: Json, args: Namespace, work: Path) -> None:
    way_out, base = next(iter(report["procedures"]), None), bases.named(recording["base"])
    run = judge.stored_run(recording, way_out) if way_out and not args.again else None
    if way_out and not run:
        copy = runs.unpack(args.out / name_of(recording["seed"]) / ARCHIVE, work / "procedure")
        with cache.reserved(base), Nodes(copy) as nodes:
            run = runs.paste(nodes, base, recording["held"], way_out["commands"])
    recording["procedure"] = as_recorded(way_out, run) if way_out and run else None


def paste_beside(recording: Json, args: Namespace, work: Path) -> list[Json]:
    """Returns the procedures for the second staging, whose cluster gets the first of them. There are none without that staging."""
    archive, release, procedures = args.out / name_of(recording["seed"]) / PASTED, recording["release"], []
    if archive.exists():
        procedures = program.diagnose_archives(args.kraftsim, runs.unpack(archive, work / "pasted"), release)["procedures"]
    if args.verdicts_only or procedures and judge.stored_run(recording, procedures[0]):
        return list(procedures)
    incident, hosts = drawn(recording["seed"]), work / "procedure" / "hosts"
    with cache.reserved(incident.base), beside.staged(incident, hosts.with_name("cluster"), args.kraftsim) as stage:
        hosts.mkdir()
        for path in list(stage.nodes.folder.glob(program.HOST_ARCHIVES)):
            shutil.move(path, hosts)
        runs.pack(hosts, work / PASTED)
        procedures = program.diagnose_archives(args.kraftsim, hosts, release)["procedures"]
        recording["procedure"] = as_recorded(procedures[0], stage.paste(procedures[0]["commands"])) if procedures else None
    shutil.copy(work / PASTED, archive)
    return list(procedures)


def examine(recording: Json, args: Namespace, work: Path) -> Judgement:
    archive = args.out / name_of(recording["seed"]) / ARCHIVE
    try:
        report = diagnose(args.kraftsim, recording, runs.unpack(archive, work / "given"))
        if "when_copied" in recording and report["procedures"]:
            report["procedures"] = paste_beside(recording, args, work) or report["procedures"]
    except program.NoVerdictError as error:
        mistakes = recording["mistakes"]
        if recording["plain"]["nodes"].get(error.refused_node) == "exited":
            return Judgement(True, judge.REFUSED, explained=["configuration" in mistake["causes"] for mistake in mistakes])
        return Judgement(judge.is_broken(recording), failures=[(judge.NO_VERDICT, str(error))], explained=[False] * len(mistakes))
    # Any other cluster of live copies has run on, so no directories match a procedure for them.
    if not args.verdicts_only and not recording.get("live_copies"):
        paste_stopped(recording, report, args, work)
    has_answers = "answers" in report["verdict"]
    return judge.judge(recording, report, given.read(recording, runs.unpack(archive, work / "read")) if has_answers else None)


def line(recording: Json, judgement: Judgement | None) -> str:
    plain = recording["plain"]
    facts = judge.down(plain) + ["no leader"] * (plain["leader"] is None)
    facts += [f"{len(plain['offline'])} partitions offline"] * bool(plain["offline"] and plain["leader"] is not None)
    facts += [f"loses {' '.join(loss)}" for loss in [[one + "," for one in judge.describe(plain["lost"])]] if loss]
    facts += [f"no replica of {' '.join(gone)}" for gone in [recording["held"]["gone"]] if gone]
    facts += listed("the mistake has destroyed messages in", recording["held"].get("diminished", []))
    events = [mistake["kind"] for mistake in recording["mistakes"]] + ["collected while running"] * bool(recording.get("live_copies"))
    if "when_copied" in recording:
        events[-1] = f"beside the running nodes {' '.join(map(str, sorted(copy['node'] for copy in recording['live_copies'])))}"
    kinds = " + ".join(events) or "stopped under load"
    parts = [
        f"{name_of(recording['seed'])} {recording['base']}: {kinds}",
        f"plain start: {'; '.join(fact.rstrip(',') for fact in facts) or 'healthy'}",
    ]
    if judgement:
        cause = f", cause {'found' if any(judgement.explained) else 'NOT FOUND'}" if judgement.is_broken else ""
        parts.append(f"verdict: {judgement.status}{cause}, procedure: {judgement.procedure}")
        parts += [f"{kind.upper()} ({details})" for kind, details in judgement.failures] or ["ok"]
        parts += [f"excused: {kind} ({details})" for kind, details in judgement.excuses]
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
    if (args.kraftsim or not args.plain_only) and not (args.kraftsim and args.kraftsim.is_file()):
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
            if not (recording := load(folder, args)):
                if incident.live_copies and not args.kraftsim:
                    print(f"{folder.name} is not recorded: collecting running nodes needs the kraftsim program", flush=True)
                    continue
                try:
                    save(folder, recording := record(incident, folder, work, args.kraftsim))
                except program.NoVerdictError as error:
                    raise SystemExit(f"{folder.name}: {error}") from None
            if not args.plain_only:
                judgements.append(judgement := examine(recording, args, work))
            save(folder, recording)
        print(line(recording, judgement), flush=True)
    if args.plain_only:
        return 0
    lines, has_passed = judge.summary(judgements)
    print("", *lines, sep="\n")
    return int(not has_passed)


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("incidents", help="make random operator mistakes on real Kafka, and judge the verdicts of diagnose")
    parser.add_argument("kraftsim", type=Path, nargs="?", help="with --plain-only, it only collects running nodes")
    parser.add_argument("--seeds", type=seeds, help="such as 1-16,20 (default: those that are recorded in --out)")
    parser.add_argument("--out", type=Path, default=RECORDINGS, help="where recordings are written and reused (default: tests/kafka-recordings/incidents)")
    only = parser.add_mutually_exclusive_group()
    only.add_argument("--plain-only", action="store_true", help="record the plain starts, without diagnose")
    only.add_argument("--verdicts-only", action="store_true", help="paste no procedure; a stored run of the same commands is still judged")
    parser.add_argument("--again", action="store_true", help="repeat procedures and live copies, or with --plain-only the plain starts")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the directories, the servers' logs and the output of diagnose there")
    parser.set_defaults(run=run)
