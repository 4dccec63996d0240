"""Real servers for an experiment: a lived-in cluster with Kafka's default settings, in which every wait is a condition."""

import json
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, Self

from ..cell import Cell
from ..livedactions import LivedActions
from ..livedcluster import BASE_CONFIG
from ..metadatalog import batches
from ..patience import ADVICE, patiently
from .finding import Observation, Run, SetupError, crashed, fetched, require

SEGMENT = f"{0:020}.log"
WAIT_SECONDS = patiently(140)


def holds_within(seconds: float, condition: Callable[[], object]) -> bool:
    """Polls often, because some experiments must act within one of raft's timeouts."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def wait_for(what: str, condition: Callable[[], object]) -> None:
    require(holds_within(WAIT_SECONDS, condition), f"waited {WAIT_SECONDS} s for {what}. {ADVICE}")


class Cluster(LivedActions):
    """Kills its processes at the end of its `with` block. `spec` has the keys of a lived-in cluster."""

    def __init__(self, run: Run, **spec: Any) -> None:
        super().__init__({"version": run.release, "config": dict.fromkeys(BASE_CONFIG), **spec}, run.folder)
        self.tracers: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill(*self.servers)
        for driver in self.drivers.values():
            driver.close()

    def format_nodes(self, nodes: list[int], release: str, **options: Any) -> None:
        for node in nodes:
            ok, output = self.format(node, {"version": fetched(release), **options})
            require(ok, f"kafka-storage format of {release} failed: {output.strip()}")

    def configure(self, node: int, settings: dict[str, str]) -> None:
        """Replaces the settings of the last call, from the node's next start on."""
        self.overrides[node] = {"config": settings}

    def launch(self, nodes: list[int], release: str) -> None:
        for node in nodes:
            self.start(node, fetched(release))

    def boot(self, nodes: list[int], release: str) -> None:
        """Starts nodes that are not under test: all must become healthy."""
        self.launch(nodes, release)
        for node in nodes:
            error = self.fatal_error(node)
            require(error is None, f"node {node} crashed on {release}: {error}")

    def kill(self, *nodes: int) -> None:
        # A server goes before its tracer, so that a delayed system call never runs.
        for node in nodes:
            self.servers[node].process.kill()
        while self.tracers:
            tracer = self.tracers.pop()
            tracer.kill()
            tracer.wait()
        self.stop(list(nodes))

    def delay_rename(self, node: int, path: Path) -> Callable[[], bool]:
        """Blocks the rename of one file until the next `kill`. The result says whether the server has reached it."""
        trace = self.out / "logs" / "strace.log"
        options = ["-e", "signal=none", "-e", "trace=/^rename", "-e", "inject=/^rename:delay_enter=600s"]
        pid = str(self.servers[node].process.pid)
        with trace.open("wb") as sink:
            tracer = subprocess.Popen(["strace", "-f", "-qq", "-P", str(path), *options, "-p", pid], stderr=sink)
        self.tracers.append(tracer)

        def reached() -> bool:
            require(tracer.poll() is None, f"strace exited: {trace.read_text().strip()}")
            return path.name in trace.read_text()

        return reached

    def logged(self, node: int, text: str) -> int:
        """The number of lines with this text in the log of the node's current process."""
        self.servers[node].read()
        return sum(text in line for line in self.servers[node].lines)

    def log_end(self, node: int) -> int:
        return max((batch.last + 1 for batch in batches(self.metadata(node))), default=0)

    def quorum_state(self, node: int) -> dict[str, Any]:
        path = self.metadata(node) / "quorum-state"
        return json.loads(path.read_text()) if path.exists() else {}

    def edit_quorum_state(self, node: int, **fields: int) -> None:
        text = json.dumps(self.quorum_state(node) | fields)
        Cell.put(self.metadata(node) / "quorum-state", text.encode())

    def active_controller(self) -> int:
        wait_for("an active controller", lambda: self.leader() is not None)
        if (leader := self.leader()) is None:
            raise SetupError("the active controller resigned")
        return leader

    def fatal_error(self, node: int) -> str | None:
        """Waits until the node has exited, or is healthy: it has loaded the metadata, and four more records were appended."""
        wait_for(f"node {node} to load the metadata", lambda: not self.alive([node]) or self.logged(node, "finished catching up"))
        end = self.log_end(node)
        wait_for(f"new records on node {node}", lambda: not self.alive([node]) or self.log_end(node) >= end + 4)
        if self.alive([node]):
            return None
        self.servers[node].read()
        summary = self.servers[node].summary(True)
        errors = [error for error in [summary["fatal"], *summary["errors"]] if error and error["exceptions"]]
        return "; ".join(dict.fromkeys(error["exceptions"][-1] for error in errors))

    def outcome(self, node: int, exception: str) -> Observation:
        who, error = f"the controller on {self.versions[node]}", self.fatal_error(node)
        return Observation(False, f"{who} runs and appends records") if error is None else crashed(who, error, exception)

    def features(self, *args: str) -> str:
        """Runs kafka-features, which must succeed. Below metadata.version 3.7-IV0, only a broker takes its requests."""
        ok, output = self.tool({"tool": "features", "args": list(args), "to": "brokers" if self.brokers else "controllers"})
        require(ok, f"kafka-features {' '.join(args)} failed: {output.strip()[:400]}")
        return output

    def await_checkpoint(self, node: int) -> None:
        """Waits for a checkpoint that contains all present records."""
        end = self.log_end(node)
        wait_for("a checkpoint", lambda: any(int(path.name[:20]) >= end for path in self.metadata(node).glob("*.checkpoint")))
