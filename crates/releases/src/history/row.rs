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

/// A change that Kafka intended, for this reason.
pub(super) const fn change(
    rule: &'static str,
    since: Release,
    behaviour: &'static str,
    commit: Option<&'static str>,
    reference: &'static str,
    reason: &'static str,
) -> HistoryEntry {
    HistoryEntry {
        rule,
        since,
        behaviour,
        commit,
        reference,
        purpose: Purpose::Intended(reason),
    }
}

/// A change that fixes `bug`, whose id is also its reference.
pub(super) const fn fix(
    rule: &'static str,
    since: Release,
    behaviour: &'static str,
    commit: Option<&'static str>,
    bug: &'static KnownBug,
) -> HistoryEntry {
    HistoryEntry {
        rule,
        since,
        behaviour,
        commit,
        reference: bug.id,
        purpose: Purpose::Fix(bug),
    }
}

impl HistoryEntry {
    /// For a fix that came with another ticket, KIP or pull request than that of its bug.
    pub(super) const fn tracked_as(self, reference: &'static str) -> Self {
        HistoryEntry { reference, ..self }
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
