//! Computes the new state of a partition after a change: the leader, the in-sync replicas, and whether a reassignment
//! is complete (`4.4:…/controller/PartitionChangeBuilder.java`).

use determinism::java::HashTable;
use records::Uuid;
use records::feature::{Capability, MetadataVersion};
use records::metadata::{PartitionChangeRecord, PartitionRecord, RecordKind, VersionedRecord};
use releases::replication::{IsrShrinkEpoch, LastKnownLeader, LastKnownLeaderNote};

use crate::broker_partitions::NO_LEADER;
use crate::control_state::elr;
use crate::reassignment::{Reassignment, is_subset};
use crate::result::WriteFailure;
use crate::topic_config::{allows_unclean_elections, min_isr};
use crate::view::View;

/// Value of `leader` in a record that does not change the leader.
pub(crate) const NO_LEADER_CHANGE: i32 = -2;
/// Value of `leaderRecoveryState` in a record that does not change this state.
const NO_RECOVERY_STATE_CHANGE: i8 = -1;
/// Value of `leaderRecoveryState` for a leader that was elected uncleanly and has not recovered yet.
pub(crate) const RECOVERING: i8 = 1;

/// metadata.version 3.2-IV0, the first in which a partition has a leader recovery state.
const LEADER_RECOVERY: MetadataVersion = MetadataVersion(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Election {
    /// Elects the first replica if it can lead; otherwise like `Online`.
    Preferred,
    /// Keeps the current leader if it can still lead; otherwise elects another replica, without data loss if possible.
    Online,
    /// Like `Online`, but as a last resort elects any replica that may lead, even if it is out of sync.
    Unclean,
}

/// A change that is being built, with the target values so far.
pub(crate) struct PartitionChange<'a> {
    view: View<'a>,
    topic: &'a str,
    partition: &'a PartitionRecord,
    is_elr_enabled: bool,
    /// `min.insync.replicas` of the topic, but at most its number of replicas.
    min_isr: i32,
    /// Whether the broker's state allows it to lead this partition, regardless of whether its replica is in sync.
    may_lead: &'a dyn Fn(i32) -> bool,
    pub(crate) election: Election,
    pub(crate) isr: Vec<i32>,
    pub(crate) replicas: Vec<i32>,
    pub(crate) removing: Vec<i32>,
    pub(crate) adding: Vec<i32>,
    pub(crate) recovery_state: i8,
    /// A replica that shut down uncleanly, and may have lost data.
    pub(crate) unclean_shutdown: Option<i32>,
    /// Whether the record may end a reassignment.
    pub(crate) may_end_reassignment: bool,
    directories: Vec<(i32, Uuid)>,
    elr: Vec<i32>,
}

/// The id of the elected leader, and whether the election can lose data.
enum ElectionResult {
    Clean(i32),
    Unclean(i32),
}

impl<'a> PartitionChange<'a> {
    pub(crate) fn new(
        view: View<'a>,
        topic: &'a str,
        partition: &'a PartitionRecord,
        may_lead: &'a dyn Fn(i32) -> bool,
    ) -> Result<Self, WriteFailure> {
        let replicas = partition.replicas.iter().copied();
        Ok(PartitionChange {
            view,
            topic,
            partition,
            is_elr_enabled: view.is_elr_enabled(),
            min_isr: min_isr(view, topic)?,
            may_lead,
            election: Election::Online,
            isr: partition.isr.clone(),
            replicas: partition.replicas.clone(),
            removing: partition.removing_replicas.clone(),
            adding: partition.adding_replicas.clone(),
            recovery_state: partition.leader_recovery_state,
            unclean_shutdown: None,
            may_end_reassignment: true,
            directories: replicas
                .zip(partition.directories.iter().copied())
                .collect(),
            elr: elr(partition).to_vec(),
        })
    }

    /// Allows an unclean election if the topic's configuration does.
    pub(crate) fn use_configured_election(&mut self) {
        if allows_unclean_elections(self.view, self.topic) {
            self.election = Election::Unclean;
        }
    }

    /// Builds the change as if eligible leader replicas were disabled.
    pub(crate) fn disable_eligible_leaders(&mut self) {
        self.is_elr_enabled = false;
    }

    pub(crate) fn set_directory(&mut self, broker: i32, directory: Uuid) {
        self.directories.retain(|(id, _)| *id != broker);
        self.directories.push((broker, directory));
    }

    /// The record for the change; `None` if nothing changes.
    pub(crate) fn build(mut self) -> Option<VersionedRecord> {
        let mut record = PartitionChangeRecord {
            topic_id: self.partition.topic_id,
            partition_id: self.partition.partition_id,
            leader: NO_LEADER_CHANGE,
            leader_recovery_state: NO_RECOVERY_STATE_CHANGE,
            ..Default::default()
        };
        let no_change = record.clone();
        if self.may_end_reassignment {
            self.complete_reassignment();
        }
        self.populate_elr();
        self.elect(&mut record);
        // Writing the current leader into the record bumps the leader epoch.
        let removes_replica = !is_subset(&self.partition.replicas, &self.replicas);
        if record.leader == NO_LEADER_CHANGE && removes_replica {
            record.leader = self.partition.leader;
        }
        self.write_elr(&mut record);
        let allows_empty_isr = self.is_elr_enabled;
        if record.isr.is_none()
            && (!self.isr.is_empty() || allows_empty_isr)
            && self.isr != self.partition.isr
        {
            record.isr = Some(self.isr.clone());
        }
        self.bump_epoch_on_isr_shrink(&mut record);
        self.write_last_known_leader(&mut record);
        self.write_assignment(&mut record);
        if self.recovery_state != self.partition.leader_recovery_state {
            record.leader_recovery_state = self.recovery_state;
        }
        let version = self.view.record_version(RecordKind::PartitionChange);
        (record != no_change).then(|| VersionedRecord::new(version, record))
    }

    fn complete_reassignment(&mut self) {
        let reassignment = Reassignment {
            replicas: &self.replicas,
            removing: &self.removing,
            adding: &self.adding,
        };
        let completion_rule = self.view.rules.replication.reassignment_end;
        if let Some((replicas, isr)) = reassignment.try_complete(&self.isr, completion_rule) {
            (self.replicas, self.isr) = (replicas, isr);
            self.removing.clear();
            self.adding.clear();
        }
    }

    /// If the ISR falls below its minimum, the replicas that leave it become eligible leader replicas (ELR).
    fn populate_elr(&mut self) {
        if !self.is_elr_enabled {
            return;
        }
        if self.isr.len() as i64 >= i64::from(self.min_isr) {
            self.elr.clear();
            return;
        }
        let mut candidates = self.elr.clone();
        for replica in &self.partition.isr {
            if !candidates.contains(replica) {
                candidates.push(*replica);
            }
        }
        // Kafka collects the candidates in a `HashSet`, which determines their order.
        let table = HashTable::copy_of_collection(self.elr.len());
        table.sort(&mut candidates, |replica| *replica);
        let safeguard = self.view.rules.safeguards.removed_replica_leaves_elr;
        self.elr = candidates
            .into_iter()
            .filter(|replica| !self.isr.contains(replica))
            .filter(|replica| self.unclean_shutdown != Some(*replica))
            .filter(|replica| !safeguard.is_present() || self.replicas.contains(replica))
            .collect();
    }

    fn is_clean_candidate(&self, replica: i32) -> bool {
        let is_in_isr_or_elr =
            self.isr.contains(&replica) || (self.isr.is_empty() && self.elr.contains(&replica));
        is_in_isr_or_elr && (self.may_lead)(replica)
    }

    fn last_known_leader(&self) -> Option<i32> {
        let last_known_elr = self.partition.last_known_elr.as_deref().unwrap_or_default();
        let is_last_resort = self.is_elr_enabled && self.elr.is_empty() && self.isr.is_empty();
        match last_known_elr {
            [leader] if is_last_resort => match self.view.rules.replication.last_known_leader {
                LastKnownLeader::EvenIfFenced => Some(*leader),
                LastKnownLeader::WhenAlive => {
                    Some(*leader).filter(|leader| (self.may_lead)(*leader))
                }
            },
            _ => None,
        }
    }

    fn find_leader(&self) -> ElectionResult {
        let current = self.partition.leader;
        let preferred = self.replicas.first().copied().unwrap_or(NO_LEADER);
        if self.election == Election::Preferred && self.is_clean_candidate(preferred) {
            return ElectionResult::Clean(preferred);
        }
        if self.is_clean_candidate(current) {
            return ElectionResult::Clean(current);
        }
        let candidate = self
            .replicas
            .iter()
            .find(|replica| self.is_clean_candidate(**replica));
        if let Some(leader) = candidate {
            return ElectionResult::Clean(*leader);
        }
        if let Some(leader) = self.last_known_leader() {
            return ElectionResult::Unclean(leader);
        }
        if self.election == Election::Unclean {
            let candidates = self.replicas.iter();
            let mut candidates = candidates.filter(|replica| (self.may_lead)(**replica));
            if let Some(leader) = candidates.next() {
                return ElectionResult::Unclean(*leader);
            }
        }
        ElectionResult::Clean(NO_LEADER)
    }

    fn elect(&mut self, record: &mut PartitionChangeRecord) {
        let result = self.find_leader();
        let (ElectionResult::Clean(leader) | ElectionResult::Unclean(leader)) = result;
        if leader == self.partition.leader {
            return;
        }
        if self.elr.contains(&leader) {
            self.isr = vec![leader];
            self.elr.retain(|replica| *replica != leader);
        }
        record.leader = leader;
        if let ElectionResult::Unclean(_) = result {
            record.isr = Some(vec![leader]);
            if self.partition.leader_recovery_state != RECOVERING
                && self.view.metadata_version() >= Some(LEADER_RECOVERY)
            {
                record.leader_recovery_state = RECOVERING;
            }
        }
    }

    fn write_elr(&mut self, record: &mut PartitionChangeRecord) {
        let is_clean = record.isr.is_none(); // So far, only an unclean election has set `isr`.
        if !is_clean || !self.is_elr_enabled {
            self.elr.clear();
        }
        if self.elr != elr(self.partition) {
            record.eligible_leader_replicas = Some(self.elr.clone());
        }
    }

    fn bump_epoch_on_isr_shrink(&self, record: &mut PartitionChangeRecord) {
        // `WhenWanted` compares with the target ISR, `WhenWritten` only with an ISR that the record contains.
        let isr = match (&record.isr, self.view.rules.replication.isr_shrink_epoch) {
            (_, IsrShrinkEpoch::WhenWanted) => &self.isr,
            (Some(isr), IsrShrinkEpoch::WhenWritten) => isr,
            (None, IsrShrinkEpoch::WhenWritten) => return,
        };
        let shrinks = !is_subset(&self.partition.isr, isr);
        if shrinks
            && record.leader == NO_LEADER_CHANGE
            && !self.view.supports(Capability::LeaderEpochKeptOnIsrShrink)
        {
            record.leader = self.partition.leader;
        }
    }

    fn write_last_known_leader(&self, record: &mut PartitionChangeRecord) {
        if !self.is_elr_enabled {
            return;
        }
        let last_known_elr = self.partition.last_known_elr.as_deref().unwrap_or_default();
        let current = self.partition.leader;
        // Kafka stores the last known leader when the ISR becomes empty (`WithInSyncReplicas`) or the leader is lost (`WithLeader`).
        let (should_set, should_clear) = match self.view.rules.replication.last_known_leader_note {
            LastKnownLeaderNote::WithInSyncReplicas => {
                let empties_isr = record.isr.as_ref().is_some_and(Vec::is_empty);
                let has_leader =
                    record.leader >= 0 || (current != NO_LEADER && record.leader != NO_LEADER);
                (empties_isr && last_known_elr != [current], has_leader)
            }
            LastKnownLeaderNote::WithLeader => (
                record.leader == NO_LEADER && last_known_elr.is_empty(),
                record.leader >= 0,
            ),
        };
        if should_set {
            record.last_known_elr = Some(vec![current]);
        } else if should_clear && !last_known_elr.is_empty() {
            record.last_known_elr = Some(Vec::new());
        }
    }

    fn write_assignment(&self, record: &mut PartitionChangeRecord) {
        if !self.replicas.is_empty() {
            if self.view.supports(Capability::DirectoryAssignment) {
                let directory_of = |replica: &i32| {
                    let entry = self.directories.iter().find(|(id, _)| id == replica);
                    entry.map_or_else(
                        || self.view.default_directory(*replica),
                        |(_, directory)| *directory,
                    )
                };
                let directories: Vec<Uuid> = self.replicas.iter().map(directory_of).collect();
                if directories != self.partition.directories {
                    record.directories = Some(directories);
                }
            }
            if self.replicas != self.partition.replicas {
                record.replicas = Some(self.replicas.clone());
            }
        }
        if self.removing != self.partition.removing_replicas {
            record.removing_replicas = Some(self.removing.clone());
        }
        if self.adding != self.partition.adding_replicas {
            record.adding_replicas = Some(self.adding.clone());
        }
    }
}
