"""`speed --kraftsim`: the model, real nodes and Kafka's own simulation in one table."""

import json
import resource
import subprocess
import sys
from dataclasses import dataclass

from . import home, speed
from .reproduce.finding import fetched


class ExploreError(Exception):
    """The program did not report an exploration."""


@dataclass(frozen=True)
class Row:
    name: str
    events: int
    simulated_seconds: float
    cpu_seconds: float


def children_cpu_seconds() -> float:
    """This includes the JVMs of kraftsim, because it waits for them."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def explore(name: str, program: str, kafka: str, end_seed: int) -> Row:
    command = [program, "explore", "--profile", "quorum", "--seeds", f"1..{end_seed}", "--jobs", "1", "--no-failures", "--json"]
    command += ["--kafka", kafka]
    before = children_cpu_seconds()
    done = subprocess.run([*speed.one_core(), *command], capture_output=True, text=True, errors="replace")
    cpu_seconds = children_cpu_seconds() - before
    # Status 1 only says that a run violated an invariant.
    if done.returncode not in (0, 1):
        raise ExploreError(f"`{' '.join(command)}` exited with status {done.returncode}: {done.stderr.strip()[-2000:]}")
    try:
        report = json.loads(done.stdout)
        return Row(name, int(report["events"]), report["simulated_us"] / 1e6, cpu_seconds)
    except (ValueError, KeyError, TypeError):
        raise ExploreError(f"`{' '.join(command)}` printed no JSON with events and simulated_us. {done.stderr.strip()[-2000:]}") from None


def simulation_rows(lines: list[str]) -> list[Row]:
    """The sum of the table of SimulationSpeed.java, and its last line, in which the JVM is warmest."""
    header, *rest = (line.split("\t") for line in lines)
    cells = [dict(zip(header, line, strict=True)) for line in rest]

    def total(name: str, parts: list[dict[str, str]]) -> Row:
        simulated, cpu = (sum(float(part[column]) for part in parts) for column in ("simulated s", "CPU s"))
        return Row(f"RaftEventSimulationTest, {name}", sum(int(part["events"]) for part in parts), simulated, cpu)

    return [total("all rounds", cells), total(f"rounds {cells[-1]['rounds']}", cells[-1:])] if cells else []


def table(rows: list[Row]) -> list[str]:
    return ["simulator\tevents\tsimulated s\tCPU s\tevents per CPU s\tsimulated s per CPU s"] + [
        f"{row.name}\t{row.events}\t{row.simulated_seconds:.1f}\t{row.cpu_seconds:.2f}"
        f"\t{row.events / row.cpu_seconds:.0f}\t{row.simulated_seconds / row.cpu_seconds:.1f}"
        for row in rows
    ]


def measure(program: str, end_seed: int, cpu_seconds: int) -> int:
    kinds = {"model": speed.VERSION, "real nodes": f"jars:{home.libs(fetched(speed.VERSION))}"}
    try:
        # kraftsim compiles its Java classes on first use, which must not count. A wrong program also fails here, at once.
        for name, kafka in kinds.items():
            explore(name, program, kafka, 2)
        rows = [explore(name, program, kafka, end_seed) for name, kafka in kinds.items()]
    except ExploreError as problem:
        print(f"kafka-oracle speed: error: argument --kraftsim: {problem}", file=sys.stderr)
        return 2
    lines: list[str] = []
    if status := speed.measure(cpu_seconds, lines.append):
        return status
    print("", *table(rows + simulation_rows(lines)), sep="\n")
    return 0
