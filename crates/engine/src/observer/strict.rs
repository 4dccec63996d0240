//! Reports node state to the additional invariants that only strict mode checks.

use invariants::inspection::{Bootstrap, Fact, Inspection, LeaderSettings, PERIOD};
use invariants::{Comparison, Observed, ObservedActivation, Skip, SourceKind, Subject};
use node::NodeView;
use raft::Role;

use super::activation::{bootstrap_files, data_records};
use super::disk_changes::FileState;
use super::machine_observer::MachineObserver;
use super::machine_state::MachineState;
use super::observer::InjectedFaults;
use super::process_views::{advertised_features, log_files};
use super::rechecks::disk_excuse;

impl MachineObserver<'_> {
    pub(super) fn inspect(&mut self, inspection: &Inspection<'_>) {
        self.observer.inspect(self.now, self.id, inspection);
    }

    pub(super) fn report_fact(&mut self, fact: Fact<'_>) {
        self.inspect(&Inspection::Fact(fact));
    }

    pub(super) fn injected_faults(&mut self) -> &mut InjectedFaults {
        self.observer.faults.entry(self.id).or_default()
    }

    pub(super) fn has_io_error(&mut self) -> bool {
        self.injected_faults().earlier_errors != self.machine.disk().errors()
    }

    /// Whether a disk fault of this node explains why its controller has renounced while raft leads. If so, records the skip.
    fn has_renounced_for_its_disk(&mut self, state: &MachineState, node: NodeView<'_>) -> bool {
        let has_fault = self.has_io_error() || self.observer.disks.has_edited_content(self.id);
        if has_fault && node.role() == Role::Leader && state.claim_epoch == Some(node.epoch()) {
            self.observer.invariants.skip_once(
                self.now,
                Skip::Renunciation,
                Subject::Node(self.id),
            );
        }
        has_fault
    }

    /// Inspects a handled raft request. This must run before `state` is updated with the new epoch and role.
    pub(super) fn check_raft_request(&mut self, state: &MachineState, node: NodeView<'_>) {
        if let Some(epoch) = state.epoch
            && self.only_thread == Some(node::Thread::Raft)
            && let Some(request) = node.handled_request()
            && self.is_healthy()
        {
            let was_leader = state.role == Some(Role::Leader);
            self.report_fact(Fact::RaftRequest {
                process: node.into(),
                request,
                epoch,
                was_leader,
                voted: state
                    .checked
                    .election_states
                    .and_then(|(_, files)| Some(files.voted?.id)),
            });
        }
    }

    /// Reports that a process has started or ended, if it is a controller.
    pub(super) fn report_controller_process(&mut self) {
        let server = self.machine.started_config().server();
        if self.observer.is_strict && server.has_role(config::ProcessRole::Controller) {
            let table = self.machine.started_rules().features;
            let levels = self
                .machine
                .process()
                .map(|_| table.supported_features(server.unstable_feature_versions));
            self.report_fact(Fact::ControllerProcess(levels.as_deref()));
        }
    }

    /// Reports an activation to the promises about metadata.
    pub(super) fn check_activation(&mut self, activation: &ObservedActivation, node: NodeView<'_>) {
        let files = (activation.source != SourceKind::None).then(|| {
            let given = self.observer.disks.bootstrap_files.get(&self.id).cloned();
            given
                .unwrap_or_else(|| bootstrap_files(self.machine))
                .map(|file| data_records(&file).collect::<Vec<_>>())
        });
        let others = files
            .is_some()
            .then(|| self.observer.disks.formatted_records_except(self.id));
        let format = self.observer.disks.formats.of(self.id);
        let format = format.filter(|_| files.is_some()).cloned();
        self.inspect(&Inspection::Activated {
            epoch: activation.epoch,
            settings: LeaderSettings::of(node.config()),
            bootstrap: files.as_ref().map(|[zero_checkpoint, legacy]| Bootstrap {
                written: &activation.written,
                files: [zero_checkpoint, legacy],
                of_other_controllers: others.as_deref().unwrap_or_default(),
                format: format.as_ref(),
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
        self.report_fact(Fact::Event {
            now: self.now,
            process: node.into(),
            previous_active_epoch: state.claim_epoch.filter(|_| has_renounced),
            snapshot: state.checked.durable_snapshot,
            has_injected_error,
        });
        // Time limits count these inspections, and a paused thread cannot meet them.
        if self.now >= state.next_inspection && !self.machine.has_pause(self.now) {
            state.next_inspection = self.now + PERIOD;
            self.check_periodically(state, node);
        }
        if state
            .compared
            .replica
            .update((node.voters_offset(), node.log_start_offset()))
        {
            let faults = self.observer.disk_faults(self.machine);
            self.rechecks(node).check_replica(state, faults);
        }
    }

    fn check_periodically(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        self.forget_overwritten_damage(node);
        // The voters of a log without a voter set are read once, and kept until the log changes.
        state.voters.current(self.machine);
        let fact = Fact::Periodic {
            process: node.into(),
            stored_voters: &state.voters.sorted_ids(self.machine),
            files: log_files(self.machine, node),
        };
        let faults = self.observer.disk_faults(self.machine);
        self.check_advertised_features(node);
        if disk_excuse(state, faults).is_some() {
            let invariants = &mut self.observer.invariants;
            state.checked.has_matched_edited_files =
                invariants.inspect_damaged(self.now, self.id, &fact);
        } else {
            self.report_fact(fact);
        }
        if !faults.has_io_error && !faults.is_edited {
            let sent = self.machine.sent_requests;
            self.report_fact(Fact::RequestsSent {
                process: node.into(),
                voter_updates: sent.voter_updates,
                longest_snapshot_retry: sent.longest_snapshot_retry,
            });
        }
    }

    /// Ends the excuse that changed files give a node, once it is part of the quorum again and has overwritten them.
    fn forget_overwritten_damage(&mut self, node: NodeView<'_>) {
        if self.observer.disks.has_damage(self.id)
            && node.leader().is_some()
            && node.high_watermark() >= Some(self.observer.invariants.logs().committed_end())
            && self.observer.disks.recovering_nodes.contains(&self.id)
        {
            let (epoch, log_end) = (node.epoch(), node.log_end_offset());
            self.observer.disks.forget_overwritten(
                self.id,
                FileState { epoch, log_end },
                node.log_start_offset(),
            );
        }
    }

    /// Checks that the finalized features that the node advertises to clients match its loader's image.
    fn check_advertised_features(&mut self, node: NodeView<'_>) {
        let Some(features) = advertised_features(node) else {
            return;
        };
        self.record_comparison(Comparison::AdvertisedFeatures);
        if !features.match_image {
            self.check(Observed::features_reported(
                Some(features.offset),
                &features.levels,
            ));
        }
    }
}
