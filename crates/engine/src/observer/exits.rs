//! Collects the context of a process exit: injected faults that justify it, and preconditions of known bugs.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use invariants::inspection::{Damage, Exit, Fact};
use invariants::known_failures::Precondition;
use invariants::logs::Logs;
use node::{ExitReason, NodeView, Termination};
use raft::Role;
use raft_log::batch::{Batch, MAX_BATCH_SIZE_BYTES};
use raft_log::log::RecoveryStep;
use raft_log::quorum_state::{self, QuorumStateFile};
use records::feature::METADATA_VERSION;
use records::{NodeId, ReplicaKey};
use releases::Rules;
use releases::admin::{AdminRules, TWO_PHASE_COMMIT};
use releases::raft::PreVote;
use world::{DownReason, FaultEffect};

use super::activation::has_empty_legacy_file;
use super::expected_bootstrap::latest_snapshot;
use super::feature_levels::{Levels, committed_levels, has_unsupported_level, stored_levels};
use super::journal::JournalEvent;
use super::log_reader;
use super::machine_observer::MachineObserver;
use super::machine_state::MachineState;
use super::observer::Observer;
use super::stored_voters::voters_in;

/// How long a broker may need to register after an outage: an election, a request that times out, and a backoff.
const MAX_RECOVERY_TIME: Time = Time::from_secs(20);

/// How long a process may need from the arrival of a fatal response to its exit, also on a slow disk.
const MAX_EXIT_DELAY: Time = Time::from_secs(5);

/// A real node does not show its batches, but its leader epochs.
fn last_batch_epoch(node: NodeView<'_>) -> Option<i32> {
    match node.model() {
        Some(model) => Some(model.replica().log().batches().next_back()?.leader_epoch()),
        None => node.log_end().map(|end| end.epoch),
    }
}

/// Whether a level was once too new for the release, but all final levels are supported.
fn was_downgraded(levels: &Levels, rules: &Rules) -> bool {
    let mut final_levels = BTreeMap::new();
    final_levels.extend(levels.iter().cloned());
    has_unsupported_level(levels, rules)
        && !has_unsupported_level(&final_levels.into_iter().collect(), rules)
}

fn last_committed_voters(logs: &Logs) -> Option<Vec<ReplicaKey>> {
    logs.committed()
        .iter()
        .rev()
        .find_map(|batch| voters_in(batch))
}

impl Observer {
    fn had_recent_outage(&self, now: Time, broker: NodeId) -> bool {
        self.history
            .outages
            .get(&broker)
            .is_some_and(|until| now.since(*until) <= MAX_RECOVERY_TIME)
    }

    /// Describes the exit of a broker that is simulated as a client only, with no machine or disk. The broker's release may be unknown.
    pub(super) fn broker_exit(
        &self,
        now: Time,
        broker: &node::Broker,
        fault: &node::BrokerFault,
    ) -> Exit {
        let levels = committed_levels(self.invariants.logs());
        Exit {
            reason: fault.into(),
            description: fault.to_string(),
            is_refused_start: false,
            damage: BTreeSet::new(),
            has_too_new_level: broker
                .rules()
                .is_some_and(|rules| has_unsupported_level(&levels, rules)),
            had_recent_outage: self.had_recent_outage(now, broker.id()),
            preconditions: BTreeSet::new(),
        }
    }
}

impl MachineObserver<'_> {
    fn begin_precondition(&mut self, precondition: Precondition) {
        self.observer
            .invariants
            .begin_precondition(self.now, precondition);
    }

    /// Reports a process that has ended or failed to start to the invariants, with the context of its exit.
    pub(super) fn on_exit(&mut self, state: &mut MachineState) {
        let machine = self.machine;
        if machine.down_reason() != Some(&DownReason::Ended(Termination::Stopped)) {
            self.observer.invariants.on_unclean_exit();
        }
        let has_io_error = self.has_io_error();
        let faults = self.injected_faults();
        (faults.earlier_errors, faults.was_error_injected) = (machine.disk().errors(), false);
        let (Some(reason), Some(down)) = (machine.exit_reason(), machine.down_reason()) else {
            return;
        };
        let levels = match reason {
            ExitReason::LevelTooOld | ExitReason::LevelTooNew | ExitReason::BrokerRegistration => {
                vec![
                    committed_levels(self.observer.invariants.logs()),
                    stored_levels(machine, 0),
                ]
            }
            _ => Vec::new(),
        };
        let mut damage = self.observer.disks.damage_of(self.id);
        damage.extend(has_io_error.then_some(Damage::IoError));
        // A dropped fsync or a flipped bit is silent corruption: no system call fails, but the process reads wrong bytes.
        let disk = machine.disk();
        if disk.has_fired(&FaultEffect::IgnoreSync)
            || (has_io_error && disk.has_fired(&FaultEffect::FlipBit(0)))
        {
            damage.extend([Damage::Election, Damage::Content]);
        }
        let reason = self.examine_refusal(state, reason, &levels);
        let is_refused_start = matches!(down, DownReason::Refused(_));
        if is_refused_start && has_empty_legacy_file(machine) {
            self.begin_precondition(Precondition::EmptyLegacyFile);
        }
        let mut preconditions = self.preconditions(state, &levels);
        preconditions.extend(self.mechanisms_of_exit(state, reason, is_refused_start));
        let exit = Exit {
            reason,
            description: down.to_string(),
            is_refused_start,
            damage,
            has_too_new_level: levels
                .iter()
                .any(|levels| has_unsupported_level(levels, machine.started_rules())),
            had_recent_outage: self.observer.had_recent_outage(self.now, self.id),
            preconditions,
        };
        self.observer.record_exit(self.now, self.id, &exit);
    }

    /// The preconditions of known Kafka process-exit bugs that currently hold for this process.
    fn preconditions(&self, state: &mut MachineState, levels: &[Levels]) -> BTreeSet<Precondition> {
        let (machine, history) = (self.machine, &self.observer.history);
        let (replica, rules) = (machine.last_process(), machine.started_rules());
        let is_restart = machine.starts() > 1;
        let has_voter_set = replica.is_some_and(|node| node.log_kraft_version() > 0);
        // Also check the committed log, because a lagging replica may not have replicated any voter set yet.
        let is_dynamic = has_voter_set
            || replica.is_some_and(|node| node.voters().voter_keys().next().is_none())
            || last_committed_voters(self.observer.invariants.logs()).is_some();
        let is_candidate_in_last_batch_epoch = replica.is_some_and(|node| {
            node.role() == Role::Candidate && last_batch_epoch(node) == Some(node.epoch())
        });
        let voters = state.voters.current(machine);
        let is_voter = |id: &NodeId| voters.iter().any(|key| key.id == *id);
        let has_non_voter_leader = history.last_led.iter().any(|(leader, (epoch, _))| {
            *leader != self.id && Some(*epoch) >= state.epoch && !is_voter(leader)
        });
        // Use the voter set in memory, because a leader applies a new set before writing it to disk.
        let is_removed = |id: &NodeId| {
            history.voters.contains(id)
                && replica.is_some_and(|node| node.voters().voter(*id).is_none())
        };
        // Whether a removed voter responded to this leader's `BeginQuorumEpoch` just before the exit.
        let has_removed_responder = machine.epoch_responses.iter().any(|(responder, at)| {
            history
                .last_led
                .get(&self.id)
                .is_some_and(|(_, since)| at >= since)
                && self.now.since(
                    machine
                        .resumed_at()
                        .max(machine.threads_paused_until())
                        .max(*at),
                ) <= MAX_EXIT_DELAY
                && is_removed(responder)
        });
        let segment_bytes = machine.started_config().server().metadata_log.segment_bytes;
        let preconditions = [
            (Precondition::Restart, is_restart),
            (
                Precondition::NoPreVote,
                rules.raft.pre_vote == PreVote::Absent,
            ),
            (
                Precondition::OldVote,
                is_restart && is_candidate_in_last_batch_epoch,
            ),
            (
                Precondition::Reformat,
                self.observer.reformatted.contains(&self.id),
            ),
            (Precondition::Removal, has_removed_responder),
            (Precondition::DynamicVoters, is_dynamic),
            (Precondition::LeaderOutsideVoters, has_non_voter_leader),
            (
                Precondition::SmallSegments,
                segment_bytes < MAX_BATCH_SIZE_BYTES as i32,
            ),
            (
                Precondition::OldFirstLevel,
                was_raised_from_too_old_level(levels, rules),
            ),
            (
                Precondition::Downgrade,
                levels.iter().any(|levels| was_downgraded(levels, rules)),
            ),
        ];
        preconditions
            .into_iter()
            .filter_map(|(precondition, holds)| holds.then_some(precondition))
            .collect()
    }

    fn on_interrupted_sync(&mut self, state: &MachineState) {
        let path = disk::path::join(self.machine.partition_dir(), quorum_state::FILE_NAME);
        let file = self.machine.disk().peek(&path).unwrap_or_default();
        let left = QuorumStateFile::parse(quorum_state::FILE_NAME, &file).ok();
        let left = left.map_or((0, None), |left| (left.leader_epoch, left.voted_id));
        let election = (file != state.quorum_state_bytes).then_some(left);
        self.check(invariants::Observed::SyncInterrupted { election });
    }

    /// Reports what a power loss has left of the log, before the observer reads the shorter log.
    pub(super) fn on_power_loss(&mut self, state: &mut MachineState) {
        if self.machine.has_undone_syncs {
            self.on_interrupted_sync(state);
        }
        let is_interrupted = self.machine.has_undone_syncs
            || self.machine.down_reason() == Some(&DownReason::Ended(Termination::CrashedAtDisk));
        let is_sole_leader =
            |node: NodeView<'_>| node.role() == Role::Leader && node.voters().len() == 1;
        if is_interrupted && self.machine.last_process().is_some_and(is_sole_leader) {
            self.begin_precondition(Precondition::InterruptedSoleVoter);
        }
        if self.machine.started_with_unsynced_log {
            self.begin_precondition(Precondition::LostUnsyncedTail);
        }
        let end = self.stored_end();
        state.committed_end = state.committed_end.min(end);
        self.report_fact(Fact::PowerLoss { end });
    }

    /// The offset that the log and the snapshots on the disk reach.
    fn stored_end(&self) -> i64 {
        let snapshot_end = latest_snapshot(self.machine).map_or(0, |id| id.offset);
        log_reader::end_offset(self.machine).max(snapshot_end)
    }

    /// Checks that an I/O error during a start has cost no committed records.
    pub(super) fn check_recovery(&mut self, state: &mut MachineState) {
        if !self.has_io_error() {
            return;
        }
        self.begin_precondition(Precondition::IoErrorAtStart);
        let process = self.machine.process().and_then(NodeView::model);
        for step in process.map_or(&[][..], |node| node.replica().log().recovery()) {
            if matches!(step, RecoveryStep::EmptiedSegment { .. }) {
                self.record(JournalEvent::Warned(step.to_string()));
            }
        }
        let (end, high_watermark) = (self.stored_end(), state.committed_end);
        state.committed_end = high_watermark.min(end);
        // A batch with a flipped bit is corrupt for all that the process can know.
        if !self.machine.disk().has_fired(&FaultEffect::FlipBit(0)) {
            self.report_fact(Fact::StartedWithIoError {
                end,
                high_watermark,
            });
        }
    }

    /// Records the preconditions of known bugs that become true when a process starts.
    pub(super) fn track_start(&mut self) {
        if AdminRules::of(self.machine.started_rules().release).highest_operation < TWO_PHASE_COMMIT
        {
            self.begin_precondition(Precondition::NoTwoPhaseCommit);
        }
        let line = self.machine.started_rules().features.line;
        if *self.observer.history.first_line.get_or_insert(line) != line {
            self.begin_precondition(Precondition::MixedReleases);
        }
    }

    pub(super) fn track_voters(&mut self, batch: &Batch) {
        let Some(voters) = voters_in(batch) else {
            return;
        };
        let history = &mut self.observer.history;
        history.voters_appended(batch.base_offset(), &voters, &self.observer.directories);
        if !history.lost_voters.is_empty() {
            self.begin_precondition(Precondition::KRaftVersionUpgrade);
        }
    }

    /// Ends the `KRaftVersionUpgrade` precondition once no committed voter is lost, that is, listed with a stale directory id.
    pub(super) fn track_lost_voters(&mut self) {
        let (history, invariants) = (&mut self.observer.history, &mut self.observer.invariants);
        if !history.lost_voters.is_empty()
            && let Some(voters) = last_committed_voters(invariants.logs())
        {
            history.lost_voters.retain(|key| voters.contains(key));
            if history.lost_voters.is_empty() {
                invariants.end_precondition(self.now, Precondition::KRaftVersionUpgrade);
            }
        }
    }
}

/// Whether a metadata.version that the release no longer supports was raised later. One that is still in force is refused by design.
fn was_raised_from_too_old_level(histories: &[Levels], rules: &Rules) -> bool {
    let are_too_old = |levels: &Levels| -> Vec<bool> {
        let versions = levels
            .iter()
            .filter(|(feature, _)| feature == METADATA_VERSION);
        versions
            .map(|(_, level)| *level < rules.features.minimum_supported.0)
            .collect()
    };
    let all: Vec<Vec<bool>> = histories.iter().map(are_too_old).collect();
    all.iter().any(|history| history.contains(&true))
        && all.iter().any(|history| history.last() == Some(&false))
}
