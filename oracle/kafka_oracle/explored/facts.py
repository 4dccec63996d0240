"""What a metadata directory holds, written like the conditions of a scenario. It reads the real and the simulated directories."""

from collections.abc import Iterator
from pathlib import Path

from .. import batch, stored
from ..unusual.schema import Json
from .requests import MECHANISMS, OPERATIONS, PATTERNS, PERMISSIONS, RESOURCES, TOPIC_RESOURCE, schema

KRAFT_VERSION_KEY = b"\0\0\0\5"
RECORDS = (
    "FeatureLevel Topic Partition RemoveTopic Config ClientQuota AccessControlEntry RemoveAccessControlEntry "
    "UserScramCredential RemoveUserScramCredential"
).split()


def records(folder: Path) -> Iterator[tuple[str, Json]]:
    """Those of the latest snapshot, and of the log after it."""
    names = {schema(f"{name}Record").api_key: name for name in RECORDS}
    checkpoints = sorted(folder.glob("0*.checkpoint"))[-1:]
    start = int(checkpoints[0].name[:20]) if checkpoints else 0
    # The bootstrap records of a zero checkpoint count only once a leader has appended them.
    snapshot = [data for data in stored.file_batches(checkpoints) if start or batch.is_control(data)]
    for data in snapshot + [data for data in stored.file_batches(folder.glob("*.log")) if stored.offsets(data)[0] >= start]:
        for key, value in stored.keys_and_values(data):
            if key == KRAFT_VERSION_KEY:
                yield "FeatureLevel", {"Name": "kraft.version", "FeatureLevel": int.from_bytes(value[2:4])}
            elif not batch.is_control(data):
                record = stored.Reader(value)
                _, kind, version = (record.unsigned_varint() for _ in range(3))
                if kind in names:
                    definition = schema(f"{names[kind]}Record")
                    yield names[kind], definition.read(record, definition.root, version)


def facts(folder: Path) -> set[str]:
    found: dict[tuple[object, ...], str | None] = {}
    topics: dict[int, str] = {}
    partitions: dict[int, int] = {}
    for kind, record in records(folder):
        name = record.get("Name", "")
        match kind:
            case "FeatureLevel":
                found["feature", name] = f"feature {name}={record['FeatureLevel']}" if record["FeatureLevel"] else None
            case "Topic":
                topics[record["TopicId"]] = name
            case "Partition":
                partitions[record["TopicId"]] = max(partitions.get(record["TopicId"], 0), record["PartitionId"] + 1)
            case "RemoveTopic":
                resource = f"topic {topics.pop(record['TopicId'])}"
                found = {key: fact for key, fact in found.items() if key[0] != resource}
            case "Config":
                owner = "topic" if record["ResourceType"] == TOPIC_RESOURCE else "broker"
                resource = f"{owner} {record['ResourceName']}" if record["ResourceName"] else "cluster"
                found[resource, name] = None if record["Value"] is None else f"config {resource} {name}={record['Value']}"
            case "ClientQuota":
                entity = " ".join(sorted(f"{part['EntityType']} {part['EntityName'] or '<default>'}" for part in record["Entity"]))
                found["quota", entity, record["Key"]] = None if record["Remove"] else f"quota {entity} {record['Key']}={record['Value']}"
            case "AccessControlEntry":
                access = f"{PERMISSIONS[record['PermissionType']]} {record['Principal']} {OPERATIONS[record['Operation']]}"
                pattern = record["ResourceName"] + " prefixed" * (PATTERNS[record["PatternType"]] == "prefixed")
                found["acl", record["Id"]] = f"acl {access} {RESOURCES[record['ResourceType']]} {pattern} host {record['Host']}"
            case "RemoveAccessControlEntry":
                found["acl", record["Id"]] = None
            case "UserScramCredential":
                mechanism = record["Mechanism"]
                found["user", name, mechanism] = f"scram-user {name} {MECHANISMS[mechanism]} iterations {record['Iterations']}"
            case "RemoveUserScramCredential":
                found["user", name, record["Mechanism"]] = None
    return {*filter(None, found.values()), *(f"topic {name} partitions {partitions.get(topic, 0)}" for topic, name in topics.items())}
