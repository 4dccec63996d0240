"""Sends the requests of a scenario to a real controller."""

import re
import shlex
from collections.abc import Iterator
from functools import cache

from .. import client
from ..unusual.schema import Json, Schema
from ..unusual.usual import TIMEOUT, of_log

SCHEMAS = "4.4.0"
# The words of a scenario, at the index that is their code in Kafka.
RESOURCES = "unknown any topic group cluster transactional-id delegation-token user".split()
PATTERNS = "unknown any match literal prefixed".split()
PERMISSIONS = "unknown any deny allow".split()
OPERATIONS = (
    "unknown any all read write create delete alter describe cluster-action describe-configs alter-configs idempotent-write "
    "create-tokens describe-tokens two-phase-commit"
).split()
MECHANISMS = "unknown SCRAM-SHA-256 SCRAM-SHA-512".split()
CHANGES = "set delete append subtract".split()
TOPIC_RESOURCE, BROKER_RESOURCE = 2, 4
ERRORS = {
    -1: "UNKNOWN_SERVER_ERROR",
    0: "NONE",
    3: "UNKNOWN_TOPIC_OR_PARTITION",
    6: "NOT_LEADER_OR_FOLLOWER",
    7: "REQUEST_TIMED_OUT",
    17: "INVALID_TOPIC_EXCEPTION",
    35: "UNSUPPORTED_VERSION",
    36: "TOPIC_ALREADY_EXISTS",
    37: "INVALID_PARTITIONS",
    38: "INVALID_REPLICATION_FACTOR",
    39: "INVALID_REPLICA_ASSIGNMENT",
    40: "INVALID_CONFIG",
    41: "NOT_CONTROLLER",
    42: "INVALID_REQUEST",
    44: "POLICY_VIOLATION",
    91: "RESOURCE_NOT_FOUND",
    93: "UNACCEPTABLE_CREDENTIAL",
    95: "INVALID_UPDATE_VERSION",
    126: "DUPLICATE_VOTER",
    127: "VOTER_NOT_FOUND",
}


@cache
def schema(name: str) -> Schema:
    return Schema(SCHEMAS, name)


def error_codes(response: Json) -> Iterator[int]:
    yield response.get("ErrorCode", 0)
    for elements in response.values():
        for element in elements if isinstance(elements, list) else []:
            if isinstance(element, dict):
                yield from error_codes(element)


def exchange(controller: client.Address, api: str, version: int, value: Json) -> Json:
    request, response = schema(f"{api}Request"), schema(f"{api}Response")
    data = client.request(controller, request.api_key, version, request.struct(request.root, TIMEOUT | value, version), is_flexible=True)
    return response.read(data, response.root, version)


def send(controller: client.Address, api: str, value: Json) -> str:
    """Returns the first error code of the response. Every release has the first flexible version of these APIs."""
    code = next(filter(None, error_codes(exchange(controller, api, schema(f"{api}Request").flexible[0], value))), 0)
    return ERRORS.get(code, f"error {code}")


def voter_directories(leader: client.Address) -> dict[int, int]:
    voters = exchange(leader, "DescribeQuorum", 2, of_log())["Topics"][0]["Partitions"][0]["CurrentVoters"]
    return {voter["ReplicaId"]: voter["ReplicaDirectoryId"] for voter in voters}


def metadata_request(command: str) -> tuple[str, Json] | None:
    """The API and the request, or None for another kind of command."""
    verb, *words = shlex.split(command)
    after = dict(zip(words, words[1:], strict=False))
    dry_run = dict.fromkeys(("ValidateOnly", "validateOnly"), "dry-run" in words)
    replicas = [list(map(int, brokers.split())) for brokers in re.findall(r" on((?: \d+)+)", command)]
    assignments = [{"PartitionIndex": index, "BrokerIds": brokers} for index, brokers in enumerate(replicas)]
    match verb:
        case "create-topic":
            configs = [{"Name": words[at + 1], "Value": words[at + 2]} for at, word in enumerate(words) if word == "config"]
            sizes = {"NumPartitions": int(after.get("partitions", -1)), "ReplicationFactor": int(after.get("replication-factor", -1))}
            return "CreateTopics", {"Topics": [{"Name": words[0], "Assignments": assignments, "Configs": configs, **sizes}], **dry_run}
        case "create-partitions":
            topic = {"Name": words[0], "Count": int(words[1]), "Assignments": assignments or None}
            return "CreatePartitions", {"Topics": [topic], **dry_run}
        case "delete-topic":
            return "DeleteTopics", {"TopicNames": words}
        case "alter-config":
            return "IncrementalAlterConfigs", {"Resources": [config_changes(words)], **dry_run}
        case "create-acl":
            acl = {
                "PermissionType": PERMISSIONS.index(words[0]),
                "Principal": words[1],
                "Operation": OPERATIONS.index(words[2]),
                "ResourceType": RESOURCES.index(words[3]),
                "ResourceName": words[4],
                "ResourcePatternType": PATTERNS.index("prefixed" if "prefixed" in words else "literal"),
                "Host": after.get("host", "*"),
            }
            return "CreateAcls", {"Creations": [acl]}
        case "delete-acls":
            acl = {
                "PermissionType": PERMISSIONS.index(next((word for word in words if word in PERMISSIONS), "any")),
                "PrincipalFilter": after.get("principal"),
                "Operation": OPERATIONS.index(after.get("operation", "any")),
                "ResourceTypeFilter": RESOURCES.index(after.get("resource", "any")),
                "ResourceNameFilter": after.get("name"),
                "PatternTypeFilter": PATTERNS.index(next((word for word in words if word in PATTERNS), "any")),
                "HostFilter": after.get("host"),
            }
            return "DeleteAcls", {"Filters": [acl]}
        case "set-quota" | "delete-quota":
            kinds = [kind for kind in ("client-id", "ip", "user") if kind in words or f"default-{kind}" in words]
            entity = [{"EntityType": kind, "EntityName": after.get(kind)} for kind in kinds]
            change = {"Value": float(words[1])} if verb == "set-quota" else {"Remove": True}
            return "AlterClientQuotas", {"Entries": [{"Entity": entity, "Ops": [{"Key": words[0], **change}]}], **dry_run}
        case "set-credential" | "delete-credential":
            secret = {"Iterations": int(after.get("iterations", 4096)), "Salt": b"salt", "SaltedPassword": bytes(32)}
            credential = {"Name": words[0], "Mechanism": MECHANISMS.index(words[1]), **secret}
            return "AlterUserScramCredentials", {"Upsertions" if verb == "set-credential" else "Deletions": [credential]}
        case "unregister-controller":
            return "UnregisterController", {"ControllerId": int(words[0])}
    return None


def config_changes(words: list[str]) -> Json:
    rest = iter(word for word in words if word != "dry-run")
    kind = next(rest)
    name = "" if kind == "cluster" else next(rest)
    changes = [
        {"ConfigOperation": CHANGES.index(verb), "Name": next(rest), "Value": None if verb == "delete" else next(rest)} for verb in rest
    ]
    return {"ResourceType": TOPIC_RESOURCE if kind == "topic" else BROKER_RESOURCE, "ResourceName": name, "Configs": changes}
