//! [`Observer`]: after every event, it finds the differences on the changed machine.

use std::collections::BTreeMap;

use determinism::Time;
use disk::path;
use node::{Callback, Listener, Node};
use raft_log::quorum_state::{self, QuorumStateFile};
use records::{NodeId, Uuid};
use releases::Behaviours as _;

use super::activation::{self, ActivationRow};
use super::event_data::{CommandKind, EventData, ResponseCode};
use super::expected_bootstrap;
use super::journal::{JournalEntry, JournalEvent};
use super::log_batches::LogPart;
use super::log_reader::{self, LogChange, LogContent};
use super::notes::Notes;
use super::seen::Seen;
use invariants::{Breach, Invariants, Observed, OwnInvariant};
use world::Machine;

/// The last observed state of every machine, the journal and the invariants.
#[derive(Clone, Debug, Default)]
pub struct Observer {
    seen: BTreeMap<NodeId, Seen>,
    notes: Notes,
}

impl Observer {
    pub fn new() -> Self {
        Observer::default()
    }

    /// All entries of the journal.
    pub fn journal(&self) -> &[JournalEntry] {
        &self.notes.journal
    }

    /// The journal at the end of a run.
    pub fn into_journal(self) -> Vec<JournalEntry> {
        self.notes.journal
    }

    /// Sets the journal, and returns the old one.
    pub(crate) fn replace_journal(&mut self, journal: Vec<JournalEntry>) -> Vec<JournalEntry> {
        std::mem::replace(&mut self.notes.journal, journal)
    }

    /// From now on the journal also has appended batches, high watermarks and callbacks.
    pub fn keep_progress(&mut self) {
        self.notes.keeps_progress = true;
    }

    pub fn activations(&self) -> &[ActivationRow] {
        &self.notes.activations
    }

    /// The invariants with their violations.
    pub fn invariants(&self) -> &Invariants {
        &self.notes.invariants
    }

    /// From now on this must hold, too.
    pub fn add_invariant(&mut self, invariant: impl OwnInvariant + 'static) {
        self.notes.invariants.add(invariant);
    }

    /// Which callback came after which: the listener, a callback, and the next one.
    pub fn callback_orders(&self) -> impl Iterator<Item = (Listener, &'static str, &'static str)> {
        self.notes.callback_orders.all()
    }

    /// The leaders in order. A node that leads several times in a row appears once.
    pub fn leaders(&self) -> &[NodeId] {
        &self.notes.leaders
    }

    /// The content of a machine's metadata log. The log of a running process is followed continuously. The log of an
    /// ended process is read again, because it may have changed since then.
    pub fn log_content(&self, machine: &Machine) -> LogContent {
        let seen = self.seen.get(&machine.id());
        match seen.filter(|seen| seen.up && machine.node().is_some()) {
            Some(seen) => seen.log.content(),
            None => log_reader::content(machine),
        }
    }

    /// The disk of a machine got other content from outside.
    pub fn disk_replaced(&mut self, now: Time, node: NodeId) {
        // The disk changed, but the process that ran on it is still the last one.
        let seen = self.seen.entry(node).or_default();
        *seen = Seen {
            starts: seen.starts,
            ..Seen::default()
        };
        self.notes.directories.insert(node, Uuid::ZERO);
        self.note(now, node, JournalEvent::DiskChanged);
        self.notes.check(now, node, Observed::DiskReplaced);
    }

    /// Adds an event that the state of the machine does not show.
    pub(crate) fn note(&mut self, at: Time, node: NodeId, what: JournalEvent) {
        self.notes.note(at, Some(node), what);
    }

    /// Adds an event that belongs to no machine.
    pub(crate) fn note_of_cluster(&mut self, at: Time, what: JournalEvent) {
        self.notes.note(at, None, what);
    }

    /// Writes a command of the scenario to the journal.
    pub(crate) fn note_action(&mut self, at: Time, command: String, kind: CommandKind) {
        self.notes.note_data(
            at,
            None,
            JournalEvent::Acted(command),
            EventData::Command(kind),
        );
    }

    /// Writes the response to a request to the journal.
    pub(crate) fn note_response(
        &mut self,
        at: Time,
        node: NodeId,
        (command, kind): (String, CommandKind),
        (outcome, code): (String, ResponseCode),
    ) {
        let what = JournalEvent::Answered { command, outcome };
        self.notes
            .note_data(at, Some(node), what, EventData::Response(kind, code));
    }

    /// Reports an observation that the state of the machine does not show.
    pub(crate) fn check(&mut self, now: Time, node: NodeId, what: Observed<'_>) {
        self.notes.check(now, node, what);
    }

    /// Examines a machine after an event.
    pub fn look(&mut self, now: Time, machine: &Machine) {
        let id = machine.id();
        let seen = self.seen.entry(id).or_default();
        let notes = &mut self.notes;
        let mut look = Look {
            notes,
            now,
            machine,
            id,
        };
        look.process(seen);
    }

    /// Records the violation of an invariant that is checked by waiting.
    pub(crate) fn judge(&mut self, now: Time, id: &str, breach: Breach) {
        self.notes.judge(now, id, breach);
    }
}

/// One examination of one machine.
pub(super) struct Look<'a> {
    pub(super) notes: &'a mut Notes,
    pub(super) now: Time,
    pub(super) machine: &'a Machine,
    id: NodeId,
}

impl Look<'_> {
    pub(super) fn note(&mut self, what: JournalEvent) {
        self.notes.note(self.now, Some(self.id), what);
    }

    fn note_data(&mut self, what: JournalEvent, data: EventData) {
        self.notes.note_data(self.now, Some(self.id), what, data);
    }

    pub(super) fn check(&mut self, what: Observed<'_>) {
        self.notes.check(self.now, self.id, what);
    }

    fn process(&mut self, seen: &mut Seen) {
        if self.machine.starts() != seen.starts {
            *seen = Seen {
                starts: self.machine.starts(),
                ..Seen::default()
            };
            self.check(Observed::Started);
            if self.machine.node().is_some() {
                let release = self.machine.rules().release;
                self.note_data(
                    JournalEvent::Started(release.to_string()),
                    EventData::Start(release),
                );
            } else if let Some(down) = self.machine.down() {
                let data = EventData::Exit(self.machine.exit_reason());
                self.note_data(JournalEvent::Refused(down.to_string()), data);
                self.log(seen);
            }
        }
        // The last actions of an ended process are still visible.
        if (seen.up || self.machine.node().is_some())
            && let Some(node) = self.machine.last_node()
        {
            self.node(seen, node);
        }
        let up = self.machine.node().is_some();
        if seen.up
            && !up
            && let Some(down) = self.machine.down()
        {
            let data = EventData::Exit(self.machine.exit_reason());
            self.note_data(JournalEvent::Ended(down.to_string()), data);
            seen.claimed = None;
        }
        seen.up = up;
    }

    fn node(&mut self, seen: &mut Seen, node: &Node) {
        // Most events change no file. After the end of a process, there may be more or fewer files than it wrote.
        let operations = Some(self.machine.disk().operations());
        let disk_changed = operations != seen.operations || self.machine.node().is_none();
        let since = std::mem::replace(&mut seen.operations, operations);
        // Most changes are durable appends to the log.
        let appended = since
            .filter(|_| disk_changed && seen.deep.is_durable && self.machine.node().is_some())
            .and_then(|since| seen.log.read_appended(self.machine.disk(), since));
        if disk_changed && appended.is_none() {
            self.election(seen);
        }
        if seen.role.is_none() {
            // The log of a new process existed before the process took up a role.
            self.log(seen);
            let directory = node.replica().config().directory_id;
            self.notes.directories.insert(self.id, directory);
        }
        self.raft(seen, node);
        if let Some(changes) = appended {
            self.log_changed(seen, seen.log.end_offset(), changes);
            self.log_begin(seen, node);
        } else if disk_changed {
            self.log(seen);
            self.files(seen, node);
        }
        self.beliefs(seen, node, disk_changed);
        self.high_watermark(seen, node);
        self.leadership(seen, node);
        self.commits(seen, node);
        self.callbacks(seen, node);
        self.controller(seen, node);
        self.knowledge(seen, node);
        self.broker(seen, node);
        self.request_versions(seen, node);
        self.bootstrap(seen);
    }

    fn callbacks(&mut self, seen: &mut Seen, node: &Node) {
        let mut broken = None;
        for (listener, heard) in node.heard() {
            broken = broken.or(self.listener(seen, *listener, *heard));
            let orders = &mut self.notes.callback_orders;
            orders.note(&mut seen.last_callbacks, *listener, *heard);
            self.note(JournalEvent::Callback(*listener, *heard));
            if *listener == Listener::Controller
                && let Callback::LoadSnapshot(id) = heard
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
            .contract_violation()
            .or(broken)
            .filter(|_| !seen.broken)
        {
            seen.broken = true;
            self.check(Observed::Contract(violation));
        }
    }

    fn election(&mut self, seen: &mut Seen) {
        let path = path::join(self.machine.partition_dir(), quorum_state::FILE_NAME);
        // If a file name or its content is not durable yet, no message has mentioned it: see DUR-1.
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

    fn log(&mut self, seen: &mut Seen) {
        let before = seen.log.end_offset();
        let changes = seen.log.read(self.machine);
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
                        seen.voters.append(batch);
                    }
                    self.notes.appended_shared(self.now, self.id, batches);
                }
                LogChange::Appended(LogPart::Single(batch)) => {
                    self.note(JournalEvent::Appended(batch.clone()));
                    seen.voters.append(batch);
                    self.check(Observed::Appended(batch));
                }
            }
        }
    }

    fn raft(&mut self, seen: &mut Seen, node: &Node) {
        let (epoch, role) = (node.epoch(), node.replica().role());
        let changed = seen.epoch != Some(epoch) || seen.role != Some(role);
        if seen.epoch != Some(epoch) {
            self.check(Observed::Epoch(epoch));
        }
        if changed && role == raft::Role::Leader {
            self.note(JournalEvent::Leads(epoch));
            self.check(Observed::Leads(epoch));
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

    fn controller(&mut self, seen: &mut Seen, node: &Node) {
        let Some(controller) = node.controller() else {
            return;
        };
        let claimed = controller.claim_epoch();
        if claimed != seen.claimed {
            match (seen.claimed, claimed) {
                (_, Some(epoch)) => self.note(JournalEvent::Claimed(epoch)),
                (Some(epoch), None) => self.note(JournalEvent::Renounced(epoch)),
                (None, None) => {}
            }
            seen.claimed = claimed;
        }
        let activations = controller.activations();
        for done in activations.get(seen.activations..).unwrap_or_default() {
            // If the leadership was lost or a fatal fault occurred before raft accepted the records, they will never
            // be committed.
            let end_offset = controller.offsets().next_write_offset();
            let end_offset = end_offset.filter(|_| !self.machine.is_halting());
            let end_offset = end_offset.unwrap_or(i64::MAX);
            let decision = activation::decision(done);
            let (text, source) = (decision.to_string(), decision.source);
            self.note_data(
                JournalEvent::Active(done.epoch, text.clone()),
                EventData::Activation(Box::new(decision)),
            );
            self.notes.activations.push(ActivationRow {
                node: self.id,
                release: node.rules().release,
                epoch: done.epoch,
                log_rule: node.rules().controller.empty_log_test.behaviour().sentence,
                source,
                bootstrap_records: done.bootstrap_records,
                text,
            });
            seen.bootstrap_end = (done.bootstrap_records > 0).then_some(end_offset);
            let observed = expected_bootstrap::observed(done, self.machine, end_offset);
            self.check(Observed::Activated(&observed));
        }
        seen.activations = activations.len();
        let warnings = controller.warnings();
        for warning in warnings.get(seen.warnings..).unwrap_or_default() {
            self.note(JournalEvent::Warned(warning.clone()));
        }
        seen.warnings = warnings.len();
    }

    fn high_watermark(&mut self, seen: &mut Seen, node: &Node) {
        let high_watermark = node.replica().high_watermark();
        if high_watermark == seen.high_watermark {
            return;
        }
        seen.high_watermark = high_watermark;
        let Some(offset) = high_watermark else { return };
        self.note(JournalEvent::HighWatermark(offset));
        self.check(Observed::HighWatermark(offset));
    }

    /// Reports when the bootstrap records of the last activation are committed.
    fn bootstrap(&mut self, seen: &mut Seen) {
        let (Some(end), Some(offset)) = (seen.bootstrap_end, seen.high_watermark) else {
            return;
        };
        if end <= offset && seen.claimed.is_some() {
            seen.bootstrap_end = None;
            self.note(JournalEvent::BootstrapCommitted(end - 1));
        }
    }
}
