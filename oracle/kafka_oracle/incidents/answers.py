"""Finds what is untrue in the three lines of `verdict.answers`."""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from itertools import combinations
from typing import Any

from ..stored import NO_LEADER, Image

Json = dict[str, Any]
Epochs = dict[int, int]
"""The leader epoch of each offset that is in an intact batch."""


@dataclass
class Given:
    """The input of `diagnose`, as the oracle reads it."""

    controllers: set[int]
    brokers: set[int]
    absent_voters: set[int]
    absent_brokers: set[int]
    assignments: dict[str, list[int]]
    replicas: dict[str, dict[int, Epochs]]
    logs: dict[int, Epochs]
    """The metadata log of each given node."""
    log_ends: dict[int, int]
    image: Callable[[int, int], Image]
    """What the metadata log of a node records below an offset."""

    def partitions_on(self, brokers: Iterable[int]) -> set[str]:
        return {partition for broker in brokers for partition, replicas in self.assignments.items() if broker in replicas}


def listed(what: str, names: Iterable[object]) -> list[str]:
    """One remark, or none. The offsets topic alone has 50 partitions, so it comes last, and the list is cut."""
    ordered = sorted(map(str, names), key=lambda name: (name.startswith("_"), name))
    more = f" and {len(ordered) - 6} more" if len(ordered) > 6 else ""
    return [f"{what} {' '.join(ordered[:6])}{more}"] if ordered else []


def differences(what: str, claimed: Collection[object], real: Collection[object]) -> list[str]:
    return listed(f"omits the {what}", set(real) - set(claimed)) + listed(f"invents the {what}", set(claimed) - set(real))


def check_now(now: Json, recording: Json, given: Given) -> list[str]:
    node, offset, missing = now["node"], now["offset"], set(now["missing_voters"])
    untrue = listed("misses the given voters", missing & given.controllers)
    # Other mistakes can change who the voters are.
    if {mistake["kind"] for mistake in recording["mistakes"]} <= {"node-gone"}:
        untrue += differences("missing voters", missing - given.controllers, given.absent_voters)
    running = recording.get("when_copied") or recording["plain"]
    if recording.get("live_copies") and running["leader"] is not None:
        offline = set(running["offline"])
        untrue += listed("omits what the running cluster had offline:", offline - set(now["leaderless_partitions"]))
    if node is None or offset is None:
        return untrue + listed("has no log, but lists", now["fenced_brokers"] + now["leaderless_partitions"])
    if node not in given.logs or offset > given.log_ends[node]:
        return [*untrue, f"no given log of node {node} reaches offset {offset}"]
    image = given.image(node, offset)
    leaderless = [name for name, partition in image.partitions.items() if partition.leader == NO_LEADER]
    untrue += differences("fenced brokers", now["fenced_brokers"], set(image.fenced) - image.unfenced())
    return untrue + differences("leaderless partitions", now["leaderless_partitions"], leaderless)


def assumed_to_run(verdict: Json, given: Given) -> set[int]:
    """The nodes that are not given and not fenced, if the verdict names them."""
    now = verdict["answers"]["now"]
    named = {one["node"] for one in verdict["messages"]["unknown"]} | set(now["missing_voters"])
    return (given.absent_voters | given.absent_brokers) & named - set(now["fenced_brokers"])


def unlisted_brokers(verdict: Json, recording: Json, given: Given) -> set[int]:
    states, answers = recording["plain"]["nodes"], verdict["answers"]
    down = {broker for broker in given.brokers if states[str(broker)] not in ("serving", "lagging")}
    absent = {broker for broker in given.absent_brokers & set(answers["now"]["fenced_brokers"]) if str(broker) not in states}
    return (down | absent) - set(answers["after_start"]["brokers_down"])


def has_conflict(logs: Iterable[Epochs]) -> bool:
    """A log that is only shorter than another does not contradict it."""
    return any(one[offset] != other[offset] for one, other in combinations(logs, 2) for offset in one.keys() & other.keys())


def check_compared(compared: Json, recording: Json, given: Given) -> list[str]:
    def holders(partition: str) -> set[int]:
        return {*given.replicas.get(partition, {}), *given.logs.keys() & given.assignments.get(partition, [])}

    partitions, logs = compared["agreeing_partitions"], compared["agreeing_logs"]
    untrue = listed("fewer than two replicas are given of", (name for name in partitions if len(holders(name)) < 2))
    # The partitions of running nodes have changed since they were collected.
    if not recording.get("live_copies"):
        untrue += listed("leader epochs differ in", (name for name in partitions if has_conflict(given.replicas.get(name, {}).values())))
    untrue += listed("no log is given of node", set(logs) - set(given.logs))
    return untrue + listed("leader epochs differ in the logs", logs if has_conflict(given.logs.get(node, {}) for node in logs) else [])
