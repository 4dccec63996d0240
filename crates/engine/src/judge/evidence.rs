//! The violations, exits and expectations of a run, before a policy is applied.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use invariants::{Age, CheckSummary, ExitJustification, StrictProperty, Violation};
use node::ExitReason;
use records::NodeId;
use scenario::{Problem, Span};

use crate::compat::verdicts as compat;

/// The source of a violation. The [`Exits`](super::Exits) policy selects the sources that fail a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A check reported the violation. Only `compat` interprets the value.
    Check(Age),
    /// An exit for which EXIT-1 reported no violation, because the exit is permitted or a duplicate, or EXIT-1 is disabled.
    OtherExit,
}

/// All violations and exits that can fail a run. An exit that EXIT-1 has reported appears again as [`Origin::OtherExit`].
pub(super) fn candidates(summary: &CheckSummary) -> impl Iterator<Item = (&Violation, Origin)> {
    // Skip exits that an injected disk fault justifies, and justified startup failures, which the `start` command reports.
    let other_exits = summary.process_exits.iter().filter(|exit| {
        exit.justification.is_none_or(|justification| {
            justification != ExitJustification::DiskFault && !exit.is_refused_start
        })
    });
    compat::in_released_order(summary)
        .map(|(violation, age)| (violation, Origin::Check(age)))
        .chain(other_exits.map(|exit| (&exit.violation, Origin::OtherExit)))
}

/// The node and the reason of an exit; `None` if the violation is not of EXIT-1.
pub(super) fn exit_of(violation: &Violation) -> Option<(NodeId, ExitReason)> {
    let exit = violation.node.zip(violation.breach.exit_reason());
    exit.filter(|_| violation.id == StrictProperty::NoExit.definition().0)
}

/// The violations and exits that the lines of a scenario expect.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ExpectedFailures {
    pub(crate) invariants: Vec<String>,
    /// For each of `invariants`, the time of the last line that expects it.
    expected_at: BTreeMap<&'static str, Time>,
    exits: BTreeSet<(Time, (NodeId, ExitReason))>,
}

impl ExpectedFailures {
    pub(crate) fn add_invariant(&mut self, id: &'static str, now: Time) {
        self.invariants.push(id.to_owned());
        self.expected_at.insert(id, now);
    }

    /// A line covers only what preceded it, so that it cannot hide another symptom.
    pub(super) fn has_violation(&self, violation: &Violation) -> bool {
        self.expected_at
            .get(violation.id)
            .is_some_and(|at| violation.at <= *at || compat::is_expected_at_any_time(violation))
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
    /// Whether the command is known to have succeeded or to have been refused. False after a timeout, for example.
    pub(crate) is_outcome_known: bool,
}
