"""Healthy clusters with messages, each with an older backup. They are made once and then cached."""

import fcntl
import shutil
import socket
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from .. import client, home, stored
from ..nodes import Nodes, View, class_archive
from ..patience import patiently
from ..servers import format_storage, wait_until, write_properties

HOST = "127.0.0.1"
BROKER_OFFSET, MOVED_OFFSET = 20, 50
BATCH = 5
SECOND_SEGMENT = 2 * BATCH
"""The first offset after the backup, in the topics that are older than it."""
OLD_TOPICS = ("orders", "logs")
# Kafka rolls a segment when its timestamps span a week. A limit on its size cannot be below 1 MiB.
BACKUP_AGE_MS = 8 * 24 * 3600 * 1000

SETTINGS = {
    "controller.listener.names": "CONTROLLER",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "auto.create.topics.enable": "false",
    "log.retention.ms": "-1",
    "log.cleaner.dedupe.buffer.size": "2097152",
    "log.index.size.max.bytes": "4096",
    "metadata.max.idle.interval.ms": "0",
    "metadata.log.max.record.bytes.between.snapshots": "4000",
    "broker.heartbeat.interval.ms": "500",
    "broker.session.timeout.ms": "4000",
    "replica.fetch.backoff.ms": "300",
    "num.network.threads": "1",
    "num.io.threads": "2",
    "background.threads": "2",
}


@dataclass(frozen=True)
class Base:
    release: str
    quorum: str
    brokers: tuple[int, ...]
    shutdown: str
    """`in-turn` leaves the first broker as the last ISR member; `killed` ends all nodes at once."""
    port: int
    """The first of 100 ports. They are fixed, because the metadata contains them."""
    controllers: tuple[int, ...] = (1, 2, 3)

    @property
    def name(self) -> str:
        return f"{'combined' if self.brokers == self.controllers else 'separate'}-{self.quorum}-{self.release}-{self.shutdown}"

    @property
    def nodes(self) -> list[int]:
        return sorted({*self.controllers, *self.brokers})

    @property
    def ports(self) -> range:
        return range(self.port, self.port + 100)

    def controller_address(self, node: int) -> str:
        return f"{HOST}:{self.port + node}"

    def broker_address(self, node: int) -> str:
        return f"{HOST}:{self.port + BROKER_OFFSET + node}"

    def assignments(self) -> dict[str, list[list[int]]]:
        rotations = [[*self.brokers[first:], *self.brokers[:first]] for first in range(len(self.brokers))]
        return {"orders": rotations, "logs": [one[:1] for one in rotations], "payments": [one[:2] for one in rotations[:2]]}

    def partitions(self, *topics: str) -> dict[str, list[int]]:
        """The replicas of each partition of these topics, or of all topics."""
        chosen = ((topic, one) for topic, one in self.assignments().items() if topic in topics or not topics)
        return {f"{topic}-{index}": replicas for topic, assignment in chosen for index, replicas in enumerate(assignment)}

    def roles(self, node: int, is_broker: bool, is_controller: bool) -> dict[str, str]:
        listeners = {"broker": f"PLAINTEXT://{self.broker_address(node)}", "controller": f"CONTROLLER://{self.controller_address(node)}"}
        roles = ["broker"] * is_broker + ["controller"] * is_controller
        return {"process.roles": ",".join(roles), "listeners": ",".join(listeners[role] for role in roles)}

    def properties(self, node: int) -> dict[str, str]:
        quorum = {"controller.quorum.bootstrap.servers": ",".join(map(self.controller_address, self.controllers))}
        if self.quorum == "static":
            quorum = {"controller.quorum.voters": ",".join(f"{one}@{self.controller_address(one)}" for one in self.controllers)}
        roles = self.roles(node, node in self.brokers, node in self.controllers)
        return {"node.id": str(node), "log.dirs": f"data-{node}", **roles, **quorum, **SETTINGS}

    def initial_controllers(self) -> str:
        return ",".join(f"{one}@{self.controller_address(one)}:ZGlyZWN0b3J5LW9mLW5v{one}A" for one in self.controllers)


BASES = (
    Base("3.9.2", "static", (1, 2, 3), "in-turn", 29400),
    Base("4.4.0", "dynamic", (1, 2, 3), "in-turn", 29500),
    Base("4.4.0", "static", (1, 2, 3), "killed", 29600),
    Base("3.9.2", "dynamic", (11, 12, 13), "killed", 29700),
    Base("4.4.0", "static", (11, 12), "in-turn", 29800),
)


@contextmanager
def locked(name: str) -> Iterator[None]:
    path = home.home() / "bases" / f"{name}.lock"
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print(f"waiting for another invocation, which uses {name}", file=sys.stderr, flush=True)
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@contextmanager
def reserved(base: Base) -> Iterator[None]:
    """Invocations take turns on the ports of a base. Any other user of them is refused, so that no request reaches it."""
    with locked(base.name):
        for port in base.ports:
            try:
                socket.create_server((HOST, port)).close()
            except OSError as error:
                raise SystemExit(f"{base.name} needs the ports {base.port} to {base.port + 99}: {error}") from None
        archive_classes(base)
        yield


def copy_disks(source: Path, target: Path) -> None:
    def ignored(folder: str, names: list[str]) -> list[str]:
        # The indexes of the metadata log are preallocated with 10 MB each, and Kafka rebuilds them.
        is_metadata = folder.endswith(stored.METADATA_FOLDER)
        return [name for name in names if name.endswith((".lock", ".out", ".tmp", ".part")) or is_metadata and name.endswith("index")]

    shutil.copytree(source, target, ignore=ignored)


class History:
    """What happens to a base before its incidents."""

    def __init__(self, base: Base, nodes: Nodes) -> None:
        self.base, self.nodes, self.written = base, nodes, dict.fromkeys(base.partitions(), 0)

    def require(self, condition: Callable[[View], bool]) -> View:
        if not condition(view := self.nodes.wait(condition)):
            raise SystemExit(f"{self.base.name} is not healthy: {view.states}; its logs are in {self.nodes.folder}")
        return view

    def healthy(self) -> View:
        return self.require(lambda view: set(view.states.values()) == {"serving"} and view.is_replicated())

    def start(self, *nodes: int) -> View:
        for node in nodes:
            self.nodes.launch(node, self.base.release, self.nodes.folder / f"{node}.properties")
        return self.healthy()

    def begin(self) -> None:
        for node in self.base.nodes:
            write_properties(self.nodes.folder / f"{node}.properties", self.base.properties(node))
            is_voter = self.base.quorum == "dynamic" and node in self.base.controllers
            options = ["--initial-controllers", self.base.initial_controllers()] if is_voter else []
            format_storage(self.base.release, self.nodes.folder, f"{node}.properties", *options)
        self.start(*self.base.nodes)

    def create(self, user: str, topics: tuple[str, ...], configs: dict[str, str]) -> None:
        broker = self.healthy().brokers[self.base.brokers[0]]
        client.create_user(broker, user)
        client.allow_reading(broker, user, topics[0])
        for topic in topics:
            client.create_topic(broker, topic, self.base.assignments()[topic], configs)

    def write(self, topics: tuple[str, ...], batches: int, age_ms: int = 0) -> None:
        for partition in list(self.base.partitions(*topics)) * batches:
            first = self.written[partition]
            messages = [f"{partition} {offset}" for offset in range(first, first + BATCH)]
            if client.produce(self.leader(partition), partition, messages, int(time.time() * 1000) - age_ms) != first:
                raise SystemExit(f"{self.base.name}: {partition} does not end at offset {first}")
            self.written[partition] += BATCH

    def leader(self, partition: str) -> client.Address:
        """Reads before anything is written, because a write that is repeated could be stored twice."""

        def is_readable(view: View) -> bool:
            try:
                return len(client.consume(view.brokers[view.image.partitions[partition].leader], partition)) == self.written[partition]
            except (KeyError, OSError):
                return False

        view = self.require(lambda view: view.is_replicated() and is_readable(view))
        return view.brokers[view.image.partitions[partition].leader]

    def await_checkpoints(self) -> None:
        def is_checkpointed(broker: int, partition: str) -> bool:
            path = self.nodes.folder / f"data-{broker}" / "replication-offset-checkpoint"
            return path.exists() and f"{partition.replace('-', ' ')} {self.written[partition]}\n" in path.read_text()

        replicas = [(broker, name) for name, brokers in self.base.partitions().items() for broker in brokers if self.written[name]]
        if not wait_until(lambda: all(is_checkpointed(*replica) for replica in replicas), patiently(60)):
            raise SystemExit(f"{self.base.name}: the high watermarks were not checkpointed; its logs are in {self.nodes.folder}")

    def change_epochs(self) -> None:
        """Restarts the active controller and a broker, which are one node if the nodes are combined."""
        quorum = self.healthy().quorum
        assert quorum
        restarted = {quorum.leader, quorum.leader if quorum.leader in self.base.brokers else self.base.brokers[-1]}
        self.nodes.shut_down(restarted)
        self.start(*restarted)

    def end(self) -> None:
        """The last messages are above the checkpointed high watermarks, or are missing on the broker that stopped first."""
        first, *others = reversed(self.base.brokers)
        if self.base.shutdown == "in-turn":
            self.nodes.shut_down([first])
        self.write(("orders",), 1)
        if self.base.shutdown == "in-turn":
            for node in [*others, *(one for one in reversed(self.base.controllers) if one not in self.base.brokers)]:
                is_last_combined = node == others[-1] and node in self.base.controllers
                self.nodes.shut_down([node], 6 if is_last_combined else 20)
        self.nodes.kill()


def archive_classes(base: Base) -> None:
    """Records the classes that a combined node loads, once for each release."""
    with locked(f"classes-{base.release}"):
        if (archive := class_archive(base.release)).exists():
            return
        folder, partial = Path(tempfile.mkdtemp(prefix="kafka-oracle-classes-")), archive.with_suffix(".part")
        with Nodes(folder, (f"-XX:ArchiveClassesAtExit={partial}",)) as nodes:
            history = History(Base(base.release, "dynamic", (1,), "in-turn", base.port, controllers=(1,)), nodes)
            history.begin()
            history.create("alice", OLD_TOPICS, {})
            history.write(OLD_TOPICS, 2)
            client.topics(broker := history.healthy().brokers[1])
            client.acl_principals(broker)
            client.scram_users(broker)
            nodes.shut_down([1], 180)
        partial.rename(archive)
        shutil.rmtree(folder)


def cached(base: Base) -> Path:
    """A folder with `final` and `backup`. The ports of the base must be reserved."""
    folder = home.home() / "bases" / base.name
    if not (folder / "final").exists():
        shutil.rmtree(folder, ignore_errors=True)
        (running := folder / "running").mkdir(parents=True)
        with Nodes(running) as nodes:
            history = History(base, nodes)
            history.begin()
            history.create("alice", OLD_TOPICS, {})
            history.write(OLD_TOPICS, SECOND_SEGMENT // BATCH, BACKUP_AGE_MS)
            history.await_checkpoints()
            # The cluster is idle, so this copy is like a snapshot of its volumes.
            copy_disks(running, folder / "backup")
            history.change_epochs()
            history.create("bob", ("payments",), {"min.insync.replicas": "2"})
            history.write((), 2)
            history.await_checkpoints()
            history.end()
        copy_disks(running, folder / "final.part")
        (folder / "final.part").rename(folder / "final")
        shutil.rmtree(running)
    return folder
