"""The command `branches`: runs searches on real nodes under JaCoCo, and prints what they reached."""

import os
import re
import shlex
import subprocess
import sys
import tempfile
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Callable
from pathlib import Path

from .. import home, jars
from ..reproduce.finding import fetched
from . import jacoco, report
from .jacoco import CoverageError


def explore_arguments(search: list[str], class_path: str) -> list[str]:
    """Shrinking is turned off, so that only generated runs count."""
    is_path = any(argument.split("=")[0] == "--from" for argument in search)
    return ["explore", *search, "--to" if is_path else "--kafka", f"jars:{class_path}", "--no-failures"]


def scenario_arguments(path: Path, release: str) -> list[str]:
    """Only the processes that a scenario starts on `RELEASE+jars` are real, so the model can prepare their directories."""
    return ["run", str(path), "--jars", f"{home.number(release)}+jars={release.removeprefix(jars.PREFIX)}"]


def run_under_jacoco(kraftsim: str, argument_lists: list[list[str]], data: Path, scratch: Path) -> None:
    packages = [f"{report.ROOT}.{name}" for name in report.PACKAGES if "." not in name]
    # Unlike KRAFTSIM_JAVA_OPTS, this variable does not turn on Kafka's logging.
    options = f"{os.environ.get('JAVA_TOOL_OPTIONS', '')} {jacoco.java_options(packages, data, scratch)}"
    for arguments in argument_lists:
        before = set(data.glob("*.exec"))
        command = [kraftsim, *arguments]
        print(shlex.join(command), file=sys.stderr, flush=True)
        try:
            status = subprocess.call(command, stdout=sys.stderr, env={**os.environ, "JAVA_TOOL_OPTIONS": options})
        except OSError as problem:
            raise CoverageError(f"{kraftsim} does not start: {problem}") from None
        # Status 1 is no error here: published releases fail some seeds.
        if status not in (0, 1):
            raise CoverageError(f"`{arguments[0]}` ended with status {status}")
        if set(data.glob("*.exec")) == before:
            raise CoverageError(f"`{arguments[0]}` started no real node")


def measure(args: Namespace, scratch: Path) -> list[report.Method]:
    data = (args.data or scratch).resolve()
    libs = home.libs(fetched(args.release))
    argument_lists = [explore_arguments(search, args.release.removeprefix(jars.PREFIX)) for search in args.search or []]
    argument_lists += [scenario_arguments(path, args.release) for path in args.scenarios or []]
    if argument_lists:
        data.mkdir(parents=True, exist_ok=True)
        run_under_jacoco(args.kraftsim, argument_lists, data, scratch)
    if not any(data.glob("*.exec")):
        raise CoverageError("nothing was measured; give a --search or --scenarios, or the --data of an earlier one")
    measured = [libs / f"kafka-{module}-{home.number(args.release)}.jar" for module in ("raft", "metadata")]
    return report.parse(jacoco.report(measured, data), jacoco.javap(measured, [f"{report.ROOT}.{name}" for name in report.PACKAGES]))


def run(args: Namespace) -> int:
    try:
        with tempfile.TemporaryDirectory(prefix="kafka-oracle-") as scratch:
            methods = measure(args, Path(scratch))
    except (CoverageError, OSError) as problem:
        print(f"kafka-oracle: error: {problem}", file=sys.stderr)
        return 2
    gaps = report.gaps(methods, args.classes) or ["No matching class has a missed branch."]
    print("\n".join(report.tables(methods) + gaps))
    return 0


def pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as problem:
        raise ArgumentTypeError(str(problem)) from None


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("branches", help="measure the branch coverage of Kafka's raft and controller code under kraftsim explore")
    parser.add_argument("kraftsim", nargs="?", default="kraftsim", help="the program (default: %(default)s)")
    parser.add_argument("--search", action="append", type=shlex.split, metavar="'OPTIONS'", help="options of explore; can be repeated")
    parser.add_argument("--scenarios", action="append", type=Path, metavar="PATH", help="scenarios that name RELEASE+jars; can be repeated")
    parser.add_argument("--release", default="4.4.0", help="a release, or jars:DIR (default: %(default)s)")
    parser.add_argument("--data", type=Path, metavar="DIR", help="add the measurements to those in DIR, and report them all")
    parser.add_argument("--class", dest="classes", type=pattern, default="", metavar="REGEX", help="list only the gaps of these classes")
    parser.set_defaults(run=run)
