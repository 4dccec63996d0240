"""Upgrade paths of real clusters with brokers or combined nodes, recorded for `kraftsim rehearse` to predict."""

import json
import random
import re
import shutil
import socket
import tarfile
import tempfile
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from . import home
from .driver import Driver
from .patience import patiently
from .servers import Servers, format_storage, free_ports, wait_until, write_properties

RECORDINGS = home.HERE.parent / "tests/kafka-recordings/broker-upgrades"
BOTH = "broker,controller"
LAYOUTS = {
    "combined": {1: BOTH},
    "three-combined": {1: BOTH, 2: BOTH, 3: BOTH},
    "separate": {1: "controller", 11: "broker", 12: "broker"},
    "mixed": {1: BOTH, 11: "broker"},
}
# Each release with its newest metadata.version.
RELEASES = {"3.9.2": "3.9-IV0", "4.0.2": "4.0-IV3", "4.2.1": "4.2-IV1", "4.4.0": "4.4-IV2"}
TOOLS = "4.4.0"
START_SECONDS = patiently(240)


@dataclass(frozen=True)
class Case:
    layout: str
    release: str
    steps: tuple[str, ...] = ()
    # Tool calls on the running cluster, before its directories are copied.
    setup: tuple[str, ...] = ()
    release_version: str | None = None
    log_dirs: int = 1
    # A change of the copied directories.
    edit: Callable[[Path], object] | None = field(default=None, compare=False)


SMALL_TOPIC = ("configs --alter --entity-type topics --entity-name single --add-config segment.bytes=10000",)
SMALL_DEFAULT = ("configs --alter --entity-type brokers --entity-default --add-config log.segment.bytes=10000",)


def second_directory_gets_copy(folder: Path) -> None:
    original = next(folder.glob("data-1*/orders-0"))
    other = "data-1b" if original.parent.name == "data-1" else "data-1"
    shutil.copytree(original, folder / other / "orders-0")


def copy_partition(name: str, keep_id: bool) -> Callable[[Path], None]:
    def edit(folder: Path) -> None:
        shutil.copytree(folder / "data-1" / "orders-0", folder / "data-1" / name)
        if not keep_id:
            (folder / "data-1" / name / "partition.metadata").unlink()

    return edit


def make_folder(name: str) -> Callable[[Path], None]:
    return lambda folder: (folder / "data-1" / name).mkdir()


STARTUP_CASES = {
    "small-segments": Case("combined", "3.9.2", ("roll 4.0.2", "roll 4.2.1"), SMALL_TOPIC),
    "small-default-segments": Case("combined", "3.9.2", ("roll 4.4.0",), SMALL_DEFAULT),
    "lost-and-found": Case("combined", "3.9.2", edit=make_folder("lost+found")),
    "renamed-log": Case("combined", "4.0.2", edit=make_folder("__cluster_metadata-0.bak")),
    "stray-partition": Case("combined", "3.9.2", edit=copy_partition("orders-7", keep_id=True)),
    "partition-without-id": Case("combined", "4.0.2", edit=copy_partition("other-0", keep_id=False)),
    "duplicate-partition": Case("combined", "4.0.2", log_dirs=2, edit=second_directory_gets_copy),
    "jbod-too-early": Case(
        "combined", "3.9.2", ("roll 4.4.0", "upgrade-feature metadata.version=3.7-IV2"), (), "3.6-IV2", log_dirs=2
    ),
}


def drawn(number: int) -> Case:
    """The path of a number. Brokers come before or after the controllers, and may stay behind them."""
    rng = random.Random(number)
    layout = list(LAYOUTS)[number % len(LAYOUTS)]
    release = rng.choice(["3.9.2", "3.9.2", "4.0.2"])
    newer = [one for one in RELEASES if one > release]
    target = rng.choice(newer)
    steps = [f"roll {target}"]
    if "broker" in LAYOUTS[layout].values():
        steps.insert(rng.randrange(2), f"roll-brokers {target if rng.random() < 0.7 else rng.choice([release, *newer])}")
    if rng.random() < 0.7:
        steps.append(f"upgrade-feature metadata.version={RELEASES[target]}")
    if rng.random() < 0.4:
        steps.insert(rng.randrange(len(steps) + 1), f"kill {rng.choice(list(LAYOUTS[layout]))}")
    return Case(layout, release, tuple(steps), SMALL_TOPIC if release == "3.9.2" and rng.random() < 0.25 else ())


class Cluster:
    """The servers of a case in one folder."""

    def __init__(self, case: Case, servers: Servers, tools: Driver) -> None:
        self.case, self.servers, self.tools, self.roles = case, servers, tools, LAYOUTS[case.layout]
        self.releases = dict.fromkeys(self.roles, case.release)
        ports = iter(free_ports(2 * len(self.roles)))
        self.addresses = {(node, role): f"127.0.0.1:{next(ports)}" for node in self.roles for role in BOTH.split(",")}
        for node in self.roles:
            write_properties(servers.folder / f"{node}.properties", self.properties(node))

    def having(self, role: str) -> list[int]:
        return [node for node, roles in self.roles.items() if role in roles]

    def properties(self, node: int) -> dict[str, str]:
        names = {"broker": "PLAINTEXT", "controller": "CONTROLLER"}
        voters = (f"{one}@{self.addresses[one, 'controller']}" for one in self.having("controller"))
        return {
            "process.roles": self.roles[node],
            "node.id": str(node),
            "log.dirs": ",".join([f"data-{node}", f"data-{node}b"][: self.case.log_dirs]),
            "controller.listener.names": "CONTROLLER",
            "listeners": ",".join(f"{names[r]}://{self.addresses[node, r]}" for r in self.roles[node].split(",")),
            "controller.quorum.voters": ",".join(voters),
            # A busy machine must not look like a broken network.
            "controller.quorum.fetch.timeout.ms": "6000",
            "initial.broker.registration.timeout.ms": "180000",
            "log.cleaner.dedupe.buffer.size": "4194304",
            "log.index.size.max.bytes": "4096",
            "metadata.max.idle.interval.ms": "0",
        }

    def state(self, node: int) -> str:
        if node not in self.servers.processes or self.servers.processes[node].poll() is not None:
            return "exited"
        if "broker" not in self.roles[node]:
            return "serving" if self.servers.state(node) == "caught-up" else "waiting"
        # A broker opens its port once it is unfenced.
        with socket.socket() as probe:
            host, port = self.addresses[node, "broker"].split(":")
            return "waiting" if probe.connect_ex((host, int(port))) else "serving"

    def start(self, nodes: list[int]) -> None:
        for node in nodes:
            self.servers.start(node, self.releases[node], f"{node}.properties")
        wait_until(lambda: all(self.state(node) != "waiting" for node in nodes), START_SECONDS)
        wait_until(lambda: not self.is_serving() or not self.partitions("--under-replicated-partitions"), patiently(40))

    def is_serving(self) -> bool:
        return all(self.state(node) == "serving" for node in self.roles)

    def tool(self, line: str) -> tuple[int, str]:
        serving = [self.addresses[node, "broker"] for node in self.having("broker") if self.state(node) == "serving"]
        name, *args = line.split()
        return self.tools.call(name, "--bootstrap-server", ",".join(serving), *args)

    def partitions(self, which: str) -> set[str]:
        status, text = self.tool(f"topics --describe {which}")
        if status:
            raise SystemExit(f"kafka-topics failed: {text}")
        return {f"{topic}-{number}" for topic, number in re.findall(r"Topic: (\S+)\s+Partition: (\d+)", text)}

    def roll(self, nodes: list[int], release: str) -> dict[str, Any]:
        """Also returns the affected partitions, if a broker could be asked at each stop."""
        offline: set[str] = set()
        under_min_isr: set[str] = set()
        can_ask = len(self.having("broker")) > 1 and self.case.layout != "mixed"
        for node in nodes:
            self.servers.stop(node)
            if can_ask and node in self.having("broker"):
                offline |= self.partitions("--unavailable-partitions")
                under_min_isr |= self.partitions("--under-min-isr-partitions")
            self.releases[node] = release
            self.start([node])
            if not self.is_serving():
                return {}
        return {"offline": len(offline), "under_min_isr": len(under_min_isr - offline)} if can_ask else {}

    def take(self, step: str) -> dict[str, Any]:
        verb, value = step.split()
        if verb == "upgrade-feature":
            status, text = self.tool(f"features upgrade --metadata {value.split('=')[1]}")
            return {"granted": status == 0, "said": text.strip().splitlines()[:1]}
        if verb == "kill":
            killed = self.servers.processes.pop(int(value))
            killed.kill()
            killed.wait()
            self.start([int(value)])
            return {}
        controllers = self.having("controller")
        return self.roll(controllers if verb == "roll" else [n for n in self.roles if n not in controllers], value)

    def look(self) -> dict[str, Any]:
        found: dict[str, Any] = {"nodes": {str(node): self.state(node) for node in self.roles}}
        pattern = r"^(?:\S+\.)?(?:\w+Exception: .*|.*could not be applied.*|.*[Dd]ynamic .*invalid.*)"
        errors = (line for node in self.roles for line in re.findall(pattern, self.servers.log(node), re.MULTILINE))
        found["errors"] = sorted({line.replace(str(self.servers.folder), "")[:200] for line in errors})
        found["strays"] = sorted(path.name.split(".")[0] for path in self.servers.folder.glob("data-*/*-stray"))
        if self.is_serving():
            pattern = r"metadata.version.*FinalizedVersionLevel: (\S+)"
            found["metadata_version"] = re.findall(pattern, self.tool("features describe")[1])[0]
            found["under_replicated"] = len(self.partitions("--under-replicated-partitions"))
        return found


def stopped_cluster(case: Case, tools: Driver, cache: Path) -> Path:
    """The directories of the cluster after it has served. Cases with the same history share them."""
    folder = cache / str(hash((case.layout, case.release, case.setup, case.release_version, case.log_dirs)))
    if not folder.exists():
        folder.mkdir()
        with Servers(folder) as servers:
            cluster = Cluster(case, servers, tools)
            for node in cluster.roles:
                options = ["--release-version", case.release_version] if case.release_version else []
                format_storage(case.release, folder, f"{node}.properties", *options)
            cluster.start(list(cluster.roles))
            brokers = len(cluster.having("broker"))
            orders = f"--partitions 3 --replication-factor {brokers} --config min.insync.replicas={min(brokers, 2)}"
            for line in f"topics --create --topic orders {orders}", "topics --create --topic single", *case.setup:
                status, text = cluster.tool(line)
                if status:
                    raise SystemExit(f"`{line}` failed on {case.release}: {text}")
            wait_until(lambda: False, 3)
            # Of three combined nodes, the last one would wait for a quorum: they are all killed.
            for node in sorted(cluster.roles, reverse=True) if case.layout != "three-combined" else []:
                servers.stop(node)
    return folder


def record_case(case: Case, out: Path, tools: Driver, cache: Path) -> None:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-brokers-") as scratch, Servers(Path(scratch)) as servers:
        folder = Path(scratch)
        ignored = shutil.ignore_patterns("*.out", ".lock", "*index")
        shutil.copytree(stopped_cluster(case, tools, cache), folder, ignore=ignored, dirs_exist_ok=True)
        if case.edit:
            case.edit(folder)
        cluster = Cluster(case, servers, tools)
        out.mkdir(parents=True, exist_ok=True)
        with tarfile.open(out / "input.tar.gz", "w:gz") as archive:
            for path in sorted(folder.iterdir()):
                archive.add(path, path.name)
        cluster.start(list(cluster.roles))
        phases = [{"step": f"on {case.release}", **cluster.look()}]
        for step in case.steps:
            if cluster.is_serving():
                phases.append({"step": step, **cluster.take(step), **cluster.look()})
        (out / "result.json").write_text(json.dumps({"layout": case.layout, "phases": phases}, indent=1) + "\n")


def record(names: list[str]) -> int:
    """Records startup cases by name and random paths by number; without names, all cases and the paths 1 to 20."""
    names = names or [*STARTUP_CASES, *map(str, range(1, 21))]
    for name in names:
        if name not in STARTUP_CASES and not name.isdigit():
            print(f"unknown case {name}: give a number, or one of {', '.join(STARTUP_CASES)}")
            return 2
    for release in RELEASES:
        home.fetch(release)
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-brokers-") as cache:
        tools = Driver(TOOLS, Path(cache) / "tools.log")
        try:
            for name in names:
                case = drawn(int(name)) if name.isdigit() else STARTUP_CASES[name]
                out = RECORDINGS / (f"path-{int(name):03}" if name.isdigit() else name)
                print(f"{out.name}: {case.layout} on {case.release}; {'; '.join(case.steps)}", flush=True)
                record_case(case, out, tools, Path(cache))
        finally:
            tools.close()
    return 0
