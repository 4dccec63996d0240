"""Running nodes, and the state of their cluster as its active controller has it."""

import json
import re
import subprocess
import time
from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from . import client, home, stored
from .patience import TooSlowError, patiently
from .servers import Servers
from .stored import Config, Image

# A server lives for seconds, so most of its CPU time would go to verifying and compiling code that runs once.
SHORT_LIVED = (
    "-XX:+UnlockDiagnosticVMOptions",
    "-XX:-BytecodeVerificationRemote",
    "-XX:+UseTransparentHugePages",
    "-XX:-UsePerfData",
    "-XX:CICompilerCount=1",
    "-XX:CompileThresholdScaling=5",
    "-Xms160m",
    "-Xmn96m",
    "-Dlog4j2.disableJmx=true",
)
RAFT_STARTED, CAUGHT_UP, SERVER_STARTED = "Completed transition to", "finished catching up", "Kafka Server started"
MILESTONES = (RAFT_STARTED, "Incarnation", "Successfully registered", CAUGHT_UP, "to RECOVERY", "to RUNNING", SERVER_STARTED)
POLL_SECONDS = 0.4


def class_archive(release: str) -> Path:
    """The archive of `fetch` has only the classes of a controller."""
    return home.class_archive(release, "CombinedNode")


@dataclass(frozen=True)
class View:
    """The cluster at one moment. Nodes are named as in `Nodes.processes`; the quorum and the image have Kafka's ids."""

    states: dict[int, str]
    """`serving`, `waiting` or `exited`."""
    milestones: dict[int, list[str]]
    quorum: client.Quorum | None = None
    image: Image = field(default_factory=Image)
    followers: frozenset[int] = frozenset()
    """The leader and the nodes that have its committed records."""
    brokers: dict[int, client.Address] = field(default_factory=dict)
    """The serving brokers, by Kafka's id."""

    def having(self, state: str) -> list[int]:
        return [node for node, its in self.states.items() if its == state]

    def leaderless(self) -> list[str]:
        return sorted(name for name, partition in self.image.partitions.items() if partition.leader not in self.brokers)

    def lagging(self) -> set[int]:
        """The serving brokers that are outside the ISR of a partition with a leader."""
        led = (one for one in self.image.partitions.values() if one.leader in self.brokers)
        return {broker for one in led for broker in one.replicas if broker in self.brokers and broker not in one.isr}

    def is_replicated(self) -> bool:
        """Whether no broker is about to be fenced or to join an ISR. A follower truncates its log before it joins."""
        return self.image.unfenced() == set(self.brokers) and not self.lagging()


class Nodes(Servers):
    def __init__(self, folder: Path, flags: tuple[str, ...] = ()) -> None:
        super().__init__(folder, "256m", (*SHORT_LIVED, *flags))
        self.configs: dict[int, Config] = {}

    def command(self, release: str, config: str) -> list[str]:
        java, *rest = home.command(release, "kafka.Kafka", config, log4j="log4j2-startup.xml")
        archive = [f"-XX:SharedArchiveFile={class_archive(release)}"] if class_archive(release).exists() else []
        return [java, *archive, *(word for word in rest if not word.startswith("-XX:SharedArchiveFile"))]

    def is_running(self, node: int) -> bool:
        return node in self.processes and self.processes[node].poll() is None

    def launch(self, node: int, release: str, config: Path) -> None:
        if not self.is_running(node):
            self.configs[node] = Config.read(config)
            self.start(node, release, config.name, config.parent)

    def shut_down(self, nodes: Collection[int], seconds: float = 20) -> None:
        """Stops brokers before controllers. A broker without a quorum never completes its shutdown, and is killed."""
        running = [node for node in nodes if self.is_running(node)]
        for is_controller in False, True:
            group = [self.processes[node] for node in running if self.configs[node].has_role("controller") == is_controller]
            deadline = time.monotonic() + patiently(seconds)
            for process in group:
                process.terminate()
            for process in group:
                with suppress(subprocess.TimeoutExpired):
                    process.wait(max(0, deadline - time.monotonic()))
                process.kill()
                process.wait()
        self.processes = {node: process for node, process in self.processes.items() if node not in nodes}

    def follows(self, node: int, quorum: client.Quorum) -> bool:
        folder = self.configs[node].metadata
        try:
            state = json.loads((folder / "quorum-state").read_text())
        except (OSError, ValueError):
            return False
        knows_leader = (state["leaderId"], state["leaderEpoch"]) == (quorum.leader, quorum.epoch)
        return knows_leader and stored.log_end(folder) >= quorum.high_watermark

    def view(self) -> View:
        logs = {node: self.log(node) for node in sorted(self.processes) if self.is_running(node)}
        states = {node: "waiting" if node in logs else "exited" for node in sorted(self.processes)}
        milestones = {node: [text for text in MILESTONES if text in log] for node, log in logs.items()}
        caught_up = [node for node in logs if CAUGHT_UP in milestones[node]]
        leaders = []
        for node in caught_up:
            if self.configs[node].has_role("controller"):
                with suppress(OSError):
                    quorum = client.describe_quorum(self.configs[node].listeners["CONTROLLER"])
                    if quorum.high_watermark > 0:
                        leaders.append((node, quorum, frozenset(one for one in caught_up if self.follows(one, quorum))))
        if not leaders:
            return View(states, milestones)
        # If a mistake has split the cluster, the larger part counts, and the nodes of the other part are waiting.
        leader, quorum, followers = max(leaders, key=lambda one: (len(one[2]), one[1].high_watermark))
        image, brokers = stored.committed_image(self.configs[leader].metadata, quorum.high_watermark), {}
        for node in (node for node in followers if SERVER_STARTED in milestones[node]):
            config = self.configs[node]
            if not config.has_role("broker"):
                states[node] = "serving"
            elif config.node_id in image.unfenced() and f"Incarnation {image.incarnations.get(config.node_id)} " in logs[node]:
                states[node], brokers[config.node_id] = "serving", config.listeners["PLAINTEXT"]
        return View(states, milestones, quorum, image, followers, brokers)

    def wait(self, condition: Callable[[View], bool], quiet: float = 30, hold: float = 0) -> View:
        """Returns when the condition holds and nothing has changed for `hold` seconds, or when nothing has changed for `quiet`.

        A limit on the time without progress suits a busy machine better than one on the total time. A cluster that changes
        forever is given up after five such periods. No time counts until each running node has started raft.
        """
        view = self.view()
        began = changed = launched = time.monotonic()
        while not (condition(view) and time.monotonic() - changed >= hold):
            now = time.monotonic()
            if any(RAFT_STARTED not in reached for reached in view.milestones.values()):
                changed = launched = now
                if now - began > patiently(300):
                    raise TooSlowError("the servers to start raft", patiently(300))
            if now - changed > patiently(quiet) or now - launched > patiently(5 * quiet):
                break
            time.sleep(POLL_SECONDS)
            previous, view = view, self.view()
            changed = changed if view == previous else time.monotonic()
        return view

    def lacks_majority(self, view: View) -> bool:
        """Whether one controller is left, and has stood for election in vain. A single voter wins at its first attempt."""
        logs = [self.log(node) for node in view.milestones if self.configs[node].has_role("controller")]
        return len(logs) == 1 and len(re.findall(f"{RAFT_STARTED} (?:Candidate|Prospective)", logs[0])) > 3

    def outcome(self) -> View:
        """Waits until no node and no partition will change any more."""

        def is_decided(view: View) -> bool:
            if not any(self.configs[node].has_role("controller") for node in view.milestones):
                return all(RAFT_STARTED in reached for reached in view.milestones.values())
            if not view.quorum and self.lacks_majority(view):
                return True
            return not view.having("waiting") and view.is_replicated()

        return self.wait(is_decided, quiet=20, hold=patiently(2))

    def error(self, node: int) -> str | None:
        """The first error of a node with its innermost exception, for people who read a recording."""
        log = self.log(node)
        if not (found := re.search(r"^(?:\S+ (?:ERROR|FATAL) |Exception in )(.*)((?:\n(?!\d\d:).*)*)", log, re.MULTILINE)):
            return None
        causes = re.findall(r"^(?:Caused by: )?(?:\w+\.)+(\w+(?:Exception|Error)\b.*)", found[2], re.MULTILINE)
        return ": ".join([found[1], *causes[-1:]]).replace(f"{self.folder.resolve()}/", "")[:400]
