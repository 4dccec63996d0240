//! The words of earlier versions. Up to version 5, some keywords had a second name. Up to version 4, a quote at the end of a word was a
//! part of it, as it is today in double quotes.

use crate::action::NodeName;
use crate::lines::{ParseTokens, ParsedLine, check_version, parse_lines, parse_one};
use crate::token::{Token, TokenKind, quoted, stray_quote, tokenize};
use crate::{Command, Problem, Scenario};

/// Each retired keyword, and today's.
const RETIRED: [(&str, &str); 9] = [
    ("answered", "requests-completed"),
    ("in-step", "converged"),
    ("kill", "crash"),
    ("meet-bug", "inject-error"),
    ("mend", "repair"),
    ("moved-on", "advanced"),
    ("partition", "split"),
    ("quiet", "quiescent"),
    ("working", "ready"),
];

/// Parses a scenario of any version without converting its commands. A file without a version can be of the earliest one.
pub(crate) fn parse_as_written(text: &str) -> Result<Scenario, Problem> {
    parse_part_as_written(text, &[])
}

/// Like [`parse_as_written`], for lines below others that have given these names to nodes.
pub(crate) fn parse_part_as_written(text: &str, names: &[NodeName]) -> Result<Scenario, Problem> {
    match check_version(text)? {
        Some(6..) => parse_lines(text, names, suggest_current_keyword),
        Some(5) => parse_lines(text, names, rename_keywords),
        _ => parse_lines(text, names, |tokens, parse| {
            for token in tokens.iter_mut().filter(|token| token.has_stray_quote()) {
                token.kind = TokenKind::Text(token.kind.as_written().to_owned());
            }
            rename_keywords(tokens, parse)
        }),
    }
}

/// Parses a command that comes without a file, and so without a version.
pub(crate) fn parse_command_as_written(text: &str, names: &[NodeName]) -> Result<Command, Problem> {
    parse_one(text, names, rename_keywords)
}

/// Today's keyword for a retired one; `None` for any other word.
pub fn current_keyword(word: &str) -> Option<&'static str> {
    let mut names = RETIRED.iter();
    names.find_map(|(old, new)| (*old == word).then_some(*new))
}

/// Renames the retired keyword at which the parser has stopped, if that lets it go on. A topic can have the same name.
fn rename_one(
    tokens: &mut [Token],
    problem: &Problem,
    parse: ParseTokens<'_>,
) -> Option<(&'static str, Result<ParsedLine, Problem>)> {
    let at = tokens.iter().position(|token| token.span == problem.span)?;
    let is_roll = tokens.iter().any(|token| token.kind.as_written() == "roll");
    let new = match &tokens[at].kind {
        TokenKind::Word(word) if word == "on" && is_roll => "to",
        TokenKind::Word(word) => current_keyword(word)?,
        _ => return None,
    };
    tokens[at].kind = TokenKind::Word(new.to_owned());
    let result = parse(tokens);
    let is_stuck = matches!(&result, Err(next) if next.span == problem.span);
    (!is_stuck).then_some((new, result))
}

fn rename_keywords(tokens: &mut [Token], parse: ParseTokens<'_>) -> Result<ParsedLine, Problem> {
    let mut result = parse(tokens);
    while let Err(problem) = &result
        && let Some((_, next)) = rename_one(tokens, problem, parse)
    {
        result = next;
    }
    result
}

fn suggest_current_keyword(
    tokens: &mut [Token],
    parse: ParseTokens<'_>,
) -> Result<ParsedLine, Problem> {
    parse(tokens).map_err(|problem| match rename_one(tokens, &problem, parse) {
        Some((new, _)) => problem.with_suggestion(format!("did you mean `{new}`?")),
        None => problem,
    })
}

/// Whether a word that an earlier version has read and printed as it is goes in double quotes today.
pub(super) fn needs_quotes(word: &str) -> bool {
    stray_quote(word).is_some() || word.contains('$')
}

/// Whether the `$name` in a word of a file without parameters is plain text. Parameters came with version 5, which read every such
/// word as text. That is surely meant only in a secret, or within a value such as the Java class `a.Outer$Inner`.
pub(crate) fn is_plain_dollar(
    version: Option<u32>,
    line: &str,
    word: &str,
    is_secret: bool,
) -> bool {
    let is_setting = matches!(
        line.split_whitespace().find(|word| *word != "try"),
        Some("set")
    );
    let is_within = |(at, _): (usize, &str)| {
        word[..at].ends_with(char::is_alphanumeric) && !word[at..].starts_with("${")
    };
    match version {
        Some(6..) => false,
        Some(..=4) => true,
        _ => {
            is_secret
                || (is_setting || word.contains('.')) && word.match_indices('$').all(is_within)
        }
    }
}

/// The `text` of a command in today's words; `None` if it needs no change. `command` is what it was parsed as.
pub(crate) fn in_current_words(text: &str, command: &Command) -> Option<String> {
    let tokens = tokenize(text, 0).ok()?.tokens;
    let printed = command.to_string();
    let count = |line: &str, word| line.split_whitespace().filter(|own| *own == word).count();
    let mut new = text.to_owned();
    for token in tokens.iter().rev() {
        let TokenKind::Word(word) = &token.kind else {
            continue;
        };
        let keyword = match word.as_str() {
            "on" if printed.starts_with("roll ") => Some("to"),
            word => current_keyword(word),
        };
        // The words are replaced in place, so that the parameters stay.
        if needs_quotes(word) && printed.contains(&quoted(word)) {
            new.replace_range(token.span.clone(), &quoted(word));
        } else if let Some(keyword) = keyword {
            match count(&printed, word) {
                0 => new.replace_range(token.span.clone(), keyword),
                // The word is also a name in this line.
                names if names < count(text, word) => return Some(printed),
                _ => {}
            }
        }
    }
    (new != text).then_some(new)
}

/// Puts the words of a command that end in a quote in double quotes.
pub fn with_quoted_names(command: &str) -> String {
    let mut text = command.to_owned();
    let tokens = tokenize(command, 0).map_or_default(|line| line.tokens);
    for token in tokens.into_iter().rev().filter(Token::has_stray_quote) {
        text.replace_range(token.span, &quoted(token.kind.as_written()));
    }
    text
}
