//! Reduces a run of real Kafka jars to its distinct violations, so that two builds can be compared.

use std::collections::BTreeSet;

use determinism::Time;
use engine::judge::{AcceptedBugs, JudgedViolation, Judgement, Status};
use invariants::inspection::PERIOD;
use invariants::{
    LoggedFault, Symptom, Violation, is_known_consequence, signature, signature_covers,
};
use releases::Release;

use crate::result::{BuildRun, SeedResult, ViolationRecord, to_strings};

impl SeedResult {
    /// If any of the `releases` runs real Kafka jars, records the failures with their signatures. `judgement` has decided which known
    /// causes are accepted, so `accepted` matters only for the signatures in it.
    pub(crate) fn record_jar_violations(
        &mut self,
        judgement: &Judgement,
        releases: &[Release],
        accepted: &AcceptedBugs,
    ) {
        if !releases.iter().copied().any(Release::runs_on_jars) {
            return;
        }
        self.outputs.clone_from(&judgement.check_summary().outputs);
        let records = distinct(judgement.failures()).into_iter().map(|entry| {
            let violation = &entry.violation;
            ViolationRecord {
                signature: signature(violation),
                likely_causes: to_strings(likely_causes(entry, judgement, releases)),
                ..ViolationRecord::of(violation, to_strings(judgement.causes_of(entry)))
            }
        });
        self.violations = records.collect();
        let is_of_accepted_event = |fault: &LoggedFault| {
            judgement.with_status(Status::Accepted).any(|entry| {
                (entry.violation.at, entry.violation.node) == (fault.at, Some(fault.node))
            })
        };
        let faults = judgement
            .logged_faults()
            .iter()
            .filter(|fault| !is_of_accepted_event(fault))
            .map(|fault| ViolationRecord {
                likely_causes: likely_causes_of(fault, &self.violations),
                ..ViolationRecord::of_fault(fault)
            });
        let mut records = self.violations.iter().cloned().chain(faults).collect();
        self.excused
            .extend(remove_accepted_signatures(&mut records, accepted));
        let (faults, violations) = records
            .into_iter()
            .partition(ViolationRecord::is_logged_fault);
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
    pub(crate) fn of(result: &SeedResult) -> Self {
        BuildRun {
            hash: result.hash,
            violations: result.comparable_failures(),
            activity: result.activity.clone(),
        }
    }
}

/// Removes the failures whose signatures the user accepts, and returns those.
pub(crate) fn remove_accepted_signatures(
    records: &mut Vec<ViolationRecord>,
    accepted: &AcceptedBugs,
) -> Vec<String> {
    let AcceptedBugs::Exactly(names) = accepted else {
        return Vec::new();
    };
    let is_accepted = |record: &mut ViolationRecord| {
        names
            .iter()
            .any(|name| signature_covers(name, &record.signature))
    };
    let removed: Vec<_> = records.extract_if(.., is_accepted).collect();
    // One event can violate several invariants, so also remove the violations with the same time and node as an accepted one.
    records.retain(|record| {
        removed
            .iter()
            .all(|other| (other.at_us, other.node) != (record.at_us, record.node))
    });
    removed.into_iter().map(|record| record.signature).collect()
}

/// The causes of a violation. If it has none, the known bugs that it resembles, or else those of earlier violations that it can follow from.
fn likely_causes(
    entry: &JudgedViolation,
    judgement: &Judgement,
    releases: &[Release],
) -> Vec<&'static str> {
    let own_causes = |entry: &JudgedViolation| match &entry.causes {
        Some(causes) if !causes.is_empty() => causes.clone(),
        _ => judgement.likely_causes(&entry.violation, releases),
    };
    let causes = own_causes(entry);
    if !causes.is_empty() {
        return causes;
    }
    let onset = earliest_onset(&entry.violation);
    let earlier = judgement
        .violations()
        .filter(|other| earliest_onset(&other.violation) <= onset);
    let causes: BTreeSet<_> = earlier.flat_map(own_causes).collect();
    causes
        .into_iter()
        .filter(|cause| is_known_consequence(cause, &entry.violation))
        .collect()
}

/// Published releases log rare faults too, which any change of timing moves to other seeds. With a likely cause, it takes more
/// evidence to blame one on a patch. A fault has the causes of a violation in the same event.
fn likely_causes_of(fault: &LoggedFault, violations: &[ViolationRecord]) -> Vec<String> {
    if fault.is_disk_error {
        return vec!["an injected disk error".to_owned()];
    }
    let event = (fault.at.as_micros(), Some(fault.node.0));
    let record = violations
        .iter()
        .find(|record| (record.at_us, record.node) == event);
    record.map_or_default(|record| record.likely_causes.clone())
}

/// The earliest time at which a violation can have begun. The invariant DUR-3 (memory matches the log) is checked only once per
/// `PERIOD`, so its violation can be reported after the violations that it caused.
fn earliest_onset(violation: &Violation) -> Time {
    match violation.breach.symptom() {
        Symptom::VotersNotStored | Symptom::EpochsIncomplete => violation.at - PERIOD,
        _ => violation.at,
    }
}

/// The first violation with each signature and causes, ordered by [`earliest_onset`]. Exits with the same reason count as one.
pub(crate) fn distinct<'a>(
    entries: impl Iterator<Item = &'a JudgedViolation>,
) -> Vec<&'a JudgedViolation> {
    let mut entries: Vec<_> = entries.collect();
    entries.sort_by_key(|entry| {
        (
            earliest_onset(&entry.violation),
            entry.violation.node.is_none(),
        )
    });
    let mut unique: Vec<&JudgedViolation> = Vec::new();
    for entry in entries {
        let exit = entry.violation.breach.exit_reason();
        let is_duplicate = |earlier: &&JudgedViolation| {
            earlier.causes == entry.causes
                && (signature(&earlier.violation) == signature(&entry.violation)
                    || exit.is_some() && earlier.violation.breach.exit_reason() == exit)
        };
        if !unique.iter().any(is_duplicate) {
            unique.push(entry);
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
        let policy = engine::judge::Policy::for_random_runs(AcceptedBugs::NONE);
        let judgement = Judgement::new(run.check_summary(), policy);
        assert_eq!(distinct(judgement.violations())[0].violation.id, first);
    }
}
