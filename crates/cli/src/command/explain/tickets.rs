//! Looks up the Kafka JIRA tickets that kraftsim cites but does not model as switchable bugs.

use serde::Serialize;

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

/// Accepts `KAFKA-21426` in any case, and `21426`.
pub(super) fn find(name: &str) -> Option<Ticket> {
    all().find(|ticket| {
        ticket.id.eq_ignore_ascii_case(name) || ticket.id.strip_prefix("KAFKA-") == Some(name)
    })
}
