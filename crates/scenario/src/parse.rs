//! Reads the text of a scenario. No error shows a part of a secret.

use crate::action::NodeName;
use crate::lines::check_version;
use crate::old::{is_plain_dollar, parse_command_as_written, parse_part_as_written};
use crate::parameters::{KEYWORD, Parameters, QUOTE_ADVICE};
use crate::secrets::parse_with_any_names;
use crate::token::TokenKind;
use crate::{Command, Problem, Scenario, Span, without_secrets};

/// Parses a scenario, and converts one of an [earlier version](crate::old). It stops at the first error.
pub fn parse(text: &str) -> Result<Scenario, Problem> {
    parse_with_names(text, &[])
}

/// Like [`parse`], for lines below others that have given these names to nodes.
pub fn parse_with_names(text: &str, names: &[NodeName]) -> Result<Scenario, Problem> {
    let version = check_version(text)?;
    if text.contains('$') || text.contains(KEYWORD) {
        expand(text, &checked_parameters(text, version)?)?;
    }
    let scenario = parse_part_as_written(text, names);
    let mut scenario = scenario.map_err(|problem| problem.without_secrets(text))?;
    crate::old::convert(&mut scenario);
    Ok(scenario)
}

/// Parses one command, as written on a line of a scenario.
pub fn parse_command(text: &str) -> Result<Command, Problem> {
    checked_parameters(text, None)?;
    parse_command_as_written(text, &[]).map_err(|problem| problem.without_secrets(text))
}

/// Like [`parse_command`], but takes a word for the name of a node if nothing else fits. The caller must check that `let` has given it.
pub fn parse_command_with_any_names(text: &str) -> Result<Command, Problem> {
    checked_parameters(text, None)?;
    parse_with_any_names(text).map_err(|problem| problem.without_secrets(text))
}

/// The parameters of a text in this version of the language. Every `$NAME` in it must be one of them, or surely be plain text.
pub(crate) fn checked_parameters(text: &str, version: Option<u32>) -> Result<Parameters, Problem> {
    let masked = std::cell::LazyCell::new(|| without_secrets(text));
    let is_secret = |span: &Span| {
        let dollars = |text: &str| text.get(span.clone()).map(|word| word.matches('$').count());
        dollars(&masked) < dollars(text)
    };
    // The name of an unknown parameter would be a part of the secret.
    let hide = |problem: Problem| {
        if !is_secret(&problem.span) {
            return problem;
        }
        let message = "this secret value has a `$`, which begins a parameter";
        Problem::new(problem.span, message).with_suggestion(QUOTE_ADVICE)
    };
    let parameters = Parameters::of(text).map_err(hide)?;
    for literal in parameters.literal_uses(text) {
        let is_secret = is_secret(&literal.token.span);
        let is_plain = match &literal.token.kind {
            TokenKind::Word(word) => is_plain_dollar(version, literal.line, word, is_secret),
            _ => is_secret,
        };
        if !is_plain {
            return Err(hide(literal.problem));
        }
    }
    Ok(parameters)
}

/// The text of a path file with the value of each [parameter](crate::parameters) in its place. All lines keep their numbers.
///
/// # Errors
///
/// If a parameter is unknown or unused, or stands for a secret, which its declaration and every table would show.
pub fn expand_parameters(text: &str) -> Result<String, Problem> {
    expand(text, &checked_parameters(text, None)?)
}

fn expand(text: &str, parameters: &Parameters) -> Result<String, Problem> {
    let expanded = parameters.expand(text);
    let mut start = 0;
    for (old, new) in text
        .split_inclusive('\n')
        .zip(expanded.split_inclusive('\n'))
    {
        if old != new && without_secrets(new) != new {
            let masked = without_secrets(old);
            if masked == old || masked.matches('$').count() < old.matches('$').count() {
                let message = "a parameter cannot stand for a secret, or for its name";
                return Err(
                    Problem::new(start..start + 1, message).with_suggestion(format!(
                        "write the property and its value into this line; {QUOTE_ADVICE}"
                    )),
                );
            }
        }
        start += old.len();
    }
    Ok(expanded)
}
