//! Explains the error codes, exceptions and messages of Kafka, and the causes that they correspond to.

use files::symptom::Symptom;
use output::{Block, Summary, Table};
use protocol::message::Errors;
use rehearse::diagnose::Cause;
use serde::Serialize;
use serde_json::json;

use super::parts::{Topic, combined, titled};
use super::refusals::{self, Refusal};
use crate::problems::sentence;

/// The errors that match a query. `cause` is set if the query is the name of a cause that `diagnose` reports.
pub(super) struct Explanation {
    cause: Option<Cause>,
    errors: Vec<Entry>,
    /// The known reasons for the error code, if the query has none of their messages.
    reasons: Vec<Entry>,
    /// Whether the query has a message, of which only the error code or the exception is known.
    has_unknown_message: bool,
}

/// An error in a server's log, or a refusal.
#[derive(Serialize)]
struct Entry {
    error: &'static str,
    code: Option<i16>,
    #[serde(rename = "also")]
    aliases: Vec<&'static str>,
    meaning: &'static str,
    causes: &'static [&'static str],
    advice: Option<&'static str>,
}

impl From<&Symptom> for Entry {
    fn from(symptom: &Symptom) -> Self {
        Entry {
            error: symptom.names[0],
            code: symptom.code,
            aliases: symptom.names[1..].to_vec(),
            meaning: symptom.meaning,
            causes: symptom.causes,
            advice: None,
        }
    }
}

impl From<Refusal> for Entry {
    fn from(refusal: Refusal) -> Self {
        let mut names = refusal.names();
        Entry {
            error: names.remove(0),
            code: refusal
                .code
                .filter(|_| refusal.is_general())
                .map(|code| code.0),
            aliases: names,
            meaning: refusal.meaning,
            causes: &[],
            advice: Some(refusal.advice),
        }
    }
}

/// The errors of logs, and then the error codes that only requests get.
fn general_entries() -> impl Iterator<Item = Entry> {
    let codes = refusals::all().filter(Refusal::is_general).map(Entry::from);
    Symptom::all().iter().map(Entry::from).chain(codes)
}

pub(super) fn names() -> impl Iterator<Item = &'static str> {
    general_entries().map(|entry| entry.error)
}

/// The names of the error codes, and the messages as details.
pub(super) fn overview() -> [Block; 3] {
    let (codes, others): (Vec<_>, Vec<_>) = all()
        .errors
        .into_iter()
        .partition(|entry| entry.code.is_some());
    let mut codes: Vec<&str> = codes.iter().map(|entry| entry.error).collect();
    codes.sort_unstable();
    let count = others.len();
    let others = Table::of_rows(others.iter().map(|entry| [entry.error, entry.meaning]));
    [
        Block::step(
            "messages",
            format!("{count} are known. Give the whole line, in quotes."),
        ),
        Block::step("codes", codes.join(", ")),
        Block::details("the messages", [others]),
    ]
}

pub(super) fn all() -> Explanation {
    Explanation {
        cause: None,
        errors: general_entries()
            .chain(refusals::specific().map(Entry::from))
            .collect(),
        reasons: Vec::new(),
        has_unknown_message: false,
    }
}

/// Finds errors by name, error code, cause, or a line that contains the name. Returns `None` if nothing matches.
///
/// A known message takes precedence over an error code or an exception, because Kafka uses those for unrelated causes.
pub(super) fn find(text: &str) -> Option<Explanation> {
    let is_logged = |symptom: &&Symptom| {
        let mut messages = symptom.names.iter().filter(|name| name.contains(' '));
        symptom.name_in(text).is_some() && messages.any(|message| text.contains(message))
    };
    let mut errors: Vec<Entry> = Symptom::all()
        .iter()
        .filter(is_logged)
        .map(Entry::from)
        .collect();
    let named: Vec<Entry> = general_entries()
        .filter(|entry| entry.is_named_in(text))
        .collect();
    // An exception without an error code, such as `ConfigException`, is not a refusal.
    if errors.is_empty() && named.iter().all(|entry| entry.code.is_some()) {
        errors.extend(refusals::with_message(text).map(Entry::from));
    }
    let mut reasons = Vec::new();
    let is_general = errors.is_empty();
    if is_general {
        errors = named;
        let has_code = |code: i16| errors.iter().any(|entry| entry.code == Some(code));
        let specific = refusals::specific()
            .filter(|refusal| refusal.code.is_some_and(|code| has_code(code.0)));
        reasons.extend(specific.map(Entry::from));
    }
    let cause = Cause::all().find(|cause| cause.name() == text);
    (cause.is_some() || !errors.is_empty()).then_some(Explanation {
        cause,
        errors,
        reasons,
        has_unknown_message: is_general && text.contains(": "),
    })
}

impl Entry {
    fn is_named_in(&self, text: &str) -> bool {
        let code = text.strip_prefix("errorCode=").unwrap_or(text).parse().ok();
        let words = text.split(|ch: char| !ch.is_alphanumeric() && ch != '_');
        let is_match = |name: &&str| {
            name.eq_ignore_ascii_case(text)
                || words.clone().any(|word| word == *name)
                || name.contains('.') && text.contains(name)
        };
        code.is_some() && self.code == code
            || self.causes.contains(&text)
            || self.aliases.iter().chain([&self.error]).any(is_match)
    }

    fn page(&self) -> Summary {
        let code = self.code.map(Errors);
        let label = code.map_or("meaning", Errors::name);
        let names: Vec<&str> = [&self.error]
            .into_iter()
            .chain(&self.aliases)
            .copied()
            .filter(|name| *name != label)
            .collect();
        let causes = self.causes.join(", ");
        let diagnose = "To find the cause, run `kraftsim collect` on each node, and give the archives to `kraftsim diagnose`.";
        let steps = [
            (
                "to do",
                self.advice
                    .or((!causes.is_empty()).then_some(diagnose))
                    .unwrap_or(""),
            ),
            ("causes", &causes),
            ("code", &code.map_or_default(|code| code.0.to_string())),
            ("known by", &names.join("; ")),
        ];
        let steps = steps.into_iter().filter(|(_, text)| !text.is_empty());
        titled(label, sentence(self.meaning))
            .with_all(steps.map(|(label, text)| Block::step(label, text)))
    }
}

impl Explanation {
    pub(super) fn topic(&self) -> Topic {
        let errors = self.errors.iter().map(Entry::page);
        let mut page = match self.cause {
            Some(cause) => titled(cause.name(), cause.description()).with_all(errors),
            None => combined(errors),
        };
        if self.has_unknown_message {
            let text = "kraftsim knows only the error code or the exception of this line. Its message can mean something else.";
            page.blocks.insert(0, Block::warning(text));
        }
        let reasons = self
            .reasons
            .iter()
            .map(|entry| [entry.meaning, entry.advice.unwrap_or("")]);
        let describe =
            |cause: Cause| json!({ "name": cause.name(), "meaning": cause.description() });
        Topic::new(
            page.with(Table::new(["possible reason", "to do"], reasons)),
            json!({ "cause": self.cause.map(describe), "errors": self.errors, "reasons": self.reasons }),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_found_after_the_date_of_a_log_line() {
        for (line, cause) in [
            (
                "RuntimeException: No readable meta.properties files found.",
                "not-formatted",
            ),
            (
                "Unexpected error UNKNOWN_SERVER_ERROR in VOTE response",
                "authorizer-blocks-votes",
            ),
            (
                "leaderId=5 and epoch=12 since it is not one of the voters [1, 2, 3]",
                "voter-sets-differ",
            ),
        ] {
            let topic = super::super::find(&format!("2026-03-01 10:00:00 ERROR {line}")).unwrap();
            let causes = topic.document["errors"][0]["causes"].as_array().unwrap();
            assert!(causes.contains(&cause.into()), "{line}");
        }
    }

    #[test]
    fn every_configuration_error_is_known_and_every_listed_cause_exists() {
        let names = config::preflight::Cause::NAMES;
        for name in names {
            assert!(find(name).is_some(), "{name}");
        }
        for name in Symptom::all().iter().flat_map(|error| error.causes) {
            let is_cause = Cause::all().any(|cause| cause.name() == *name);
            assert!(is_cause || names.contains(name), "{name}");
        }
    }

    #[test]
    fn every_cause_has_an_error_unless_kafka_reports_none() {
        let has_no_error = |cause: &Cause| find(cause.name()).unwrap().errors.is_empty();
        let silent_causes: Vec<_> = Cause::all().filter(has_no_error).collect();
        assert_eq!(
            silent_causes,
            [
                Cause::Unclassified,
                Cause::ReplicasGone,
                Cause::UnsafeRestart
            ]
        );
    }
}
