//! The refusals of the controller, of raft, of the storage tool and of a starting node, with what to do about each.

use protocol::api_error::ErrorCode;
use protocol::message::Errors;

/// A row of `refusals.tsv`.
pub(super) struct Refusal {
    /// The error code with which a request usually gets it; `None` if there is none, or no usual one.
    pub(super) code: Option<Errors>,
    /// Parts of the model's and of Kafka's messages, separated by `|`, with `…` for any text.
    /// Empty in the row that describes an error code in general.
    messages: &'static str,
    pub(super) meaning: &'static str,
    pub(super) advice: &'static str,
}

pub(super) fn all() -> impl Iterator<Item = Refusal> {
    let rows = include_str!("refusals.tsv").lines().skip(1);
    rows.filter_map(|row| {
        let mut cells = row.split('\t');
        Some(Refusal {
            code: Errors::from_name(cells.next()?),
            messages: cells.next()?,
            meaning: cells.next()?,
            advice: cells.next()?,
        })
    })
}

/// The refusals that have messages of their own.
pub(super) fn specific() -> impl Iterator<Item = Refusal> {
    all().filter(|refusal| !refusal.is_general())
}

/// The first refusal of which `text` contains a message. A general message often introduces a specific one, so its row comes later.
pub(super) fn with_message(text: &str) -> Option<Refusal> {
    let text = text.to_lowercase();
    let occurs = |message: &str| {
        let message = message.to_lowercase();
        let after = |rest, part| Some(str::split_once(rest, part)?.1);
        message.split('…').try_fold(text.as_str(), after).is_some()
    };
    all().find(|refusal| refusal.messages().any(occurs))
}

impl Refusal {
    pub(super) fn is_general(&self) -> bool {
        self.messages.is_empty()
    }

    fn messages(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.messages
            .split('|')
            .filter(|message| !message.is_empty())
    }

    /// The texts by which it is known: its messages, or else the name and the exception of its code.
    pub(super) fn names(&self) -> Vec<&'static str> {
        let Some(code) = self.code.filter(|_| self.is_general()) else {
            return self.messages().collect();
        };
        let known = ErrorCode::ALL.iter().filter(|known| known.code() == code.0);
        std::iter::once(code.name())
            .chain(known.map(|known| known.exception()))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_row_is_complete_and_can_be_found() {
        let rows: Vec<&str> = include_str!("refusals.tsv").lines().skip(1).collect();
        assert_eq!(all().count(), rows.len());
        for (refusal, row) in all().zip(rows) {
            assert!(refusal.code.is_some() || row.starts_with("-\t"), "{row}");
            for message in refusal.messages() {
                assert_eq!(with_message(message).unwrap().messages, refusal.messages);
            }
        }
    }
}
