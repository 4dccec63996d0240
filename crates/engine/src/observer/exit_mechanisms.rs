//! Observes how a process came to exit. A finding has no fix to rerun with, so only its mechanism tells it from another bug that ends
//! in the same exit. All of this can be seen from outside, and so on real nodes too.

use std::cmp::Ordering;

use image::parts::configs::TOPIC;
use invariants::known_failures::Precondition;
use node::ExitReason;
use quorum_controller::is_valid_config;
use raft::Assertion;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use releases::Release;
use releases::raft::UpdateVoterLeaderAddress;
use releases::topic_configs::TopicConfig;

use super::expected_bootstrap::latest_snapshot;
use super::feature_levels::{committed_levels, first_unsupported, snapshot_levels, stored_levels};
use super::log_reader;
use super::machine_observer::MachineObserver;
use super::machine_state::MachineState;

impl MachineObserver<'_> {
    /// The mechanisms of findings that have led to this exit.
    pub(super) fn mechanisms_of_exit(
        &self,
        state: &mut MachineState,
        reason: ExitReason,
        is_refused_start: bool,
    ) -> Vec<Precondition> {
        // Of a real node, only the throwing method is known.
        let may_be = |other: ExitReason| reason == other || matches!(reason, ExitReason::Thrown(_));
        let may_violate = |assertion| may_be(ExitReason::Assertion(assertion));
        let mechanisms = [
            (
                Precondition::OnlyVoter,
                may_violate(Assertion::IsNotLeader)
                    && matches!(state.voters.current(self.machine), [voter] if voter.id == self.id),
            ),
            (
                Precondition::ForgottenLeadership,
                // In the forgotten epoch itself, a response makes the node follow itself before any check of the leader.
                match self.compare_with_forgotten_epoch() {
                    Some(Ordering::Equal) if reason == ExitReason::Raft => !is_refused_start,
                    forgotten => forgotten.is_some() && may_violate(Assertion::LeaderIsConsistent),
                },
            ),
            (
                Precondition::NoLeaderAddress,
                may_violate(Assertion::LeaderHasEndpoints) && !self.has_ignored_leader_address(),
            ),
            (
                Precondition::ConfigOfOtherRelease,
                reason == ExitReason::TopicConfig && self.has_only_configs_of_other_releases(),
            ),
            (
                Precondition::SnapshotOfOlderEpoch,
                may_be(ExitReason::Raft) && !is_refused_start && self.has_snapshot_of_older_epoch(),
            ),
            (
                Precondition::MisreadZeroCheckpoint,
                may_be(ExitReason::NoMetadataVersion)
                    && self.observer.invariants.is_bootstrap_skipped(),
            ),
        ];
        let mut observed: Vec<_> = mechanisms
            .into_iter()
            .filter_map(|(mechanism, holds)| holds.then_some(mechanism))
            .collect();
        // A process replays nothing before it has started, so a refused start is about another file.
        if matches!(reason, ExitReason::LevelTooOld | ExitReason::LevelTooNew) && !is_refused_start
        {
            observed.extend(self.mechanisms_of_replay());
        }
        observed
    }

    /// What is wrong with the levels that the process had to replay: those of its latest snapshot, and of the log after it.
    fn mechanisms_of_replay(&self) -> impl Iterator<Item = Precondition> {
        let (machine, rules) = (self.machine, self.machine.started_rules());
        let invariants = &self.observer.invariants;
        let snapshot = latest_snapshot(machine);
        let levels = stored_levels(machine, snapshot.map_or(0, |id| id.offset));
        let is_too_old = |(feature, level): &(String, i16)| {
            feature == METADATA_VERSION && *level < rules.features.minimum_supported.0
        };
        let too_new = first_unsupported(&levels, rules);
        // Only the zero checkpoint can give a snapshot a level that is in no log.
        let mut uncommitted = snapshot.map_or_else(Vec::new, |id| snapshot_levels(machine, id));
        let committed = committed_levels(invariants.logs());
        uncommitted.retain(|level| !committed.contains(level));
        let is_of_zero_checkpoint = first_unsupported(&uncommitted, rules).is_some()
            || too_new.is_some() && invariants.is_bootstrap_replaced();
        [
            (
                Precondition::ReplayedOldLevel,
                levels.iter().any(is_too_old),
            ),
            (Precondition::ReplayedNewLevel, too_new.is_some()),
            (
                Precondition::MisreadKRaftVersion,
                too_new.is_some_and(|(feature, _)| feature == KRAFT_VERSION),
            ),
            (Precondition::MisreadZeroCheckpoint, is_of_zero_checkpoint),
        ]
        .into_iter()
        .filter_map(|(mechanism, holds)| holds.then_some(mechanism))
    }

    /// Compares the node's epoch with the last one that it has led; `None` if it knows that leadership, or a later epoch.
    fn compare_with_forgotten_epoch(&self) -> Option<Ordering> {
        let (epoch, _) = self.observer.history.last_led.get(&self.id)?;
        let node = self.machine.last_process()?;
        let order = node.epoch().cmp(epoch);
        (order.is_lt() || order.is_eq() && node.leader().is_none()).then_some(order)
    }

    fn has_snapshot_of_older_epoch(&self) -> bool {
        let log = log_reader::log(self.machine);
        log.last()
            .zip(latest_snapshot(self.machine))
            .is_some_and(|(batch, snapshot)| {
                snapshot.offset >= batch.next_offset() && snapshot.epoch < batch.leader_epoch()
            })
    }

    fn has_ignored_leader_address(&self) -> bool {
        let offered = self.machine.sent_requests.epoch_with_leader_address;
        let process = self.machine.last_process();
        offered.zip(process).is_some_and(|(epoch, node)| {
            node.rules().raft.update_voter_leader_address == UpdateVoterLeaderAddress::WhenAbsent
                && (node.epoch() < epoch || node.epoch() == epoch && node.leader().is_none())
        })
    }

    /// Whether the broker's release rejects some topic configs, and another release accepts each of them.
    fn has_only_configs_of_other_releases(&self) -> bool {
        let Some(node) = self.machine.last_process() else {
            return false;
        };
        let is_valid_in = |release, key, value| {
            TopicConfig::named_in(release, key).map(|config| is_valid_config(config.kind, value))
        };
        let release = node.rules().release;
        let configs = node.image().configs().iter();
        let mut rejected = configs
            .filter(|(kind, _, key, value)| {
                *kind == TOPIC && is_valid_in(release, *key, *value) == Some(false)
            })
            .peekable();
        rejected.peek().is_some()
            && rejected.all(|(_, _, key, value)| {
                Release::ALL
                    .into_iter()
                    .any(|other| is_valid_in(other, key, value) == Some(true))
            })
    }
}
