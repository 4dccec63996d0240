use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use invariants::inspection::{Exit, Inspection};
use invariants::{Invariants, Observation, Observed, SharedBatches, Skip, Violation};
use records::{NodeId, Uuid};

use super::activation::ActivationRow;
use super::callback_orders::CallbackOrders;
use super::detail::EventDetail;
use super::detail_tracker::DetailTracker;
use super::event_data::EventData;
use super::journal::{JournalEntry, JournalEvent};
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

/// Everything that the observer has collected in a run: the journal, the activations and the violations.
#[derive(Clone, Debug, Default)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is switched on by itself"
)]
pub(super) struct Results {
    pub(super) invariants: Invariants,
    pub(super) journal: Vec<JournalEntry>,
    /// Whether the journal also records appended batches, high watermarks and listener callbacks.
    pub(super) keeps_progress: bool,
    pub(super) keeps_details: bool,
    /// Whether routine events are left out for now, and how many have been.
    pub(super) omits_routine: bool,
    pub(super) omitted_events: usize,
    pub(super) details: DetailTracker,
    pub(super) activations: Vec<ActivationRow>,
    pub(super) bootstraps: super::bootstraps::Bootstraps,
    pub(super) leaders: Vec<NodeId>,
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

impl Results {
    pub(super) fn disk_faults(&self, machine: &world::Machine) -> DiskFaults {
        let faults = self.faults.get(&machine.id()).copied().unwrap_or_default();
        DiskFaults {
            has_io_error: faults.earlier_errors != machine.disk().errors(),
            is_edited: self.disks.has_edited_content(machine.id()),
        }
    }

    pub(super) fn record(&mut self, at: Time, node: Option<NodeId>, event: JournalEvent) {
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
    pub(super) fn add_detail(&mut self, detail: impl FnOnce() -> Option<EventDetail>) {
        if self.keeps_details
            && let Some(entry) = self.journal.last_mut()
        {
            entry.detail = detail().map(Box::new);
        }
    }

    /// Reports a change on a node to the invariants, and records any violation.
    pub(super) fn check(&mut self, now: Time, node: NodeId, event: Observed<'_>) {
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
    pub(super) fn inspect(&mut self, now: Time, node: NodeId, inspection: &Inspection<'_>) {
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

    pub(super) fn record_violation(&mut self, violation: &Violation) {
        let event = JournalEvent::Violation(Box::new(violation.clone()));
        self.record(violation.at, violation.node, event);
        self.journaled_violations += 1;
    }
}
