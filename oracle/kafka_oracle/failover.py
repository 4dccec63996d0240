"""How long three real controllers accept no write after their leader is killed, or stopped cleanly. `--ask` is in `timing`."""

import itertools
import json
import os
import random
import signal
import sys
import tempfile
import time
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Callable
from dataclasses import asdict, dataclass
from pathlib import Path

from .mixed.writer import FIRST_VALUE, set_default
from .reproduce.cluster import WAIT_SECONDS, Cluster, wait_for
from .reproduce.finding import Run, SetupError, fetched, require
from .timing import recording, starts
from .timing.questions import GROUPS, select

SIGNALS = {"kill": signal.SIGKILL, "stop": signal.SIGTERM}
POLL_SECONDS = 0.01
# A value that the cluster already has would be acknowledged without a write.
VALUES = itertools.count(FIRST_VALUE)


@dataclass(frozen=True)
class Failover:
    write_ms: int
    """From the signal until another controller has acknowledged a write."""
    epochs: int
    """By how much the epoch has risen. More than 1 means that an election had no winner."""
    load: float
    """The machine's load average of the last minute."""


def write(cluster: Cluster, nodes: list[int]) -> int:
    """Tries the nodes in turn, and returns the first that acknowledges a write."""
    deadline = time.monotonic() + WAIT_SECONDS
    while True:
        for node in nodes:
            if set_default(cluster.ports[node], next(VALUES)):
                return node
        require(time.monotonic() < deadline, f"none of the nodes {nodes} acknowledged a write in {WAIT_SECONDS} s")
        time.sleep(POLL_SECONDS)


def settled_leader(cluster: Cluster, pauses: random.Random) -> int:
    """Waits until all three controllers serve, have caught up, and have stayed in one epoch for some seconds."""
    wait_for("the controllers to start", lambda: all(cluster.logged(node, "finished catching up") for node in cluster.voters))
    for _ in range(20):
        leader = write(cluster, cluster.voters)
        epoch, end = cluster.epoch(leader), cluster.log_end(leader)
        # The random part spreads the signal over the half second between two fetches of an idle follower.
        time.sleep(3 + pauses.random() / 2)
        if all(cluster.epoch(node) == epoch and cluster.log_end(node) >= end for node in cluster.voters):
            return leader
    raise SetupError("the leader keeps changing, although no controller is stopped")


def fail_over(cluster: Cluster, leader: int, how: signal.Signals) -> Failover:
    epoch, process = cluster.epoch(leader), cluster.servers[leader].process
    began = time.monotonic()
    process.send_signal(how)
    successor = write(cluster, [node for node in cluster.voters if node != leader])
    result = Failover(round((time.monotonic() - began) * 1000), cluster.epoch(successor) - epoch, round(os.getloadavg()[0], 1))
    wait_for(f"node {leader} to exit", lambda: process.poll() is not None)
    return result


def record(release: str, times: int) -> int:
    results: dict[str, list[dict[str, float]]] = {name: [] for name in SIGNALS}
    pauses = random.Random(0)
    with (
        tempfile.TemporaryDirectory(prefix="kafka-oracle-failover-") as scratch,
        Cluster(Run(fetched(release), Path(scratch) / "cluster", is_control=False), controllers=3) as cluster,
    ):
        cluster.format_nodes(cluster.voters, release)
        cluster.launch(cluster.voters, release)
        # Kills and stops alternate, so that a change of the machine's load affects both alike.
        for _, (name, how) in itertools.product(range(times), SIGNALS.items()):
            leader = settled_leader(cluster, pauses)
            results[name].append(asdict(fail_over(cluster, leader, how)))
            print(name, results[name][-1], file=sys.stderr)
            cluster.launch([leader], release)
    print(json.dumps({"release": release, "processors": os.cpu_count(), **results}))
    return 0


def positive(text: str) -> int:
    if int(text) < 1:
        raise ArgumentTypeError("must be at least 1")
    return int(text)


def run(parser: ArgumentParser, args: Namespace) -> int:
    if not args.ask:
        if args.wait or args.keep or args.quorums:
            parser.error("--quorums, --wait and --keep need --ask")
        return record(args.release or "4.4.0", args.times)
    if args.release:
        parser.error("each question of --ask has its own release, so name none")
    if args.keep and args.keep.exists():
        parser.error(f"--keep: {args.keep} exists. Name a new folder")
    asks_starts = starts.NAME in args.ask
    if asks_starts and (len(args.ask) > 1 or args.wait or args.quorums):
        parser.error(f"--ask {starts.NAME} takes no other question, and neither --quorums nor --wait")
    try:
        questions = [] if asks_starts else select(args.ask)
    except ValueError as problem:
        parser.error(str(problem))
    try:
        if asks_starts:
            print(recording.render(starts.record(args.times, args.keep)))
        else:
            print(recording.render(recording.record(questions, args.times, args.quorums or 1, args.wait, args.keep)))
    except SetupError as problem:
        print(f"kafka-oracle: setup failed: {problem}", file=sys.stderr)
        return 1
    return 0


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("failover", help="print tests/kafka-recordings/samples/chance/failover.json, or with --ask a recording for tests/kafka-recordings/samples/timing")
    parser.add_argument("release", nargs="?", help="default: 4.4.0")
    parser.add_argument("--times", type=positive, default=20, help="trials of each fault (default: %(default)s)")
    groups = ", ".join([*GROUPS, starts.NAME])
    parser.add_argument("--ask", nargs="+", metavar="QUESTION", help=f"scenarios of tests/kafka-recordings/samples/timing, or groups: {groups}")
    parser.add_argument("--quorums", type=positive, metavar="N", help="share the trials of a configuration among up to N quorums")
    parser.add_argument("--wait", action="store_true", help="once the JVMs are warm, wait for a line on standard input")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the logs and data directories in this new folder")
    parser.set_defaults(run=lambda args: run(parser, args))
