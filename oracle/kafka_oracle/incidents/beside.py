"""Incidents in which the other nodes keep running while a mistake is made, collected and repaired.

Running nodes cannot be copied. So the incident is staged once for the plain start, and once more for the procedure.
"""

import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from subprocess import Popen

from .. import stored
from ..nodes import Nodes
from ..procedure import Command, run_shell, stopped_by
from . import cache, program, runs
from .answers import Json
from .draw import Incident

MISSED_SECONDS = 6
"""How long the load goes on without the stopped nodes. It is longer than a broker's session."""


@dataclass
class Stage:
    """A cluster whose hosts have just been collected."""

    incident: Incident
    nodes: Nodes
    running: dict[int, Popen[bytes]]
    facts: Json
    """The `acknowledged`, `held` and `when_copied` of a recording."""

    def exited(self) -> list[int]:
        return [node for node, process in self.running.items() if process.poll() is not None]

    def plain_start(self) -> Json:
        configs = stored.configs(self.nodes.folder)
        for node in configs.keys() - self.running.keys():
            self.nodes.launch(node, self.incident.base.release, configs[node].path)
        result = runs.count(self.nodes, {node: config.path for node, config in configs.items()}, self.facts["held"])
        return result | {"crashed": self.exited()}

    def paste(self, commands: list[Command]) -> Json:
        run = runs.paste(self.nodes, self.incident.base, self.facts["held"], commands)
        stopped = {node for command in commands for node in stopped_by(command, self.running)}
        held = {key: self.facts["held"][key] for key in ("gone", "diminished")}
        return run | {"crashed": [node for node in self.exited() if node not in stopped], "held": held}


@contextmanager
def staged(incident: Incident, folder: Path, kraftsim: Path) -> Iterator[Stage]:
    """The ports of the base must be reserved."""
    healthy, ledger = cache.cached(incident.base), cache.ledger(incident.base)
    shutil.copytree(healthy / "final", folder)
    (folder.parent / "backup").symlink_to(healthy / "backup")
    with Nodes(folder) as nodes:
        history = runs.run_again(incident, nodes, ledger)
        history.end(incident.stops)
        with history.load():
            time.sleep(MISSED_SECONDS)
        view, acknowledged = nodes.outcome(), runs.held(folder, ledger)["messages"]
        # A mistake can rename or remove a stopped node.
        nodes.configs = {node: nodes.configs[node] for node in nodes.processes}
        for mistake in incident.mistakes:
            run_shell(mistake.shell, folder, incident.base.release)
        for node in sorted(stored.configs(folder).keys() - nodes.processes.keys()):
            program.collect(kraftsim, folder, node)
        for copy in incident.live_copies:
            time.sleep(copy.pause_seconds)
            program.collect(kraftsim, folder, copy.node)
        held = runs.held(folder, ledger)
        held["diminished"] = runs.diminished(acknowledged, held)
        when_copied = {"leader": view.quorum and view.quorum.leader, "offline": view.leaderless()}
        stage = Stage(incident, nodes, dict(nodes.processes), {"acknowledged": acknowledged, "held": held, "when_copied": when_copied})
        if exited := stage.exited():
            raise SystemExit(f"node {exited[0]} has exited before anything was started; its log is in {folder}")
        yield stage
