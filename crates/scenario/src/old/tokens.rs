//! Up to version 4, a quote at the end of a word was a part of it, as it is today in double quotes.

use crate::lines::{check_version, parse_lines};
use crate::token::{Token, TokenKind, quoted, tokenize};
use crate::{Problem, Scenario};

/// Parses a scenario of any version without converting its commands. A file without a version can be of the earliest one.
pub(crate) fn parse_as_written(text: &str) -> Result<Scenario, Problem> {
    match check_version(text)? {
        Some(5..) => parse_lines(text, |_| ()),
        _ => parse_lines(text, keep_stray_quotes),
    }
}

fn keep_stray_quotes(tokens: &mut [Token]) {
    for token in tokens.iter_mut().filter(|token| token.has_stray_quote()) {
        token.kind = TokenKind::Text(token.kind.as_written().to_owned());
    }
}

/// Puts such words of a command in double quotes.
pub fn with_quoted_names(command: &str) -> String {
    let mut text = command.to_owned();
    let tokens = tokenize(command, 0).map_or_default(|line| line.tokens);
    for token in tokens.into_iter().rev().filter(Token::has_stray_quote) {
        text.replace_range(token.span, &quoted(token.kind.as_written()));
    }
    text
}
