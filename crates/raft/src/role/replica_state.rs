use raft_log::log::LogPosition;
use records::ReplicaKey;

use crate::Endpoints;
use crate::voter_set::matches_key;

/// The replication progress that the leader tracks for each replica, including itself.
///
/// Source: `ReplicaState` in `4.4:raft/…/LeaderState.java`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReplicaState {
    pub(crate) key: ReplicaKey,
    pub(crate) listeners: Endpoints,
    pub(crate) end_offset: Option<i64>,
    /// The position of the end offset in the leader's files, at the time when the replica reported it.
    pub(crate) end_position: LogPosition,
    pub(crate) last_fetch_ms: i64,
    pub(crate) last_fetch_leader_end_offset: i64,
    pub(crate) last_caught_up_ms: i64,
    pub(crate) has_acknowledged_leader: bool,
}

impl ReplicaState {
    pub(crate) fn new(key: ReplicaKey, listeners: Endpoints) -> Self {
        ReplicaState {
            key,
            listeners,
            end_offset: None,
            end_position: LogPosition::default(),
            last_fetch_ms: -1,
            last_fetch_leader_end_offset: -1,
            last_caught_up_ms: -1,
            has_acknowledged_leader: false,
        }
    }

    /// Whether the state belongs to this replica. A state without a directory id matches every directory of its node.
    pub(crate) fn matches(&self, key: ReplicaKey) -> bool {
        matches_key(self.key, key)
    }

    /// Handles a fetch from `fetch_offset`: the replica has all records before this offset.
    pub(crate) fn on_fetch(
        &mut self,
        now_ms: i64,
        fetch_offset: i64,
        position: LogPosition,
        leader_end: Option<i64>,
    ) {
        if let Some(leader_end) = leader_end {
            if fetch_offset >= leader_end {
                self.last_caught_up_ms = self.last_caught_up_ms.max(now_ms);
            } else if self.last_fetch_leader_end_offset > 0
                && fetch_offset >= self.last_fetch_leader_end_offset
            {
                // The replica has all records that the leader had at the previous fetch.
                self.last_caught_up_ms = self.last_caught_up_ms.max(self.last_fetch_ms);
            }
            self.last_fetch_leader_end_offset = leader_end;
        }
        self.last_fetch_ms = self.last_fetch_ms.max(now_ms);
        self.end_offset = Some(fetch_offset);
        self.end_position = position;
        self.has_acknowledged_leader = true;
    }
}

#[cfg(test)]
mod tests {
    use records::NodeId;

    use super::*;

    /// Source: `LeaderState.ReplicaState.updateFollowerState` in 4.4:raft/src/main/java/org/apache/kafka/raft.
    #[test]
    fn fetches_update_the_last_caught_up_time() {
        let key = ReplicaKey::of_node(NodeId(2));
        let mut state = ReplicaState::new(key, Endpoints::empty());
        for (now_ms, fetch_offset, leader_end, caught_up_ms) in [
            (50, 9, Some(10), -1),
            (100, 10, Some(10), 100),
            (200, 10, Some(15), 100),
            (300, 15, Some(20), 200),
            (400, 19, Some(20), 200),
            (500, 20, None, 200),
            (600, 20, Some(30), 500),
            (550, 30, Some(30), 550),
            (540, 30, Some(30), 550),
        ] {
            state.on_fetch(now_ms, fetch_offset, LogPosition::default(), leader_end);
            assert_eq!(state.last_caught_up_ms, caught_up_ms, "at {now_ms} ms");
            assert_eq!(state.end_offset, Some(fetch_offset));
        }
        assert_eq!(state.last_fetch_ms, 600, "the fetch time is monotonic");
    }
}
