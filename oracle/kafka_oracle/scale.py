"""Measures kraftsim on the production sets, beside real controllers that start on the same directories."""

import os
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from itertools import product
from pathlib import Path

from . import home
from .production import RELEASE, SETS, Cost, generate, start_real

TARGET = "4.4.0"
MB, GB = 10**6, 10**9
MAX_RESIDENT_BYTES = 14 * GB
MAX_REPORT_BYTES = 10 * MB
MAX_OPEN_SECONDS = 2
ONE_SEED = "rehearse --seeds 1"
REPORT = "rehearse --report"
BROKERS = f"rehearse --roll-brokers {TARGET}"
REAL = "real Kafka"
COMMANDS = {"large": [REAL, "rehearse", "diagnose", ONE_SEED, BROKERS], "huge": [ONE_SEED]}
DEFAULT_COMMANDS = [REAL, "rehearse", "diagnose", REPORT, BROKERS]
# The largest ratio to the CPU time of real Kafka, and the largest peak memory.
GOALS: dict[tuple[str, str], tuple[float | None, int]] = {
    ("usual", "rehearse"): (0.25, GB),
    ("usual", "diagnose"): (0.25, GB),
    ("large", "rehearse"): (1, 3 * GB),
    ("usual", BROKERS): (0.75, 3 * GB),
    ("large", BROKERS): (3, 9 * GB),
    ("huge", ONE_SEED): (None, 12 * GB),
}


@dataclass(frozen=True)
class Options:
    kraftsim: Path
    browser_tools: Path
    timeout: float


@dataclass
class Row:
    set_name: str
    command: str
    cost: Cost
    cpu_ratio: float | None = None
    memory_ratio: float | None = None
    report_bytes: int | None = None
    open_seconds: float | None = None

    def goals(self) -> dict[str, bool]:
        """Each goal, and whether it is met. One that could not be measured is not."""
        goals = {}
        ratio, memory = GOALS.get((self.set_name, self.command), (None, None))
        if ratio:
            goals[f"CPU ratio <= {ratio}"] = self.cpu_ratio is not None and self.cpu_ratio <= ratio
        if memory:
            goals[f"<= {memory // GB} GB"] = self.cost.peak_bytes <= memory
        if self.report_bytes is not None:
            size, seconds = self.report_bytes, self.open_seconds
            goals[f"page of {size / MB:.1f} MB < {MAX_REPORT_BYTES // MB} MB"] = size < MAX_REPORT_BYTES
            opens = "not opened" if seconds is None else f"opens in {seconds:.2f} s <= {MAX_OPEN_SECONDS} s"
            goals[opens] = seconds is not None and seconds <= MAX_OPEN_SECONDS
        return {self.cost.failure: False} if self.cost.failure else goals

    def __str__(self) -> str:
        ratios = ["" if ratio is None else f"{ratio:.3f}" for ratio in (self.cpu_ratio, self.memory_ratio)]
        goals = "; ".join(f"{goal}: {'met' if met else 'MISSED'}" for goal, met in self.goals().items())
        cost = f"{self.cost.cpu_seconds:.2f}", f"{self.cost.peak_bytes / MB:.0f}"
        return f"| {' | '.join([self.set_name, self.command, *cost, *ratios, goals])} |"


def run(command: list[str], timeout: float) -> Cost:
    """The sets are healthy, so any status but 0 is a failure. A run that would exhaust the machine is killed."""
    deadline, failure = time.monotonic() + timeout, None
    with tempfile.TemporaryFile() as output:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        while not (waited := os.wait4(process.pid, os.WNOHANG))[0]:
            pages = int(Path(f"/proc/{process.pid}/statm").read_text().split()[1])
            if pages * os.sysconf("SC_PAGE_SIZE") > MAX_RESIDENT_BYTES:
                failure = f"killed at {MAX_RESIDENT_BYTES // GB} GB"
            elif time.monotonic() > deadline:
                failure = f"killed after {timeout:.0f} s"
            if failure:
                os.kill(process.pid, signal.SIGKILL)
            time.sleep(0.05)
        _, status, usage = waited
        if status:
            failure = failure or f"exit status {os.waitstatus_to_exitcode(status)}"
            output.seek(0)
            print(output.read(2000).decode(errors="replace"), file=sys.stderr)
    return Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024, failure)


def seconds_to_open(page: Path, tools: Path) -> float | None:
    if not (tools / "node_modules" / "playwright-core").is_dir():
        print(f"{tools} has no playwright-core; run .ci/browser-tools", file=sys.stderr)
        return None
    command = ["node", str(home.HERE / "driver" / "open-page.mjs"), str(tools.resolve()), page.as_uri()]
    done = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    return None if done.returncode else float(done.stdout)


def measure_row(folder: Path, command: str, options: Options) -> Row:
    if command == REAL:
        old, new = start_real(folder, [RELEASE, TARGET])
        cost = Cost(old.cpu_seconds + new.cpu_seconds, max(old.peak_bytes, new.peak_bytes), old.failure or new.failure)
        return Row(folder.name, command, cost)
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-scale-") as scratch:
        page = Path(scratch, "report.html")
        words = [str(options.kraftsim.resolve()), *command.split(), *([str(page)] if command == REPORT else [])]
        for node in 1, 2, 3:
            words += ["-c", f"{folder}/node-{node}/server.properties", "--data", f"{node}={folder}/node-{node}/data"]
        words += ["--on", RELEASE, *([] if command == "diagnose" else ["--roll", TARGET])]
        row = Row(folder.name, command, run(words, options.timeout))
        if command == REPORT and not row.cost.failure:
            row.report_bytes, row.open_seconds = page.stat().st_size, seconds_to_open(page, options.browser_tools)
        return row


def print_growth(rows: list[Row]) -> None:
    print("\n| ten times the partitions | command | CPU | peak memory |\n|---|---|--:|--:|")
    for small, big in product([row for row in rows if not row.cost.failure], repeat=2):
        if small.command == big.command and SETS[big.set_name].partitions == 10 * SETS[small.set_name].partitions:
            cpu, memory = big.cost.cpu_seconds / small.cost.cpu_seconds, big.cost.peak_bytes / small.cost.peak_bytes
            print(f"| {small.set_name} to {big.set_name} | {big.command} | x {cpu:.1f} | x {memory:.1f} |")


def measure(names: list[str], sets: Path, options: Options) -> int:
    """Prints each row as soon as it is measured. Returns 1 if a goal is missed."""
    if not options.kraftsim.is_file():
        raise SystemExit(f"{options.kraftsim} does not exist; build it with cargo build --release")
    print("| set | command | CPU s | peak MB | CPU / real | memory / real | goals |\n|---|---|--:|--:|--:|--:|---|")
    rows = []
    for name in names:
        if not (sets / name / "nodes.path").exists():
            print(f"generating {sets / name}", file=sys.stderr)
            generate(SETS[name], sets / name)
        real = None
        for command in COMMANDS.get(name, DEFAULT_COMMANDS):
            row = measure_row(sets / name, command, options)
            if command == REAL:
                real = row.cost
            elif real and not real.failure and not row.cost.failure:
                row.cpu_ratio = row.cost.cpu_seconds / real.cpu_seconds
                row.memory_ratio = row.cost.peak_bytes / real.peak_bytes
            print(row, flush=True)
            rows.append(row)
    print_growth(rows)
    return 0 if all(all(row.goals().values()) for row in rows) else 1
