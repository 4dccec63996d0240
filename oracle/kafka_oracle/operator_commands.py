"""The subcommands that check what operators see: configurations, recovery procedures and production sizes."""

from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from dataclasses import fields, replace
from pathlib import Path

from . import broker_paths, edge_values, home, plugins, preflight, production, recovery, scale
from .incidents import command as incidents
from .patience import patiently


def generate(args: Namespace) -> int:
    given = {field.name: getattr(args, field.name) for field in fields(production.Shape) if field.name != "brokers"}
    changes = {name: value for name, value in given.items() if value is not None}
    production.generate(replace(production.SETS[args.set], **changes), args.out)
    return 0


def start_real(args: Namespace) -> int:
    costs = production.start_real(args.folder, args.versions, args.heap)
    for release, cost in zip(args.versions, costs, strict=True):
        print(cost.failure or f"{release}: {cost.cpu_seconds:.1f} CPU s, {cost.peak_bytes // scale.MB} MB")
    return int(any(cost.failure for cost in costs))


def measure(args: Namespace) -> int:
    return scale.measure(args.sets, args.dir, scale.Options(args.kraftsim, args.browser_tools, args.timeout))


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    """Each subcommand sets `run`, which takes the parsed arguments and returns the exit status."""
    parser = add_parser("classes", help="print the table of Kafka's plug-in classes in these releases")
    parser.add_argument("versions", nargs="+")
    parser.set_defaults(run=lambda args: plugins.print_table(args.versions))

    parser = add_parser("preflight", help="record what real controllers do with tests/kafka-recordings/samples/preflight.json")
    parser.add_argument("cases", nargs="*", help="default: all")
    parser.set_defaults(run=lambda args: preflight.record(args.cases))

    parser = add_parser("edge-values", help="find property values that kraftsim passes and that stop a real start")
    parser.add_argument("kraftsim", type=Path)
    parser.add_argument("versions", nargs="+")
    parser.add_argument("--jobs", type=int, default=3)
    parser.set_defaults(run=lambda args: edge_values.compare(args.kraftsim, args.versions, args.jobs))

    parser = add_parser("recover", help="carry out the procedures of diagnose on real Kafka; write tests/kafka-recordings/recoveries")
    parser.add_argument("kraftsim", type=Path)
    parser.add_argument("mistakes", nargs="*", help="default: all")
    parser.set_defaults(run=lambda args: recovery.record(args.kraftsim, args.mistakes))

    incidents.register(add_parser)

    parser = add_parser("broker-paths", help="run upgrades with brokers on real Kafka; write tests/kafka-recordings/broker-upgrades")
    parser.add_argument("cases", nargs="*", help="names of startup cases, or numbers of random paths; default: all")
    parser.set_defaults(run=lambda args: broker_paths.record(args.cases))

    parser = add_parser("generate", help="write three controller directories of production size")
    parser.add_argument("set", choices=production.SETS)
    parser.add_argument("out", type=Path, help="a new folder")
    parser.add_argument("--partitions", type=int, help="instead of those of the set; a multiple of 20")
    parser.add_argument("--hours", type=float, help="age of the segment; above 168, Kafka rolls it")
    parser.add_argument("--restarts", type=int, help="how often every broker restarts in this time")
    parser.add_argument("--live", metavar="S1,S2,S3", help="copies of running nodes, so many seconds after the end")
    parser.add_argument("--torn", type=int, choices=production.NODES, help="this node's copy ends inside a batch")
    parser.add_argument("--folders", type=int, help="add lost+found and so many partition folders (sparse, 1 GiB each)")
    parser.add_argument("--end", type=int, help="seconds since 1970 (default: now)")
    parser.add_argument("--port", type=int, help="node N listens on this port + N")
    parser.set_defaults(run=generate)

    parser = add_parser("start-real", help="start real controllers on a copy of a generated set; print the cost")
    parser.add_argument("folder", type=Path)
    parser.add_argument("versions", nargs="+")
    parser.add_argument("--heap", default="1g", help="of each controller (default: %(default)s)")
    parser.set_defaults(run=start_real)

    parser = add_parser("scale", help="measure rehearse, diagnose and the report beside real controllers")
    parser.add_argument("kraftsim", type=Path, help="a release build")
    parser.add_argument("--sets", nargs="+", choices=production.SETS, default=["small", "usual", "large", "huge"])
    parser.add_argument("--dir", type=Path, default=home.home() / "sets", help="where sets are generated and reused")
    parser.add_argument("--browser-tools", type=Path, default=home.HERE.parent / "target" / "browser-tools")
    parser.add_argument("--timeout", type=float, default=patiently(1800), help="seconds for one run of kraftsim")
    parser.set_defaults(run=measure)
