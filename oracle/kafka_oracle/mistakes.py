"""Operator mistakes, each with the kind of recovery procedure that it is meant to provoke."""

from dataclasses import dataclass

from .combined import Cluster, controller_address
from .servers import CLUSTER_ID


@dataclass(frozen=True)
class Mistake:
    kind: str
    cluster: Cluster
    shell: str
    """Runs in the folder of the stopped cluster."""
    release: str | None = None
    """The release that the operator starts afterwards, if it is another one."""


OLD_SINGLE, SINGLE = Cluster("3.9.2", 1, "static"), Cluster("4.4.0", 1, "static")
STATIC, DYNAMIC = Cluster("3.9.2", 3, "static"), Cluster("4.4.0", 3, "dynamic")
LOG_1, LOG_3 = "data-1/__cluster_metadata-0", "data-3/__cluster_metadata-0"
MOVED_DIRECTORY = "mkdir metadata-1 && echo metadata.log.dir=metadata-1 >> 1.properties"
TWO_HOSTS_LOST = "rm -r data-2 data-3 2.properties 3.properties"


def corrupt(files: str, position: int) -> str:
    return f"for f in {files}; do printf XXXX | dd of=$f bs=1 seek={position} conv=notrunc status=none; done"


MISTAKES = {
    "changed-node-id": Mistake("change-config", OLD_SINGLE, "sed -i 's/^node.id=1/node.id=7/; s/=1@/=7@/' 1.properties"),
    "metadata-dir-reverted": Mistake("change-config", SINGLE, MOVED_DIRECTORY),
    "metadata-dir-moved": Mistake("move-directory", SINGLE, MOVED_DIRECTORY),
    "recreated-voter": Mistake(
        "start-later",
        DYNAMIC,
        f"rm -r data-3 && kafka-storage.sh format -c 3.properties -t {CLUSTER_ID} --no-initial-controllers",
    ),
    "older-release": Mistake("change-release", SINGLE, "true", release="4.0.2"),
    "added-log-dir": Mistake("format-missing", OLD_SINGLE, "mkdir extra-1 && sed -i 's/^log.dirs=.*/&,extra-1/' 1.properties"),
    "lost-disk": Mistake("format-missing", DYNAMIC, "rm -r data-3 && mkdir data-3"),
    "lost-disk-static": Mistake("format-missing", STATIC, "rm -r data-3 && mkdir data-3"),
    "no-cluster-id": Mistake("rewrite-meta-properties", SINGLE, "sed -i /^cluster.id/d data-1/meta.properties"),
    "garbage-quorum-state": Mistake("move-aside", OLD_SINGLE, f"echo garbage > {LOG_1}/quorum-state"),
    "corrupt-segment": Mistake("copy-log", STATIC, corrupt(f"{LOG_3}/*.log", 400)),
    "static-voters-dropped": Mistake(
        "raise-feature",
        OLD_SINGLE,
        f"sed -i 's/^controller.quorum.voters=.*/controller.quorum.bootstrap.servers={controller_address(1)}/' 1.properties",
        release="4.4.0",
    ),
    "corrupt-checkpoints": Mistake("resync", STATIC, corrupt(f"{LOG_3}/*.checkpoint", 200)),
    "static-majority-lost": Mistake("shrink-quorum", STATIC, TWO_HOSTS_LOST),
    "dynamic-majority-lost": Mistake("recreate-voters", DYNAMIC, TWO_HOSTS_LOST),
    "only-copy-destroyed": Mistake("move-aside", SINGLE, f"rm {LOG_1}/*.log && " + corrupt(f"{LOG_1}/*.checkpoint", 200)),
}
