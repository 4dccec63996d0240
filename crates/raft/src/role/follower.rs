use raft_log::checkpoint::RawSnapshotWriter;
use records::digest_text::Text as _;
use records::{NodeId, ReplicaKey};

use super::{EpochState, LogComparison, VoteKind};
use crate::message::Node;
use crate::timer::Timer;
use crate::{Endpoints, ListenerName, RaftFault};

/// A follower fetches from a leader whose endpoints it knows.
///
/// Source: `4.4:raft/…/FollowerState.java`.
#[derive(Clone, Debug)]
pub(crate) struct Follower {
    pub(crate) epoch: i32,
    pub(crate) leader: NodeId,
    pub(crate) leader_endpoints: Endpoints,
    pub(crate) voted_key: Option<ReplicaKey>,
    pub(crate) high_watermark: Option<i64>,
    pub(crate) fetch_timeout_ms: i64,
    pub(crate) fetch_timer: Timer,
    pub(crate) update_voter_period_ms: i64,
    pub(crate) update_voter_timer: Timer,
    /// Set by [`Self::on_leader_response`]. The follower then rejects pre-votes, unless `has_leader_resigned` is set.
    pub(crate) has_fetched_from_leader: bool,
    /// Whether the leader has resigned. Only set in releases where a resignation lets the follower grant pre-votes.
    pub(crate) has_leader_resigned: bool,
    /// With kraft.version 0: whether the leader of this epoch knows the endpoints and versions of this voter.
    pub(crate) has_updated_leader: bool,
    /// The snapshot that the follower is fetching instead of batches.
    pub(crate) fetching_snapshot: Option<RawSnapshotWriter>,
}

impl Follower {
    pub(crate) fn leader_node(&self, listener: &ListenerName) -> Result<Node, RaftFault> {
        let address = self.leader_endpoints.address(listener).ok_or_else(|| {
            RaftFault::illegal(format!(
                "unknown endpoint of leader {} at listener {listener}, known are {}",
                self.leader, self.leader_endpoints
            ))
        })?;
        Ok(Node {
            id: self.leader.0,
            address: address.clone(),
        })
    }

    /// Records that the leader answered a fetch or a voter update, and restarts the fetch timeout.
    pub(crate) fn on_leader_response(&mut self, now_ms: i64) {
        self.fetch_timer.restart(now_ms, self.fetch_timeout_ms);
        self.has_fetched_from_leader = true;
    }

    pub(crate) fn restart_update_voter_period(&mut self, now_ms: i64) {
        self.update_voter_timer
            .restart(now_ms, self.update_voter_period_ms);
    }

    /// Sets the high watermark that the leader reported. Returns whether it moved.
    pub(crate) fn update_high_watermark(&mut self, offset: i64) -> Result<bool, RaftFault> {
        if offset < 0 || self.high_watermark.is_some_and(|known| offset < known) {
            return Err(RaftFault::illegal(format!(
                "the high watermark would go from {} to {offset}",
                self.high_watermark.to_text()
            )));
        }
        Ok(self.high_watermark.replace(offset) != Some(offset))
    }
}

impl EpochState for Follower {
    fn epoch(&self) -> i32 {
        self.epoch
    }

    fn leader(&self) -> Option<NodeId> {
        Some(self.leader)
    }

    fn leader_endpoints(&self) -> Endpoints {
        self.leader_endpoints.clone()
    }

    fn voted_key(&self) -> Option<ReplicaKey> {
        self.voted_key
    }

    fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }

    fn can_grant_vote(&self, _replica: ReplicaKey, log: LogComparison, kind: VoteKind) -> bool {
        let is_eligible = kind == VoteKind::PreVote && log == LogComparison::UpToDate;
        is_eligible && (!self.has_fetched_from_leader || self.has_leader_resigned)
    }
}
