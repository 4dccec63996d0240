"""The findings about eligible leader replicas (ELR) and the empty ISRs that they allow."""

import re
import shutil
import time

from .. import home
from .cluster import Cluster, holds_within, wait_for
from .finding import Finding, Observation, Run, require

CONTROLLER, BROKER, OTHER_BROKER = 1, 11, 12
STALE_ENTRY = "existed in isrMembers, but not in the topics map"


def tool(cluster: Cluster, name: str, args: str) -> str:
    ok, output = cluster.tool({"tool": name, "args": args.split()})
    require(ok, f"kafka-{name} failed: {output[:400]}")
    return str(output)


def state(cluster: Cluster) -> str:
    return " ".join(re.findall(r"Leader:.*", tool(cluster, "topics", "--describe --topic a"))[0].split())


def snapshots(run: Run) -> int:
    return len(list(run.folder.glob(f"work/node-{CONTROLLER}/data/*/*.checkpoint")))


def failovers(cluster: Cluster) -> int:
    return int(cluster.logged(CONTROLLER, "Becoming the active controller")) - 1


def start_with_topic(cluster: Cluster, run: Run, **format_options: str) -> None:
    nodes = [CONTROLLER, BROKER, OTHER_BROKER]
    cluster.format_nodes(nodes, run.release, **format_options)
    cluster.boot(nodes, run.release)
    wait_for("the brokers", lambda: cluster.wait_brokers([BROKER, OTHER_BROKER]))
    tool(cluster, "topics", f"--create --topic a --replica-assignment {BROKER}")


def kill_only_replica(cluster: Cluster, run: Run) -> None:
    start_with_topic(cluster, run)
    cluster.kill(BROKER)
    wait_for("the ELR", lambda: f" Elr: {BROKER}" in state(cluster))


def stale_elr_index(run: Run) -> Observation:
    key = "retention.ms=100000" if run.is_control else "min.insync.replicas=1"
    with Cluster(run, brokers=2) as cluster:
        kill_only_replica(cluster, run)
        tool(cluster, "configs", f"--alter --entity-type topics --entity-name a --add-config {key}")
        tool(cluster, "topics", "--delete --topic a")
        cluster.launch([BROKER], run.release)
        if cluster.wait_brokers([BROKER, OTHER_BROKER], 45):
            return Observation(False, "the broker is unfenced")
        require(cluster.logged(CONTROLLER, STALE_ENTRY) > 1, "the broker has another problem")
        return Observation(True, f"the broker is not registered after 45 s, and the controller has resigned {failovers(cluster)} times")


def stale_directory_index(run: Run) -> Observation:
    with Cluster(run, brokers=2, log_dirs={str(BROKER): ["data", "one", "two"]}) as cluster:
        folders = [cluster.node_dir(BROKER) / name for name in ("one", "two")]
        cluster.configure(BROKER, {"log.dirs": ",".join(map(str, folders)), "log.flush.offset.checkpoint.interval.ms": "1000"})
        start_with_topic(cluster, run)
        wait_for("the replica", lambda: any((folder / "a-0").exists() for folder in folders))
        used = next(folder for folder in folders if (folder / "a-0").exists())
        time.sleep(5)  # the broker reports the directory in the background
        if run.is_control:
            tool(cluster, "topics", "--delete --topic a")
        cluster.stop([BROKER], "term")
        if not run.is_control:
            tool(cluster, "topics", "--delete --topic a")
        cluster.boot([BROKER], run.release)
        wait_for("the broker", lambda: cluster.wait_brokers([BROKER, OTHER_BROKER]))
        shutil.rmtree(used)
        used.touch()
        wait_for("the failure", lambda: cluster.logged(BROKER, "Stopping serving logs in dir"))
        time.sleep(15)
        if not cluster.logged(CONTROLLER, STALE_ENTRY):
            return Observation(False, "the controller stays active")
        return Observation(True, f"within 15 s after the failure, the controller has resigned {failovers(cluster)} times")


def elr_not_in_snapshot(run: Run) -> Observation:
    with Cluster(run, brokers=2) as cluster:
        if not run.is_control:
            cluster.configure(CONTROLLER, {"metadata.log.max.snapshot.interval.ms": "1000"})
        kill_only_replica(cluster, run)
        tool(cluster, "features", "downgrade --feature eligible.leader.replicas.version=0")
        if not run.is_control:
            # The first one may have begun before the downgrade.
            before = snapshots(run)
            wait_for("two snapshots", lambda: snapshots(run) >= before + 2)
        cluster.stop([CONTROLLER], "term")
        cluster.boot([CONTROLLER, BROKER], run.release)
        wait_for("the broker", lambda: cluster.wait_brokers([BROKER, OTHER_BROKER]))
        if holds_within(30, lambda: f"Leader: {BROKER}" in state(cluster)):
            return Observation(False, "the broker leads its partition again")
        return Observation(True, f"30 s after the broker is unfenced: {state(cluster)}")


def elr_enabled_while_offline(run: Run) -> Observation:
    with Cluster(run, brokers=2) as cluster:

        def has_leader() -> bool:
            return f"Leader: {BROKER}" in state(cluster)

        def upgrade() -> None:
            major, minor, *_ = home.version_key(run.release)
            cluster.features("upgrade", "--release-version", f"{major}.{minor}")

        def leads_after_kill(upgrades_meanwhile: bool = False) -> bool:
            cluster.kill(BROKER)
            wait_for("an offline partition", lambda: "Leader: none" in state(cluster))
            if upgrades_meanwhile:
                upgrade()
            cluster.boot([BROKER], run.release)
            wait_for("the broker", lambda: cluster.wait_brokers([BROKER, OTHER_BROKER]))
            return holds_within(30, has_leader)

        start_with_topic(cluster, run, release_version="3.9-IV0")
        require(leads_after_kill(), "the broker does not lead after a kill without ELR")
        if run.is_control:
            upgrade()
        if leads_after_kill(upgrades_meanwhile=not run.is_control):
            return Observation(False, "the broker leads its partition again")
        offline = state(cluster)
        tool(cluster, "leader-election", "--election-type unclean --topic a --partition 0")
        require(holds_within(30, has_leader), "an unclean election does not repair the partition")
        require(leads_after_kill(), "the broker does not lead after a kill with ELR")
        others = "after a kill before the upgrade, and one after the repair, the broker leads again"
        return Observation(True, f"30 s after the broker is unfenced: {offline}; an unclean election repairs it; {others}")


FINDINGS = [
    Finding(
        "stale-elr-index", "4.4.0", "real servers",
        "the controller resigns at each registration of a killed broker, after min.insync.replicas was set and the topic deleted",
        "retention.ms is set instead", stale_elr_index,
    ),
    Finding(
        "stale-directory-index", "4.4.0", "real servers",
        "the controller resigns at each heartbeat with a failed log directory, after an offline partition of it was deleted",
        "the partition is deleted while it is online", stale_directory_index,
    ),
    Finding(
        "elr-not-in-snapshot", "4.4.0", "real servers",
        "an offline partition gets no leader if ELR is disabled and the controller then starts from a snapshot",
        "the controller writes no snapshot", elr_not_in_snapshot,
    ),
    Finding(
        "elr-enabled-while-offline", "4.4.0", "real servers",
        "a partition gets no leader when its killed broker returns, if ELR was enabled while it was offline",
        "ELR is enabled before the kill", elr_enabled_while_offline,
    ),
]  # fmt: skip
