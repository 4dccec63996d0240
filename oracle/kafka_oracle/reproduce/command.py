"""The command line of `reproduce`."""

import difflib
import json
import signal
import sys
import tempfile
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from pathlib import Path

from .. import home, jars
from . import (
    deleted_topics,
    eligible_leaders,
    empty_leaders,
    faults,
    full_disk,
    late_registration,
    partitions,
    scheduled,
    scram_users,
    snapshot_download,
    standby_deletion,
    startup,
    two_leaders,
)
from .finding import REPRODUCED, Finding, Run, verdict

MODULES = (
    deleted_topics,
    eligible_leaders,
    empty_leaders,
    faults,
    full_disk,
    late_registration,
    partitions,
    scheduled,
    scram_users,
    snapshot_download,
    standby_deletion,
    startup,
    two_leaders,
)
FINDINGS = {finding.name: finding for module in MODULES for finding in module.FINDINGS}
RELEASES = ("3.9.1", "3.9.2", "4.0.0", "4.0.1", "4.0.2", "4.1.1", "4.1.2", "4.2.0", "4.2.1", "4.3.0", "4.3.1", "4.4.0")


def release_error(release: str) -> str | None:
    if not jars.is_named(release):
        return None if release in RELEASES else f"unknown release '{release}'. Use one of {', '.join(RELEASES)}, or jars:DIR."
    try:
        jars.check(release)
    except jars.JarsError as problem:
        return str(problem)
    if home.version_key(release) < (3, 9):
        return f"{home.libs(release)} has Kafka {home.number(release)}. The experiments need 3.9 or later."
    return None


def usage_error(args: Namespace) -> str | None:
    if args.name not in FINDINGS:
        hint = "".join(f" Did you mean {name}?" for name in difflib.get_close_matches(args.name, FINDINGS, 1))
        return f"argument NAME: unknown finding '{args.name}'.{hint} `kafka-oracle reproduce` lists the findings."
    if args.release is not None and (problem := release_error(args.release)):
        return f"argument RELEASE: {problem}"
    if args.record and not args.record.is_dir():
        return f"argument --record: {args.record} is not a directory. Create it first."
    if args.keep and (args.keep.exists() or not args.keep.resolve().parent.is_dir()):
        return f"argument --keep: cannot create {args.keep}. Name a new directory inside an existing one."
    return None


def reproduce(finding: Finding, release: str, folder: Path) -> dict[str, str]:
    """Prints each line as soon as it is known, because a run can take minutes."""
    result: dict[str, str] = {}

    def report(key: str, value: str) -> None:
        result[key] = value.replace(str(folder), "<work>")
        print(f"{key + ':':10}{result[key]}", flush=True)

    report("finding", finding.page or finding.name)
    report("release", release)
    report("evidence", finding.evidence)
    report("expected", finding.expected)
    observed = finding.observe(Run(release, folder / "run", is_control=False))
    report("observed", observed.text)
    control = finding.observe(Run(release, folder / "control", is_control=True))
    report("control", f"({finding.control}) {control.text}")
    report("verdict", verdict(observed, control))
    return result


def main(args: Namespace) -> int:
    if args.name is None:
        for name in sorted(FINDINGS, key=str.lower):
            print(f"{name:38}{FINDINGS[name].release:7}{FINDINGS[name].evidence}")
        return 0
    if problem := usage_error(args):
        print(f"kafka-oracle reproduce: error: {problem}", file=sys.stderr)
        return 2
    finding = FINDINGS[args.name]
    release = args.release or finding.release
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are killed, too
    try:
        with tempfile.TemporaryDirectory(prefix="kafka-oracle-reproduce-") as scratch:
            result = reproduce(finding, release, (args.keep or Path(scratch)).resolve())
    except KeyboardInterrupt:
        print("kafka-oracle reproduce: interrupted", file=sys.stderr)
        return 130
    if args.record:
        (args.record / f"{finding.name}@{home.label(release)}.json").write_text(json.dumps(result, indent=1) + "\n")
    return 0 if result["verdict"] == REPRODUCED else 1


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("reproduce", help="run a finding of docs/findings on real Kafka, with a control run")
    parser.add_argument("name", nargs="?", metavar="NAME", help="the page's file name without .md (default: list the findings)")
    parser.add_argument("release", nargs="?", metavar="RELEASE", help="a release, or jars:DIR (default: the one in the list)")
    parser.add_argument("--record", type=Path, metavar="DIR", help="write the result to DIR/NAME@RELEASE.json")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the logs, schedules and data directories in this new directory")
    parser.set_defaults(run=main)
