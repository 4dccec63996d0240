"""The findings in which a real server starts on the files of an earlier process or of another release."""

import re

from .. import home
from ..cell import Cell
from ..servers import free_ports
from .cluster import SEGMENT, Cluster, holds_within, wait_for
from .finding import Finding, Observation, Run, require

SERVERS = "real servers"
EDITED = "real servers; edited files"
FREQUENT_CHECKPOINTS = {"metadata.log.max.snapshot.interval.ms": "1000"}
# The loader and the controller both replay the record, and either can crash first.
UNKNOWN_LEVEL = r"No MetadataVersion with feature level \d+|but this controller only supports versions"


def upgrade_from_old_level(cluster: Cluster, settings: dict[str, str]) -> None:
    """Formats at a metadata.version that 4.x does not know, and upgrades it on 3.9.2. The controller keeps running."""
    cluster.configure(1, settings)
    cluster.format_nodes([1, 11], "3.9.2", release_version="3.3-IV2")
    cluster.boot([1, 11], "3.9.2")
    cluster.features("upgrade", "--metadata", "3.9-IV0")
    cluster.kill(11)


def stale_bootstrap_file(run: Run) -> Observation:
    with Cluster(run, brokers=1, driver="3.9.2") as cluster:
        upgrade_from_old_level(cluster, FREQUENT_CHECKPOINTS)  # without a checkpoint, first-level-too-old crashes it too
        cluster.await_checkpoint(1)
        cluster.kill(1)
        if run.is_control:
            (cluster.metadata(1).parent / "bootstrap.checkpoint").unlink()
        cluster.launch([1], run.release)
        return cluster.outcome(1, UNKNOWN_LEVEL)


def first_level_too_old(run: Run) -> Observation:
    with Cluster(run, brokers=1, driver="3.9.2") as cluster:
        upgrade_from_old_level(cluster, FREQUENT_CHECKPOINTS if run.is_control else {})
        if run.is_control:
            cluster.await_checkpoint(1)
        cluster.kill(1)
        cluster.launch([1], run.release)
        return cluster.outcome(1, UNKNOWN_LEVEL)


def lowered_level(run: Run) -> Observation:
    with Cluster(run, driver="4.2.1") as cluster:
        cluster.configure(1, FREQUENT_CHECKPOINTS if run.is_control else {})
        cluster.format_nodes([1], "4.2.1", release_version="4.0-IV3")
        cluster.boot([1], "4.2.1")
        cluster.features("upgrade", "--metadata", "4.2-IV1")
        cluster.features("downgrade", "--metadata", "4.0-IV3")
        if run.is_control:
            cluster.await_checkpoint(1)
        cluster.kill(1)
        cluster.launch([1], run.release)
        return cluster.outcome(1, UNKNOWN_LEVEL)


def formatted_by_newer_release(run: Run) -> Observation:
    with Cluster(run) as cluster:
        user = "SCRAM-SHA-256=[name=alice,password=alice-secret]"
        cluster.format_nodes([1], run.release if run.is_control else "4.4.0", release_version="3.9-IV0", scram=[user])
        cluster.boot([1], run.release)
        cluster.kill(1)
        has_user = b"alice" in (cluster.metadata(1) / SEGMENT).read_bytes()
        cluster.launch([1], "4.4.0")
        later = cluster.outcome(1, "Unknown metadata version")
        return Observation(not has_user, f"the log {'has' if has_user else 'lacks'} the user; afterwards {later.text}")


def kraft_version_unchanged(run: Run) -> Observation:
    with Cluster(run, quorum="standalone" if run.is_control else "static") as cluster:
        cluster.format_nodes([1], run.release)
        cluster.boot([1], run.release)
        response = cluster.features("upgrade", "--feature", "kraft.version=1").strip().splitlines()[-1]
        require(cluster.fatal_error(1) is None, "the controller crashed")
        levels = re.findall(r"kraft\.version\s.*FinalizedVersionLevel: (\d+)", cluster.features("describe"))
        require(levels, "kafka-features describe does not list kraft.version")
        ok, status = cluster.tool({"tool": "metadata-quorum", "args": ["describe", "--status"], "to": "controllers"})
        require(ok and "CurrentVoters" in status, f"kafka-metadata-quorum failed: {status[:400]}")
        static = cluster.directory_of(1) not in status  # 3.9 shows level 1 in either case, so the voter set decides
        quorum = "static: its voter has no directory id" if static else "dynamic"
        return Observation(static, f'the tool prints "{response}"; describe shows level {levels[0]}; the quorum is {quorum}')


def partial_bootstrap(run: Run) -> Observation:
    with Cluster(run) as cluster:
        cluster.format_nodes([1], run.release)
        cluster.boot([1], run.release)
        cluster.kill(1)
        segment = cluster.metadata(1) / SEGMENT
        # Batch 0 is the leader change. Batch 1 begins with BeginTransactionRecord and metadata.version.
        kind, options = ("keep_batches", {"slice": [0, 2]}) if run.is_control else ("keep_records", {"batch": 1, "count": 2})
        Cell.put(segment, Cell.edited(kind, options, segment.read_bytes()))
        cluster.launch([1], run.release)
        wait_for("the metadata", lambda: not cluster.alive([1]) or cluster.logged(1, "Loaded new metadata"))
        if cluster.logged(1, "metadataVersion=3.0-IV1"):
            return Observation(True, f"the controller on {run.release} falls back from its formatted level to metadata.version 3.0-IV1")
        return cluster.outcome(1, "Unknown metadata version")


def sole_voter(run: Run) -> Observation:
    with Cluster(run) as cluster:
        cluster.format_nodes([1], run.release)
        cluster.boot([1], run.release)
        cluster.kill(1)
        cluster.edit_quorum_state(1, leaderId=-1, leaderEpoch=cluster.epoch(1) + 1, votedId=-1 if run.is_control else 1)
        cluster.launch([1], run.release)
        return cluster.outcome(1, "Cannot transition to Candidate")


def vote_beside_leader(run: Run) -> Observation:
    with Cluster(run, controllers=3) as cluster:
        cluster.format_nodes(cluster.voters, run.release)
        cluster.boot(cluster.voters, run.release)
        leader = cluster.active_controller()
        loser, other = (node for node in cluster.voters if node != leader)
        cluster.kill(*cluster.voters)
        require(cluster.epoch(loser) == cluster.epoch(other) == cluster.epoch(leader), "an election was in progress")
        cluster.edit_quorum_state(loser, votedId=leader if run.is_control else loser)
        # On 3.9, a vote hides the stored leader. On 4.x, the other voter must have missed the result of the election.
        cluster.edit_quorum_state(other, votedId=leader, leaderId=leader if home.version_key(run.release) < (4,) else -1)
        for node in (loser, other):
            # Both must be up before either begins a new epoch, and JVMs start at different speeds.
            cluster.configure(node, {"controller.quorum.election.timeout.ms": "20000"})
        cluster.launch([loser, other], run.release)
        wait_for("a crash or an election", lambda: not cluster.alive([loser]) or cluster.leader())
        return cluster.outcome(loser, "Received unexpected invalid request error")


def refused_upgrade(run: Run) -> Observation:
    with Cluster(run) as cluster:
        cluster.format_nodes([1], run.release)
        cluster.boot([1], run.release)
        wait_for("the registration", lambda: cluster.logged(1, "registerController"))
        args = ["upgrade", "--feature", "kraft.version=1", "--feature", "metadata.version=99"]
        ok, output = cluster.tool({"tool": "features", "args": args + ["--dry-run"] * run.is_control, "to": "controllers"})
        require(not ok and "Invalid update version 99" in output, f"the update was not refused: {output.strip()[:400]}")
        if holds_within(5, lambda: cluster.logged(1, "Latest kraft.version is KRAFT_VERSION_1")):
            return Observation(True, "kafka-features reports that the update has failed, and the log has kraft.version 1")
        return Observation(False, "kafka-features reports that the update has failed, and kraft.version stays 0")


def moved_leader(run: Run) -> Observation:
    with Cluster(run, controllers=3, quorum="initial-controllers") as cluster:
        cluster.format_nodes(cluster.voters, run.release)
        cluster.boot(cluster.voters, run.release)
        leader = cluster.active_controller()
        other, restarted = (node for node in cluster.voters if node != leader)
        cluster.kill(other, restarted)
        # With the longest log, it wins the next election.
        wait_for("a longer log", lambda: cluster.log_end(leader) > cluster.log_end(other))
        cluster.kill(leader)
        if not run.is_control:
            cluster.configure(leader, {"listeners": f"CONTROLLER://127.0.0.1:{free_ports(1)[0]}"})
        cluster.boot([leader, other], run.release)
        require(cluster.active_controller() == leader, "another node was elected")
        cluster.edit_quorum_state(restarted, leaderId=leader, leaderEpoch=cluster.epoch(leader), votedId=-1)
        end = cluster.log_end(restarted)
        cluster.launch([restarted], run.release)
        cluster.wait_started([restarted])
        if holds_within(45, lambda: cluster.log_end(restarted) > end):
            return Observation(False, "the restarted voter fetches again")
        require(cluster.alive([restarted]) and cluster.log_end(other) > end + 40, "the quorum is not healthy")
        return Observation(True, "the restarted voter has fetched nothing after 45 s, while the other two append records")


FINDINGS = [
    Finding(
        "refused-upgrade", "4.4.0", SERVERS,
        "an update of kraft.version and of metadata.version is refused, and kraft.version is upgraded nevertheless",
        "the update is a dry run", refused_upgrade,
    ),
    Finding(
        "old-address-of-a-leader", "4.4.0", EDITED,
        "a voter whose quorum-state has the leader, and whose log has the leader's old port, never reaches it",
        "the leader keeps its port", moved_leader,
    ),
    Finding(
        "KAFKA-19192", "4.0.0", SERVERS,
        "the controller crashes on a bootstrap.checkpoint with 3.3-IV2, although 3.9.2 upgraded the cluster to 3.9-IV0",
        "bootstrap.checkpoint is deleted", stale_bootstrap_file,
    ),
    Finding(
        "first-level-too-old", "4.0.2", SERVERS,
        "the controller crashes on a log that begins with 3.3-IV2, although 3.9.2 upgraded the cluster to 3.9-IV0",
        "3.9.2 writes a checkpoint after the upgrade", first_level_too_old,
    ),
    Finding(
        "formatted-by-4.4-for-an-older-server", "4.0.2", SERVERS,
        "on a directory that 4.4.0 formatted, the bootstrap records with the SCRAM user never reach the log",
        "the server's own release formats", formatted_by_newer_release,
    ),
    Finding(
        "kraft-version-only-pretends", "3.9.2", SERVERS,
        "kafka-features reports an upgrade to kraft.version 1, and the quorum stays static",
        "the directory is formatted with --standalone, so the quorum is dynamic", kraft_version_unchanged,
    ),
    Finding(
        "lowered-level-in-the-log", "4.0.2", SERVERS,
        "after 4.2.1 upgraded metadata.version to 4.2-IV1 and downgraded it to 4.0-IV3, the older controller crashes",
        "4.2.1 writes a checkpoint after the downgrade", lowered_level,
    ),
    Finding(
        "partial-bootstrap-transaction", "4.4.0", EDITED,
        "a log that ends inside the bootstrap transaction loses its metadata.version: 4.x crashes, and 3.9 uses 3.0-IV1",
        "the log ends after the transaction", partial_bootstrap,
    ),
    Finding(
        "sole-voter-killed-while-voting", "3.9.2", EDITED,
        "the only voter crashes on a quorum-state with its own vote and no leader",
        "quorum-state has the new epoch, but no vote", sole_voter,
    ),
    Finding(
        "vote-left-by-4.x", "3.9.2", EDITED,
        "a controller crashes on a quorum-state with its own vote and another leader",
        "its vote is for the leader", vote_beside_leader,
    ),
]  # fmt: skip
