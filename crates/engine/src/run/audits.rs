//! Audits a run's metadata, and gives the results of all checks.

use determinism::Time;
use invariants::{CheckSummary, Skip};
use world::Machine;

use super::Run;

/// How long a new process gets to load the metadata. Without a leader it cannot, and that is no fault of its start.
const TIME_TO_LOAD: Time = Time::from_secs(10);

impl Run {
    /// Compares the metadata and the snapshots of every process with the reference model (SNAP-3). Each release that supports
    /// the feature levels of a snapshot must load the same metadata from that snapshot.
    pub fn audit(&mut self) {
        self.observer
            .audit(&self.world, self.readers.get(&self.spec));
    }

    /// Audits the snapshots that the last observation has found.
    #[inline]
    pub(super) fn audit_new_snapshots(&mut self) {
        self.observer
            .audit_new_snapshots(self.world.now(), || self.readers.get(&self.spec));
    }

    /// Compares the state of every process as the end of the run would, and adds the violations to those of the run.
    pub(crate) fn check_state(&mut self) {
        self.observer
            .check_state(&self.world, || self.readers.get(&self.spec));
    }

    /// The results of the checks if the run ended now: violations, process exits and skipped checks. This compares the state of every
    /// process once more. The run can continue, and is the same as without the call.
    pub fn check_summary(&self) -> CheckSummary {
        let mut summary = self
            .observer
            .final_summary(&self.world, || self.readers.get(&self.spec));
        summary.driver_failure = self.driver_failure().map(|error| error.to_string());
        summary.outputs = self.has_used_jars().then(|| self.outputs().into());
        summary
    }

    /// The results of the checks once the starts that are under way have ended, because a process can still exit or load wrong metadata
    /// in its start. A copy of the run goes on for that. `None` if no start is under way.
    pub(crate) fn summary_after_starts(&self) -> Option<CheckSummary> {
        let mut run = self.has_start_under_way().then(|| self.clone())?;
        // The copy of a real node cannot run.
        if !run.has_real_node() {
            run.end_starts();
        }
        for machine in run.world.machines() {
            let has_begun = !machine.is_starting(run.world.now());
            if is_loading(machine) && (machine.is_paused() || !has_begun) && self.is_new(machine) {
                let now = run.world.now();
                run.observer
                    .skip_node(now, Skip::UnfinishedStart, machine.id());
            }
        }
        Some(run.check_summary())
    }

    /// Lets time pass until every new process has loaded the metadata or has exited, or has had the time for that.
    pub(crate) fn end_starts(&mut self) {
        let limit = self.world.remaining_start_time() + TIME_TO_LOAD;
        self.run_until(limit, |run| !run.has_start_under_way());
    }

    pub(crate) fn has_start_under_way(&self) -> bool {
        (self.machines()).any(|machine| is_loading(machine) && self.is_new(machine))
    }

    /// Whether the process has not yet had the time to load the metadata.
    fn is_new(&self, machine: &Machine) -> bool {
        machine.is_starting(self.now().since(TIME_TO_LOAD)) || machine.is_paused()
    }
}

fn is_loading(machine: &Machine) -> bool {
    let loader = machine.process().and_then(node::NodeView::loader);
    loader.is_some_and(|loader| loader.is_catching_up)
}
