//! Derives a node's voter set from its files and configuration, for comparison with its in-memory state.

use raft_log::batch::Batch;
use records::control::{ControlRecord, VotersRecord};
use records::{NodeId, ReplicaKey};
use world::Machine;

use super::activation::snapshot_voters;
use super::expected_bootstrap::latest_snapshot;

#[derive(Clone, Debug, Default)]
pub(super) struct StoredVoters {
    /// The voter sets in the log, each with the last offset of its batch.
    in_log: Vec<(i64, Vec<ReplicaKey>)>,
    /// The voters if the log has no voter set: from the latest snapshot, or else from the configuration. Computed on first use.
    fallback: Option<Vec<ReplicaKey>>,
}

impl StoredVoters {
    pub(super) fn append(&mut self, batch: &Batch) {
        self.in_log
            .extend(voters_in(batch).map(|voters| (batch.last_offset(), voters)));
    }

    pub(super) fn truncate(&mut self, end_offset: i64) {
        self.in_log.retain(|(offset, _)| *offset < end_offset);
        self.fallback = None;
    }

    pub(super) fn reset(&mut self) {
        *self = StoredVoters::default();
    }

    /// The offset of the last voter set in the log; `None` if the log has none.
    pub(super) fn offset(&self) -> Option<i64> {
        self.in_log.last().map(|(offset, _)| *offset)
    }

    pub(super) fn current(&mut self, machine: &Machine) -> &[ReplicaKey] {
        if let Some((_, voters)) = self.in_log.last() {
            return voters;
        }
        self.fallback.get_or_insert_with(|| fallback(machine))
    }

    /// The ids of [`Self::current`], sorted. This does not fill the cache.
    pub(super) fn sorted_ids(&self, machine: &Machine) -> Vec<i32> {
        let ids = |keys: &Vec<ReplicaKey>| keys.iter().map(|key| key.id.0).collect::<Vec<_>>();
        let known = self
            .in_log
            .last()
            .map(|(_, voters)| voters)
            .or(self.fallback.as_ref());
        let mut ids = known.map_or_else(|| ids(&fallback(machine)), ids);
        ids.sort_unstable();
        ids
    }
}

fn fallback(machine: &Machine) -> Vec<ReplicaKey> {
    let stored = latest_snapshot(machine).and_then(|id| snapshot_voters(machine, id));
    let configured = machine.started_config().server().quorum_voters.iter();
    let configured = configured.map(|(id, _)| ReplicaKey::of_node(*id));
    stored.map_or_else(|| configured.collect(), |record| keys(&record))
}

/// The last voter set in a batch.
pub(super) fn voters_in(batch: &Batch) -> Option<Vec<ReplicaKey>> {
    if !batch.is_control() {
        return None;
    }
    batch
        .shared_control_records()
        .ok()?
        .iter()
        .rev()
        .find_map(|record| match record {
            ControlRecord::KRaftVoters(record) => Some(keys(record)),
            _ => None,
        })
}

fn keys(record: &VotersRecord) -> Vec<ReplicaKey> {
    let voters = record.voters.iter();
    voters
        .map(|voter| ReplicaKey::new(NodeId(voter.voter_id), voter.voter_directory_id))
        .collect()
}
