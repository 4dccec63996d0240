"""Carries out the commands of a procedure of `kraftsim diagnose --json` on real servers.

The `text` of a command is read only where nothing else tells two kinds of stops or starts apart.
"""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from . import home, stored
from .nodes import Nodes, View
from .patience import patiently
from .servers import CLUSTER_ID, wait_until, write_properties

Command = dict[str, Any]
NewHost = Callable[[int, bool], dict[str, str]]
"""The properties of a node that a procedure creates, from its id and from whether it is only a controller."""

ELECTION_TOOL = "kafka-leader-election.sh"
TOOLS = {
    "kafka-storage.sh": "kafka.tools.StorageTool",
    "kafka-features.sh": "org.apache.kafka.tools.FeatureCommand",
    ELECTION_TOOL: "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-metadata-quorum.sh": "org.apache.kafka.tools.MetadataQuorumCommand",
    "kafka-topics.sh": "org.apache.kafka.tools.TopicCommand",
    "kafka-cluster.sh": "org.apache.kafka.tools.ClusterTool",
}


class CommandError(Exception):
    """A command failed, or waited in vain."""


def run_shell(line: str, folder: Path, release: str) -> None:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-bin-") as tools:
        for name, main_class in TOOLS.items():
            script = Path(tools, name)
            script.write_text(f'#!/bin/sh\nexec {shlex.join(home.command(release, main_class))} "$@"\n')
            script.chmod(0o700)
        # A command must not depend on a variable that happens to be set in the caller's shell.
        env = {name: os.environ[name] for name in ("HOME", "JAVA_HOME", "TMPDIR") if name in os.environ}
        env |= {"PATH": f"{tools}:{os.environ['PATH']}", "CLUSTER_ID": CLUSTER_ID}
        with subprocess.Popen(
            ["sh", "-c", line], cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, errors="replace", process_group=0,
        ) as shell:  # fmt: skip
            try:
                output = shell.communicate(timeout=patiently(150))[0]
            except subprocess.TimeoutExpired:
                raise CommandError(f"`{line}` did not end within {patiently(150):.0f} s") from None
            finally:
                if shell.poll() is None:
                    os.killpg(shell.pid, signal.SIGKILL)
    if shell.returncode:
        output = " ".join(output.replace(f"{folder.resolve()}/", "").split())
        raise CommandError(f"`{line}` exited with {shell.returncode}: {output[:400]}")


def elected_partitions(line: str, folder: Path) -> set[str]:
    """The partitions that an election names. There are none if it is for all partitions."""
    pairs = re.findall(r"--topic[ =]['\"]?([\w.-]+)['\"]? +--partition[ =](\d+)", line)
    for name in re.findall(r"--path-to-json-file[ =]['\"]?([\w./-]+)", line):
        # A file such as /dev/stdin was there only for the tool.
        if not Path(name).is_absolute() and (folder / name).is_file():
            pairs += [(one["topic"], one["partition"]) for one in json.loads((folder / name).read_text())["partitions"]]
    return {f"{topic}-{index}" for topic, index in pairs}


def stopped_by(command: Command, nodes: Iterable[int]) -> list[int]:
    """A stop without a node is for all nodes, unless it gives up nodes that are not given."""
    if command["action"] != "stop" or command["text"].endswith("stopped permanently"):
        return []
    return [node for node in nodes if command["node"] in (None, node)]


class Executor:
    """A node keeps the id of its given configuration as its name, even if a command changes its node.id."""

    def __init__(self, nodes: Nodes, release: str, new_host: NewHost | None = None) -> None:
        self.nodes, self.release, self.new_host = nodes, release, new_host
        self.given = {node: config.path for node, config in stored.configs(nodes.folder).items()}
        self.elected: set[str] = set()
        self.checkpoints: dict[int, int] = {}

    def config(self, node: int) -> Path:
        # A new host has the paths of a surviving node, so it needs its own folder.
        return self.given.get(node) or self.nodes.folder / f"host-{node}" / f"{node}.properties"

    def run(self, commands: list[Command]) -> None:
        for index, command in enumerate(commands):
            try:
                self.execute(command, commands[index + 1 :])
            except CommandError as error:
                raise CommandError(f"command {index + 1}: {error}") from None

    def execute(self, command: Command, later: list[Command]) -> None:
        action, node, release = command["action"], command["node"], command["release"] or self.release
        is_created = node is not None and node not in self.given
        if is_created and not self.new_host:
            raise CommandError(f"it is for node {node}, which is not given")
        host = self.config(node).parent if is_created else self.nodes.folder
        host.mkdir(exist_ok=True)
        if check := command.get("host_check"):
            run_shell(f"SERVER_PROPERTIES={shlex.quote(str(self.config(node).resolve()))}; {check}", host, release)
        if command["shell"] and action == "wait":
            # The operator has nothing but this command, so the oracle adds no wait of its own.
            run_shell(command["shell"], host, release)
            if command.get("until") == "partition-leaders":
                self.elected = set()
        elif command["shell"]:
            self.checkpoints = {one: stored.checkpoint_end(config.metadata) for one, config in self.nodes.configs.items()}
            run_shell(command["shell"], host, release)
            if ELECTION_TOOL in command["shell"]:
                self.elected |= elected_partitions(command["shell"], host)
        elif action == "stop":
            self.nodes.shut_down(stopped_by(command, self.nodes.processes))
        elif action == "start" and node is not None and self.config(node).exists():
            if command.get("after_exit") and not wait_until(lambda: not self.nodes.is_running(node), patiently(90)):
                raise CommandError(f"waited in vain until node {node} exits")
            self.nodes.launch(node, release, self.config(node))
            self.checkpoints.setdefault(node, stored.checkpoint_end(self.nodes.configs[node].metadata))
        elif action == "wait":
            self.wait(command.get("until") or "leader", command.get("nodes") or [])
        elif action == "transfer":
            for archive in self.nodes.folder.glob("*.tar") if is_created else ():
                shutil.copy(archive, host)
        elif action == "edit" and is_created:
            self.configure_new_host(node, later)
        else:
            raise CommandError(f"cannot carry out `{action}` on node {node} without a shell command")

    def configure_new_host(self, node: int, later: list[Command]) -> None:
        """Such an edit is described only in words. The node is only a controller if another edit follows its next start."""
        assert self.new_host
        actions = [one["action"] for one in later if one["node"] == node and not one["shell"]]
        properties = self.new_host(node, "start" in actions and "edit" in actions[actions.index("start") :])
        if self.config(node).exists():
            properties = stored.Config.read(self.config(node)).properties | {key: properties[key] for key in ("process.roles", "listeners")}
        write_properties(self.config(node), properties)

    def wait(self, until: str, named: list[int]) -> None:
        brokers = {stored.Config.read(self.config(node)).node_id if self.config(node).exists() else node for node in named}
        awaited = named or list(self.nodes.processes)

        def have_leaders(view: View) -> bool:
            electable = {name for name, one in view.image.partitions.items() if set(one.replicas) & set(view.brokers)}
            return (self.elected or electable) <= set(view.image.partitions) - set(view.leaderless())

        def has_new_checkpoint(node: int) -> bool:
            return node in self.nodes.configs and stored.checkpoint_end(self.nodes.configs[node].metadata) > self.checkpoints[node]

        conditions: dict[str, Callable[[View], bool]] = {
            "leader": lambda view: set(awaited) <= view.followers,
            "unfenced": lambda view: brokers <= set(view.brokers),
            "fenced": lambda view: not brokers & view.image.unfenced(),
            "partition-leaders": have_leaders,
            "checkpoint": lambda _: all(map(has_new_checkpoint, awaited)),
        }
        if until not in conditions:
            raise CommandError(f"cannot wait until `{until}`")

        def is_met(view: View) -> bool:
            return view.quorum is not None and conditions[until](view)

        def is_hopeless(view: View) -> bool:
            return until in ("leader", "unfenced") and bool(set(awaited) & set(view.having("exited")))

        view = self.nodes.wait(lambda view: is_met(view) or is_hopeless(view))
        if not is_met(view):
            states = ", ".join(f"{node} {state}" for node, state in view.states.items())
            raise CommandError(f"waited in vain until `{until}` (nodes: {states or 'none started'})")
        if until == "partition-leaders":
            self.elected = set()
