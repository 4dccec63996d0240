//! Damages or replaces the disk of one voter while all nodes have the same log.

use determinism::{Rng, Time};
use disk::Operation;
use records::NodeId;
use scenario::Spanned;
use scenario::action::{DiskAction, DiskPoint, FileRef, NodeSelector, Nodes, ProcessAction};
use scenario::condition::Fact;

use super::liveness::CLUSTER_RECOVERS;
use super::situation_runner::{await_log_past, lose_disk, new_disk};
use crate::workload::Cluster;

/// The smallest quorum in which one voter can lose acknowledged data.
const MIN_VOTERS: usize = 3;
/// How long a process gets to reject a wrong disk.
const WRONG_DISK_TIME: Time = Time::from_secs(1);
/// How long a node of another cluster tries to join.
const FOREIGN_CLUSTER_TIME: Time = Time::from_secs(5);
const OTHER_CLUSTER_ID: &str = "b3RoZXItY2x1c3Rlci0wMQ";
/// The first bit of a segment that its checksum covers: the bytes before it are offsets, lengths, the epoch and the checksum.
const FIRST_CHECKSUMMED_BIT: u64 = 8 * 21;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DiskDamage {
    /// The disk is lost, and an empty one is formatted.
    Lost,
    /// The disk is restored to its state from before the faults.
    StaleBackup,
    /// Two nodes start with each other's disk.
    Swapped,
    /// The node starts with a copy of another node's disk.
    Cloned,
    /// An empty disk is formatted for another cluster, as if by mistake, and the node runs with it for some time.
    WrongCluster,
    /// A read at the next start returns log data with a flipped bit.
    FlippedBit,
    /// The directory entry of a file is lost.
    MissingFile,
}

const DAMAGE_KINDS: [(DiskDamage, &str); 7] = [
    (DiskDamage::Lost, "a lost disk"),
    (DiskDamage::StaleBackup, "an old disk"),
    (DiskDamage::Swapped, "swapped disks"),
    (DiskDamage::Cloned, "a cloned disk"),
    (DiskDamage::WrongCluster, "a disk of another cluster"),
    (DiskDamage::FlippedBit, "a wrong bit in the log"),
    (DiskDamage::MissingFile, "a lost file name"),
];

/// The files that a process does not need in order to start.
const OPTIONAL_FILES: [&str; 3] = [
    "quorum-state",
    "leader-epoch-checkpoint",
    "partition.metadata",
];

/// Disk damage that is injected at the end of a run.
#[derive(Clone, Debug)]
pub(super) struct PlannedDamage {
    kind: DiskDamage,
    pub(super) description: &'static str,
    victim: NodeId,
    rng: Rng,
}

impl PlannedDamage {
    /// Plans random damage with a probability of `percentage`. Returns `None` otherwise, or if there are too few voters.
    pub(super) fn random(cluster: &Cluster, percentage: u64) -> Option<Self> {
        let mut rng = cluster.rng("mishap");
        let voters = &cluster.run.spec().controllers;
        if !rng.chance(percentage, 100) || voters.len() < MIN_VOTERS {
            return None;
        }
        let (kind, description) = rng.pick(&DAMAGE_KINDS).copied()?;
        let victim = rng.pick(voters).copied()?;
        Some(PlannedDamage {
            kind,
            description,
            victim,
            rng,
        })
    }

    pub(super) fn prepare(&self, cluster: &mut Cluster) {
        if self.kind == DiskDamage::StaleBackup {
            cluster.act(back_up(self.victim));
        }
    }

    /// Waits until all nodes have the same log, and injects the damage. Returns the time to catch up; `None` on timeout.
    pub(super) fn inject(mut self, cluster: &mut Cluster) -> Option<Time> {
        cluster.eventually(Fact::Converged, CLUSTER_RECOVERS)?;
        let (victim, committed) = (self.victim, cluster.run.high_watermark());
        match self.kind {
            DiskDamage::Lost => lose_disk(cluster, victim),
            DiskDamage::StaleBackup => {
                cluster.crash_without_restart(victim);
                cluster.act(restore(victim));
            }
            DiskDamage::Swapped => {
                let other = self.rng.pick(&cluster.others(victim)).copied()?;
                let swap =
                    || DiskAction::Swap(Spanned::unspanned(victim), Spanned::unspanned(other));
                cluster.crash_without_restart(victim);
                cluster.crash_without_restart(other);
                cluster.act(swap());
                run_temporarily(cluster, &[victim, other], WRONG_DISK_TIME);
                cluster.act(swap());
                cluster.allow_restart(other, Time::from_millis(self.rng.range(0, 3_000)));
            }
            DiskDamage::Cloned => {
                let other = self.rng.pick(&cluster.others(victim)).copied()?;
                cluster.crash_without_restart(victim);
                cluster.act(back_up(victim));
                cluster.act(DiskAction::Clone {
                    from: Spanned::unspanned(other),
                    to: Spanned::unspanned(victim),
                });
                run_temporarily(cluster, &[victim], WRONG_DISK_TIME);
                cluster.act(restore(victim));
            }
            DiskDamage::WrongCluster => {
                cluster.crash_without_restart(victim);
                cluster.act(back_up(victim));
                cluster.act(new_disk(cluster, victim, Some(OTHER_CLUSTER_ID)));
                run_temporarily(cluster, &[victim], FOREIGN_CLUSTER_TIME);
                cluster.act(restore(victim));
            }
            DiskDamage::FlippedBit => {
                cluster.crash_without_restart(victim);
                cluster.act(ProcessAction::Flip {
                    nodes: Nodes::single(victim),
                    at: DiskPoint {
                        what: Some((Operation::Read, "*.log".to_owned())),
                        nth: 1,
                    },
                    bit: FIRST_CHECKSUMMED_BIT + self.rng.below(300),
                });
            }
            DiskDamage::MissingFile => {
                cluster.crash_without_restart(victim);
                cluster.run_for(Time::ZERO);
                let machine = cluster.machine(victim);
                let directory = machine.partition_dir().to_owned();
                let exists = |name: &&&str| {
                    let path = disk::path::join(&directory, name);
                    machine.disk().peek(&path).is_some()
                };
                let existing: Vec<&str> = OPTIONAL_FILES.iter().filter(exists).copied().collect();
                if let Some(name) = self.rng.pick(&existing) {
                    cluster.act(DiskAction::Remove(Spanned::unspanned(FileRef {
                        node: NodeSelector::Number(victim),
                        path: disk::path::join(raft_log::log::METADATA_LOG_DIR_NAME, name),
                    })));
                }
            }
        }
        cluster.allow_restart(victim, Time::from_millis(self.rng.range(200, 5_000)));
        await_log_past(cluster, victim, committed)
    }
}

const BACKUP_NAME: &str = "kept";

pub(super) fn back_up(node: NodeId) -> DiskAction {
    DiskAction::BackUp {
        node: Spanned::unspanned(node),
        name: Spanned::unspanned(BACKUP_NAME.to_owned()),
        is_synced_only: true,
    }
}

pub(super) fn restore(node: NodeId) -> DiskAction {
    DiskAction::Restore {
        name: Spanned::unspanned(BACKUP_NAME.to_owned()),
        node: Spanned::unspanned(node),
    }
}

/// Starts the nodes `ids`, and kills those that still run after `length`. Kafka may refuse to start on a foreign or damaged disk.
pub(super) fn run_temporarily(cluster: &mut Cluster, ids: &[NodeId], length: Time) {
    for id in ids {
        let release = cluster.machine(*id).rules().release;
        cluster.act(ProcessAction::Start(Nodes::single(*id), Some(release)));
    }
    cluster.run_for(length);
    let is_up = |id: &&NodeId| cluster.machine(**id).process().is_some();
    let running_nodes: Vec<NodeId> = ids.iter().filter(is_up).copied().collect();
    for id in running_nodes {
        cluster.crash_without_restart(id);
    }
}
