"""`release`: records a release with the golden cases of a neighbour. `cargo xtask release` compares the result with kraftsim."""

import json
import re
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from itertools import zip_longest
from pathlib import Path
from typing import Any

from . import home, release_tables

GOLDEN = home.HERE.parent / "tests/kafka-recordings/restarts"
RELEASE = re.compile(r"(?<![\d.])\d\.\d+\.\d+(?![\d.])")
# A release with fewer cases is only a sample of its line, and does not cover the groups.
MIN_TEMPLATE_CASES = 20
# Class-data archives make a start faster, but making them costs several starts.
MIN_CASES_TO_WARM = 12
# Three controllers, of which one after the other moves to the newest release; and the release that they leave.
ROLLING, ROLLING_FROM = "f-rolling-static", "4.3.1"

Spec = dict[str, Any]
Matrix = Callable[[list[Spec], Path], int]


def distance(one: str, other: str) -> tuple[int, ...]:
    """For sorting: first the distance of the lines, then that of the patch releases."""
    (major, minor, patch), (other_major, other_minor, other_patch) = home.version_key(one), home.version_key(other)
    return abs((major - other_major) * 10 + minor - other_minor), abs(patch - other_patch)


def renamed(text: str, old: str, new: str) -> Spec:
    spec: Spec = json.loads(text.replace(old, new))
    if new not in spec["id"]:
        spec["id"] += f"-{new}"
    return spec


def needs_newer_level(spec: Spec, release: str) -> bool:
    """Whether the release would have to prepare a file with a metadata.version of a later line."""
    formats = [step.get("format_elsewhere", {}) for step in spec.get("steps", [])]
    levels = [one.get("release_version", "") for one in formats if one.get("version") == release]
    lines = [(int(found[1]), int(found[2])) for level in levels if (found := re.match(r"(\d+)\.(\d+)", level))]
    return any(line > home.version_key(release)[:2] for line in lines)


def cases(release: str) -> list[Spec]:
    """The cases of the nearest well covered release, for this one. The groups take turns, so any beginning is a fair sample."""
    texts = {path.parent.name: path.read_text() for path in sorted(GOLDEN.glob("*/spec.json"))}
    named = [name for text in texts.values() for name in set(RELEASE.findall(text))]
    covered = sorted({name for name in named if named.count(name) >= MIN_TEMPLATE_CASES and name != release})
    template = min(covered, key=lambda name: distance(name, release))
    groups: dict[str, list[Spec]] = {}
    for name, text in texts.items():
        is_static = set(re.findall(r'"quorum": "([\w-]+)"', text)) <= {"static"}
        if template in text and (is_static or home.version_key(release) >= (3, 9)):
            spec = renamed(text, template, release)
            if not needs_newer_level(spec, release):
                groups.setdefault(name[0], []).append(spec)
    # Within a group, similar cases are neighbours. Reversing the bits of the position spreads a sample over the group.
    spread = [[group[at] for at in sorted(range(len(group)), key=lambda at: f"{at:010b}"[::-1])] for group in groups.values()]
    turns = [spec for turn in zip_longest(*spread) for spec in turn if spec]
    return list({spec["id"]: spec for spec in [*turns, renamed(texts[ROLLING], ROLLING_FROM, release)]}.values())


def record(args: Namespace, matrix: Matrix) -> int:
    if not re.fullmatch(r"\d+\.\d+\.\d+", args.version):
        raise SystemExit(f"`{args.version}` is not a release: expected three numbers, such as 4.2.2")
    args.out.mkdir(parents=True, exist_ok=True)
    specs = cases(args.version)
    total = len(specs)
    specs = [spec for at, spec in enumerate(specs) if args.cases is None or at < args.cases or spec["id"] in args.case]
    for release in sorted({args.version, *RELEASE.findall(json.dumps([[spec["steps"], spec.get("phases")] for spec in specs]))}):
        print(home.fetch(release), flush=True)
        if len(specs) >= MIN_CASES_TO_WARM and not home.class_archive(release, "kafka.Kafka").exists():
            print(home.warm(release), flush=True)
    known = release_tables.modelled()
    like = args.like or min((other for other in known if other != args.version), key=lambda other: distance(other, args.version))
    if not (args.out / "classes.tsv").exists():
        release_tables.record(args.version, like, known, args.out)
    print(f"golden cases: {len(specs)} of the {total} that apply", flush=True)
    (args.out / "golden").mkdir(exist_ok=True)
    return matrix(specs, args.out / "golden")


def register(add_parser: Callable[..., ArgumentParser], matrix: Matrix) -> None:
    parser = add_parser("release", help="record a release: property definitions, plug-in classes and golden cases")
    parser.add_argument("version")
    parser.add_argument("out", type=Path, help="a folder; what it already contains is not recorded again")
    parser.add_argument("--like", help="print the differences from this release (default: the nearest modelled one)")
    parser.add_argument("--cases", type=int, help="record only so many golden cases, from all groups")
    parser.add_argument("--case", action="append", default=[], help="with --cases: also this case")
    parser.set_defaults(run=lambda args: record(args, matrix))
