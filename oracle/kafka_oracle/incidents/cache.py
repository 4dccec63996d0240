"""Builds each base once, with an older backup, and lets invocations take turns on its ports."""

import fcntl
import json
import shutil
import socket
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path

from .. import client, home, stored
from ..nodes import Nodes, class_archive
from .bases import HOST, OLD_TOPICS, Base
from .history import History, Ledger, Stop


@contextmanager
def locked(name: str) -> Iterator[None]:
    path = home.home() / "bases" / f"{name}.lock"
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print(f"waiting for another invocation, which uses {name}", file=sys.stderr, flush=True)
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@contextmanager
def reserved(base: Base) -> Iterator[None]:
    """Invocations take turns on the ports of a base. Any other user of them is refused, so that no request reaches it."""
    with locked(base.name):
        for port in base.ports:
            try:
                socket.create_server((HOST, port)).close()
            except OSError as error:
                raise SystemExit(f"{base.name} needs the ports {base.port} to {base.port + 99}: {error}") from None
        archive_classes(base)
        yield


def copy_disks(source: Path, target: Path, *, is_running: bool = False) -> None:
    endings = (".lock", ".out", ".tmp", ".part", *[".deleted", "-delete"] * is_running)

    def ignored(folder: str, names: list[str]) -> list[str]:
        # The indexes of the metadata log are preallocated with 10 MB each, and Kafka rebuilds them.
        is_metadata = folder.endswith(stored.METADATA_FOLDER)
        indexes = [name for name in names if is_metadata and name.endswith("index") and f"{Path(name).stem}.log" in names]
        return indexes + [name for name in names if name.endswith(endings)]

    shutil.copytree(source, target, ignore=ignored)


def archive_classes(base: Base) -> None:
    """Records the classes that a combined node loads, once for each release."""
    with locked(f"classes-{base.release}"):
        if (archive := class_archive(base.release)).exists():
            return
        folder, partial = Path(tempfile.mkdtemp(prefix="kafka-oracle-classes-")), archive.with_suffix(".part")
        with Nodes(folder, (f"-XX:ArchiveClassesAtExit={partial}",)) as nodes:
            history = History(Base(base.release, "dynamic", (1,), "in-turn", base.port, controllers=(1,)), nodes)
            history.begin()
            history.create("alice", OLD_TOPICS, {})
            history.write(OLD_TOPICS, 2)
            history.commit("billing")
            client.topics(broker := history.healthy().brokers[1])
            client.acl_principals(broker)
            client.scram_users(broker)
            nodes.shut_down([1], 180)
        partial.rename(archive)
        shutil.rmtree(folder)


def cached(base: Base) -> Path:
    """A folder with `final` and `backup`. The ports of the base must be reserved."""
    folder = home.home() / "bases" / base.name
    if not (folder / "final").exists():
        shutil.rmtree(folder, ignore_errors=True)
        (running := folder / "running").mkdir(parents=True)
        with Nodes(running) as nodes:
            history = History(base, nodes)
            history.begin()
            history.before_backup()
            # The cluster is idle, so this copy is like a snapshot of its volumes.
            copy_disks(running, folder / "backup", is_running=True)
            history.after_backup()
            history.end([Stop(node, base.shutdown == "killed", 1) for node in reversed(base.nodes)], recreates=True)
        (folder / "ledger.json").write_text(json.dumps(asdict(history.ledger)))
        copy_disks(running, folder / "final.part")
        (folder / "final.part").rename(folder / "final")
        shutil.rmtree(running)
    return folder


def ledger(base: Base) -> Ledger:
    return Ledger(**json.loads((cached(base) / "ledger.json").read_text()))
