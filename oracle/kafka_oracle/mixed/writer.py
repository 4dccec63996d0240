"""Admin writes during faults, and the check that the logs have kept them."""

import itertools
import re
import socket
import struct
import threading
import time
from dataclasses import replace
from typing import Self

from ..metadatalog import RawBatch

KEY = b"log.retention.ms"
FIRST_VALUE = 1_000_000_000
# A ConfigRecord has the key and the value as compact strings.
WRITTEN = re.compile(re.escape(KEY) + rb"\x0b(\d{10})")
INCREMENTAL_ALTER_CONFIGS, BROKER_RESOURCE, SET = 44, 4, 0


def string(text: bytes) -> bytes:
    return struct.pack(">h", len(text)) + text


def set_default(port: int, value: int, host: str = "127.0.0.1", timeout: float = 1) -> bool:
    """Sets a config of all brokers in version 0 of the RPC. Kafka's admin client would hide each failure behind its retries."""
    header = struct.pack(">hhi", INCREMENTAL_ALTER_CONFIGS, 0, 1) + string(b"oracle")
    change = string(KEY) + struct.pack(">b", SET) + string(str(value).encode())
    request = header + struct.pack(">ib", 1, BROKER_RESOURCE) + string(b"") + struct.pack(">i", 1) + change + b"\0"
    try:
        with socket.create_connection((host, port), timeout) as connection, connection.makefile("rb") as stream:
            connection.sendall(struct.pack(">i", len(request)) + request)
            _size, _correlation_id, _throttle_ms, resources, error = struct.unpack(">iiiih", stream.read(18))
    except (OSError, struct.error):
        return False
    return bool(resources == 1 and error == 0)


class Writer(threading.Thread):
    """Writes a new value about 20 times a second, and turns to the next controller after each failure."""

    def __init__(self, ports: dict[int, int]) -> None:
        super().__init__()
        self.ports = ports
        self.acknowledged: dict[int, int] = {}
        """Each value with the node that confirmed it."""
        self.ends = threading.Event()

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ends.set()
        self.join()

    def run(self) -> None:
        values = itertools.count(FIRST_VALUE)
        for node in itertools.cycle(self.ports):
            while not self.ends.is_set() and set_default(self.ports[node], value := next(values)):
                self.acknowledged[value] = node
                time.sleep(0.02)
            if self.ends.wait(0.05):
                return


def problems(logs: dict[int, list[RawBatch]], acknowledged: list[int]) -> list[str]:
    """Every log must have each acknowledged value, in order. Up to the last one, the logs are committed, and must be equal."""
    found, committed = [], {}
    for node, log in logs.items():
        offsets = {int(value): batch.base for batch in log for value in WRITTEN.findall(batch.data)}
        if lost := [value for value in acknowledged if value not in offsets]:
            found.append(f"node {node} lacks {len(lost)} acknowledged writes, such as {lost[0]}")
        elif any(offsets[one] >= offsets[other] for one, other in itertools.pairwise(acknowledged)):
            found.append(f"node {node} has the writes in another order")
        else:
            committed[node] = [batch for batch in log if batch.base <= offsets[acknowledged[-1]]]
    for (one, first), (other, second) in itertools.combinations(committed.items(), 2):
        # A log begins at the snapshot that its node has fetched.
        start = max(first[0].base, second[0].base)
        if [batch for batch in first if batch.base >= start] != [batch for batch in second if batch.base >= start]:
            found.append(f"the committed logs of the nodes {one} and {other} differ")
    return found


def notices_damage(logs: dict[int, list[RawBatch]], acknowledged: list[int]) -> bool:
    """Whether `problems` fails on these logs once a write is removed from all of them, and once one byte is changed in one."""
    value = str(acknowledged[0]).encode()
    without = {node: [batch for batch in log if value not in batch.data] for node, log in logs.items()}
    node, log = next(iter(logs.items()))
    changed = [replace(batch, data=b"\xff" + batch.data[1:]) if value in batch.data else batch for batch in log]
    return bool(problems(without, acknowledged) and problems(logs | {node: changed}, acknowledged))
