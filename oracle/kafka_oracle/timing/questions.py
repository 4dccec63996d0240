"""The questions. Each has a scenario of the same name in tests/kafka-recordings/samples/timing, which puts it to the model."""

import itertools
import random
import time
from collections.abc import Callable
from dataclasses import dataclass

from .quorum import Quorum, Setup, milliseconds_since

OLD, NEW = "3.9.2", "4.4.0"
AFTERMATH_SECONDS = 5
NO_IDLE_WRITES = (("metadata.max.idle.interval.ms", "0"),)
HEARTBEAT_SECONDS = 2
WITH_BROKERS = Setup(NEW, voters=1, brokers=(11, 12))

Experiment = Callable[[Quorum, int], tuple[int, int | None]]
"""Gets the leader. Returns the epoch in which the next write was acknowledged, and the milliseconds until then if they are asked for."""


@dataclass(frozen=True)
class Question:
    name: str
    setup: Setup
    experiment: Experiment | None
    """None traces the formatter instead."""
    sync_delay_ms: int = 0
    restarts: bool = False
    """A start needs the processors, so such trials run alone, after all others."""


def timed_write(quorum: Quorum, nodes: list[int]) -> tuple[int, int]:
    began = time.monotonic()
    return quorum.write(nodes), milliseconds_since(began)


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


def all_links(quorum: Quorum) -> list[tuple[int, int]]:
    return list(itertools.permutations(quorum.setup.nodes, 2))


def links_to(quorum: Quorum, node: int) -> list[tuple[int, int]]:
    return [(other, node) for other in followers(quorum, node)]


def total_outage(quorum: Quorum, _leader: int) -> tuple[int, int]:
    with quorum.network.dropping(all_links(quorum)):
        began = time.monotonic()
        time.sleep(4)
    return quorum.write(quorum.setup.nodes), milliseconds_since(began)


def deaf_leader(quorum: Quorum, leader: int) -> tuple[int, int]:
    with quorum.network.dropping(links_to(quorum, leader)):
        return timed_write(quorum, followers(quorum, leader))


def deaf_follower(quorum: Quorum, leader: int) -> tuple[int, None]:
    """The epoch of the result leaves out the elections of the first ten seconds."""
    (epoch, _), node = quorum.election(leader), followers(quorum, leader)[-1]
    with quorum.network.dropping(links_to(quorum, node)):
        time.sleep(10)
        early_rise = quorum.write(followers(quorum, node)) - epoch
        time.sleep(12)
        return quorum.write(followers(quorum, node)) - early_rise, None


def heavy_loss(quorum: Quorum, _leader: int) -> tuple[int, None]:
    with quorum.network.dropping(all_links(quorum), percent=30):
        time.sleep(6)
    time.sleep(3)
    return quorum.write(quorum.setup.nodes), None


def writes_with_loss(quorum: Quorum, _leader: int) -> tuple[int, int]:
    with quorum.network.dropping(all_links(quorum), percent=15):
        began = time.monotonic()
        epochs = [quorum.write(quorum.setup.nodes) for _ in range(60)]
        return epochs[-1], milliseconds_since(began)


def kill_and_start(quorum: Quorum, leader: int) -> tuple[int, int]:
    began = time.monotonic()
    quorum.crash(leader)
    quorum.start_again(leader)
    quorum.await_start(leader)
    return quorum.write(quorum.setup.nodes), milliseconds_since(began)


def roll(quorum: Quorum, leader: int) -> tuple[int, int]:
    began = time.monotonic()
    for node in [*followers(quorum, leader), leader]:
        quorum.stop(node)
        quorum.start_again(node)
        quorum.await_start(node)
    return quorum.write(quorum.setup.nodes), milliseconds_since(began)


def deaf_broker(quorum: Quorum, leader: int) -> tuple[int, int]:
    broker = quorum.setup.brokers[-1]
    time.sleep(random.uniform(0, HEARTBEAT_SECONDS))
    with quorum.network.dropping([(leader, broker)]):
        began = time.monotonic()
        quorum.await_fencing(broker)
        result = quorum.write([leader]), milliseconds_since(began)
    quorum.await_isr(broker)
    return result


def return_to_isr(quorum: Quorum, leader: int) -> tuple[int, int]:
    """The time runs from the fencing. The broker still reaches the leader of its partition."""
    broker = quorum.setup.brokers[-1]
    time.sleep(random.uniform(0, HEARTBEAT_SECONDS))
    with quorum.network.dropping([(leader, broker), (broker, leader)]):
        quorum.await_fencing(broker)
        began = time.monotonic()
        time.sleep(3)
    quorum.await_isr(broker)
    return quorum.write([leader]), milliseconds_since(began)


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
    "connections": [
        Question("leader-cut-1500ms-4.4.0", Setup(NEW), interruption(1.5, of_leader=True)),
        Question("quiet-leader-cut-1500ms-4.4.0", Setup(NEW, settings=NO_IDLE_WRITES), interruption(1.5, of_leader=True)),
        Question("quiet-leader-cut-750ms-4.4.0", Setup(NEW, settings=NO_IDLE_WRITES), interruption(0.75, of_leader=True)),
        Question("all-cut-4s-4.4.0", Setup(NEW), total_outage),
        Question("deaf-follower-3.9.2", Setup(OLD), deaf_follower),
        Question("deaf-leader-3.9.2", Setup(OLD), deaf_leader),
        Question("loss-30-percent-3.9.2", Setup(OLD), heavy_loss),
        Question("writes-loss-15-percent-4.4.0", Setup(NEW), writes_with_loss),
        Question("leader-restart-4.4.0", Setup(NEW), kill_and_start, restarts=True),
        Question("roll-4.4.0", Setup(NEW), roll, restarts=True),
        Question("deaf-broker-4.4.0", WITH_BROKERS, deaf_broker),
        Question("broker-back-in-isr-4.4.0", WITH_BROKERS, return_to_isr),
    ],
}


def select(names: list[str]) -> list[Question]:
    """The questions that have these names, or are in these groups."""
    known = GROUPS | {question.name: [question] for group in GROUPS.values() for question in group}
    if unknown := [name for name in names if name not in known]:
        raise ValueError(f"no question is named {unknown[0]!r}. Choose from: {', '.join(known)}")
    return list(dict.fromkeys(question for name in names for question in known[name]))
