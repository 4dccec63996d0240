//! [`Policy`]: the options that decide what fails a run.

use std::collections::BTreeSet;

use invariants::known_failures::KnownFailure;
use invariants::{Invariants, Violation};
use node::ExitReason;
use records::NodeId;
use releases::{BugProperty, KnownBug, Rules};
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
    /// Tolerates known bugs only in upgrade rehearsals, and in the violations that run hashes omit.
    #[default]
    Standard,
    All,
    /// Only these known bugs (by id) and documented findings (by name). Unless the set is empty, also the known causes of the violations
    /// that kraftsim 0.1.3 could not find.
    Only(BTreeSet<String>),
    /// Like [`Self::Only`], but without any cause that the set does not name.
    Exactly(BTreeSet<String>),
}

/// How long a kind of violation has been reported, which decides whether it is accepted by default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Novelty {
    Hashed,
    /// An exit, or another violation that the run's hash omits.
    Unhashed,
    /// A violation that kraftsim 0.1.3 could not find.
    NewCheck,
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

    /// Whether a failure has known causes that are all accepted and not injected.
    pub(super) fn accepts(&self, causes: &[&str], injected: &[String], novelty: Novelty) -> bool {
        let is_injected = |cause| injected.iter().any(|id| Rules::known_bug(id) == Ok(cause));
        let is_accepted = |cause: &str| match &self.accepted {
            AcceptedBugs::Standard => novelty != Novelty::Hashed,
            AcceptedBugs::All => true,
            AcceptedBugs::Only(names) | AcceptedBugs::Exactly(names) => {
                let general_bug = KnownFailure::named(cause).and_then(|row| row.case_of);
                let is_former_rule =
                    KnownBug::named(cause).is_ok_and(|bug| bug.has(BugProperty::FormerRule));
                // A list that was written for kraftsim 0.1.3 could not name what that release overlooked.
                let was_overlooked =
                    novelty == Novelty::NewCheck || novelty == Novelty::Unhashed && is_former_rule;
                names.contains(cause)
                    || general_bug.is_some_and(|bug| names.contains(bug.id))
                    || was_overlooked
                        && matches!(&self.accepted, AcceptedBugs::Only(names) if !names.is_empty())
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
            _ => expected.has_violation(violation),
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
    use super::Novelty::{Hashed, NewCheck, Unhashed};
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
        assert!(only.accepts(&[a], &[], Hashed) && all.accepts(&[a, b], &[], Hashed));
        assert!(!only.accepts(&[a, b], &[], Unhashed) && !all.accepts(&[], &[], Unhashed));
        assert!(!all.accepts(&[a, b], &["20839".to_owned()], Unhashed));
        assert!(standard.accepts(&[a], &[], Unhashed) && !standard.accepts(&[a], &[], Hashed));
    }

    #[test]
    fn a_list_accepts_what_was_overlooked_unless_it_is_empty_or_the_bug_is_injected() {
        let only = |names: &[&str]| {
            Policy::for_random_runs(AcceptedBugs::Only(
                names.iter().map(|name| (*name).to_owned()).collect(),
            ))
        };
        let (list, bug) = (only(&["MISSING-EPOCHS"]), "KAFKA-18106");
        assert!(list.accepts(&[bug], &[], NewCheck) && !list.accepts(&[bug], &[], Hashed));
        assert!(
            !list.accepts(&[bug], &[bug.to_owned()], NewCheck) && !list.accepts(&[], &[], NewCheck)
        );
        assert!(!only(&[]).accepts(&[bug], &[], NewCheck));
    }
}
