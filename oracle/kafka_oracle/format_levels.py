"""Which metadata versions and feature levels `kafka-storage format` accepts, and which records it writes for them."""

import csv
import itertools
import re
import shutil
import struct
import tempfile
from argparse import ArgumentParser
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from . import home
from .cell import CLUSTER_ID
from .driver import Driver
from .dump import ZERO_CHECKPOINT

FACTS = home.HERE.parent / "tests/kafka-recordings/tables"
PROPERTIES = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\nlisteners=CONTROLLER://localhost:9093\n"
QUORUMS = {"voters": "controller.quorum.voters=1@localhost:9093", "servers": "controller.quorum.bootstrap.servers=localhost:9093"}
FLAGS = {
    "-": [],
    "standalone": ["--standalone"],
    "initial": ["--initial-controllers", "1@localhost:9093:MvDxzVmcRsaTz33bUuRU6A"],
    "no-initial": ["--no-initial-controllers"],
}
ODD_NAMES = ["0.10.0", "2.8", "2.8-IV1", "3.0-IV0", "3.9.2", "4", "4.0.1", "4.0-IV3.1", "4.0-IV9", "4.0-iv0", "9.9", "9.9-IV9", "nonsense"]
# The versions at which a format begins to be possible, and the last one without dynamic quorums.
OLD_NAMES = ["3.0-IV1", "3.3-IV0", "3.3-IV3", "3.8-IV0"]

# The frame version, type and version of a FeatureLevelRecord, then its name, its level and no tagged fields.
FEATURE_LEVEL = re.compile(rb"\x01\x0c\x00.([a-z.]+)(..)\x00", re.S)
# The key of a KRaftVersionRecord, then the length and version of its value, and the level.
KRAFT_VERSION = re.compile(rb"\x08\x00\x00\x00\x05\x0a\x00\x00(..)\x00", re.S)


class Call(NamedTuple):
    unstable: str
    quorum: str
    flag: str
    version: str
    features: str


def facts(name: str) -> list[dict[str, str]]:
    with open(FACTS / name, newline="") as table:
        return list(csv.DictReader(table, delimiter="\t"))


def level_options() -> Iterator[tuple[str, str]]:
    """Values of --release-version and --feature. All releases get the same ones, so each also meets those of the others."""
    levels = {row["metadata_version"]: int(row["level"]) for row in facts("metadata_versions.tsv")}
    names = sorted(levels)
    highest: dict[str, int] = {}
    for row in facts("features.tsv"):
        highest[row["feature"]] = max(highest.get(row["feature"], 0), int(row["level"]))
    for name in ["-", *names, *sorted({name.partition("-")[0] for name in names}), *ODD_NAMES]:
        yield name, "-"
    for level in range(-1, max(levels.values()) + 2):
        yield "-", f"metadata.version={level}"
    yield "3.9-IV0", "metadata.version=21"
    for feature, top in {**highest, "nonsense.version": 0}.items():
        for level in range(-1, top + 2):
            yield "-", f"{feature}={level}"
        for name in OLD_NAMES:
            yield name, f"{feature}=0"
        for level, name in itertools.product(range(1, top + 1), OLD_NAMES + [name for name in names if name > OLD_NAMES[-1]]):
            yield name, f"{feature}={level}"
    for level in (22, 23):
        yield "-", f"metadata.version={level} eligible.leader.replicas.version=1"


def calls() -> list[Call]:
    found = [Call(unstable, "voters", "-", *options) for unstable in ("false", "true") for options in level_options()]
    kraft_versions = ["-", *(f"kraft.version={level}" for level in range(-1, 3))]
    found += itertools.starmap(Call, itertools.product(["false"], QUORUMS, FLAGS, ["-", "3.3-IV3", "3.8-IV0", "3.9-IV0"], kraft_versions))
    return list(dict.fromkeys(found))


def arguments(call: Call, scratch: Path) -> list[str]:
    """Writes the configuration, and removes the directory of the previous call."""
    shutil.rmtree(scratch / "data", ignore_errors=True)
    config = scratch / "server.properties"
    config.write_text(f"{PROPERTIES}{QUORUMS[call.quorum]}\nlog.dirs={scratch}/data\nunstable.feature.versions.enable={call.unstable}\n")
    words = ["format", "--config", str(config), "--cluster-id", CLUSTER_ID, *FLAGS[call.flag]]
    if call.version != "-":
        words += ["--release-version", call.version]
    if call.features != "-":
        words += [word for feature in call.features.split() for word in ("--feature", feature)]
    return words


def written(directory: Path) -> str:
    """The records in their order, such as `me21 gr1 K1`: two letters of a feature, or K for the control record, and the level."""
    files = [directory / "bootstrap.checkpoint", directory / "__cluster_metadata-0" / ZERO_CHECKPOINT]
    data = b"".join(file.read_bytes() for file in files if file.exists())
    records = [(name[:2].decode(), level) for name, level in FEATURE_LEVEL.findall(data)]
    records += [("K", level) for level in KRAFT_VERSION.findall(data)]
    return " ".join(f"{name}{struct.unpack('>h', level)[0]}" for name, level in records)


def answers(release: str, scratch: Path) -> Iterator[str]:
    driver = Driver(release, scratch / "stderr")
    try:
        for call in calls():
            status, output = driver.call("kafka.tools.StorageTool", *arguments(call, scratch))
            if status < 0:
                raise SystemExit(f"{release}: {call}: {output}")
            yield "refused" if status else written(scratch / "data")
    finally:
        driver.close()


def record(releases: list[str]) -> int:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-levels-") as scratch:
        columns = [list(answers(release, Path(scratch))) for release in releases]
    print(*Call._fields, *releases, sep="\t")
    for call, *row in zip(calls(), *columns, strict=True):
        print(*call, *("=" if answer == left else answer for left, answer in itertools.pairwise([None, *row])), sep="\t")
    return 0


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("format-levels", help="print tests/kafka-recordings/samples/format-levels.tsv")
    parser.add_argument("releases", nargs="+", metavar="RELEASE")
    parser.set_defaults(run=lambda args: record(args.releases))
