"""The findings about partitions that need only a real controller. The experiments send the requests of its brokers."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from .. import client, stored
from ..explored.requests import SCHEMAS, error_codes, exchange, send
from ..unusual.schema import Json
from ..unusual.usual import DIRECTORY, FEATURE, REGISTRATION
from .cluster import Cluster
from .finding import Finding, Observation, Run, fetched, require

CONTROLLER, TOPIC = 1, "orders"
BROKERS = (11, 12, 13)
OTHER_DIRECTORY = DIRECTORY + 1000
FEATURES = ("kraft", "group", "transaction", "eligible.leader.replicas", "share", "streams")
PREFERRED_ELECTION = 0


class Brokers:
    """Stands in for the brokers of one controller. Each has two log directories, and is fenced until its first heartbeat."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.controller = ("127.0.0.1", cluster.ports[CONTROLLER])
        self.epochs = {broker: self.register(broker) for broker in BROKERS}

    def ask(self, api: str, version: int, request: Json) -> Json:
        response = exchange(self.controller, api, version, request)
        require(not any(error_codes(response)), f"{api} failed: {response}")
        return response

    def register(self, broker: int) -> int:
        features = [FEATURE, *({"Name": f"{name}.version", "MaxSupportedVersion": 100} for name in FEATURES)]
        request = {"BrokerId": broker, "Features": features, "LogDirs": [DIRECTORY + broker, OTHER_DIRECTORY + broker]}
        return int(self.ask("BrokerRegistration", 4, REGISTRATION | request)["BrokerEpoch"])

    def sender(self, broker: int) -> Json:
        return {"BrokerId": broker, "BrokerEpoch": self.epochs[broker]}

    def heartbeat(self, broker: int, **fields: object) -> None:
        self.ask("BrokerHeartbeat", 1, self.sender(broker) | {"CurrentMetadataOffset": self.epochs[broker], **fields})

    def create_topic(self, name: str, broker: int, configs: list[Json]) -> int:
        """Returns the id of the topic, which has one partition with one replica."""
        topic = {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": [{"BrokerIds": [broker]}], "Configs": configs}
        return int(self.ask("CreateTopics", 7, {"Topics": [topic]})["Topics"][0]["TopicId"])

    def reassign(self, replicas: list[int] | None) -> None:
        """None cancels the reassignment."""
        self.ask("AlterPartitionReassignments", 0, {"Topics": [{"Name": TOPIC, "Partitions": [{"Replicas": replicas}]}]})

    def assign_directory(self, broker: int, topic_id: int, directory: int) -> None:
        assignment = {"Id": directory, "Topics": [{"TopicId": topic_id, "Partitions": [{"PartitionIndex": 0}]}]}
        self.ask("AssignReplicasToDirs", 0, self.sender(broker) | {"Directories": [assignment]})

    def partitions(self) -> list[stored.Partition]:
        """The committed partitions of TOPIC."""
        image = stored.committed_image(self.cluster.metadata(CONTROLLER), client.describe_quorum(self.controller).high_watermark)
        return [partition for name, partition in image.partitions.items() if name.startswith(f"{TOPIC}-")]


@contextmanager
def registered_brokers(run: Run) -> Iterator[Brokers]:
    fetched(SCHEMAS)
    with Cluster(run, brokers=0) as cluster:
        # No session expires, so the experiments send only the heartbeats that change something.
        cluster.configure(CONTROLLER, {"broker.session.timeout.ms": "600000"})
        cluster.format_nodes([CONTROLLER], run.release)
        cluster.boot([CONTROLLER], run.release)
        yield Brokers(cluster)


def unmarked_unclean_cancel(run: Run, *, is_fenced: bool) -> Observation:
    """Broker 11 leaves the ISR during a reassignment. `is_fenced` says whether it is still fenced at the cancellation."""
    with registered_brokers(run) as brokers:
        brokers.heartbeat(11)
        brokers.heartbeat(12)
        topic_id = brokers.create_topic(TOPIC, 11, [{"Name": "unclean.leader.election.enable", "Value": "true"}])
        brokers.reassign([12, 13])
        change = {"PartitionEpoch": 1, "NewIsr": [11, 12]}
        brokers.ask("AlterPartition", 2, brokers.sender(11) | {"Topics": [{"TopicId": topic_id, "Partitions": [change]}]})
        brokers.heartbeat(11, WantFence=True)
        if not is_fenced:
            brokers.heartbeat(11)
        require(brokers.partitions()[0].isr == [12], "broker 12 is not the only replica in sync")
        if run.is_control:
            brokers.heartbeat(12, WantFence=True)
        else:
            brokers.reassign(None)
        if is_fenced:
            brokers.heartbeat(11)
        [partition] = brokers.partitions()
        require(partition.leader == 11, f"broker 11 was not elected: {partition}")
        state = "RECOVERING" if partition.is_recovering else "RECOVERED"
        return Observation(not partition.is_recovering, f"broker 11 leads with ISR {partition.isr}, in the leader recovery state {state}")


def partial_new_partitions(run: Run) -> Observation:
    with registered_brokers(run) as brokers:
        for broker in BROKERS:
            brokers.heartbeat(broker)
        brokers.create_topic(TOPIC, 11, [])
        # A broker that leads nothing would be fenced at once, without a controlled shutdown.
        brokers.create_topic("other", 12, [])
        brokers.heartbeat(12, WantShutDown=True)
        brokers.cluster.kill(CONTROLLER)
        brokers.cluster.boot([CONTROLLER], run.release)
        if run.is_control:
            brokers.heartbeat(12, WantShutDown=True)
        # The placement starts at a random broker. If that is broker 12, the request is refused before the first partition.
        for _ in range(20):
            response = send(brokers.controller, "CreatePartitions", {"Topics": [{"Name": TOPIC, "Count": 7, "Assignments": None}]})
            if (count := len(brokers.partitions())) > 1:
                break
        text = f"the response is {response}, and the topic has {count} of the 7 partitions"
        require(response == ("NONE" if count == 7 else "INVALID_REPLICATION_FACTOR"), text)
        return Observation(1 < count < 7, text)


def offline_replica_elected(run: Run) -> Observation:
    online, offline = DIRECTORY + 11, OTHER_DIRECTORY + 11
    with registered_brokers(run) as brokers:
        brokers.heartbeat(11)
        topic_id = brokers.create_topic(TOPIC, 11, [])
        brokers.assign_directory(11, topic_id, online)
        brokers.heartbeat(11, OfflineLogDirs=[offline])

        def leader_after_assignment(directory: int) -> str:
            brokers.assign_directory(11, topic_id, directory)
            leader = brokers.partitions()[0].leader
            return "none" if leader == stored.NO_LEADER else str(leader)

        first, second = leader_after_assignment(offline), leader_after_assignment(online)
        if run.is_control:
            partitions = [{"Topic": TOPIC, "Partitions": [0]}]
            brokers.ask("ElectLeaders", 2, {"ElectionType": PREFERRED_ELECTION, "TopicPartitions": partitions})
            require(brokers.partitions()[0].leader == 11, "broker 11 was not elected")
        third = leader_after_assignment(offline)
        text = f"the leader is {first} in the offline directory, {second} back in the online one, and {third} in the offline one again"
        return Observation(third != "none", text)


FINDINGS = [
    Finding(
        "unmarked-unclean-cancel", "4.4.0", "real servers",
        "a cancelled reassignment elects a replica from outside the ISR, and the partition is not marked as RECOVERING",
        "the leader is fenced instead of the cancellation", partial(unmarked_unclean_cancel, is_fenced=False),
    ),
    Finding(
        "unmarked-unclean-cancel-fenced", "4.4.0", "real servers",
        "a cancelled reassignment puts a fenced replica into the ISR, and its later election is not marked as RECOVERING",
        "the leader is fenced instead of the cancellation", partial(unmarked_unclean_cancel, is_fenced=True), "unmarked-unclean-cancel",
    ),
    Finding(
        "partial-new-partitions", "4.4.0", "real servers",
        "after a controller restart during a controlled shutdown, a refused request for more partitions creates some of them",
        "the broker that shuts down sends a heartbeat first", partial_new_partitions,
    ),
    Finding(
        "offline-replica-elected", "4.4.0", "real servers",
        "the assignment of a replica to an offline directory makes it the leader",
        "a preferred election precedes the last assignment", offline_replica_elected,
    ),
]  # fmt: skip
