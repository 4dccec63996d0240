"""The finding in which a broker with a new disk empties the eligible leader replicas (ELR) of its partitions."""

import re
import shutil

from .. import client
from .cluster import Cluster, holds_within, wait_for
from .deleted_topics import messages, produce
from .eligible_leaders import BROKER, CONTROLLER, OTHER_BROKER, state
from .finding import Finding, Observation, Run, require

BROKERS = [BROKER, OTHER_BROKER]
MESSAGES = 10


def address(cluster: Cluster, broker: int) -> client.Address:
    return "127.0.0.1", cluster.broker_ports[broker]


def start_broker(cluster: Cluster, broker: int, release: str) -> None:
    cluster.boot([broker], release)
    wait_for(f"broker {broker}", lambda: cluster.wait_brokers([broker]))


def elr_cleared_by_assignment(run: Run) -> Observation:
    with Cluster(run, brokers=2) as cluster:
        cluster.format_nodes([CONTROLLER, *BROKERS], run.release)
        cluster.boot([CONTROLLER, *BROKERS], run.release)
        wait_for("the brokers", lambda: cluster.wait_brokers(BROKERS))
        first = address(cluster, BROKER)
        client.create_topic(first, "a", [BROKERS], {"min.insync.replicas": "2"})
        wait_for("the topic", lambda: messages(first, "a") == 0)
        produce(first, "a")
        require(messages(first, "a") == MESSAGES, "the messages are not committed")
        for broker in BROKERS:
            cluster.stop([broker], "term")
        shutil.rmtree(cluster.node_dir(OTHER_BROKER) / "data")
        cluster.format_nodes([OTHER_BROKER], run.release)
        early, late = BROKERS if run.is_control else BROKERS[::-1]
        start_broker(cluster, early, run.release)
        # A broker reports its directories in the background.
        holds_within(15, lambda: f"Leader: {early}" in state(cluster))
        alone = state(cluster)
        start_broker(cluster, late, run.release)
        wait_for("a full ISR", lambda: re.search(r"Isr: \d+,\d+", state(cluster)))
        leader = int(state(cluster).split()[1])
        wait_for("the leader", lambda: messages(address(cluster, leader), "a") is not None)
        holds_within(10, lambda: messages(address(cluster, leader), "a") == MESSAGES)
        count = messages(address(cluster, leader), "a")
        text = f"with broker {early} alone: {alone}; with both in the ISR, the partition has {count} of {MESSAGES} acknowledged messages"
        return Observation(count != MESSAGES, text)


FINDINGS = [
    Finding(
        "elr-cleared-by-assignment", "4.2.1", "real servers",
        "a broker with a new disk is elected instead of a stopped eligible replica, and acknowledged messages are lost",
        "the broker with the messages starts first", elr_cleared_by_assignment,
    ),
]  # fmt: skip
