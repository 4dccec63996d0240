//! Reports node state to the additional invariants that only strict mode checks.

use std::collections::BTreeMap;

use invariants::inspection::{Bootstrap, Inspection, LeaderSettings, LogFiles, PERIOD};
use invariants::{Comparison, Observed, ObservedActivation, Skip, SourceKind, Subject};
use node::NodeView;
use raft::Role;
use records::feature::METADATA_VERSION;

use super::activation::{bootstrap_files, data_records};
use super::disk_changes::FileState;
use super::listing::Listing;
use super::machine_observer::MachineObserver;
use super::machine_state::MachineState;
use super::results::InjectedFaults;

impl MachineObserver<'_> {
    fn inspect(&mut self, inspection: &Inspection<'_>) {
        self.results.inspect(self.now, self.id, inspection);
    }

    pub(super) fn injected_faults(&mut self) -> &mut InjectedFaults {
        self.results.faults.entry(self.id).or_default()
    }

    pub(super) fn has_io_error(&mut self) -> bool {
        self.injected_faults().earlier_errors != self.machine.disk().errors()
    }

    /// Whether a disk fault of this node explains why its controller has renounced while raft leads. If so, records the skip.
    fn has_renounced_for_its_disk(&mut self, state: &MachineState, node: NodeView<'_>) -> bool {
        let has_fault = self.has_io_error() || self.results.disks.has_edited_content(self.id);
        if has_fault && node.role() == Role::Leader && state.claim_epoch == Some(node.epoch()) {
            self.results
                .invariants
                .skip_once(self.now, Skip::Renunciation, Subject::Node(self.id));
        }
        has_fault
    }

    /// Inspects a handled raft request. This must run before `state` is updated with the new epoch and role.
    pub(super) fn check_raft_request(&mut self, state: &MachineState, node: NodeView<'_>) {
        if let Some(epoch) = state.epoch
            && self.only_thread == Some(node::Thread::Raft)
            && node.handled_request().is_some()
            && self.is_healthy()
        {
            let was_leader = state.role == Some(Role::Leader);
            self.inspect(&Inspection::RaftRequest {
                node,
                epoch,
                was_leader,
                voted: state
                    .checked
                    .election_states
                    .and_then(|(_, files)| Some(files.voted?.id)),
            });
        }
    }

    /// Reports an activation to the promises about metadata.
    pub(super) fn check_activation(&mut self, activation: &ObservedActivation, node: NodeView<'_>) {
        let files = (activation.source != SourceKind::None).then(|| {
            let given = self.results.disks.bootstrap_files.get(&self.id).cloned();
            given
                .unwrap_or_else(|| bootstrap_files(self.machine))
                .map(|file| data_records(&file).collect::<Vec<_>>())
        });
        self.inspect(&Inspection::Activated {
            epoch: activation.epoch,
            settings: LeaderSettings::of(node.config()),
            bootstrap: files.as_ref().map(|[zero_checkpoint, legacy]| Bootstrap {
                written: &activation.written,
                files: [zero_checkpoint, legacy],
            }),
        });
    }

    pub(super) fn check_strict(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        if !self.is_healthy() {
            return;
        }
        let has_renounced = state.claim_epoch.is_some() && !node.is_active();
        let has_injected_error = has_renounced
            && (self.has_renounced_for_its_disk(state, node)
                || self.injected_faults().was_error_injected);
        self.inspect(&Inspection::Event {
            now: self.now,
            node,
            previous_active_epoch: state.claim_epoch.filter(|_| has_renounced),
            snapshot: state.checked.durable_snapshot,
            has_injected_error,
        });
        if self.now >= state.next_inspection && !self.machine.is_paused() {
            state.next_inspection = self.now + PERIOD;
            self.check_periodically(state, node);
        }
    }

    fn check_periodically(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        self.forget_overwritten_damage(node);
        let voters = state.voters.current(self.machine).iter();
        let mut stored: Vec<i32> = voters.map(|key| key.id.0).collect();
        stored.sort_unstable();
        let inspection = Inspection::Periodic {
            node,
            stored_voters: &stored,
            files: self.log_files(node),
        };
        let (has_io_error, is_edited) = (
            self.has_io_error(),
            self.results.disks.has_edited_content(self.id),
        );
        self.results
            .invariants
            .set_unhashed(has_io_error || is_edited);
        self.check_advertised_features(node);
        // Edited files excuse a process only until its memory has matched them once.
        if has_io_error || (is_edited && !state.checked.has_matched_edited_files) {
            state.checked.has_matched_edited_files =
                self.results
                    .invariants
                    .inspect_damaged(self.now, self.id, &inspection);
        } else {
            self.inspect(&inspection);
        }
        self.results.invariants.set_unhashed(false);
        if !has_io_error && !is_edited {
            let sent = self.machine.sent_requests();
            self.inspect(&Inspection::RequestsSent {
                node,
                voter_updates: sent.voter_updates,
                longest_snapshot_retry: sent.longest_snapshot_retry,
            });
        }
    }

    /// Ends the excuse that changed files give a node, once it is part of the quorum again and has overwritten them.
    fn forget_overwritten_damage(&mut self, node: NodeView<'_>) {
        // Only the violations of unhashed nodes can appear without changing a stored run hash.
        if self.results.disks.has_damage(self.id)
            && node.leader().is_some()
            && node.high_watermark() >= Some(self.results.invariants.logs().committed_end())
            && self
                .results
                .invariants
                .unhashed_nodes_mut()
                .contains(&self.id)
        {
            let (epoch, log_end) = (node.epoch(), node.log_end_offset());
            self.results.disks.forget_overwritten(
                self.id,
                FileState { epoch, log_end },
                node.log_start_offset(),
            );
        }
    }

    /// Summarizes the log files. For a simulated node (not Kafka's jars), querying the log is faster than listing the directory.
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

    /// Checks that the finalized features that the node advertises to clients match its loader's image.
    fn check_advertised_features(&mut self, node: NodeView<'_>) {
        // For a node on Kafka's jars, only the features in its responses are checked.
        let Some(node) = node.model() else { return };
        let Some(loader) = node.loader().filter(|loader| {
            !loader.is_catching_up()
                && loader.faults().is_empty()
                && loader.next_event_at().is_none()
        }) else {
            return;
        };
        let (features, levels) = (loader.image().features(), &node.finalized_features().levels);
        let Some(version) = features.metadata_version() else {
            return;
        };
        let mut expected: BTreeMap<&str, i16> = features.levels().collect();
        expected.insert(METADATA_VERSION, version.0);
        self.record_comparison(Comparison::AdvertisedFeatures);
        // The image itself is checked against a reference model (invariant SNAP-3), so report only levels that differ from the image.
        if !levels
            .iter()
            .map(|(name, level)| (name.as_str(), *level))
            .eq(expected)
        {
            let features_epoch = Some(loader.provenance().last_contained_offset);
            self.check(Observed::features_reported(features_epoch, levels));
        }
    }
}
