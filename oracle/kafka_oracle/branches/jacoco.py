"""Fetches JaCoCo, attaches it to the JVMs of real nodes, and turns its data into an XML report."""

import os
import re
import subprocess
import tempfile
import zipfile
from pathlib import Path

from .. import home

VERSION = "0.8.16"
MISMATCH = re.compile(r"Execution data for class (\S+) does not match")
# Real nodes rewrite this class to see its syncs (StreamSyncs.java), so it differs from that of every jar.
REWRITTEN = "org/apache/kafka/raft/FileQuorumStateStore"


class CoverageError(Exception):
    """Coverage cannot be measured."""


def run(*command: str | Path) -> str:
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    except OSError as problem:
        raise CoverageError(f"{command[0]} does not start: {problem}") from None
    if done.returncode:
        raise CoverageError(f"{command[0]} failed:\n{(done.stdout + done.stderr)[:2000]}")
    return done.stdout


def fetched(name: str, classifier: str) -> Path:
    jar = home.home() / "jacoco" / f"org.jacoco.{name}-{VERSION}-{classifier}.jar"
    if not jar.exists():
        artifact = f"org.jacoco:org.jacoco.{name}:{VERSION}:jar:{classifier}"
        run("mvn", "-q", "-B", "dependency:copy", f"-Dartifact={artifact}", f"-DoutputDirectory={jar.parent}")
    return jar


def java_options(packages: list[str], data: Path, scratch: Path) -> str:
    """The options with which each JVM records the classes below `packages`, in a file of its own in `data`."""
    agent, dumper = fetched("agent", "runtime"), scratch / "dump.jar"
    if any(len(str(path).split()) > 1 for path in (agent, dumper, data)):
        raise CoverageError(f"JVM options cannot hold a space, so none may be in {agent}, {dumper} or {data}")
    run("javac", "-cp", agent, "-d", scratch, home.HERE / "driver" / "DumpCoverage.java")
    with zipfile.ZipFile(dumper, "w") as jar:
        jar.writestr("META-INF/MANIFEST.MF", "Premain-Class: DumpCoverage\n")
        jar.write(scratch / "DumpCoverage.class", "DumpCoverage.class")
    includes = ":".join(f"{package}.*" for package in packages)
    return f"-javaagent:{agent}=output=none,includes={includes} -javaagent:{dumper}={data}"


def report(jars: list[Path], data: Path) -> bytes:
    """Merges the files in `data`. If a class differs from the one in `jars`, JaCoCo only warns, and counts it as never run."""
    classes = [argument for jar in jars for argument in ("--classfiles", str(jar))]
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-") as scratch:
        xml = Path(scratch) / "report.xml"
        output = run("java", *home.JVM_FLAGS, "-jar", fetched("cli", "nodeps"), "report", *data.glob("*.exec"), *classes, "--xml", xml)
        if others := set(MISMATCH.findall(output)) - {REWRITTEN}:
            raise CoverageError(
                f"the data in {data} were measured on other classes than those of {' and '.join(jar.name for jar in jars)}: "
                f"{len(others)} differ, such as {min(others).replace('/', '.')}. "
                "Give the --release that they were measured on, or measure again with a new --data directory."
            )
        return xml.read_bytes()


def javap(jars: list[Path], packages: list[str]) -> str:
    """The methods and line numbers of the classes in `packages`."""
    classes = []
    for jar in jars:
        with zipfile.ZipFile(jar) as archive:
            classes += [name.removesuffix(".class").replace("/", ".") for name in archive.namelist() if name.endswith(".class")]
    wanted = [name for name in classes if name.rpartition(".")[0] in packages]
    return run("javap", "-p", "-l", "-s", "-cp", os.pathsep.join(map(str, jars)), *wanted)
