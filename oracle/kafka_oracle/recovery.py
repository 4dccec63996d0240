"""Carries out the recovery procedures of `kraftsim diagnose` on real Kafka, and records what clients find afterwards."""

import json
import os
import shlex
import shutil
import subprocess
import tarfile
import tempfile
import time
from pathlib import Path
from typing import Any

from . import home
from .combined import BROKER_PORT, Cluster, content, controller_address
from .mistakes import MISTAKES, Mistake
from .patience import patiently
from .servers import CLUSTER_ID, Servers, write_properties

RECORDINGS = home.HERE.parent / "tests" / "recoveries"
TOOLS = {
    "kafka-storage.sh": "kafka.tools.StorageTool",
    "kafka-features.sh": "org.apache.kafka.tools.FeatureCommand",
    "kafka-leader-election.sh": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-metadata-quorum.sh": "org.apache.kafka.tools.MetadataQuorumCommand",
}


class RecoveryError(Exception):
    """The procedure was not proposed, or could not be carried out."""


def run_shell(line: str, folder: Path, release: str) -> None:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-bin-") as tools:
        for name, main_class in TOOLS.items():
            script = Path(tools, name)
            script.write_text(f'#!/bin/sh\nexec {shlex.join(home.command(release, main_class))} "$@"\n')
            script.chmod(0o700)
        env = os.environ | {"PATH": f"{tools}:{os.environ['PATH']}", "CLUSTER_ID": CLUSTER_ID}
        env["BOOTSTRAP_SERVER"] = f"127.0.0.1:{BROKER_PORT + 1}"
        done = subprocess.run(["sh", "-c", line], cwd=folder, env=env, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RecoveryError(f"`{line}` exited with {done.returncode}: {(done.stdout + done.stderr)[:1000]}")


def proposed(kraftsim: Path, folder: Path, release: str, kind: str) -> dict[str, Any]:
    configs = [f"--config={config.name}" for config in sorted(folder.glob("*.properties"))]
    command = [str(kraftsim.resolve()), "diagnose", *configs, "--on", release, "--json", "--verbose"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 1:
        raise RecoveryError(f"diagnose exited with {done.returncode}: {done.stderr}")
    procedures: list[dict[str, Any]] = json.loads(done.stdout)["ways_out"]
    for procedure in procedures:
        if procedure["kind"] == kind:
            return procedure
    raise RecoveryError(f"diagnose proposes {[procedure['kind'] for procedure in procedures]}, but not {kind}")


def carry_out(command: dict[str, Any], servers: Servers, cluster: Cluster) -> None:
    action, node = command["action"], command["node"]
    # A command names a node by its id in the broken configuration, which need not be the number of its file.
    node = 1 if node is not None and cluster.size == 1 else node
    host = servers.folder
    if node is not None and not (host / f"{node}.properties").exists():
        # A replacement host has the paths of the surviving node, so it needs its own folder.
        host /= f"host-{node}"
    config = host / f"{node}.properties"
    if command["shell"]:
        run_shell(command["shell"], host, command["release"] or cluster.release)
    elif action == "stop":
        for running in [running for running in servers.processes if node in (None, running)]:
            servers.stop(running)
    elif action == "start":
        servers.start(node, command["release"], config.name, host)
    elif action == "wait":
        servers.settle(patiently(120))
        time.sleep(20 if "fenced" in command["text"] else 5)  # for broker sessions, registrations and checkpoints
    elif action == "edit" and host != servers.folder:
        # The configuration of a replacement host is described in words.
        properties = cluster.properties(node) | {"log.dirs": "data-1"}
        if "process.roles=controller" in command["text"]:
            properties |= {"process.roles": "controller", "listeners": f"CONTROLLER://{controller_address(node)}"}
        host.mkdir(exist_ok=True)
        write_properties(config, properties)
    elif action == "transfer":
        for archive in servers.folder.glob("*.tar"):
            if host != servers.folder:
                shutil.copy(archive, host)
    else:
        raise RecoveryError(f"no command for: {command['text']}")


def archived(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    return None if entry.name.endswith(("index", ".lock")) else entry


def recover(mistake: Mistake, kraftsim: Path, work: Path) -> dict[str, Any]:
    """Leaves the broken directories in work/input.tar.gz, and the cluster with its logs in work/cluster."""
    cluster, folder = mistake.cluster, work / "cluster"
    healthy, release = cluster.stopped(), mistake.release or cluster.release
    shutil.copytree(healthy, folder, ignore=shutil.ignore_patterns("*.out", "content.json"))
    run_shell(mistake.shell, folder, cluster.release)
    with tarfile.open(work / "input.tar.gz", "w:gz") as archive:
        for path in sorted(folder.iterdir()):
            archive.add(path, path.name, filter=archived)
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    procedure = proposed(kraftsim, folder, release, mistake.kind)
    with Servers(folder) as servers:
        for command in procedure["commands"]:
            carry_out(command, servers, cluster)
        running = [node for node, state in servers.states().items() if state != "exited"]
        after = content(cluster.release, running, "read") if running else None
        states = servers.states()
    return {
        "mistake": mistake.shell,
        "release": release,
        "now": now,
        "procedure": {key: procedure[key] for key in ("kind", "do", "lossless", "commands")},
        "before": json.loads((healthy / "content.json").read_text()),
        "after": after,
        "nodes": states,
    }


def is_as_claimed(result: dict[str, Any]) -> bool:
    before, after, nodes = result["before"], result["after"], result["nodes"]
    if not after or set(nodes.values()) != {"caught-up"} or after["brokers"] != list(nodes):
        return False
    is_intact = all(after[key] == before[key] for key in before if key != "brokers")
    return is_intact == bool(result["procedure"]["lossless"])


def record(kraftsim: Path, names: list[str]) -> int:
    if unknown := set(names) - set(MISTAKES):
        raise SystemExit(f"unknown: {', '.join(sorted(unknown))}; choose from {', '.join(MISTAKES)}")
    failed = False
    for name in names or MISTAKES:
        work = Path(tempfile.mkdtemp(prefix=f"kafka-oracle-{name}-"))
        try:
            result = recover(MISTAKES[name], kraftsim, work)
            (RECORDINGS / name).mkdir(parents=True, exist_ok=True)
            (RECORDINGS / name / "result.json").write_text(json.dumps(result, indent=1) + "\n")
            shutil.copy(work / "input.tar.gz", RECORDINGS / name)
            if not is_as_claimed(result):
                raise RecoveryError(f"not as claimed: nodes {result['nodes']}, content {result['after']}")
        except RecoveryError as error:
            failed = True
            print(f"{name}: FAILED: {error}; see {work}", flush=True)
        else:
            print(f"{name}: as claimed: {result['after']}", flush=True)
            shutil.rmtree(work)
    return int(failed)
