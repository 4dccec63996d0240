"""One ordinary request of each API that a live node serves, for a sole voter in epoch 1 with one broker and one topic."""

from ..servers import CLUSTER_ID
from .schema import Json

BROKER, TOPIC, METADATA_TOPIC = 11, "orders", "__cluster_metadata"
DIRECTORY = 0x1234 << 100
LISTENER = {"Name": "CONTROLLER", "Host": "127.0.0.1", "Port": 1}
FEATURE = {"Name": "metadata.version", "MinSupportedVersion": 1, "MaxSupportedVersion": 100}
REGISTRATION = {"ClusterId": CLUSTER_ID, "IncarnationId": 5, "Listeners": [LISTENER], "Features": [FEATURE], "Rack": None}
ENVELOPE = {"RequestPrincipal": b"\0\0\5User\2a\0\0", "ClientHostAddress": b"\x7f\0\0\1"}
TIMEOUT = {"TimeoutMs": 60_000, "timeoutMs": 60_000}
# The state must stay the same as far as possible, so that one difference does not cause others.
DRY = TIMEOUT | {"ValidateOnly": True, "validateOnly": True}


def of_log(**partition: object) -> Json:
    names = dict.fromkeys(("Topic", "TopicName", "Name"), METADATA_TOPIC)
    return {"ClusterId": CLUSTER_ID, "Topics": [names | {"TopicId": 1, "Partitions": [partition]}]}


def new_topic(name: str) -> Json:
    return {"Name": name, "NumPartitions": 1, "ReplicationFactor": 1, "Configs": [{"Name": "retention.ms", "Value": "1000"}]}


def raft_requests() -> dict[str, Json]:
    voter = {"ClusterId": CLUSTER_ID, "VoterId": 2, "VoterDirectoryId": DIRECTORY, "Listeners": [LISTENER]}
    return {
        "Fetch": of_log(CurrentLeaderEpoch=1, LastFetchedEpoch=0) | {"MaxBytes": 1},
        "FetchSnapshot": of_log(CurrentLeaderEpoch=1, SnapshotId={"EndOffset": 1, "Epoch": 1}),
        "DescribeQuorum": of_log(),
        "Vote": of_log(ReplicaEpoch=1, ReplicaId=2),
        "BeginQuorumEpoch": of_log(LeaderId=2) | {"VoterId": 1, "LeaderEndpoints": [LISTENER]},
        "EndQuorumEpoch": of_log(LeaderId=2, PreferredCandidates=[{"CandidateId": 1}]) | {"LeaderEndpoints": [LISTENER]},
        "AddRaftVoter": voter | TIMEOUT,
        "RemoveRaftVoter": voter,
        "UpdateRaftVoter": voter | {"CurrentLeaderEpoch": 1, "KRaftVersionFeature": {"MaxSupportedVersion": 1}},
    }


def requests(broker_epoch: int) -> dict[str, Json]:
    broker = {"BrokerId": BROKER, "BrokerEpoch": broker_epoch}
    config = {"ResourceType": 2, "ResourceName": TOPIC, "Configs": [{"Name": "retention.ms", "Value": "1000"}]}
    acl = {"ResourceType": 2, "ResourceName": TOPIC, "ResourcePatternType": 3, "Principal": "User:a", "Host": "*"}
    access = {"Operation": 3, "PermissionType": 3}
    quota = {"Entity": [{"EntityType": "user", "EntityName": "a"}], "Ops": [{"Key": "producer_byte_rate", "Value": 1024}]}
    credential = {"Name": "a", "Mechanism": 1, "Iterations": 4096, "Salt": b"salt", "SaltedPassword": bytes(32)}
    by_id = [{"TopicId": 9, "Partitions": [{"NewIsr": [BROKER], "NewIsrWithEpochs": [broker]}]}]
    return raft_requests() | {
        "ApiVersions": {"ClientSoftwareName": "a", "ClientSoftwareVersion": "1"},
        "DescribeCluster": {"EndpointType": 2},
        "CreateTopics": DRY | {"Topics": [new_topic("new")]},
        "CreatePartitions": DRY | {"Topics": [{"Name": TOPIC, "Count": 3, "Assignments": None}]},
        "DeleteTopics": TIMEOUT | {"Topics": [{"Name": "absent"}], "TopicNames": ["absent"]},
        "IncrementalAlterConfigs": DRY | {"Resources": [config]},
        "CreateAcls": {"Creations": [acl | access]},
        "DeleteAcls": {"Filters": [{"ResourceTypeFilter": 2, "ResourceNameFilter": TOPIC} | access]},
        "AlterClientQuotas": DRY | {"Entries": [quota]},
        "AlterUserScramCredentials": {"Deletions": [{"Name": "b", "Mechanism": 1}], "Upsertions": [credential]},
        "ElectLeaders": {"TopicPartitions": [{"Topic": TOPIC, "Partitions": [0]}]},
        "AlterPartitionReassignments": {"Topics": [{"Name": TOPIC, "Partitions": [{"Replicas": [BROKER]}]}]},
        "AlterPartition": broker | {"Topics": by_id},
        "AssignReplicasToDirs": broker | {"Directories": [{"Id": DIRECTORY, "Topics": by_id}]},
        "AllocateProducerIds": broker,
        "UpdateFeatures": DRY | {"FeatureUpdates": [{"Feature": "group.version", "MaxVersionLevel": 0}]},
        "BrokerHeartbeat": broker | {"CurrentMetadataOffset": broker_epoch},
        "BrokerRegistration": REGISTRATION | {"BrokerId": 12, "LogDirs": [DIRECTORY + 1]},
        "UnregisterBroker": {"BrokerId": 13},
        "ControllerRegistration": REGISTRATION | {"ControllerId": 2},
        "UnregisterController": {"ControllerId": 3},
    }
