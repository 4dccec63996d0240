"""Rounds of `kill -9` and SIGSTOP under admin writes, and real Kafka on the directory of the live node."""

import random
import signal
import time
from collections import Counter
from collections.abc import Iterator

from ..metadatalog import batches
from ..reproduce.cluster import wait_for
from ..reproduce.finding import require
from .quorum import OURS, REAL, MixedQuorum
from .writer import Writer, notices_damage, problems

# The live node wins about every second election in which it takes part.
MAX_EXTRA_ROUNDS = 16
LONGEST_SECONDS = 4


def strike(quorum: MixedQuorum, node: int, is_kill: bool, seconds: float) -> str:
    victim = ("the live node" if node == OURS else "a real node") + (" as leader" if node == quorum.leader() else "")
    if is_kill:
        quorum.kill(node)
        time.sleep(seconds)
        quorum.start(node)
    else:
        quorum.servers[node].process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        quorum.servers[node].process.send_signal(signal.SIGCONT)
    return f"{'kill -9' if is_kill else 'SIGSTOP'} of {victim}"


def omissions(leaders: list[int | None], acknowledged: dict[int, int]) -> list[str]:
    """Without both, the rounds have tested only a follower. `leaders` has the leader at the start of each round."""
    found = [] if OURS in leaders else [f"the live node did not lead in any of {len(leaders)} rounds"]
    return found if OURS in acknowledged.values() else [*found, f"the live node acknowledged none of {len(acknowledged)} writes"]


def rounds(quorum: MixedQuorum, count: int, seed: int) -> Iterator[str]:
    """After `count` random faults, the leader is killed until the live node has led, so that passing needs no luck."""
    rng, faults = random.Random(f"{seed} {quorum.setup}"), Counter[str]()
    leaders: list[int | None] = []
    with Writer(quorum.ports) as writer:

        def await_write() -> None:
            before = len(writer.acknowledged)
            wait_for("an acknowledged write", lambda: len(writer.acknowledged) > before)

        while len(leaders) < count or (omissions(leaders, writer.acknowledged.copy()) and len(leaders) < count + MAX_EXTRA_ROUNDS):
            await_write()
            leaders.append(leader := quorum.leader())
            if len(leaders) <= count:
                # About half of these faults last longer than the fetch timeout.
                fault = strike(quorum, rng.choice(quorum.voters), rng.random() < 0.5, rng.uniform(0.1, LONGEST_SECONDS))
            else:
                fault = strike(quorum, leader or rng.choice(REAL), True, LONGEST_SECONDS)
            faults[fault] += 1
            quorum.catch_up(quorum.voters)
        omitted = omissions(leaders, writer.acknowledged.copy())
        await_write()
    quorum.catch_up(quorum.voters)
    yield f"{len(leaders)} rounds, {leaders.count(OURS)} with the live node as leader: " + ", ".join(f"{times} times {fault}" for fault, times in sorted(faults.items()))
    logs, values = {node: batches(quorum.metadata(node)) for node in quorum.voters}, list(writer.acknowledged)
    found = problems(logs, values) + omitted
    require(not found, "; ".join(found))
    require(notices_damage(logs, values), "the comparison accepts damaged logs")
    by_ours = list(writer.acknowledged.values()).count(OURS)
    yield f"all {len(values)} acknowledged writes ({by_ours} by the live node) are in all logs, and the committed logs are byte-identical"


def hand_over(quorum: MixedQuorum) -> Iterator[str]:
    def refusal() -> str:
        done = quorum.kraftsim(*quorum.live_arguments())
        require(done.returncode == 2, f"the live node starts on a directory of Kafka: {done.stderr[-400:]}")
        return done.stderr

    quorum.kill(OURS)
    yield quorum.replay()
    quorum.is_live = False
    quorum.boot([OURS], quorum.setup.release)
    yield "real Kafka starts on its directory, and catches up"
    require(".lock" in refusal(), "the live node ignores Kafka's lock")
    quorum.kill(OURS)
    require("--allow-foreign-log" in refusal(), "the live node does not notice Kafka's records")
    yield "the live node then refuses that directory: first for Kafka's lock, then for Kafka's records"
