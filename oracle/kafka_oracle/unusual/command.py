"""Sends the requests to one real controller on loopback, and writes its responses."""

import gzip
import json
import socket
import struct
import tempfile
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from pathlib import Path

from ..patience import TooSlowError, patiently
from ..reproduce.finding import fetched
from ..servers import CLUSTER_ID, Servers, free_ports, wait_until, write_properties
from . import usual, variants
from .schema import Json, Schema

RELEASE = "4.4.0"
# Nothing may happen between two requests.
SETTINGS = {"metadata.max.idle.interval.ms": "0", "broker.session.timeout.ms": "2000000000", "auto.leader.rebalance.enable": "false"}
ERROR_AT, BROKER_EPOCH_AT = 9, 11
NOT_CONTROLLER = (41).to_bytes(2)
# A real controller exits on these.
FATAL = [f"{api}: Listeners.Name = ''" for api in ("AddRaftVoter", "UpdateRaftVoter", "BrokerRegistration")]


def exchange(port: int, name: str, request: bytes) -> bytes | None:
    """The response without its size; None if the controller closes the connection."""
    with socket.create_connection(("127.0.0.1", port), timeout=patiently(30)) as connection, connection.makefile("rb") as stream:
        try:
            connection.sendall(struct.pack(">i", len(request)) + request)
            size = stream.read(4)
            return stream.read(int.from_bytes(size)) if size else None
        except ConnectionError:
            return None
        except TimeoutError:
            raise TooSlowError(f"the response to `{name}`", patiently(30)) from None


def ask_all(port: int, lines: list[Json]) -> None:
    probe = Schema(RELEASE, "UnregisterBrokerRequest").request({"BrokerId": 99}, 0)

    def is_active() -> bool:
        return (exchange(port, "a probe", probe) or b"")[ERROR_AT:BROKER_EPOCH_AT] != NOT_CONTROLLER

    def ask(name: str, request: bytes) -> bytes:
        response = exchange(port, name, request)
        lines.append({"name": name, "request": request.hex(), "response": None if response is None else response.hex()})
        lines[-1]["resigns"] = not is_active()
        if lines[-1]["resigns"] and not wait_until(is_active, patiently(30)):
            raise TooSlowError(f"an active controller after `{name}`", patiently(30))
        return response or b""

    def prepare(api: str, value: Json) -> bytes:
        schema = Schema(RELEASE, f"{api}Request")
        return ask(f"{api}: setup", schema.request(value, schema.versions[-1]))

    registered = prepare("BrokerRegistration", usual.REGISTRATION | {"BrokerId": usual.BROKER, "LogDirs": [usual.DIRECTORY]})
    requests = usual.requests(struct.unpack_from(">q", registered, BROKER_EPOCH_AT)[0])
    prepare("BrokerHeartbeat", requests["BrokerHeartbeat"])
    prepare("CreateTopics", usual.TIMEOUT | {"Topics": [usual.new_topic(usual.TOPIC)]})
    for name, request in variants.every(RELEASE, requests):
        if name not in FATAL:
            ask(name, request)


def record(args: Namespace) -> int:
    with tempfile.TemporaryDirectory(prefix="kafka-oracle-unusual-") as scratch, Servers(Path(scratch)) as servers:
        [port] = free_ports(1)
        (servers.folder / "data").mkdir()
        write_properties(servers.folder / "data" / "meta.properties", {"version": "1", "cluster.id": CLUSTER_ID, "node.id": "1"})
        node = {"process.roles": "controller", "node.id": "1", "controller.listener.names": "CONTROLLER", "log.dirs": "data"}
        places = {"listeners": f"CONTROLLER://127.0.0.1:{port}", "controller.quorum.voters": f"1@127.0.0.1:{port}"}
        write_properties(servers.folder / "server.properties", node | places | SETTINGS)
        servers.start(1, fetched(RELEASE), "server.properties")
        if not wait_until(lambda: servers.state(1) == "exited" or "Replayed RegisterControllerRecord" in servers.log(1), patiently(60)):
            raise TooSlowError("the controller to start", patiently(60))
        if servers.state(1) == "exited":
            raise SystemExit(f"the controller exited at its start:\n{servers.log(1)[-2000:]}")
        lines: list[Json] = []
        try:
            ask_all(port, lines)
        except ConnectionRefusedError:
            last = [line["name"] for line in lines[-3:]]
            raise SystemExit(f"the controller exited after one of {last}:\n{servers.log(1)[-2000:]}") from None
    head = {"release": RELEASE, "cluster_id": CLUSTER_ID, "properties": SETTINGS}
    args.out.write_bytes(gzip.compress("".join(json.dumps(line) + "\n" for line in (head, *lines)).encode(), mtime=0))
    print(f"{len(lines)} requests, of which {sum(line['response'] is None for line in lines)} close their connection")
    return 0


def register(add_parser: Callable[..., ArgumentParser]) -> None:
    parser = add_parser("unusual-requests", help=f"record how a controller of {RELEASE} responds to unusual requests")
    parser.add_argument("out", type=Path, help="such as tests/kafka-recordings/samples/unusual-requests.jsonl.gz")
    parser.set_defaults(run=record)
