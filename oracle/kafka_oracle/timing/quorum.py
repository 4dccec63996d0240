"""Real controllers, each on its own host. They are never restarted, so their JVMs stay warm."""

import itertools
import json
import signal
import socket
import struct
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from ..mixed.writer import FIRST_VALUE, set_default, string
from ..reproduce.cluster import WAIT_SECONDS
from ..reproduce.finding import SetupError
from ..servers import Servers, format_storage, write_properties
from .network import DISABLED, FORWARDING, Network, address
from .syncs import Syncs

PORT = 9093
DESCRIBE_QUORUM = 55
POLL_SECONDS = 0.01
QUIET_SECONDS = 2


@dataclass(frozen=True)
class Setup:
    """A static quorum. All properties but `settings` have Kafka's defaults."""

    release: str
    voters: int = 3
    settings: tuple[tuple[str, str], ...] = ()

    @property
    def nodes(self) -> list[int]:
        return list(range(1, self.voters + 1))

    def properties(self, node: int) -> dict[str, str]:
        return {
            "process.roles": "controller",
            "node.id": str(node),
            "controller.listener.names": "CONTROLLER",
            "listeners": f"CONTROLLER://{address(node)}:{PORT}",
            "controller.quorum.voters": ",".join(f"{voter}@{address(voter)}:{PORT}" for voter in self.nodes),
            "log.dirs": f"data-{node}",
            **dict(self.settings),
        }


class Quorum(Servers):
    """A thread must join the network before it sends requests."""

    def __init__(self, setup: Setup, folder: Path, network: Network) -> None:
        super().__init__(folder)
        folder.mkdir()
        self.setup, self.network, self.syncs = setup, network, Syncs(folder)
        # A value that the cluster already has would be acknowledged without a write.
        self.values = itertools.count(FIRST_VALUE)

    def command(self, release: str, config: str) -> list[str]:
        variables = [f"{name}={value}" for name, value in self.syncs.environment.items()]
        return self.network.on(int(Path(config).stem), ["env", *variables, *super().command(release, config)])

    def boot(self) -> None:
        for node in self.setup.nodes:
            write_properties(self.folder / f"{node}.properties", self.setup.properties(node))
            format_storage(self.setup.release, self.folder, f"{node}.properties")
        for node in self.setup.nodes:
            self.start(node, self.setup.release, f"{node}.properties")
        if set((states := self.settle(WAIT_SECONDS)).values()) != {"caught-up"}:
            raise SetupError(f"the controllers of {self.setup.release} did not start: {states}")

    def election(self, node: int) -> tuple[int, int]:
        """The node's epoch and leader. Reading its file disturbs it less than a request would."""
        state = json.loads((self.folder / f"data-{node}/__cluster_metadata-0/quorum-state").read_text())
        return state["leaderEpoch"], state["leaderId"]

    def write(self, nodes: list[int]) -> int:
        """Waits until one of the nodes leads and has acknowledged a write, and returns its epoch."""
        deadline = time.monotonic() + WAIT_SECONDS
        while time.monotonic() < deadline:
            for node in nodes:
                epoch, leader = self.election(node)
                if leader == node and set_default(PORT, next(self.values), address(node), WAIT_SECONDS):
                    return epoch
            time.sleep(POLL_SECONDS)
        raise SetupError(f"none of the nodes {nodes} acknowledged a write in {WAIT_SECONDS} s")

    def agreed(self) -> tuple[int, int] | None:
        """The epoch and the leader, if all nodes have the same."""
        first, *others = map(self.election, self.setup.nodes)
        return first if first[1] in self.setup.nodes and all(other == first for other in others) else None

    def calm_down(self) -> tuple[int, int]:
        """Waits until all nodes have followed one leader for as long as the fetch timeout, and returns its epoch and id."""
        deadline = time.monotonic() + WAIT_SECONDS
        while time.monotonic() < deadline:
            before = self.agreed()
            time.sleep(QUIET_SECONDS if before else POLL_SECONDS)
            if before and self.agreed() == before:
                return before
        raise SetupError(f"the controllers did not keep one leader for {QUIET_SECONDS} s within {WAIT_SECONDS} s")

    @contextmanager
    def paused(self, node: int) -> Iterator[None]:
        self.processes[node].send_signal(signal.SIGSTOP)
        yield
        self.processes[node].send_signal(signal.SIGCONT)

    @contextmanager
    def isolated(self, node: int) -> Iterator[None]:
        self.network.set_port(node, DISABLED)
        yield
        self.network.set_port(node, FORWARDING)

    def link_times_us(self, node: int, count: int) -> list[int]:
        """Half the round trips of DescribeQuorum on an open connection. Like a vote, it passes through the raft thread."""
        topic = b"__cluster_metadata"
        header = struct.pack(">hhi", DESCRIBE_QUORUM, 0, 1) + string(b"oracle") + b"\0"
        request = header + bytes([2, len(topic) + 1]) + topic + b"\2" + struct.pack(">i", 0) + b"\0\0\0"
        times = []
        with socket.create_connection((address(node), PORT), WAIT_SECONDS) as connection, connection.makefile("rb") as stream:
            for _ in range(count + 1):
                began = time.monotonic()
                connection.sendall(struct.pack(">i", len(request)) + request)
                stream.read(struct.unpack(">i", stream.read(4))[0])
                times.append(round((time.monotonic() - began) / 2 * 1e6))
                # The threads fall asleep, as they do between the messages of an idle quorum.
                time.sleep(0.03)
        return times[1:]
