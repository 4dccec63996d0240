//! Damages or replaces the disk of one voter while all nodes have the same log.

use determinism::{Rng, Time};
use records::NodeId;
use scenario::Action;
use scenario::action::{DiskAction, Nodes, ProcessAction};
use scenario::condition::Fact;

use super::situation_runner::{await_log_past, new_disk};
use crate::workload::{CLUSTER_RECOVERS, Cluster, Draw, file_on, parse_action};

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
        let (kind, description) = rng.choose(&DAMAGE_KINDS);
        let victim = rng.choose(voters);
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
        cluster.crash_without_restart(victim);
        match self.kind {
            DiskDamage::Lost => cluster.act(new_disk(cluster, victim, None)),
            DiskDamage::StaleBackup => cluster.act(restore(victim)),
            DiskDamage::Swapped => {
                let other = self.rng.choose(&cluster.others(victim));
                let swap = format!("swap {victim} {other}");
                cluster.crash_without_restart(other);
                cluster.command(&swap);
                run_temporarily(cluster, &[victim, other], WRONG_DISK_TIME);
                cluster.command(&swap);
                cluster.allow_restart(other, self.rng.millis(0..3_000));
            }
            DiskDamage::Cloned => {
                let other = self.rng.choose(&cluster.others(victim));
                cluster.act(back_up(victim));
                cluster.command(&format!("clone {other} to {victim}"));
                run_temporarily(cluster, &[victim], WRONG_DISK_TIME);
                cluster.act(restore(victim));
            }
            DiskDamage::WrongCluster => {
                cluster.act(back_up(victim));
                cluster.act(new_disk(cluster, victim, Some(OTHER_CLUSTER_ID)));
                run_temporarily(cluster, &[victim], FOREIGN_CLUSTER_TIME);
                cluster.act(restore(victim));
            }
            DiskDamage::FlippedBit => {
                let bit = FIRST_CHECKSUMMED_BIT + self.rng.below(300);
                let line = format!("flip {victim} at read of *.log bit {bit}");
                cluster.command(&line);
            }
            DiskDamage::MissingFile => {
                cluster.run_for(Time::ZERO);
                let machine = cluster.machine(victim);
                let directory = machine.partition_dir().to_owned();
                let exists = |name: &&&str| {
                    let path = disk::path::join(&directory, name);
                    machine.disk().peek(&path).is_some()
                };
                let existing: Vec<&str> = OPTIONAL_FILES.iter().filter(exists).copied().collect();
                if let Some(name) = self.rng.pick(&existing) {
                    let path = disk::path::join(raft_log::log::METADATA_LOG_DIR_NAME, name);
                    cluster.act(DiskAction::Remove(file_on(victim, path)));
                }
            }
        }
        cluster.allow_restart(victim, self.rng.millis(200..5_000));
        await_log_past(cluster, victim, committed)
    }
}

pub(super) fn back_up(node: NodeId) -> Action {
    parse_action(&format!("back-up {node} as kept synced-only"))
}

pub(super) fn restore(node: NodeId) -> Action {
    parse_action(&format!("restore kept to {node}"))
}

/// Starts the nodes `ids`, and kills those that still run after `length`. Kafka may refuse to start on a foreign or damaged disk.
pub(super) fn run_temporarily(cluster: &mut Cluster, ids: &[NodeId], length: Time) {
    for id in ids {
        let release = cluster.machine(*id).rules().release;
        cluster.act(ProcessAction::Start(Nodes::single(*id), Some(release)));
    }
    cluster.run_for(length);
    for id in ids {
        if cluster.run.is_up(*id) {
            cluster.crash_without_restart(*id);
        }
    }
}
