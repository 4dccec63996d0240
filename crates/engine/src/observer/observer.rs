//! [`Observer`]: after every event, it finds the differences on the changed machine.

use std::collections::BTreeMap;

use config::ProcessRole;
use determinism::{Fingerprint, Time};
use invariants::inspection::Inspection;
use invariants::{Breach, CustomInvariant, Invariants, Observed, Skip, Violation};
use node::Listener;
use records::{NodeId, Uuid};
use releases::Rules;
use world::{Machine, SimDisk};

use super::activation::ActivationRow;
use super::audit::Audit;
use super::disk_changes::{DiskChange, differences};
use super::event_data::{CommandKind, EventData, ResponseCode};
use super::journal::{JournalEntry, JournalEvent};
use super::listing::Listing;
use super::log_reader::{self, LogContent};
use super::machine_observer::MachineObserver;
use super::notes::Notes;
use super::seen::Seen;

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
    pub(crate) fn strict(invariants: Invariants) -> Self {
        let notes = Notes {
            invariants,
            is_strict: true,
            ..Notes::default()
        };
        Observer {
            notes,
            ..Observer::default()
        }
    }

    /// Records that an unexpected error was injected into the process of a node.
    pub(crate) fn error_injected(&mut self, node: NodeId) {
        let faults = self.notes.causes.entry(node).or_default();
        faults.was_error_injected = true;
    }

    pub(crate) fn inspect(&mut self, now: Time, node: NodeId, seen: &Inspection<'_>) {
        self.notes.inspect(now, node, seen);
    }

    /// Leaves the images before `offset` out of SNAP-3 and BOOT-2.
    #[doc(hidden)]
    pub fn check_images_from(&mut self, offset: i64) {
        self.notes.invariants.check_images_from(offset);
    }

    /// Records that a check does not apply to a part of the run.
    pub fn skip(&mut self, skip: Skip) {
        self.notes.invariants.skip(skip);
    }

    /// Records that a wait or an expectation tests this liveness property.
    pub(crate) fn awaited(&mut self, id: Option<&str>) {
        if let Some(id) = id {
            self.notes.invariants.awaited(id);
        }
    }

    /// Records a precondition of known failures for this moment only.
    pub(crate) fn circumstance_holds(
        &mut self,
        now: Time,
        circumstance: invariants::known_failures::Circumstance,
    ) {
        self.notes.invariants.circumstance_begins(now, circumstance);
        self.notes.invariants.circumstance_ends(now, circumstance);
    }

    /// Records that the quorum is unavailable to a broker.
    pub(crate) fn outage(&mut self, now: Time, broker: NodeId) {
        self.notes.history.outages.insert(broker, now);
    }

    /// Records the exit of a broker without a machine.
    pub(crate) fn broker_exited(
        &mut self,
        now: Time,
        broker: &node::Broker,
        fault: &node::BrokerFault,
    ) {
        let exit = self.notes.broker_exit(now, broker, fault);
        self.notes
            .invariants
            .unhashed_nodes_mut()
            .insert(broker.id());
        self.notes.exited(now, broker.id(), &exit);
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
            is_strict,
            // Only commands change the disks from outside, and the history only explains failures.
            disks: _,
            history: _,
            crashes_at_disk: _,
            audited: _,
            reports_all_exits: _,
            journal: _,
            keeps_progress: _,
            activations: _,
            leaders: _,
            callback_orders: _,
        } = &self.notes;
        into.add(&(
            invariants,
            directories,
            is_strict.then_some(causes),
            bootstraps,
        ));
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
    pub fn add_invariant(&mut self, invariant: impl CustomInvariant + 'static) {
        self.notes.invariants.add(invariant);
    }

    /// The observed pairs of consecutive callbacks: the listener, a callback, and the callback that followed it.
    pub fn callback_orders(&self) -> impl Iterator<Item = (Listener, &'static str, &'static str)> {
        self.notes.callback_orders.pairs()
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
        self.notes.disks.record_unknown(node);
        self.note(now, node, JournalEvent::DiskChanged);
        self.forget_disk(now, node);
    }

    /// Records a command that may have changed the disk of `machine`. `before` is the disk before the command.
    pub(crate) fn disk_changed(
        &mut self,
        now: Time,
        machine: &Machine,
        before: SimDisk,
        change: DiskChange,
    ) {
        let (node, notes) = (machine.id(), &mut self.notes);
        let is_same = differences(&before, machine.disk()).is_empty();
        notes.disks.record(machine, before, change);
        notes.causes.entry(node).or_default().earlier_errors = machine.disk().errors();
        let is_formatted = change == DiskChange::Formatted;
        notes
            .reformatted
            .extend((is_formatted && machine.starts() > 0).then_some(node));
        if is_formatted
            && machine.has_role(ProcessRole::Controller)
            && !notes.disks.is_of_other_cluster(node)
        {
            notes.invariants.unhashed_nodes_mut().remove(&node);
        } else if !is_same {
            notes.invariants.unhashed_nodes_mut().insert(node);
        }
        let data = match change {
            DiskChange::Formatted => EventData::Format,
            _ => EventData::None,
        };
        notes.note_data(now, Some(node), JournalEvent::DiskChanged, data);
        // A restore of all disks begins a new history, even if it leaves some of them as they were.
        notes.disks.untouched.insert(node);
        notes.disks.touched.extend((!is_same).then_some(node));
        if !notes.disks.touched.is_empty() {
            for node in std::mem::take(&mut notes.disks.untouched) {
                self.forget_disk(now, node);
            }
        }
    }

    pub(crate) fn cluster_id_read(&mut self, node: NodeId, id: &str) {
        self.notes.disks.cluster_ids.insert(node, id.to_owned());
    }

    fn forget_disk(&mut self, now: Time, node: NodeId) {
        // Keep the start count, or the next observation would report a new process.
        let seen = self.seen.entry(node).or_default();
        *seen = Seen {
            starts: seen.starts,
            ..Seen::default()
        };
        self.notes.directories.insert(node, Uuid::ZERO);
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
        machines.for_each(|machine| audit.check_machine(machine));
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
        let (what, data) = (JournalEvent::Acted(command), EventData::Command(kind));
        self.notes.note_data(at, None, what, data);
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

    /// Like [`Self::look`]. `only_thread` is the only thread that has run, if that is known.
    pub(crate) fn observe_after(
        &mut self,
        now: Time,
        machine: &Machine,
        only_thread: Option<node::Thread>,
    ) {
        let id = machine.id();
        let seen = self.seen.entry(id).or_default();
        let notes = &mut self.notes;
        let mut observer = MachineObserver {
            notes,
            now,
            machine,
            id,
            only_thread,
        };
        observer.observe_process(seen);
    }

    /// Records the violation of a liveness property.
    pub(crate) fn report_breach(&mut self, now: Time, id: &str, breach: Breach) {
        self.notes.report_breach(now, id, breach);
    }
}
