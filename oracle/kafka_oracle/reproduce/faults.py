"""The findings in which a real server is killed or frozen at a chosen moment."""

import base64
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from contextlib import ExitStack

from .. import home
from ..cell import Cell
from ..dump import ZERO_CHECKPOINT
from ..metadatalog import batches
from .cluster import SEGMENT, Cluster, holds_within, wait_for
from .finding import Finding, Observation, Run, SetupError, crashed, require
from .startup import EDITED, SERVERS

SILENCE_SECONDS = 300
EMPTY_APPEND = "Append failed because there are no records"


def diverge(cluster: Cluster, release: str) -> tuple[int, int, int]:
    """Leaves all nodes down, and the leader with records that no other node has. Returns the leader and the two others."""
    cluster.format_nodes(cluster.voters, release)
    cluster.boot(cluster.voters, release)
    old = cluster.active_controller()
    first, second = (node for node in cluster.voters if node != old)
    cluster.kill(first, second)
    replicated = max(cluster.log_end(first), cluster.log_end(second))
    wait_for("the leader to resign", lambda: cluster.leader() is None)
    cluster.kill(old)
    require(cluster.log_end(old) > replicated, "the leader appended no NoOpRecord on its own")
    return old, first, second


def compare_logs(cluster: Cluster, old: int) -> Observation:
    """Compares the batches below an offset that all three nodes have passed in the leader's epoch, so that they are committed."""
    leader = cluster.active_controller()
    end = max(map(cluster.log_end, cluster.voters))
    wait_for("new records on all nodes", lambda: min(map(cluster.log_end, cluster.voters)) >= end + 4)
    require(leader != old, "the old leader won the election")
    ours, theirs = ({batch.base: batch for batch in batches(cluster.metadata(node)) if batch.base < end} for node in (old, leader))
    different = [offset for offset in ours if offset in theirs and ours[offset] != theirs[offset]]
    if not different:
        start = batches(cluster.metadata(old))[0].base
        return Observation(False, f"the old leader's log begins at offset {start} and agrees with the leader's")
    epochs = f"epoch {ours[different[0]].epoch} on the old leader and epoch {theirs[different[0]].epoch} on the leader"
    return Observation(True, f"all nodes replicate past offset {end}, but the batches at {different} differ: {epochs}")


def missing_epochs(run: Run) -> Observation:
    require(shutil.which("strace"), "strace is not installed")
    with Cluster(run, controllers=3, quorum="initial-controllers") as cluster:
        old, killed, other = diverge(cluster, run.release)
        cluster.configure(killed, {"metadata.log.max.record.bytes.between.snapshots": "2000", "metadata.max.retention.bytes": "1500"})
        cluster.boot([killed, other], run.release)
        oldest, epochs = cluster.metadata(killed) / ZERO_CHECKPOINT, cluster.metadata(killed) / "leader-epoch-checkpoint"
        # Kafka looks for old snapshots once a minute.
        wait_for("the deletion", (lambda: not oldest.exists()) if run.is_control else cluster.delay_rename(killed, oldest))
        wait_for("leader-epoch-checkpoint to lose its first epoch", lambda: epochs.read_text().split()[3] != "0")
        cluster.kill(killed, other)
        require(oldest.exists() != run.is_control, "the kill came too late")
        cluster.configure(killed, {})
        cluster.launch([killed, old], run.release)
        if (error := cluster.fatal_error(old)) is not None:  # its log ends inside a batch of the leader
            return crashed("the old leader kept its own records and", error, "UnexpectedAppendOffsetException")
        cluster.boot([other], run.release)
        return compare_logs(cluster, old)


def lost_truncation(run: Run) -> Observation:
    with Cluster(run, controllers=3) as cluster:
        old, *others = diverge(cluster, run.release)
        segment = cluster.metadata(old) / SEGMENT
        before = segment.read_bytes()
        cluster.boot(others, run.release)
        cluster.boot([old], run.release)
        cluster.kill(old)
        require(not segment.read_bytes().startswith(before), "the old leader did not truncate its log")
        if not run.is_control:
            Cell.put(segment, before)
        cluster.boot([old], run.release)
        return compare_logs(cluster, old)


def silent_leader(run: Run) -> Observation:
    short_queue = {"socket.listen.backlog.size": "2"}
    spec = {"controllers": 3, "extra_controllers": [4], "quorum": "initial-controllers", "controller_config": short_queue}
    with Cluster(run, **spec) as cluster, ExitStack() as connections:
        cluster.configure(4, {"controller.quorum.auto.join.enable": "true"})
        cluster.format_nodes(cluster.voters, run.release)
        cluster.format_nodes([4], run.release, quorum="no-initial-controllers")
        cluster.boot(cluster.voters, run.release)
        cluster.launch([4], run.release)
        wait_for("node 4 to fetch", lambda: cluster.log_end(4) > 10)
        old = cluster.quorum_state(4)["leaderId"]
        require(old in cluster.voters, "an election was in progress")
        cluster.servers[old].process.send_signal(signal.SIGKILL if run.is_control else signal.SIGSTOP)
        begun = time.monotonic()
        directory = base64.urlsafe_b64decode(cluster.directory_of(4) + "==")
        require(directory not in (cluster.metadata(old) / SEGMENT).read_bytes(), "node 4 became a voter too early")
        # With a full accept queue, new connections to the frozen process hang like those to a dead machine.
        for _ in range(4):
            connection = connections.enter_context(socket.socket())
            connection.setblocking(False)
            connection.connect_ex(("127.0.0.1", cluster.ports[old]))

        def follows_new_leader(node: int) -> bool:
            return cluster.quorum_state(node)["leaderId"] not in (old, -1)

        wait_for("a new leader", lambda: any(map(follows_new_leader, cluster.voters)))
        if not holds_within(SILENCE_SECONDS, lambda: follows_new_leader(4)):
            require(cluster.alive([4]), "node 4 crashed")
            return Observation(True, f"node 4 does not follow the new leader after {SILENCE_SECONDS} s")
        errors = cluster.logged(4, "BROKER_NOT_AVAILABLE in ADD_RAFT_VOTER")
        seconds = time.monotonic() - begun
        return Observation(False, f"node 4 follows the new leader after {seconds:.0f} s and {errors} logged ADD_RAFT_VOTER disconnects")


def empty_append(run: Run) -> Observation:
    partitions = 9998 if run.is_control else 9999
    with Cluster(run, brokers=1) as cluster:
        cluster.format_nodes([1, 11], run.release)
        cluster.boot([1, 11], run.release)
        wait_for("the broker", lambda: cluster.wait_brokers([11]))
        ok, output = cluster.tool({"tool": "topics", "args": ["--create", "--topic", "a", "--partitions", str(partitions)]})
        cluster.kill(11)  # at once, so that it does not create 10,000 logs
        require(ok, f"kafka-topics failed: {output[:400]}")

        def fenced() -> bool:
            return cluster.log_end(1) > 2 * partitions  # each partition has a second record

        wait_for("the session to expire", lambda: fenced() or cluster.logged(1, EMPTY_APPEND))
        require(cluster.fatal_error(1) is None, "the controller crashed")
        faults, resignations = cluster.logged(1, EMPTY_APPEND), cluster.logged(1, "Completed transition to ResignedState")
        require(bool(faults) == bool(resignations), f"{faults} empty appends, but {resignations} resignations")
        text = f'log lines with "{EMPTY_APPEND}": {faults}; resignations: {resignations}'
        return Observation(faults > 0, f"{text}; the broker is {'' if fenced() else 'not '}fenced")


def cleared_elr(run: Run) -> Observation:
    key = "retention.ms=100000" if run.is_control else "min.insync.replicas=1"
    with Cluster(run, brokers=2) as cluster:

        def tool(name: str, args: str) -> str:
            ok, output = cluster.tool({"tool": name, "args": args.split()})
            require(ok, f"kafka-{name} failed: {output[:400]}")
            return output

        def has_leader() -> bool:
            return "Leader: 11" in tool("topics", "--describe --topic a")

        cluster.format_nodes([1, 11, 12], run.release)
        cluster.boot([1, 11, 12], run.release)
        wait_for("the brokers", lambda: cluster.wait_brokers([11, 12]))
        tool("topics", "--create --topic a --replica-assignment 11")
        cluster.stop([11], "term")
        tool("configs", f"--alter --entity-type topics --entity-name a --add-config {key}")
        cluster.boot([11], run.release)
        wait_for("the broker", lambda: cluster.wait_brokers([11, 12]))
        if holds_within(30, has_leader):
            return Observation(False, "the broker leads its partition again")
        state = re.findall(r"Leader:.*", tool("topics", "--describe --topic a"))[0].split()
        tool("leader-election", "--election-type unclean --topic a --partition 0")
        repaired = "repairs" if holds_within(30, has_leader) else "does not repair"
        return Observation(True, f"30 s after the broker is unfenced: {' '.join(state)}; an unclean election {repaired} it")


def unsynced_tail(run: Run) -> Observation:
    require(shutil.which("strace"), "strace is not installed")
    script = home.HERE.parent / "tests/kafka-recordings/findings" / "unsynced-tail" / "record"
    command = [sys.executable, str(script), run.release, *(["synced"] if run.is_control else [])]
    path = run.folder / "calls.txt"
    with path.open("wb") as sink, subprocess.Popen(command, stdout=sink, stderr=sink, start_new_session=True) as process:
        try:
            process.wait()
        finally:
            process.send_signal(signal.SIGINT)  # if we are interrupted, the script must still kill its servers
    calls = path.read_text()
    require(process.returncode == 0, f"{script.name} failed: {calls.strip()[-400:]}")
    ends = re.findall(r"node 2 is killed .* its log ends at (\d+)", calls)
    written, syncs = False, 0
    for line in calls.splitlines():
        written |= "node 2: write(" in line
        # strace prints a call in two lines if another thread interrupts it. Only a call that the kill prevented has no result.
        syncs += written and bool(re.search(rf"sync\(.*{SEGMENT}>(\) += 0| <unfinished)", line))
        if written and line.endswith(f"sets the high watermark to {ends[0]}"):
            return Observation(syncs == 0, f"the leader commits offset {int(ends[0]) - 1} after {syncs} syncs of the segment on node 2")
    raise SetupError("the leader did not commit the batch on its own")


FINDINGS = [
    Finding(
        "cleared-elr", "4.4.0", SERVERS,
        "a partition gets no leader when its broker returns, if min.insync.replicas was set while it was offline",
        "retention.ms is set instead", cleared_elr,
    ),
    Finding(
        "lost-truncation", "4.4.0", EDITED,
        "when its segment is restored to the state before a truncation, a controller keeps other records at committed offsets",
        "the segment is not restored", lost_truncation,
    ),
    Finding(
        "missing-epochs", "4.4.0", SERVERS,
        "after a kill during the deletion of old snapshots, the logs differ at committed offsets",
        "the kill comes after the deletion", missing_epochs,
    ),
    Finding(
        "observer-of-a-silent-leader", "4.4.0", SERVERS,
        "a controller with auto-join never finds the successor of a frozen leader (withdrawn: real servers recover)",
        "the leader is killed, so its port refuses connections", silent_leader,
    ),
    Finding(
        "ten-thousand-records", "4.4.0", SERVERS,
        "the controller resigns when it fences a dead broker with 9,999 partitions, which takes 10,000 records",
        "the broker has 9,998 partitions", empty_append,
    ),
    Finding(
        "unsynced-tail", "4.4.0", SERVERS,
        "the leader commits a batch that its only follower wrote before a kill and never synced",
        "the follower is killed after the sync", unsynced_tail,
    ),
]  # fmt: skip
