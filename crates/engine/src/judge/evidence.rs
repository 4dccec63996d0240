//! The violations, exits and expectations of a run, before a policy is applied.

use std::collections::BTreeSet;

use determinism::Time;
use invariants::{CheckSummary, ExitJustification, StrictProperty, Violation};
use node::ExitReason;
use records::NodeId;
use scenario::{Problem, Span};

use crate::run::Effect;

/// The source of a violation. The [`Exits`](super::Exits) policy selects the sources that fail a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A check reported the violation.
    Check,
    /// An exit that EXIT-1 does not permit. It may have reported it too, or only an earlier one, or be disabled.
    Exit,
    /// An exit that Kafka makes by design.
    PermittedExit,
}

/// All violations and exits that can fail a run. An exit that EXIT-1 has reported appears again as [`Origin::Exit`].
pub(super) fn candidates(summary: &CheckSummary) -> impl Iterator<Item = (&Violation, Origin)> {
    // Skip exits that an injected disk fault justifies, and justified startup failures, which the `start` command reports.
    let other_exits = summary.process_exits.iter().filter(|exit| {
        exit.justification.is_none_or(|justification| {
            justification != ExitJustification::DiskFault && !exit.is_refused_start
        })
    });
    summary
        .violations_and_repeats()
        .map(|violation| (violation, Origin::Check))
        .chain(other_exits.map(|exit| match exit.justification {
            None => (&exit.violation, Origin::Exit),
            Some(_) => (&exit.violation, Origin::PermittedExit),
        }))
}

/// The node and the reason of an exit; `None` if the violation is not of EXIT-1.
pub(super) fn exit_of(violation: &Violation) -> Option<(NodeId, ExitReason)> {
    let exit = violation.node.zip(violation.breach.exit_reason());
    exit.filter(|_| violation.id == StrictProperty::NoExit.definition().0)
}

/// The violations and exits that the lines of a scenario expect.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ExpectedFailures {
    pub(crate) lines: Vec<ExpectedViolation>,
    exits: BTreeSet<(Time, (NodeId, ExitReason))>,
}

/// A line `expect violation`. It covers one cause and its consequences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ExpectedViolation {
    pub(crate) invariants: Vec<&'static str>,
    /// The known bug that the line names instead of an invariant.
    pub(crate) bug: Option<&'static str>,
    /// When the line was executed.
    pub(crate) at: Time,
    /// How the line fails if only other causes have violated the invariants of its bug.
    pub(crate) other_cause: Problem,
}

impl ExpectedViolation {
    /// Whether `violation` is of the line's invariant, and not an exit after the line.
    pub(super) fn may_cover(&self, violation: &Violation) -> bool {
        self.invariants.contains(&violation.id)
            && (violation.at <= self.at || exit_of(violation).is_none())
    }
}

impl ExpectedFailures {
    pub(crate) fn invariants(&self) -> impl Iterator<Item = &'static str> {
        self.lines.iter().flat_map(|line| &line.invariants).copied()
    }

    /// Whether a line covers `violation`, unless its cause turns out to be another.
    pub(crate) fn has_violation(&self, violation: &Violation) -> bool {
        self.lines.iter().any(|line| line.may_cover(violation))
    }

    /// Marks one exit as expected. Later exits of the same node are not covered.
    pub(crate) fn add_exit(&mut self, violation: &Violation) {
        self.exits
            .extend(exit_of(violation).map(|exit| (violation.at, exit)));
    }

    pub(super) fn has_exit(&self, violation: &Violation) -> bool {
        exit_of(violation).is_some_and(|exit| self.exits.contains(&(violation.at, exit)))
    }
}

/// A scenario line that did not have its required result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FailedLine {
    pub(crate) problem: Problem,
    /// The requirement that the command did not meet; `None` if the line is an assertion or a wait.
    pub(crate) requirement: Option<UnmetRequirement>,
    /// The indexes of the clauses of the line's condition that were not true; `None` if it failed in another way.
    pub(crate) unmet_clauses: Option<BTreeSet<usize>>,
}

impl FailedLine {
    /// Whether `other` is a failure of the same line that includes this one.
    pub(super) fn is_part_of(&self, other: &FailedLine) -> bool {
        self.problem.span == other.problem.span
            && self.requirement == other.requirement
            && match (&self.unmet_clauses, &other.unmet_clauses) {
                (Some(clauses), Some(others)) => clauses.is_subset(others),
                (clauses, others) => clauses == others,
            }
    }
}

/// A request that was not sent, or whose response does not say whether the change is committed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UnacknowledgedRequest {
    /// The position of the command.
    pub span: Span,
    /// When the command was executed.
    pub at: Time,
    /// Whether the request still waits for a response, and its connection is open.
    pub is_pending: bool,
}

/// A command that was rejected or had no effect, or that was expected to be rejected and was not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UnmetRequirement {
    pub(crate) expects_refusal: bool,
    pub(crate) is_request: bool, // Whether the command sends an admin request.
    pub(crate) effect: Effect,
}

impl UnmetRequirement {
    /// Whether the command is known to have succeeded or to have been refused. False after a timeout, for example.
    pub(super) fn is_outcome_known(self) -> bool {
        matches!(self.effect, Effect::Succeeded | Effect::Refused(_))
    }
}
