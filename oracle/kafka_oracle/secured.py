"""Carries out the procedure for a lost disk on three real controllers whose listener requires SASL."""

import json
import shutil
import subprocess
import tempfile
from argparse import ArgumentParser
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .patience import patiently
from .procedure import CommandError, run_shell
from .servers import Servers, format_storage, free_ports, write_properties

RELEASE = "4.4.0"
NODES = (1, 2, 3)
LOGIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="{}"'


def write_configs(folder: Path, addresses: dict[int, str]) -> None:
    for node, address in addresses.items():
        properties = {
            "process.roles": "controller",
            "node.id": str(node),
            "log.dirs": f"data-{node}",
            "listeners": f"CONTROLLER://{address}",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.bootstrap.servers": ",".join(addresses.values()),
            "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT",
            "sasl.mechanism.controller.protocol": "PLAIN",
            "sasl.enabled.mechanisms": "PLAIN",
            "listener.name.controller.plain.sasl.jaas.config": LOGIN.format("right") + ' user_admin="right";',
        }
        write_properties(folder / f"{node}.properties", properties)
    for password in ("right", "wrong"):
        # Like many such files, it names a broker, and has no newline at its end.
        settings = f"bootstrap.servers={addresses[1]}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
        (folder / f"{password}.client").write_text(f"{settings}sasl.jaas.config={LOGIN.format(password)};")


def voters(folder: Path, address: str) -> dict[int, str]:
    """The directory id of each voter."""
    tool = f"kafka-metadata-quorum.sh --bootstrap-controller {address} --command-config right.client"
    run_shell(f"{tool} describe --status >status", folder, RELEASE)
    lines = dict(line.split(":", 1) for line in (folder / "status").read_text().splitlines() if ":" in line)
    return {voter["id"]: voter["directoryId"] for voter in json.loads(lines["CurrentVoters"])}


def paste(command: dict[str, Any], folder: Path, password: str) -> None:
    run_shell(f"{command['client_settings']}={password}.client; {command['shell']}", folder, RELEASE)


def repair(kraftsim: Path, folder: Path, servers: Servers) -> dict[str, Any]:
    addresses = {node: f"127.0.0.1:{port}" for node, port in zip(NODES, free_ports(len(NODES)), strict=True)}
    write_configs(folder, addresses)
    initial = ",".join(f"{node}@{address}:{str(node) * 21}A" for node, address in addresses.items())
    for node in NODES:
        format_storage(RELEASE, folder, f"{node}.properties", "--initial-controllers", initial)
        servers.start(node, RELEASE, f"{node}.properties")
    servers.settle(patiently(60))
    result: dict[str, Any] = {"release": RELEASE, "before": voters(folder, addresses[1])}
    for node in reversed(NODES):
        servers.stop(node)
    shutil.rmtree(folder / "data-3")
    (folder / "data-3").mkdir()
    configs = [f"--config={node}.properties" for node in NODES]
    diagnose = [str(kraftsim.resolve()), "diagnose", *configs, "--on", RELEASE, "--assume", "stopped", "--seeds", "2", "--json"]
    commands = json.loads(subprocess.run(diagnose, cwd=folder, capture_output=True, check=False).stdout)["procedures"][0]["commands"]
    for command in commands:
        if command["action"] == "start":
            servers.start(command["node"], RELEASE, f"{command['node']}.properties")
        elif command["action"] == "wait":
            servers.settle(patiently(60))
        elif command["action"] == "admin":
            if "with_wrong_password" not in result:
                try:
                    paste(command, folder, "wrong")
                except CommandError:
                    result["with_wrong_password"] = voters(folder, addresses[1])
            paste(command, folder, "right")
        elif command["shell"]:
            run_shell(command["shell"], folder, RELEASE)
    return result | {
        "requests": [command["shell"] for command in commands if command["action"] == "admin"],
        "after": voters(folder, addresses[1]),
        "new_directory": (folder / "data-3/meta.properties").read_text().split("directory.id=")[1].split()[0],
    }


def record(kraftsim: Path) -> int:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-secured-") as folder, Servers(Path(folder)) as servers:
        result = repair(kraftsim, Path(folder), servers)
    print(json.dumps(result, indent=1))
    is_repaired = result["after"] == result["before"] | {3: result["new_directory"]}
    return int(not is_repaired or result.get("with_wrong_password") != result["before"])


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("secured", help="print tests/kafka-recordings/samples/secured-quorum.json")
    parser.add_argument("kraftsim", type=Path)
    parser.set_defaults(run=lambda args: record(args.kraftsim))
