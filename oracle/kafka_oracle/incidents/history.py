"""What clients and operators do to a healthy cluster, and what it acknowledges."""

import itertools
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

from .. import client, stored
from ..nodes import Nodes, View
from ..patience import patiently
from ..servers import format_storage, wait_until, write_properties
from .bases import BATCH, COMPACTED, EMPTY, OFFSETS_TOPIC, OLD_TOPICS, RECREATED, SECOND_SEGMENT, Base

# Kafka rolls a segment when its timestamps span a week. A limit on its size cannot be below 1 MiB.
BACKUP_AGE_MS = 8 * 24 * 3600 * 1000
# A write whose ISR falls below min.insync.replicas gets no response until its timeout, which delays the end of the load.
LOAD_WAIT_MS = 6000
OBSOLETE = "obsolete"
"""The text of the messages whose topic is later deleted on purpose."""


@dataclass
class Ledger:
    ends: dict[str, int] = field(default_factory=dict)
    """For each partition with messages, the offset after the last acknowledged one."""
    topic_ids: dict[str, str] = field(default_factory=dict)
    """The latest id of each topic."""
    deleted: list[str] = field(default_factory=list)
    """The topics that were deleted on purpose, and not created again."""


@dataclass(frozen=True)
class Stop:
    node: int
    is_kill: bool
    pause_seconds: float
    """How long the load goes on before the node stops."""


class History:
    def __init__(self, base: Base, nodes: Nodes, ledger: Ledger | None = None) -> None:
        self.base, self.nodes, self.ledger = base, nodes, ledger or Ledger()

    def await_that(self, what: str, condition: Callable[[], bool]) -> None:
        def holds() -> bool:
            with suppress(OSError):
                return condition()
            return False

        if not wait_until(holds, patiently(150)):
            raise SystemExit(f"{self.base.name}: waited in vain until {what}; its logs are in {self.nodes.folder}")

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

    def produce(self, broker: client.Address, partition: str, text: str, age_ms: int = 0, wait_ms: int | None = None) -> None:
        messages, timestamp_ms = [f"{text} {index}" for index in range(BATCH)], int(time.time() * 1000) - age_ms
        self.ledger.ends[partition] = client.produce(broker, partition, messages, timestamp_ms, is_keyed=True, wait_ms=wait_ms) + BATCH

    def write(self, topics: tuple[str, ...], batches: int, age_ms: int = 0, text: str | None = None) -> None:
        for partition in self.base.partitions(*topics):
            leader = self.leader(partition)
            for _ in range(batches):
                self.produce(leader, partition, text or str(self.ledger.ends.get(partition, 0)), age_ms)

    def leader(self, partition: str) -> client.Address:
        """Reads before anything is written, because a write that is repeated could be stored twice."""

        def is_readable(view: View) -> bool:
            try:
                offsets = client.consume(view.brokers[view.image.partitions[partition].leader], partition)
            except (KeyError, OSError):
                return False
            return max(offsets, default=-1) + 1 == self.ledger.ends.get(partition, 0)

        view = self.require(lambda view: view.is_replicated() and is_readable(view))
        return view.brokers[view.image.partitions[partition].leader]

    def commit(self, group: str) -> None:
        broker = self.healthy().brokers[self.base.brokers[0]]

        def is_committed() -> bool:
            client.commit_offset(broker, group, "orders-0", BATCH)
            return True

        self.await_that("an offset is committed", is_committed)
        for folder in self.nodes.folder.glob(f"data-*/*/{OFFSETS_TOPIC}-*"):
            if end := stored.log_end(folder):
                self.ledger.ends[folder.name] = max(end, self.ledger.ends.get(folder.name, 0))

    def await_checkpoints(self) -> None:
        expected = [
            (folder.parent / "replication-offset-checkpoint", f"{partition.replace('-', ' ')} {end}\n")
            for partition, end in self.ledger.ends.items()
            for folder in self.nodes.folder.glob(f"data-*/*/{partition}")
        ]
        self.await_that("the high watermarks are checkpointed", lambda: all(line in path.read_text() for path, line in expected))

    def await_cleaning(self, partition: str) -> None:
        folders = list(self.nodes.folder.glob(f"data-*/*/{partition}"))
        self.await_that(f"{partition} has lost its start", lambda: all(0 not in stored.log_offsets(folder) for folder in folders))

    def before_backup(self) -> None:
        self.create("alice", (*OLD_TOPICS, RECREATED, EMPTY), {})
        self.create("carol", (COMPACTED,), {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"})
        # No later key of this topic repeats, so no later cleaning removes a message.
        self.write((COMPACTED,), 3, 2 * BACKUP_AGE_MS, "repeated")
        self.write((COMPACTED,), SECOND_SEGMENT // BATCH, BACKUP_AGE_MS)
        # These lose a batch if a mistake turns on compaction.
        self.write(OLD_TOPICS, SECOND_SEGMENT // BATCH, BACKUP_AGE_MS, "repeated")
        self.write((RECREATED,), 3, text=OBSOLETE)
        self.commit("billing")
        self.await_cleaning(f"{COMPACTED}-0")
        self.await_checkpoints()

    def after_backup(self) -> None:
        self.change_epochs()
        self.create("bob", ("payments",), {"min.insync.replicas": "2"})
        self.write((*OLD_TOPICS, COMPACTED, "payments"), 2)
        self.commit("billing")
        # Kafka applies the retention of the metadata log once a minute.
        self.await_cleaning(stored.METADATA_FOLDER)
        self.await_checkpoints()

    def change_epochs(self) -> None:
        """Restarts the active controller and a broker, which are one node if the nodes are combined."""
        quorum = self.healthy().quorum
        assert quorum
        restarted = {quorum.leader, quorum.leader if quorum.leader in self.base.brokers else self.base.brokers[-1]}
        self.nodes.shut_down(restarted)
        self.start(*restarted)

    def recreate(self) -> None:
        broker = min(self.healthy().brokers.values())
        client.delete_topic(broker, RECREATED)
        client.create_topic(broker, RECREATED, self.base.assignments()[RECREATED], {})
        del self.ledger.ends[f"{RECREATED}-0"]
        self.write((RECREATED,), 2)
        self.ledger.topic_ids = {name: topic_id for topic_id, name in self.healthy().image.topics.items()}

    def add_topic(self, topic: str) -> None:
        client.create_topic(min(self.healthy().brokers.values()), topic, self.base.assignments()[RECREATED], {})
        self.produce(self.leader(f"{topic}-0"), f"{topic}-0", "late")
        self.ledger.topic_ids |= {name: topic_id for topic_id, name in self.healthy().image.topics.items()}

    def remove_topic(self, topic: str) -> None:
        client.delete_topic(min(self.healthy().brokers.values()), topic)
        self.ledger.ends = {name: end for name, end in self.ledger.ends.items() if name.rpartition("-")[0] != topic}
        self.ledger.deleted.append(topic)

    @contextmanager
    def load(self) -> Iterator[None]:
        """One producer for each partition, which finds the leader by trying the replicas in turn."""
        is_over, partitions = threading.Event(), self.base.partitions(*OLD_TOPICS, "payments")

        def keep_producing(partition: str) -> None:
            replicas = itertools.cycle(partitions[partition])
            while not is_over.wait(0.3):
                with suppress(OSError):
                    self.produce(self.nodes.configs[next(replicas)].listeners["PLAINTEXT"], partition, "load", wait_ms=LOAD_WAIT_MS)

        with ThreadPoolExecutor(len(partitions)) as pool:
            producers = [pool.submit(keep_producing, partition) for partition in partitions]
            try:
                yield
            finally:
                is_over.set()
        for producer in producers:
            producer.result()

    def end(self, stops: list[Stop], *, recreates: bool = False) -> None:
        """Stops the nodes under load. The first one misses the recreation of a topic, and keeps the old folder."""
        with self.load():
            for stop in stops:
                time.sleep(stop.pause_seconds)
                has_quorum = 2 * sum(map(self.nodes.is_running, self.base.controllers)) > len(self.base.controllers)
                if stop.is_kill:
                    self.nodes.processes[stop.node].kill()
                self.nodes.shut_down([stop.node], 20 if has_quorum else 2)
                if recreates and stop == stops[0]:
                    self.recreate()
