//! Records the preconditions of known failures, and the mechanisms of violations.

use determinism::Time;
use raft_log::batch::MAX_BATCH_SIZE_BYTES;
use records::NodeId;

use super::Invariants;
use crate::content::CommittedBatch;
use crate::inspection::Inspection;
use crate::known_failures::{
    Precondition, clears_elr_after_deletion, is_ineffective_kraft_upgrade, precondition_of,
    repeats_quota_entity,
};
use crate::mechanisms::Checked;
use crate::observation::Observation;

#[doc(hidden)]
impl Invariants {
    /// Records that a cluster-wide precondition of a known failure holds from `now` on.
    pub fn begin_precondition(&mut self, now: Time, precondition: Precondition) {
        self.reports.summary.begin_period(now, precondition);
    }

    /// Records that a cluster-wide precondition of a known failure no longer holds.
    pub fn end_precondition(&mut self, now: Time, precondition: Precondition) {
        self.reports.summary.end_period(now, precondition);
    }

    /// Records that a process has ended other than by a clean stop. That also concerns epochs that were forgotten earlier: DUR-3 reports
    /// only its first violation, which would otherwise hide a harmful one.
    pub fn on_unclean_exit(&mut self) {
        self.findings.unclean_exits += 1;
        (self.reports.summary).retract(Precondition::ForgottenAfterCleanStops);
    }

    /// Records that a server before 4.4 has found bootstrap records in its zero checkpoint.
    pub fn record_older_server(&mut self, now: Time, node: NodeId) {
        self.begin_precondition(now, Precondition::OlderThanTool);
        self.findings.older_servers.insert(node);
    }

    /// Whether such a server has become active on a log without metadata.version, and has written none.
    pub fn is_bootstrap_skipped(&self) -> bool {
        self.findings.is_bootstrap_skipped
    }

    /// Whether such a server has written other bootstrap records than those of its zero checkpoint.
    pub fn is_bootstrap_replaced(&self) -> bool {
        self.findings.is_bootstrap_replaced
    }

    /// Runs after the checks of an observation, which has committed the batches from index `first_new_batch` on.
    #[inline]
    pub(super) fn observe_preconditions(
        &mut self,
        now: Time,
        observation: &Observation<'_>,
        first_new_batch: usize,
    ) {
        self.findings.observe(&self.logs, observation);
        self.record_mechanisms(|| Checked::of_observed(observation.what));
        let log = self.logs.committed();
        let (old_batches, new_batches) = log.split_at(first_new_batch);
        if new_batches.is_empty() {
            return;
        }
        let is_ineffective = |batch| is_ineffective_kraft_upgrade(batch, old_batches);
        self.findings.committed_bytes +=
            new_batches.iter().map(|batch| batch.size()).sum::<usize>();
        let mut begin = |precondition| self.reports.summary.begin_period(now, precondition);
        let records = new_batches.iter().flat_map(CommittedBatch::metadata);
        records.filter_map(precondition_of).for_each(&mut begin);
        if self.findings.committed_bytes > MAX_BATCH_SIZE_BYTES {
            begin(Precondition::LargeLog);
        }
        if clears_elr_after_deletion(log, first_new_batch) {
            begin(Precondition::ClearedElrAfterDeletion);
        }
        if new_batches.iter().any(is_ineffective) {
            begin(Precondition::KRaftVersionTooEarly);
        }
    }

    /// Runs after the checks of an inspection.
    #[inline]
    pub(super) fn inspect_preconditions(&mut self, now: Time, event: &Inspection<'_>) {
        if let Inspection::RequestArrived { request, .. } = *event
            && repeats_quota_entity(request)
        {
            self.begin_precondition(now, Precondition::RepeatedQuotaEntity);
        }
        self.record_mechanisms(|| Checked::of_inspection(event));
        self.findings.inspect(event);
    }

    /// Records the mechanism of each new violation, for its moment only, except that lost records stay lost.
    #[inline]
    pub(super) fn record_mechanisms<'a>(&mut self, checked: impl FnOnce() -> Checked<'a>) {
        if self.reports.unexamined.is_empty() {
            return;
        }
        let checked = &checked();
        let violations = std::mem::take(&mut self.reports.unexamined);
        if (violations.iter()).any(|found| found.breach.symptom().is_of_lost_records()) {
            self.findings.end_at_last_loss = Some(self.logs.committed_end());
        }
        let mut new_violations = violations.iter();
        let first_loss = new_violations
            .find(|violation| self.findings.is_of_erased_majority(&self.logs, violation));
        let first_loss = first_loss.map(|violation| violation.at);
        let mechanisms = violations.iter().filter_map(|violation| {
            let release = violation
                .node
                .and_then(|node| self.mechanisms.release_of(node));
            let mechanism = self
                .findings
                .mechanism_of(violation, release, &self.logs, checked);
            Some((violation.at, mechanism?))
        });
        for (at, mechanism) in mechanisms.collect::<Vec<_>>() {
            self.begin_precondition(at, mechanism);
            self.end_precondition(at, mechanism);
        }
        if let Some(at) = first_loss {
            self.begin_precondition(at, Precondition::ErasedMajority);
        }
    }
}
