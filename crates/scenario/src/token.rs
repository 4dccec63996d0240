//! Splits a line of a scenario into tokens. Each token has its position in the whole text.

use determinism::Time;
use winnow::combinator::{alt, cut_err, delimited, eof, peek, preceded, repeat, terminated};
use winnow::error::{ContextError, ErrMode};
use winnow::prelude::*;
use winnow::stream::{LocatingSlice, Stream};
use winnow::token::{any, none_of, take_until, take_while};

use crate::{Problem, Span};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Token {
    pub kind: TokenKind,
    pub span: Span,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TokenKind {
    Word(String),
    /// Text in double quotes, without the quotes.
    Text(String),
    /// `|`, which separates the node groups of the `split` command.
    Bar,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LineTokens {
    pub tokens: Vec<Token>,
    /// The text after `#`, without trailing whitespace.
    pub comment: Option<String>,
}

impl Token {
    /// Whether this begins like a [`scram_value`], but lacks its end.
    pub(crate) fn has_open_scram_quote(&self) -> bool {
        matches!(&self.kind, TokenKind::Word(word) if word.starts_with("'SCRAM-") && !word.ends_with('\''))
    }

    pub(crate) fn has_stray_quote(&self) -> bool {
        matches!(&self.kind, TokenKind::Word(word) if stray_quote(word).is_some())
    }

    /// The error for a word that is set in other quotes than straight double ones. It does not repeat the word, which may be a secret.
    pub(crate) fn foreign_quote_problem(&self) -> Option<Problem> {
        let TokenKind::Word(word) = &self.kind else {
            return None;
        };
        let (start, quote) = match stray_quote(word) {
            Some(quote) => (self.span.end - quote.len_utf8(), quote),
            None => foreign_quote(word).map(|(offset, quote)| (self.span.start + offset, quote))?,
        };
        let message = "this is not a quote in a scenario, and would be part of the text";
        let advice =
            "remove these quotes, or use straight double quotes (\") around the whole text";
        Some(Problem::new(start..start + quote.len_utf8(), message).with_suggestion(advice))
    }
}

/// The quotes of shells, Markdown, word processors and other languages.
const FOREIGN_QUOTES: &str = "'`´‘’‚‛“”„‟«»‹›′″‵‶ʹʺʻʼ❛❜❝❞「」『』〝〞〟＂＇｀";

/// The opening quote of a word such as `'a'`, `“a`, `User:'a'` or `key='a'`, with its offset. An apostrophe is none.
fn foreign_quote(word: &str) -> Option<(usize, char)> {
    let is_quote = |c: char| FOREIGN_QUOTES.contains(c);
    let (offset, quote) = word.char_indices().find(|(_, c)| is_quote(*c))?;
    let (before, after) = (&word[..offset], &word[offset + quote.len_utf8()..]);
    let encloses_part = before.ends_with([':', '=']) && after.ends_with(is_quote);
    (before.is_empty() || encloses_part).then_some((offset, quote))
}

/// The last character of a word such as `a'`, if it is a quote that none has opened.
pub(crate) fn stray_quote(word: &str) -> Option<char> {
    let last = word.chars().last()?;
    (FOREIGN_QUOTES.contains(last) && foreign_quote(word).is_none()).then_some(last)
}

/// Each line of a text without its terminator, and its position.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = (&str, usize)> {
    text.split_inclusive('\n').scan(0, |end, line| {
        *end += line.len();
        Some((line.trim_end_matches(['\n', '\r']), *end - line.len()))
    })
}

/// Splits one line into tokens. `start` is the byte offset of the line in the scenario's text.
pub(crate) fn tokenize(line: &str, start: usize) -> Result<LineTokens, Problem> {
    let mut input = LocatingSlice::new(line);
    let mut lexed = LineTokens::default();
    loop {
        input.next_slice(input.len() - input.trim_start().len());
        let token_start = start + line.len() - input.len();
        if input.is_empty() {
            return Ok(lexed);
        }
        if let Some(comment) = input.strip_prefix('#') {
            lexed.comment = Some(comment.trim_end().to_owned());
            return Ok(lexed);
        }
        let bar = '|'.value(TokenKind::Bar);
        let Ok((kind, span)) = alt((text, escaped_text, bar, scram_value, word))
            .with_span()
            .parse_next(&mut input)
        else {
            let end = start + line.trim_end().len();
            if line[token_start - start..].starts_with('$') {
                let escapes = r#"close it with " on the same line; its escapes are \n, \r, \t, \", \\ and \u{2028}"#;
                return Err(Problem::new(token_start..end, "this text cannot be read")
                    .with_suggestion(escapes));
            }
            return Err(Problem::new(token_start..end, "this text is not closed")
                .with_suggestion("close it with \" on the same line"));
        };
        lexed.tokens.push(Token {
            kind,
            span: start + span.start..start + span.end,
        });
    }
}

type Input<'a> = LocatingSlice<&'a str>;
type LexResult<T> = Result<T, ErrMode<ContextError>>;

fn text(input: &mut Input<'_>) -> LexResult<TokenKind> {
    let character = alt((preceded('\\', any), none_of(['"', '\\'])));
    delimited('"', repeat(0.., character), cut_err('"'))
        .map(TokenKind::Text)
        .parse_next(input)
}

/// Parses a string with escapes, such as `$"a\nb"`. Without the `$`, a backslash only quotes the next character: `\n` means `n`.
fn escaped_text(input: &mut Input<'_>) -> LexResult<TokenKind> {
    let digits = take_while(1..=6, |c: char| c.is_ascii_hexdigit());
    let unicode = delimited("u{", digits, '}')
        .verify_map(|digits| char::from_u32(u32::from_str_radix(digits, 16).ok()?));
    let control = alt(('n'.value('\n'), 'r'.value('\r'), 't'.value('\t')));
    let escape = alt((control, '"', '\\', unicode));
    let character = alt((preceded('\\', escape), none_of(['"', '\\'])));
    delimited("$\"", repeat(0.., character), cut_err('"'))
        .map(TokenKind::Text)
        .parse_next(input)
}

/// A value of `--add-scram` as a shell has it. Its single quotes can enclose spaces and double quotes, and stay part of the word.
fn scram_value(input: &mut Input<'_>) -> LexResult<TokenKind> {
    let end = peek(alt((eof, take_while(1, char::is_whitespace))));
    terminated(("'SCRAM-", take_until(0.., "]'"), "]'").take(), end)
        .map(|word: &str| TokenKind::Word(word.to_owned()))
        .parse_next(input)
}

fn word(input: &mut Input<'_>) -> LexResult<TokenKind> {
    take_while(1.., |c: char| !c.is_whitespace() && c != '"' && c != '|')
        .map(|word: &str| TokenKind::Word(word.to_owned()))
        .parse_next(input)
}

/// Whether a character is a line break, or an invisible character that a terminal or a browser could alter.
fn needs_escape(c: char) -> bool {
    c != '\t' && determinism::needs_escape(c)
}

/// Quotes and escapes `text`, so that [`tokenize`] parses it back unchanged.
pub(crate) fn quoted(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + 2);
    if text.contains(needs_escape) {
        out.push('$');
    }
    out.push('"');
    for c in text.chars() {
        if matches!(c, '"' | '\\') || needs_escape(c) {
            out.extend(c.escape_default());
        } else {
            out.push(c);
        }
    }
    out.push('"');
    out
}

/// The words and texts of a line, without their quotes and without its comment. `None` if a text is not closed.
pub fn unquoted(line: &str) -> Option<String> {
    let tokens = tokenize(line, 0).ok()?.tokens;
    let words: Vec<&str> = tokens.iter().map(|token| token.kind.as_written()).collect();
    Some(words.join(" "))
}

/// Formats an optional argument as ` KEYWORD VALUE`. Returns an empty string if `value` is `None`.
pub(crate) fn optional(keyword: &str, value: Option<impl std::fmt::Display>) -> String {
    value.map_or_default(|value| format!(" {keyword} {value}"))
}

/// Like [`optional`], for a time.
pub(crate) fn optional_time(keyword: &str, time: Option<Time>) -> String {
    optional(keyword, time.map(Time::format_with_unit))
}

pub(crate) fn word_or_quoted(text: &str) -> String {
    let bare = !text.is_empty()
        && !text.starts_with('#')
        && foreign_quote(text).is_none()
        && stray_quote(text).is_none()
        && !text
            .chars()
            .any(|c| c.is_whitespace() || matches!(c, '"' | '|' | '$') || needs_escape(c));
    if bare { text.to_owned() } else { quoted(text) }
}

#[cfg(test)]
mod tests {
    use super::{TokenKind, tokenize};

    fn words(line: &str) -> Vec<String> {
        let lexed = tokenize(line, 0).expect(line);
        lexed
            .tokens
            .iter()
            .map(|token| match &token.kind {
                TokenKind::Word(word) => word.clone(),
                TokenKind::Text(text) => format!("“{text}”"),
                TokenKind::Bar => "BAR".to_owned(),
            })
            .collect()
    }

    #[test]
    fn tokenizes_words_strings_bars_and_comments() {
        assert_eq!(words(" cut 1\t2  # why"), ["cut", "1", "2"]);
        assert_eq!(
            words(r#"title "a \"b\" # c" x#y"#),
            ["title", "“a \"b\" # c”", "x#y"]
        );
        assert_eq!(words("split 1|2 3"), ["split", "1", "BAR", "2", "3"]);
        assert_eq!(
            tokenize("x # y ", 0).unwrap().comment.as_deref(),
            Some(" y")
        );
    }

    #[test]
    fn the_error_for_an_unterminated_string_has_its_span() {
        let problem = tokenize(r#"title "a"#, 100).unwrap_err();
        assert_eq!(problem.span, 106..108);
    }
}
