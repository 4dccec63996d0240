//! Compares a state of a node at a moment when no event presents it to the checkers: when it has changed, before it is lost, and at
//! the end of a run. A recheck leaves the checkers and the replays as they were, so it cannot alter a later comparison.

use std::collections::BTreeMap;

use determinism::{Digest, Time};
use node::NodeView;
use records::NodeId;
use releases::Rules;

use super::Invariants;
use crate::breach::{Breach, Symptom};
use crate::checker_groups::{Input, TrackedChecker};
use crate::conformance::audit;
use crate::conformance::image_ladder::{
    ImagesMatchLog, StableStateIsCommitted, TransactionsAreHidden,
};
use crate::content::batch_hash;
use crate::coverage::Coverage;
use crate::fact::Fact;
use crate::inspection::LogFiles;
use crate::invariant::{Check, Checker};
use crate::logs::Logs;
use crate::mechanisms::Checked;
use crate::metadata::Metadata;
use crate::observation::{Observation, Observed, ObservedImage};
use crate::promise::committed_is_kept::CommittedIsKept;
use crate::skip::{Skip, Subject};

/// Every run begins with the initial snapshot, so auditing a larger one unasked would slow down rehearsals.
const MAX_AUDITED_INITIAL_RECORDS: usize = 2_000;

/// The rechecks of one node at one moment.
#[derive(Debug)]
pub struct Recheck<'a> {
    invariants: &'a mut Invariants,
    now: Time,
    node: NodeId,
    excuse: Option<Skip>,
}

impl Invariants {
    /// Begins to compare states of `node`.
    #[doc(hidden)]
    pub fn recheck(&mut self, now: Time, node: NodeId) -> Recheck<'_> {
        Recheck {
            invariants: self,
            now,
            node,
            excuse: None,
        }
    }

    /// LOG-1: a committed record that no controller has is lost, whether or not a leader is there to show it. `is_stored` says if some
    /// controller has the batch with this end offset and this hash.
    #[doc(hidden)]
    pub fn recheck_last_commit(&mut self, now: Time, is_stored: impl Fn(&Logs, i64, u64) -> bool) {
        // If nothing was committed since a loss was reported, this would be the same loss.
        if self.strict.is_none()
            || self.findings.end_at_last_loss == Some(self.logs.committed_end())
        {
            return;
        }
        if let Some(last) = self.logs.committed().last() {
            if !is_stored(&self.logs, last.next_offset(), batch_hash(last)) {
                let offset = last.last_offset();
                let breach = Breach::CommittedNowhere { offset };
                self.reports.add(now, None, CommittedIsKept::CHECK, breach);
                self.record_mechanisms(|| Checked::Other);
            }
        } else if let Some((end, hash)) = self.previous_commit
            && self.earlier_has_confirmed
            && !is_stored(&self.logs, end, hash)
        {
            self.skip_from(now, Skip::ChangedFiles, Subject::RecordsBefore(end));
        }
    }
}

impl Recheck<'_> {
    /// Records `excuse` instead of a violation, if there is one.
    #[must_use]
    pub fn excused_by(self, excuse: Option<Skip>) -> Self {
        Recheck { excuse, ..self }
    }

    /// DUR-3: the voters and the epochs in memory. `stored_voters` are the sorted ids of the voters in the node's files.
    pub fn replica(&mut self, node: NodeView<'_>, stored_voters: &[i32]) {
        let files = LogFiles {
            bytes: 0,
            earliest_snapshot: None,
            latest_snapshot: None,
        };
        let process = node.into();
        if let Some(strict) = &self.invariants.strict {
            let checker = strict.checkers.memory_matches_log.checker.clone();
            self.check(
                checker,
                Input::Fact(&Fact::Periodic {
                    process,
                    stored_voters,
                    files,
                }),
            );
            self.explain(|| Checked::Epochs(process));
        }
    }

    /// SNAP-6: the bytes since the last snapshot.
    pub fn snapshot_backlog(&mut self, node: NodeView<'_>, files: LogFiles) {
        if let Some(strict) = &self.invariants.strict {
            let checker = strict
                .checkers
                .snapshots_continue
                .checker
                .without_elapsed_time();
            let (process, stored_voters) = (node.into(), &[]);
            self.check(
                checker,
                Input::Fact(&Fact::Periodic {
                    process,
                    stored_voters,
                    files,
                }),
            );
        }
    }

    /// FEAT-1: the levels that a client would get. `offset` is that of the node's image.
    pub fn features(&mut self, offset: i64, levels: &BTreeMap<String, i16>) {
        let checker = self.invariants.checkers.reported_features.checker.clone();
        self.observe(checker, Observed::features_reported(Some(offset), levels));
        self.explain(|| Checked::Other);
    }

    /// SNAP-3, TXN-1, BOOT-2 or BRK-1: compares an image with the replays. `variant` says whose it is.
    pub fn image<'b>(
        &mut self,
        variant: fn(ObservedImage<'b>) -> Observed<'b>,
        view: ObservedImage<'b>,
    ) {
        let (logs, what) = (&mut self.invariants.logs, variant(view));
        if view.offset < 0 || logs.replays.has_same_hash(&view) {
            return;
        }
        // The comparison advances the replays and fills their caches.
        let (replays, node) = (logs.replays.clone(), self.node);
        logs.observe(&Observation { node, what });
        self.observe(StableStateIsCommitted::default(), what);
        self.observe(ImagesMatchLog::default(), what);
        self.observe(TransactionsAreHidden::default(), what);
        self.observe(self.invariants.checkers.broker_image.checker.clone(), what);
        let used = std::mem::replace(&mut self.invariants.logs.replays, replays);
        self.explain(|| Checked::of_observed(what));
        for (skip, subject) in used.skipped {
            self.invariants.skip_once(self.now, skip, subject);
        }
    }

    /// SNAP-3: compares the loader's image with the reference model.
    pub fn audit_image(&mut self, view: &ObservedImage<'_>) {
        self.audit(view.offset, view.hash, |state| audit::of_image(state, view));
        self.explain(|| Checked::Image(*view));
    }

    /// SNAP-3: compares the snapshot that ends at `end` with the reference model, as each of `readers` loads its encoded records.
    pub fn audit_snapshot<'r>(
        &mut self,
        end: i64,
        values: &[impl AsRef<[u8]>],
        readers: impl FnOnce() -> &'r [Rules],
    ) {
        let mut digest = Digest::new();
        for value in values {
            digest.write_bytes(value.as_ref());
        }
        self.audit(end - 1, digest.value(), |state| {
            audit::of_snapshot(state, end, values, readers())
        });
        self.explain(|| Checked::of_encoded(end, values));
    }

    /// Passes the model's state at `offset` to `compare`, unless content with this `hash` was compared with that state before.
    fn audit(
        &mut self,
        offset: i64,
        hash: u64,
        compare: impl FnOnce(&Metadata) -> Result<(), Breach>,
    ) {
        let logs = &mut self.invariants.logs;
        if !(0..logs.committed_end()).contains(&offset) {
            return;
        }
        let initial_records = logs.replays.initial_records();
        let obstacle = if offset < logs.replays.first_checked_image {
            Some(Skip::CorrectedImage)
        } else if initial_records.is_some_and(|(_, all)| all.len() > MAX_AUDITED_INITIAL_RECORDS) {
            Some(Skip::LargeInput)
        } else {
            audit::obstacle(logs, offset)
        };
        if let Some(skip) = obstacle {
            return self.skip(skip);
        }
        let count = logs.replays.reference.count_at(offset);
        if !logs.replays.audited.insert((hash, count)) {
            return;
        }
        let replay = logs.replays.reference.at(logs.committed(), offset);
        let Err(breach) = compare(replay.stable()) else {
            return;
        };
        let (check, symptom) = (ImagesMatchLog::CHECK, breach.symptom());
        let reports = &self.invariants.reports;
        let has_symptom = |symptom| {
            let mut earlier = reports.summary.violations().iter();
            earlier.any(|other| other.id == check.id && other.breach.symptom() == symptom)
        };
        // A wrong image that is reported already would only be reported again, with a second symptom.
        let is_reported = if replay.is_in_transaction() {
            let mut earlier = reports.summary.violations().iter();
            earlier.any(|other| other.breach.symptom() == Symptom::TransactionVisible)
        } else {
            reports.diverged_nodes.contains(&self.node) && has_symptom(Symptom::ImageDiffers)
        };
        if is_reported && !has_symptom(symptom) {
            self.skip(Skip::ReportedDifference);
        } else {
            self.report(check, breach);
        }
    }

    /// Looks for the mechanisms of the violations that were just found.
    fn explain<'c>(&mut self, checked: impl Fn() -> Checked<'c>) {
        self.invariants.record_mechanisms(&checked);
        self.invariants.explain(self.now, self.node, checked);
    }

    /// Records that a check leaves out the node.
    pub fn skip(&mut self, skip: Skip) {
        self.invariants
            .skip_once(self.now, skip, Subject::Node(self.node));
    }

    fn observe(&mut self, checker: impl Checker, event: Observed<'_>) {
        self.check(checker, Input::Observed(&event));
    }

    /// Runs a comparison of `checker`, which is a copy.
    fn check<C: Checker>(&mut self, checker: C, input: Input<'_>) {
        let (coverage, mut found) = (Coverage::default(), None);
        let report = &mut |_, breach| found = Some(breach);
        TrackedChecker { checker, coverage }.check(&self.invariants.logs, self.node, input, report);
        if let Some(breach) = found {
            self.report(C::CHECK, breach);
        }
    }

    fn report(&mut self, check: Check, breach: Breach) {
        if let Some(skip) = self.excuse {
            return self.skip(skip);
        }
        let reports = &mut self.invariants.reports;
        reports.add(self.now, Some(self.node), check, breach);
    }
}
