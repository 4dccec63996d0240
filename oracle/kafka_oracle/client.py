"""A small Kafka client. It spares each run a JVM, and it never retries, so that the caller decides how long to wait."""

import hashlib
import socket
import struct
from dataclasses import dataclass

from . import stored
from .batch import crc32c
from .patience import patiently
from .stored import Reader

Address = tuple[str, int]

PRODUCE, FETCH, LIST_OFFSETS, METADATA, CREATE_TOPICS, DESCRIBE_ACLS, CREATE_ACLS = 0, 1, 2, 3, 19, 29, 30
OFFSET_COMMIT, FIND_COORDINATOR, DELETE_TOPICS = 8, 10, 20
DESCRIBE_USERS, ALTER_USERS, DESCRIBE_QUORUM = 50, 51, 55
FLEXIBLE = (DESCRIBE_USERS, ALTER_USERS, DESCRIBE_QUORUM)
NULL_STRING, NO_TAGS, CONSUMER, EARLIEST = b"\xff\xff", b"\0", -1, -2


class RequestError(OSError):
    """The server responded with an error code, or closed the connection."""


@dataclass(frozen=True)
class Quorum:
    leader: int
    epoch: int
    high_watermark: int
    voters: tuple[int, ...]
    present: frozenset[int]
    """The leader and the voters that have fetched from it. A node with another directory id does not fetch as the voter."""


def string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


def array(*elements: bytes) -> bytes:
    return struct.pack(">i", len(elements)) + b"".join(elements)


def compact(data: bytes) -> bytes:
    """For fewer than 127 bytes."""
    return bytes([len(data) + 1]) + data


def timeout_ms() -> bytes:
    return struct.pack(">i", int(patiently(20_000)))


def request(address: Address, api: int, version: int, body: bytes, *, is_flexible: bool = False) -> Reader:
    is_flexible = is_flexible or api in FLEXIBLE
    frame = struct.pack(">hhi", api, version, 1) + string("kafka-oracle") + NO_TAGS * is_flexible + body
    # A server that is still starting accepts a connection and does not read it, which must not hold up the polling.
    seconds = patiently(2 if api == DESCRIBE_QUORUM else 30)
    with socket.create_connection(address, seconds) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">i", len(frame)) + frame)
        size = int.from_bytes(stream.read(4))
        data = stream.read(size)
    if not data or len(data) < size:
        raise RequestError(f"the server closed the connection on API {api}")
    return Reader(data[4 + is_flexible :], is_flexible)


def check(response: Reader) -> None:
    if code := response.integer(2):
        raise RequestError(f"error code {code}")


def request_partition(address: Address, api: int, version: int, head: bytes, partition: str, fields: bytes) -> Reader:
    """Sends a request for one partition. The response is positioned after the error code of this partition."""
    topic, index = partition.rsplit("-", 1)
    response = request(address, api, version, head + array(string(topic) + array(struct.pack(">i", int(index)) + fields)))
    response.take(4 * (api == FETCH) + 4 + len(string(topic)) + 8)
    check(response)
    return response


def describe_quorum(controller: Address) -> Quorum:
    """Only a leader responds without an error."""
    body = b"\2" + compact(b"__cluster_metadata") + b"\2" + bytes(4) + NO_TAGS * 3
    response = request(controller, DESCRIBE_QUORUM, 0, body)
    check(response)
    _ = response.length(4), response.string(), response.length(4), response.integer()
    check(response)
    leader, epoch, high_watermark = response.integer(), response.integer(), response.integer(8)
    log_ends = dict(response.array(lambda: (response.integer(), response.integer(8), response.tags())[:2]))
    return Quorum(leader, epoch, high_watermark, tuple(sorted(log_ends)), frozenset(voter for voter, end in log_ends.items() if end >= 0))


def topics(broker: Address) -> set[str]:
    response = request(broker, METADATA, 1, struct.pack(">i", -1))
    response.array(lambda: (response.integer(), response.string(), response.integer(), response.string()))
    response.integer()

    def partition() -> object:
        return response.take(10), response.array(response.integer), response.array(response.integer)

    return set(response.array(lambda: (response.take(2), response.string(), response.take(1), response.array(partition))[1]))


def acl_principals(broker: Address) -> set[str]:
    response = request(broker, DESCRIBE_ACLS, 1, b"\1" + NULL_STRING + b"\1" + NULL_STRING * 2 + b"\1\1")
    response.integer()
    check(response)
    response.string()

    def principal() -> str:
        return (response.string(), response.string(), response.take(2))[0]

    resources = response.array(lambda: (response.take(1), response.string(), response.take(1), response.array(principal))[3])
    return {name for resource in resources for name in resource}


def scram_users(broker: Address) -> set[str]:
    response = request(broker, DESCRIBE_USERS, 0, b"\0" + NO_TAGS)
    response.integer()
    check(response)
    response.string()

    def user() -> str:
        name = response.string()
        _ = response.take(2), response.string(), response.array(lambda: (response.take(5), response.tags())), response.tags()
        return name

    return set(response.array(user))


def consume(leader: Address, partition: str) -> list[int]:
    """The offsets of the messages that a consumer receives."""
    return [offset for batch in fetch(leader, partition) for offset in stored.offsets(batch)]


def fetch(leader: Address, partition: str) -> list[bytes]:
    """The batches from the log start to the high watermark."""
    start = request_partition(leader, LIST_OFFSETS, 1, struct.pack(">i", CONSUMER), partition, struct.pack(">q", EARLIEST))
    start.take(8)
    offset, found = start.integer(8), list[bytes]()
    while True:
        head = struct.pack(">iiiib", CONSUMER, 0, 0, 1 << 20, 0)
        response = request_partition(leader, FETCH, 4, head, partition, struct.pack(">qi", offset, 1 << 20))
        response.take(16)
        response.take(16 * response.length(4))
        received = stored.batches(response.take(response.length(4)))
        if not received:
            return found
        found += received
        offset = stored.offsets(received[-1]).stop


def produce(
    leader: Address, partition: str, messages: list[str], timestamp_ms: int, *, is_keyed: bool = False, wait_ms: int | None = None
) -> int:
    """Appends one batch of short messages with acks=all, and returns its first offset. A keyed message is its own key."""
    records = b""
    for delta, message in enumerate(messages):
        # Each of these varints takes one byte.
        value = bytes([2 * len(message)]) + message.encode()
        record = bytes([0, 0, 2 * delta]) + (value if is_keyed else b"\1") + value + b"\0"
        records += bytes([2 * len(record)]) + record
    checked = struct.pack(">hiqqqhii", 0, len(messages) - 1, timestamp_ms, timestamp_ms, -1, -1, -1, len(messages)) + records
    batch = struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked
    head = NULL_STRING + struct.pack(">h", -1) + (struct.pack(">i", wait_ms) if wait_ms else timeout_ms())
    return request_partition(leader, PRODUCE, 3, head, partition, struct.pack(">i", len(batch)) + batch).integer(8)


def create_topic(broker: Address, name: str, assignment: list[list[int]], configs: dict[str, str]) -> None:
    partitions = (struct.pack(f">ii{len(replicas)}i", index, len(replicas), *replicas) for index, replicas in enumerate(assignment))
    settings = (string(key) + string(value) for key, value in configs.items())
    topic = string(name) + struct.pack(">ih", -1, -1) + array(*partitions) + array(*settings)
    response = request(broker, CREATE_TOPICS, 2, array(topic) + timeout_ms() + b"\0")
    _ = response.take(8), response.string()
    check(response)


def delete_topic(broker: Address, name: str) -> None:
    response = request(broker, DELETE_TOPICS, 1, array(string(name)) + timeout_ms())
    _ = response.take(8), response.string()
    check(response)


def commit_offset(broker: Address, group: str, partition: str, offset: int) -> None:
    """The first call makes Kafka create the offsets topic, and fails."""
    response = request(broker, FIND_COORDINATOR, 0, string(group))
    check(response)
    _, host, port = response.integer(), response.string(), response.integer()
    head = string(group) + struct.pack(">i", -1) + string("") + struct.pack(">q", -1)
    request_partition((host, port), OFFSET_COMMIT, 2, head, partition, struct.pack(">q", offset) + string(""))


def allow_reading(broker: Address, user: str, topic: str) -> None:
    acl = b"\2" + string(topic) + b"\3" + string(f"User:{user}") + string("*") + b"\3\3"
    response = request(broker, CREATE_ACLS, 1, array(acl))
    response.take(8)
    check(response)


def create_user(broker: Address, user: str) -> None:
    salt, iterations = user.encode(), 4096
    salted = hashlib.pbkdf2_hmac("sha256", b"example", salt, iterations)
    upsertion = compact(user.encode()) + struct.pack(">bi", 1, iterations) + compact(salt) + compact(salted) + NO_TAGS
    response = request(broker, ALTER_USERS, 0, b"\1\2" + upsertion + NO_TAGS)
    _ = response.take(5), response.string()
    check(response)
