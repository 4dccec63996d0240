//! Looks up the Kafka JIRA tickets that kraftsim cites but does not model as switchable bugs.

use output::Block;
use releases::history::{self, HistoryEntry, Purpose};
use serde_json::json;

use super::parts::{Topic, titled};

const RELEASES_PAGE: &str = "docs/generated/releases.md";

pub(super) struct Ticket {
    pub(super) id: &'static str,
    summary: &'static str,
    /// Where to read more: the id of a known bug, or a path in the repository.
    see: &'static str,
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
pub(super) fn find(name: &str) -> Option<Topic> {
    let Ticket { id, summary, see } =
        all()
            .chain(history::entries().flat_map(cited_by))
            .find(|ticket| {
                ticket.id.eq_ignore_ascii_case(name)
                    || ticket.id.strip_prefix("KAFKA-") == Some(name)
            })?;
    let kind = "a ticket of Kafka that --with and --without cannot switch";
    Some(Topic::new(
        titled(id, summary).with_all([Block::step("see", see), Block::step("kind", kind)]),
        json!({ "ticket": id, "summary": summary, "see": see }),
    ))
}
