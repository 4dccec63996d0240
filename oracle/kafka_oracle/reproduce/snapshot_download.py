"""The finding in which the only controller restarts while a broker downloads its snapshot."""

from .cluster import Cluster, wait_for
from .finding import Finding, Observation, Run, require

CONTROLLER, BROKER = 1, 11


def stuck_snapshot_download(run: Run) -> Observation:
    with Cluster(run, brokers=1) as cluster:
        cluster.configure(CONTROLLER, {"metadata.log.max.record.bytes.between.snapshots": "1000"})
        # Small chunks make the download last long enough to interrupt it.
        cluster.configure(BROKER, {"controller.quorum.fetch.snapshot.max.bytes": "1"})
        cluster.format_nodes([CONTROLLER, BROKER], run.release)
        cluster.boot([CONTROLLER], run.release)
        cluster.await_checkpoint(CONTROLLER)
        cluster.launch([BROKER], run.release)

        def is_downloading() -> bool:
            return any(cluster.metadata(BROKER).glob("*.checkpoint.part"))

        wait_for("a download", is_downloading)
        if run.is_control:
            wait_for("the end of the download", lambda: not is_downloading())
        cluster.kill(CONTROLLER)
        require(run.is_control or is_downloading(), "the download ended before the kill")
        cluster.boot([CONTROLLER], run.release)
        if cluster.wait_brokers([BROKER], 40):
            return Observation(False, "the broker is unfenced")
        errors = cluster.logged(BROKER, "UNKNOWN_SERVER_ERROR")
        require(is_downloading() and errors > 10, "the broker has another problem")
        return Observation(True, "40 s after the restart, the broker still repeats FETCH_SNAPSHOT, and gets UNKNOWN_SERVER_ERROR")


FINDINGS = [
    Finding(
        "stuck-snapshot-download", "4.4.0", "real servers",
        "a broker never finishes its download of a snapshot if the only controller restarts meanwhile",
        "the controller restarts after the download", stuck_snapshot_download,
    ),
]  # fmt: skip
