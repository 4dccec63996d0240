//! Reduces a run of real Kafka jars to its distinct violations, so that two builds can be compared.

use std::collections::BTreeSet;

use determinism::Time;
use engine::judge::{AcceptedBugs, Judgement};
use invariants::inspection::PERIOD;
use invariants::{
    LoggedFault, Symptom, Violation, is_known_consequence, signature, signature_covers,
};
use releases::Release;

use crate::result::{BuildRun, SeedResult, ViolationRecord, to_strings};

impl SeedResult {
    /// Records the violations of a run on real Kafka jars. A cause cannot be confirmed there by disabling a known bug, so each
    /// violation gets a signature and likely causes instead.
    pub(crate) fn record_jar_violations(
        &mut self,
        judgement: &Judgement,
        releases: &[Release],
        accepted: &AcceptedBugs,
    ) {
        let mut earlier_causes = BTreeSet::new();
        // The known causes of what kraftsim 0.1.3 overlooked are accepted, as on the model. They do not explain later violations.
        let mut overlooked = BTreeSet::new();
        let mut violations = distinct_violations(judgement);
        violations.retain(|violation| {
            if violation.breach.is_hashed() || *accepted == AcceptedBugs::Only([].into()) {
                return true;
            }
            let causes = judgement.likely_causes(violation, releases);
            overlooked.extend(causes.iter().copied());
            causes.is_empty()
        });
        let records = violations.into_iter().map(|violation| {
            let mut causes = judgement.likely_causes(violation, releases);
            earlier_causes.extend(causes.iter().copied());
            if causes.is_empty() {
                causes.extend(
                    earlier_causes
                        .iter()
                        .filter(|cause| is_known_consequence(cause, violation)),
                );
            }
            ViolationRecord {
                signature: signature(violation),
                likely_causes: to_strings(causes),
                ..ViolationRecord::of(violation, Vec::new())
            }
        });
        self.violations = records.collect();
        let faults = judgement.logged_faults().iter();
        let faults = faults.map(|fault| ViolationRecord {
            likely_causes: likely_causes_of(fault, &self.violations),
            ..ViolationRecord::of_fault(fault)
        });
        let mut build_run = BuildRun {
            hash: self.hash,
            violations: self.violations.iter().cloned().chain(faults).collect(),
        };
        self.excused = build_run.remove_accepted(accepted);
        self.excused.extend(to_strings(overlooked));
        let records = build_run.violations.into_iter();
        let (faults, violations) = records.partition(ViolationRecord::is_logged_fault);
        self.logged_faults = faults;
        self.keep_violations(violations);
    }

    /// What a comparison with another build covers. The faults come last, so that no violation passes for a fault's consequence.
    pub(crate) fn comparable_failures(&self) -> Vec<ViolationRecord> {
        let faults = self.logged_faults.iter().map(|fault| ViolationRecord {
            stack_trace: String::new(),
            ..fault.clone()
        });
        self.violations.iter().cloned().chain(faults).collect()
    }
}

impl BuildRun {
    /// Removes the violations that the user accepts, and returns their signatures.
    pub(crate) fn remove_accepted(&mut self, accepted: &AcceptedBugs) -> Vec<String> {
        let is_accepted = |record: &mut ViolationRecord| match accepted {
            AcceptedBugs::Only(names) | AcceptedBugs::Exactly(names) => {
                names
                    .iter()
                    .any(|name| signature_covers(name, &record.signature))
                    || record.likely_causes.iter().any(|name| names.contains(name))
            }
            AcceptedBugs::All => !record.likely_causes.is_empty(),
            _ => false,
        };
        let removed: Vec<_> = self.violations.extract_if(.., is_accepted).collect();
        // One event can violate several invariants, so also remove the violations with the same time and node as an accepted one.
        self.violations.retain(|record| {
            removed
                .iter()
                .all(|other| (other.at_us, other.node) != (record.at_us, record.node))
        });
        removed.into_iter().map(|record| record.signature).collect()
    }
}

/// Published releases log rare faults too, which any change of timing moves to other seeds. With a likely cause, it takes more
/// evidence to blame one on a patch. A fault has the causes of a violation in the same event.
fn likely_causes_of(fault: &LoggedFault, violations: &[ViolationRecord]) -> Vec<String> {
    if fault.is_disk_error {
        return vec!["an injected disk error".to_owned()];
    }
    let event = (fault.at.as_micros(), Some(fault.node.0));
    let mut records = violations.iter();
    let record = records.find(|record| (record.at_us, record.node) == event);
    record.map_or(Vec::new(), |record| record.likely_causes.clone())
}

/// The earliest time at which a violation can have begun. The invariant DUR-3 (memory matches the log) is checked only once per
/// `PERIOD`, so its violation can be reported after the violations that it caused.
fn earliest_onset(violation: &Violation) -> Time {
    match violation.breach.symptom() {
        Symptom::VotersNotStored | Symptom::EpochsIncomplete => violation.at - PERIOD,
        _ => violation.at,
    }
}

/// The first violation with each signature, ordered by [`earliest_onset`]. Violations with the same exit reason count as one.
pub(crate) fn distinct_violations(judgement: &Judgement) -> Vec<&Violation> {
    let mut violations: Vec<&Violation> = judgement
        .violations()
        .map(|entry| &entry.violation)
        .collect();
    violations.sort_by_key(|violation| (earliest_onset(violation), violation.node.is_none()));
    let mut unique: Vec<&Violation> = Vec::new();
    for violation in violations {
        let exit = violation.breach.exit_reason();
        let is_duplicate = |earlier: &&Violation| {
            signature(earlier) == signature(violation)
                || exit.is_some() && earlier.breach.exit_reason() == exit
        };
        if !unique.iter().any(is_duplicate) {
            unique.push(violation);
        }
    }
    unique
}

#[test]
fn a_periodically_checked_violation_is_ordered_by_earliest_onset() {
    use invariants::{Breach, Invariants, StrictProperty};

    for (millis, first) in [(4_500, "DUR-3"), (3_500, "LIVE-1")] {
        let mut run = Invariants::strict();
        run.report_no_progress(Time::from_millis(millis), "LIVE-1", String::new());
        let (offset, epoch, property) = (0, 1, StrictProperty::MemoryMatchesLog);
        let breach = Breach::EpochsIncomplete { offset, epoch };
        let node = records::NodeId(1);
        run.report(Time::from_secs(5), node, property, breach);
        let policy = engine::judge::Policy::for_random_runs(AcceptedBugs::Standard);
        let judgement = Judgement::of(run.violations(), run.check_summary(), policy);
        assert_eq!(distinct_violations(&judgement)[0].id, first);
    }
}
