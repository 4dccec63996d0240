use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use determinism::java::{HashTable, sort_as_immutable_set};
use raft_log::log::LogPosition;
use records::digest_text::Text as _;
use records::{NodeId, ReplicaKey};
use releases::raft::{CheckQuorum, CommitEpoch, LeaderOutsideVoters};
use releases::{Rules, mutant}; // `mutant!` is true if a test has injected that bug.

use super::epoch_state::{EpochState, LogComparison, VoteKind};
use super::kraft_version_upgrade::KRaftVersionUpgrade;
use super::{AddVoter, RemoveVoter, ReplicaState};
use crate::accumulator::Accumulator;
use crate::quorum::{majority, next_high_watermark, replicated_to_majority};
use crate::timer::Timer;
use crate::{Endpoints, RaftFault, VoterNode, VoterSet};

/// A leader tracks the progress of every replica, and from it computes the high watermark.
///
/// Source: `4.4:raft/…/LeaderState.java`.
#[derive(Clone, Debug)]
pub(crate) struct Leader {
    pub(crate) start: LeaderStart,
    high_watermark: Option<i64>,
    /// The position of the high watermark in the leader's log files.
    high_watermark_position: LogPosition,
    /// In the order of Kafka's `HashMap`.
    voters: Vec<ReplicaState>,
    /// In the order of Kafka's `HashMap`.
    observers: Vec<ReplicaState>,
    /// Maximum number of observers at the same time. It decides the size of Kafka's map of observers.
    peak_observers: usize,
    /// Voters that fetched since the last reset of the check-quorum timer.
    fetched_voters: BTreeSet<NodeId>,
    check_quorum_timer: Timer,
    begin_quorum_epoch_timer: Timer,
    resign_requested: bool,
    pub(crate) accumulator: Accumulator,
    pub(crate) add_voter: Option<AddVoter>,
    pub(crate) remove_voter: Option<RemoveVoter>,
    pub(crate) kraft_version_upgrade: KRaftVersionUpgrade,
}

/// The leader's data that is fixed at the start of its epoch.
#[derive(Clone, Debug)]
pub(crate) struct LeaderStart {
    pub(crate) local: VoterNode,
    pub(crate) epoch: i32,
    pub(crate) epoch_start_offset: i64,
    pub(crate) voter_set: VoterSet,
    /// Offset of the record with the voter set; `None` for static voters.
    pub(crate) voter_set_offset: Option<i64>,
    pub(crate) kraft_version: i16,
    pub(crate) granting_voters: Vec<NodeId>,
    pub(crate) fetch_timeout_ms: i64,
    pub(crate) rules: Arc<Rules>,
}

/// The leader drops the state of an observer that has not fetched for this long.
const OBSERVER_SESSION_TIMEOUT_MS: i64 = 300_000;

/// An observer can be added as a voter only if it fetched within this time.
const CAUGHT_UP_WITHIN_MS: i64 = 3_600_000;

impl Leader {
    pub(crate) fn new(
        start: LeaderStart,
        accumulator: Accumulator,
        upgrade: KRaftVersionUpgrade,
        now_ms: i64,
    ) -> Self {
        let voters = start
            .voter_set
            .nodes_in_set_order()
            .into_iter()
            .map(|node| {
                let mut state = ReplicaState::new(node.voter_key, node.listeners.clone());
                state.has_acknowledged_leader = node.is_voter(start.local.voter_key);
                state
            });
        Leader {
            check_quorum_timer: Timer::new(now_ms, check_quorum_timeout_ms(start.fetch_timeout_ms)),
            begin_quorum_epoch_timer: Timer::new(now_ms, 0),
            high_watermark: None,
            high_watermark_position: LogPosition::default(),
            voters: in_map_order(voters.collect()),
            observers: Vec::new(),
            peak_observers: 0,
            fetched_voters: BTreeSet::new(),
            resign_requested: false,
            accumulator,
            add_voter: None,
            remove_voter: None,
            kraft_version_upgrade: upgrade,
            start,
        }
    }

    pub(crate) fn local_key(&self) -> ReplicaKey {
        self.start.local.voter_key
    }

    pub(crate) fn local_id(&self) -> NodeId {
        self.local_key().id
    }

    pub(crate) fn request_resign(&mut self) {
        self.resign_requested = true;
    }

    pub(crate) fn is_resign_requested(&self) -> bool {
        self.resign_requested
    }

    /// The voters with their progress, in the order of Kafka's `HashMap`.
    pub(crate) fn voter_states(&self) -> &[ReplicaState] {
        &self.voters
    }

    /// The replicas that fetch but are not voters, after removing those whose session has timed out.
    pub(crate) fn observer_states(&mut self, now_ms: i64) -> &[ReplicaState] {
        let local = self.local_key();
        self.observers.retain(|state| {
            now_ms - state.last_fetch_ms < OBSERVER_SESSION_TIMEOUT_MS || state.key == local
        });
        &self.observers
    }

    fn voter(&self, id: NodeId) -> Option<&ReplicaState> {
        self.voters.iter().find(|state| state.key.id == id)
    }

    fn observer(&self, key: ReplicaKey) -> Option<&ReplicaState> {
        self.observers.iter().find(|state| state.key == key)
    }

    fn add_observer(&mut self, state: ReplicaState) {
        self.observers.push(state);
        self.peak_observers = self.peak_observers.max(self.observers.len());
        let table = HashTable::new().grown_to_fit(self.peak_observers);
        table.sort(&mut self.observers, |state| state.key.hash_code());
    }

    pub(crate) fn time_until_begin_quorum_epoch_ms(&mut self, now_ms: i64) -> i64 {
        self.begin_quorum_epoch_timer.remaining_ms(now_ms)
    }

    pub(crate) fn restart_begin_quorum_epoch_timer(&mut self, now_ms: i64) {
        self.begin_quorum_epoch_timer
            .restart(now_ms, self.begin_quorum_epoch_timeout_ms());
    }

    fn begin_quorum_epoch_timeout_ms(&self) -> i64 {
        self.start.fetch_timeout_ms / 2
    }

    fn other_voters(&self) -> impl Iterator<Item = &ReplicaState> {
        let local = self.local_id();
        self.voters
            .iter()
            .filter(move |state| state.key.id != local)
    }

    /// Voters that have not fetched for half a fetch timeout.
    pub(crate) fn voters_without_recent_fetch(&self, now_ms: i64) -> Vec<ReplicaKey> {
        let mut keys: Vec<ReplicaKey> = self
            .other_voters()
            .filter(|state| now_ms - state.last_fetch_ms >= self.begin_quorum_epoch_timeout_ms())
            .map(|state| state.key)
            .collect();
        HashTable::new().sort(&mut keys, ReplicaKey::hash_code);
        sort_as_immutable_set(&mut keys, ReplicaKey::hash_code);
        keys
    }

    /// The time until the leader must resign unless a majority of the voters fetches, in ms.
    pub(crate) fn time_until_check_quorum_expires_ms(&mut self, now_ms: i64) -> i64 {
        if self.checks_quorum() {
            self.check_quorum_timer.update(now_ms);
        }
        self.peek_check_quorum_ms(now_ms)
    }

    /// Like [`Self::time_until_check_quorum_expires_ms`], but the timer does not learn the time.
    pub(crate) fn peek_check_quorum_ms(&self, now_ms: i64) -> i64 {
        if self.checks_quorum() {
            { self.check_quorum_timer }.remaining_ms(now_ms)
        } else {
            i64::MAX
        }
    }

    fn checks_quorum(&self) -> bool {
        match self.start.rules.raft.check_quorum {
            CheckQuorum::Checked => self.voters.len() != 1,
            CheckQuorum::Unchecked => false,
            CheckQuorum::CheckedByOneVoterToo => true,
        }
    }

    /// Records that a replica fetched. If a majority has fetched, the check-quorum timer restarts.
    pub(crate) fn update_check_quorum(
        &mut self,
        key: ReplicaKey,
        now_ms: i64,
    ) -> Result<(), RaftFault> {
        if key.id == self.local_id() {
            return Err(RaftFault::illegal("a fetch from the leader itself"));
        }
        if self.is_voter(key) || mutant!(self.start.rules, CheckQuorumCountsObservers) {
            self.fetched_voters.insert(key.id);
        }
        // Before the fix of KAFKA-16531, the leader counts itself even if it is not a voter.
        let safeguards = &self.start.rules.safeguards;
        let counts_itself = self.voter(self.local_id()).is_some()
            || !safeguards.leader_outside_voters_needs_more.is_present();
        let mut required_count = majority(self.voters.len());
        if mutant!(self.start.rules, CheckQuorumCountsOne) {
            required_count = required_count.min(2);
        }
        if self.fetched_voters.len() + usize::from(counts_itself) >= required_count {
            self.fetched_voters.clear();
            self.restart_check_quorum_timer(now_ms);
        }
        Ok(())
    }

    pub(crate) fn restart_check_quorum_timer(&mut self, now_ms: i64) {
        let mut timeout_ms = check_quorum_timeout_ms(self.start.fetch_timeout_ms);
        if mutant!(self.start.rules, CheckQuorumIsSlow) {
            timeout_ms *= 10;
        }
        self.check_quorum_timer.restart(now_ms, timeout_ms);
    }

    /// The state of a voter or observer. An unknown replica is added as an observer.
    fn replica_state_mut(&mut self, key: ReplicaKey) -> &mut ReplicaState {
        if let Some(index) = self.voters.iter().position(|state| state.matches(key)) {
            return &mut self.voters[index];
        }
        if self.observer(key).is_none() {
            self.add_observer(ReplicaState::new(key, Endpoints::empty()));
        }
        let index = self.observers.iter().position(|state| state.key == key);
        &mut self.observers[index.expect("the observer exists or was just added")]
    }

    fn is_voter(&self, key: ReplicaKey) -> bool {
        self.voters.iter().any(|state| state.matches(key))
    }

    /// Updates the end of the leader's own log, and the voter set. Returns the high watermark if it moved.
    pub(crate) fn update_local_state(
        &mut self,
        end_offset: i64,
        position: LogPosition,
        last_voter_set: &VoterSet,
    ) -> Result<Option<i64>, RaftFault> {
        let local = self.local_key();
        let state = self.replica_state_mut(local);
        if state.end_offset > Some(end_offset) {
            return Err(RaftFault::illegal(format!(
                "the leader's end offset went from {} back to {end_offset}",
                state.end_offset.to_text()
            )));
        }
        state.end_offset = Some(end_offset);
        state.end_position = position;
        self.update_voters_and_observers(last_voter_set);
        Ok(self.maybe_update_high_watermark())
    }

    /// Handles a fetch of a replica from `fetch_offset`. Returns the high watermark if it moved.
    pub(crate) fn update_replica_state(
        &mut self,
        key: ReplicaKey,
        now_ms: i64,
        fetch_offset: i64,
        position: LogPosition,
    ) -> Result<Option<i64>, RaftFault> {
        if key.id.0 < 0 {
            // A negative id identifies a consumer or a tool, whose progress is not tracked.
            return Ok(None);
        }
        if key.id == self.local_id() {
            return Err(RaftFault::illegal(format!(
                "replica {key} fetches with the leader's id"
            )));
        }
        self.replica_state_mut(key); // Registers an unknown replica as an observer.
        let local = self.local_key();
        let leader_end_offset = self.replica_state_mut(local).end_offset;
        let previous = self.replica_state_mut(key).end_offset;
        let safeguards = &self.start.rules.safeguards;
        if !safeguards.fetch_offset_may_go_back.is_present() && previous > Some(fetch_offset) {
            return Err(RaftFault::illegal(format!(
                "the fetch offset of {key} went from {} back to {fetch_offset}",
                previous.to_text()
            )));
        }
        self.replica_state_mut(key)
            .on_fetch(now_ms, fetch_offset, position, leader_end_offset);
        self.update_check_quorum(key, now_ms)?;
        Ok(if self.is_voter(key) {
            self.maybe_update_high_watermark()
        } else {
            None
        })
    }

    /// Recomputes the high watermark. Returns it if its offset changed, or if its file position changed because a segment rolled.
    fn maybe_update_high_watermark(&mut self) -> Option<i64> {
        let end = |state: &ReplicaState| state.end_offset.map(|end| (end, state.end_position));
        let mut voters: Vec<&ReplicaState> = self.voters.iter().collect();
        voters.sort_by_key(|state| state.key);
        let mut ends: Vec<Option<(i64, LogPosition)>> = voters.into_iter().map(end).collect();
        // With this rule, a leader that is not a voter counts its own log.
        if self.start.rules.raft.leader_outside_voters == LeaderOutsideVoters::Counted {
            ends.extend(self.observer(self.local_key()).map(end));
        }
        if mutant!(self.start.rules, CommittedWithoutMajority) {
            let local_end = self.voter(self.local_id()).and_then(end);
            ends.extend([local_end, local_end]);
        }
        let (offset, position) = replicated_to_majority(&mut ends, |(end, _)| end)?;
        let epoch_start_offset = match self.start.rules.raft.commit_epoch {
            CommitEpoch::OwnEpochFirst => self.start.epoch_start_offset,
            CommitEpoch::AnyEpoch => -1,
        };
        let next = next_high_watermark(Some(offset), self.high_watermark, epoch_start_offset);
        let has_changed = next.is_some()
            || (self.high_watermark == Some(offset) && self.high_watermark_position != position);
        has_changed.then(|| {
            self.high_watermark = Some(offset);
            self.high_watermark_position = position;
            offset
        })
    }

    /// Applies a new voter set. The states of replicas move between voters and observers.
    fn update_voters_and_observers(&mut self, last_voter_set: &VoterSet) {
        let mut old_voters = std::mem::take(&mut self.voters);
        HashTable::copy_of_map(old_voters.len()).sort(&mut old_voters, |state| state.key.id.0);
        let mut voters = Vec::with_capacity(last_voter_set.len());
        for node in last_voter_set.nodes_in_set_order() {
            let key = node.voter_key;
            let previous = old_voters.iter().find(|state| state.matches(key)).cloned();
            let mut state = previous
                .or_else(|| self.observer(key).cloned())
                .unwrap_or_else(|| ReplicaState::new(key, node.listeners.clone()));
            old_voters.retain(|state| state.key.id != key.id);
            self.observers.retain(|state| state.key != key);
            state.key = key;
            state.listeners = node.listeners.clone();
            voters.push(state);
        }
        self.voters = in_map_order(voters);
        for mut state in old_voters {
            state.listeners = Endpoints::empty();
            if self.observer(state.key).is_none() {
                self.add_observer(state);
            }
        }
    }

    /// Records that a voter acknowledged this leader. Returns false if the node is not a voter.
    pub(crate) fn add_acknowledgement_from(&mut self, voter: NodeId) -> bool {
        let mut voters = self.voters.iter_mut();
        let state = voters.find(|state| state.key.id == voter);
        state
            .map(|state| state.has_acknowledged_leader = true)
            .is_some()
    }

    /// Whether the observer `key` has caught up at some time, and has fetched recently.
    pub(crate) fn is_replica_caught_up(&self, key: ReplicaKey, now_ms: i64) -> bool {
        self.observer(key).is_some_and(|state| {
            state.last_caught_up_ms > 0
                && state.last_fetch_ms > 0
                && state.last_fetch_ms > now_ms - CAUGHT_UP_WITHIN_MS
        })
    }

    pub(crate) fn other_voters_by_descending_end_offset(&self) -> Vec<ReplicaKey> {
        let mut states: Vec<&ReplicaState> = self.voters.iter().collect();
        states.sort_by_key(|state| (Reverse(state.end_offset), state.key));
        states.retain(|state| !state.matches(self.local_key()));
        states.into_iter().map(|state| state.key).collect()
    }
}

impl EpochState for Leader {
    fn epoch(&self) -> i32 {
        self.start.epoch
    }

    fn leader(&self) -> Option<NodeId> {
        Some(self.local_id())
    }

    fn leader_endpoints(&self) -> Endpoints {
        self.start.local.listeners.clone()
    }

    fn voters(&self) -> Option<Vec<NodeId>> {
        Some(self.voters.iter().map(|state| state.key.id).collect())
    }

    fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }

    fn can_grant_vote(&self, _: ReplicaKey, _: LogComparison, _: VoteKind) -> bool {
        false
    }
}

/// Sorts the states by the iteration order of a map with node ids as keys. The input must be in insertion order.
fn in_map_order(mut states: Vec<ReplicaState>) -> Vec<ReplicaState> {
    HashTable::new().sort(&mut states, |state| state.key.id.0);
    states
}

fn check_quorum_timeout_ms(fetch_timeout_ms: i64) -> i64 {
    fetch_timeout_ms * 3 / 2
}
