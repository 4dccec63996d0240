"""The questions. Each has a scenario of the same name in tests/fixtures/timing, which puts it to the model."""

import time
from collections.abc import Callable
from dataclasses import dataclass

from .quorum import Quorum, Setup

OLD, NEW = "3.9.2", "4.4.0"
AFTERMATH_SECONDS = 5
NO_IDLE_WRITES = (("metadata.max.idle.interval.ms", "0"),)

Experiment = Callable[[Quorum, int], tuple[int, int | None]]
"""Gets the leader. Returns the epoch in which the next write was acknowledged, and the milliseconds until then if they are asked for."""


@dataclass(frozen=True)
class Question:
    name: str
    setup: Setup
    experiment: Experiment | None
    """None traces the formatter instead."""
    sync_delay_ms: int = 0


def timed_write(quorum: Quorum, nodes: list[int]) -> tuple[int, int]:
    began = time.monotonic()
    return quorum.write(nodes), round((time.monotonic() - began) * 1000)


def write(quorum: Quorum, leader: int) -> tuple[int, int]:
    return timed_write(quorum, [leader])


def followers(quorum: Quorum, leader: int) -> list[int]:
    return [node for node in quorum.setup.nodes if node != leader]


def failover(quorum: Quorum, leader: int) -> tuple[int, int]:
    with quorum.paused(leader):
        return timed_write(quorum, followers(quorum, leader))


def interruption(seconds: float, *, of_leader: bool, is_pause: bool = False) -> Experiment:
    def experiment(quorum: Quorum, leader: int) -> tuple[int, None]:
        node = leader if of_leader else followers(quorum, leader)[0]
        with quorum.paused(node) if is_pause else quorum.isolated(node):
            time.sleep(seconds)
        time.sleep(AFTERMATH_SECONDS)
        return quorum.write(quorum.setup.nodes), None

    return experiment


GROUPS = {
    "first": [
        Question("leader-cut-600ms-4.4.0", Setup(NEW), interruption(0.6, of_leader=True)),
        Question("failover-4.4.0", Setup(NEW), failover),
        Question("failover-3.9.2", Setup(OLD), failover),
        Question("failover-slow-syncs-4.4.0", Setup(NEW), failover, sync_delay_ms=150),
        Question("format-4.1.2", Setup("4.1.2", voters=1), None),
        Question("format-4.4.0", Setup(NEW, voters=1), None),
        Question("leader-cut-3s-4.4.0", Setup(NEW), interruption(3, of_leader=True)),
        Question("follower-cut-3s-3.9.2", Setup(OLD), interruption(3, of_leader=False)),
        Question("follower-cut-3s-4.4.0", Setup(NEW), interruption(3, of_leader=False)),
    ],
    "held-back": [
        Question("failover-long-timeout-4.4.0", Setup(NEW, settings=(("controller.quorum.election.timeout.ms", "5000"),)), failover),
        Question("failover-slow-syncs-3.9.2", Setup(OLD), failover, sync_delay_ms=150),
        Question("leader-cut-1200ms-4.4.0", Setup(NEW), interruption(1.2, of_leader=True)),
        Question("follower-paused-3s-3.9.2", Setup(OLD), interruption(3, of_leader=False, is_pause=True)),
    ],
    "writes": [
        Question("write-one-voter-4.4.0", Setup(NEW, voters=1, settings=NO_IDLE_WRITES), write, sync_delay_ms=1000),
        # A flush is three syncs. With a second for each, it would outlast the fetch timeout, and no write would ever be confirmed.
        Question("write-three-voters-4.4.0", Setup(NEW, settings=NO_IDLE_WRITES), write, sync_delay_ms=300),
    ],
}


def select(names: list[str]) -> list[Question]:
    """The questions that have these names, or are in these groups."""
    known = GROUPS | {question.name: [question] for group in GROUPS.values() for question in group}
    if unknown := [name for name in names if name not in known]:
        raise ValueError(f"no question is named {unknown[0]!r}. Choose from: {', '.join(known)}")
    return list(dict.fromkeys(question for name in names for question in known[name]))
