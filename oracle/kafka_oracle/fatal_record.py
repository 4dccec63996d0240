"""How many of three real controllers exit on a committed record that is fatal for each of them."""

import json
import shutil
import tempfile
from argparse import ArgumentParser
from collections.abc import Callable
from pathlib import Path

from .reproduce.cluster import Cluster, holds_within
from .reproduce.finding import Run, fetched

# For each release, a metadata.version that 4.4.0 can write and that this release does not support.
LEVELS = {"3.9.2": 25, "4.4.0": 34}


def exits(release: str, starts: int, folder: Path) -> list[int]:
    with Cluster(Run(fetched("4.4.0"), folder, is_control=False), controllers=3) as cluster:
        for node in cluster.voters:
            cluster.configure(node, {"unstable.feature.versions.enable": "true"})
        cluster.format_nodes(cluster.voters, release, release_version="3.9-IV0" if release == "3.9.2" else "4.4-IV2")
        cluster.boot(cluster.voters, "4.4.0")
        cluster.features("upgrade", "--feature", f"metadata.version={LEVELS[release]}")
        holds_within(10, lambda: all(cluster.logged(node, "setting metadata.version") > 1 for node in cluster.voters))
        cluster.kill(*cluster.voters)
        cluster.overrides.clear()
        shutil.copytree(cluster.work, folder / "saved")
        counts = []
        for _ in range(starts):
            shutil.rmtree(cluster.work)
            shutil.copytree(folder / "saved", cluster.work)
            cluster.launch(cluster.voters, release)
            cluster.wait_started(cluster.voters)
            holds_within(25, lambda: len(cluster.alive(cluster.voters)) < 2)
            holds_within(4, lambda: not cluster.alive(cluster.voters))
            counts.append(3 - len(cluster.alive(cluster.voters)))
            cluster.kill(*cluster.voters)
        return counts


def record(starts: int) -> int:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-fatal-") as scratch:
        rows = [{"release": name, "level": LEVELS[name], "exits": exits(name, starts, Path(scratch) / name)} for name in LEVELS]
    print(json.dumps(rows))
    return 0


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("fatal-record", help="print tests/kafka-recordings/samples/chance/fatal-record.json")
    parser.add_argument("--starts", type=int, default=8, help="of the three controllers (default: %(default)s)")
    parser.set_defaults(run=lambda args: record(args.starts))
