//! [`MachineObserver`]: detects what an event changed on one machine.

use determinism::Time;
use disk::path;
use invariants::known_failures::Circumstance;
use invariants::{Comparison, Observed};
use node::{Callback, Listener, NodeView, Thread};
use raft_log::quorum_state::{self, QuorumStateFile};
use records::NodeId;
use releases::Behaviours as _;
use releases::storage::BootstrapFile;
use world::Machine;

use super::activation::{self, ActivationRow};
use super::event_data::EventData;
use super::expected_bootstrap;
use super::journal::JournalEvent;
use super::log_batches::LogPart;
use super::log_reader::LogChange;
use super::notes::Notes;
use super::seen::Seen;

/// A single observation of one machine.
pub(super) struct MachineObserver<'a> {
    pub(super) notes: &'a mut Notes,
    pub(super) now: Time,
    pub(super) machine: &'a Machine,
    pub(super) id: NodeId,
    /// The only thread that has run since the last observation, if that is known.
    pub(super) only_thread: Option<Thread>,
}

impl MachineObserver<'_> {
    pub(super) fn note(&mut self, what: JournalEvent) {
        self.notes.note(self.now, Some(self.id), what);
    }

    fn note_data(&mut self, what: JournalEvent, data: EventData) {
        self.notes.note_data(self.now, Some(self.id), what, data);
    }

    fn note_exit(&mut self, what: JournalEvent) {
        if self.machine.down().is_some_and(world::Down::by_itself) {
            self.notes.bootstraps.on_exit(self.id);
        }
        let at_disk = world::Down::Ended(node::Ended::CrashedAtDisk);
        self.notes.crashes_at_disk += u64::from(self.machine.down() == Some(&at_disk));
        self.note_data(what, EventData::Exit(self.machine.exit_reason()));
        if let Some(entry) = self.notes.journal.last_mut() {
            entry.exception = self.machine.exit_exception();
        }
    }

    pub(super) fn check(&mut self, what: Observed<'_>) {
        self.notes.check(self.now, self.id, what);
    }

    pub(super) fn observe_process(&mut self, seen: &mut Seen) {
        if self.machine.starts() != seen.starts {
            *seen = Seen {
                starts: self.machine.starts(),
                ..Seen::default()
            };
            self.check(Observed::Started);
            self.track_start();
            if node::external::ExternalNode::is_needed(
                self.machine.started_config(),
                self.machine.started_rules(),
            ) {
                self.notes.invariants.skip(invariants::Skip::RealNode);
            }
            if self.machine.has_role(config::ProcessRole::Controller) {
                self.notes
                    .bootstraps
                    .on_start(self.id, || expected_bootstrap::formatted(self.machine));
            }
            if self.machine.process().is_some() {
                self.notes.disks.opened(self.id);
                let release = self.machine.rules().release;
                self.note_data(
                    JournalEvent::Started(release.to_string()),
                    EventData::Start(release),
                );
            } else if let Some(down) = self.machine.down() {
                self.note_exit(JournalEvent::Refused(down.to_string()));
                self.observe_log(seen);
                self.on_exit(seen);
            }
        }
        // The last actions of a process are still visible after it has exited.
        if (seen.up || self.machine.process().is_some())
            && let Some(node) = self.machine.last_process()
        {
            self.observe_node(seen, node);
        }
        let up = self.machine.process().is_some();
        if seen.up
            && !up
            && let Some(down) = self.machine.down()
        {
            self.note_exit(JournalEvent::Ended(down.to_string()));
            seen.claimed = None;
            self.on_exit(seen);
        }
        seen.up = up;
    }

    fn observe_node(&mut self, seen: &mut Seen, node: NodeView<'_>) {
        // Most events change no file. After a process exits, the disk may have more or fewer files than it wrote.
        let operations = Some(self.machine.disk().operations());
        let disk_changed = operations != seen.operations || self.machine.process().is_none();
        let since = std::mem::replace(&mut seen.operations, operations);
        // Most changes are durable appends to the log.
        let appended = since
            .filter(|_| disk_changed && seen.deep.is_durable && self.machine.process().is_some())
            .and_then(|since| seen.log.read_appended(self.machine.disk(), since));
        if disk_changed && appended.is_none() {
            self.observe_quorum_state(seen);
        }
        if seen.role.is_none() {
            // Read the existing log of a new process before reporting its first role.
            self.observe_log(seen);
            let directory = node.directory_id();
            self.notes.directories.insert(self.id, directory);
        }
        if self.notes.is_strict {
            self.check_raft_request(seen, node);
        }
        self.observe_role(seen, node);
        if let Some(changes) = appended {
            self.log_changed(seen, seen.log.end_offset(), changes);
            self.check_log_start(seen, node);
        } else if disk_changed {
            self.observe_log(seen);
            self.check_files(seen, node);
        }
        let fetched = node.fetched_snapshot();
        if let Some(id) = fetched
            && seen.fetched_snapshot.replace(id) != fetched
        {
            self.note(JournalEvent::SnapshotLoaded(id));
        }
        if disk_changed
            && node
                .model()
                .is_some_and(node::Node::has_deleted_legacy_file)
            && !std::mem::replace(&mut seen.deep.has_deleted_legacy_file, true)
        {
            self.note(JournalEvent::LegacyFileDeleted);
        }
        self.check_election_state(seen, node, disk_changed);
        self.observe_high_watermark(seen, node);
        self.check_leadership(seen, node);
        self.check_commit(seen, node);
        self.observe_callbacks(seen, node);
        if self.notes.is_strict {
            self.check_strict(seen, node);
        }
        // Most events run on the raft thread, which only enqueues work for its listeners.
        if self.only_thread != Some(Thread::Raft) || !seen.up {
            self.observe_controller(seen, node);
            self.check_metadata(seen, node);
        }
        self.observe_broker(seen, node);
        self.check_request_versions(seen, node);
        self.observe_bootstrap(seen);
    }

    fn observe_callbacks(&mut self, seen: &mut Seen, node: NodeView<'_>) {
        let mut broken = None;
        for (listener, callback) in node.callbacks() {
            broken = broken.or(self.check_listener(seen, *listener, *callback));
            if node.model().is_some() {
                self.notes.invariants.compared(Comparison::ListenerPosition);
                if seen.claimed.is_some() {
                    self.notes.invariants.compared(Comparison::ActiveListener);
                }
            }
            if let Callback::LoadSnapshot(id) = callback
                && id.offset == 0
                && node.rules().storage.bootstrap_file == BootstrapFile::LegacyFile
                && activation::loaded_content(self.machine, *id).1
            {
                self.notes
                    .invariants
                    .circumstance_begins(self.now, Circumstance::OlderThanTool);
            }
            let orders = &mut self.notes.callback_orders;
            orders.note(&mut seen.last_callbacks, *listener, *callback);
            self.note(JournalEvent::Callback(*listener, *callback));
            if *listener == Listener::Controller
                && let Callback::LoadSnapshot(id) = callback
            {
                let (content, has_records) = activation::loaded_content(self.machine, *id);
                self.check(Observed::SnapshotLoaded(content));
                seen.deep.loaded = Some(*id);
                if id.offset == 0 && has_records {
                    self.check(Observed::RecordsFromZeroCheckpoint);
                }
            }
        }
        if let Some(violation) = node
            .model()
            .and_then(node::Node::contract_violation)
            .or(broken)
            .filter(|_| !seen.broken)
        {
            seen.broken = true;
            self.check(Observed::Contract(violation));
        }
    }

    fn observe_quorum_state(&mut self, seen: &mut Seen) {
        let path = path::join(self.machine.partition_dir(), quorum_state::FILE_NAME);
        // No message can depend on a file whose name or content is not durable yet: see DUR-1.
        let Some(file) = self.machine.disk().look_durable(&path) else {
            return;
        };
        if file == seen.election {
            return;
        }
        if let Ok(state) = QuorumStateFile::parse(quorum_state::FILE_NAME, &file) {
            self.check(Observed::Election {
                epoch: state.leader_epoch,
                voted: state.voted_id,
            });
            seen.stored = Some(state);
        }
        seen.election = file;
    }

    fn observe_log(&mut self, seen: &mut Seen) {
        let before = seen.log.end_offset();
        let since = seen.listed.replace(self.machine.disk().operations());
        seen.listing.update(self.machine, since);
        let changes = seen.log.read(self.machine, &seen.listing);
        self.log_changed(seen, before, changes);
        // The log can still be truncated after its own high watermark.
        let forgotten = self.notes.invariants.logs().forgotten_before();
        seen.log
            .join_before(forgotten.min(seen.high_watermark.unwrap_or(0)));
    }

    fn log_changed(&mut self, seen: &mut Seen, before: i64, changes: Vec<LogChange>) {
        for change in changes {
            match &change {
                LogChange::Start(offset) => {
                    seen.voters.restart();
                    self.check(Observed::LogStart(*offset));
                }
                LogChange::Truncated(to) => {
                    self.note(JournalEvent::Truncated {
                        from: before,
                        to: *to,
                    });
                    seen.bootstrap_end = seen.bootstrap_end.filter(|end| end <= to);
                    seen.voters.truncate(*to);
                    self.check(Observed::Truncated(*to));
                }
                LogChange::Appended(LogPart::Shared(batches)) => {
                    for batch in batches.quorum_changes() {
                        self.track_voters(batch);
                        seen.voters.append(batch);
                    }
                    self.notes.appended_shared(self.now, self.id, batches);
                }
                LogChange::Appended(LogPart::Single(batch)) => {
                    self.note(JournalEvent::Appended(batch.clone()));
                    seen.voters.append(batch);
                    self.track_voters(batch);
                    self.check(Observed::Appended(batch));
                }
            }
        }
    }

    fn observe_role(&mut self, seen: &mut Seen, node: NodeView<'_>) {
        let (epoch, role) = (node.epoch(), node.role());
        let changed = seen.epoch != Some(epoch) || seen.role != Some(role);
        if seen.epoch != Some(epoch) {
            self.check(Observed::Epoch(epoch));
        }
        // If a process crashes while becoming leader, the only evidence is that the node restarts as `Resigned`.
        if changed && matches!(role, raft::Role::Leader | raft::Role::Resigned) {
            self.notes.history.led.insert(self.id, (epoch, self.now));
        }
        if changed && role == raft::Role::Leader {
            self.note(JournalEvent::Leads(epoch));
            self.check(Observed::Leads(epoch));
            if node.model().is_some() {
                self.notes.invariants.compared(Comparison::Activation);
            }
            if self.notes.leaders.last() != Some(&self.id) {
                self.notes.leaders.push(self.id);
            }
        } else if changed {
            self.note_data(
                JournalEvent::Role(role.name().to_owned(), epoch),
                EventData::Role(role),
            );
        }
        (seen.epoch, seen.role) = (Some(epoch), Some(role));
    }

    fn observe_controller(&mut self, seen: &mut Seen, node: NodeView<'_>) {
        let claimed = node.claim_epoch();
        if claimed != seen.claimed {
            match (seen.claimed, claimed) {
                (_, Some(epoch)) => self.note(JournalEvent::Claimed(epoch)),
                (Some(epoch), None) => self.note(JournalEvent::Renounced(epoch)),
                (None, None) => {}
            }
            seen.claimed = claimed;
        }
        let activations = node.activations();
        for completed in activations.get(seen.activations..).unwrap_or_default() {
            // If the leadership was lost or a fatal fault occurred before raft accepted the records, they will never
            // be committed.
            let end_offset = node.next_write_offset();
            let end_offset = end_offset.filter(|_| !self.machine.is_halting());
            let end_offset = end_offset.unwrap_or(i64::MAX);
            let decision = activation::decision(completed);
            let (text, source) = (decision.to_string(), decision.source);
            self.note_data(
                JournalEvent::Active(completed.epoch, text.clone()),
                EventData::Activation(Box::new(decision)),
            );
            self.notes.activations.push(ActivationRow {
                node: self.id,
                release: node.rules().release,
                epoch: completed.epoch,
                log_rule: node.rules().controller.empty_log_test.behaviour().sentence,
                source,
                bootstrap_records: completed.bootstrap_records,
                text,
            });
            seen.bootstrap_end = (completed.bootstrap_records > 0).then_some(end_offset);
            let log = self.notes.invariants.logs().of(self.id);
            let is_empty = || {
                log.is_none_or(|log| {
                    log.end_before(|batch| batch.is_control() || invariants::is_no_op(batch)) == 0
                })
            };
            if source != invariants::SourceKind::None || is_empty() {
                self.notes.bootstraps.on_activation(
                    (self.id, completed.epoch, end_offset),
                    source,
                    &completed.records,
                );
            }
            let observed = expected_bootstrap::observed(completed, self.machine, end_offset);
            self.check(Observed::Activated(&observed));
        }
        seen.activations = activations.len();
        let warnings = node.warnings();
        for warning in warnings.get(seen.warnings..).unwrap_or_default() {
            self.note(JournalEvent::Warned(warning.clone()));
        }
        seen.warnings = warnings.len();
    }

    fn observe_high_watermark(&mut self, seen: &mut Seen, node: NodeView<'_>) {
        let high_watermark = node.high_watermark();
        if high_watermark == seen.high_watermark {
            return;
        }
        seen.high_watermark = high_watermark;
        let Some(offset) = high_watermark else { return };
        self.note(JournalEvent::HighWatermark(offset));
        self.check(Observed::HighWatermark(offset));
        self.track_lost_voters();
        let logs = self.notes.invariants.logs();
        self.notes.bootstraps.on_high_watermark(offset, |at| {
            Some(logs.of(self.id)?.batch_at(at)?.batch.leader_epoch())
        });
    }

    /// Reports when the bootstrap records of the last activation are committed.
    fn observe_bootstrap(&mut self, seen: &mut Seen) {
        let (Some(end), Some(offset)) = (seen.bootstrap_end, seen.high_watermark) else {
            return;
        };
        if end <= offset && seen.claimed.is_some() {
            seen.bootstrap_end = None;
            self.note(JournalEvent::BootstrapCommitted(end - 1));
        }
    }
}
