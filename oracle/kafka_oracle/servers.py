"""Real servers in one folder, on loopback addresses."""

import os
import resource
import signal
import socket
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Self

from . import home
from .patience import TooSlowError, patiently

CLUSTER_ID = "a3JhZnRzaW0tb3JhY2xlMQ"


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [bound.getsockname()[1] for bound in sockets]


def wait_until(condition: Callable[[], bool], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.3)
    return True


def with_heap(command: list[str], heap: str) -> list[str]:
    return [f"-Xmx{heap}" if word.startswith("-Xmx") else word for word in command]


def write_properties(path: Path, properties: dict[str, str]) -> None:
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))


def format_storage(release: str, folder: Path, config: str, *options: str) -> None:
    command = home.command(release, "kafka.tools.StorageTool", "format", "-c", config, "-t", CLUSTER_ID, *options)
    subprocess.run(command, cwd=folder, check=True, stdout=subprocess.DEVNULL)


class Servers:
    """Kills the servers that are still running at the end of its `with` block."""

    def __init__(self, folder: Path, heap: str = "384m", flags: tuple[str, ...] = ()) -> None:
        self.folder, self.heap, self.flags = folder, heap, flags
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def command(self, release: str, config: str) -> list[str]:
        return home.command(release, "kafka.Kafka", config, log4j="log4j2.xml")

    def start(self, node: int, release: str, config: str, cwd: Path | None = None) -> None:
        java, *rest = with_heap(self.command(release, config), self.heap)
        with (self.folder / f"{node}.out").open("wb") as log:
            self.processes[node] = subprocess.Popen(
                [java, *self.flags, *rest], cwd=cwd or self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def stop(self, node: int) -> None:
        """A clean shutdown, unless it hangs, as that of a broker without a quorum does."""
        process = self.processes.pop(node)
        process.terminate()
        try:
            process.wait(patiently(20))
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()

    def kill(self) -> list[resource.struct_rusage]:
        """Returns the resource usage of the servers that were running."""
        running = [process for process in self.processes.values() if process.poll() is None]
        for process in running:
            os.kill(process.pid, signal.SIGKILL)
        self.processes = {}
        return [os.wait4(process.pid, 0)[2] for process in running]

    def log(self, node: int) -> str:
        return (self.folder / f"{node}.out").read_text(errors="replace")

    def state(self, node: int) -> str:
        """`exited`, `caught-up` (it has loaded the metadata up to a leader's high watermark) or `waiting`."""
        if self.processes[node].poll() is not None:
            return "exited"
        return "caught-up" if "finished catching up" in self.log(node) else "waiting"

    def states(self) -> dict[int, str]:
        return {node: self.state(node) for node in sorted(self.processes)}

    def settle(self, seconds: float) -> dict[int, str]:
        """Waits until no server is waiting, for at most `seconds` after the last one has started raft."""

        def started(node: int) -> bool:
            return self.state(node) == "exited" or "Completed transition to" in self.log(node)

        if not wait_until(lambda: all(map(started, self.processes)), patiently(600)):
            raise TooSlowError("the servers to start raft", patiently(600))
        wait_until(lambda: "waiting" not in self.states().values(), seconds)
        return self.states()
