//! Records what the checks of a run leave out.

use determinism::Time;
use records::NodeId;
use records::build::Build;

use super::Invariants;
use crate::check_summary::CheckSummary;
use crate::checker_groups::Input;
use crate::conformance::audit;
use crate::content::batch_hash;
use crate::inspection::{Fact, Inspection};
use crate::observation::{Observation, Observed};
use crate::skip::{Skip, Subject};
use crate::unknown_keys::checks_to_skip;

impl Invariants {
    /// Records that a check does not apply to part of the run.
    pub fn skip(&mut self, skip: Skip) {
        self.reports.summary.count_skip(skip, None, 1);
    }

    /// Adds the exemptions that the checkers have counted. They are kept apart until now, so that they distinguish no states of a search.
    pub(super) fn add_exemptions(&self, summary: &mut CheckSummary) {
        let lasting = self
            .lasting_coverages()
            .flat_map(|(_, coverage)| coverage.excused());
        for (skip, count) in lasting
            .chain(self.unchecked_requests())
            .chain(self.exemptions_of_cluster())
        {
            summary.count_skip(skip, None, count);
        }
        let counted = summary.skip_counts.keys().map(|(skip, _)| *skip);
        summary.skipped.extend(counted);
    }

    /// The exemptions of the checkers that start again with each cluster.
    fn exemptions_of_cluster(&self) -> Vec<(Skip, u64)> {
        let unjudged = self
            .strict
            .iter()
            .flat_map(|strict| strict.metadata.history.excused());
        let excused = self
            .coverages_of_cluster()
            .flat_map(|(_, coverage)| coverage.excused());
        excused.chain(unjudged).collect()
    }

    /// Records that a check leaves out `subject` at this moment.
    #[doc(hidden)]
    pub fn skip_once(&mut self, now: Time, skip: Skip, subject: Subject) {
        self.reports.summary.skip_once(now, skip, subject);
    }

    /// Records that a check leaves out `subject` from now on. [`Self::skip_once`] ends the period.
    #[doc(hidden)]
    pub fn skip_from(&mut self, now: Time, skip: Skip, subject: Subject) {
        self.reports.summary.skip_until(now, None, skip, subject);
    }

    /// Whether `skip` has been recorded. Only [`Self::check_summary`] has the exemptions of the built-in checkers.
    pub fn has_skipped(&self, skip: Skip) -> bool {
        self.reports.summary.skipped.contains(&skip)
    }

    /// Like [`Self::inspect`], for a process whose disk fault can explain a violation. Returns whether there is none. If there is one, it
    /// is recorded as [`Skip::DamagedDisk`].
    #[doc(hidden)]
    pub fn inspect_damaged(&mut self, now: Time, node: NodeId, fact: &Fact<'_>) -> bool {
        let mut holds = true;
        if let Some(strict) = &mut self.strict {
            strict
                .checkers
                .check(&self.logs, node, Input::Fact(fact), &mut |_, _| {
                    holds = false;
                });
        }
        if !holds {
            self.skip_once(now, Skip::DamagedDisk, Subject::Node(node));
        }
        holds
    }

    /// Records what the checkers have left out of an observation, and of the committed batches from index `first_new_batch` on.
    pub(super) fn record_skips(
        &mut self,
        now: Time,
        observation: &Observation<'_>,
        first_new_batch: usize,
    ) {
        let summary = &mut self.reports.summary;
        while let Some((skip, subject)) = self.logs.replays.skipped.pop() {
            summary.skip_once(now, skip, subject);
        }
        let new_batches = &self.logs.committed()[first_new_batch..];
        if Build::all().next().is_some() {
            let events = new_batches
                .iter()
                .map(Observed::Committed)
                .chain([observation.what]);
            for (skip, subject) in events.flat_map(checks_to_skip) {
                summary.skip_once(now, skip, subject);
            }
        }
        // If the new cluster commits the last batch of the old one again, log matching implies that nothing is lost.
        if let Some((end, hash)) = self
            .previous_commit
            .take_if(|(end, _)| *end <= self.logs.committed_end())
            && self.logs.committed_at(end - 1).map(batch_hash) == Some(hash)
        {
            // The old cluster's checks have judged these records.
            if let Some(strict) = &mut self.strict {
                strict.metadata.history.coverage.forget(Skip::RecordedLog);
            }
            let subject = Subject::RecordsBefore(end);
            for skip in [Skip::NewCluster, Skip::ChangedFiles] {
                summary.skipped_parts.remove(&(skip, subject.clone()));
                summary.skip_counts.remove(&(skip, Some(subject.clone())));
                if summary
                    .skipped_parts
                    .keys()
                    .all(|(other, _)| *other != skip)
                {
                    summary.skipped.remove(&skip);
                }
            }
        }
    }

    /// Records that the storage tool has formatted the disk of `node`.
    #[doc(hidden)]
    pub fn on_format(&mut self, node: NodeId) {
        self.formatted_disks.insert(node);
        if self.started_nodes.contains(&node) {
            (self.findings.erased_logs).insert(node, self.logs.committed_end());
        }
    }

    /// Formatting asks for a new cluster, which is harmless until the old one has confirmed a change. A node that starts on other
    /// changed files claims to continue the old cluster.
    pub(super) fn record_start_on_changed_files(&mut self, now: Time, node: NodeId) {
        if (!self.formatted_disks.remove(&node) || self.earlier_has_confirmed)
            && self.replaced_disks.contains(&node)
            && let Some((end, _)) = self.previous_commit
        {
            self.skip_from(now, Skip::ChangedFiles, Subject::RecordsBefore(end));
        }
    }

    #[inline]
    pub(super) fn record_audit_skip(&mut self, now: Time, node: NodeId, event: &Inspection<'_>) {
        let offset = match event {
            Inspection::AuditedImage(view) => view.offset,
            Inspection::AuditedSnapshot { end, .. } => end - 1,
            _ => return,
        };
        if let Some(skip) = audit::obstacle(&self.logs, offset) {
            self.skip_once(now, skip, Subject::Node(node));
        }
    }

    /// Records that the commits so far are about to be forgotten, because a new cluster begins.
    pub(super) fn skip_previous_cluster(&mut self, now: Time) {
        for (skip, count) in self.exemptions_of_cluster() {
            let counts = &mut self.reports.summary.skip_counts;
            *counts.entry((skip, None)).or_default() += count;
        }
        if let Some(last) = self.logs.committed().last() {
            let (end, hash) = (last.next_offset(), batch_hash(last));
            let key = (Skip::NewCluster, Subject::RecordsBefore(end));
            // An earlier cluster with the same end offset stays lost, whatever happens to this one.
            self.previous_commit =
                (!self.reports.summary.skipped_parts.contains_key(&key)).then_some((end, hash));
            self.skip_from(now, key.0, key.1);
        }
    }
}
