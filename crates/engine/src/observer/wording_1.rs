//! The wording of version 1, where it differs. It is a part of stored scenarios, and never changes.

use std::fmt;

use super::wording::Current;
use super::{JournalEntry, JournalEvent};

impl fmt::Display for JournalEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(node) = self.node else {
            return Current(self).fmt(f);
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
            _ => Current(self).fmt(f),
        }
    }
}
