//! The observations that the strict properties check.

use std::collections::{BTreeMap, BTreeSet};

use invariants::Observed;
use invariants::Skip;
use invariants::inspection::{Inspection, LogFiles, PERIOD};
use invariants::known_failures::Circumstance;
use node::{ExitReason, NodeView};
use raft::Role;
use raft_log::batch::MAX_BATCH_SIZE_BYTES;
use records::control::ControlRecord;
use records::feature::METADATA_VERSION;
use releases::raft::PreVote;

use super::listing::Listing;
use super::log_reader;
use super::machine_observer::MachineObserver;
use super::notes::Causes;
use super::seen::Seen;

impl MachineObserver<'_> {
    fn inspect(&mut self, seen: &Inspection<'_>) {
        self.notes.inspect(self.now, self.id, seen);
    }

    /// What was injected into this node; `None` unless the run is strict.
    fn causes(&mut self) -> Option<&mut Causes> {
        Some(self.notes.causes.as_mut()?.entry(self.id).or_default())
    }

    fn has_disk_fault(&mut self) -> bool {
        let errors = self.machine.disk().errors();
        let has_fault = self
            .causes()
            .is_some_and(|causes| causes.is_damaged || causes.earlier_errors != errors);
        if has_fault {
            self.notes.invariants.skip(Skip::DiskFault);
        }
        has_fault
    }

    /// Inspects a process that has exited or failed to start.
    pub(super) fn exit(&mut self) {
        let machine = self.machine;
        let has_disk_fault = self.has_disk_fault();
        let Some(causes) = self.causes() else {
            if machine.started_rules().release.is_jars()
                && machine.exit_reason() == Some(ExitReason::EndlessLoop)
            {
                self.notes.endless.insert(self.id);
            }
            return;
        };
        (causes.earlier_errors, causes.was_error_injected) = (machine.disk().errors(), false);
        let (Some(reason), Some(down)) = (machine.exit_reason(), machine.down()) else {
            return;
        };
        let circumstances = self.circumstances();
        self.notes.invariants.exit_in(circumstances);
        self.inspect(&Inspection::Exited {
            reason,
            description: &down.to_string(),
            has_disk_fault,
            rules: machine.started_rules(),
            log: &log_reader::batches(machine),
        });
    }

    /// The preconditions of known exits that hold for this process.
    fn circumstances(&self) -> BTreeSet<Circumstance> {
        let machine = self.machine;
        let replica = machine.last_process();
        let is_restart = machine.starts() > 1;
        let has_no_pre_vote = machine.started_rules().raft.pre_vote == PreVote::Absent;
        let has_voter_set = replica.is_some_and(|it| it.log_kraft_version() > 0);
        let knows_no_voter = replica.is_some_and(|it| it.voters().voter_keys().next().is_none());
        let is_candidate_in_last_epoch = replica.is_some_and(|it| {
            let last = it
                .model()
                .and_then(|node| node.replica().log().batches().next_back());
            it.role() == Role::Candidate
                && last.is_some_and(|last| last.leader_epoch() == it.epoch())
        });
        let segment_bytes = machine.started_config().server().metadata_log.segment_bytes;
        // A replica that is behind does not know the committed voter sets yet.
        let committed = self.committed_voter_sets();
        let has_removal = committed
            .windows(2)
            .any(|pair| !pair[0].is_subset(&pair[1]));
        let all = [
            (Circumstance::Restart, is_restart),
            (Circumstance::NoPreVote, has_no_pre_vote),
            (
                Circumstance::OldVote,
                is_restart && (has_no_pre_vote || is_candidate_in_last_epoch),
            ),
            (
                Circumstance::Reformat,
                self.notes.reformatted.contains(&self.id),
            ),
            (Circumstance::Removal, has_removal || self.notes.has_removal),
            (Circumstance::VoterSetInLog, has_voter_set),
            (
                Circumstance::DynamicVoters,
                has_voter_set || knows_no_voter || !committed.is_empty(),
            ),
            (
                Circumstance::SmallSegments,
                segment_bytes < MAX_BATCH_SIZE_BYTES as i32,
            ),
        ];
        all.iter().filter(|it| it.1).map(|it| it.0).collect()
    }

    fn committed_voter_sets(&self) -> Vec<BTreeSet<i32>> {
        let committed = self.notes.invariants.logs().committed().iter();
        let records = committed
            .filter(|batch| batch.is_control())
            .flat_map(|batch| batch.control_records().unwrap_or_default());
        let sets = records.filter_map(|record| match record {
            ControlRecord::KRaftVoters(it) => {
                Some(it.voters.iter().map(|it| it.voter_id).collect())
            }
            _ => None,
        });
        sets.collect()
    }

    /// Inspects a handled raft request. This must run before `seen` is updated with the new epoch and role.
    pub(super) fn raft_request(&mut self, seen: &Seen, node: NodeView<'_>) {
        if let Some(epoch) = seen.epoch
            && self.ran == Some(node::Thread::Raft)
            && node.handled_request().is_some()
            && self.machine.process().is_some()
            && !self.machine.is_halting()
        {
            let was_leader = seen.role == Some(Role::Leader);
            self.inspect(&Inspection::RaftRequest {
                node,
                epoch,
                was_leader,
            });
        }
    }

    pub(super) fn strict(&mut self, seen: &mut Seen, node: NodeView<'_>) {
        if self.machine.process().is_none() || self.machine.is_halting() {
            return;
        }
        let has_renounced = seen.claimed.is_some() && !node.is_active();
        let has_injected_error = has_renounced
            && (self.has_disk_fault() || self.causes().is_some_and(|it| it.was_error_injected));
        self.inspect(&Inspection::Event {
            now: self.now,
            node,
            claimed: seen.claimed.filter(|_| has_renounced),
            snapshot: seen.deep.durable_snapshot,
            has_injected_error,
        });
        if self.now >= seen.next_period && !self.machine.is_paused() {
            seen.next_period = self.now + PERIOD;
            if !self.has_disk_fault() {
                self.check_advertised_features(node);
                let voters = seen.voters.current(self.machine).iter();
                let mut stored: Vec<i32> = voters.map(|key| key.id.0).collect();
                stored.sort_unstable();
                self.inspect(&Inspection::Periodic {
                    node,
                    stored_voters: &stored,
                    files: self.log_files(node),
                });
            }
        }
    }

    /// A modelled log knows its files, which is faster than listing them.
    fn log_files(&self, node: NodeView<'_>) -> LogFiles {
        let Some(log) = node.model().map(|node| node.replica().log()) else {
            return Listing::of(self.machine).files();
        };
        LogFiles {
            bytes: log.size(),
            earliest_snapshot: log.earliest_snapshot_id(),
            latest_snapshot: log.latest_snapshot_id(),
        }
    }

    /// A response may carry the features of any earlier offset, but the node itself must advertise those of the records
    /// that it has loaded.
    fn check_advertised_features(&mut self, node: NodeView<'_>) {
        // Of a real node, only the responses are checked.
        let Some(node) = node.model() else { return };
        let Some(loader) = node.loader().filter(|it| {
            !it.is_catching_up() && it.faults().is_empty() && it.next_event_at().is_none()
        }) else {
            return;
        };
        let (features, levels) = (loader.image().features(), &node.told_features().levels);
        let Some(version) = features.metadata_version() else {
            return;
        };
        let mut expected: BTreeMap<&str, i16> = features.levels().collect();
        expected.insert(METADATA_VERSION, version.0);
        // A wrong image is a violation of SNAP-3.
        if !levels
            .iter()
            .map(|(name, level)| (name.as_str(), *level))
            .eq(expected)
        {
            let epoch = Some(loader.provenance().last_contained_offset);
            self.check(Observed::ToldFeatures { epoch, levels });
        }
    }
}
