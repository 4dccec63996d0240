//! Backward compatibility: the API names of earlier releases, and the wording that their transcripts and run hashes contain.
//! Each alias reads `old name => current name`.

use std::fmt;

use crate::observer::{CurrentWording, JournalEntry, JournalEvent};
use crate::run::Phrase;

/// The wording of scenario version 1.
impl fmt::Display for JournalEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(node) = self.node else {
            return CurrentWording(self).fmt(f);
        };
        match &self.what {
            JournalEvent::Refused(reason) => write!(f, "node {node} does not start: {reason}"),
            JournalEvent::Ended(reason) => write!(f, "node {node} ends: {reason}"),
            JournalEvent::Renounced(epoch) => write!(
                f,
                "node {node} is no longer active, which it was in epoch {epoch}"
            ),
            JournalEvent::Truncated { from, to } => {
                write!(f, "node {node} cuts its log from offset {from} to {to}")
            }
            JournalEvent::Appended(batch) => {
                let (from, to) = (batch.base_offset(), batch.last_offset());
                write!(f, "node {node}'s log gains offsets {from} to {to}")
            }
            JournalEvent::Answered { command, outcome } => {
                write!(f, "node {node} answers `{command}`: {outcome}")
            }
            _ => CurrentWording(self).fmt(f),
        }
    }
}

impl Phrase<'_> {
    /// The wording of earlier releases, which must not change.
    pub(crate) fn frozen_text(self) -> String {
        match self {
            Self::Running => "it runs".to_owned(),
            Self::StoppedExternally(down) => format!("it did not end by itself: {down}"),
            Self::OpenRequests(0) => "everything is answered".to_owned(),
            Self::OpenRequests(count) => format!("answers that have not come: {count}"),
            Self::NoneInRole(role) => format!("nobody is {role}"),
            Self::NoLeader => "nobody leads".to_owned(),
            Self::NoLeaderForRequest => "nobody leads: there is nobody to ask".to_owned(),
            Self::NoneActive => "all processes live, and no controller is active".to_owned(),
            Self::LeaderUnknown(id) => format!("node {id} follows nobody"),
            Self::NotConverged(id) => format!("node {id} does not stand where the first one does"),
            Self::SameLogEnd(committed) => {
                format!("all stand at the same offset; the high watermark is {committed}")
            }
            Self::Voter(id) => format!("node {id} is voter"),
            Self::NonVoter(id) => format!("node {id} is no voter"),
            Self::Quiescent => "it is quiet".to_owned(),
            Self::StoppedHolding => "did not go on holding".to_owned(),
            Self::AlreadyCut => "nothing passes there already".to_owned(),
            Self::OnBothSides(id) => format!("node {id} stands on both sides of a split"),
            Self::TrueFor(_) => "it is true for each node".to_owned(),
        }
    }
}
