"""An experiment that runs a schedule with `drive` and judges Kafka's responses."""

import json
import os
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .. import home
from ..drive import drive
from .finding import Observation, Run, require

Json = dict[str, Any]


@dataclass(frozen=True)
class Responses:
    all: list[Json]

    def of(self, command: str) -> list[Json]:
        return [response for response in self.all if response["cmd"] == command]

    def nodes(self, state: int) -> dict[int, Json]:
        """The nodes in the response to the schedule's `state` command with this index."""
        return {node["node"]: node for node in self.of("state")[state]["nodes"]}

    def leaders(self, state: int) -> list[int]:
        return [number for number, node in self.nodes(state).items() if node["up"] and node["role"] == "Leader"]

    def records(self, log: int) -> list[Json]:
        """The records in the response to the schedule's `log` command with this index."""
        return [record for batch in self.of("log")[log]["batches"] for record in batch["records"]]


def refine_elections(commands: list[Json]) -> None:
    """With a coarse clock, the two survivors of a crash time out in the same step and split every vote, with or without a bug."""
    after_crash = False
    for command in commands:
        after_crash = command["cmd"] == "crash" or (after_crash and command["cmd"] != "restart")
        if after_crash and command["cmd"] == "run":
            command["step"] = 50


@dataclass(frozen=True)
class Schedule:
    path: str
    """Relative to the folder of the oracle."""
    control: tuple[str, str]
    """The control run has the second text in place of the first."""
    judge: Callable[[Responses], Observation]
    edit: tuple[str, str] | None = None
    """A replacement for both runs."""
    last_command_may_fail: bool = False

    def __call__(self, run: Run) -> Observation:
        """A real network client reports a lost connection at once, or only after raft's own timeout. The bug must show with both."""
        text = (home.HERE / self.path).read_text()
        for old, new in filter(None, [self.edit, self.control if run.is_control else None]):
            require(text.count(old) == 1, f"{self.path} must contain {old} exactly once")
            text = text.replace(old, new)
        commands = [json.loads(line) for line in text.splitlines() if line and not line.startswith("#")]
        refine_elections(commands)
        silent = self.judge(self.play(commands, run.release, run.folder / "silent"))
        if run.is_control or not silent.shows_bug or not any("drop" in c or c["cmd"] in ("crash", "restart") for c in commands):
            return silent
        commands[0]["disconnects"] = True
        failing = self.judge(self.play(commands, run.release, run.folder / "disconnects"))
        again = "the same" if failing.text == silent.text else failing.text
        return Observation(failing.shows_bug, f"{silent.text}. With BROKER_NOT_AVAILABLE for each lost message: {again}")

    def play(self, commands: list[Json], release: str, folder: Path) -> Responses:
        folder.mkdir()
        schedule, output = folder / "schedule.jsonl", folder / "responses.jsonl"
        schedule.write_text("".join(json.dumps(command) + "\n" for command in commands))
        os.environ["KAFKA_ORACLE_LOG"] = str(folder / "kafka.log")
        with schedule.open("rb") as source, output.open("wb") as sink:
            drive(release, source, sink)
        responses = [json.loads(line) for line in output.read_text().splitlines()]
        require(len(responses) == len(commands), f"the driver exited after {len(responses)} of {len(commands)} commands")
        for number, response in enumerate(responses[:-1] if self.last_command_may_fail else responses, 1):
            where = f"command {number} ({response['cmd']}) of {self.path}"
            require(response["ok"], f"{where} failed: {response.get('error')}")
            require(response.get("reached", True) and response.get("created", True), f"{where} did not reach its goal")
        return Responses(responses)
