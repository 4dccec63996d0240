//! Reads scenarios that were written in an earlier version of the language. No other code knows these versions.
//!
//! [`parse`](crate::parse()) converts the syntax tree of such a file, so that it keeps its run. The positions stay, so messages name the
//! user's lines. No check depends on the version. Only the expected output cannot be converted, because old lines say less than new
//! ones: [`comparable_output`] reduces both to what they have in common.

mod commands;
mod tokens;
mod transcript;

use commands::version_of;
pub use tokens::{current_keyword, with_quoted_names};
pub(crate) use tokens::{
    in_current_words, is_plain_dollar, parse_as_written, parse_command_as_written,
    parse_part_as_written,
};
pub use transcript::{comparable_line, comparable_output};

use crate::action::{Declaration, EnvironmentKind};
use crate::limits::VERSION;
use crate::{ExpectedOutcome, Problem, Scenario, ScenarioLine, Statement};

/// Marks the line that [`as_version_1`] appends.
const INFERRED: &str = " inferred from the transcript";

/// Converts a freshly parsed tree to the current language.
pub(crate) fn convert(scenario: &mut Scenario) {
    let is_inferred = |line: &ScenarioLine| {
        matches!(line, ScenarioLine::Statement(statement)
            if version_of(statement) == Some(1) && statement.comment.as_deref() == Some(INFERRED))
    };
    if let Some(at) = scenario.lines.iter().position(is_inferred) {
        scenario.lines.remove(at);
        scenario.lines.insert(0, Declaration::Version(1).into());
    }
    if let Some(version) = earlier_version(scenario) {
        commands::convert(scenario, version);
    }
}

fn version_line(scenario: &Scenario) -> Option<&Statement> {
    (scenario.statements()).find(|statement| version_of(statement).is_some())
}

/// The version in which the scenario was written; `None` if that is the current one.
pub fn earlier_version(scenario: &Scenario) -> Option<u32> {
    version_of(version_line(scenario)?).filter(|version| *version < VERSION)
}

fn is_before_5(scenario: &Scenario) -> bool {
    earlier_version(scenario).is_some_and(|version| version < 5)
}

/// Whether the scenario has no `version` line. It is then current, but version 1 did not need that line either.
pub fn lacks_version(scenario: &Scenario) -> bool {
    version_line(scenario).is_none()
}

/// A text without a `version` line, marked so that it is read as version 1. The mark comes last, so that no line moves.
pub fn as_version_1(text: &str) -> String {
    let separator = if text.ends_with('\n') { "" } else { "\n" };
    format!("{text}{separator}{}", inferred_line())
}

fn inferred_line() -> String {
    format!("version 1  #{INFERRED}\n")
}

/// The text with a `version` line above its first command, for the version in which it is read. Invalid text is returned unchanged.
pub fn with_version_line(text: &str) -> String {
    let (text, version) = match text.strip_suffix(&inferred_line()) {
        Some(written) => (written, 1),
        None => (text, VERSION),
    };
    match parse_as_written(text) {
        Ok(scenario) if lacks_version(&scenario) => {
            let marked =
                |version: u32| scenario.with_first_line(text, &format!("version {version}"));
            // A file without a version can have retired keywords, which version 5 was the last to read.
            Some(marked(version))
                .filter(|text| parse_as_written(text).is_ok())
                .unwrap_or_else(|| marked(5))
        }
        _ => text.to_owned(),
    }
}

/// Whether the conversion has put `try` before this command of a parsed scenario, because its version did not require an effect.
pub fn has_implied_try(statement: &Statement) -> bool {
    statement.expected_outcome() == ExpectedOutcome::Any && statement.demand.span.is_empty()
}

/// Whether the scenario was written for an earlier model of `lan`, so that its run can differ from its transcript.
pub fn has_earlier_lan(scenario: &Scenario) -> bool {
    is_before_5(scenario) && scenario.environment() != EnvironmentKind::Ideal
}

/// Why the transcript of such a scenario can differ.
pub const EARLIER_LAN: &str = "This file was written when `lan` had no connections, and neither a power loss nor a stop could meet a sync. \
    Its commands can have another run.";

/// What the reader of a result should know about the version of a file. `has_violation`: it has a violation that it does not expect.
pub fn notes(scenario: &Scenario, has_violation: bool) -> Vec<Problem> {
    let Some(line) = version_line(scenario) else {
        let message = format!(
            "there is no `version` line, so this is read as version {VERSION}; a file from kraftsim 0.1 keeps its run with `version 1`"
        );
        return vec![Problem::new(0..0, message)];
    };
    let is_inferred = line.command.span.is_empty();
    let inferred = "there is no `version` line, and the transcript is that of version 1; `kraftsim migrate` converts the file";
    let stricter = "a `version` line turns no check off, so an older file can fail a check that it did not have; \
        to expect such a violation, use `kraftsim migrate --expect-violations`";
    let is_old = is_before_5(scenario);
    [
        (is_old && is_inferred, inferred),
        (is_old && has_violation, stricter),
    ]
    .into_iter()
    .filter(|(applies, _)| *applies)
    .map(|(_, message)| Problem::new(line.command.span.clone(), message))
    .collect()
}
