//! Audits a run's metadata, and gives the results of all checks.

use invariants::CheckSummary;

use super::Run;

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
}
