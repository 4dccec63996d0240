"""Reads what a node has stored, without a JVM and without kraftsim: its configuration, its metadata and its message offsets."""

import base64
import re
import struct
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from pathlib import Path
from typing import TypeVar

from . import batch

METADATA_FOLDER = "__cluster_metadata-0"
NO_LEADER = -1
# The API keys of the metadata records.
REGISTER_BROKER, UNREGISTER_BROKER, TOPIC, PARTITION, PARTITION_CHANGE, FENCE, UNFENCE = 0, 1, 2, 3, 5, 7, 8
REMOVE_TOPIC, SCRAM_USER, BROKER_CHANGE, ACL = 9, 11, 17, 18

T = TypeVar("T")


class Reader:
    """Kafka's primitive types. Lengths are compact if the message is flexible."""

    def __init__(self, data: bytes, is_flexible: bool = True) -> None:
        self.data, self.at, self.is_flexible = data, 0, is_flexible

    def take(self, count: int) -> bytes:
        self.at += count
        if self.at > len(self.data):
            raise ValueError("the data ends inside a field")
        return self.data[self.at - count : self.at]

    def integer(self, size: int = 4) -> int:
        return int.from_bytes(self.take(size), signed=True)

    def unsigned_varint(self) -> int:
        value, shift = 0, 0
        while (byte := self.take(1)[0]) & 0x80:
            value, shift = value | (byte & 0x7F) << shift, shift + 7
        return value | byte << shift

    def varint(self) -> int:
        value = self.unsigned_varint()
        return (value >> 1) ^ -(value & 1)

    def length(self, size: int) -> int:
        """Null counts as empty."""
        return max(0, self.unsigned_varint() - 1 if self.is_flexible else self.integer(size))

    def string(self) -> str:
        return self.take(self.length(2)).decode()

    def uuid(self) -> str:
        return base64.urlsafe_b64encode(self.take(16)).decode().rstrip("=")

    def array(self, element: Callable[[], T]) -> list[T]:
        return [element() for _ in range(self.length(4))]

    def tags(self) -> dict[int, Reader]:
        return {self.unsigned_varint(): Reader(self.take(self.unsigned_varint())) for _ in range(self.unsigned_varint())}


def batches(data: bytes) -> list[bytes]:
    """Leaves out a last batch that is incomplete, because a running server may be writing it."""
    return [one for one in batch.split(data) if len(one) >= 61 and len(one) == 12 + struct.unpack_from(">i", one, 8)[0]]


@lru_cache(maxsize=8192)
def is_intact(one: bytes) -> bool:
    return batch.crc32c(one[21:]) == int.from_bytes(one[17:21])


def offsets(one: bytes) -> range:
    first = struct.unpack_from(">q", one)[0]
    return range(first, first + struct.unpack_from(">i", one, 23)[0] + 1)


def keys_and_values(one: bytes) -> Iterator[tuple[bytes, bytes]]:
    records = Reader(one[57:])
    for _ in range(records.integer()):
        record = Reader(records.take(records.varint()))
        record.take(1)
        record.varint()
        record.varint()
        yield record.take(max(0, record.varint())), record.take(record.varint())


def values(one: bytes) -> Iterator[bytes]:
    if not batch.is_control(one):
        yield from (value for _, value in keys_and_values(one))


def file_batches(paths: Iterable[Path]) -> list[bytes]:
    found = []
    for path in sorted(paths):
        try:
            found += batches(path.read_bytes())
        except FileNotFoundError:
            # A running server has truncated its log.
            continue
    return found


def log_offsets(folder: Path) -> list[int]:
    return [offset for one in file_batches(folder.glob("*.log")) for offset in offsets(one)]


def checkpoint_end(folder: Path) -> int:
    return max((int(path.name[:20]) for path in folder.glob("0*.checkpoint")), default=0)


def log_end(folder: Path) -> int:
    return max(max(log_offsets(folder), default=-1) + 1, checkpoint_end(folder))


@dataclass
class Partition:
    replicas: list[int]
    isr: list[int]
    leader: int
    is_recovering: bool = False
    """The leader recovery state, which marks an unclean election."""


@dataclass
class Image:
    """The metadata that is counted or waited for. A deletion removes only the partitions of a topic."""

    topics: dict[str, str] = field(default_factory=dict)
    """Names by topic id."""
    acls: dict[str, str] = field(default_factory=dict)
    """Principals by ACL id."""
    users: set[str] = field(default_factory=set)
    partitions: dict[str, Partition] = field(default_factory=dict)
    incarnations: dict[int, str] = field(default_factory=dict)
    fenced: dict[int, bool] = field(default_factory=dict)

    def unfenced(self) -> set[int]:
        return {broker for broker, is_fenced in self.fenced.items() if not is_fenced}

    def replay(self, log: Iterable[bytes]) -> None:
        for one in filter(is_intact, log):
            for value in values(one):
                record = Reader(value)
                _, kind, version = (record.unsigned_varint() for _ in range(3))
                if kind == TOPIC:
                    name = record.string()
                    self.topics[record.uuid()] = name
                elif kind == REMOVE_TOPIC:
                    topic = self.topics.get(record.uuid())
                    self.partitions = {name: kept for name, kept in self.partitions.items() if name.rpartition("-")[0] != topic}
                elif kind == SCRAM_USER:
                    self.users.add(record.string())
                elif kind == ACL:
                    acl, _, _, _ = record.uuid(), record.take(1), record.string(), record.take(1)
                    self.acls[acl] = record.string()
                elif kind in (PARTITION, PARTITION_CHANGE):
                    self.replay_partition(kind, version, record)
                elif kind in (REGISTER_BROKER, UNREGISTER_BROKER, FENCE, UNFENCE, BROKER_CHANGE):
                    self.replay_broker(kind, version, record)

    def replay_partition(self, kind: int, version: int, record: Reader) -> None:
        index = record.integer()
        name = f"{self.topics.get(record.uuid())}-{index}"
        if kind == PARTITION:
            replicas, isr, _, _ = (record.array(record.integer) for _ in range(4))
            leader, _ = record.integer(), record.take(8)
            if version >= 1:
                record.array(record.uuid)
            state = record.tags().get(0)
            self.partitions[name] = Partition(replicas, isr, leader, bool(state and state.integer(1)))
        elif partition := self.partitions.get(name):
            tags = record.tags()
            partition.isr = tags[0].array(tags[0].integer) if 0 in tags else partition.isr
            partition.leader = tags[1].integer() if 1 in tags else partition.leader
            partition.replicas = tags[2].array(tags[2].integer) if 2 in tags else partition.replicas
            partition.is_recovering = tags[5].integer(1) == 1 if 5 in tags else partition.is_recovering

    def replay_broker(self, kind: int, version: int, record: Reader) -> None:
        broker = record.integer()
        if kind == REGISTER_BROKER:
            record.take(version >= 2)
            self.incarnations[broker] = record.uuid()
            record.take(8)
            record.array(lambda: (record.string(), record.string(), record.take(4), record.tags()))
            record.array(lambda: (record.string(), record.take(4), record.tags()))
            record.string()
            self.fenced[broker] = bool(record.integer(1))
        elif kind != BROKER_CHANGE:
            self.fenced[broker] = kind != UNFENCE
        else:
            record.take(8)
            if change := record.tags().get(0):
                self.fenced[broker] = change.integer(1) == 1


def committed_image(folder: Path, high_watermark: int, other_logs: Iterable[Path] = ()) -> Image:
    """A damaged batch is replaced by one from `other_logs` that has the same offset, epoch and checksum."""
    spares = {one[:21]: one for log in other_logs for one in file_batches(log.glob("*.log")) if is_intact(one)}
    image, checkpoints = Image(), sorted(folder.glob("0*.checkpoint"))
    checkpoints = [path for path in checkpoints if int(path.name[:20]) <= high_watermark][-1:] or checkpoints[:1]
    start = int(checkpoints[0].name[:20]) if checkpoints else 0
    image.replay(file_batches(checkpoints))
    image.replay(spares.get(one[:21], one) for one in file_batches(folder.glob("*.log")) if start <= offsets(one)[0] < high_watermark)
    return image


def every_record(folders: Iterable[Path]) -> Image:
    """Has each topic, ACL and user that occurs in any file of these metadata logs."""
    image = Image()
    for folder in folders:
        image.replay(file_batches([*folder.glob("0*.checkpoint"), *folder.glob("*.log")]))
    return image


@dataclass(frozen=True)
class Config:
    """A properties file as it was when it was read. Its paths are relative to its folder."""

    path: Path
    properties: dict[str, str]

    @classmethod
    def read(cls, path: Path) -> Config:
        pairs = re.findall(r"^[ \t]*([\w.]+)[ \t]*=[ \t]*(.*?)[ \t]*$", path.read_text(), re.MULTILINE)
        return cls(path, {key: value.replace("\\", "") for key, value in pairs})

    @property
    def node_id(self) -> int:
        return int(self.properties["node.id"])

    def has_role(self, role: str) -> bool:
        return role in self.properties["process.roles"]

    @property
    def log_dirs(self) -> list[Path]:
        return [self.path.parent / name for name in self.properties["log.dirs"].split(",")]

    @property
    def metadata(self) -> Path:
        own = self.properties.get("metadata.log.dir")
        return (self.path.parent / own if own else self.log_dirs[0]) / METADATA_FOLDER

    @property
    def listeners(self) -> dict[str, tuple[str, int]]:
        return {name: (host, int(port)) for name, host, port in re.findall(r"(\w+)://([^:,]*):(\d+)", self.properties["listeners"])}


def configs(folder: Path) -> dict[int, Config]:
    """By node.id, which is how `diagnose` names the nodes."""
    found = (Config.read(path) for path in folder.glob("*.properties") if path.stem.isdigit())
    return {config.node_id: config for config in sorted(found, key=lambda config: config.node_id)}
