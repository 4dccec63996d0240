//! [`MachineObserver`]: detects what an event changed on one machine.

use determinism::Time;
use disk::path;
use invariants::{Comparison, Observation, Observed, Skip, Subject};
use node::{Callback, Listener, NodeView, Thread};
use raft_log::quorum_state::{self, QuorumStateFile};
use records::NodeId;
use releases::Behaviours as _;
use releases::listener::LeaderPromise;
use releases::storage::BootstrapFile;
use world::Machine;

use super::activation::{self, ActivationRow};
use super::event_data::EventData;
use super::expected_bootstrap;
use super::journal::JournalEvent;
use super::log_batches::LogPart;
use super::log_reader::LogChange;
use super::machine_state::MachineState;
use super::observer::Observer;
use super::rechecks::Rechecks;

/// Compares one machine with its last observed state, and reports the changes to the journal and the invariants.
pub(super) struct MachineObserver<'a> {
    pub(super) observer: &'a mut Observer,
    pub(super) now: Time,
    pub(super) machine: &'a Machine,
    pub(super) id: NodeId,
    /// The only thread that has run since the last observation, if that is known.
    pub(super) only_thread: Option<Thread>,
}

impl MachineObserver<'_> {
    /// Whether the process is running and has had no fatal fault.
    pub(super) fn is_healthy(&self) -> bool {
        self.machine.process().is_some() && !self.machine.is_halting()
    }

    pub(super) fn record(&mut self, event: JournalEvent) {
        self.observer.record(self.now, Some(self.id), event);
    }

    fn record_exit(&mut self, event: JournalEvent) {
        let down = self.machine.down_reason();
        if down.is_some_and(world::DownReason::is_error_exit) {
            self.observer.bootstraps.on_exit(self.id);
        }
        self.observer.crashes_at_disk +=
            u64::from(down.is_some_and(world::DownReason::crashed_at_disk));
        let data = EventData::Exit(self.machine.exit_reason());
        self.observer
            .record_with_data(self.now, Some(self.id), event, data);
        if let Some(entry) = self.observer.journal.last_mut() {
            entry.exception = self.machine.exit_exception();
        }
    }

    pub(super) fn check(&mut self, event: Observed<'_>) {
        self.observer.check(self.now, self.id, event);
    }

    pub(super) fn rechecks<'b>(&'b mut self, node: NodeView<'b>) -> Rechecks<'b> {
        Rechecks {
            invariants: &mut self.observer.invariants,
            now: self.now,
            machine: self.machine,
            node,
            is_strict: self.observer.is_strict,
        }
    }

    pub(super) fn record_comparison(&mut self, comparison: Comparison) {
        self.observer.invariants.record_comparison(comparison);
    }

    pub(super) fn observe_process(&mut self, state: &mut MachineState) {
        if self.machine.starts() != state.starts {
            *state = MachineState {
                starts: self.machine.starts(),
                committed_end: state.committed_end.min(state.log.end_offset()),
                ..MachineState::default()
            };
            self.check(Observed::Started);
            self.track_start();
            let release = self.machine.started_rules().release;
            self.observer.invariants.record_release(self.id, release);
            state.is_real = node::external::ExternalNode::is_needed(
                self.machine.started_config(),
                self.machine.started_rules(),
            );
            if state.is_real {
                self.observer
                    .invariants
                    .record_real_controller(release, false);
                self.observer.invariants.skip_from(
                    self.now,
                    Skip::RealNode,
                    Subject::Node(self.id),
                );
            }
            if self.machine.has_role(config::ProcessRole::Controller) {
                self.observer.bootstraps.on_start(self.id, || {
                    expected_bootstrap::formatted_records(self.machine)
                });
            }
            if self.machine.process().is_some() {
                self.observer.disks.on_start(self.id);
                self.report_controller_process();
                let release = self.machine.rules().release;
                self.record(JournalEvent::Started(release));
                self.check_recovery(state);
            } else if let Some(down) = self.machine.down_reason() {
                self.record_exit(JournalEvent::Refused(down.clone()));
                self.check_recovery(state);
                self.observe_log(state);
                self.on_exit(state);
            }
        }
        // The last actions of a process are still visible after it has exited.
        if (state.up || self.machine.process().is_some())
            && let Some(node) = self.machine.last_process()
        {
            self.observe_node(state, node);
            if self.machine.process().is_none() {
                let faults = self.observer.disk_faults(self.machine);
                self.rechecks(node).check_ended(state, faults);
            }
        }
        let up = self.machine.process().is_some();
        if state.up
            && !up
            && let Some(down) = self.machine.down_reason()
        {
            self.record_exit(JournalEvent::Ended(down.clone()));
            state.claim_epoch = None;
            self.observe_unsynced_drop_of_vote(state);
            self.report_controller_process();
            self.on_exit(state);
        }
        if !up && std::mem::take(&mut state.is_real) {
            self.observer
                .invariants
                .skip_once(self.now, Skip::RealNode, Subject::Node(self.id));
        }
        state.up = up;
    }

    fn observe_node(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        // Skip the disk if no operation ran, as in most events. Always reread it after an exit, because a crash can lose unsynced data.
        let operation_count = Some(self.machine.disk().operations());
        let disk_changed = operation_count != state.operations || self.machine.process().is_none();
        let since = std::mem::replace(&mut state.operations, operation_count);
        // Try the fast path first: most changes are durable appends to the log.
        let appended_changes = since
            .filter(|_| {
                disk_changed && state.checked.is_durable && self.machine.process().is_some()
            })
            .and_then(|since| state.log.read_appended(self.machine.disk(), since));
        if disk_changed && appended_changes.is_none() {
            self.observe_quorum_state(state);
        }
        if state.role.is_none() {
            // Read the existing log of a new process before reporting its first role.
            self.observe_log(state);
            let directory = node.directory_id();
            self.observer.directories.insert(self.id, directory);
        }
        if self.observer.is_strict {
            self.check_raft_request(state, node);
        }
        self.observe_role(state, node);
        if let Some(changes) = appended_changes {
            self.on_log_changes(state, state.log.end_offset(), changes);
            self.check_log_start(state, node);
        } else if disk_changed {
            self.observe_log(state);
            self.check_files(state, node);
        }
        let fetched_snapshot = node.fetched_snapshot();
        if let Some(id) = fetched_snapshot
            && state.fetched_snapshot.replace(id) != fetched_snapshot
        {
            self.record(JournalEvent::SnapshotLoaded(id));
        }
        if disk_changed
            && node
                .model()
                .is_some_and(node::Node::has_deleted_legacy_file)
            && !std::mem::replace(&mut state.checked.has_deleted_legacy_file, true)
        {
            self.record(JournalEvent::LegacyFileDeleted);
        }
        self.check_election_state(state, node, disk_changed);
        self.observe_high_watermark(state, node);
        self.check_leadership(state, node);
        self.check_commit(state, node);
        self.observe_callbacks(state, node);
        if self.observer.is_strict {
            self.check_strict(state, node);
        }
        // Skip the listeners if only the raft thread ran, as in most events: that thread only enqueues work for them.
        if self.only_thread != Some(Thread::Raft) || !state.up {
            self.observe_controller(state, node);
            self.check_metadata(state, node);
        }
        self.observe_broker(state, node);
        self.check_request_versions(state, node);
        self.observe_bootstrap_commit(state);
    }

    fn observe_callbacks(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        let mut violation = None;
        // A machine is also observed when no thread has run, such as after a sync or a command.
        let is_new = state.callbacks_of.update(self.machine.thread_events);
        for (listener, callback) in node.callbacks().iter().filter(|_| is_new) {
            let sequence = &mut state.sequences[*listener as usize];
            violation = violation.or(match *callback {
                Callback::LeaderChange(leader) => sequence.on_leader_change(leader),
                Callback::Commit(first, last) => sequence.on_commit(first, last),
                _ => None,
            });
            let found = self.check_listener(state, *listener, *callback);
            match (found, node.rules().listener.leader_promise) {
                // Such a callback comes from a leader that has resigned, and so can write nothing.
                (Some(found), LeaderPromise::UnlessResigned) => {
                    let (node, what) = (self.id, Observed::Contract(found));
                    let invariants = &mut self.observer.invariants;
                    invariants.observe_without_consequences(self.now, &Observation { node, what });
                }
                _ => violation = violation.or(found),
            }
            if node.model().is_some() {
                self.record_comparison(Comparison::ListenerPosition);
                if state.claim_epoch.is_some() {
                    self.record_comparison(Comparison::ActiveListener);
                }
            }
            // The server expects `bootstrap.checkpoint`, but a newer storage tool wrote the bootstrap records to the snapshot at offset 0.
            if let Callback::LoadSnapshot(id) | Callback::LoadBootstrap(id) = callback
                && id.offset == 0
                && node.rules().storage.bootstrap_file == BootstrapFile::LegacyFile
                && activation::classify_snapshot(self.machine, *id).1
            {
                self.observer
                    .invariants
                    .record_older_server(self.now, self.id);
            }
            let invariants = &mut self.observer.invariants;
            invariants.record_callback(self.id, *listener, *callback);
            let orders = &mut self.observer.callback_orders;
            orders.record(&mut state.last_callbacks, *listener, *callback);
            self.record(JournalEvent::Callback(*listener, *callback));
            if *listener == Listener::Controller
                && let Callback::LoadSnapshot(id) = callback
            {
                let (content, has_records) = activation::classify_snapshot(self.machine, *id);
                self.check(Observed::SnapshotLoaded(content));
                state.checked.loaded_snapshot = Some(*id);
                if id.offset == 0 && has_records {
                    self.check(Observed::RecordsFromZeroCheckpoint);
                }
            }
        }
        if let Some(violation) = node
            .model()
            .and_then(node::Node::contract_violation)
            .or(violation)
            .filter(|_| !state.has_contract_violation)
        {
            state.has_contract_violation = true;
            self.check(Observed::Contract(violation));
        }
    }

    fn observe_quorum_state(&mut self, state: &mut MachineState) {
        let path = path::join(self.machine.partition_dir(), quorum_state::FILE_NAME);
        // Read only the durable file: a node must sync its election state before acting on it (invariant DUR-1).
        let Some(file) = self.machine.disk().peek_durable(&path) else {
            return;
        };
        if file == state.quorum_state_bytes {
            return;
        }
        if let Ok(parsed) = QuorumStateFile::parse(quorum_state::FILE_NAME, &file) {
            self.check(Observed::Election {
                epoch: parsed.leader_epoch,
                voted: parsed.voted_id,
            });
            state.quorum_state = Some(parsed);
        }
        state.quorum_state_bytes = file;
    }

    /// A process that ends before a sync leaves a newer file than the durable one, and its successor starts from that.
    fn observe_unsynced_drop_of_vote(&mut self, state: &MachineState) {
        let path = path::join(self.machine.partition_dir(), quorum_state::FILE_NAME);
        let file = self.machine.disk().peek(&path);
        let newest =
            file.and_then(|file| QuorumStateFile::parse(quorum_state::FILE_NAME, &file).ok());
        if let Some((durable, newest)) = state.quorum_state.as_ref().zip(newest)
            && durable.leader_epoch == newest.leader_epoch
            && durable.voted_id.is_some()
            && newest.voted_id.is_none()
        {
            self.check(Observed::Election {
                epoch: newest.leader_epoch,
                voted: None,
            });
        }
    }

    fn observe_log(&mut self, state: &mut MachineState) {
        let previous_end = state.log.end_offset();
        let since = state.listed_at.replace(self.machine.disk().operations());
        state.listing.update(self.machine, since);
        let changes = state.log.read(self.machine, &state.listing);
        self.on_log_changes(state, previous_end, changes);
        // Index entries above this replica's high watermark can still be truncated, so they are not merged.
        let pruned_offset = self.observer.invariants.logs().pruned_before();
        state
            .log
            .merge_before(pruned_offset.min(state.high_watermark.unwrap_or(0)));
    }

    fn on_log_changes(
        &mut self,
        state: &mut MachineState,
        previous_end: i64,
        changes: Vec<LogChange>,
    ) {
        for change in changes {
            state.compared.on_log_change(&change);
            match &change {
                LogChange::Start(offset) => {
                    state.voters.reset();
                    self.check(Observed::LogStart(*offset));
                }
                LogChange::Truncated(to) => {
                    self.record(JournalEvent::Truncated {
                        from: previous_end,
                        to: *to,
                    });
                    state.bootstrap_end = state.bootstrap_end.filter(|end| end <= to);
                    state.voters.truncate(*to);
                    self.check(Observed::Truncated(*to));
                }
                LogChange::Appended(LogPart::Shared(batches)) => {
                    for batch in batches.quorum_changes() {
                        self.track_voters(batch);
                        state.voters.append(batch);
                    }
                    self.observer.on_shared_append(self.now, self.id, batches);
                }
                LogChange::Appended(LogPart::Single(batch)) => {
                    self.record(JournalEvent::Appended(batch.clone()));
                    state.voters.append(batch);
                    self.track_voters(batch);
                    self.check(Observed::Appended(batch));
                }
            }
        }
    }

    fn observe_role(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        let (epoch, role) = (node.epoch(), node.role());
        let role_or_epoch_changed = state.epoch != Some(epoch) || state.role != Some(role);
        if state.epoch != Some(epoch) {
            self.check(Observed::Epoch(epoch));
        }
        // If a process crashes while becoming leader, the only evidence is that the node restarts as `Resigned`.
        if role_or_epoch_changed && matches!(role, raft::Role::Leader | raft::Role::Resigned) {
            self.observer
                .history
                .last_led
                .insert(self.id, (epoch, self.now));
        }
        if role_or_epoch_changed && role == raft::Role::Leader {
            self.record(JournalEvent::Leads(epoch));
            self.check(Observed::Leads(epoch));
            if node.model().is_some() {
                self.record_comparison(Comparison::Activation);
            }
            if self.observer.leaders.last() != Some(&self.id) {
                self.observer.leaders.push(self.id);
            }
        } else if role_or_epoch_changed {
            self.record(JournalEvent::Role(role, epoch));
        }
        (state.epoch, state.role) = (Some(epoch), Some(role));
    }

    fn observe_controller(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        let claim_epoch = node.claim_epoch();
        if claim_epoch != state.claim_epoch {
            match (state.claim_epoch, claim_epoch) {
                (_, Some(epoch)) => self.record(JournalEvent::Claimed(epoch)),
                (Some(epoch), None) => self.record(JournalEvent::Renounced(epoch)),
                (None, None) => {}
            }
            state.claim_epoch = claim_epoch;
        }
        let activations = node.activations();
        for activation in activations.get(state.activations..).unwrap_or_default() {
            // If leadership was lost or a fatal fault occurred, `i64::MAX` marks the records as never committed.
            let end_offset = node.next_write_offset();
            let end_offset = end_offset.filter(|_| !self.machine.is_halting());
            if state.is_real && end_offset.is_some() {
                let build = self.machine.started_rules().release;
                self.observer.invariants.record_real_controller(build, true);
            }
            let end_offset = end_offset.unwrap_or(i64::MAX);
            let decision = activation::decision(activation);
            let (text, source) = (decision.to_string(), decision.source);
            self.record(JournalEvent::Active(activation.epoch, Box::new(decision)));
            let log_rule = node.rules().controller.empty_log_test.behaviour();
            self.observer.activations.push(ActivationRow {
                node: self.id,
                release: node.rules().release,
                epoch: activation.epoch,
                log_rule: log_rule.description,
                source,
                bootstrap_records: activation.bootstrap_records,
                text,
            });
            state.bootstrap_end = (activation.bootstrap_records > 0).then_some(end_offset);
            let log = self.observer.invariants.logs().replica(self.id);
            let is_empty = || {
                log.is_none_or(|log| {
                    log.end_before(|batch| batch.is_control() || invariants::is_no_op(batch)) == 0
                })
            };
            if source != invariants::SourceKind::None || is_empty() {
                self.observer.bootstraps.on_activation(
                    (self.id, activation.epoch, end_offset),
                    node.voters(),
                    source,
                    &activation.records,
                );
            }
            let observed =
                expected_bootstrap::observed_activation(activation, self.machine, end_offset);
            self.check(Observed::Activated(&observed));
            if self.observer.is_strict {
                self.check_activation(&observed, node);
            }
        }
        state.activations = activations.len();
        let warnings = node.warnings();
        for warning in warnings.get(state.warnings..).unwrap_or_default() {
            self.record(JournalEvent::Warned(warning.clone()));
        }
        if warnings.len() > state.warnings {
            for fault in node.logged_faults() {
                let invariants = &mut self.observer.invariants;
                invariants.record_logged_fault(self.now, self.id, fault);
            }
        }
        state.warnings = warnings.len();
    }

    fn observe_high_watermark(&mut self, state: &mut MachineState, node: NodeView<'_>) {
        let high_watermark = node.high_watermark();
        if high_watermark == state.high_watermark {
            return;
        }
        state.high_watermark = high_watermark;
        let Some(offset) = high_watermark else { return };
        state.committed_end = state.committed_end.max(offset);
        self.record(JournalEvent::HighWatermark(offset));
        self.check(Observed::HighWatermark(offset));
        self.track_lost_voters();
        let logs = self.observer.invariants.logs();
        self.observer.bootstraps.on_high_watermark(offset, |at| {
            Some(logs.replica(self.id)?.batch_at(at)?.batch.leader_epoch())
        });
    }

    fn observe_bootstrap_commit(&mut self, state: &mut MachineState) {
        let (Some(end), Some(offset)) = (state.bootstrap_end, state.high_watermark) else {
            return;
        };
        if end <= offset && state.claim_epoch.is_some() {
            state.bootstrap_end = None;
            self.record(JournalEvent::BootstrapCommitted(end - 1));
        }
    }
}
