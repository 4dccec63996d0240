"""Draws a base, and operator mistakes or a healthy history. It reads no file, so a seed means the same on every machine."""

import random
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatch

from ..servers import CLUSTER_ID
from ..stored import METADATA_FOLDER
from .bases import BASES, COMPACTED, HOST, MOVED_OFFSET, OLD_TOPICS, RECREATED, SECOND_SEGMENT, Base
from .history import Stop

OTHER_CLUSTER_ID = "b3RoZXItY2x1c3Rlci1pZA"
ID_INCREMENT = 6
FIRST_ALTERNATING_SEED = 200001
"""From this seed on, odd seeds have only stopped nodes, and even ones have running nodes."""
UNCLEAN_ELECTION, UNCLEAN_SETTING = "unclean-election-enabled", "unclean.leader.election.enable=true"
# Hours, seconds and gigabytes, where Kafka expects milliseconds and bytes.
RETENTION_TYPOS = ("log.retention.ms=168", "log.retention.ms=168", "log.retention.ms=604800", "log.retention.bytes=100")
FIRST_BATCH, LAST_BATCH = "64", "$(($(stat -c %s $log) - 3))"
SECOND_BATCH = "$(($(od -An -j8 -N4 -tu4 --endian=big $log) + 12 + 64))"
"""Positions in the file `$log` that the checksum of a batch covers."""


@dataclass(frozen=True)
class Mistake:
    kind: str
    shell: str
    """Runs in the folder of the stopped cluster, next to the folder `backup`."""
    causes: list[str]
    """The names in `findings[].cause` that an operator would accept as the explanation."""


@dataclass(frozen=True)
class LiveCopy:
    node: int
    pause_seconds: float
    follows_election: bool = False
    follows_creation_of: str | None = None
    follows_deletion_of: str | None = None


@dataclass(frozen=True)
class Incident:
    """With `stops`, the base runs again under load until these. Then the mistakes are made, and then the nodes are started."""

    seed: int
    base: Base
    mistakes: list[Mistake] = field(default_factory=list)
    stops: list[Stop] = field(default_factory=list)
    live_copies: list[LiveCopy] = field(default_factory=list)
    late_node: int | None = None
    """It starts only when the other nodes have settled."""

    @property
    def is_beside_running_nodes(self) -> bool:
        """Whether `stops` leaves nodes running. These are then the `live_copies`."""
        return 0 < len(self.stops) < len(self.base.nodes)


class NotApplicableError(Exception):
    """The base lacks what this kind of mistake needs, or earlier mistakes have used it up."""


def mistake(kind: str, steps: Iterable[str], *causes: Iterable[str]) -> Mistake:
    return Mistake(kind, " && ".join(steps), sorted({cause for group in causes for cause in group}))


def set_property(file: str, key: str, value: object) -> str:
    return f"sed -i 's|^{key}=.*|{key}={value}|' {file}"


def newest_segment(node: int, partition: str) -> str:
    return f"log=$(find data-{node}/*/{partition} -name '*.log' -size +0 | sort | tail -1)"


def flip(position: str) -> str:
    byte = "$(printf %o $(($(od -An -j$at -N1 -tu1 $log) ^ 1)))"
    return f'at={position} && printf "\\\\{byte}" | dd of=$log bs=1 seek=$at conv=notrunc status=none'


def zero(count: int) -> str:
    return f"size=$(stat -c %s $log) && truncate -s -{count} $log && truncate -s $size $log"


class Operator:
    """Each disk and each configuration suffers at most one mistake, so that every mistake can be carried out and remains visible."""

    def __init__(self, base: Base, rng: random.Random, stops: Sequence[Stop] = ()) -> None:
        self.base, self.rng = base, rng
        order = [stop.node for stop in stops] or base.nodes[::-1]
        self.last_broker = [node for node in order if node in base.brokers][-1]
        """It was stopped last, so it is in every ISR of its partitions, and often alone."""
        self.disks, self.configs = set(base.nodes), set(base.nodes)

    def take(self, intact: set[int], candidates: Sequence[int], count: int = 1) -> list[int]:
        available = [node for node in candidates if node in intact]
        if len(available) < count:
            raise NotApplicableError
        chosen = self.rng.sample(available, count)
        intact.difference_update(chosen)
        return chosen

    def some(self, intact: set[int], group: Sequence[int] | None = None) -> list[int]:
        """Mostly one node, but a script or a deployment can do the same to several nodes of a role."""
        group = group or self.any_role()
        return sorted(self.take(intact, group, min(len(group), self.rng.choice([1, 1, 1, 1, 2, 2, 3]))))

    def any_role(self) -> Sequence[int]:
        return self.rng.choice([self.base.controllers, self.base.brokers])

    def for_brokers(self, nodes: Iterable[int], *causes: str) -> Sequence[str]:
        return causes if set(nodes) & set(self.base.brokers) else ()

    def for_controllers(self, nodes: Iterable[int], *causes: str) -> Sequence[str]:
        return causes if set(nodes) & set(self.base.controllers) else ()

    def for_stored_voters(self, nodes: Iterable[int], *causes: str) -> Sequence[str]:
        return self.for_controllers(nodes, *causes) if self.base.quorum == "dynamic" else ()

    def for_majority(self, nodes: Iterable[int], *causes: str) -> Sequence[str]:
        return causes if len(set(nodes) & set(self.base.controllers)) > 1 else ()

    def for_replicas(self, node: int, pattern: str) -> list[str]:
        hit = (replicas for name, replicas in self.base.partitions().items() if node in replicas and fnmatch(name, pattern))
        return ["replicas-gone" if replicas == [node] else "replica-behind" for replicas in hit]

    def for_disk(self, node: int, disk: str) -> list[str]:
        of_metadata = ["logs-apart", "empty-log"] if disk == self.base.metadata_dir(node) else []
        return of_metadata + (self.for_replicas(node, "*") if disk in self.base.log_dirs(node) else [])

    def disk_lost(self) -> Mistake:
        nodes = self.some(self.disks)
        step = self.rng.choice(["rm -r data-{0}", "find data-{0} -mindepth 2 -delete"])
        return mistake("disk-lost", map(step.format, nodes), ["not-formatted"], self.for_majority(nodes, "too-few-voters"))

    def one_disk_replaced(self) -> Mistake:
        [node] = self.take(self.disks, self.base.brokers)
        disk = self.rng.choice(self.base.disks(node))
        steps = [f"rm -r {disk}", f"mkdir {disk}"]
        if self.rng.random() < 0.3:
            return mistake("one-disk-lost", steps, ["not-formatted"])
        option = " --no-initial-controllers" if self.for_stored_voters([node], "any") else ""
        steps.append(f"kafka-storage.sh format -c {node}.properties -t {CLUSTER_ID} --ignore-formatted{option}")
        return mistake("one-disk-replaced", steps, ["other-directory-id"], self.for_disk(node, disk))

    def one_disk_restored(self) -> Mistake:
        [node] = self.take(self.disks, self.base.brokers)
        disk = self.rng.choice(self.base.disks(node))
        return mistake("one-disk-restored", [f"rm -r {disk}", f"cp -pR ../backup/{disk} {disk}"], self.for_disk(node, disk))

    def disk_restored(self) -> Mistake:
        nodes = self.some(self.disks)
        steps = (f"rm -r data-{node} && cp -pR ../backup/data-{node} ." for node in nodes)
        return mistake("disk-restored", steps, self.for_controllers(nodes, "logs-apart"), self.for_brokers(nodes, "replica-behind"))

    def disks_swapped(self) -> Mistake:
        one, other = self.take(self.disks, self.any_role(), 2)
        return mistake("disks-swapped", [f"mv data-{one} swap", f"mv data-{other} data-{one}", f"mv swap data-{other}"], ["other-node-id"])

    def disk_cloned(self) -> Mistake:
        source, node = self.take(self.disks, self.any_role(), 2)
        steps = [f"rm -r data-{node}", f"cp -pR data-{source} data-{node}"]
        if self.rng.random() < 0.3:
            return mistake("disk-cloned", steps, ["duplicate-directory-id", "other-node-id"])
        steps.append(set_property(f"data-{node}/*/meta.properties", "node.id", node))
        causes = ["duplicate-directory-id"], self.for_stored_voters([node], "other-directory-id")
        return mistake("disk-cloned-and-renumbered", steps, *causes)

    def reformat(self, cluster_id: str) -> tuple[list[int], str, list[str]]:
        nodes, option = self.some(self.disks), ""
        if self.for_stored_voters(nodes, "any"):
            voters = self.base.initial_controllers()
            option = self.rng.choice([" --no-initial-controllers", " --standalone", f" --initial-controllers {voters}"])
        return nodes, option, [f"rm -r data-{n} && kafka-storage.sh format -c {n}.properties -t {cluster_id}{option}" for n in nodes]

    def reformatted(self) -> Mistake:
        nodes, option, steps = self.reformat(CLUSTER_ID)
        of_voters = {
            " --no-initial-controllers": ["other-directory-id", "started-too-early", *self.for_majority(nodes, "no-voter-known")],
            " --standalone": ["other-directory-id", "other-voters"],
        }
        causes = self.for_controllers(nodes, "logs-apart", "empty-log"), self.for_brokers(nodes, "replica-behind", "other-directory-id")
        return mistake("reformatted", steps, of_voters.get(option, []), *causes)

    def reformatted_with_new_id(self) -> Mistake:
        nodes, _, steps = self.reformat(OTHER_CLUSTER_ID)
        # If every disk is new, no trace of the old id is left.
        return mistake("reformatted-with-new-id", steps, ["other-cluster-id"], ["empty-log"] * (nodes == self.base.nodes))

    def replica(self, *topics: str) -> tuple[int, str]:
        [node] = self.take(self.disks, self.base.brokers)
        return node, self.rng.choice([name for name, replicas in self.base.partitions(*topics).items() if node in replicas])

    def partition_folders_deleted(self) -> Mistake:
        node, partition = self.replica()
        pattern = self.rng.choice([partition, f"{partition.split('-')[0]}-*", "[a-z]*-[0-9]"])
        return mistake("partition-folders-deleted", [f"rm -r data-{node}/*/{pattern}"], self.for_replicas(node, pattern))

    def segments_deleted(self) -> Mistake:
        node, partition = self.replica(*OLD_TOPICS)
        pattern = self.rng.choice([f"{0:020}.*", f"{SECOND_SEGMENT:020}.*", f"{SECOND_SEGMENT:020}.*", "*.log"])
        return mistake("segments-deleted", [f"rm data-{node}/*/{partition}/{pattern}"], self.for_replicas(node, partition), ["damaged-file"])

    def segment_cut(self) -> Mistake:
        node, partition = self.replica(*OLD_TOPICS)
        size, base = self.rng.choice([("0", 0), ("0", 0), ("-20", SECOND_SEGMENT)])
        step = f"truncate -s {size} data-{node}/*/{partition}/{base:020}.log"
        return mistake("segment-cut", [step], self.for_replicas(node, partition))

    def on_all_replicas(self, nodes: Sequence[int], partition: str, end: str) -> list[str]:
        """Deletes or empties the first (`head`) or the last (`tail`) segment, as a script does that frees disk space."""
        # The bases are stored without the indexes of the metadata log, which `rm` would leave.
        damage = self.rng.choice(["rm $log && touch ${log%log}index", "truncate -s 0 $log"])
        return [f"log=$(ls data-{node}/*/{partition}/*.log | {end} -1) && {damage}" for node in self.take(self.disks, nodes, len(nodes))]

    def segment_lost_everywhere(self) -> Mistake:
        partition, nodes = self.rng.choice(list(self.base.partitions(self.rng.choice([COMPACTED, "orders"])).items()))
        return mistake("segment-lost-everywhere", self.on_all_replicas(nodes, partition, "head"), ["replicas-gone"])

    def newest_metadata_lost(self) -> Mistake:
        return mistake("newest-metadata-lost", self.on_all_replicas(self.base.nodes, METADATA_FOLDER, "tail"), ["damaged-file"])

    def damaged_brokers(self) -> list[int]:
        return self.take(self.disks, [self.last_broker]) if self.rng.random() < 0.6 else self.some(self.disks, self.base.brokers)

    def damage_replicas(self, kind: str, damage: str) -> Mistake:
        nodes, partitions = self.damaged_brokers(), self.base.partitions(*self.rng.choice([["orders"], [*OLD_TOPICS, "payments"]]))
        hit = [(node, name) for name, replicas in partitions.items() for node in nodes if node in replicas]
        hit = self.rng.choice([hit, [self.rng.choice(hit)]])
        steps = (f"{newest_segment(node, name)} && {damage}" for node, name in hit)
        return mistake(kind, steps, ["damaged-file"], *(self.for_replicas(node, name) for node, name in hit))

    def tail_zeroed(self) -> Mistake:
        return self.damage_replicas("tail-zeroed", zero(self.rng.choice([20, 200, 1200])))

    def byte_flipped(self) -> Mistake:
        return self.damage_replicas("byte-flipped", flip(self.rng.choice([FIRST_BATCH, SECOND_BATCH, LAST_BATCH])))

    def metadata_bytes_damaged(self) -> Mistake:
        nodes = self.damaged_brokers() if self.rng.random() < 0.3 else self.some(self.disks, self.base.controllers)
        damage = self.rng.choice([zero(20), zero(600), "truncate -s +512 $log", flip(FIRST_BATCH), flip(LAST_BATCH)])
        steps = (f"{newest_segment(node, METADATA_FOLDER)} && {damage}" for node in nodes)
        return mistake("metadata-bytes-damaged", steps, ["damaged-file", "logs-apart"])

    def brokers_restored(self) -> Mistake:
        """A combined node keeps its metadata log. Otherwise this would be a backup of the whole cluster, which no file can reveal."""
        steps = []
        for node in sorted(self.take(self.disks, self.base.brokers, len(self.base.brokers))):
            restore = [f"rm -r {disk} && cp -pR ../backup/{disk} {disk}" for disk in self.base.log_dirs(node)]
            if node in self.base.controllers and self.base.metadata_dir(node) in self.base.log_dirs(node):
                log = f"{self.base.metadata_dir(node)}/{METADATA_FOLDER}"
                restore = [f"mv {log} kept", *restore, f"rm -r {log}", f"mv kept {log}"]
            steps += restore
        return mistake("brokers-restored", steps, ["replica-behind", "replicas-gone"])

    def brokers_restored_but_markers(self) -> Mistake:
        """A restore with `*` leaves hidden files, and so the marker of the last clean shutdown."""
        restore = self.brokers_restored()
        # Nothing contradicts the marker on a combined node, which keeps its metadata log. The manual names this limit.
        if set(self.base.brokers) & set(self.base.controllers):
            return restore
        markers = "find data-* -name .kafka_cleanshutdown | tar -cf markers.tar -T -"
        return mistake("brokers-restored-but-markers", [markers, restore.shell, "tar -xf markers.tar", "rm markers.tar"], restore.causes)

    def node_gone(self) -> Mistake:
        [node] = self.take(self.disks, self.rng.choice([[self.last_broker], self.any_role()]))
        self.take(self.configs, [node])
        causes = self.for_brokers([node], "replicas-gone", "partitions-elsewhere"), self.for_controllers([node], "too-few-voters")
        return mistake("node-gone", [f"rm -r data-{node} {node}.properties"], *causes)

    def set_on(self, nodes: Sequence[int], setting: str) -> list[str]:
        key, taken = setting.split("=")[0], sorted(self.take(self.configs, nodes, len(nodes)))
        return [f"sed -i '/^{key}=/d' {node}.properties && echo {setting} >> {node}.properties" for node in taken]

    def retention_changed(self) -> Mistake:
        nodes = self.rng.choice([self.base.brokers, self.base.brokers, [self.rng.choice(self.base.brokers)]])
        return mistake("retention-changed", self.set_on(nodes, self.rng.choice(RETENTION_TYPOS)), ["configuration"])

    def compaction_enabled(self) -> Mistake:
        nodes = self.rng.choice([self.base.brokers, self.base.brokers, [self.rng.choice(self.base.brokers)]])
        return mistake("compaction-enabled", self.set_on(nodes, "log.cleanup.policy=compact"), ["configuration"])

    def unclean_election_enabled(self) -> Mistake:
        return mistake(UNCLEAN_ELECTION, self.set_on(self.base.nodes, UNCLEAN_SETTING), ["configuration"])

    def unclean_election_without_last_broker(self) -> Mistake:
        [node] = self.take(self.disks, [self.last_broker])
        steps = [*self.set_on(self.base.nodes, UNCLEAN_SETTING), f"rm -r data-{node} {node}.properties"]
        return mistake("unclean-election-without-last-broker", steps, ["configuration", "replicas-gone", "partitions-elsewhere"])

    def checkpoint_damaged(self) -> Mistake:
        node, partition = self.replica()
        names = ["replication-offset", "recovery-point-offset", "log-start-offset", "cleaner-offset", f"{partition}/leader-epoch"]
        step = f"(cd data-{node}/*/{partition}/.. && head -c 64 /dev/zero > {self.rng.choice(names)}-checkpoint)"
        return mistake("checkpoint-damaged", [step], ["damaged-file"])

    def folder_renamed(self) -> Mistake:
        node, partition = self.replica()
        step = f"(cd data-{node}/*/{partition}/.. && mv {partition} {partition}.bak)"
        return mistake("folder-renamed", [step], ["partitions-elsewhere", "broker-exits"])

    def protocol_changed(self) -> Mistake:
        [node] = self.take(self.configs, self.base.brokers)
        step = f"echo listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL >> {node}.properties"
        return mistake("protocol-changed", [step], ["configuration"])

    def broker_address_copied(self) -> Mistake:
        node, other = self.take(self.configs, self.base.brokers, 2)
        step = f"sed -i '/^listeners=/s/{self.base.broker_address(node)}/{self.base.broker_address(other)}/' {node}.properties"
        return mistake("broker-address-copied", [step], ["configuration"])

    def topic_id_deleted(self) -> Mistake:
        node, partition = self.replica()
        folder = self.rng.choice([partition, "[a-z]*-[0-9]"])
        return mistake("topic-id-deleted", [f"rm data-{node}/*/{folder}/partition.metadata"], ["partition-without-topic-id"])

    def meta_properties_deleted(self) -> Mistake:
        steps = (f"rm {self.rng.choice(self.base.disks(node))}/meta.properties" for node in self.some(self.disks))
        return mistake("meta-properties-deleted", steps, ["not-formatted", "damaged-file"])

    def metadata_log_deleted(self) -> Mistake:
        nodes, files = self.some(self.disks), self.rng.choice(["", "", "/*.log"])
        causes = ["logs-apart", "empty-log", "damaged-file"], self.for_stored_voters(nodes, "no-voter-known", "started-too-early")
        return mistake("metadata-log-deleted", (f"rm -r data-{node}/*/{METADATA_FOLDER}{files}" for node in nodes), *causes)

    def quorum_state_deleted(self) -> Mistake:
        steps = (f"rm data-{node}/*/{METADATA_FOLDER}/quorum-state" for node in self.some(self.disks, self.base.controllers))
        return mistake("quorum-state-deleted", steps, ["damaged-file"])

    def stray_folder(self) -> Mistake:
        steps = (f"mkdir data-{node}/b/lost+found" for node in self.some(self.disks, self.base.brokers))
        return mistake("stray-folder", steps, ["broker-exits"])

    def id_changed(self) -> Mistake:
        [node] = self.take(self.configs, self.any_role())
        new, kind, causes = node + ID_INCREMENT, "id-changed", ["other-node-id"]
        steps = [f"mv {node}.properties {new}.properties", set_property(f"{new}.properties", "node.id", new)]
        if self.base.quorum == "static" and node in self.base.controllers:
            files = self.rng.choice([f"{new}.properties", "*.properties"])
            steps.append(f"sed -i 's/\\([=,]\\){node}@/\\1{new}@/' {files}")
            causes += ["other-voters"]
        if node in self.disks and self.rng.random() < 0.4:
            self.disks.remove(node)
            steps.append(set_property(f"data-{node}/*/meta.properties", "node.id", new))
            kind = "id-changed-on-disk-too"
            causes = [*self.for_controllers([node], "other-voters"), *self.for_brokers([node], "partitions-elsewhere", "replica-behind")]
        return mistake(kind, steps, causes)

    def address_changed(self) -> Mistake:
        nodes, is_everywhere = self.some(self.configs, self.base.controllers), self.rng.random() < 0.5
        steps = []
        for node in nodes:
            change = f"s/{self.base.controller_address(node)}/{HOST}:{self.base.port + MOVED_OFFSET + node}/"
            steps.append(f"sed -i '{change}' *.properties" if is_everywhere else f"sed -i '/^listeners=/{change}' {node}.properties")
        return mistake("address-changed" if is_everywhere else "listener-changed", steps, ["other-address"])

    def addresses_swapped(self) -> Mistake:
        pair = self.take(self.configs, self.base.controllers, 2)
        old, new = self.base.controller_address, dict(zip(pair, map(self.base.controller_address, reversed(pair)), strict=True))
        steps = (f"sed -i '/^listeners=/s/{old(node)}/{new[node]}/' {node}.properties" for node in pair)
        return mistake("addresses-swapped", steps, ["other-address"])

    def voters_changed(self) -> Mistake:
        if self.base.quorum != "static":
            raise NotApplicableError
        [node] = self.take(self.configs, self.base.controllers)
        step = set_property(f"{node}.properties", "controller.quorum.voters", f"{node}@{self.base.controller_address(node)}")
        return mistake("voters-changed", [step], ["other-voters", "configuration"])

    def role_changed(self) -> Mistake:
        [node] = self.take(self.configs, self.any_role())
        before = (node in self.base.brokers, node in self.base.controllers)
        after = self.rng.choice([roles for roles in ((True, True), (True, False), (False, True)) if roles != before])
        steps = (set_property(f"{node}.properties", key, value) for key, value in self.base.roles(node, *after).items())
        causes = ["partitions-elsewhere"] * (before[0] and not after[0]) + ["other-voters"] * (before[1] != after[1])
        return mistake("role-changed", steps, ["configuration"], causes)


# Mistakes are made in this order, so that a format still finds the original configuration. The numbers are weights.
KINDS: dict[Callable[[Operator], Mistake], int] = {
    Operator.disk_lost: 3,
    Operator.one_disk_replaced: 4,
    Operator.one_disk_restored: 2,
    Operator.disk_restored: 4,
    Operator.disks_swapped: 2,
    Operator.disk_cloned: 2,
    Operator.reformatted: 4,
    Operator.reformatted_with_new_id: 2,
    Operator.partition_folders_deleted: 3,
    Operator.segments_deleted: 3,
    Operator.segment_cut: 2,
    Operator.segment_lost_everywhere: 3,
    Operator.newest_metadata_lost: 4,
    Operator.tail_zeroed: 2,
    Operator.byte_flipped: 2,
    Operator.metadata_bytes_damaged: 2,
    Operator.brokers_restored: 1,
    Operator.node_gone: 2,
    Operator.retention_changed: 1,
    Operator.compaction_enabled: 1,
    Operator.unclean_election_enabled: 1,
    Operator.checkpoint_damaged: 2,
    Operator.folder_renamed: 1,
    Operator.topic_id_deleted: 2,
    Operator.meta_properties_deleted: 2,
    Operator.metadata_log_deleted: 3,
    Operator.quorum_state_deleted: 1,
    Operator.stray_folder: 1,
    Operator.protocol_changed: 1,
    Operator.broker_address_copied: 1,
    Operator.voters_changed: 1,
    Operator.role_changed: 2,
    Operator.addresses_swapped: 1,
    Operator.address_changed: 2,
    Operator.id_changed: 2,
}
# A start can look healthy after these, so each is also made alone, in turn. The flag collects the nodes while they run again.
QUIET_KINDS: list[tuple[Callable[[Operator], Mistake], bool]] = [
    (Operator.byte_flipped, False),
    (Operator.node_gone, True),
    (Operator.brokers_restored, False),
    (Operator.retention_changed, False),
    (Operator.tail_zeroed, False),
    (Operator.node_gone, False),
    (Operator.unclean_election_enabled, False),
    (Operator.metadata_bytes_damaged, False),
    (Operator.brokers_restored_but_markers, False),
    (Operator.unclean_election_without_last_broker, False),
    (Operator.compaction_enabled, False),
]


def healthy(seed: int, base: Base, rng: random.Random, *, is_running: bool) -> Incident:
    pauses = {node: rng.choice([0, 0.5, 1, 2, 6]) for node in rng.sample(base.nodes, len(base.nodes))}
    if not is_running:
        return Incident(seed, base, stops=[Stop(node, rng.random() < 0.5, pause) for node, pause in pauses.items()])
    given = list(pauses)[rng.random() < 0.25 :]
    late, deleting = rng.choice([None, given[-1]]), rng.choice([None, rng.choice(given[1:])])
    created = {node: f"before{node}" for node in given[1:] if rng.random() < 0.7}
    copies = [LiveCopy(node, pauses[node], node == late, created.get(node), RECREATED if node == deleting else None) for node in given]
    return Incident(seed, base, live_copies=copies)


def quiet(seed: int, base: Base, rng: random.Random, kind: Callable[[Operator], Mistake], is_running: bool) -> Incident:
    """The base first runs again, so that the backup is recent, and so that any broker can be the last one, killed or shut down."""
    order = sorted(rng.sample(base.nodes, len(base.nodes)), key=lambda node: node not in base.brokers)
    # A killed broker leaves the ISRs only during the longer pause.
    stops = [Stop(node, rng.random() < 0.5, rng.choice([2, 6, 6]) if node in base.brokers else 0) for node in order]
    operator = Operator(base, rng, stops)
    made = kind(operator)
    copies = [LiveCopy(node, 1) for node in order if is_running and node in operator.configs]
    # An unclean election needs an ISR without a running member.
    return Incident(seed, base, [made], stops, copies, operator.last_broker if made.kind == UNCLEAN_ELECTION else None)


def beside_running_nodes(seed: int, base: Base, rng: random.Random) -> Incident:
    """One mistake that touches only the one or two nodes that are stopped."""
    count = rng.choice([1, 1, 1, 2])
    while True:
        [kind], order = rng.choices(list(KINDS), list(KINDS.values())), rng.sample(base.nodes, len(base.nodes))
        operator = Operator(base, rng)
        operator.disks, operator.configs = set(order[:count]), set(order[:count])
        try:
            made = kind(operator)
        except NotApplicableError:
            continue
        if " *.properties" not in made.shell:
            stops = [Stop(node, rng.random() < 0.5, rng.choice([1, 2, 6])) for node in order[:count]]
            return Incident(seed, base, [made], stops, [LiveCopy(node, rng.choice([0, 1, 2])) for node in order[count:]])


def drawn(seed: int) -> Incident:
    """Consecutive seeds take the bases in turn, so that a short range covers all of them. Each round has a healthy and a quiet one."""
    round_number, index = divmod(seed - 1, len(BASES))
    rng, base = random.Random(seed), BASES[index]
    may_run = seed < FIRST_ALTERNATING_SEED
    if not may_run and seed % 2 == 0:
        # Three even seeds in a row have the three bases, and the healthy one moves on by one.
        triple, position = divmod((seed - FIRST_ALTERNATING_SEED) // 2, len(BASES))
        return healthy(seed, base, rng, is_running=True) if position == triple % len(BASES) else beside_running_nodes(seed, base, rng)
    if index == round_number % len(BASES):
        return healthy(seed, base, rng, is_running=may_run and round_number % 2 == 1)
    if index == (round_number + 1) % len(BASES):
        quiet_kind, is_running = QUIET_KINDS[round_number % len(QUIET_KINDS)]
        return quiet(seed, base, rng, quiet_kind, may_run and is_running)
    count = rng.choice([1, 1, 2, 2, 3])
    while True:
        kinds, operator = rng.choices(list(KINDS), list(KINDS.values()), k=count), Operator(base, rng)
        try:
            return Incident(seed, base, [kind(operator) for kind in KINDS if kind in kinds])
        except NotApplicableError:
            continue
