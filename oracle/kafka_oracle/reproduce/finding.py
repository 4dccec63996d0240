"""The experiment for one finding, and the verdict on its two runs."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from .. import home

REPRODUCED = "reproduced"


class SetupError(Exception):
    """A run did not reach the situation that it is to test, or ended in a way that is neither the bug nor healthy."""


def require(condition: object, problem: str) -> None:
    if not condition:
        raise SetupError(problem)


def fetched(release: str) -> str:
    """Fetches the release if it is missing, and returns it."""
    if not any(home.libs(release).glob("kafka-clients-*.jar")):
        print(f"fetching Kafka {release}", flush=True)
        home.fetch(release)
        home.warm(release)
    return release


@dataclass(frozen=True)
class Run:
    release: str
    folder: Path
    is_control: bool


@dataclass(frozen=True)
class Observation:
    shows_bug: bool | None
    """None if the run could not be set up."""
    text: str


@dataclass(frozen=True)
class Finding:
    name: str
    release: str
    """The default release."""
    evidence: str
    expected: str
    """What the run shows if the release has the bug."""
    control: str
    """How the control run differs."""
    experiment: Callable[[Run], Observation]
    page: str | None = None
    """The page in docs/findings, if this is a second experiment for it."""

    def observe(self, run: Run) -> Observation:
        run.folder.mkdir(parents=True)
        try:
            fetched(run.release)
            return self.experiment(run)
        except (SetupError, OSError, SystemExit) as problem:  # the older modules report a failed mvn or javac with SystemExit
            return Observation(None, f"setup failed: {problem}")


def verdict(observed: Observation, control: Observation) -> str:
    if observed.shows_bug is None:
        return "setup failed"
    if control.shows_bug is not False:
        return "control failed"
    return REPRODUCED if observed.shows_bug else "not reproduced"


def crashed(who: str, error: str, exception: str) -> Observation:
    """A crash is the bug only if it matches `exception`, a regular expression."""
    if not (found := re.search(exception, error)):
        raise SetupError(f"{who} crashed for another reason: {error[:400]}")
    return Observation(True, f"{who} crashed: {error[: found.end()]}")  # the rest can be a dump of the node's whole state
