"""What the live node does among real servers, one ability after the other."""

import shutil
from collections.abc import Iterator

from ..patience import patiently
from ..reproduce.cluster import holds_within, wait_for
from ..reproduce.finding import require
from .quorum import BROKER, OURS, PASSIVE, REAL, MixedQuorum


def tool(quorum: MixedQuorum, name: str, *args: str, node: int = OURS) -> str:
    option, port = ("--bootstrap-server", quorum.broker_ports[node]) if node == BROKER else ("--bootstrap-controller", quorum.ports[node])
    code, output = quorum.driver().call(name, option, f"127.0.0.1:{port}", *args)
    require(code == 0, f"kafka-{name} {' '.join(args)} failed: {output.strip()[:600]}")
    return str(output)


def snapshots(quorum: MixedQuorum, node: int) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in quorum.metadata(node).glob("*.checkpoint") if int(path.name[:20]) > 0}


def fetch_snapshot(quorum: MixedQuorum, node: int, leader: int) -> None:
    """Starts a node with an empty log, to which the leader offers its latest snapshot."""
    wait_for("a snapshot", lambda: snapshots(quorum, leader))
    quorum.start(node)
    quorum.catch_up([node])
    name, content = min(snapshots(quorum, node).items())
    first_segment = min(path.name for path in quorum.metadata(node).glob("*.log"))
    require(first_segment[:20] == name[:20], f"the log of node {node} does not begin at a snapshot")
    require(content == snapshots(quorum, leader).get(name), f"node {node} has another {name} than its leader")


def lead(quorum: MixedQuorum) -> Iterator[str]:
    for node in REAL:
        quorum.configure(node, PASSIVE)
    quorum.launch([REAL[0], OURS, BROKER], quorum.setup.release)
    require(quorum.active_controller() == OURS, "node 1 does not lead")
    require(quorum.wait_brokers([BROKER], 180), "the broker is not unfenced")
    yield "it leads, and a real broker registers and is unfenced"
    tool(quorum, "topics", "--create", "--topic", "orders", "--partitions", "40", "--config", "retention.ms=60000", node=BROKER)
    ok, output = quorum.tool({"tool": "produce", "args": ["orders", "5"]})
    require(ok, f"a producer fails: {output.strip()[:400]}")
    tool(quorum, "topics", "--alter", "--topic", "orders", "--partitions", "41", node=BROKER)
    tool(quorum, "metadata-quorum", "describe", "--replication", node=BROKER)
    yield "through the broker, kafka-topics creates and extends a topic, and an idempotent producer writes to it"
    fetch_snapshot(quorum, REAL[1], OURS)
    yield "a real controller fetches its snapshot"


def administer(quorum: MixedQuorum) -> Iterator[str]:
    status = " ".join(tool(quorum, "metadata-quorum", "describe", "--status").split())
    require(f"LeaderId: {OURS} " in status and f'"id": {BROKER}' in status, f"kafka-metadata-quorum prints: {status}")
    tool(quorum, "features", "upgrade", "--metadata", "3.9-IV0")
    quorum.catch_up(quorum.voters)
    ours, real = (tool(quorum, "features", "describe", "--node-id", str(n)) if quorum.setup.release >= "4.2" else
                  tool(quorum, "features", "describe", node=n) for n in (OURS, REAL[0]))  # fmt: skip
    require("FinalizedVersionLevel: 3.9-IV0" in ours, f"kafka-features prints: {ours}")
    require(ours == real, f"kafka-features prints\n{ours}and for a real controller\n{real}")
    yield "kafka-metadata-quorum describes the quorum; kafka-features upgrades metadata.version, and describes the features"
    if quorum.setup.is_dynamic:
        node = REAL[1]
        voter = ["--controller-id", str(node), "--controller-directory-id", quorum.directory_of(node)]
        tool(quorum, "metadata-quorum", "remove-controller", *voter)
        quorum.catch_up(quorum.voters)
        tool(quorum, "metadata-quorum", "--command-config", str(quorum.write_config(node)), "add-controller")
        yield "kafka-metadata-quorum removes a voter and adds it again"


def follow(quorum: MixedQuorum) -> Iterator[str]:
    quorum.catch_up(quorum.voters)
    process = quorum.servers[OURS].process
    quorum.stop([OURS], "term")
    require(process.returncode == 0, f"after SIGTERM, the exit status is {process.returncode}")
    require(holds_within(patiently(60), quorum.leader), "no real controller has taken over")
    yield "it resigns on SIGTERM, and a real controller takes over without a timeout"
    leader = quorum.active_controller()
    shutil.rmtree(quorum.node_dir(OURS))
    shutil.copytree(quorum.work / "formatted", quorum.node_dir(OURS))
    quorum.configure(OURS, PASSIVE)
    fetch_snapshot(quorum, OURS, leader)
    yield "with an empty log, it fetches the snapshot of a real leader, and follows it"
    # A follower refuses pre-votes once it has fetched, and a leader that restarts would ask it to take over.
    quorum.kill(OURS)
    quorum.catch_up(REAL)
    quorum.kill(*REAL)
    for node in REAL:
        quorum.configure(node, {})
    (candidate,) = (node for node in REAL if node != leader)
    quorum.launch([OURS, candidate], quorum.setup.release)
    wait_for("an election", lambda: quorum.leader() == candidate)
    yield "its vote elects a real controller"
    quorum.kill(OURS)
    quorum.configure(OURS, {})
    quorum.launch([OURS, leader], quorum.setup.release)
    quorum.catch_up(quorum.voters)


def run(quorum: MixedQuorum) -> Iterator[str]:
    # A dynamic quorum of 3.9 needs 3.9-IV0, which is also its latest version.
    version = "3.9-IV0" if quorum.setup.is_dynamic and quorum.setup.release < "4" else "3.8-IV0"
    quorum.format_nodes([*quorum.voters, BROKER], quorum.setup.release, release_version=version)
    shutil.copytree(quorum.node_dir(OURS), quorum.work / "formatted")
    yield from lead(quorum)
    yield from administer(quorum)
    quorum.kill(BROKER)
    yield from follow(quorum)
