"""The findings in which a replica without messages is elected, although the eligible leader replicas (ELR) should prevent it."""

import re
import shutil

from .. import client
from .cluster import Cluster, holds_within, wait_for
from .deleted_topics import messages, produce
from .eligible_leaders import BROKER, CONTROLLER, OTHER_BROKER, state, tool
from .finding import Finding, Observation, Run, require

BROKERS = [BROKER, OTHER_BROKER]
THIRD_BROKER = 13
SPARE_BROKER = 14  # serves the tools while the others are stopped
MESSAGES = 10


def address(cluster: Cluster, broker: int) -> client.Address:
    return "127.0.0.1", cluster.broker_ports[broker]


def start_broker(cluster: Cluster, broker: int, release: str) -> None:
    cluster.boot([broker], release)
    wait_for(f"broker {broker}", lambda: cluster.wait_brokers([broker]))


def final_count(cluster: Cluster) -> int | None:
    """The number of messages on the leader."""
    leader = address(cluster, int(state(cluster).split()[1]))
    wait_for("the leader", lambda: messages(leader, "a") is not None)
    holds_within(10, lambda: messages(leader, "a") == MESSAGES)
    return messages(leader, "a")


def start_with_messages(cluster: Cluster, brokers: list[int], release: str) -> None:
    """Topic `a` is on BROKERS, and needs both for a write."""
    cluster.format_nodes([CONTROLLER, *brokers], release)
    cluster.boot([CONTROLLER, *brokers], release)
    wait_for("the brokers", lambda: cluster.wait_brokers(brokers))
    first = address(cluster, BROKER)
    client.create_topic(first, "a", [BROKERS], {"min.insync.replicas": "2"})
    wait_for("the topic", lambda: messages(first, "a") == 0)
    produce(first, "a")
    require(messages(first, "a") == MESSAGES, "the messages are not committed")


def elr_cleared_by_assignment(run: Run) -> Observation:
    with Cluster(run, brokers=2) as cluster:
        start_with_messages(cluster, BROKERS, run.release)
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
        count = final_count(cluster)
        text = f"with broker {early} alone: {alone}; with both in the ISR, the partition has {count} of {MESSAGES} acknowledged messages"
        return Observation(count != MESSAGES, text)


def removed_replica_in_elr(run: Run) -> Observation:
    with Cluster(run, brokers=4) as cluster:
        start_with_messages(cluster, [*BROKERS, THIRD_BROKER, SPARE_BROKER], run.release)
        cluster.stop([OTHER_BROKER], "term")
        tool(cluster, "reassign-partition", f"a 0 {THIRD_BROKER},{OTHER_BROKER}")
        wait_for("the move", lambda: f"Replicas: {THIRD_BROKER},{OTHER_BROKER} " in state(cluster))
        wait_for("the new leader", lambda: messages(address(cluster, THIRD_BROKER), "a") is not None)
        wait_for("the deletion", lambda: not (cluster.node_dir(BROKER) / "data" / "a-0").exists())
        for broker in (BROKER, THIRD_BROKER):
            cluster.stop([broker], "term")
        offline = state(cluster)
        tool(cluster, "reassign-partition", f"a 0 {BROKER},{THIRD_BROKER},{OTHER_BROKER}")
        wait_for("the added replica", lambda: f"Replicas: {BROKER}," in state(cluster))
        for broker in [THIRD_BROKER, *BROKERS] if run.is_control else [*BROKERS, THIRD_BROKER]:
            start_broker(cluster, broker, run.release)
        wait_for("a full ISR", lambda: re.search(r"Isr: \d+,\d+,\d+", state(cluster)))
        count = final_count(cluster)
        text = f"while offline: {offline}; with all three in the ISR, the partition has {count} of {MESSAGES} acknowledged messages"
        return Observation(count != MESSAGES, text)


FINDINGS = [
    Finding(
        "removed-replica-in-elr", "4.4.0", "real servers",
        "a replica that was reassigned away stays in the ELR, is elected when it is added again, and acknowledged messages are lost",
        "a broker with the messages starts first", removed_replica_in_elr,
    ),
    Finding(
        "elr-cleared-by-assignment", "4.2.1", "real servers",
        "a broker with a new disk is elected instead of a stopped eligible replica, and acknowledged messages are lost",
        "the broker with the messages starts first", elr_cleared_by_assignment,
    ),
]  # fmt: skip
