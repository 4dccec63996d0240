"""Makes the directories of an incident, starts real servers on copies of them, and counts what is left."""

import gzip
import re
import shutil
import tarfile
import time
from collections.abc import Iterable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from .. import client, stored
from ..nodes import Nodes, View
from ..patience import patiently
from ..procedure import Command, CommandError, Executor, run_shell
from ..servers import wait_until
from ..stored import Config, Image
from . import bases, cache, judge, program
from .draw import Incident
from .history import OBSOLETE, History, Ledger

RETENTION_SECONDS = 5
"""Several of the bases' `log.retention.check.interval.ms` and `log.cleaner.backoff.ms`."""


def run_again(incident: Incident, nodes: Nodes, ledger: Ledger) -> History:
    history = History(incident.base, nodes, ledger)
    history.start(*incident.base.nodes)
    history.require(lambda view: view.is_replicated() and not view.leaderless())
    return history


def stop_and_break(incident: Incident, folder: Path, ledger: Ledger) -> dict[str, Any]:
    """Leaves the stopped cluster in `folder`. Returns the acknowledged messages that it had before the mistakes."""
    healthy, backup = cache.cached(incident.base), folder.parent / "backup"
    shutil.copytree(healthy / "final", folder)
    if incident.stops:
        with Nodes(folder) as nodes:
            history = run_again(incident, nodes, ledger)
            if incident.mistakes:
                cache.copy_disks(folder, backup, is_running=True)
            history.end(incident.stops)
    else:
        backup.symlink_to(healthy / "backup")
    acknowledged: dict[str, Any] = held(folder, ledger)["messages"]
    for mistake in incident.mistakes:
        run_shell(mistake.shell, folder, incident.base.release)
    return acknowledged


def collect_running(incident: Incident, folder: Path, ledger: Ledger, kraftsim: Path) -> dict[str, Any]:
    """Returns the count of the cluster as it ran on. Only a cluster without mistakes is under load."""
    with Nodes(folder) as nodes, ExitStack() as load:
        if incident.mistakes:
            before, history = held(folder, ledger), History(incident.base, nodes, ledger)
            launch(nodes, incident.base.release)
            nodes.outcome()
        else:
            history = run_again(incident, nodes, ledger)
            load.enter_context(history.load())
        for copy in incident.live_copies:
            if copy.follows_election:
                history.change_epochs()
            time.sleep(copy.pause_seconds)
            if copy.follows_deletion_of:
                history.remove_topic(copy.follows_deletion_of)
            if copy.follows_creation_of:
                history.add_topic(copy.follows_creation_of)
            program.collect(kraftsim, folder, copy.node)
        load.close()
        given = {node: config.path for node, config in nodes.configs.items()}
        return count(nodes, given, before if incident.mistakes else held(folder, ledger))


def pack(folder: Path, archive: Path) -> None:
    def anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid, entry.gid, entry.uname, entry.gname, entry.mtime = 0, 0, "", "", int(entry.mtime)
        return entry

    with gzip.GzipFile(archive, "wb", mtime=0) as compressed, tarfile.open(fileobj=compressed, mode="w") as tar:
        # Replicas of one file are neighbours, because gzip finds only repetitions that are close.
        for path in sorted(folder.rglob("*"), key=lambda path: (path.is_file(), path.name, path.parent.name, path)):
            tar.add(path, str(path.relative_to(folder)), recursive=False, filter=anonymous)


def unpack(archive: Path, folder: Path) -> Path:
    shutil.unpack_archive(archive, folder)
    return folder


def span(offsets: list[int]) -> dict[str, Any]:
    holes = sorted(set(range(min(offsets, default=0), max(offsets, default=0))) - set(offsets))
    return {"first_offset": min(offsets, default=0), "count": len(offsets)} | ({"holes": holes} if holes else {})


def is_wanted(batch: bytes) -> bool:
    """A consumer rejects a batch with a wrong checksum, even if a broker serves it."""
    return OBSOLETE.encode() not in batch and stored.is_intact(batch)


def wanted_offsets(batches: Iterable[bytes]) -> list[int]:
    return [offset for batch in filter(is_wanted, batches) for offset in stored.offsets(batch)]


def replicas(configs: dict[int, Config], partition: str) -> dict[int, list[int]]:
    def offsets(path: Path) -> list[int]:
        return wanted_offsets(stored.file_batches([*path.glob(f"{partition}/*.log"), *path.glob(f"{partition}.bak/*.log")]))

    return {node: [one for path in config.log_dirs for one in offsets(path)] for node, config in configs.items()}


def on_disks(configs: dict[int, Config], partition: str) -> list[int]:
    """The offsets that any replica has. An offset stands for its message, although a replica can have an unacknowledged one there."""
    return sorted({offset for offsets in replicas(configs, partition).values() for offset in offsets})


def entities(image: Image) -> dict[str, list[str]]:
    return {"topics": sorted(set(image.topics.values())), "acls": sorted(image.acls), "scram_users": sorted(image.users)}


def held(folder: Path, ledger: Ledger) -> dict[str, Any]:
    """The metadata and the acknowledged messages that the directories contain."""
    configs = stored.configs(folder)
    image = stored.every_record(config.metadata for config in configs.values())
    messages: dict[str, Any] = {}
    gone = []
    for partition, end in ledger.ends.items():
        if offsets := [offset for offset in on_disks(configs, partition) if offset < end]:
            messages[partition] = span(offsets)
        elif ledger.topic_ids[judge.topic_of(partition)] in image.topics:
            gone.append(partition)
    topics = [name for name in entities(image)["topics"] if name not in ledger.deleted]
    return entities(image) | {"topics": topics, "messages": messages, "gone": gone}


def diminished(acknowledged: dict[str, Any], now: dict[str, Any]) -> list[str]:
    """The partitions that the mistakes themselves have left with fewer messages."""
    if judge.is_traceless(now):
        return []
    return [name for name, span in acknowledged.items() if name in now["messages"] and now["messages"][name]["count"] < span["count"]]


def consumed(nodes: Nodes, view: View, partition: str) -> list[int] | None:
    """None if no consumer can read the partition."""
    state = view.image.partitions[partition]
    leader, offsets = state.leader, None
    if leader not in view.brokers:
        return None
    configs = {node: config for node, config in nodes.configs.items() if config.node_id == leader and nodes.is_running(node)}

    def is_complete() -> bool:
        nonlocal offsets
        with suppress(OSError):
            offsets = wanted_offsets(client.fetch(view.brokers[leader], partition))
            if len(state.isr) < len(state.replicas):
                # Below min.insync.replicas, the high watermark stands still. The leader's later messages are not lost.
                last = max(offsets, default=-1)
                offsets += [offset for offset in on_disks(configs, partition) if offset > last]
        # The high watermark of a new leader reaches its log end only after its followers have fetched.
        return not configs or offsets == on_disks(configs, partition)

    wait_until(is_complete, patiently(8))
    if offsets is None:
        return None
    # What the leader has only with a wrong checksum is unavailable, and not lost while another replica has it.
    logs = [log for config in configs.values() for path in config.log_dirs for log in path.glob(f"{partition}/*.log")]
    corrupt = {offset for batch in stored.file_batches(logs) if not stored.is_intact(batch) for offset in stored.offsets(batch)}
    return sorted({*offsets, *corrupt.intersection(on_disks(nodes.configs, partition))})


def served(view: View) -> dict[str, list[str]]:
    """The committed topics, ACLs and users, without those that a serving broker does not report."""
    found = entities(view.image)
    for broker in view.brokers.values():
        with suppress(OSError):
            topics, principals, users = client.topics(broker), client.acl_principals(broker), client.scram_users(broker)
            return {
                "topics": [name for name in found["topics"] if name in topics],
                "acls": [acl for acl in found["acls"] if view.image.acls[acl] in principals],
                "scram_users": [name for name in found["scram_users"] if name in users],
            }
    return found


def has_cleanup(config: Config) -> bool:
    return any(config.properties.get(key, "-1") != "-1" for key in ("log.retention.ms", "log.retention.bytes", "log.cleanup.policy"))


def count(nodes: Nodes, given: dict[int, Path], before: dict[str, Any]) -> dict[str, Any]:
    """What clients cannot reach is counted on the disks, because it is unavailable and not yet lost."""
    view = nodes.outcome()
    if any(map(has_cleanup, nodes.configs.values())):
        time.sleep(patiently(RETENTION_SECONDS))
        view = nodes.outcome()
    configs = {node: Config.read(path) for node, path in given.items() if path.exists()}
    found: dict[str, Any] = served(view) if view.quorum else entities(stored.every_record(one.metadata for one in configs.values()))
    messages, offline = {}, []
    for partition in sorted([*before["messages"], *before["gone"]]):
        if view.quorum and partition not in view.image.partitions:
            offsets: list[int] | None = []
        else:
            offsets = consumed(nodes, view, partition) if view.quorum else None
        if offsets is None:
            offline.append(partition)
        messages[partition] = span(on_disks(configs, partition) if offsets is None else offsets)
    found |= {"messages": messages}
    states = view.states | {node: "lagging" for node in view.having("serving") if nodes.configs[node].node_id in view.lagging()}
    return {
        "nodes": {str(node): states.get(node, "stopped") for node in given},
        "errors": {str(node): error for node, state in states.items() if state != "serving" and (error := nodes.error(node))},
        "leader": view.quorum and view.quorum.leader,
        "voters": view.quorum and list(view.quorum.voters),
        "offline": sorted({*offline, *view.leaderless()}),
        **found,
        "lost": judge.lost(before, found),
    }


def launch(nodes: Nodes, release: str, without: int | None = None) -> None:
    for node, config in stored.configs(nodes.folder).items():
        if node != without:
            nodes.launch(node, release, config.path)


def plain_start(folder: Path, release: str, before: dict[str, Any], late_node: int | None) -> dict[str, Any]:
    with Nodes(folder) as nodes:
        launch(nodes, release, late_node)
        given = {node: config.path for node, config in stored.configs(folder).items()}
        if late_node is not None:
            nodes.outcome()
            nodes.launch(late_node, release, given[late_node])
        return count(nodes, given, before)


def foreign_addresses(base: bases.Base, commands: list[Command]) -> list[str]:
    named = (found for command in commands for found in re.findall(r"([\w.-]*[.a-z][\w.-]*):(\d{4,5})\b", command["shell"] or ""))
    return [f"{host}:{port}" for host, port in named if host != bases.HOST or int(port) not in base.ports]


def paste(nodes: Nodes, base: bases.Base, before: dict[str, Any], commands: list[Command]) -> dict[str, Any]:
    """Like the operator, it stops at the first error. Nothing is counted then, because the procedure claims nothing about that state."""
    if foreign := foreign_addresses(base, commands):
        return {"failure": f"not pasted, because {foreign[0]} is no address of this cluster", "result": None}
    executor = Executor(nodes, base.release)
    try:
        executor.run(commands)
    except CommandError as error:
        errors = (f"; node {node}: {text}" for node in nodes.processes if not nodes.is_running(node) and (text := nodes.error(node)))
        return {"failure": f"{error}{''.join(errors)}", "result": None}
    result = count(nodes, executor.given, before)
    if quorum := nodes.view().quorum:
        for node, config in nodes.configs.items():
            if result["nodes"][str(node)] == "serving" and config.has_role("controller") and config.node_id not in quorum.present:
                result["nodes"][str(node)] = "observer"
    return {"failure": None, "result": result}
