//! Detects what each event changed on a machine, records the changes in the journal, and checks the invariants.

use std::collections::BTreeMap;

use config::ProcessRole;
use determinism::{Fingerprint, Time};
use invariants::inspection::Inspection;
use invariants::{Breach, CheckSummary, CustomInvariant, Invariants, Observed, Skip};
use node::Listener;
use records::{NodeId, Uuid};
use releases::Rules;
use world::{Machine, SimDisk};

use super::activation::ActivationRow;
use super::disk_changes::{DiskChange, damage_between};
use super::event_data::{CommandKind, EventData, ResponseCode};
use super::journal::{JournalEntry, JournalEvent};
use super::listing::Listing;
use super::log_reader::{self, LogChecksum};
use super::machine_observer::MachineObserver;
use super::machine_state::{ComparedState, MachineState};
use super::results::Results;

/// The last observed state of every machine, the journal and the invariants.
#[derive(Clone, Debug, Default)]
pub struct Observer {
    machines: BTreeMap<NodeId, MachineState>,
    pub(super) results: Results,
}

impl Observer {
    pub fn new() -> Self {
        Observer::default()
    }

    /// An observer that also checks the invariants of a [strict](Invariants::strict) run.
    pub(crate) fn strict(invariants: Invariants) -> Self {
        let mut observer = Observer::default();
        observer.results.invariants = invariants;
        observer.results.is_strict = true;
        observer
    }

    pub(crate) fn record_injected_error(&mut self, node: NodeId) {
        let faults = self.results.faults.entry(node).or_default();
        faults.was_error_injected = true;
    }

    pub(crate) fn inspect(&mut self, now: Time, node: NodeId, inspection: &Inspection<'_>) {
        self.results.inspect(now, node, inspection);
    }

    /// Excludes the metadata images before `offset` from the invariants that check images (SNAP-3 and BOOT-2).
    #[doc(hidden)]
    pub fn check_images_from(&mut self, offset: i64) {
        self.results.invariants.check_images_from(offset);
    }

    /// Records that a check does not apply to a part of the run.
    pub fn skip(&mut self, skip: Skip) {
        self.results.invariants.skip(skip);
    }

    /// Records that a check leaves out a node at this moment.
    #[doc(hidden)]
    pub fn skip_node(&mut self, now: Time, skip: Skip, node: NodeId) {
        self.results
            .invariants
            .skip_once(now, skip, invariants::Subject::Node(node));
    }

    /// Records that a wait or an expectation tests the liveness property `id`, if there is one.
    pub(crate) fn record_liveness_check(&mut self, id: Option<&str>) {
        if let Some(id) = id {
            self.results.invariants.record_liveness_check(id);
        }
    }

    /// Records that a precondition of a known Kafka failure holds at the instant `now`, rather than over an interval.
    pub(crate) fn record_precondition(
        &mut self,
        now: Time,
        precondition: invariants::known_failures::Precondition,
    ) {
        self.results
            .invariants
            .begin_precondition(now, precondition);
        self.results.invariants.end_precondition(now, precondition);
    }

    /// Records that the quorum is unavailable to a broker.
    pub(crate) fn record_outage(&mut self, now: Time, broker: NodeId) {
        self.results.history.outages.insert(broker, now);
    }

    /// Records the exit of a broker that is simulated as a client only, without a machine.
    pub(crate) fn broker_exited(
        &mut self,
        now: Time,
        broker: &node::Broker,
        fault: &node::BrokerFault,
    ) {
        let exit = self.results.broker_exit(now, broker, fault);
        self.results.record_exit(now, broker.id(), &exit);
    }

    /// Adds all state that determines future violations and the outcome to a fingerprint. The journal is not part of that state.
    pub fn fingerprint(&self, into: &mut Fingerprint) {
        let Results {
            invariants,
            directories,
            faults,
            bootstraps,
            reformatted: _,
            is_strict,
            // Omitted: `disks` changes only through commands, and `history` only serves to attribute failures to known bugs.
            disks: _,
            history: _,
            crashes_at_disk: _,
            audited_digests: _,
            new_snapshots: _,
            seen_snapshots: _,
            commits: _,
            journaled_violations: _,
            journal: _,
            keeps_progress: _,
            keeps_details: _,
            omits_routine: _,
            omitted_events: _,
            details: _,
            activations: _,
            leaders: _,
            callback_orders: _,
        } = &self.results;
        into.add(&(
            invariants,
            directories,
            is_strict.then_some(faults),
            bootstraps,
        ));
        // A stopped node's state is discarded at its next start. The operation counts, the listing and `compared` only save work.
        for (id, state) in self.machines.iter().filter(|(_, state)| state.up) {
            into.add(&(
                id,
                MachineState {
                    operations: None,
                    listed_at: None,
                    listing: Listing::default(),
                    compared: ComparedState::default(),
                    ..state.clone()
                },
            ));
        }
    }

    pub fn journal(&self) -> &[JournalEntry] {
        &self.results.journal
    }

    pub fn into_journal(self) -> Vec<JournalEntry> {
        self.results.journal
    }

    pub(crate) fn replace_journal(&mut self, journal: Vec<JournalEntry>) -> Vec<JournalEntry> {
        std::mem::replace(&mut self.results.journal, journal)
    }

    /// Makes the journal also record appended batches, high watermarks and listener callbacks.
    pub fn keep_progress(&mut self) {
        self.results.keeps_progress = true;
        self.keep_details();
    }

    /// Leaves messages, disk operations and log progress out of the journal, or records them again.
    pub(crate) fn omit_routine_events(&mut self, omits: bool) {
        self.results.omits_routine = omits;
    }

    pub(crate) fn omitted_events(&self) -> usize {
        self.results.omitted_events
    }

    /// Adds a message or a disk operation to the journal, unless routine events are left out. Returns whether it was added.
    pub(crate) fn record_trace_event(
        &mut self,
        at: Time,
        node: NodeId,
        event: world::TraceEvent,
    ) -> bool {
        if self.results.omits_routine {
            self.results.omitted_events += 1;
        } else {
            self.record(at, node, JournalEvent::Saw(event));
        }
        !self.results.omits_routine
    }

    /// Attaches details to the entries of the journal, and keeps the high watermarks that have one.
    pub(crate) fn keep_details(&mut self) {
        self.results.keeps_details = true;
    }

    /// The number of crashes that were injected at a disk operation.
    pub fn crashes_at_disk(&self) -> u64 {
        self.results.crashes_at_disk
    }

    /// When the record at `offset` was committed; `None` if no real node had run by then.
    pub(crate) fn commit_time(&self, offset: i64) -> Option<Time> {
        let commits = &self.results.commits;
        let index = commits.partition_point(|(end, _)| *end <= offset);
        commits.get(index).filter(|_| index > 0).map(|(_, at)| *at)
    }

    pub fn activations(&self) -> &[ActivationRow] {
        &self.results.activations
    }

    /// How the committed bootstrap records compare with the formatted ones, and the nodes that have exited so far.
    pub fn bootstrap_outcome(&self) -> &super::BootstrapOutcome {
        self.results.bootstraps.outcome()
    }

    /// Whether all controllers were formatted with the same feature levels and SCRAM users.
    pub fn is_uniformly_formatted(&self) -> bool {
        self.results.bootstraps.is_uniform()
    }

    pub(crate) fn bootstraps_mut(&mut self) -> &mut super::bootstraps::Bootstraps {
        &mut self.results.bootstraps
    }

    pub fn invariants(&self) -> &Invariants {
        &self.results.invariants
    }

    /// Adds a custom invariant, which is checked from now on.
    pub fn add_invariant(&mut self, invariant: impl CustomInvariant + 'static) {
        self.results.invariants.add(invariant);
    }

    /// The observed pairs of consecutive callbacks: the listener, a callback, and the callback that followed it.
    pub fn callback_orders(&self) -> impl Iterator<Item = (Listener, &'static str, &'static str)> {
        self.results.callback_orders.pairs()
    }

    /// The leaders in order. A node that leads several times in a row appears once.
    pub fn leaders(&self) -> &[NodeId] {
        &self.results.leaders
    }

    /// The checksum of a machine's metadata log. The log of a stopped node is reread, because commands may have changed it.
    pub fn log_content(&self, machine: &Machine) -> LogChecksum {
        let state = self.machines.get(&machine.id());
        match state.filter(|state| state.up && machine.process().is_some()) {
            Some(state) => state.log.checksum(),
            None => log_reader::content(machine),
        }
    }

    /// Records that the disk of a machine was modified externally.
    pub fn disk_replaced(&mut self, now: Time, node: NodeId) {
        self.results.disks.record_unknown(node);
        self.record(now, node, JournalEvent::DiskChanged);
        self.reset_disk_state(now, node);
    }

    /// Records a command that may have changed the disk of `machine`. `before` is the disk before the command.
    pub(crate) fn disk_changed(
        &mut self,
        now: Time,
        machine: &Machine,
        before: SimDisk,
        change: DiskChange,
    ) {
        let (node, results) = (machine.id(), &mut self.results);
        let is_unchanged = damage_between(&before, machine.disk()).is_empty();
        results.disks.record(machine, before, change);
        results.faults.entry(node).or_default().earlier_errors = machine.disk().errors();
        let is_formatted = change == DiskChange::Formatted;
        results
            .reformatted
            .extend((is_formatted && machine.starts() > 0).then_some(node));
        if is_formatted {
            results.invariants.on_format(node);
        }
        if is_formatted
            && machine.has_role(ProcessRole::Controller)
            && !results.disks.has_foreign_cluster_id(node)
        {
            results.disks.recovering_nodes.remove(&node);
        } else if !is_unchanged {
            results.disks.recovering_nodes.insert(node);
        }
        let data = match change {
            DiskChange::Formatted => EventData::Format,
            _ => EventData::None,
        };
        results.record_with_data(now, Some(node), JournalEvent::DiskChanged, data);
        // Once any stopped node's disk has changed, all touched disks count as replaced: restoring backups starts a new history.
        results.disks.touched_nodes.insert(node);
        results
            .disks
            .changed_nodes
            .extend((!is_unchanged).then_some(node));
        if !results.disks.changed_nodes.is_empty() {
            for node in std::mem::take(&mut results.disks.touched_nodes) {
                self.reset_disk_state(now, node);
            }
        }
    }

    /// Records that the tool has formatted another log directory. The node keeps its history, so every check of it goes on.
    pub(crate) fn directory_added(&mut self, now: Time, node: NodeId) {
        let (event, data) = (JournalEvent::DiskChanged, EventData::AddedDirectory);
        self.results.record_with_data(now, Some(node), event, data);
    }

    pub(crate) fn record_cluster_id(&mut self, node: NodeId, id: &str) {
        self.results.disks.cluster_ids.insert(node, id.to_owned());
    }

    fn reset_disk_state(&mut self, now: Time, node: NodeId) {
        // Keep the start count, or the next observation would report a new process.
        let state = self.machines.entry(node).or_default();
        *state = MachineState {
            starts: state.starts,
            ..MachineState::default()
        };
        self.results.directories.insert(node, Uuid::ZERO);
        self.results.check(now, node, Observed::DiskReplaced);
    }

    /// Compares the metadata and the snapshots of all machines with the reference model (SNAP-3).
    pub(crate) fn audit(&mut self, world: &world::World, readers: &[Rules]) {
        self.results.audit(world, readers);
    }

    /// Compares the snapshots that the last observation has found with the reference model (SNAP-3).
    #[inline]
    pub(crate) fn audit_new_snapshots<'r>(&mut self, now: Time, readers: impl Fn() -> &'r [Rules]) {
        if !self.results.new_snapshots.is_empty() {
            for (node, end, values) in std::mem::take(&mut self.results.new_snapshots) {
                let mut recheck = self.results.invariants.recheck(now, node);
                recheck.audit_snapshot(end, &values, &readers);
            }
            self.results.record_new_violations();
        }
    }

    /// Compares the whole state of every running process.
    pub(crate) fn check_state<'r>(
        &mut self,
        world: &world::World,
        readers: impl Fn() -> &'r [Rules],
    ) {
        let mut invariants = std::mem::take(&mut self.results.invariants);
        self.results
            .check_state(&mut invariants, &self.machines, world, readers);
        self.results.invariants = invariants;
        self.results.record_new_violations();
    }

    /// Ends the journal with the violations that only the [`Self::final_summary`] has.
    pub(crate) fn record_final_violations(&mut self, summary: &CheckSummary) {
        for violation in &summary.violations()[self.results.journaled_violations..] {
            self.results.record_violation(violation);
        }
    }

    /// The results that the checks would have after [`Self::check_state`].
    pub(crate) fn final_summary<'r>(
        &self,
        world: &world::World,
        readers: impl Fn() -> &'r [Rules],
    ) -> CheckSummary {
        let mut invariants = self.results.invariants.clone();
        self.results
            .check_state(&mut invariants, &self.machines, world, readers);
        invariants.check_summary()
    }

    /// Adds an event to the journal. This is for events that [`Self::observe`] cannot derive from the machine's state.
    pub(crate) fn record(&mut self, at: Time, node: NodeId, event: JournalEvent) {
        self.results.record(at, Some(node), event);
    }

    /// Attaches a detail to the entry that was just recorded. `detail` is called only if details are kept.
    pub(crate) fn add_detail(&mut self, detail: impl FnOnce() -> Option<super::EventDetail>) {
        self.results.add_detail(detail);
    }

    pub(crate) fn record_cluster_event(&mut self, at: Time, event: JournalEvent) {
        self.results.record(at, None, event);
    }

    pub(crate) fn record_action(
        &mut self,
        at: Time,
        action: &scenario::Action,
        text: String,
        kind: CommandKind,
    ) {
        let action = Box::new(action.clone());
        let (event, data) = (
            JournalEvent::Acted { action, text },
            EventData::Command(kind),
        );
        self.results.record_with_data(at, None, event, data);
    }

    pub(crate) fn record_response(
        &mut self,
        at: Time,
        node: NodeId,
        (command, kind): (String, CommandKind),
        (outcome, code): (String, ResponseCode),
    ) {
        let event = JournalEvent::Answered { command, outcome };
        self.results
            .record_with_data(at, Some(node), event, EventData::Response(kind, code));
    }

    /// Reports an event to the invariants. This is for events that [`Self::observe`] cannot derive from the machine's state.
    pub(crate) fn check(&mut self, now: Time, node: NodeId, event: Observed<'_>) {
        self.results.check(now, node, event);
    }

    /// Examines a machine after an event.
    pub fn observe(&mut self, now: Time, machine: &Machine) {
        self.observe_after(now, machine, None);
    }

    /// Like [`Self::observe`]. `only_thread` is the only thread that has run, if that is known.
    pub(crate) fn observe_after(
        &mut self,
        now: Time,
        machine: &Machine,
        only_thread: Option<node::Thread>,
    ) {
        let id = machine.id();
        let state = self.machines.entry(id).or_default();
        let results = &mut self.results;
        results.new_snapshots.clear();
        let mut observer = MachineObserver {
            results,
            now,
            machine,
            id,
            only_thread,
        };
        let is_without_power = machine.process().is_none() && machine.disk().has_lost_power();
        let power_loss_after = is_without_power.then(|| machine.starts());
        if is_without_power && state.power_loss_after != power_loss_after {
            observer.on_power_loss(state);
        }
        observer.observe_process(state);
        state.power_loss_after = power_loss_after;
        self.results.record_new_violations();
    }

    pub(crate) fn report_liveness_violation(&mut self, now: Time, id: &str, breach: Breach) {
        self.results.invariants.report_liveness(now, id, breach);
        self.results.record_new_violations();
    }
}
