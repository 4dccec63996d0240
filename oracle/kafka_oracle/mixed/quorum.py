"""Three controllers and a broker, of which node 1 can be a live node of kraftsim."""

import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..cell import directory_id
from ..patience import patiently
from ..reproduce.cluster import Cluster, wait_for
from ..reproduce.finding import Run, require
from ..serverlog import ServerLog
from ..servers import CLUSTER_ID

OURS, REAL, BROKER = 1, [2, 3], 11
PASSIVE_SECONDS = patiently(300)
# A node with these settings never starts an election, unless its leader resigns.
PASSIVE = {f"controller.quorum.{name}.timeout.ms": f"{PASSIVE_SECONDS * 1000:.0f}" for name in ("election", "fetch")}


@dataclass(frozen=True)
class Setup:
    kraftsim: Path
    release: str
    is_dynamic: bool
    folder: Path

    def __str__(self) -> str:
        return f"{self.release}, {'dynamic' if self.is_dynamic else 'static'}"


class MixedQuorum(Cluster):
    def __init__(self, setup: Setup, name: str, **spec: Any) -> None:
        quorum = "initial-controllers" if setup.is_dynamic else "static"
        super().__init__(Run(setup.release, setup.folder / name, is_control=False), controllers=3, quorum=quorum, **spec)
        self.setup = setup
        self.is_live = True
        self.recordings: list[Path] = []

    def kraftsim(self, *args: str) -> subprocess.CompletedProcess[str]:
        command = [str(self.setup.kraftsim), *args]
        return subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=patiently(600))

    def format_like(self, node: int, release: str, metadata_version: str) -> None:
        """Writes what the storage tool of another release would, without its jars."""
        args = ["format", "--kafka", release, "-c", str(self.write_config(node)), "-t", CLUSTER_ID, "--release-version", metadata_version]
        if self.setup.is_dynamic:
            args += ["--initial-controllers", ",".join(f"{n}@127.0.0.1:{self.ports[n]}:{directory_id(n)}" for n in self.voters)]
        done = self.kraftsim(*args)
        require(done.returncode == 0, f"kraftsim format failed: {done.stderr.strip()}")

    def live_arguments(self) -> list[str]:
        return ["live", "-c", str(self.write_config(OURS)), "--kafka", self.setup.release]

    def start(self, node: int, version: str | None = None) -> None:
        if node != OURS or not self.is_live:
            super().start(node, version)
            return
        log = self.out / "logs" / f"run-{len(self.runs) + 1}-node-{node}-live.log"
        self.recordings.append(log.with_suffix(".jsonl"))
        with log.open("wb") as sink:
            command = [str(self.setup.kraftsim), *self.live_arguments(), "--record", str(self.recordings[-1])]
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=sink, stderr=sink)
        self.servers[node] = ServerLog(log, process, self.setup.release)
        self.run_logs.append(self.servers[node])
        self.runs.append({"node": node})

    def leader(self) -> int | None:
        """The running node that it and one more voter have stored as the leader of the latest epoch."""
        states = {node: self.quorum_state(node) for node in self.voters}
        latest = max(state.get("leaderEpoch", -1) for state in states.values())
        named = {node: state["leaderId"] for node, state in states.items() if state.get("leaderEpoch") == latest}
        return next((n for n in self.alive(self.voters) if named.get(n) == n and list(named.values()).count(n) > 1), None)

    def catch_up(self, nodes: list[int]) -> None:
        """Waits until these nodes have three more records than any has now. The leader writes two no-ops a second."""
        end = max(map(self.log_end, self.voters)) + 3

        def have_caught_up() -> bool:
            for node in nodes:
                require(self.alive([node]), f"node {node} has exited: {self.servers[node].path}")
            return all(self.log_end(node) >= end for node in nodes)

        wait_for(f"the nodes {nodes} to catch up", have_caught_up)

    def replay(self) -> str:
        for recording in self.recordings:
            done = self.kraftsim("live", "--replay", str(recording))
            require(done.returncode == 0, f"{recording}: {done.stdout.strip()}{done.stderr.strip()}")
        return f"{len(self.recordings)} recordings replay to the same outputs"
