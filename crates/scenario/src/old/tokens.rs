//! Up to version 4, a quote at the end of a word was a part of it, as it is today in double quotes.

use crate::token::{Token, TokenKind, quoted, tokenize};

/// Converts the tokens of a line. A file without a version can be of the earliest one.
pub(crate) fn convert(tokens: &mut [Token], version: Option<u32>) {
    for token in tokens {
        if version <= Some(4) && token.has_stray_quote() {
            token.kind = TokenKind::Text(token.kind.as_written().to_owned());
        }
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
