//! An entry of the history, and the constructors with which the tables are written.

use std::fmt;

use crate::{KnownBug, Release};

/// One change of a rule in Kafka's history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HistoryEntry {
    /// The rule as `component.field`. `admin` and `client` stand for [`AdminRules`](crate::admin::AdminRules) and
    /// [`ClientFormats`](crate::ClientFormats).
    pub rule: &'static str,
    /// The oldest simulated release with the change.
    pub since: Release,
    pub behaviour: &'static str,
    /// The abbreviated hash in Kafka's repository; `None` for a draft, and for a change whose commit was not found.
    pub commit: Option<&'static str>,
    /// The commit's ticket, KIP or pull request.
    pub reference: &'static str,
    pub purpose: Purpose,
}

/// Why Kafka changed a rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Purpose {
    /// The old behaviour was no defect. The text gives the reason for the change.
    Intended(&'static str),
    /// The old behaviour is this bug.
    Fix(&'static KnownBug),
}

/// An entry without its purpose.
pub(super) struct Unclassified(HistoryEntry);

pub(super) const fn change(
    rule: &'static str,
    since: Release,
    behaviour: &'static str,
    commit: Option<&'static str>,
    reference: &'static str,
) -> Unclassified {
    Unclassified(HistoryEntry {
        rule,
        since,
        behaviour,
        commit,
        reference,
        purpose: Purpose::Intended(""),
    })
}

impl Unclassified {
    pub(super) const fn because(self, reason: &'static str) -> HistoryEntry {
        HistoryEntry {
            purpose: Purpose::Intended(reason),
            ..self.0
        }
    }

    pub(super) const fn fixes(self, bug: &'static KnownBug) -> HistoryEntry {
        HistoryEntry {
            purpose: Purpose::Fix(bug),
            ..self.0
        }
    }
}

impl fmt::Display for HistoryEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} since {} ({}",
            self.behaviour, self.since, self.reference
        )?;
        if let Some(commit) = self.commit {
            write!(f, ", commit {commit}")?;
        }
        match self.purpose {
            Purpose::Intended(reason) => write!(f, "): intended. {reason}"),
            Purpose::Fix(bug) => write!(f, "): fixes {bug}."),
        }
    }
}
