"""The speed of Kafka's own RaftEventSimulationTest (driver/SimulationSpeed.java)."""
import os
import subprocess
import tempfile
from collections.abc import Callable

from . import home

# The driver calls private methods of the test, so it fits only one release.
VERSION = "4.4.0"
SOURCE = home.HERE / "driver" / "SimulationSpeed.java"
JARS = [
    ("org.apache.kafka", "kafka-raft", VERSION, ""),
    ("org.apache.kafka", "kafka-raft", VERSION, "<classifier>test</classifier>"),
    *(("org.apache.kafka", name, VERSION, "<classifier>test-fixtures</classifier>")
      for name in ("kafka-raft", "kafka-clients", "kafka-server-common")),
    ("org.junit.jupiter", "junit-jupiter-api", "5.14.4", ""),
    ("org.mockito", "mockito-core", "5.23.0", ""),
    ("org.slf4j", "slf4j-nop", "1.7.36", ""),
]
# Kafka runs its tests with these flags (4.4:build.gradle). The flags of home.py would switch the optimising compiler off.
JVM_FLAGS = ["-Xmx2g", "-Xss4m", "-XX:+UseParallelGC"]


def one_core() -> list[str]:
    return ["taskset", "-c", str(max(os.sched_getaffinity(0)))]


def measure(cpu_seconds: int, on_line: Callable[[str], None] = lambda _: None) -> int:
    """Fetch the jars of the test, and run it on one core; prints a table, and passes each of its lines to `on_line`."""
    work = home.home() / "speed"
    work.mkdir(parents=True, exist_ok=True)
    lines = "\n".join(home.DEPENDENCY.format(*jar) for jar in JARS)
    (work / "pom.xml").write_text(home.POM.format(version=VERSION, dependencies=lines))
    subprocess.run(["mvn", "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=libs"], cwd=work, check=True)
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-speed-") as classes:
        path = f"{classes}:{work}/libs/*"
        subprocess.run(["javac", "-proc:none", "-cp", path, "-d", classes, str(SOURCE)], check=True)
        # The table is parsed, so its decimal point must not depend on the locale.
        command = [*one_core(), "java", *JVM_FLAGS, "-Duser.language=en", "-Duser.country=US",
                   "--add-opens=java.base/java.lang=ALL-UNNAMED", "-cp", path, SOURCE.stem, str(cpu_seconds)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as java:
            for line in java.stdout or ():
                print(line, end="", flush=True)
                if "\t" in line:
                    on_line(line.rstrip("\n"))
        return java.returncode
