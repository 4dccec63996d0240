//! Explains the error codes, exceptions and messages of Kafka, and the causes that they correspond to.

use std::io;

use files::symptom::Symptom;
use rehearse::diagnose::Cause;
use serde::Serialize;
use terminal::Console;
use terminal::console::Tone;

/// The errors that match a query. `cause` is set if the query is the name of a cause that `diagnose` reports.
pub(super) struct Explanation {
    cause: Option<Cause>,
    errors: Vec<&'static Symptom>,
}

pub(super) fn names() -> impl Iterator<Item = &'static str> {
    Symptom::all().iter().map(|error| error.names[0])
}

/// Finds errors by name, error code, cause, or a log line that contains the name. Returns `None` if nothing matches.
pub(super) fn find(text: &str) -> Option<Explanation> {
    let code = text.strip_prefix("errorCode=").unwrap_or(text).parse().ok();
    let is_match = |error: &&Symptom| {
        text == "errors"
            || code.is_some() && error.code == code
            || error
                .names
                .iter()
                .any(|name| name.eq_ignore_ascii_case(text))
            || error.causes.contains(&text)
            || error.name_in(text).is_some()
    };
    let errors: Vec<_> = Symptom::all().iter().filter(is_match).collect();
    let cause = Cause::all().find(|cause| cause.name() == text);
    (cause.is_some() || !errors.is_empty()).then_some(Explanation { cause, errors })
}

#[derive(Serialize)]
struct ErrorDocument<'a> {
    error: &'static str,
    code: Option<i16>,
    #[serde(rename = "also")]
    aliases: &'a [&'static str],
    meaning: &'static str,
    causes: &'a [&'static str],
}

#[derive(Serialize)]
struct CauseDocument {
    name: &'static str,
    meaning: &'static str,
}

#[derive(Serialize)]
struct Document<'a> {
    cause: Option<CauseDocument>,
    errors: Vec<ErrorDocument<'a>>,
}

impl Explanation {
    pub(super) fn print(&self, console: &mut Console) -> io::Result<()> {
        if let Some(cause) = self.cause {
            let name = console.paint(Tone::Strong, cause.name());
            writeln!(console.out, "{name}: {}", cause.description())?;
        }
        for error in &self.errors {
            let code = error.code.map(|code| format!(" (error code {code})"));
            let name = console.paint(Tone::Strong, error.names[0]);
            writeln!(
                console.out,
                "{name}{}\n  {}",
                code.unwrap_or_default(),
                error.meaning
            )?;
            for (label, names) in [
                ("also logged as", &error.names[1..]),
                ("causes", error.causes),
            ] {
                if !names.is_empty() {
                    writeln!(console.out, "  {label}: {}", names.join(", "))?;
                }
            }
        }
        writeln!(
            console.out,
            "kraftsim diagnose looks for the cause in the nodes' files: see docs/upgrades.md"
        )
    }

    pub(super) fn document(&self) -> impl Serialize {
        let errors = self.errors.iter().map(|error| ErrorDocument {
            error: error.names[0],
            code: error.code,
            aliases: &error.names[1..],
            meaning: error.meaning,
            causes: error.causes,
        });
        let cause = self.cause.map(|cause| CauseDocument {
            name: cause.name(),
            meaning: cause.description(),
        });
        Document {
            cause,
            errors: errors.collect(),
        }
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
            let topic = super::super::find(Some(&format!("2026-03-01 10:00:00 ERROR {line}")));
            let Ok(super::super::Topic::Errors(explanation)) = topic else {
                panic!("{line}");
            };
            assert!(explanation.errors[0].causes.contains(&cause), "{line}");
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
                Cause::UNCLASSIFIED,
                Cause::ReplicasGone,
                Cause::UnsafeRestart
            ]
        );
    }
}
