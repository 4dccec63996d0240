//! [`Observer`]: after every event, it finds the differences on the changed machine.

use std::collections::BTreeMap;

use determinism::{Fingerprint, Time};
use node::Listener;
use records::{NodeId, Uuid};
use releases::Rules;

use super::activation::ActivationRow;
use super::audit::Audit;
use super::event_data::{CommandKind, EventData, ResponseCode};
use super::journal::{JournalEntry, JournalEvent};
use super::listing::Listing;
use super::log_reader::{self, LogContent};
use super::machine_observer::MachineObserver;
use super::notes::{Causes, Notes};
use super::seen::Seen;
use invariants::Skip;
use invariants::inspection::Inspection;
use invariants::{Breach, Invariants, Observed, OwnInvariant, Violation};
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

    /// An observer that also checks each [`StrictProperty`](invariants::StrictProperty).
    pub(crate) fn strict() -> Self {
        let notes = Notes {
            invariants: Invariants::strict(),
            causes: Some(BTreeMap::new()),
            ..Notes::default()
        };
        Observer {
            notes,
            ..Observer::default()
        }
    }

    /// The injected faults that can explain a failure of this node; `None` unless the run is strict.
    pub(crate) fn causes_mut(&mut self, node: NodeId) -> Option<&mut Causes> {
        Some(self.notes.causes.as_mut()?.entry(node).or_default())
    }

    pub(crate) fn inspect(&mut self, now: Time, node: NodeId, seen: &Inspection<'_>) {
        self.notes.inspect(now, node, seen);
    }

    /// Records that a check does not apply to a part of the run.
    pub fn skip(&mut self, skip: Skip) {
        self.notes.invariants.skip(skip);
    }

    pub(crate) fn removal_requested(&mut self) {
        self.notes.has_removal = true;
    }

    /// From now on, [`Self::reported_violations`] and the journal also have the exits that scenarios of version 1 do not report.
    pub(crate) fn report_all_exits(&mut self) {
        self.notes.reports_all_exits = true;
    }

    /// The violations that decide the verdict of a scenario.
    pub fn reported_violations(&self) -> impl Iterator<Item = &Violation> {
        let invariants = &self.notes.invariants;
        let count = if self.notes.reports_all_exits {
            usize::MAX
        } else {
            invariants.violations().len()
        };
        invariants.all_violations().take(count)
    }

    /// Adds all state that determines future violations and the outcome. The journal is not part of that state.
    pub fn fingerprint(&self, into: &mut Fingerprint) {
        let Notes {
            invariants,
            directories,
            causes,
            bootstraps,
            reformatted: _,
            endless: _,
            has_removal: _,
            crashes_at_disk: _,
            audited: _,
            reports_all_exits: _,
            journal: _,
            keeps_progress: _,
            activations: _,
            leaders: _,
            callback_orders: _,
        } = &self.notes;
        into.add(&(invariants, directories, causes, bootstraps));
        // The state of a stopped node is discarded at its next start. The disk operation counts and the listing are
        // only caches.
        for (id, seen) in self.seen.iter().filter(|(_, seen)| seen.up) {
            into.add(&(
                id,
                Seen {
                    operations: None,
                    listed: None,
                    listing: Listing::default(),
                    ..seen.clone()
                },
            ));
        }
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

    /// How many processes have crashed at a disk operation.
    pub fn crashes_at_disk(&self) -> u64 {
        self.notes.crashes_at_disk
    }

    pub fn activations(&self) -> &[ActivationRow] {
        &self.notes.activations
    }

    /// How the committed bootstrap records compare with the formatted ones, and the nodes that have exited so far.
    pub fn bootstrap_outcome(&self) -> &super::BootstrapOutcome {
        self.notes.bootstraps.outcome()
    }

    /// The real nodes with an endless loop that no invariant has checked.
    pub(crate) fn unchecked_endless_loops(&self) -> Vec<NodeId> {
        self.notes.endless.iter().copied().collect()
    }

    /// Whether all controllers were formatted with the same levels and users.
    pub fn is_formatted_alike(&self) -> bool {
        self.notes.bootstraps.are_alike()
    }

    pub(crate) fn bootstraps_mut(&mut self) -> &mut super::bootstraps::Bootstraps {
        &mut self.notes.bootstraps
    }

    /// The invariants with their violations.
    pub fn invariants(&self) -> &Invariants {
        &self.notes.invariants
    }

    /// Adds a custom invariant, which is checked from now on.
    pub fn add_invariant(&mut self, invariant: impl OwnInvariant + 'static) {
        self.notes.invariants.add(invariant);
    }

    /// The observed pairs of consecutive callbacks: the listener, a callback, and the callback that followed it.
    pub fn callback_orders(&self) -> impl Iterator<Item = (Listener, &'static str, &'static str)> {
        self.notes.callback_orders.all()
    }

    /// The leaders in order. A node that leads several times in a row appears once.
    pub fn leaders(&self) -> &[NodeId] {
        &self.notes.leaders
    }

    /// The content of a machine's metadata log. The log of a running process is tracked continuously. After an exit the
    /// log is reread, because it may have changed since.
    pub fn log_content(&self, machine: &Machine) -> LogContent {
        let seen = self.seen.get(&machine.id());
        match seen.filter(|seen| seen.up && machine.process().is_some()) {
            Some(seen) => seen.log.content(),
            None => log_reader::content(machine),
        }
    }

    /// Records that the disk of a machine was modified externally.
    pub fn disk_replaced(&mut self, now: Time, node: NodeId) {
        // The disk changed, but the process that ran on it is still the last one.
        let seen = self.seen.entry(node).or_default();
        self.notes
            .reformatted
            .extend((seen.starts > 0).then_some(node));
        *seen = Seen {
            starts: seen.starts,
            ..Seen::default()
        };
        self.notes.directories.insert(node, Uuid::ZERO);
        if let Some(causes) = self.causes_mut(node) {
            *causes = Causes {
                is_damaged: true,
                ..Causes::default()
            };
        }
        self.note(now, node, JournalEvent::DiskChanged);
        self.notes.check(now, node, Observed::DiskReplaced);
    }

    /// Compares the metadata and the snapshots of these machines with the reference model (SNAP-3).
    pub(crate) fn audit<'a>(
        &mut self,
        now: Time,
        machines: impl Iterator<Item = &'a Machine>,
        readers: &[Rules],
    ) {
        let mut audit = Audit::new(&mut self.notes, now, readers);
        machines.for_each(|machine| audit.machine(machine));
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
        self.observe_after(now, machine, None);
    }

    /// Like [`Self::look`]. `ran` is the only thread that has run, if that is known.
    pub(crate) fn observe_after(
        &mut self,
        now: Time,
        machine: &Machine,
        ran: Option<node::Thread>,
    ) {
        let id = machine.id();
        let seen = self.seen.entry(id).or_default();
        let notes = &mut self.notes;
        let mut observer = MachineObserver {
            notes,
            now,
            machine,
            id,
            ran,
        };
        observer.process(seen);
    }

    /// Records the violation of an invariant that is checked by waiting.
    pub(crate) fn report_breach(&mut self, now: Time, id: &str, breach: Breach) {
        self.notes.report_breach(now, id, breach);
    }
}
