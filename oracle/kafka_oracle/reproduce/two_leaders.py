"""The worst consequence of voters-after-truncation: a removed voter is elected, and acknowledges a change that the quorum never gets."""

from .. import client
from ..cell import CLUSTER_ID
from ..explored.requests import SCHEMAS, send, voter_directories
from ..metadatalog import batches
from ..patience import patiently
from .cluster import Cluster, holds_within, wait_for
from .finding import Finding, Observation, Run, fetched, require

UNREPLICATED_RECORDS = 500
ELECTION_SECONDS = patiently(30)
USER = "acknowledged-user"


def address(cluster: Cluster, node: int) -> client.Address:
    return "127.0.0.1", cluster.ports[node]


def set_quotas(controller: client.Address, users: list[str]) -> str:
    """Writes one record for each user."""
    quota = {"Key": "producer_byte_rate", "Value": 1000.0}
    entries = [{"Entity": [{"EntityType": "user", "EntityName": user}], "Ops": [quota]} for user in users]
    return send(controller, "AlterClientQuotas", {"Entries": entries})


def remove_voters_unnoticed(cluster: Cluster, run: Run) -> tuple[int, int, int]:
    """Returns the old leader, the only remaining voter and the third node. All three run, and have both removals in their logs."""
    old = cluster.active_controller()
    others = [node for node in cluster.voters if node != old]
    # The first request loads schemas and classes. The next one must arrive before the leader resigns.
    require(set_quotas(address(cluster, old), ["first-user"]) == "NONE", "the first request failed")
    cluster.kill(*others)
    set_quotas(address(cluster, old), [f"user-{index}" for index in range(1 if run.is_control else UNREPLICATED_RECORDS)])
    wait_for("the leader to resign", lambda: cluster.leader() is None)
    cluster.kill(old)
    old_end = cluster.log_end(old)
    require(old_end > max(map(cluster.log_end, others)), "the old leader has nothing to truncate")

    cluster.boot(others, run.release)
    wait_for("new records", lambda: not run.is_control or min(map(cluster.log_end, others)) > old_end)
    voter = cluster.active_controller()
    (third,) = set(others) - {voter}
    directories = voter_directories(address(cluster, voter))
    for node in (old, third):
        removal = {"ClusterId": CLUSTER_ID, "VoterId": node, "VoterDirectoryId": directories[node]}
        error = send(address(cluster, voter), "RemoveRaftVoter", removal)
        require(error == "NONE", f"the removal of voter {node} failed with {error}")
    last = batches(cluster.metadata(voter))[-1]
    require(run.is_control or last.last < old_end, "the removals lie after the old leader's log end")
    cluster.launch([old], run.release)
    wait_for("the removed voters to catch up", lambda: all(last in batches(cluster.metadata(node)) for node in (old, third)))
    return old, voter, third


def two_leaders(run: Run) -> Observation:
    fetched(SCHEMAS)
    with Cluster(run, controllers=3, quorum="initial-controllers") as cluster:
        cluster.format_nodes(cluster.voters, run.release)
        cluster.boot(cluster.voters, run.release)
        old, voter, third = remove_voters_unnoticed(cluster, run)

        # An observer grants a pre-vote only if its process has not fetched from the leader, and its log is not ahead.
        cluster.kill(third)
        wait_for("the old leader to catch up", lambda: cluster.log_end(old) >= cluster.log_end(third))
        cluster.kill(voter)
        cluster.launch([third], run.release)
        cluster.wait_started([third])
        if not holds_within(ELECTION_SECONDS, lambda: cluster.leader() == old):
            require(cluster.alive([old, third]) == [old, third], "a removed voter crashed")
            cluster.boot([voter], run.release)
            require(set_quotas(address(cluster, voter), [USER]) == "NONE", "the only voter accepts no change")
            return Observation(False, "the removed voters elect no leader; the only voter returns and commits a quota")

        error = set_quotas(address(cluster, old), [USER])
        require(error == "NONE", f"the removed voter leads, but responds with {error}")
        stale = client.describe_quorum(address(cluster, old))
        offset = next(batch.last for batch in batches(cluster.metadata(old)) if USER.encode() in batch.data)
        # A leader crashes when it hears of another leader of its epoch.
        cluster.kill(old, third)
        cluster.boot([voter], run.release)
        wait_for("the commit of that offset", lambda: client.describe_quorum(address(cluster, voter)).high_watermark > offset)
        actual = client.describe_quorum(address(cluster, voter))
        is_lost = not any(USER.encode() in batch.data for batch in batches(cluster.metadata(voter)))
        return Observation(
            is_lost,
            f"node {stale.leader} leads epoch {stale.epoch} with the voters {list(stale.voters)} and acknowledges a quota at offset "
            f"{offset}; node {actual.leader} then leads epoch {actual.epoch} with the voters {list(actual.voters)} and commits that "
            f"offset {'without' if is_lost else 'with'} the quota",
        )


FINDINGS = [
    Finding(
        "two-leaders", "4.4.0", "real servers",
        "a controller that missed two voter removals after a truncation is elected, and a change that it acknowledges is lost",
        f"its unreplicated request has 1 record instead of {UNREPLICATED_RECORDS}, so the removals lie after its old log end",
        two_leaders, page="voters-after-truncation",
    ),
]  # fmt: skip
