//! [`Policy`]: the options that decide what fails a run.

use std::collections::BTreeSet;

use invariants::known_failures::KnownFailure;
use invariants::{Invariants, Violation};
use node::ExitReason;
use records::NodeId;
use releases::Rules;
use scenario::{Scenario, VersionDefault};

use super::evidence::{ExpectedFailures, FailedLine, Origin, candidates, exit_of};

/// Decides which results fail a run. The default is the policy of `kraftsim run` for a version 3 scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Policy {
    pub exits: Exits,
    /// The exits that are permitted at any time, because the scenario expects them when it runs without added faults.
    pub(crate) permitted_exits: BTreeSet<(NodeId, ExitReason)>,
    pub accepted: AcceptedBugs,
    /// Whether a command fails if it is refused or has no effect.
    pub requires_effects: bool,
    pub added_faults: AddedFaults,
    pub transcript: Transcript,
    pub denies_warnings: bool,
}

/// Selects the process exits that fail a run. Other unexpected exits are warnings. EXIT-1 is the invariant that no process exits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Exits {
    /// The violations of EXIT-1 except the documented exits, as in scenario version 1.
    Undocumented,
    /// The violations of EXIT-1, as in scenario version 2 and in random runs.
    Violations,
    /// Every exit that no scenario line injects or expects, as in scenario version 3.
    Unexpected,
}

/// The known bugs that are tolerated. New failures, and failures from injected bugs, always fail the run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum AcceptedBugs {
    /// Tolerates known bugs only in upgrade rehearsals, and in the exits that version 1 scenarios do not report.
    #[default]
    Standard,
    All,
    /// Only these known bugs (by id) and documented findings (by name).
    Only(BTreeSet<String>),
}

/// Which commands must still take effect when a search adds faults to a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AddedFaults {
    /// The scenario runs as it is written.
    None,
    /// Admin requests must still succeed, but other commands may have no effect, as in `sweep`.
    RequestsMustSucceed,
    /// A request may also be lost or time out, as in `exhaust`. A definite refusal fails.
    MayLoseRequests,
}

/// Selects the commands whose output must equal the expected output (the `|` lines of the scenario).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Transcript {
    /// Every command is compared. A command without expected output must print nothing.
    Compared,
    /// Only the commands that have expected output are compared.
    ComparedIfPresent,
    Ignored,
}

/// What a violation or an exit means for the verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Status {
    /// An exit that fails only under a stricter value of [`Exits`].
    Warning,
    /// The scenario expects the violation.
    Expected,
    /// The policy tolerates all known causes of the violation.
    Accepted,
    Failed,
}

impl Status {
    /// The name of the status in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Status::Warning => "warning",
            Status::Expected => "expected",
            Status::Accepted => "accepted",
            Status::Failed => "failed",
        }
    }
}

impl Default for Policy {
    fn default() -> Self {
        Policy {
            exits: Exits::Unexpected,
            permitted_exits: BTreeSet::new(),
            accepted: AcceptedBugs::Only(BTreeSet::new()),
            requires_effects: true,
            added_faults: AddedFaults::None,
            transcript: Transcript::Compared,
            denies_warnings: false,
        }
    }
}

impl Policy {
    /// The policy of the scenario's version.
    pub fn of(scenario: &Scenario) -> Self {
        let exits = if scenario.has_default(VersionDefault::ExitsFail) {
            Exits::Unexpected
        } else if scenario.is_version_2_or_later() {
            Exits::Violations
        } else {
            Exits::Undocumented
        };
        Policy {
            exits,
            requires_effects: scenario.is_version_2_or_later(),
            ..Policy::default()
        }
    }

    /// The policy of `explore`. Generated commands may have no effect, and only exits that violate EXIT-1 fail the run.
    pub fn for_random_runs(accepted: AcceptedBugs) -> Self {
        Policy {
            exits: Exits::Violations,
            accepted,
            requires_effects: false,
            transcript: Transcript::Ignored,
            ..Policy::default()
        }
    }

    /// Whether a failure has known causes that are all accepted and not injected. `is_accepted_by_default` says whether
    /// [`AcceptedBugs::Standard`] covers the failure.
    pub(super) fn accepts(
        &self,
        causes: &[&str],
        injected: &[String],
        is_accepted_by_default: bool,
    ) -> bool {
        let is_injected = |cause| injected.iter().any(|id| Rules::known_bug(id) == Ok(cause));
        let is_accepted = |cause: &str| match &self.accepted {
            AcceptedBugs::Standard => is_accepted_by_default,
            AcceptedBugs::All => true,
            AcceptedBugs::Only(names) => {
                let harmful_case = KnownFailure::named(cause).and_then(|row| row.harmless_case_of);
                names.contains(cause) || harmful_case.is_some_and(|bug| names.contains(bug.id))
            }
        };
        !causes.is_empty()
            && causes
                .iter()
                .all(|cause| is_accepted(cause) && !is_injected(*cause))
    }

    /// Whether an unexpected violation or exit of this origin is a failure rather than a warning.
    pub(super) fn reports(&self, origin: Origin) -> bool {
        match origin {
            Origin::Invariant => true,
            Origin::DocumentedExit => self.exits != Exits::Undocumented,
            Origin::OtherExit => self.exits == Exits::Unexpected,
        }
    }

    /// The status of a violation before it is attributed to known bugs.
    pub(super) fn status(
        &self,
        violation: &Violation,
        origin: Origin,
        expected: &ExpectedFailures,
    ) -> Status {
        let is_reported = self.reports(origin);
        let is_expected = match exit_of(violation) {
            Some(exit) if self.exits == Exits::Unexpected || !is_reported => {
                expected.has_exit(violation) || self.permitted_exits.contains(&exit)
            }
            _ => expected.invariants.iter().any(|id| id == violation.id),
        };
        match (is_expected, is_reported) {
            (true, _) => Status::Expected,
            (false, true) => Status::Failed,
            (false, false) => Status::Warning,
        }
    }

    /// The violations so far, each with `true` if it fails the run. An exit can appear twice. Cheap enough to call after every event.
    pub(crate) fn violations<'a>(
        &'a self,
        invariants: &'a Invariants,
        expected: &'a ExpectedFailures,
    ) -> impl Iterator<Item = (&'a Violation, bool)> {
        let hashed = invariants.violations();
        let documented = invariants.all_violations().skip(hashed.len());
        candidates(hashed, documented, invariants.process_exits())
            .filter(|(_, origin)| self.reports(*origin))
            .map(|(violation, origin)| {
                (
                    violation,
                    self.status(violation, origin, expected) == Status::Failed,
                )
            })
    }

    /// Whether a scenario line that did not have its required result fails the whole run.
    pub(super) fn fails(&self, line: &FailedLine) -> bool {
        line.requirement.is_none_or(|requirement| {
            (self.requires_effects || requirement.expects_refusal)
                && match self.added_faults {
                    AddedFaults::None => true,
                    AddedFaults::RequestsMustSucceed => requirement.is_request,
                    AddedFaults::MayLoseRequests => {
                        requirement.is_request && requirement.is_outcome_known
                    }
                }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_cause_must_be_accepted_and_none_injected() {
        let (a, b) = ("MISSING-EPOCHS", "KAFKA-20839");
        let [only, all, standard] = [
            AcceptedBugs::Only([a.to_owned()].into()),
            AcceptedBugs::All,
            AcceptedBugs::Standard,
        ]
        .map(Policy::for_random_runs);
        assert!(only.accepts(&[a], &[], false) && all.accepts(&[a, b], &[], false));
        assert!(!only.accepts(&[a, b], &[], true) && !all.accepts(&[], &[], true));
        assert!(!all.accepts(&[a, b], &["20839".to_owned()], true));
        assert!(standard.accepts(&[a], &[], true) && !standard.accepts(&[a], &[], false));
    }
}
