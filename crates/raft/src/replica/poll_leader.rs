//! The work of a leader during a poll: it appends, announces itself to the voters, and resigns if necessary.

use determinism::java::HashTable;
use records::ReplicaKey;
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::raft::BeginQuorumEpochTargets;

use super::poll_outcome::{PollOutcome, RoleChange};
use super::shared::{Cx, Shared};
use crate::RaftFault;
use crate::message::{BeginQuorumEpochRequest, Request};
use crate::role::{EpochState, Leader};

impl Leader {
    pub(super) fn poll(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
    ) -> Result<PollOutcome, RaftFault> {
        self.maybe_notify_listeners(shared);
        let check_quorum_ms = self.time_until_check_quorum_expires_ms(cx.now_ms);
        if shared.shutdown.is_some() || self.is_resign_requested() || check_quorum_ms == 0 {
            let preferred_successors = self.other_voters_by_descending_end_offset();
            return Ok(PollOutcome::Change(RoleChange::Resigned {
                preferred_successors,
            }));
        }
        let voter_change_ms = self.expire_voter_changes(shared, cx.now_ms);
        let drain_ms = self.maybe_append_batches(shared, cx)?;
        let begin_epoch_ms = self.maybe_send_begin_quorum_epoch(shared, cx)?;
        let waits_ms = [drain_ms, begin_epoch_ms, check_quorum_ms, voter_change_ms];
        Ok(PollOutcome::Wait(
            waits_ms.into_iter().fold(i64::MAX, i64::min),
        ))
    }

    /// Returns the time to wait before the next attempt, in ms.
    fn maybe_send_begin_quorum_epoch(
        &mut self,
        shared: &mut Shared,
        cx: &Cx<'_>,
    ) -> Result<i64, RaftFault> {
        let remaining_ms = self.time_until_begin_quorum_epoch_ms(cx.now_ms);
        let rule = shared.rules.raft.begin_quorum_epoch_targets;
        if remaining_ms != 0 && rule != BeginQuorumEpochTargets::UnacknowledgedVoters {
            return Ok(remaining_ms);
        }
        let targets = match rule {
            BeginQuorumEpochTargets::EveryVoter => {
                let order = shared.rules.raft.voter_keys_order;
                let mut keys = shared.voters().keys_in_set_order(order);
                keys.retain(|key| key.id != self.local_id());
                // Kafka collects the remaining keys into a new `HashSet`, which changes their order.
                HashTable::new().sort(&mut keys, ReplicaKey::hash_code);
                keys
            }
            BeginQuorumEpochTargets::SilentVoters => self.voters_without_recent_fetch(cx.now_ms),
            BeginQuorumEpochTargets::UnacknowledgedVoters => {
                let unacked_voters = self
                    .voter_states()
                    .iter()
                    .filter(|state| !state.has_acknowledged_leader);
                unacked_voters.map(|state| state.key).collect()
            }
        };
        let wait_ms = shared.maybe_send_to_voters(cx, &targets, |shared, voter| {
            Ok(self.build_begin_quorum_epoch(shared, voter))
        })?;
        self.restart_begin_quorum_epoch_timer(cx.now_ms);
        if mutant!(shared.rules, CheckQuorumCountsRequests) {
            self.restart_check_quorum_timer(cx.now_ms);
        }
        Ok(wait_ms)
    }

    fn build_begin_quorum_epoch(&self, shared: &Shared, voter: ReplicaKey) -> Request {
        Request::BeginQuorumEpoch(BeginQuorumEpochRequest {
            cluster_id: Some(shared.config.cluster_id.clone()),
            voter_id: voter.id.0,
            voter_directory_id: voter.directory_id_or_zero(),
            leader_id: self.local_id().0,
            leader_epoch: self.epoch(),
            leader_endpoints: self.leader_endpoints(),
        })
    }
}
