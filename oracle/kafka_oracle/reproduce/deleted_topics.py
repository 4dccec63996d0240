"""The findings in which a restarted node replays the creation and the deletion of a topic in one delta."""

import re
import time

from .. import client, home
from .cluster import Cluster, wait_for
from .eligible_leaders import tool
from .finding import Finding, Observation, Run, require
from .startup import FREQUENT_CHECKPOINTS

CONTROLLER, BROKER = 1, 11
SHORT_RETENTION = {"retention.ms": "1000"}
SET, DELETE = "--add-config retention.ms=604800000", "--delete-config retention.ms"
# Each topic is deleted and recreated. All but the first then try a workaround with kafka-configs.
WORKAROUNDS = {"orders": [], "config-set": [SET], "config-deleted": [DELETE], "config-set-and-deleted": [SET, DELETE]}


def create(broker: client.Address, topic: str, configs: dict[str, str]) -> None:
    client.create_topic(broker, topic, [[BROKER]], configs)
    wait_for(f"topic {topic}", lambda: messages(broker, topic) == 0)


def delete(broker: client.Address, topic: str) -> None:
    client.delete_topic(broker, topic)
    wait_for(f"the deletion of {topic}", lambda: topic not in client.topics(broker) and messages(broker, topic) is None)


def produce(broker: client.Address, topic: str) -> None:
    client.produce(broker, f"{topic}-0", ["message"] * 10, int(time.time() * 1000))


def messages(broker: client.Address, topic: str) -> int | None:
    """None while the broker does not lead the partition."""
    try:
        return len(client.consume(broker, f"{topic}-0"))
    except OSError:
        return None


def await_retention(broker: client.Address) -> None:
    """A topic expires twice, so that one whole retention check lies in between."""
    for _ in range(2):
        produce(broker, "expiring")
        wait_for("a retention check", lambda: messages(broker, "expiring") == 0)


def start(cluster: Cluster, run: Run) -> client.Address:
    cluster.format_nodes([CONTROLLER, BROKER], run.release)
    cluster.boot([CONTROLLER, BROKER], run.release)
    require(cluster.wait_brokers([BROKER]), "the broker did not start")
    return "127.0.0.1", cluster.broker_ports[BROKER]


def restart_broker(cluster: Cluster, run: Run) -> None:
    cluster.stop([BROKER], "term")
    cluster.boot([BROKER], run.release)

    # A broker with a wrong image may not list itself, so any response counts.
    def responds() -> bool:
        try:
            client.topics(("127.0.0.1", cluster.broker_ports[BROKER]))
        except OSError:
            return False
        return True

    wait_for("the broker", responds)


def config_of_a_deleted_topic(run: Run) -> Observation:
    with Cluster(run, brokers=1) as cluster:
        cluster.configure(BROKER, {"log.retention.check.interval.ms": "2000"} | (FREQUENT_CHECKPOINTS if run.is_control else {}))
        broker = start(cluster, run)
        create(broker, "expiring", SHORT_RETENTION)
        for topic in [*WORKAROUNDS, "recreated-later"]:
            create(broker, topic, SHORT_RETENTION)
            delete(broker, topic)
        for topic, changes in WORKAROUNDS.items():
            create(broker, topic, {})
            produce(broker, topic)
            for change in changes:
                ok, output = cluster.tool({"tool": "configs", "args": f"--alter --topic {topic} {change}".split()})
                # Older tools refuse to delete a config that is not set.
                require(ok or changes == [DELETE], f"kafka-configs failed: {output[:400]}")
                # This also waits until the broker has the change.
                require(cluster.fatal_error(BROKER) is None, "the broker crashed")
        await_retention(broker)
        require(all(messages(broker, topic) == 10 for topic in WORKAROUNDS), "messages were lost before the restart")
        if run.is_control:
            cluster.await_checkpoint(BROKER)
        restart_broker(cluster, run)
        wait_for("the partitions", lambda: all(messages(broker, topic) is not None for topic in [*WORKAROUNDS, "expiring"]))
        create(broker, "recreated-later", {})
        produce(broker, "recreated-later")
        await_retention(broker)
        has_config = "retention.ms=1000" in tool(cluster, "configs", "--describe --topic orders")
        require(messages(broker, "orders") == (0 if has_config else 10), "the messages do not match the config")
        counts = ", ".join(f"{topic} {messages(broker, topic)}" for topic in [*WORKAROUNDS, "recreated-later"])
        return Observation(has_config, f"orders has {'retention.ms=1000' if has_config else 'no config'}; messages left of 10: {counts}")


def cleared_elr_of_a_deleted_topic(run: Run) -> Observation:
    require(home.version_key(run.release) >= (4,), "eligible leader replicas need 4.0 or later")
    with Cluster(run, brokers=1) as cluster:
        cluster.configure(CONTROLLER, FREQUENT_CHECKPOINTS if run.is_control else {})
        # The broker gets an earlier snapshot, like any broker that has run for an hour.
        cluster.configure(BROKER, FREQUENT_CHECKPOINTS)
        broker = start(cluster, run)
        if home.version_key(run.release) < (4, 1):
            cluster.features("upgrade", "--feature", "eligible.leader.replicas.version=1")
        if not run.is_control:
            cluster.await_checkpoint(BROKER)
            cluster.configure(BROKER, {})
            restart_broker(cluster, run)
        create(broker, "orders", {})
        produce(broker, "orders")
        create(broker, "scratch", {})
        delete(broker, "scratch")
        tool(cluster, "configs", "--alter --entity-type brokers --entity-default --add-config min.insync.replicas=2")
        for node in (CONTROLLER, BROKER):
            require(cluster.fatal_error(node) is None, f"node {node} crashed before its restart")
            if run.is_control:
                cluster.await_checkpoint(node)
        restart_broker(cluster, run)
        has_topic = "orders" in client.topics(broker)
        if has_topic:
            wait_for("the messages", lambda: messages(broker, "orders") == 10)
        folders = [re.sub(r"\.\w+", ".ID", path.name) for path in cluster.node_dir(BROKER).glob("*/orders-0*")]
        state = "serves" if has_topic else "does not know"
        cluster.kill(BROKER)
        cluster.stop([CONTROLLER], "term")
        cluster.launch([CONTROLLER], run.release)
        controller = cluster.outcome(CONTROLLER, r'TopicImage.partitions\(\)" because "this.image" is null')
        text = f"the broker {state} the topic orders, whose directory is {', '.join(folders) or 'gone'}; {controller.text}"
        return Observation(controller.shows_bug or not has_topic, text)


FINDINGS = [
    Finding(
        "config-of-a-deleted-topic", "4.4.0", "real servers",
        "after a clean restart of the broker, the recreated topic orders has the deleted topic's retention.ms, and loses its messages",
        "the broker writes snapshots before its restart", config_of_a_deleted_topic,
    ),
    Finding(
        "KAFKA-19497", "4.1.2", "real servers",
        "after a topic is created and deleted and the cluster's min.insync.replicas is set, "
        "a restarted broker has lost another topic, and a restarted controller crashes",
        "the nodes write snapshots before their restarts", cleared_elr_of_a_deleted_topic,
    ),
]  # fmt: skip
