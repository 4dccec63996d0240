"""Finds property values that kraftsim passes, and with which a real node does not start."""

import csv
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from . import home
from .nodes import SERVER_STARTED, Nodes
from .patience import patiently
from .servers import format_storage, free_ports, wait_until, write_properties

DEFINITIONS = home.HERE.parent / "crates" / "releases" / "data" / "definitions.tsv"
GROUP_SIZE = 32
START_SECONDS = 40
NUMBERS = ("-2", "0", "1")

Probe = tuple[str, str]
Starts = Callable[[list[Probe]], bool]


def base(ports: list[int]) -> dict[str, str]:
    return {
        "process.roles": "broker,controller",
        "node.id": "1",
        "log.dirs": "data",
        "controller.listener.names": "CONTROLLER",
        "listeners": f"PLAINTEXT://127.0.0.1:{ports[0]},CONTROLLER://127.0.0.1:{ports[1]}",
        "controller.quorum.voters": f"1@127.0.0.1:{ports[1]}",
    }


def edge_values(kind: str, default: str, valid: str) -> tuple[str | None, ...]:
    """One value or none for each of four rounds. Large numbers are left out: they start that many threads."""
    least = valid.partition("..")[0]
    match kind:
        case "SHORT" | "INT" | "LONG" if valid == "-":
            return (*NUMBERS, None)
        case "SHORT" | "INT" | "LONG":
            return (None, least, "1" if least == "0" else None, None)
        case "DOUBLE":
            return (*NUMBERS, "90")
        case "BOOLEAN":
            return (None, None, None, "false" if default == "true" else "true")
        case "STRING" | "LIST":
            return (None, None, None, "wrong")
        case _:
            return (None,) * 4


def groups(release: str) -> Iterator[list[Probe]]:
    """Probes of different keys, which can stand in one file."""
    version = home.version_key(release)
    values = {}
    with DEFINITIONS.open() as table:
        for row in csv.DictReader(table, delimiter="\t", quoting=csv.QUOTE_NONE):
            since, _, until = row["releases"].partition("..")
            if home.version_key(since) <= version <= home.version_key(until or release):
                values[row["key"]] = edge_values(row["type"], row["default"], row["valid"])
    # Another directory would have to be formatted, and a host would be resolved.
    for key in [*base([0, 0]), "metadata.log.dir", "zookeeper.connect", "max.connections.per.ip.overrides"]:
        values.pop(key, None)
    for index in range(4):
        probes = [(key, value) for key, choices in values.items() if (value := choices[index]) is not None]
        yield from (probes[at : at + GROUP_SIZE] for at in range(0, len(probes), GROUP_SIZE))


def accepted(starts: Starts, known: list[Probe], probes: list[Probe]) -> list[Probe]:
    """The probes that start together with the known ones, by bisection."""
    if not probes or starts(known + probes):
        return probes
    if len(probes) == 1:
        return []
    middle = len(probes) // 2
    first = accepted(starts, known, probes[:middle])
    return first + accepted(starts, known + first, probes[middle:])


def passes(kraftsim: Path, release: str, probes: list[Probe]) -> bool:
    with tempfile.NamedTemporaryFile(suffix=".properties") as file:
        write_properties(Path(file.name), base([9092, 9093]) | dict(probes))
        options = ["--new-cluster", "--on", release, "--seeds", "1", "--accept", "retention-deletes-messages,min-isr-overridden"]
        command = [str(kraftsim), "rehearse", "-c", file.name, *options]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0


def starts_for_real(release: str, probes: list[Probe]) -> bool:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-values-") as name:
        folder, properties = Path(name), base(free_ports(2))
        (folder / "data").mkdir()
        for source in formatted(release).iterdir():
            if source.is_file():
                (folder / "data" / source.name).write_bytes(source.read_bytes())
        write_properties(folder / "1.properties", properties | dict(probes))
        with Nodes(folder) as servers:
            # The log cleaner's buffer alone takes 128 MiB.
            servers.heap = "768m"
            servers.start(1, release, "1.properties")

            def has_started() -> bool:
                return SERVER_STARTED in servers.log(1)

            def has_failed() -> bool:
                return servers.state(1) == "exited" or "Fatal error during" in servers.log(1)

            wait_until(lambda: has_started() or has_failed(), patiently(START_SECONDS))
            if len(probes) == 1 and not has_started():
                errors = [line for line in servers.log(1).splitlines() if "Exception" in line or "Error:" in line]
                reason = errors[0][:200] if errors else "no exception"
                print(release, "=".join(probes[0]), "exits" if has_failed() else "hangs", reason, sep="\t", flush=True)
            return has_started()


def formatted(release: str) -> Path:
    folder = home.home() / "edge-values" / release
    if not (folder / "data" / "meta.properties").exists():
        folder.mkdir(parents=True, exist_ok=True)
        write_properties(folder / "1.properties", base([9092, 9093]))
        format_storage(release, folder, "1.properties")
    return folder / "data"


def false_passes(kraftsim: Path, release: str, probes: list[Probe]) -> tuple[int, int]:
    """The number of probes that kraftsim passes, and of those among them that do not start alone."""
    simulated, real = partial(passes, kraftsim, release), partial(starts_for_real, release)
    passed = accepted(simulated, [], probes)
    started = accepted(real, [], passed)
    return len(passed), sum(simulated([probe]) and not real([probe]) for probe in passed if probe not in started)


def compare(kraftsim: Path, releases: list[str], jobs: int) -> int:
    failed = 0
    for release in releases:
        formatted(release)
        with ThreadPoolExecutor(jobs) as pool:
            counts = list(pool.map(partial(false_passes, kraftsim.resolve(), release), groups(release)))
        passed, wrong = (sum(column) for column in zip(*counts, strict=True))
        print(f"{release}: kraftsim passes {passed} values; with {wrong} of them, Kafka does not start")
        failed += wrong
    return int(failed > 0)
