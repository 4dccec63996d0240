//! Computes the new state of a partition after a change: the leader, the in-sync replicas, and whether a reassignment
//! is complete (`4.4:…/controller/PartitionChangeBuilder.java`).

use determinism::java::HashTable;
use records::Uuid;
use records::metadata::{PartitionChangeRecord, PartitionRecord, VersionedRecord};
use releases::ReplicationRules;
use releases::replication::{IsrShrinkEpoch, LastKnownLeader, LastKnownLeaderNote};

use crate::broker_partitions::{NO_LEADER, TopicPartition};
use crate::control_state::elr;
use crate::reassignment::{Reassignment, is_subset};

/// Value of `leader` in a record that does not change the leader.
pub(crate) const NO_LEADER_CHANGE: i32 = -2;
/// Value of `leaderRecoveryState` in a record that does not change this state.
const NO_RECOVERY_STATE_CHANGE: i8 = -1;
/// Value of `leaderRecoveryState` for a leader that was elected uncleanly and has not recovered yet.
pub(crate) const RECOVERING: i8 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Election {
    /// Elects the first replica if it can lead; otherwise like `Online`.
    Preferred,
    /// Keeps the current leader if it can still lead; otherwise elects another replica, without data loss if possible.
    Online,
    /// Like `Online`, but as a last resort elects any replica that may lead, even if it is out of sync.
    Unclean,
}

/// The cluster settings and broker state that a partition change depends on.
#[derive(Clone, Copy)]
#[allow(clippy::struct_excessive_bools, reason = "independent capabilities")]
pub(crate) struct ChangeContext<'a> {
    pub(crate) rules: &'a ReplicationRules,
    pub(crate) is_elr_enabled: bool,
    pub(crate) removed_replica_leaves_elr: bool,
    /// Whether the metadata.version requires a new leader epoch when the ISR shrinks.
    pub(crate) bump_on_isr_shrink: bool,
    pub(crate) supports_leader_recovery: bool,
    pub(crate) supports_directories: bool,
    pub(crate) record_version: i16,
    /// `min.insync.replicas` of the topic, but at most its number of replicas.
    pub(crate) min_isr: i32,
    /// Whether the broker's state allows it to lead this partition, regardless of whether its replica is in sync.
    pub(crate) may_lead: &'a dyn Fn(i32) -> bool,
    /// The log directory that a broker chooses for a new replica.
    pub(crate) default_directory: &'a dyn Fn(i32) -> Uuid,
}

/// A change that is being built, with the target values so far.
pub(crate) struct PartitionChange<'a> {
    tp: TopicPartition,
    partition: &'a PartitionRecord,
    context: ChangeContext<'a>,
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
        tp: TopicPartition,
        partition: &'a PartitionRecord,
        context: ChangeContext<'a>,
    ) -> Self {
        let replicas = partition.replicas.iter().copied();
        PartitionChange {
            tp,
            partition,
            context,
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
        }
    }

    /// Builds the change as if eligible leader replicas were disabled.
    pub(crate) fn disable_eligible_leaders(&mut self) {
        self.context.is_elr_enabled = false;
    }

    pub(crate) fn set_directory(&mut self, broker: i32, directory: Uuid) {
        self.directories.retain(|(id, _)| *id != broker);
        self.directories.push((broker, directory));
    }

    /// The record for the change; `None` if nothing changes.
    pub(crate) fn build(mut self) -> Option<VersionedRecord> {
        let mut record = PartitionChangeRecord {
            topic_id: self.tp.topic,
            partition_id: self.tp.partition,
            leader: NO_LEADER_CHANGE,
            leader_recovery_state: NO_RECOVERY_STATE_CHANGE,
            ..Default::default()
        };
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
        let allows_empty_isr = self.context.is_elr_enabled;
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
        (!is_no_change(&record)).then(|| VersionedRecord::new(self.context.record_version, record))
    }

    fn complete_reassignment(&mut self) {
        let reassignment = Reassignment {
            replicas: &self.replicas,
            removing: &self.removing,
            adding: &self.adding,
        };
        let completion_rule = self.context.rules.reassignment_end;
        if let Some((replicas, isr)) = reassignment.try_complete(&self.isr, completion_rule) {
            (self.replicas, self.isr) = (replicas, isr);
            self.removing.clear();
            self.adding.clear();
        }
    }

    /// If the ISR falls below its minimum, the replicas that leave it become eligible leader replicas (ELR).
    fn populate_elr(&mut self) {
        if !self.context.is_elr_enabled {
            return;
        }
        if self.isr.len() as i64 >= i64::from(self.context.min_isr) {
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
        self.elr = candidates
            .into_iter()
            .filter(|replica| !self.isr.contains(replica))
            .filter(|replica| self.unclean_shutdown != Some(*replica))
            .filter(|replica| {
                !self.context.removed_replica_leaves_elr || self.replicas.contains(replica)
            })
            .collect();
    }

    fn is_clean_candidate(&self, replica: i32) -> bool {
        let is_in_isr_or_elr =
            self.isr.contains(&replica) || (self.isr.is_empty() && self.elr.contains(&replica));
        is_in_isr_or_elr && (self.context.may_lead)(replica)
    }

    fn last_known_leader(&self) -> Option<i32> {
        let last_known_elr = self.partition.last_known_elr.as_deref().unwrap_or_default();
        let is_last_resort =
            self.context.is_elr_enabled && self.elr.is_empty() && self.isr.is_empty();
        match last_known_elr {
            [leader] if is_last_resort => match self.context.rules.last_known_leader {
                LastKnownLeader::EvenIfFenced => Some(*leader),
                LastKnownLeader::WhenAlive => {
                    Some(*leader).filter(|leader| (self.context.may_lead)(*leader))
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
            let mut candidates = candidates.filter(|replica| (self.context.may_lead)(**replica));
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
                && self.context.supports_leader_recovery
            {
                record.leader_recovery_state = RECOVERING;
            }
        }
    }

    fn write_elr(&mut self, record: &mut PartitionChangeRecord) {
        let is_clean = record.isr.is_none(); // So far, only an unclean election has set `isr`.
        if !is_clean || !self.context.is_elr_enabled {
            self.elr.clear();
        }
        if self.elr != elr(self.partition) {
            record.eligible_leader_replicas = Some(self.elr.clone());
        }
    }

    fn bump_epoch_on_isr_shrink(&self, record: &mut PartitionChangeRecord) {
        // `WhenWanted` compares with the target ISR, `WhenWritten` only with an ISR that the record contains.
        let isr = match (&record.isr, self.context.rules.isr_shrink_epoch) {
            (_, IsrShrinkEpoch::WhenWanted) => &self.isr,
            (Some(isr), IsrShrinkEpoch::WhenWritten) => isr,
            (None, IsrShrinkEpoch::WhenWritten) => return,
        };
        let shrinks = !is_subset(&self.partition.isr, isr);
        if self.context.bump_on_isr_shrink && record.leader == NO_LEADER_CHANGE && shrinks {
            record.leader = self.partition.leader;
        }
    }

    fn write_last_known_leader(&self, record: &mut PartitionChangeRecord) {
        if !self.context.is_elr_enabled {
            return;
        }
        let last_known_elr = self.partition.last_known_elr.as_deref().unwrap_or_default();
        let current = self.partition.leader;
        // Kafka stores the last known leader when the ISR becomes empty (`WithInSyncReplicas`) or the leader is lost (`WithLeader`).
        let (should_set, should_clear) = match self.context.rules.last_known_leader_note {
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
            if self.context.supports_directories {
                let directory_of = |replica: &i32| {
                    let entry = self.directories.iter().find(|(id, _)| id == replica);
                    entry.map_or_else(
                        || (self.context.default_directory)(*replica),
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

fn is_no_change(record: &PartitionChangeRecord) -> bool {
    record.isr.is_none()
        && record.eligible_leader_replicas.is_none()
        && record.last_known_elr.is_none()
        && record.leader == NO_LEADER_CHANGE
        && record.replicas.is_none()
        && record.removing_replicas.is_none()
        && record.adding_replicas.is_none()
        && record.leader_recovery_state == NO_RECOVERY_STATE_CHANGE
        && record.directories.is_none()
}
