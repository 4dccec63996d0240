"""The command line of `live`."""

import signal
import sys
import tempfile
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterator
from pathlib import Path

from ..reproduce.finding import SetupError, fetched
from . import activation, faults, service
from .quorum import MixedQuorum, Setup

PARTS = ("activation", "faults")
SETTINGS = {"metadata.log.max.record.bytes.between.snapshots": "4096", "metadata.max.idle.interval.ms": "500"}


def experiments(setup: Setup, args: Namespace) -> Iterator[str]:
    if "activation" in args.parts:
        yield from activation.run(setup)
    if "faults" in args.parts:
        with MixedQuorum(setup, "faults", brokers=1, controller_config=SETTINGS) as quorum:
            yield from service.run(quorum)
            yield from faults.rounds(quorum, args.rounds, args.seed)
            yield from faults.hand_over(quorum)


def holds(setup: Setup, args: Namespace) -> bool:
    try:
        for line in experiments(setup, args):
            print(f"{setup}: {line}", flush=True)
    except SetupError as problem:
        print(f"{setup}: FAILED: {problem}", flush=True)
        return False
    return True


def usage_error(args: Namespace) -> str | None:
    if not args.kraftsim.is_file():
        return f"{args.kraftsim} is no file. Build it with `cargo build --release`, and name target/release/kraftsim."
    if args.rounds < 1:
        return "argument --rounds: at least 1."
    if args.keep and args.keep.exists():
        return f"argument --keep: {args.keep} exists. Name a new directory."
    return None


def main(args: Namespace) -> int:
    if problem := usage_error(args):
        print(f"kafka-oracle live: error: {problem}", file=sys.stderr)
        return 2
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are killed, too
    try:
        with tempfile.TemporaryDirectory(prefix="kafka-oracle-live-") as scratch:
            folder = (args.keep or Path(scratch)).resolve()
            setups = [
                Setup(args.kraftsim.resolve(), fetched(release), quorum == "dynamic", folder / f"{release}-{quorum}")
                for release in args.releases
                for quorum in args.quorums
            ]
            failed = [setup for setup in setups if not holds(setup, args)]
    except KeyboardInterrupt:
        print("kafka-oracle live: interrupted", file=sys.stderr)
        return 130
    print(f"{len(setups) - len(failed)} of {len(setups)} quorums passed")
    return int(bool(failed))


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("live", help="run `kraftsim live` in a quorum with two real controllers")
    parser.add_argument("kraftsim", type=Path)
    parser.add_argument("--releases", nargs="+", choices=("3.9.2", "4.4.0"), default=("3.9.2", "4.4.0"))
    parser.add_argument("--quorums", nargs="+", choices=("static", "dynamic"), default=("static", "dynamic"))
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--rounds", type=int, default=50, help="of kill -9 or SIGSTOP; more follow until the live node has led (default: %(default)s)")
    parser.add_argument("--seed", type=int, default=1, help="chooses the faults (default: %(default)s)")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the logs, recordings and data directories in this new directory")
    parser.set_defaults(run=main)
