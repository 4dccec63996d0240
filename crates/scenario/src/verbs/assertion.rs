//! Parses and prints assertions: `expect CONDITION`, `never CONDITION`, `expect violation ID`, `audit`.

use std::fmt;

use winnow::combinator::{alt, opt, seq};
use winnow::prelude::*;

use crate::condition_syntax::condition;
use crate::grammar::{Input, ParseResult, after, keyword, text};
use crate::names::canonical_case;
use crate::token::{optional, word_or_quoted};
use crate::{Condition, Spanned};

/// A command that can make the scenario fail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Assertion {
    /// `expect CONDITION [else ID]`: the condition must hold now.
    Expect(Condition, ElseInvariant),
    /// `never CONDITION`: the condition must not hold at any moment for the rest of the run.
    Never(Condition),
    /// `expect violation ID`: the run must violate invariant `ID`, or, for a bug id, an invariant that detects the bug.
    Violation(Spanned<String>),
    /// `audit`: all metadata and all snapshots must equal the reference model now.
    Audit,
}

pub(crate) fn assertion(input: &mut Input<'_>) -> ParseResult<Assertion> {
    let violation = after("violation", text("an invariant, or a KAFKA id"));
    alt((
        after(
            "expect",
            alt((
                violation.map(canonical_case).map(Assertion::Violation),
                seq!(Assertion::Expect(condition, else_clause)),
            )),
        ),
        after("never", condition).map(Assertion::Never),
        keyword("audit").value(Assertion::Audit),
    ))
    .parse_next(input)
}

impl fmt::Display for Assertion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Assertion::Expect(condition, invariant) => {
                write!(f, "expect {condition}{}", format_else(invariant))
            }
            Assertion::Audit => f.write_str("audit"),
            Assertion::Never(condition) => write!(f, "never {condition}"),
            Assertion::Violation(id) => write!(f, "expect violation {}", word_or_quoted(&id.value)),
        }
    }
}

/// `else ID`: the invariant to report as violated if the condition is false. `None` reports a plain assertion failure.
pub type ElseInvariant = Option<Spanned<String>>;

pub(super) fn else_clause(input: &mut Input<'_>) -> ParseResult<ElseInvariant> {
    opt(after("else", text("an invariant"))).parse_next(input)
}

pub(super) fn format_else(invariant: &ElseInvariant) -> String {
    let id = invariant.as_ref().map(|id| word_or_quoted(&id.value));
    optional("else", id)
}
