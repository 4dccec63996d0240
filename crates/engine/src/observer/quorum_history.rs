//! The past leaders and voters of a run, used to recognize the preconditions of known bugs.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use records::{NodeId, ReplicaKey, Uuid};

#[derive(Clone, Debug, Default)]
pub(super) struct QuorumHistory {
    /// The last epoch that each node led, and the start time of that leadership.
    pub(super) last_led: BTreeMap<NodeId, (i32, Time)>,
    /// The release line (minor version of Kafka) of the first process that started.
    pub(super) first_line: Option<records::feature::ReleaseLine>,
    /// Every node that has ever been in a voter set.
    pub(super) voters: BTreeSet<NodeId>,
    /// The current voters that a kraft.version upgrade recorded with a directory id that no longer matches their disk.
    pub(super) lost_voters: Vec<ReplicaKey>,
    /// The last time at which the quorum was unavailable to each broker.
    pub(super) outages: BTreeMap<NodeId, Time>,
}

impl QuorumHistory {
    pub(super) fn voters_appended(
        &mut self,
        base_offset: i64,
        voters: &[ReplicaKey],
        directories: &BTreeMap<NodeId, Uuid>,
    ) {
        // A first voter set after offset 0 comes from a kraft.version upgrade: a quorum formatted as dynamic has one in its first batch.
        if self.voters.is_empty() && base_offset > 0 {
            let is_lost = |key: &&ReplicaKey| {
                directories
                    .get(&key.id)
                    .is_some_and(|actual| key.directory_id != Some(*actual))
            };
            self.lost_voters = voters.iter().filter(is_lost).copied().collect();
        }
        self.voters.extend(voters.iter().map(|key| key.id));
    }
}
