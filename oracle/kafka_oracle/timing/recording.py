"""Warms the quorums up, runs their trials side by side, and measures the machine's link and sync times meanwhile."""

import json
import os
import random
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from ..reproduce.finding import SetupError, fetched
from .network import Network
from .questions import Question, failover, return_to_isr
from .quorum import Quorum, Setup
from .syncs import synced_by_format

WARM_UP_ROUNDS, WARM_UP_WRITES, WARM_UP_LINKS = 6, 30, 20
LINK_SAMPLES = 5
ATTEMPTS = 3
STAGGER_SECONDS = 2
FETCH_CYCLE_SECONDS = 0.5


def plan(questions: list[Question], times: int, quorums: int) -> list[tuple[Setup, list[Question]]]:
    """The trials of each quorum. The questions take turns, so that a change of the machine's load affects all alike."""
    shares = []
    for setup in dict.fromkeys(question.setup for question in questions):
        own = [question for question in questions if question.setup == setup]
        count = min(quorums, len(own), times)
        shares += [(setup, own * len(range(index, times, count))) for index in range(count)]
    return shares


def usual_range(samples: list[int]) -> list[int]:
    """The 10th and 90th percentile, by nearest rank. The model draws evenly from a range, so it must leave out the long tail."""
    ordered = sorted(samples)
    return [ordered[(len(ordered) * percent - 1) // 100] for percent in (10, 90)]


def processor_ticks() -> tuple[int, int]:
    """The busy ticks and all ticks. The load average would still show what ran a minute ago."""
    user, nice, system, idle, waiting, *others = map(int, Path("/proc/stat").read_text().split()[1:9])
    busy = user + nice + system + sum(others)
    return busy, busy + idle + waiting


def busy_percent_since(before: tuple[int, int]) -> int:
    busy, ticks = processor_ticks()
    return round(100 * (busy - before[0]) / max(1, ticks - before[1]))


def warm_up(quorum: Quorum) -> None:
    for _ in range(WARM_UP_ROUNDS):
        for _ in range(WARM_UP_WRITES):
            quorum.write(quorum.setup.nodes)
        _, leader = quorum.calm_down()
        quorum.link_times_us(leader, WARM_UP_LINKS)
        if quorum.setup.voters > 1:
            failover(quorum, leader)
    if quorum.setup.brokers:
        quorum.create_topic()
        return_to_isr(quorum, leader)


class Trials:
    def __init__(self) -> None:
        self.answers: dict[str, list[dict[str, int | None]]] = {}
        self.link_times_us: list[int] = []
        self.turn, self.last_fault = threading.Lock(), 0.0
        self.phases = random.Random(0)

    def await_turn(self) -> None:
        """Keeps the faults of different quorums apart, and spreads them over the time between two fetches."""
        with self.turn:
            time.sleep(max(0, self.last_fault + STAGGER_SECONDS - time.monotonic()) + self.phases.random() * FETCH_CYCLE_SECONDS)
            self.last_fault = time.monotonic()

    def prepare(self, quorum: Quorum, question: Question) -> tuple[int, int]:
        """Returns the epoch and the leader at the moment for the fault."""
        for _ in range(ATTEMPTS):
            epoch, leader = quorum.calm_down()
            self.link_times_us += quorum.link_times_us(leader, LINK_SAMPLES)
            quorum.syncs.slow(question.sync_delay_ms)
            time.sleep(1 if question.sync_delay_ms else 0)
            self.await_turn()
            if quorum.agreed() == (epoch, leader):
                return epoch, leader
            print(f"{question.name}: the leader changed before the fault", file=sys.stderr)
            quorum.syncs.slow(0)
        raise SetupError(f"{question.name}: the leader keeps changing without a fault. The machine is too busy.")

    def run(self, quorum: Quorum, question: Question) -> None:
        assert question.experiment
        epoch, leader = self.prepare(quorum, question)
        ticks, began = processor_ticks(), time.time()
        new_epoch, write_ms = question.experiment(quorum, leader)
        quorum.syncs.slow(0)
        answer = {"epochs": new_epoch - epoch, "write_ms": write_ms, "busy_percent": busy_percent_since(ticks)}
        self.answers.setdefault(question.name, []).append(answer)
        print(f"{began:.3f} {quorum.folder.name}, leader {leader}: {question.name} {answer}", file=sys.stderr)


def side_by_side(quorums: list[Quorum], steps: list[list[Callable[[Quorum], None]]]) -> None:
    """Gives each quorum a thread for its steps. After a failure or an interrupt, no thread begins another step."""
    ends = threading.Event()

    def work(quorum: Quorum, own: list[Callable[[Quorum], None]]) -> None:
        quorum.network.join()
        for step in own:
            if not ends.is_set():
                step(quorum)

    with ThreadPoolExecutor(len(quorums)) as pool:
        try:
            for future in as_completed([pool.submit(work, *pair) for pair in zip(quorums, steps, strict=True)]):
                future.result()
        finally:
            ends.set()


def run_trials(trials: Trials, quorums: list[Quorum], shares: list[list[Question]]) -> None:
    """The trials with restarts come last, on one quorum at a time. The quorums that are done are killed first."""

    def steps(restarts: bool) -> list[list[Callable[[Quorum], None]]]:
        return [[partial(trials.run, question=question) for question in own if question.restarts == restarts] for own in shares]

    side_by_side(quorums, steps(restarts=False))
    for quorum, own in sorted(zip(quorums, steps(restarts=True), strict=True), key=lambda pair: len(pair[1])):
        side_by_side([quorum], [own])
        quorum.kill()


def measure(shares: list[tuple[Setup, list[Question]]], folder: Path, waits: bool) -> dict[str, Any]:
    with ExitStack() as stack:
        quorums = []
        for index, (setup, _) in enumerate(shares):
            network = stack.enter_context(Network(setup.hosts))
            quorums.append(stack.enter_context(Quorum(setup, folder / f"quorum-{index}", network)))
            quorums[-1].boot()
        side_by_side(quorums, [[warm_up]] * len(quorums))
        print("The JVMs are warm." + " Press Enter to begin." * waits, file=sys.stderr)
        if waits:
            sys.stdin.readline()
        earlier, trials = [len(quorum.syncs.durations_us()) for quorum in quorums], Trials()
        run_trials(trials, quorums, [own for _, own in shares])
        syncs = [time for quorum, count in zip(quorums, earlier, strict=True) for time in quorum.syncs.durations_us()[count:]]
    return {"link_us": usual_range(trials.link_times_us), "sync_us": usual_range(syncs), "trials": dict(sorted(trials.answers.items()))}


@contextmanager
def workspace(keep: Path | None) -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-timing-") as scratch:
        folder = (keep or Path(scratch)).resolve()
        folder.mkdir(parents=True, exist_ok=True)
        yield folder


def record(questions: list[Question], times: int, quorums: int, waits: bool, keep: Path | None) -> dict[str, Any]:
    for question in questions:
        fetched(question.setup.release)
    with workspace(keep) as folder:
        synced = {
            question.name: synced_by_format(question.setup.release, folder / question.name, question.setup.properties(1))
            for question in questions
            if not question.experiment
        }
        shares = plan([question for question in questions if question.experiment], times, quorums)
        return {"processors": os.cpu_count(), "synced": synced, **(measure(shares, folder, waits) if shares else {})}


def render(recording: dict[str, Any]) -> str:
    """JSON with one line for each question."""
    return json.dumps(recording).replace('], "', '],\n"').replace('"trials": {', '"trials": {\n')
