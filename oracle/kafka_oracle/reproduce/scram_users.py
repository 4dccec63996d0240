"""The finding in which a restarted broker loses the users of a SCRAM mechanism."""

from .. import client
from ..explored.requests import SCHEMAS, send
from .cluster import Cluster, holds_within, wait_for
from .finding import Finding, Observation, Run, fetched, require

BROKER = 11


def lost_scram_users(run: Run) -> Observation:
    fetched(SCHEMAS)
    # A Java HashMap visits bob before alice.
    deleted, kept = ("alice", "bob") if run.is_control else ("bob", "alice")
    with Cluster(run, brokers=1) as cluster:
        broker = ("127.0.0.1", cluster.broker_ports[BROKER])
        cluster.format_nodes([1, BROKER], run.release)
        cluster.launch([1, BROKER], run.release)
        require(cluster.wait_brokers([BROKER]), "the broker did not start")
        client.create_user(broker, "alice")
        client.create_user(broker, "bob")
        wait_for("both users", lambda: len(client.scram_users(broker)) == 2)
        send(broker, "AlterUserScramCredentials", {"Deletions": [{"Name": deleted, "Mechanism": 1}]})
        wait_for("the deletion", lambda: client.scram_users(broker) == {kept})
        cluster.stop([BROKER], "term")
        cluster.launch([BROKER], run.release)
        require(cluster.wait_brokers([BROKER]), "the broker did not restart")
        is_kept = holds_within(5, lambda: kept in client.scram_users(broker))
        return Observation(not is_kept, f"the restarted broker lists {', '.join(sorted(client.scram_users(broker))) or 'no user'}")


FINDINGS = [
    Finding(
        "lost-scram-users", "4.4.0", "real servers",
        "after alice and bob are created and bob is deleted, a cleanly restarted broker has lost alice",
        "alice is deleted instead", lost_scram_users,
    ),
]  # fmt: skip
