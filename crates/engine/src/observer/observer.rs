//! Keeps what a run has shown so far, and passes each change to the journal and the invariants.

use std::collections::{BTreeMap, BTreeSet};

use determinism::{Fingerprint, Time};
use invariants::inspection::{Exit, Inspection};
use invariants::{
    Breach, CheckSummary, CustomInvariant, Invariants, Observation, Observed, SharedBatches, Skip,
    Violation,
};
use node::Listener;
use records::{NodeId, Uuid};
use world::Machine;

use super::activation::ActivationRow;
use super::callback_orders::CallbackOrders;
use super::detail::EventDetail;
use super::detail_tracker::DetailTracker;
use super::event_data::{CommandKind, EventData, ResponseCode};
use super::journal::{JournalEntry, JournalEvent};
use super::listing::Listing;
use super::log_reader::{self, LogChecksum};
use super::machine_state::{ComparedState, MachineState};
use super::rechecks::DiskFaults;

/// The journal contains only this many batches from the end of a long segment that a scenario loads.
const MAX_JOURNALED_BATCHES: usize = 50;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct InjectedFaults {
    /// Whether an unexpected error was injected into the current process.
    pub(crate) was_error_injected: bool,
    /// The number of disk errors before the current process.
    pub(crate) earlier_errors: u64,
}

/// The last observed state of every machine, the journal and the invariants.
#[derive(Clone, Debug, Default)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is switched on by itself"
)]
pub struct Observer {
    pub(super) machines: BTreeMap<NodeId, MachineState>,
    pub(super) invariants: Invariants,
    pub(crate) journal: Vec<JournalEntry>,
    /// Whether the journal also records appended batches, high watermarks and listener callbacks.
    pub(super) keeps_progress: bool,
    /// Whether entries get their details, and the high watermarks that have one are kept.
    pub(crate) keeps_details: bool,
    /// Whether messages, disk operations and log progress are left out for now, and how many have been.
    pub(crate) omits_routine: bool,
    pub(crate) omitted_events: usize,
    pub(super) details: DetailTracker,
    pub(super) activations: Vec<ActivationRow>,
    pub(crate) bootstraps: super::bootstraps::Bootstraps,
    /// The leaders in order. A node that leads several times in a row appears once.
    pub(crate) leaders: Vec<NodeId>,
    pub(super) callback_orders: CallbackOrders,
    /// The directory ids of the disks, as the latest process of each node read them.
    pub(super) directories: BTreeMap<NodeId, Uuid>,
    pub(super) is_strict: bool,
    pub(super) disks: super::disk_changes::DiskChanges,
    pub(super) history: super::quorum_history::QuorumHistory,
    pub(super) faults: BTreeMap<NodeId, InjectedFaults>,
    /// The nodes whose disks were formatted again after they had run.
    pub(super) reformatted: BTreeSet<NodeId>,
    pub(super) crashes_at_disk: u64,
    /// The digests of the snapshots that were already checked, so that each is checked once.
    pub(super) audited_digests: BTreeSet<u64>,
    /// The snapshots that the last observation has found, each with its node, its end offset and its encoded records.
    pub(super) new_snapshots: Vec<(NodeId, i64, Vec<bytes::Bytes>)>,
    /// The digests of the snapshot files that running processes have added.
    pub(super) seen_snapshots: BTreeSet<u64>,
    /// Once a real node has run, each new high watermark with its time.
    pub(super) commits: Vec<(i64, Time)>,
    /// How many of the violations are in the journal.
    pub(super) journaled_violations: usize,
}

impl Observer {
    pub fn new() -> Self {
        Observer::default()
    }

    /// An observer that also checks the invariants of a [strict](Invariants::strict) run.
    pub(crate) fn strict(invariants: Invariants) -> Self {
        Observer {
            invariants,
            is_strict: true,
            ..Observer::default()
        }
    }

    pub(crate) fn record_injected_error(&mut self, node: NodeId) {
        let faults = self.faults.entry(node).or_default();
        faults.was_error_injected = true;
    }

    /// Excludes the metadata images before `offset` from the invariants that check images (SNAP-3 and BOOT-2).
    #[doc(hidden)]
    pub fn check_images_from(&mut self, offset: i64) {
        self.invariants.check_images_from(offset);
    }

    /// Records that a check does not apply to a part of the run.
    pub fn skip(&mut self, skip: Skip) {
        self.invariants.skip(skip);
    }

    /// Records that a check leaves out a node at this moment.
    #[doc(hidden)]
    pub fn skip_node(&mut self, now: Time, skip: Skip, node: NodeId) {
        self.invariants
            .skip_once(now, skip, invariants::Subject::Node(node));
    }

    /// Records that a wait or an expectation tests the liveness property `id`, if there is one.
    pub(crate) fn record_liveness_check(&mut self, id: Option<&str>) {
        if let Some(id) = id {
            self.invariants.record_liveness_check(id);
        }
    }

    /// Records that a precondition of a known Kafka failure holds at the instant `now`, rather than over an interval.
    pub(crate) fn record_precondition(
        &mut self,
        now: Time,
        precondition: invariants::known_failures::Precondition,
    ) {
        self.invariants.begin_precondition(now, precondition);
        self.invariants.end_precondition(now, precondition);
    }

    /// Records that the quorum is unavailable to a broker.
    pub(crate) fn record_outage(&mut self, now: Time, broker: NodeId) {
        self.history.outages.insert(broker, now);
    }

    /// Records the exit of a broker that is simulated as a client only, without a machine.
    pub(crate) fn broker_exited(
        &mut self,
        now: Time,
        broker: &node::Broker,
        fault: &node::BrokerFault,
    ) {
        let exit = self.broker_exit(now, broker, fault);
        self.record_exit(now, broker.id(), &exit);
    }

    /// Adds all state that determines future violations and the outcome to a fingerprint. The journal is not part of that state.
    pub fn fingerprint(&self, into: &mut Fingerprint) {
        let Observer {
            machines,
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
        } = self;
        into.add(&(
            invariants,
            directories,
            is_strict.then_some(faults),
            bootstraps,
        ));
        // A stopped node's state is discarded at its next start. The operation counts, the listing and `compared` only save work,
        // and `committed_end` only lets a loss show earlier.
        for (id, state) in machines.iter().filter(|(_, state)| state.up) {
            into.add(&(
                id,
                MachineState {
                    operations: None,
                    listed_at: None,
                    committed_end: 0,
                    listing: Listing::default(),
                    compared: ComparedState::default(),
                    ..state.clone()
                },
            ));
        }
    }

    pub fn journal(&self) -> &[JournalEntry] {
        &self.journal
    }

    pub fn into_journal(self) -> Vec<JournalEntry> {
        self.journal
    }

    /// Makes the journal also record appended batches, high watermarks and listener callbacks.
    pub fn keep_progress(&mut self) {
        self.keeps_progress = true;
        self.keeps_details = true;
    }

    /// Adds a message or a disk operation to the journal, unless routine events are left out. Returns whether it was added.
    pub(crate) fn record_trace_event(
        &mut self,
        at: Time,
        node: NodeId,
        event: world::TraceEvent,
    ) -> bool {
        if self.omits_routine {
            self.omitted_events += 1;
        } else {
            self.record(at, Some(node), JournalEvent::Saw(event));
        }
        !self.omits_routine
    }

    /// The number of crashes that were injected at a disk operation.
    pub fn crashes_at_disk(&self) -> u64 {
        self.crashes_at_disk
    }

    /// When the record at `offset` was committed; `None` if no real node had run by then.
    pub(crate) fn commit_time(&self, offset: i64) -> Option<Time> {
        let commits = &self.commits;
        let index = commits.partition_point(|(end, _)| *end <= offset);
        commits.get(index).filter(|_| index > 0).map(|(_, at)| *at)
    }

    pub fn activations(&self) -> &[ActivationRow] {
        &self.activations
    }

    /// How the committed bootstrap records compare with the formatted ones, and the nodes that have exited so far.
    pub fn bootstrap_outcome(&self) -> &super::BootstrapOutcome {
        self.bootstraps.outcome()
    }

    /// Whether all controllers were formatted with the same feature levels and SCRAM users.
    pub fn is_uniformly_formatted(&self) -> bool {
        self.bootstraps.is_uniform()
    }

    pub fn invariants(&self) -> &Invariants {
        &self.invariants
    }

    /// Adds a custom invariant, which is checked from now on.
    pub fn add_invariant(&mut self, invariant: Box<dyn CustomInvariant>) {
        self.invariants.add(invariant);
    }

    /// The observed pairs of consecutive callbacks: the listener, a callback, and the callback that followed it.
    pub fn callback_orders(&self) -> impl Iterator<Item = (Listener, &'static str, &'static str)> {
        self.callback_orders.pairs()
    }

    /// The checksum of a machine's metadata log. The log of a stopped node is reread, because commands may have changed it.
    pub fn log_content(&self, machine: &Machine) -> LogChecksum {
        let state = self.machines.get(&machine.id());
        match state.filter(|state| state.up && machine.process().is_some()) {
            Some(state) => state.log.checksum(),
            None => log_reader::content(machine),
        }
    }

    /// Ends the journal with the violations that only the [`Self::final_summary`] has.
    pub(crate) fn record_final_violations(&mut self, summary: &CheckSummary) {
        for violation in &summary.violations()[self.journaled_violations..] {
            self.record_violation(violation);
        }
    }

    pub(crate) fn record_response(
        &mut self,
        at: Time,
        node: NodeId,
        (command, kind): (String, CommandKind),
        (outcome, code): (String, ResponseCode),
    ) {
        let event = JournalEvent::Answered { command, outcome };
        self.record_with_data(at, Some(node), event, EventData::Response(kind, code));
    }

    pub(crate) fn report_liveness_violation(&mut self, now: Time, id: &str, breach: Breach) {
        self.invariants.report_liveness(now, id, breach);
        self.record_new_violations();
    }

    pub(super) fn disk_faults(&self, machine: &Machine) -> DiskFaults {
        let faults = self.faults.get(&machine.id()).copied().unwrap_or_default();
        DiskFaults {
            has_io_error: faults.earlier_errors != machine.disk().errors(),
            is_edited: self.disks.has_edited_content(machine.id()),
        }
    }

    pub(crate) fn record(&mut self, at: Time, node: Option<NodeId>, event: JournalEvent) {
        let data = event.data();
        self.record_with_data(at, node, event, data);
    }

    pub(super) fn record_with_data(
        &mut self,
        at: Time,
        node: Option<NodeId>,
        event: JournalEvent,
        data: EventData,
    ) {
        let is_kept = self.keeps_progress && !self.omits_routine || !event.is_progress();
        self.omitted_events += usize::from(self.omits_routine && !is_kept);
        if is_kept || self.keeps_details {
            let mut entry = JournalEntry {
                at,
                node,
                what: event,
                data,
                exception: None,
                detail: None,
            };
            if self.keeps_details {
                entry.detail = self.details.detail_of(&entry).map(Box::new);
            }
            if is_kept || entry.detail.is_some() {
                self.journal.push(entry);
            }
        }
    }

    /// Attaches a detail to the entry that was just recorded. `detail` is called only if details are kept.
    pub(crate) fn add_detail(&mut self, detail: impl FnOnce() -> Option<EventDetail>) {
        if self.keeps_details
            && let Some(entry) = self.journal.last_mut()
        {
            entry.detail = detail().map(Box::new);
        }
    }

    /// Reports a change on a node to the invariants, and records any violation.
    pub(crate) fn check(&mut self, now: Time, node: NodeId, event: Observed<'_>) {
        let committed_end = self.invariants.logs().committed_end();
        if let Observed::HighWatermark(offset) = event
            && offset > committed_end
            && self.invariants.has_skipped(Skip::RealNode)
        {
            // The committed log begins again after every node's files were changed, and so do the times of its records.
            if self
                .commits
                .last()
                .is_some_and(|(end, _)| *end > committed_end)
            {
                self.commits = vec![(committed_end, now)];
            }
            self.commits.push((offset, now));
        }
        self.invariants
            .observe(now, &Observation { node, what: event });
        self.record_new_violations();
    }

    /// Reports an inspection to the invariants, and records any violation.
    #[inline]
    pub(crate) fn inspect(&mut self, now: Time, node: NodeId, inspection: &Inspection<'_>) {
        self.invariants.inspect(now, node, inspection);
        self.record_new_violations();
    }

    /// Reports an exit to the invariants, and records any violation.
    pub(super) fn record_exit(&mut self, now: Time, node: NodeId, exit: &Exit) {
        self.invariants.on_exit(now, node, exit);
        self.record_new_violations();
    }

    /// Records and checks appended batches that come from a loaded input file, which the nodes share.
    pub(super) fn on_shared_append(&mut self, now: Time, node: NodeId, batches: &SharedBatches) {
        for index in batches.count().saturating_sub(MAX_JOURNALED_BATCHES)..batches.count() {
            let batch = batches.batch(index).clone();
            self.record(now, Some(node), JournalEvent::Appended(batch));
        }
        self.invariants.observe_shared(now, node, batches);
        self.record_new_violations();
    }

    /// Adds the violations to the journal that it does not have yet.
    #[inline]
    pub(super) fn record_new_violations(&mut self) {
        while let Some(violation) = self.invariants.violations().get(self.journaled_violations) {
            self.record_violation(&violation.clone());
        }
    }

    fn record_violation(&mut self, violation: &Violation) {
        let event = JournalEvent::Violation(Box::new(violation.clone()));
        self.record(violation.at, violation.node, event);
        self.journaled_violations += 1;
    }
}
