"""The layouts of the clusters: nodes, disks, topics and ports."""

from dataclasses import dataclass

HOST = "127.0.0.1"
BROKER_OFFSET, MOVED_OFFSET = 20, 50
BATCH = 5
SECOND_SEGMENT = 2 * BATCH
"""The first offset after the backup, in the topics that are older than it."""
OLD_TOPICS = ("orders", "logs")
COMPACTED, RECREATED, EMPTY, OFFSETS_TOPIC = "state", "events", "unused", "__consumer_offsets"

SETTINGS = {
    "controller.listener.names": "CONTROLLER",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "auto.create.topics.enable": "false",
    "log.retention.ms": "-1",
    "log.initial.task.delay.ms": "1000",
    "log.retention.check.interval.ms": "1000",
    "log.cleaner.dedupe.buffer.size": "2097152",
    "log.cleaner.backoff.ms": "2000",
    "log.index.size.max.bytes": "4096",
    "metadata.max.idle.interval.ms": "0",
    "metadata.log.max.record.bytes.between.snapshots": "4000",
    "metadata.log.segment.ms": "5000",
    "metadata.max.retention.bytes": "16384",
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
    """`in-turn` stops the nodes cleanly, and `killed` kills them. Both go from the highest id to the lowest, under load."""
    port: int
    """The first of 100 ports. They are fixed, because the metadata contains them."""
    controllers: tuple[int, ...] = (1, 2, 3)
    metadata_disk: str = "a"
    """The disks of a node are folders of `data-ID`. Brokers have their partitions on `a` and `b`."""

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
        single, pairs = [replicas[:1] for replicas in rotations], [replicas[:2] for replicas in rotations[:2]]
        return {"orders": rotations, "logs": single, "payments": pairs, COMPACTED: pairs[1:], RECREATED: rotations[:1], EMPTY: pairs}

    def log_dirs(self, node: int) -> list[str]:
        return [f"data-{node}/{disk}" for disk in (("a", "b") if node in self.brokers else (self.metadata_disk,))]

    def metadata_dir(self, node: int) -> str:
        return f"data-{node}/{self.metadata_disk}"

    def disks(self, node: int) -> list[str]:
        return sorted({*self.log_dirs(node), self.metadata_dir(node)})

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
        storage = {"log.dirs": ",".join(self.log_dirs(node)), "offsets.topic.replication.factor": str(len(self.brokers))}
        if self.metadata_dir(node) not in self.log_dirs(node):
            storage["metadata.log.dir"] = self.metadata_dir(node)
        return {"node.id": str(node), **storage, **roles, **quorum, **SETTINGS}

    def initial_controllers(self) -> str:
        return ",".join(f"{one}@{self.controller_address(one)}:ZGlyZWN0b3J5LW9mLW5v{one}A" for one in self.controllers)


BASES = (
    Base("4.4.0", "dynamic", (1, 2, 3), "killed", 29100),
    Base("3.9.2", "dynamic", (1, 2, 3), "in-turn", 29200, metadata_disk="metadata"),
    Base("4.3.1", "static", (11, 12), "in-turn", 29300),
)
# These had one disk, and are no longer built. The procedures of their recordings need their releases and ports.
RETIRED = (
    Base("3.9.2", "static", (1, 2, 3), "in-turn", 29400),
    Base("4.4.0", "dynamic", (1, 2, 3), "in-turn", 29500),
    Base("4.4.0", "static", (1, 2, 3), "killed", 29600),
    Base("3.9.2", "dynamic", (11, 12, 13), "killed", 29700),
    Base("4.4.0", "static", (11, 12), "in-turn", 29800),
)


def named(name: str) -> Base:
    return {base.name: base for base in (*BASES, *RETIRED)}[name]
