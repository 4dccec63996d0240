"""Real controllers and brokers, each on its own host."""

import itertools
import json
import signal
import socket
import struct
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from .. import client, home, stored
from ..mixed.writer import FIRST_VALUE, set_default, string
from ..reproduce.cluster import WAIT_SECONDS
from ..reproduce.finding import SetupError, require
from ..servers import Servers, format_storage, write_properties
from .network import DISABLED, FORWARDING, Network, address
from .syncs import Syncs

PORT, BROKER_PORT = 9093, 9092
API_VERSIONS, DESCRIBE_QUORUM = 18, 55
POLL_SECONDS = 0.01
QUIET_SECONDS = 2
TOPIC = "orders"
# The defaults of kafka-server-start.sh and kafka-run-class.sh, without the log of the garbage collector.
SCRIPT_HEAP = "1G"
SCRIPT_FLAGS = (
    f"-Xms{SCRIPT_HEAP}",
    f"-Xmx{SCRIPT_HEAP}",
    "-server",
    "-XX:+UseG1GC",
    "-XX:MaxGCPauseMillis=20",
    "-XX:InitiatingHeapOccupancyPercent=35",
    "-XX:+ExplicitGCInvokesConcurrent",
    "-XX:MaxInlineLevel=15",
    "-Djava.awt.headless=true",
    "-Dcom.sun.management.jmxremote",
    "-Dcom.sun.management.jmxremote.authenticate=false",
    "-Dcom.sun.management.jmxremote.ssl=false",
)


def with_script_flags(command: list[str]) -> list[str]:
    """Replaces the options with which the oracle speeds a JVM up."""
    java, *rest = command
    return [java, *SCRIPT_FLAGS, *(word for word in rest if word not in home.JVM_FLAGS and not word.startswith("-XX:SharedArchiveFile"))]


def wait_for(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS
    while not condition():
        require(time.monotonic() < deadline, f"waited {WAIT_SECONDS} s for {what}")
        time.sleep(2 * POLL_SECONDS)


def milliseconds_since(began: float) -> int:
    return round((time.monotonic() - began) * 1000)


@dataclass(frozen=True)
class Setup:
    """A static quorum. All properties but `settings` have Kafka's defaults."""

    release: str
    voters: int = 3
    settings: tuple[tuple[str, str], ...] = ()
    brokers: tuple[int, ...] = ()

    @property
    def nodes(self) -> list[int]:
        return list(range(1, self.voters + 1))

    @property
    def hosts(self) -> list[int]:
        return [*self.nodes, *self.brokers]

    def properties(self, node: int) -> dict[str, str]:
        is_broker = node in self.brokers
        return {
            "process.roles": "broker" if is_broker else "controller",
            "node.id": str(node),
            "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://{address(node)}:{BROKER_PORT}" if is_broker else f"CONTROLLER://{address(node)}:{PORT}",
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
        self.has_script_flags = False
        self.replayed, self.replayed_bytes = stored.Image(), 0

    def command(self, release: str, config: str) -> list[str]:
        variables = [f"{name}={value}" for name, value in self.syncs.environment.items()]
        node, java = int(Path(config).stem), super().command(release, config)
        if self.has_script_flags:
            java = with_script_flags(java)
        elif node in self.setup.brokers:
            # The raft thread of a broker that is cut off keeps a processor busy, which must not delay the other servers.
            java = ["chrt", "--idle", "0", *java]
        return self.network.on(node, ["env", *variables, *java])

    def boot(self) -> None:
        for node in self.setup.hosts:
            write_properties(self.folder / f"{node}.properties", self.setup.properties(node))
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda node: format_storage(self.setup.release, self.folder, f"{node}.properties"), self.setup.hosts))
        for node in self.setup.hosts:
            self.start(node, self.setup.release, f"{node}.properties")
        if set((states := self.settle(WAIT_SECONDS)).values()) != {"caught-up"}:
            raise SetupError(f"the servers of {self.setup.release} did not start: {states}")

    def start_again(self, node: int) -> None:
        """Unlike the first start, this one takes as long as with Kafka's own script."""
        self.heap, self.has_script_flags = SCRIPT_HEAP, True
        self.start(node, self.setup.release, f"{node}.properties")

    def responds(self, node: int) -> bool:
        require(self.processes[node].poll() is None, f"node {node} has exited: {self.log(node)[-500:]}")
        try:
            client.request((address(node), BROKER_PORT if node in self.setup.brokers else PORT), API_VERSIONS, 0, b"")
        except OSError:
            return False
        return True

    def await_start(self, node: int) -> None:
        wait_for(f"node {node} to catch up", lambda: self.state(node) != "waiting")
        wait_for(f"node {node} to respond", lambda: self.responds(node))

    def crash(self, node: int) -> None:
        self.processes[node].kill()
        self.processes.pop(node).wait()

    def image(self) -> stored.Image:
        """The metadata of a sole voter, whose log is never truncated. Only new batches are read, so that polling is cheap."""
        with (self.folder / f"data-1/{stored.METADATA_FOLDER}/{0:020}.log").open("rb") as segment:
            segment.seek(self.replayed_bytes)
            batches = stored.batches(segment.read())
        self.replayed_bytes += sum(map(len, batches))
        self.replayed.replay(batches)
        return self.replayed

    def create_topic(self) -> None:
        """One partition on all brokers, which the first one leads."""
        brokers = list(self.setup.brokers)
        wait_for("the brokers to serve", lambda: self.image().unfenced() == set(brokers) and all(map(self.responds, brokers)))
        client.create_topic((address(brokers[0]), BROKER_PORT), TOPIC, [brokers], {})

    def await_fencing(self, broker: int) -> None:
        wait_for(f"broker {broker} to be fenced", lambda: self.image().fenced[broker])

    def await_isr(self, broker: int) -> None:
        wait_for(f"broker {broker} to join the ISR", lambda: broker in self.image().partitions[f"{TOPIC}-0"].isr)

    def accepted_connections(self, node: int) -> int:
        """The kernel's count for the node's host."""
        lines = Path(f"/proc/{self.processes[node].pid}/net/snmp").read_text().splitlines()
        names, counts = (line.split() for line in lines if line.startswith("Tcp:"))
        return int(counts[names.index("PassiveOpens")])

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
