"""Slows and times the syncs of servers, and traces those of `kafka-storage format`."""

import re
import shutil
import subprocess
from pathlib import Path

from .. import home
from ..reproduce.finding import require
from ..servers import CLUSTER_ID, write_properties

SOURCE = home.HERE / "driver" / "slow_syncs.c"


class Syncs:
    """Controls the processes that have `environment` among their variables."""

    def __init__(self, folder: Path) -> None:
        library, self.delay, self.log = folder / "slow_syncs.so", folder / "sync-delay", folder / "syncs.log"
        require(shutil.which("cc"), "slow syncs need a C compiler named cc")
        done = subprocess.run(["cc", "-shared", "-fPIC", "-O", "-o", library, SOURCE], capture_output=True, text=True)
        require(done.returncode == 0, f"cannot compile {SOURCE}: {done.stderr.strip()}")
        self.environment = {"LD_PRELOAD": str(library), "SYNC_DELAY": str(self.delay), "SYNC_LOG": str(self.log)}
        self.log.touch()

    def slow(self, milliseconds: int) -> None:
        self.delay.write_text(str(milliseconds))

    def durations_us(self) -> list[int]:
        """Of all syncs so far, without the added delay."""
        return [int(line.split()[0]) for line in self.log.read_text().splitlines()]


def synced_names(trace: str) -> list[str]:
    """The files and directories in the output of `strace -y`, in order."""
    return [Path(path).name for path in re.findall(r"\bf(?:data)?sync\(\d+<([^>]*)>", trace)]


def synced_by_format(release: str, folder: Path, properties: dict[str, str]) -> list[str]:
    require(shutil.which("strace"), "tracing the formatter needs strace")
    folder.mkdir()
    write_properties(folder / "server.properties", properties)
    tool = home.command(release, "kafka.tools.StorageTool", "format", "-c", "server.properties", "-t", CLUSTER_ID)
    # The trace also has the other ways to make a file durable, so that one can check that the tool uses none.
    calls = "trace=fsync,fdatasync,sync,syncfs,sync_file_range,msync,openat,/^rename"
    strace = ["strace", "-f", "--seccomp-bpf", "-qq", "-y", "-e", calls, "-o", "strace.log"]
    done = subprocess.run([*strace, *tool], cwd=folder, capture_output=True, text=True)
    require(done.returncode == 0, f"the traced formatter of {release} failed: {done.stdout}{done.stderr}")
    return synced_names((folder / "strace.log").read_text())
