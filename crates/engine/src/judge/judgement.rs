//! [`Judgement`]: the verdict on one run.

use std::collections::BTreeSet;
use std::fmt;

use invariants::{
    CheckSummary, LoggedFault, ProcessExit, Skip, Violation, signature, signature_covers,
};
use releases::Rules;
use scenario::{Problem, Span};

use super::causes::describe_causes_of;
use super::checks::Checks;
use super::cover;
use super::doubt::Doubt;
use super::evidence::{
    ExpectedFailures, FailedLine, Origin, UnacknowledgedRequest, candidates, exit_of,
};
use super::judged_violation::JudgedViolation;
use super::policy::{AddedFaults, Policy, Status, Transcript};
use super::result::{Acceptance, KnownBugsHit, RunResult};
use super::skip_notes::{omission_notes, stop_warnings};

/// The verdict on one run, with its reasons. `Display` prints them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[must_use = "a failed run is a judgement too, and is no error"]
pub struct Judgement {
    pub policy: Policy,
    violations: Vec<JudgedViolation>,
    summary: CheckSummary,
    expected: ExpectedFailures,
    /// The ids of the bugs that were injected into the run.
    injected: Vec<String>,
    pub(crate) failed_lines: Vec<FailedLine>,
    pub(crate) unacknowledged: Vec<UnacknowledgedRequest>,
    /// The commands whose output differs from the transcript.
    pub(crate) mismatches: Vec<Problem>,
    pub(crate) warnings: Vec<Problem>,
    pub(crate) notes: Vec<Problem>,
    /// The bugs and rule sets that the scenario names, and without which its runs are the same.
    pub unused_changes: Vec<&'static str>,
}

impl Judgement {
    /// Judges a run that has no scenario.
    pub fn new(summary: CheckSummary, policy: Policy) -> Self {
        Self::with_expected_failures(summary, policy, ExpectedFailures::default())
    }

    /// What the checks of the run have recorded.
    #[doc(hidden)]
    pub fn check_summary(&self) -> &CheckSummary {
        &self.summary
    }

    /// The known bugs and findings that match a violation on these releases. Use it for real Kafka, where no rerun can confirm a cause.
    pub fn likely_causes(
        &self,
        violation: &Violation,
        releases: &[releases::Release],
    ) -> Vec<&'static str> {
        invariants::likely_causes(violation, &self.summary, releases)
    }

    pub(crate) fn with_expected_failures(
        summary: CheckSummary,
        policy: Policy,
        expected: ExpectedFailures,
    ) -> Self {
        // Drop an exit that repeats an earlier one: a process that a supervisor restarts can exit many times for the same reason.
        let mut seen_exits = BTreeSet::new();
        let first_repeat = summary.violations().len();
        let repeats = first_repeat..first_repeat + summary.repeats().len();
        let mut violations: Vec<_> = candidates(&summary)
            .enumerate()
            .filter(|(_, (violation, origin))| {
                let is_expected = expected.has_exit(violation) || expected.has_violation(violation);
                seen_exits.insert((exit_of(violation), is_expected)) || *origin == Origin::Check
            })
            .map(|(index, (violation, origin))| {
                let mut exits = summary.process_exits.iter();
                let exit =
                    exits.find(|exit| origin != Origin::Check && exit.violation == *violation);
                JudgedViolation {
                    violation: exit.map_or_else(|| violation.clone(), ProcessExit::for_verdict),
                    causes: None,
                    origin,
                    is_repeat: repeats.contains(&index),
                    is_hidden: false,
                    is_covered: false,
                }
            })
            .collect();
        cover::update(&mut violations, &expected);
        Judgement {
            policy,
            violations,
            summary,
            expected,
            ..Judgement::default()
        }
    }

    /// What the run has shown, whatever the policy accepts. A violation that has not been [attributed](Self::attribute) is no known bug.
    pub fn result(&self) -> RunResult {
        if self.failed_lines().next().is_some() || self.has_other_failure() {
            return RunResult::Failed;
        }
        let results = self.violations().map(|entry| self.result_of(entry));
        let doubt = self.doubts().next().map(|_| RunResult::NoVerdict);
        results.chain(doubt).max().unwrap_or_default()
    }

    /// Whether the run fails for a reason that is neither a violation nor a line.
    pub(super) fn has_other_failure(&self) -> bool {
        self.driver_failure().is_some()
            || self.output_mismatches().next().is_some()
            || self.has_denied_warnings()
    }

    /// The result that a run would have with only this violation or exit.
    pub fn result_of(&self, entry: &JudgedViolation) -> RunResult {
        let causes = self.causes_of(entry);
        match self.status(entry) {
            Status::Expected if entry.origin != Origin::Check => RunResult::Passed,
            Status::Expected => RunResult::AsExpected,
            Status::Accepted => RunResult::KnownBug,
            _ if causes.is_empty() || causes.iter().any(|cause| self.is_injected(cause)) => {
                RunResult::Failed
            }
            _ => RunResult::KnownBug,
        }
    }

    /// The known bugs behind the violations that the scenario does not expect, each with whether it is accepted.
    pub fn known_bugs(&self) -> KnownBugsHit {
        let entries = self.violations();
        let entries = entries.filter(|entry| self.status(entry) != Status::Expected);
        let causes = entries.flat_map(|entry| self.causes_of(entry));
        causes.map(|bug| (bug, self.acceptance(bug))).collect()
    }

    /// The safety checks that have stopped although the policy does not accept that, so that the run has no verdict.
    pub fn stopped_checks(&self) -> impl Iterator<Item = Skip> {
        let skips = self.summary.skipped.iter().copied();
        skips.filter(|skip| self.policy.doubts(*skip))
    }

    /// Why the run has no verdict, unless it has failed.
    pub fn doubts(&self) -> impl Iterator<Item = Doubt> {
        let unused = (self.unused_changes.iter()).map(|name| Doubt::NoEffect((*name).to_owned()));
        self.stopped_checks().map(Doubt::from).chain(unused)
    }

    /// Whether nothing fails the run, which gives exit status 0. It may have accepted or expected violations: see [`Self::result`].
    pub fn passed(&self) -> bool {
        self.assertions_hold() && !self.has_other_failure() && self.doubts().next().is_none()
    }

    /// Like [`Self::passed`], but ignores output, warnings and stopped checks.
    pub fn assertions_hold(&self) -> bool {
        self.driver_failure().is_none()
            && self.failures().next().is_none()
            && self.failed_lines().next().is_none()
    }

    /// The error that prevented running Kafka's jars, if any. Such a run does not pass, and its violations are meaningless.
    pub fn driver_failure(&self) -> Option<&str> {
        self.summary.driver_failure.as_deref()
    }

    pub fn has_denied_warnings(&self) -> bool {
        self.policy.denies_warnings
            && !(self.warnings.is_empty() && self.logged_faults().is_empty())
    }

    /// The status of a violation under the current policy.
    pub fn status(&self, entry: &JudgedViolation) -> Status {
        let is_accepted = |cause: &&str| self.acceptance(cause).is_accepted();
        let covers = |name: &String| signature_covers(name, &signature(&entry.violation));
        match entry.causes.as_deref().unwrap_or_default() {
            _ if entry.is_covered || self.policy.expects_exit(&entry.violation, &self.expected) => {
                Status::Expected
            }
            _ if self.policy.accepted_signatures.iter().any(covers) => Status::Accepted,
            causes @ [_, ..] if causes.iter().all(is_accepted) => Status::Accepted,
            _ => Status::Failed,
        }
    }

    /// The known bugs behind a violation; empty if there are none, or before attribution.
    #[doc(hidden)]
    pub fn causes_of(&self, entry: &JudgedViolation) -> Vec<&'static str> {
        entry.causes.clone().unwrap_or_default()
    }

    fn is_injected(&self, cause: &str) -> bool {
        self.injected
            .iter()
            .any(|id| Rules::known_bug(id) == Ok(cause))
    }

    pub(super) fn acceptance(&self, cause: &str) -> Acceptance {
        if self.is_injected(cause) {
            Acceptance::Injected
        } else if self.policy.accepted.names(cause) {
            Acceptance::Explicitly
        } else {
            Acceptance::NotAccepted
        }
    }

    /// The violations and exits with this status.
    pub fn with_status(&self, status: Status) -> impl Iterator<Item = &JudgedViolation> {
        self.violations()
            .filter(move |entry| self.status(entry) == status)
    }

    pub fn failures(&self) -> impl Iterator<Item = &JudgedViolation> {
        self.with_status(Status::Failed)
    }

    /// The earliest of [`Self::failures`], which is the likely reason for the others.
    pub fn first_failure(&self) -> Option<&JudgedViolation> {
        self.failures().min_by_key(|entry| entry.violation.at)
    }

    /// The violations that fail the run, or would if they were not expected or accepted. A symptom is listed again only for another cause.
    pub fn violations(&self) -> impl Iterator<Item = &JudgedViolation> {
        self.violations_and_repeats()
            .filter(|entry| !entry.is_hidden)
    }

    /// Like [`Self::violations`], with every repeat of a symptom.
    #[doc(hidden)]
    pub fn violations_and_repeats(&self) -> impl Iterator<Item = &JudgedViolation> {
        (self.violations.iter()).filter(|entry| self.policy.reports(entry.origin))
    }

    /// The violations that [`Self::attribute`] would find the causes of. Whether one line `expect violation` covers several violations
    /// depends on their causes, so these come with the failures.
    #[doc(hidden)]
    pub fn unattributed(&self, status: Status) -> impl Iterator<Item = &JudgedViolation> {
        let lines = &self.expected.lines;
        let is_cover_open = self.violations_and_repeats().count() > 1
            || lines.iter().any(|line| line.bug.is_some());
        self.violations_and_repeats().filter(move |entry| {
            entry.causes.is_none()
                && (self.status(entry) == status
                    || status == Status::Failed && entry.is_covered && is_cover_open)
        })
    }

    /// Whether the verdict can change with the causes of its violations.
    #[doc(hidden)]
    pub fn needs_causes(&self) -> bool {
        self.unattributed(Status::Failed).next().is_some()
    }

    /// The assertions, waits and commands that fail the run.
    pub fn failed_lines(&self) -> impl Iterator<Item = &Problem> {
        self.failing_lines().map(|line| &line.problem)
    }

    fn failing_lines(&self) -> impl Iterator<Item = &FailedLine> {
        let lines = self.failed_lines.iter();
        lines.filter(|line| self.policy.fails(line))
    }

    /// The [`Self::failed_lines`] that are neither assertions nor waits.
    pub fn failed_commands(&self) -> impl Iterator<Item = &Problem> {
        let lines = self.failing_lines();
        lines.filter_map(|line| line.requirement.map(|_| &line.problem))
    }

    /// The requests without a definite response, with or without `try`.
    #[doc(hidden)]
    pub fn unacknowledged_requests(&self) -> &[UnacknowledgedRequest] {
        &self.unacknowledged
    }

    /// Stops judging the `lost` requests, and whatever fails in `reference` too: a run in which nothing else went wrong. Returns the
    /// positions of the other lines that no longer fail.
    #[doc(hidden)]
    pub fn excuse_lost_requests(&mut self, lost: &[Span], reference: &Judgement) -> Vec<Span> {
        self.failed_lines.retain(|line| {
            let is_undecided = line
                .requirement
                .is_some_and(|requirement| !requirement.is_outcome_known());
            !(is_undecided && lost.contains(&line.problem.span))
        });
        let dependent = self.failed_lines.extract_if(.., |line| {
            let mut others = reference.failed_lines.iter();
            self.policy.fails(line) && others.any(|other| line.is_part_of(other))
        });
        dependent.map(|line| line.problem.span).collect()
    }

    /// The commands that fail the run because their output differs from the transcript.
    pub fn output_mismatches(&self) -> impl Iterator<Item = &Problem> {
        let is_compared = self.policy.transcript == Transcript::Compared;
        is_compared
            .then_some(&self.mismatches)
            .into_iter()
            .flatten()
    }

    /// Warnings about assertions that check less than they appear to.
    pub fn warnings(&self) -> &[Problem] {
        &self.warnings
    }

    /// Where a command has done something else than its line suggests, such as a `roll` that skipped a node. A note never fails a run.
    pub fn notes(&self) -> &[Problem] {
        &self.notes
    }

    /// The faults that real nodes have logged and survived, the first of each kind. Each is a warning.
    pub fn logged_faults(&self) -> &[LoggedFault] {
        &self.summary.logged_faults
    }

    /// Every exit that a process initiated itself, and every startup failure, in order.
    pub fn exits(&self) -> &[ProcessExit] {
        &self.summary.process_exits
    }

    /// The known causes of the failures. Empty if any failure has no known cause.
    pub fn causes(&self) -> BTreeSet<&'static str> {
        let causes = || self.failures().map(|entry| self.causes_of(entry));
        if causes().any(|causes| causes.is_empty()) {
            return BTreeSet::new();
        }
        causes().flatten().collect()
    }

    pub fn checks(&self) -> Checks {
        let mut checks = Checks::of(&self.summary);
        for entry in self.violations() {
            // An exit that EXIT-1 has not reported counts against it only if it fails the run, and EXIT-1 does not permit it
            // or a known bug causes it.
            let status = self.status(entry);
            let is_permitted = entry.violation.breach.exit_justification().is_some()
                && entry.causes.as_ref().is_none_or(Vec::is_empty);
            if entry.origin == Origin::Check || status >= Status::Accepted && !is_permitted {
                let causes = entry.causes.clone();
                checks.add_violated(entry.violation.id, status, causes.into_iter().collect());
            }
        }
        checks
    }

    /// The policy for reruns with added faults. Faults change the timing, so this run's expected exits are permitted at any time.
    pub fn policy_with(&self, added_faults: AddedFaults) -> Policy {
        let expected = self.with_status(Status::Expected);
        let policy = Policy {
            permitted_exits: expected
                .filter_map(|entry| exit_of(&entry.violation))
                .collect(),
            added_faults,
            transcript: Transcript::Ignored,
            ..self.policy.clone()
        };
        policy.accepting_stops()
    }

    /// Assigns known causes to the unattributed violations with this status. `find` returns the causes of each violation, and `injected`
    /// lists the bugs that were injected into the run. It is for the attribution in `search` alone, so that all commands agree.
    #[doc(hidden)]
    pub fn attribute(
        &mut self,
        status: Status,
        injected: &[String],
        find: impl FnOnce(&[Violation]) -> Vec<Vec<&'static str>>,
    ) {
        injected.clone_into(&mut self.injected);
        let selected = self
            .unattributed(status)
            .map(|entry| entry.violation.clone());
        let selected: Vec<Violation> = selected.collect();
        if selected.is_empty() {
            return;
        }
        let mut entries = self.violations.iter_mut();
        for (violation, causes) in selected.iter().zip(find(&selected)) {
            let entry =
                entries.find(|entry| entry.causes.is_none() && entry.violation == *violation);
            entry.expect("the selection keeps the order").causes = Some(causes);
        }
        cover::update(&mut self.violations, &self.expected);
        for line in &self.expected.lines {
            let failed = FailedLine {
                problem: line.other_cause.clone(),
                requirement: None,
                unmet_clauses: None,
            };
            if cover::misses_its_bug(line, &self.violations) && !self.failed_lines.contains(&failed)
            {
                self.failed_lines.push(failed);
            }
        }
    }

    /// Adds line numbers to all problems, given the source text of the scenario.
    pub fn add_line_numbers(&mut self, text: &str) {
        let lines = self.failed_lines.iter_mut().map(|line| &mut line.problem);
        let expected = self.expected.lines.iter_mut();
        for problem in lines
            .chain(expected.map(|line| &mut line.other_cause))
            .chain(&mut self.warnings)
            .chain(&mut self.notes)
            .chain(&mut self.mismatches)
        {
            *problem = problem.clone().with_line(text);
        }
    }
}

impl fmt::Display for Judgement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(why) = self.driver_failure() {
            return write!(f, "no verdict, because the jars cannot be driven: {why}");
        }
        write!(f, "{}", self.result())?;
        for entry in self.violations() {
            let (status, violation) = (self.status(entry).name(), &entry.violation);
            write!(f, "\n{status}: {violation} (after {})", violation.at)?;
            if let Some(causes) = &entry.causes {
                write!(f, "; {}", describe_causes_of(violation, causes))?;
            }
        }
        for (name, _) in self.known_bugs().iter() {
            if let Some(harm) = releases::harm(name) {
                let (severity, sentence) = (harm.severity, harm.sentence);
                write!(f, "\n{name} (severity {severity}): {sentence}")?;
            }
        }
        for doubt in self.doubts() {
            write!(f, "\nno verdict: {doubt}")?;
        }
        for problem in self.failed_lines().chain(self.output_mismatches()) {
            write!(f, "\nfailed: {problem}")?;
        }
        for warning in &self.warnings {
            write!(f, "\nwarning: {warning}")?;
        }
        for note in &self.notes {
            write!(f, "\nnote: {note}")?;
        }
        for fault in self.logged_faults() {
            write!(f, "\nwarning: {fault}\n{}", fault.stack_trace)?;
        }
        // The warnings of a scenario already include the stopped checks.
        let checks = self.checks();
        for stop in stop_warnings(&checks)
            .filter(|stop| self.warnings.iter().all(|warning| warning.message != *stop))
        {
            write!(f, "\nwarning: {stop}")?;
        }
        omission_notes(&checks, "`checks()`")
            .iter()
            .try_for_each(|note| write!(f, "\n{note}"))
    }
}
