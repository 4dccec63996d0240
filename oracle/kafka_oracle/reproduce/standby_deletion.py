"""The finding in which a former leader tells a broker that an existing topic is unknown."""

import signal
import threading
from contextlib import closing

from .. import client
from ..explored.requests import SCHEMAS, send
from .cluster import Cluster, holds_within, wait_for
from .finding import Finding, Observation, Run, fetched, require

BROKER, TOPIC = 11, "orders"
LAG_SECONDS = 5


def standby_refuses_deletion(run: Run) -> Observation:
    fetched(SCHEMAS)
    # Without no-ops, only a controller that lags has anything to fetch, so the proxies delay no other node.
    with Cluster(run, controllers=3, brokers=1, proxies=True, config={"metadata.max.idle.interval.ms": "0"}) as cluster:
        assert cluster.proxies
        with closing(cluster.proxies) as proxies:
            broker = ("127.0.0.1", cluster.broker_ports[BROKER])
            former = create_topic_during_pause(cluster, run.release, broker)
            proxies.withhold = not run.is_control
            cluster.servers[former].process.send_signal(signal.SIGCONT)
            wait_for("the former leader to resign", lambda: is_standby(cluster, former))
            if run.is_control:
                wait_for("its replay of the topic", lambda: cluster.logged(former, f"TopicRecord for topic {TOPIC}"))
            # A build without the bug passes the request on to the leader, which needs replication to commit it.
            threading.Timer(LAG_SECONDS, setattr, (proxies, "withhold", False)).start()
            response = send(broker, "DeleteTopics", {"TopicNames": [TOPIC]})
            stays = not holds_within(2 * LAG_SECONDS, lambda: TOPIC not in client.topics(broker))
            text = f"the response is {response}, and the topic {'still exists' if stays else 'is deleted'}"
            require(response == ("UNKNOWN_TOPIC_OR_PARTITION" if stays else "NONE"), text)
            return Observation(stays, text)


def create_topic_during_pause(cluster: Cluster, release: str, broker: client.Address) -> int:
    """Starts the cluster, pauses its leader, and creates the topic on the next one. Returns the paused controller."""
    cluster.format_nodes([*cluster.voters, BROKER], release)
    cluster.launch([*cluster.voters, BROKER], release)
    require(cluster.wait_brokers([BROKER], 90), "the broker did not start")
    former = cluster.active_controller()
    # The broker remembers the controller to which it has forwarded a request.
    client.create_topic(broker, "first", [[BROKER]], {})
    require(cluster.leader() == former, "the leader changed too early")
    cluster.servers[former].process.send_signal(signal.SIGSTOP)
    wait_for("another leader", lambda: cluster.leader() not in (None, former))
    client.create_topic(("127.0.0.1", cluster.ports[cluster.active_controller()]), TOPIC, [[BROKER]], {})
    wait_for("the broker to list the topic", lambda: TOPIC in client.topics(broker))
    return former


def is_standby(cluster: Cluster, node: int) -> bool:
    cluster.servers[node].read()
    return not cluster.servers[node].active()


FINDINGS = [
    Finding(
        "standby-refuses-deletion", "4.4.0", "real servers",
        "after a failover, a broker that lists a new topic refuses to delete it with UNKNOWN_TOPIC_OR_PARTITION",
        "the former leader has caught up", standby_refuses_deletion,
    ),
]  # fmt: skip
