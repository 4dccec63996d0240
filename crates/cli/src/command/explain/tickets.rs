//! Looks up the Kafka JIRA tickets that kraftsim cites but does not model as switchable bugs.

use releases::history::{self, HistoryEntry, Purpose};
use serde::Serialize;

const RELEASES_PAGE: &str = "docs/generated/releases.md";

#[derive(Serialize)]
pub(super) struct Ticket {
    #[serde(rename = "ticket")]
    pub(super) id: &'static str,
    pub(super) summary: &'static str,
    /// Where to read more: the id of a known bug, or a path in the repository.
    pub(super) see: &'static str,
}

pub(super) fn all() -> impl Iterator<Item = Ticket> {
    include_str!("tickets.tsv")
        .lines()
        .skip(1)
        .filter_map(|line| {
            let mut cells = line.split('\t');
            Some(Ticket {
                id: cells.next()?,
                summary: cells.next()?,
                see: cells.next()?,
            })
        })
}

/// The tickets that a change of a rule cites.
fn cited_by(entry: &'static HistoryEntry) -> impl Iterator<Item = Ticket> {
    let (summary, see) = match entry.purpose {
        Purpose::Fix(bug) => (bug.summary, bug.id),
        Purpose::Intended(reason) => (reason, RELEASES_PAGE),
        _ => ("", RELEASES_PAGE),
    };
    let words = summary
        .split([' ', '(', ')', ',', ';', '.'])
        .chain([entry.reference]);
    words
        .filter(|word| word.starts_with("KAFKA-"))
        .map(move |id| Ticket { id, summary, see })
}

/// Accepts `KAFKA-21426` in any case, and `21426`.
pub(super) fn find(name: &str) -> Option<Ticket> {
    all()
        .chain(history::entries().flat_map(cited_by))
        .find(|ticket| {
            ticket.id.eq_ignore_ascii_case(name) || ticket.id.strip_prefix("KAFKA-") == Some(name)
        })
}
