"""Carries out the recovery procedures of `kraftsim diagnose` on real Kafka, and records what clients find afterwards."""

import json
import shutil
import subprocess
import tarfile
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Any

from . import home
from .combined import Cluster, content, controller_address
from .mistakes import MISTAKES, Mistake
from .nodes import Nodes
from .procedure import CommandError, Executor, run_shell

RECORDINGS = home.HERE.parent / "tests/kafka-recordings/recoveries"


class RecoveryError(Exception):
    """The procedure was not proposed, or its result is not as claimed."""


def proposed(kraftsim: Path, folder: Path, release: str, kind: str) -> dict[str, Any]:
    configs = [f"--config={config.name}" for config in sorted(folder.glob("*.properties"))]
    command = [str(kraftsim.resolve()), "diagnose", *configs, "--on", release, "--assume", "stopped", "--json", "--verbose"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode != 1:
        raise RecoveryError(f"diagnose exited with {done.returncode}: {done.stderr}")
    procedures: list[dict[str, Any]] = json.loads(done.stdout)["procedures"]
    for procedure in procedures:
        if procedure["kind"] == kind:
            return procedure
    raise RecoveryError(f"diagnose proposes {[procedure['kind'] for procedure in procedures]}, but not {kind}")


def new_host(cluster: Cluster, node: int, is_controller_only: bool) -> dict[str, str]:
    """A replacement host has the paths of the surviving node."""
    controller = {"process.roles": "controller", "listeners": f"CONTROLLER://{controller_address(node)}"}
    return cluster.properties(node) | {"log.dirs": "data-1"} | (controller if is_controller_only else {})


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
    with Nodes(folder) as servers:
        Executor(servers, cluster.release, partial(new_host, cluster)).run(procedure["commands"])
        servers.outcome()
        # A node has the ports of the number of its file, which need not be the id in its broken configuration.
        states = {int(servers.configs[node].path.stem): state for node, state in servers.states().items()}
        running = [node for node, state in states.items() if state != "exited"]
        after = content(cluster.release, running, "read") if running else None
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
        except (RecoveryError, CommandError) as error:
            failed = True
            print(f"{name}: FAILED: {error}; see {work}", flush=True)
        else:
            print(f"{name}: as claimed: {result['after']}", flush=True)
            shutil.rmtree(work)
    return int(failed)
