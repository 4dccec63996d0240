"""The speed of Kafka's own RaftEventSimulationTest (driver/SimulationSpeed.java)."""
import os
import subprocess
import tempfile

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


def measure(cpu_seconds: int) -> int:
    """Fetch the jars of the test, and run it on one core; prints a table."""
    work = home.home() / "speed"
    work.mkdir(parents=True, exist_ok=True)
    lines = "\n".join(home.DEPENDENCY.format(*jar) for jar in JARS)
    (work / "pom.xml").write_text(home.POM.format(version=VERSION, dependencies=lines))
    subprocess.run(["mvn", "-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=libs"], cwd=work, check=True)
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-speed-") as classes:
        path = f"{classes}:{work}/libs/*"
        subprocess.run(["javac", "-proc:none", "-cp", path, "-d", classes, str(SOURCE)], check=True)
        return subprocess.call(["taskset", "-c", str(max(os.sched_getaffinity(0))), "java", *JVM_FLAGS,
                                "--add-opens=java.base/java.lang=ALL-UNNAMED", "-cp", path, SOURCE.stem, str(cpu_seconds)])
