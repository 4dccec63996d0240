//! The stored result of one seed. The run itself is not stored, because [`Campaign::replay`](crate::Campaign::replay) can repeat it.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use determinism::Time;
use engine::judge::{Acceptance, FailureKey, Judgement, RunKind, RunResult, Status};
use invariants::outputs::Outputs;
use invariants::{LoggedFault, Violation};
use node::ExitReason;
use releases::ActiveRule;
use search::Failure;
use search::explore::CoverageEvent;
use serde::{Deserialize, Serialize};

use crate::activity::Activity;
use crate::path_result::{PathEvent, PathFailure, PathOutcome, PathResult};
use crate::stored_checks::StoredChecks;

/// The result of one seed of any profile.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SeedResult {
    pub seed: u64,
    pub hash: u64,
    /// For an upgrade path that ran twice, with and without the precautions: the hash of the run that does not decide its result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) other_hash: Option<u64>,
    /// A description of the cluster or the upgrade path that the seed generated.
    #[serde(rename = "drawn")]
    pub description: String,
    /// The violations that are not accepted.
    pub violations: Vec<ViolationRecord>,
    /// The faults that real nodes have logged. They are warnings, and join `violations` only for a comparison with a baseline.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub logged_faults: Vec<ViolationRecord>,
    /// Whether violations were omitted from `violations` because their cause is an accepted known bug.
    pub has_hidden: bool,
    /// Whether a bug that was injected into the run is among the causes of its violations.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_injected_cause: bool,
    /// The accepted known causes of the seed's failures. They do not fail the campaign.
    #[serde(default)]
    pub excused: Vec<String>,
    /// The known bugs that the profile has fixed in this run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub switched_off: Vec<String>,
    /// The checks that did not apply to the run, or to a part of it.
    #[serde(default)]
    pub skipped: Vec<String>,
    /// The verdict on the run, before any comparison of signatures or builds.
    #[serde(default)]
    pub(crate) kind: RunKind,
    #[serde(skip)]
    pub(crate) checks: StoredChecks,
    /// The failures that also occur on the baseline: the build of Kafka against which a patched build is compared.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shared: Vec<String>,
    /// The failures that occur only on the baseline build.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fixed: Vec<String>,
    /// The run of this seed on the baseline; `None` without a baseline, and after the comparison.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) baseline: Option<BuildRun>,
    /// Whether the gate has left out the baseline's run of this seed, which passed on the patched build.
    #[serde(skip)]
    pub(crate) is_uncompared: bool,
    /// The ids of the [controls](crate::Control) that have agreed with this seed and with all that ended before it.
    #[serde(skip)]
    pub(crate) without_effect: Vec<String>,
    /// What a run on Kafka's jars has written and responded.
    #[serde(skip)]
    pub(crate) outputs: Option<Arc<Outputs>>,
    #[serde(skip)]
    pub(crate) activity: Activity,
    /// The result of the upgrade path; `None` if the seed does not run one.
    pub path: Option<PathResult>,
    /// The coverage points that the run reached.
    pub reached: Vec<CoveragePoint>,
    pub events: u64,
    pub messages: u64,
    pub faults: u64,
    pub simulated_us: u64,
    /// The time from the last fault until a controller was active.
    pub recovery_us: Option<u64>,
}

impl SeedResult {
    /// The parts of a result that follow from the verdict.
    pub(crate) fn of(judgement: &Judgement) -> Self {
        let (mut violations, mut excused) = (Vec::new(), BTreeSet::new());
        // The summary counts each record as one failed seed, so record a failure only once, even if several nodes have it.
        let mut seen = BTreeSet::new();
        for entry in judgement.violations() {
            let (violation, causes) = (&entry.violation, judgement.causes_of(entry));
            if judgement.status(entry) == Status::Accepted {
                excused.extend(causes);
            } else if seen.insert((Failure::of(violation), &entry.causes)) {
                violations.push(ViolationRecord::of(violation, to_strings(causes)));
            }
        }
        let skipped = judgement.check_summary().skipped.iter();
        SeedResult {
            violations,
            has_hidden: !excused.is_empty(),
            excused: to_strings(excused),
            skipped: to_strings(skipped.map(|skip| skip.name())),
            kind: judgement.kind(),
            activity: Activity::of(judgement),
            checks: StoredChecks::of(&judgement.checks()),
            ..SeedResult::default()
        }
    }

    /// Adds what another run of this seed has found, which is not worse.
    pub(crate) fn add_run(&mut self, judgement: &Judgement, hash: u64) {
        let mut other = SeedResult::of(judgement);
        let is_new = |record: &ViolationRecord| {
            self.violations
                .iter()
                .all(|own| own.identity() != record.identity())
        };
        other.violations.retain(is_new);
        self.violations.append(&mut other.violations);
        other
            .kind
            .failures
            .retain(|key| !self.kind.failures.contains(key));
        self.kind.failures.append(&mut other.kind.failures);
        self.excused.append(&mut other.excused);
        self.excused.sort();
        self.excused.dedup();
        self.has_hidden |= other.has_hidden;
        self.checks.merge(other.checks);
        self.other_hash = Some(hash);
    }

    /// What a batch counts of this seed. On jars, a signature or the baseline can excuse a failure, and a comparison can add one.
    pub fn kind(&self) -> RunKind {
        let mut failures = self.kind.failures.clone();
        let has_record = |key: &FailureKey, record: &ViolationRecord| {
            key.invariant.as_ref() == Some(&record.id) && key.names() == record.known_bugs
        };
        failures.retain(|key| {
            key.is_accepted() || self.violations.iter().any(|record| has_record(key, record))
        });
        for record in &self.violations {
            if !failures.iter().any(|key| has_record(key, record)) {
                let causes = record.known_bugs.iter().cloned();
                failures.push(FailureKey {
                    causes: causes.map(|bug| (bug, Acceptance::NotAccepted)).collect(),
                    invariant: Some(record.id.clone()),
                    line: None,
                });
            }
        }
        RunKind {
            failures,
            ..self.result().into()
        }
    }

    pub(crate) fn baseline_violations(&self) -> &[ViolationRecord] {
        self.baseline
            .as_ref()
            .map_or(&[], |build_run| &build_run.violations)
    }

    /// Whether the seed's verdict must wait for the comparison of all seeds with the baseline.
    pub fn is_pending(&self) -> bool {
        self.baseline.is_some() && self.violations.len() + self.baseline_violations().len() > 0
    }

    pub(crate) fn retain_violations(&mut self, is_kept: impl Fn(&ViolationRecord) -> bool) {
        let mut kept = self.violations.clone();
        kept.retain(is_kept);
        self.keep_violations(kept);
    }

    /// Replaces the violations by the subset `kept`, and updates the checks and the path result to match.
    pub(crate) fn keep_violations(&mut self, kept: Vec<ViolationRecord>) {
        self.has_hidden |= kept.len() < self.violations.len();
        self.violations = kept;
        self.checks
            .accept_all_except(self.violations.iter().map(|record| &record.id));
        let Some(path) = self
            .path
            .as_mut()
            .filter(|path| path.end != PathOutcome::Completed || !self.violations.is_empty())
        else {
            return;
        };
        let new = self
            .violations
            .iter()
            .find(|record| record.known_bugs.is_empty());
        path.new_failure = new.map(PathFailure::of_record);
        // An introduced fault fails a path that has completed.
        path.end = new.map_or(PathOutcome::KnownCause, |_| PathOutcome::Unknown);
        path.is_rejected = new.is_none() && !self.violations.is_empty();
        if let Some(record) = new.or(self.violations.first()) {
            path.causes.clone_from(&record.known_bugs);
        } else {
            for event in &mut path.events {
                if let PathEvent::Rollback(_, Some(outcome)) = event
                    && outcome == upgrade::Outcome::Failed.name()
                {
                    upgrade::Outcome::KnownHazard.name().clone_into(outcome);
                }
            }
        }
    }

    /// Whether the seed has a failure that is not [excused](Self::excused).
    pub fn has_failed(&self) -> bool {
        !self.violations.is_empty()
            || self.is_new()
            || self.path.as_ref().is_some_and(|path| path.is_rejected)
    }

    /// The result of the seed, whatever the campaign accepts. A failure that the baseline has too counts as a known bug.
    pub fn result(&self) -> RunResult {
        let end = self.path.as_ref().map(|path| path.end);
        if self.is_new() || self.has_injected_cause {
            RunResult::Failed
        } else if self.has_failed()
            || self.has_hidden
            || !self.excused.is_empty()
            || end == Some(PathOutcome::KnownCause)
        {
            RunResult::KnownBug
        } else if end == Some(PathOutcome::Documented) {
            RunResult::AsExpected
        } else {
            RunResult::Passed
        }
    }

    /// Records whether one of the `injected` bugs is among the causes of the seed's failures.
    pub(crate) fn mark_injected(&mut self, injected: &[String]) {
        let mut causes = self
            .violations
            .iter()
            .flat_map(|record| &record.known_bugs)
            .chain(self.path.iter().flat_map(|path| &path.causes));
        self.has_injected_cause = causes.any(|cause| is_injected(cause, injected));
    }

    /// The seed's earliest violation with the same known or likely causes as `later`; `None` if `later` is itself the earliest.
    /// On jars, two failures without a likely cause are related only if one event has both.
    pub fn predecessor_of(&self, later: &ViolationRecord) -> Option<&ViolationRecord> {
        let related = self.violations.iter().filter(|other| {
            (&other.known_bugs, &other.likely_causes) == (&later.known_bugs, &later.likely_causes)
                && (later.signature.is_empty()
                    || !later.likely_causes.is_empty()
                    || other.at_us == later.at_us)
        });
        related
            .min_by_key(|other| other.at_us)
            .filter(|first| *first != later)
    }

    /// The new failures of the seed's upgrade path: the first, and on jars each later one that nothing explains.
    pub(crate) fn new_path_failures(&self) -> Vec<PathFailure> {
        let Some(first) = self.path.as_ref().and_then(|path| path.new_failure.clone()) else {
            return Vec::new();
        };
        let later = self
            .violations
            .iter()
            .filter(|record| record.known_bugs.is_empty())
            .skip(1)
            .filter(|record| {
                record.likely_causes.is_empty() && self.predecessor_of(record).is_none()
            });
        std::iter::once(first)
            .chain(later.map(PathFailure::of_record))
            .collect()
    }

    /// Whether the seed has a failure without a known cause.
    pub fn is_new(&self) -> bool {
        self.violations
            .iter()
            .any(|violation| violation.known_bugs.is_empty())
            || self
                .path
                .as_ref()
                .is_some_and(|path| path.end == PathOutcome::Unknown)
    }
}

/// The result of running one seed on one build of Kafka.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BuildRun {
    pub(crate) hash: u64,
    /// The first violation with each signature, in time order.
    pub(crate) violations: Vec<ViolationRecord>,
    #[serde(default)]
    pub(crate) activity: Activity,
}

/// A violation with its cause.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ViolationRecord {
    /// The id of the invariant.
    pub id: String,
    pub node: Option<i32>,
    pub at_us: u64,
    pub symptom: String,
    /// The message that describes the violation.
    pub what: String,
    /// The statement of the invariant.
    #[serde(rename = "says")]
    pub statement: String,
    /// The known Kafka bugs, or the finding (a problem that this project has documented), that cause the violation; empty if it is new.
    pub known_bugs: Vec<String>,
    /// The exit reason, if the symptom is that a process exited.
    pub exit: Option<String>,
    /// The message with its numbers removed, so that it is the same across runs.
    #[serde(rename = "place")]
    pub normalized_message: String,
    /// The [signature](invariants::signature) that identifies the failure across builds; empty unless the run uses real Kafka jars.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub signature: String,
    /// The known bugs and findings that the violation resembles; empty unless the run uses real Kafka jars.
    #[serde(rename = "probably", default, skip_serializing_if = "Vec::is_empty")]
    pub likely_causes: Vec<String>,
    /// Empty except in [`SeedResult::logged_faults`].
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub stack_trace: String,
}

impl ViolationRecord {
    pub(crate) fn of_fault(fault: &LoggedFault) -> Self {
        ViolationRecord {
            id: LoggedFault::ID.to_owned(),
            node: Some(fault.node.0),
            at_us: fault.at.as_micros(),
            symptom: "logged".to_owned(),
            what: format!("Kafka logs {}: {}", fault.signature, fault.message),
            statement: "A build passes no fault to a fault handler that its baseline does not."
                .to_owned(),
            signature: fault.signature.clone(),
            stack_trace: fault.stack_trace.clone(),
            ..Self::default()
        }
    }

    /// Whether this stands for a [`LoggedFault`], and not for the violation of an invariant.
    pub fn is_logged_fault(&self) -> bool {
        self.id == LoggedFault::ID
    }

    /// The record of a violation that has these causes.
    pub fn of(violation: &Violation, known_bugs: Vec<String>) -> Self {
        let failure = Failure::of(violation);
        ViolationRecord {
            id: violation.id.to_owned(),
            node: violation.node.map(|node| node.0),
            at_us: violation.at.as_micros(),
            symptom: failure.symptom.name().to_owned(),
            what: violation.message(),
            statement: violation.statement.to_owned(),
            known_bugs,
            exit: failure.exit.map(ExitReason::stored_name),
            normalized_message: failure.label.clone(),
            ..Self::default()
        }
    }

    /// What happened, with its time and its node.
    pub fn event(&self) -> String {
        let node = self.node.map_or_default(|node| format!(" on node {node}"));
        format!(
            "After {}{node}: {}",
            Time::from_micros(self.at_us),
            self.what
        )
    }

    /// The key of the violation in the JSON objects `shared` and `fixed`, such as `EXIT-1 process-exits EndlessLoop`.
    pub(crate) fn label(&self) -> String {
        let exit = self.exit.as_ref().map_or_default(|exit| format!(" {exit}"));
        format!("{} {}{exit}", self.id, self.symptom)
    }

    /// Distinguishes failures that have the same known causes.
    pub(crate) fn key(&self) -> String {
        format!("{} {}", self.label(), self.signature)
    }

    /// The key that groups violations of the same failure. New failures sort first.
    pub(crate) fn identity(&self) -> (&[String], &str, &str, &Option<String>, &str) {
        (
            &self.known_bugs,
            &self.id,
            &self.symptom,
            &self.exit,
            &self.signature,
        )
    }
}

impl fmt::Display for ViolationRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node.map_or_default(|node| format!(" on node {node}"));
        let verb = if self.is_logged_fault() {
            ""
        } else {
            " violated"
        };
        write!(f, "{}{verb}{node}: {}", self.id, self.what)
    }
}

/// A coverage point: something that happened at least once in a run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CoveragePoint {
    /// The category, such as `role` or `lost message`.
    pub kind: String,
    /// The name of the point within its category.
    pub what: String,
}

impl CoveragePoint {
    /// The point for an upgrade step and its fault. It omits the releases, because no campaign could cover all their combinations.
    pub(crate) fn of_step(step: &str, fault: Option<&str>) -> Self {
        CoveragePoint {
            kind: "step".to_owned(),
            what: format!("{step}: {}", fault.unwrap_or("no fault")),
        }
    }
}

impl From<CoverageEvent> for CoveragePoint {
    fn from(CoverageEvent { kind, what }: CoverageEvent) -> Self {
        CoveragePoint {
            kind: kind.to_owned(),
            what,
        }
    }
}

impl From<&ActiveRule> for CoveragePoint {
    fn from(rule: &ActiveRule) -> Self {
        CoverageEvent::from(*rule).into()
    }
}

pub(crate) fn is_injected(cause: &str, injected: &[String]) -> bool {
    injected
        .iter()
        .any(|id| releases::Rules::known_bug(id) == Ok(cause))
}

pub(crate) fn to_strings<'a>(names: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    names.into_iter().map(str::to_owned).collect()
}

impl PathFailure {
    fn of_record(record: &ViolationRecord) -> Self {
        PathFailure {
            invariant: Some(record.id.clone()),
            symptom: Some(record.symptom.clone()),
            exit: record.exit.clone(),
            outcome_kind: crate::path_result::VIOLATED.to_owned(),
            signature: Some(record.signature.clone()),
            likely_causes: record.likely_causes.clone(),
        }
    }
}
