"""`jars:DIR` stands for a release: a directory with the jars of any build of Kafka. It is only read."""

import hashlib
import re
import zipfile
from pathlib import Path

PREFIX = "jars:"
CLIENTS = re.compile(r"kafka-clients-(\d+\.\d+\.\d+.*)(?<!-test)(?<!-test-fixtures)(?<!-sources)(?<!-javadoc)\.jar")
SERVER_JARS = ("kafka_2.*.jar", "kafka-raft-*.jar", "kafka-metadata-*.jar")
ADVICE = "Name a directory with the jars of one build of Kafka and their dependencies."


class JarsError(Exception):
    """The directory cannot stand for a release."""


def is_named(release: str) -> bool:
    return release.startswith(PREFIX)


def directory(release: str) -> Path:
    """The path is absolute, because servers run in other working directories."""
    text = release.removeprefix(PREFIX)
    try:
        path = Path(text).expanduser().resolve()
        exists = bool(text) and path.is_dir()
    except (OSError, RuntimeError) as problem:
        raise JarsError(f"cannot read '{text}': {problem}. {ADVICE}") from None
    if not exists:
        raise JarsError(f"'{text}' is not a directory. {ADVICE}")
    if ":" in str(path):
        raise JarsError(f"{path} contains a colon, which a class path cannot hold. Rename it.")
    return path


def version(release: str) -> str:
    path = directory(release)
    found = [match[1] for jar in sorted(path.glob("*.jar")) if (match := CLIENTS.fullmatch(jar.name))]
    if not found:
        raise JarsError(f"{path} has no kafka-clients-VERSION.jar. {ADVICE}")
    if len(found) > 1:
        raise JarsError(f"{path} has kafka-clients in the versions {', '.join(found)}. {ADVICE}")
    return found[0]


def check(release: str) -> None:
    """Finds the mistakes that would otherwise show much later, as errors of javac or of a server."""
    path = directory(release)
    version(release)
    for pattern in SERVER_JARS:
        if not any(path.glob(pattern)):
            raise JarsError(f"{path} has no {pattern}. {ADVICE}")
    for jar in sorted(path.glob("*.jar")):
        if not (jar.is_file() and zipfile.is_zipfile(jar)):
            raise JarsError(f"{jar} is not a readable jar. Replace or remove it.")


def label(release: str) -> str:
    """A file name that changes with any jar. It depends on the ctime too, because a copy can keep the size and the mtime."""
    files = [(str(jar), jar.stat()) for jar in sorted(directory(release).glob("*.jar")) if jar.exists()]
    identity = [(name, stat.st_ino, stat.st_size, stat.st_mtime_ns, stat.st_ctime_ns) for name, stat in files]
    return f"{version(release)}-jars-{hashlib.sha256(repr(identity).encode()).hexdigest()[:12]}"
