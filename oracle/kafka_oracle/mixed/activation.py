"""The four disk states of KIP-1170, with the live node as the first leader."""

import re
import shutil
from collections.abc import Iterator

from ..metadatalog import RawBatch, batches
from ..reproduce.cluster import wait_for
from ..reproduce.finding import require
from .quorum import OURS, PASSIVE, REAL, MixedQuorum, Setup

LEGACY_FILE = "bootstrap.checkpoint"
ZERO_CHECKPOINT = f"{0:020}-{0:010}.checkpoint"
# The level in the log tells from which file it came.
LEGACY_VERSION, ZERO_VERSION = "3.8-IV0", "3.9-IV0"
HEADER_BYTES, ATTRIBUTES, CONTROL = 61, 22, 0x20


def is_control(batch: RawBatch) -> bool:
    return bool(batch.data[ATTRIBUTES] & CONTROL)


def prepare(quorum: MixedQuorum, node: int, state: int) -> None:
    data = quorum.metadata(node).parent
    quorum.format_like(node, "4.3.1", LEGACY_VERSION)
    if state == 1 or (state == 2 and quorum.setup.is_dynamic):
        return
    legacy = (data / LEGACY_FILE).read_bytes()
    shutil.rmtree(data)
    quorum.format_like(node, "4.4.0", ZERO_VERSION)
    if state != 3:
        (data / LEGACY_FILE).write_bytes(legacy)
    if state == 2:
        zero = quorum.metadata(node) / ZERO_CHECKPOINT
        segment = zero.rename(zero.with_suffix(".log"))
        zero.write_bytes(b"".join(batch.data for batch in batches(zero.parent) if is_control(batch)))
        segment.unlink()


def bootstrap_records(setup: Setup, state: int, is_live: bool) -> bytes:
    """The bootstrap transaction that node 1 writes and the others fetch, if the log begins with one."""
    with MixedQuorum(setup, f"state-{state}-{'live' if is_live else 'real'}") as quorum:
        quorum.is_live = is_live
        nodes = [*REAL, OURS] if is_live else [REAL[0], OURS]
        for node in nodes:
            prepare(quorum, node, state)
            quorum.configure(node, {} if node == OURS else PASSIVE)
            quorum.start(node)
        wait_for("a leader", quorum.leader)
        quorum.catch_up(nodes)
        require(quorum.leader() == OURS, "node 1 does not lead")
        firsts = {next(batch for batch in batches(quorum.metadata(node)) if not is_control(batch)) for node in nodes}
        require(len(firsts) == 1, "the nodes have different bootstrap records")
        quorum.kill(*nodes)
        quorum.replay()
        records = firsts.pop().data[HEADER_BYTES:]
        return records if b"Bootstrap records" in records else b""


def run(setup: Setup) -> Iterator[str]:
    # Without a zero checkpoint, a dynamic quorum has no voters.
    for state in (2, 3, 4) if setup.is_dynamic else (1, 2, 3, 4):
        ours, real = bootstrap_records(setup, state, is_live=True), bootstrap_records(setup, state, is_live=False)
        require(ours == real, f"state {state}: the live node writes {ours!r}, and a real leader {real!r}")
        if level := re.search(rb"metadata\.version(..)", ours, re.DOTALL):
            yield f"state {state}: it writes the same bootstrap records as a real leader, with metadata.version {int.from_bytes(level[1])}"
        else:
            yield f"state {state}: like a real leader, it writes no bootstrap records"
