"""The tables of crates/releases/data that are read from the jars: property definitions and plug-in classes."""

import re
import subprocess
from pathlib import Path

from . import home, plugins

DATA = home.HERE.parent / "crates" / "releases" / "data"
# The validators of two sizes of thread pools say in words that -1 stands for another key (3.9:storage/…/RemoteLogManagerConfig.java).
IN_WORDS = "1..,-1"

# The rows of one release in Kafka's order: the other columns by the first one.
Table = dict[str, tuple[str, ...]]
Place = tuple[str, dict[str, tuple[str, ...]]]


def modelled() -> list[str]:
    """The published releases that kraftsim knows, oldest first."""
    source = (DATA.parent / "src" / "release.rs").read_text()
    return sorted(set(re.findall(r'Release::V\w+ => "(\d+\.\d+\.\d+)"', source)), key=home.version_key)


def definitions(release: str) -> Table:
    command = home.command(release, str(home.HERE / "driver" / "Definitions.java"))
    printed = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    rows = [line.split("\t") for line in printed.splitlines() if line.count("\t") == 3]
    return {name: (kind, default, IN_WORDS if valid.startswith("words:") else valid) for name, kind, default, valid in rows}


def classes(release: str) -> Table:
    return dict.fromkeys(sorted(plugins.classes_of(release)), ())


def stored(path: Path, release: str) -> Table:
    """The rows of a table file that apply to a release. Its last column is SINCE..UNTIL."""
    found: Table = {}
    for line in path.read_text().splitlines()[1:]:
        name, *columns, span = line.split("\t")
        since, _, until = span.partition("..")
        if home.version_key(since or release) <= home.version_key(release) <= home.version_key(until or release):
            found[name] = tuple(columns)
    return found


def common(left: list[str], right: list[str]) -> dict[int, int]:
    """The longest common subsequence, as positions in `right` by positions in `left`."""
    lengths = [[0] * (len(right) + 1) for _ in range(len(left) + 1)]
    for i in reversed(range(len(left))):
        for j in reversed(range(len(right))):
            lengths[i][j] = 1 + lengths[i + 1][j + 1] if left[i] == right[j] else max(lengths[i + 1][j], lengths[i][j + 1])
    pairs = {}
    i = j = 0
    while i < len(left) and j < len(right):
        if left[i] == right[j]:
            pairs[i] = j
            i, j = i + 1, j + 1
        elif lengths[i + 1][j] >= lengths[i][j + 1]:
            i += 1
        else:
            j += 1
    return pairs


def in_order(tables: dict[str, Table], releases: list[str]) -> list[Place]:
    """The keys in an order that holds for every release. A key that moved has two places."""
    places: list[Place] = []
    for release in reversed(releases):
        names = list(tables[release])
        kept = {i: places[j] for i, j in common(names, [key for key, _ in places]).items()}
        at = 0
        for number, name in enumerate(names):
            if number in kept:
                at = next(index for index, place in enumerate(places) if place is kept[number])
            else:
                places.insert(at, (name, {}))
            places[at][1][release] = tables[release][name]
            at += 1
    return places


def rendered(header: str, tables: dict[str, Table]) -> str:
    """A table file. A range is open at the ends where it reaches the oldest or the newest release."""
    releases = sorted(tables, key=home.version_key)
    lines = [header]
    for name, found in in_order(tables, releases):
        spans: list[tuple[tuple[str, ...] | None, str, str]] = []
        for release in releases:
            row = found.get(release)
            first = spans.pop()[1] if spans and spans[-1][0] == row else release
            spans.append((row, first, release))
        for row, first, last in spans:
            if row is not None:
                since, until = ("" if first == releases[0] else first), ("" if last == releases[-1] else last)
                lines.append("\t".join([name, *row, f"{since}..{until}" if since or until else ""]))
    return "\n".join(lines) + "\n"


def differences(old: Table, new: Table) -> list[str]:
    return [
        *(f"  - {name}" for name in old if name not in new),
        *(f"  + {name} {' '.join(row)}".rstrip() for name, row in new.items() if name not in old),
        *(f"  ~ {name} {' '.join(old[name])} -> {' '.join(row)}" for name, row in new.items() if old.get(name, row) != row),
    ]


def record(release: str, like: str, others: list[str], out: Path) -> None:
    """Prints the differences from `like`, and writes both tables with the release added. Only its own jars are needed."""
    for file, read in (("definitions.tsv", definitions), ("classes.tsv", classes)):
        tables = {other: stored(DATA / file, other) for other in others}
        tables[release] = read(release)
        found = differences(stored(DATA / file, like), tables[release])
        print(f"{file}: {len(found)} differences from {like}", *found, sep="\n", flush=True)
        header = (DATA / file).read_text().partition("\n")[0]
        (out / file).write_text(rendered(header, tables))
