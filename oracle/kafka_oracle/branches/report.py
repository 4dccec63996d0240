"""Counts the branches in JaCoCo's XML report, and prints them as tables."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from xml.etree import ElementTree

ROOT = "org.apache.kafka"
# The other packages of the two jars hold generated codecs, metrics, exceptions, and code for brokers and tools.
PACKAGES = (
    "controller", "raft", "raft.internals", "image", "image.loader", "image.publisher", "image.writer", "snapshot",
    "metadata", "metadata.storage", "metadata.bootstrap", "metadata.placement",
)
# These decide about bootstrap, activation and upgrades.
KEY_CLASSES = (
    "ActivationRecordsGenerator", "BootstrapMetadata", "Formatter", "FeatureControlManager", "OffsetControlManager", "MetadataBatchLoader",
)
IGNORED_METHODS = ("equals", "hashCode", "toString")


@dataclass(frozen=True)
class Branches:
    reached: int = 0
    missed: int = 0

    @property
    def total(self) -> int:
        return self.reached + self.missed


@dataclass(frozen=True)
class Method:
    package: str
    owner: str
    """The class without its package, such as `Outer$Inner`."""
    name: str
    line: int
    branches: Branches
    was_entered: bool
    gaps: dict[int, Branches]
    """The lines that have a missed branch. JaCoCo counts lines by file, so a line shared with a lambda has the branches of both."""

    @property
    def outer_class(self) -> str:
        return self.owner.split("$")[0]


def counted(element: ElementTree.Element, kind: str) -> Branches:
    counter = element.find(f"counter[@type='{kind}']")
    return Branches() if counter is None else Branches(int(counter.attrib["covered"]), int(counter.attrib["missed"]))


def line_tables(javap: str) -> dict[tuple[str, str, str], set[int]]:
    """The lines of each class, method and descriptor, from `javap -p -l -s`. JaCoCo's report has only a method's first line."""
    found: dict[tuple[str, str, str], set[int]] = {}
    owner, name, lines = "", "", set[int]()
    for text in javap.splitlines():
        if match := re.match(r"(?:\w+ )*(?:class|interface) ([\w.$]+)", text):
            owner = match[1]
        elif match := re.match(r"  (?! ).*?([\w.$]+)\(|  static \{", text):
            name = "<init>" if match[1] == owner else match[1] or "<clinit>"
        elif match := re.match(r" +descriptor: (\(.*)", text):
            lines = found.setdefault((owner.replace(".", "/"), name, match[1]), set())
        elif match := re.match(r" +line (\d+):", text):
            lines.add(int(match[1]))
    return found


def parse(xml: bytes, javap: str) -> list[Method]:
    methods, own_lines = [], line_tables(javap)
    for package in ElementTree.fromstring(xml).iter("package"):
        name = package.attrib["name"].replace("/", ".").removeprefix(f"{ROOT}.")
        missed = {
            (file.attrib["name"], int(line.attrib["nr"])): Branches(int(line.attrib["cb"]), int(line.attrib["mb"]))
            for file in package.iter("sourcefile") for line in file if line.get("mb", "0") != "0"
        }
        for owner in package.iter("class") if name in PACKAGES else ():
            path, source = owner.attrib["name"], owner.get("sourcefilename", "")
            for method in owner.iter("method"):
                lines = sorted(own_lines.get((path, method.attrib["name"], method.attrib["desc"]), ()))
                methods.append(Method(
                    name, path.rsplit("/", 1)[-1], method.attrib["name"], int(method.get("line", "0")), counted(method, "BRANCH"),
                    counted(method, "METHOD").reached > 0, {line: missed[source, line] for line in lines if (source, line) in missed},
                ))
    return [method for method in methods if method.name not in IGNORED_METHODS]


def added(methods: Iterable[Method]) -> Branches:
    counts = [method.branches for method in methods]
    return Branches(sum(count.reached for count in counts), sum(count.missed for count in counts))


def table(heading: str, rows: dict[str, Branches]) -> list[str]:
    lines = [f"| {name} | {count.reached:,} | {count.total:,} |" for name, count in rows.items()]
    return [f"| {heading} | reached | branches |", "|---|--:|--:|", *lines, ""]


def tables(methods: list[Method]) -> list[str]:
    everything = added(methods)
    packages = {name: added(method for method in methods if method.package == name) for name in PACKAGES}
    packages[f"**all: {100 * everything.reached // max(everything.total, 1)} %**"] = everything
    classes = {name: added(method for method in methods if method.outer_class == name) for name in KEY_CLASSES}
    return table(f"package below `{ROOT}`", packages) + table("class", classes)


def gaps(methods: list[Method], pattern: re.Pattern[str]) -> list[str]:
    """The classes that match, and their methods, by the number of missed branches."""
    classes: dict[str, list[Method]] = {}
    for method in methods:
        classes.setdefault(f"{method.package}.{method.outer_class}", []).append(method)
    lines = []
    for name, members in sorted(classes.items(), key=lambda entry: (-added(entry[1]).missed, entry[0])):
        count = added(members)
        if count.missed and pattern.search(name):
            lines.append(f"{name}: {count.missed} of {count.total} branches missed")
            members.sort(key=lambda method: (-method.branches.missed, method.line))
            lines += [describe(method) for method in members if method.branches.missed]
    return lines


def describe(method: Method) -> str:
    places = ", ".join(f"{line} ({count.missed}/{count.total})" for line, count in method.gaps.items())
    detail = f"lines {places}" if method.was_entered else "never called"
    return f"  {method.branches.missed:3}  {method.owner}.{method.name}:{method.line}  {detail}"
