"""Real servers that execute the lines of a path."""

import base64
import re
import shutil
import signal
import threading
import time
from collections.abc import Callable
from pathlib import Path

from .. import client, home, stored
from ..cell import directory_id
from ..driver import Driver
from ..nodes import RAFT_STARTED, Nodes, View
from ..patience import patiently
from ..servers import CLUSTER_ID, free_ports, wait_until, write_properties
from ..unusual.schema import Json
from .facts import facts
from .path import OPERATOR_VERBS, UNDECIDED, UpgradePath
from .requests import SCHEMAS, metadata_request, send, voter_directories

# A real controller refuses ACL requests without an authorizer, and on a busy machine a broker waits long for the other JVMs.
EXTRA_PROPERTIES = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "initial.broker.registration.timeout.ms": "180000",
    "log.cleaner.dedupe.buffer.size": "4194304",
}
BACKOFF_SECONDS = (0, 0.25, 0.5, 1, 2, 4, 8, 16)
# Below this metadata.version, 3.7-IV0, an admin client cannot connect to a controller.
CONTROLLER_REGISTRATION = 15


class StuckError(Exception):
    """The path cannot go on."""


def seconds(duration: str) -> float:
    number = duration.rstrip("minus")
    return float(number) * {"us": 1e-6, "ms": 1e-3, "s": 1, "min": 60}[duration.removeprefix(number)]


class Cluster(Nodes):
    def __init__(self, path: UpgradePath, folder: Path, tools: Callable[[str], Driver]) -> None:
        super().__init__(folder)
        self.path, self.tools = path, tools
        nodes = {*path.voters, *path.observers, *path.brokers}
        ports = iter(free_ports(2 * len(nodes)))
        self.addresses = {(node, name): f"127.0.0.1:{next(ports)}" for node in nodes for name in ("PLAINTEXT", "CONTROLLER")}
        self.settings: dict[str, str] = {}
        self.releases: dict[int, str] = {}
        self.planned_crashes: set[int] = set()

    def command(self, release: str, config: str) -> list[str]:
        return home.command(release, "kafka.Kafka", config, log4j="log4j2-startup.xml")

    def configure(self, node: int) -> Path:
        roles = {"broker": "PLAINTEXT"} if node in self.path.brokers else {}
        roles |= {"controller": "CONTROLLER"} if node in self.path.voters + self.path.observers else {}
        is_static = "quorum static" in self.path.lines.values() and node not in self.path.observers
        voters = ",".join(f"{voter}@" * is_static + self.addresses[voter, "CONTROLLER"] for voter in self.path.voters)
        properties = {
            "process.roles": ",".join(roles),
            "node.id": str(node),
            "listeners": ",".join(f"{name}://{self.addresses[node, name]}" for name in roles.values()),
            "controller.listener.names": "CONTROLLER",
            "log.dirs": str(self.folder / f"data-{node}"),
            "controller.quorum.voters" if is_static else "controller.quorum.bootstrap.servers": voters,
        }
        file = self.folder / f"{node}.properties"
        write_properties(file, {key: value for key, value in (properties | EXTRA_PROPERTIES | self.settings).items() if value})
        return file

    def format(self, node: int, release: str, options: list[str]) -> None:
        arguments = ["-c", str(self.configure(node)), "-t", CLUSTER_ID, "--release-version", options[options.index("metadata-version") + 1]]
        if "again" in options:
            shutil.rmtree(self.folder / f"data-{node}")
        if "initial-controllers" in options:
            voters = (f"{voter}@{self.addresses[voter, 'CONTROLLER']}:{directory_id(voter)}" for voter in self.path.voters)
            arguments += ["--initial-controllers", ",".join(voters)]
        arguments += ["--no-initial-controllers"] * ("no-initial-controllers" in options)
        status, output = self.tools(release).call("kafka.tools.StorageTool", "format", *arguments)
        if status:
            raise StuckError(f"kafka-storage failed: {output}")

    def until(self, what: str, condition: Callable[[View], object]) -> View:
        view = self.wait(lambda view: bool(view.having("exited") or (view.quorum and condition(view))), quiet=20)
        if view.having("exited") or not (view.quorum and condition(view)):
            raise StuckError(f"while waiting for {what}, the nodes are {view.states}")
        return view

    def quorum(self) -> client.Quorum:
        quorum = self.until("a leader", lambda view: view.quorum).quorum
        assert quorum
        return quorum

    def crash(self, node: int) -> None:
        """A kill cannot aim at one disk operation, but it waits until the process has opened its log."""
        if node in self.planned_crashes and self.is_running(node):
            wait_until(lambda: RAFT_STARTED in self.log(node), patiently(60))
            self.planned_crashes.remove(node)
            if self.is_running(node):
                self.processes[node].kill()
                self.processes.pop(node).wait()

    def execute(self, line: str) -> None:
        """Executes a line that is neither a request nor an audit."""
        if self.exits():
            raise StuckError("a process has exited")
        match line.split():
            case ["set", key, value]:
                self.settings[key] = re.sub(r"node-(\d+):9093", lambda found: self.addresses[int(found[1]), "CONTROLLER"], value)
            case ["unset", key]:
                self.settings[key] = ""
            case ["format", *words]:
                at = words.index("with")
                for node in words[:at]:
                    self.format(int(node), words[at + 1], words[at + 2 :])
            case ["start", node, "on", release]:
                # The transcript can show a crash after the line that restarts the node.
                self.crash(int(node))
                self.releases[int(node)] = release
                self.launch(int(node), release, self.configure(int(node)))
            case ["stop", *nodes]:
                self.shut_down(list(map(int, nodes)))
            case ["crash" | "lose-unsynced", node, *_]:
                self.planned_crashes.add(int(node))
            case ["|", "node", node, *_, "crashed", "at", "a", "disk", "operation"]:
                self.crash(int(node))
            case ["pause", node, "for", duration] if self.is_running(int(node)):
                process = self.processes[int(node)]
                process.send_signal(signal.SIGSTOP)
                threading.Timer(seconds(duration), process.send_signal, [signal.SIGCONT]).start()
            case ["run", "until", "committed" | "unfenced" | "in-isr", *_]:
                self.until("the nodes to catch up", lambda view: not view.having("waiting") and not view.lagging())
            case ["run", "until", "writable", *_]:
                self.quorum()
            case ["run", duration]:
                # The long waits are those of `age` and `request`.
                time.sleep(min(seconds(duration), 1.5))

    def age(self) -> None:
        """Waits until every node has the snapshot and the deleted log start that the settings aim at."""
        folders = [self.configs[node].metadata for node in self.processes]
        if "metadata.log.max.record.bytes.between.snapshots" in self.settings:
            self.until("snapshots", lambda _: all(map(stored.checkpoint_end, folders)))
        if "metadata.max.retention.bytes" in self.settings:
            self.until("retention", lambda _: not any((folder / f"{0:020}.log").exists() for folder in folders))

    def request(self, line: str, goal: str) -> list[str]:
        """The error code of each attempt. Like the simulated operator, this one repeats a request that should be granted."""
        codes = []
        for backoff in BACKOFF_SECONDS:
            time.sleep(backoff)
            try:
                codes.append(self.attempt(line, self.configs[self.quorum().leader]))
            except OSError:
                codes.append("NETWORK_EXCEPTION")
            if codes[-1] in ("NONE", goal) or not (codes[-1] in UNDECIDED or line.startswith(OPERATOR_VERBS)):
                break
        return codes

    def attempt(self, line: str, leader: stored.Config) -> str:
        address = leader.listeners["CONTROLLER"]
        if request := metadata_request(line):
            return send(address, *request)
        verb, subject, *level = line.split()
        if verb.endswith("-feature"):
            return self.update_feature(leader, verb.removesuffix("-feature"), subject, level[0])
        voter = {"ClusterId": CLUSTER_ID, "VoterId": int(subject)}
        if verb == "remove-voter":
            return send(address, "RemoveRaftVoter", {**voter, "VoterDirectoryId": voter_directories(address).get(int(subject), 1)})
        directory = stored.Config.read(self.folder / f"data-{subject}" / "meta.properties").properties["directory.id"]
        host, port = self.configs[int(subject)].listeners["CONTROLLER"]
        voter["VoterDirectoryId"] = int.from_bytes(base64.urlsafe_b64decode(directory + "=="))
        return send(address, "AddRaftVoter", {**voter, "Listeners": [{"Name": "CONTROLLER", "Host": host, "Port": port}]})

    def update_feature(self, leader: stored.Config, verb: str, feature: str, level: str) -> str:
        """Uses kafka-features of the newest running release, if it can connect."""
        release = max((self.releases[node] for node in self.processes), key=home.version_key)
        target = ["--bootstrap-controller", self.addresses[leader.node_id, "CONTROLLER"]]
        options = {"release-version": ["--release-version", level], "metadata.version": ["--metadata", level]}
        if brokers := [self.addresses[node, "PLAINTEXT"] for node in self.path.brokers if self.is_running(node)]:
            target = ["--bootstrap-server", ",".join(brokers)]
        elif facts(leader.metadata) & {f"feature metadata.version={old}" for old in range(CONTROLLER_REGISTRATION)}:
            levels = [(feature, level)]
            if feature in options:
                tool = self.tools(release if feature == "release-version" else SCHEMAS)
                mapping = tool.call("features", *target, "version-mapping", "--release-version", level)[1]
                levels = [pair for pair in re.findall(r"(\S+)=([1-9]\d*)", mapping) if feature in ("release-version", pair[0])]
            updates = [{"Feature": name, "MaxVersionLevel": int(number), "AllowDowngrade": verb == "downgrade"} for name, number in levels]
            return send(leader.listeners["CONTROLLER"], "UpdateFeatures", {"FeatureUpdates": updates})
        status, output = self.tools(release).call("features", *target, verb, *options.get(feature, ["--feature", f"{feature}={level}"]))
        print(f"  kafka-features {release}: {output.strip()}", flush=True)
        # The tool prints the message of an error without its code.
        is_invalid = re.search(r"Invalid (update version|metadata\.version)", output)
        return "NONE" if status == 0 else "INVALID_UPDATE_VERSION" if is_invalid else output.strip()[:300]

    def audit(self) -> Json:
        """The facts, which must be the same on all running nodes."""

        def missing() -> dict[int, list[str]]:
            held = {node: facts(self.configs[node].metadata) for node in self.processes}
            everything = set().union(*held.values())
            return {node: sorted(everything - own) for node, own in held.items() if own != everything}

        self.until("the nodes to catch up", lambda view: not view.having("waiting"))
        if not wait_until(lambda: not missing(), patiently(10)):
            raise StuckError(f"these nodes lack metadata that others have: {missing()}")
        quorum = self.quorum()
        voters = [f"voter {voter}" for voter in quorum.voters]
        return {"running": sorted(self.processes), "facts": sorted(facts(self.configs[quorum.leader].metadata)) + voters}

    def exits(self) -> dict[str, str]:
        return {str(node): self.error(node) or "" for node in self.processes if not self.is_running(node)}
