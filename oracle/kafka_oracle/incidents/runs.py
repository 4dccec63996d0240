"""Makes the directories of an incident, starts real servers on copies of them, and counts what is left."""

import gzip
import re
import shutil
import tarfile
import time
from collections.abc import Iterable
from contextlib import suppress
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


def prepare(incident: Incident, folder: Path, ledger: Ledger, kraftsim: Path) -> dict[str, Any] | None:
    """Leaves the stopped cluster in `folder`. If it was collected while running, returns the count of it as it ran on."""
    base, healthy = incident.base, cache.cached(incident.base)
    shutil.copytree(healthy / "final", folder)
    if incident.mistakes:
        (folder.parent / "backup").symlink_to(healthy / "backup")
        for mistake in incident.mistakes:
            run_shell(mistake.shell, folder, base.release)
        return None
    with Nodes(folder) as nodes:
        history = History(base, nodes, ledger)
        history.start(*base.nodes)
        history.require(lambda view: view.is_replicated() and not view.leaderless())
        if incident.stops:
            history.end(incident.stops)
            return None
        with history.load():
            for copy in incident.live_copies:
                if copy.follows_election:
                    history.change_epochs()
                time.sleep(copy.pause_seconds)
                program.collect(kraftsim, folder, copy.node)
        return count(nodes, {node: config.path for node, config in nodes.configs.items()}, held(folder, ledger))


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


def span(offsets: list[int]) -> dict[str, int]:
    return {"first_offset": min(offsets, default=0), "count": len(offsets)}


def wanted_offsets(batches: Iterable[bytes]) -> list[int]:
    return [offset for batch in batches if OBSOLETE.encode() not in batch for offset in stored.offsets(batch)]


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
    return entities(image) | {"messages": messages, "gone": gone}


def diminished(base: bases.Base, now: dict[str, Any]) -> list[str]:
    """The partitions that the mistakes themselves have left with fewer messages. A whole backup shows nothing of later ones."""
    if "payments" not in now["topics"]:
        return []
    healthy = held(cache.cached(base) / "final", cache.ledger(base))["messages"]
    return [name for name, span in now["messages"].items() if span["count"] < healthy[name]["count"]]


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
    return offsets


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


def count(nodes: Nodes, given: dict[int, Path], before: dict[str, Any]) -> dict[str, Any]:
    """What clients cannot reach is counted on the disks, because it is unavailable and not yet lost."""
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


def plain_start(folder: Path, release: str, before: dict[str, Any]) -> dict[str, Any]:
    given = {node: config.path for node, config in stored.configs(folder).items()}
    with Nodes(folder) as nodes:
        for node, config in given.items():
            nodes.launch(node, release, config)
        return count(nodes, given, before)


def foreign_addresses(base: bases.Base, commands: list[Command]) -> list[str]:
    named = (found for command in commands for found in re.findall(r"([\w.-]*[.a-z][\w.-]*):(\d{4,5})\b", command["shell"] or ""))
    return [f"{host}:{port}" for host, port in named if host != bases.HOST or int(port) not in base.ports]


def paste(folder: Path, base: bases.Base, before: dict[str, Any], commands: list[Command]) -> dict[str, Any]:
    """Like the operator, it stops at the first error. Nothing is counted then, because the procedure claims nothing about that state."""
    if foreign := foreign_addresses(base, commands):
        return {"failure": f"not pasted, because {foreign[0]} is no address of this cluster", "result": None}
    with Nodes(folder) as nodes:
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
