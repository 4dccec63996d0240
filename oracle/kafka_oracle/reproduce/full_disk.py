"""KAFKA-21629: a real controller starts again on a small file system that is full. Mounting it needs root and a loop device."""

import contextlib
import errno
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from .. import home
from ..driver import tool_class
from .cluster import SEGMENT, Cluster, wait_for
from .finding import Finding, Observation, Run, require

FILE_SYSTEM_BYTES = 16 << 20
# The indexes are sparse files. Until they have a block, a start on a full disk fails earlier, in their memory mapping.
INDEXED_LOG_BYTES = 10_000
VALUE = "123456789"


@contextlib.contextmanager
def small_file_system(folder: Path, image: Path) -> Iterator[None]:
    folder.mkdir(parents=True, exist_ok=True)
    with image.open("wb") as file:
        file.truncate(FILE_SYSTEM_BYTES)
    for command in (["mkfs.ext4", "-q", "-b", "4096", "-m", "0", str(image)], ["mount", "-o", "loop", str(image), str(folder)]):
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        require(result.returncode == 0, f"{command[0]} failed: {result.stderr.strip()}")
    try:
        yield
    finally:
        subprocess.run(["umount", str(folder)], check=False)


def fill(path: Path) -> None:
    """Writes until no block is left. The file system reserves blocks for unsynced data, so one failed write is not enough."""
    with path.open("ab", buffering=0) as file:
        for _ in range(3):
            try:
                while True:
                    file.write(bytes(4096))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
            os.fsync(file.fileno())


def start_on_full_disk(run: Run) -> Observation:
    cluster = Cluster(run)
    data, segment = cluster.metadata(1).parent, cluster.metadata(1) / SEGMENT
    with small_file_system(data, run.folder / "ext4.img"), cluster:
        cluster.configure(1, {"metadata.max.idle.interval.ms": "50"})  # so that the log grows faster
        cluster.format_nodes([1], run.release)
        cluster.boot([1], run.release)
        args = f"--alter --entity-type brokers --entity-default --add-config log.retention.ms={VALUE}".split()
        address = cluster.bootstrap("controllers")
        command = home.command(run.release, tool_class(run.release, "configs"), "--bootstrap-controller", address, *args)
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        require(VALUE.encode() in segment.read_bytes(), f"kafka-configs failed: {result.stderr.strip()[:400]}")
        wait_for("a longer log", lambda: segment.stat().st_size > INDEXED_LOG_BYTES)
        fill(data / "filler")
        wait_for("the exit on the full disk", lambda: not cluster.alive([1]))
        require(cluster.logged(1, "No space left on device"), "the controller exited for another reason")
        if run.is_control:
            (data / "filler").unlink()
        else:
            fill(data / "filler")
        cluster.launch([1], run.release)
        error = cluster.fatal_error(1)
        require(error is None or "No space left on device" in error, f"the controller crashed for another reason: {error}")
        is_kept = VALUE.encode() in segment.read_bytes()
        outcome = "starts" if error is None else "exits"
        return Observation(not is_kept, f"the controller {outcome}, and its log {'has' if is_kept else 'lacks'} the config")


FINDINGS = [
    Finding(
        "KAFKA-21629", "4.4.0", "real servers",
        "the only controller, restarted on a full disk, empties its log and loses a committed config",
        "the disk has room at the restart", start_on_full_disk,
    ),
]  # fmt: skip
