"""Healthy clusters of combined nodes with a topic, messages, an ACL and a SCRAM user."""

import json
import shutil
import socket
import subprocess
import time
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from . import home
from .patience import patiently
from .servers import Servers, format_storage, write_properties

# Node N listens on these ports + N. They are fixed, because the metadata of a cached cluster contains them.
CONTROLLER_PORT, BROKER_PORT = 29310, 29320


@dataclass(frozen=True)
class Cluster:
    release: str
    size: int
    quorum: str

    @property
    def nodes(self) -> range:
        return range(1, self.size + 1)

    def properties(self, node: int) -> dict[str, str]:
        quorum = {"controller.quorum.bootstrap.servers": ",".join(map(controller_address, self.nodes))}
        if self.quorum == "static":
            quorum = {"controller.quorum.voters": ",".join(f"{n}@{controller_address(n)}" for n in self.nodes)}
        return {
            "process.roles": "broker,controller",
            "node.id": str(node),
            "log.dirs": f"data-{node}",
            "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://127.0.0.1:{BROKER_PORT + node},CONTROLLER://{controller_address(node)}",
            **quorum,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS",
            "auto.create.topics.enable": "false",
            "log.retention.ms": "-1",
            "log.cleaner.dedupe.buffer.size": "4194304",
            "log.index.size.max.bytes": "4096",
            "metadata.max.idle.interval.ms": "0",
            "metadata.log.max.record.bytes.between.snapshots": "1000",
        }

    def stopped(self) -> Path:
        """The folder of the cluster after it has run, with `content.json`. It is made once and then cached."""
        for node in self.nodes:
            for port in CONTROLLER_PORT, BROKER_PORT:
                # Fails if the port is taken, so that no client writes to another cluster.
                socket.create_server(("127.0.0.1", port + node)).close()
        folder = home.home() / "clusters" / f"{self.release}-{self.quorum}-{self.size}"
        if not (folder / "content.json").exists():
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(parents=True)
            (folder / "content.json").write_text(json.dumps(self.create(folder)))
        return folder

    def create(self, folder: Path) -> dict[str, Any]:
        voters = ",".join(f"{n}@{controller_address(n)}:ZGlyZWN0b3J5LW9mLW5v{n}A" for n in self.nodes)
        options = [] if self.quorum == "static" else ["--initial-controllers", voters]
        for node in self.nodes:
            write_properties(folder / f"{node}.properties", self.properties(node))
            format_storage(self.release, folder, f"{node}.properties", *options)
        with Servers(folder) as servers:
            for node in self.nodes:
                servers.start(node, self.release, f"{node}.properties")
            servers.settle(patiently(120))
            written = content(self.release, self.nodes, "write")
            if written is None:
                raise SystemExit(f"the healthy cluster does not serve clients; its logs are in {folder}")
            if self.size == 1:
                servers.stop(1)
            else:
                # Several nodes are killed at once, as in an outage, after a checkpoint of their high watermarks.
                time.sleep(6)
        return written


def controller_address(node: int) -> str:
    return f"127.0.0.1:{CONTROLLER_PORT + node}"


def content(release: str, nodes: Collection[int], mode: str) -> dict[str, Any] | None:
    """What clients find on these nodes; None if they get no answer."""
    bootstrap = ",".join(f"127.0.0.1:{BROKER_PORT + node}" for node in nodes)
    command = home.command(release, str(home.HERE / "driver" / "Content.java"), bootstrap, str(len(nodes)), mode)
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    return None if done.returncode else json.loads(done.stdout.splitlines()[-1])
