"""Starts real controllers with the configurations of tests/kafka-recordings/samples/preflight.json, and records the outcome."""

import json
import re
import tempfile
import time
from pathlib import Path
from typing import Any

from . import home
from .servers import Servers, format_storage, free_ports, write_properties

FIXTURE = home.HERE.parent / "tests/kafka-recordings/samples" / "preflight.json"
ELECTION_SECONDS = 30
# A single voter catches up before the rest of its startup has had the chance to fail.
STARTUP_SECONDS = 5


def run_case(case: dict[str, Any], folder: Path) -> dict[str, Any]:
    nodes = range(1, case["nodes"] + 1)
    ports = dict(zip(nodes, free_ports(len(nodes)), strict=True))
    (folder / "jwks.json").write_text('{"keys": []}')
    jwks = (folder / "jwks.json").as_uri()

    def expand(value: str) -> str:
        return re.sub(r"<port-(\d)>", lambda found: str(ports[int(found[1])]), value).replace("<jwks>", jwks)

    for node in nodes:
        base = {
            "process.roles": "controller",
            "node.id": str(node),
            "log.dirs": f"data-{node}",
            "controller.listener.names": "CONTROLLER",
            "listeners": f"CONTROLLER://127.0.0.1:{ports[node]}",
            "controller.quorum.voters": ",".join(f"{n}@127.0.0.1:{ports[n]}" for n in nodes),
        }
        config = folder / f"{node}.properties"
        # Formatting refuses some of the properties under test, so they are added afterwards.
        write_properties(config, base)
        scram = ["--add-scram", case["scram"]] if "scram" in case else []
        format_storage(case["release"], folder, config.name, *scram)
        extra = case["config"] | case.get("node_config", {}).get(str(node), {})
        write_properties(config, base | {key: expand(value) for key, value in extra.items()})
    with Servers(folder, flags=(f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={jwks}",)) as servers:
        for node in nodes:
            servers.start(node, case["release"], f"{node}.properties")
        if "caught-up" in servers.settle(ELECTION_SECONDS).values():
            time.sleep(STARTUP_SECONDS)
        logs = "".join(map(servers.log, nodes))
        errors = re.findall(r"\.([A-Z]\w+Exception)\b", logs) + re.findall(r"Unexpected error ([A-Z_]+)", logs)
        return {"states": list(servers.states().values()), "errors": sorted(set(errors))}


def record(only: list[str]) -> int:
    cases = json.loads(FIXTURE.read_text())
    if unknown := set(only) - {case["id"] for case in cases}:
        raise SystemExit(f"{FIXTURE} has no case {', '.join(sorted(unknown))}")
    for case in cases:
        if only and case["id"] not in only:
            continue
        with tempfile.TemporaryDirectory(prefix="kafka-oracle-preflight-") as folder:
            case["kafka"] = run_case(case, Path(folder))
        print(case["id"], case["kafka"], flush=True)
        FIXTURE.write_text(json.dumps(cases, indent=1) + "\n")
    return 0
