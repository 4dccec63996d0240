"""Controller directories of production size, and the cost of starting real controllers on them."""

import os
import re
import subprocess
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from . import home
from .patience import patiently
from .servers import Servers, format_storage, wait_until, with_heap, write_properties

RELEASE = "3.9.2"
NODES = (1, 2, 3)
WEEK_HOURS = 167.75  # just below the age at which Kafka rolls a segment


@dataclass(frozen=True)
class Shape:
    brokers: int
    partitions: int
    hours: float
    restarts: int
    live: str | None = None
    torn: int | None = None
    folders: int = 0
    end: int | None = None
    port: int = 29190


SETS = {
    "tiny": Shape(3, 20, 0.02, 0),
    "small": Shape(6, 2_000, WEEK_HOURS, 1),
    "usual": Shape(12, 20_000, WEEK_HOURS, 1),
    "large": Shape(60, 200_000, WEEK_HOURS, 1),
    "huge": Shape(200, 2_000_000, 0.5, 0),
}


@dataclass(frozen=True)
class Cost:
    cpu_seconds: float
    peak_bytes: int
    failure: str | None = None


def generate(shape: Shape, out: Path) -> None:
    if out.exists():
        raise SystemExit(f"{out} exists; name a new folder, or remove it")
    for node in NODES:
        (out / f"node-{node}").mkdir(parents=True)
        config = f"node-{node}/server.properties"
        properties = {
            "process.roles": "controller",
            "node.id": str(node),
            "log.dirs": f"node-{node}/data",
            "controller.listener.names": "CONTROLLER",
            "listeners": f"CONTROLLER://127.0.0.1:{shape.port + node}",
            "controller.quorum.voters": ",".join(f"{n}@127.0.0.1:{shape.port + n}" for n in NODES),
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS",
        }
        write_properties(out / config, properties)
        format_storage(RELEASE, out, config)
    end_ms = (shape.end or int(time.time())) * 1000
    numbers = shape.brokers, shape.partitions, shape.hours, shape.restarts, end_ms, int(bool(shape.live))
    source = str(home.HERE / "driver" / "Production.java")
    java = with_heap(home.command(RELEASE, source, *map(str, numbers), *(shape.live or "0,0,0").split(",")), "3g")
    subprocess.run([word for word in java if "TieredStop" not in word], cwd=out, check=True, stdout=subprocess.DEVNULL)
    for node in NODES:
        data = out / f"node-{node}" / "data"
        if shape.torn == node:
            segment = max(data.glob("__cluster_metadata-0/*.log"))
            os.truncate(segment, segment.stat().st_size - 30)
        add_partition_folders(data, shape.folders)
    # Written last: it marks the set as complete.
    (out / "nodes.path").write_text("".join(f"config node-{n}/server.properties\ndata {n}=node-{n}/data\n" for n in NODES))


def add_partition_folders(data: Path, count: int) -> None:
    for index in range(count):
        (data / "lost+found").mkdir(exist_ok=True)
        topic, partition = divmod(index, 20)
        folder = data / f"team-{topic % 40}.events.{topic}-{partition}"
        folder.mkdir()
        (folder / "leader-epoch-checkpoint").write_text("0\n1\n0 0\n")
        for suffix, size in ("log", 1 << 30), ("index", 10485760), ("timeindex", 10485756):
            with (folder / f"{0:020}.{suffix}").open("wb") as file:
                file.truncate(size)


def start_real(folder: Path, releases: list[str], heap: str = "1g") -> list[Cost]:
    """Starts the three controllers on one copy of a set, on each release in turn. A cost is the sum of all three."""
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-production-") as scratch:
        copy = Path(scratch, "set")
        # Unlike shutil, cp keeps sparse files sparse.
        subprocess.run(["cp", "-a", folder.resolve(), copy], check=True)
        return [start_once(copy, release, heap) for release in releases]


def start_once(folder: Path, release: str, heap: str) -> Cost:
    with Servers(folder, heap) as servers:

        def is_up() -> bool:
            active = any("Performing controller activation" in servers.log(node) for node in NODES)
            return active and set(servers.states().values()) == {"caught-up"}

        for node in NODES:
            servers.start(node, release, f"node-{node}/server.properties")
        wait_until(lambda: is_up() or "exited" in servers.states().values(), patiently(900))
        errors = re.findall(r"ERROR .{0,200}", "".join(map(servers.log, NODES)))
        failure = None if is_up() else " ".join([f"Kafka {release} did not come up:", *errors[:1]])
        usages = servers.kill()
    cpu_seconds = sum(usage.ru_utime + usage.ru_stime for usage in usages)
    return Cost(cpu_seconds, sum(usage.ru_maxrss for usage in usages) * 1024, failure)
