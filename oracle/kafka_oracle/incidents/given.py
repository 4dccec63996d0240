"""Reads, without kraftsim, the nodes that `diagnose` is given."""

import tarfile
from pathlib import Path
from typing import Any

from .. import stored
from . import bases, runs
from .answers import Epochs, Given


def epochs(folder: Path) -> Epochs:
    batches = filter(runs.is_wanted, stored.file_batches(folder.glob("*.log")))
    return {offset: int.from_bytes(batch[12:16]) for batch in batches for offset in stored.offsets(batch)}


def collected_log(folder: Path, node: int) -> Path:
    """The metadata log of a running node has grown since, so it is taken from the archive, which has Kafka's files unchanged."""
    (log := folder / f"collected-{node}").mkdir()
    with tarfile.open(folder / f"host-{node}.tar.gz") as archive:
        for member in archive:
            if (path := Path(member.name)).parent.name == stored.METADATA_FOLDER and (file := archive.extractfile(member)):
                (log / path.name).write_bytes(file.read())
    return log


def read(recording: dict[str, Any], folder: Path) -> Given:
    """`folder` is the unpacked input of the recording."""
    base, configs = bases.named(recording["base"]), stored.configs(folder)
    copied = [copy["node"] for copy in recording.get("live_copies", [])]
    given = [node for node in configs if not copied or (folder / f"host-{node}.tar.gz").exists()]
    logs = {node: collected_log(folder, node) if node in copied else configs[node].metadata for node in given}
    partitions = stored.every_record(logs.values()).partitions
    replicas: dict[str, dict[int, Epochs]] = {}
    for node in logs:
        for path in (path for disk in configs[node].log_dirs for path in disk.glob("*-*") if path.is_dir()):
            replicas.setdefault(path.name, {})[node] = epochs(path)
    return Given(
        controllers={node for node in logs if configs[node].has_role("controller")},
        brokers={node for node in logs if configs[node].has_role("broker")},
        absent_voters=set(base.controllers) - set(logs),
        absent_brokers=set(base.brokers) - set(logs),
        assignments=base.partitions() | {name: partition.replicas for name, partition in partitions.items()},
        replicas=replicas,
        logs={node: epochs(log) for node, log in logs.items()},
        log_ends={node: stored.log_end(log) for node, log in logs.items()},
        image=lambda node, offset: stored.committed_image(logs[node], offset, logs.values()),
    )
