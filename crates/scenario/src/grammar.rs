//! Basic winnow parsers over the tokens of one line.
//!
//! When a parser fails, it records the words that it would have accepted at this position ([`FurthestFailure`]). It does
//! this even if another alternative or an optional part then continues. The error message lists the accepted words at
//! the furthest position.

use std::num::NonZeroU32;
use std::str::FromStr;

use determinism::Time;
use records::NodeId;
use releases::Release;
use strum::VariantArray;
use winnow::ModalParser;
use winnow::combinator::{alt, cut_err, preceded};
use winnow::error::{EmptyError, ErrMode};
use winnow::prelude::*;
use winnow::stream::{Stateful, Stream, TokenSlice};

use super::furthest_failure::{Expected, FurthestFailure};
use super::limits::MAX_DEPTH;
use super::names;
use super::token::{Token, TokenKind};
use crate::{Problem, Span, Spanned, duration, nearest};

/// The parser input: the tokens of one line, and the state for error messages.
pub(crate) type Input<'t> = Stateful<TokenSlice<'t, Token>, FurthestFailure>;

pub(crate) type ParseResult<T> = Result<T, ErrMode<EmptyError>>;

impl TokenKind {
    /// The word as it was written, without quotes.
    pub(crate) fn as_written(&self) -> &str {
        match self {
            TokenKind::Word(word) | TokenKind::Text(word) => word,
            TokenKind::Bar => "|",
        }
    }
}

fn peek_word<'t>(input: &Input<'t>) -> Option<(&'t str, &'t Span)> {
    let token = input.peek_token()?;
    matches!(token.kind, TokenKind::Word(_)).then(|| (token.kind.as_written(), &token.span))
}

pub(crate) fn record_expected(input: &mut Input<'_>, expected: Expected) {
    let position = input.previous_tokens().count();
    input.state.record(position, expected);
}

fn fail<T>(input: &mut Input<'_>, expected: Expected) -> ParseResult<T> {
    record_expected(input, expected);
    Err(ErrMode::Backtrack(EmptyError))
}

/// Aborts parsing with `problem`, without trying other alternatives.
pub(crate) fn abort<T>(input: &mut Input<'_>, problem: Problem) -> ParseResult<T> {
    input.state.fatal_error.get_or_insert(problem);
    Err(ErrMode::Cut(EmptyError))
}

/// Like [`abort`], for a new problem with a suggestion.
pub(crate) fn refuse<T>(
    input: &mut Input<'_>,
    span: Span,
    message: impl Into<String>,
    hint: &str,
) -> ParseResult<T> {
    abort(input, Problem::new(span, message).with_suggestion(hint))
}

/// Runs `parser` for a nested command, and enforces [`MAX_DEPTH`].
pub(crate) fn nested<'t, T>(
    mut parser: impl ModalParser<Input<'t>, T, EmptyError>,
) -> impl ModalParser<Input<'t>, T, EmptyError> {
    move |input: &mut Input<'t>| {
        if let Some(token) = input.peek_token()
            && input.state.depth >= MAX_DEPTH
        {
            return abort(input, nesting_error(token.span.clone()));
        }
        input.state.depth += 1;
        let parsed = parser.parse_next(input);
        input.state.depth -= 1;
        parsed
    }
}

pub(crate) fn nesting_error(span: Span) -> Problem {
    let message = format!("commands are nested more than {MAX_DEPTH} levels deep");
    Problem::new(span, message).with_suggestion("write the inner commands one after the other")
}

pub(crate) fn keyword<'t>(
    word: &'static str,
) -> impl ModalParser<Input<'t>, Span, EmptyError> + Copy {
    keyword_expecting(word, Expected::Word(word))
}

fn keyword_expecting<'t>(
    word: &'static str,
    expected: Expected,
) -> impl ModalParser<Input<'t>, Span, EmptyError> + Copy {
    move |input: &mut Input<'t>| match peek_word(input) {
        Some((token, span)) if token == word => {
            input.next_token();
            Ok(span.clone())
        }
        _ => fail(input, expected),
    }
}

/// Parses the keyword `word`, and then runs `parser`. Once the keyword has matched, there is no backtracking.
pub(crate) fn after<'t, T>(
    word: &'static str,
    parser: impl ModalParser<Input<'t>, T, EmptyError>,
) -> impl ModalParser<Input<'t>, T, EmptyError> {
    preceded(keyword(word), cut_err(parser))
}

/// Like [`after`], for a keyword that has a second name in Kafka. Errors may suggest that name, but do not list it.
pub(crate) fn after_either<'t, T>(
    [word, alias]: [&'static str; 2],
    parser: impl ModalParser<Input<'t>, T, EmptyError>,
) -> impl ModalParser<Input<'t>, T, EmptyError> {
    let alias = keyword_expecting(alias, Expected::Candidate(alias));
    preceded(alt((keyword(word), alias)), cut_err(parser))
}

/// Parses a word that `convert` accepts. `kind` describes it in errors.
pub(crate) fn word_of_kind<'t, T>(
    input: &mut Input<'t>,
    kind: &'static str,
    convert: impl FnOnce(&'t str) -> Option<T>,
) -> ParseResult<Spanned<T>> {
    if let Some((word, span)) = peek_word(input)
        && let Some(value) = convert(word)
    {
        input.next_token();
        return Ok(Spanned::new(value, span.clone()));
    }
    fail(input, Expected::Kind(kind))
}

/// Runs `parser`, and attaches the span of its first token to the result.
pub(crate) fn spanned<'t, T>(
    mut parser: impl ModalParser<Input<'t>, T, EmptyError>,
) -> impl ModalParser<Input<'t>, Spanned<T>, EmptyError> {
    move |input: &mut Input<'t>| {
        let span = input.peek_token().map(|token| token.span.clone());
        let value = parser.parse_next(input)?;
        Ok(Spanned::new(value, span.unwrap_or_default()))
    }
}

/// Parses a word of a fixed list. `kind` describes it in errors.
pub(crate) fn one_of<'t, T: Copy>(
    kind: &'static str,
    choices: &'static [T],
    name: impl Fn(T) -> &'static str,
) -> impl ModalParser<Input<'t>, T, EmptyError> {
    move |input: &mut Input<'t>| {
        let find = |word| choices.iter().find(|choice| name(**choice) == word);
        let token = word_of_kind(input, kind, find);
        if token.is_err() {
            for choice in choices {
                record_expected(input, Expected::Candidate(name(*choice)));
            }
        }
        token.map(|token| *token.value)
    }
}

/// Parses the name of a variant. `kind` describes it in errors.
pub(crate) fn variant<'t, T: VariantArray + Copy + Into<&'static str>>(
    kind: &'static str,
) -> impl ModalParser<Input<'t>, T, EmptyError> {
    one_of(kind, T::VARIANTS, T::into)
}

/// Parses a word of a table, and returns its value. `kind` describes it in errors.
pub(crate) fn from_table<'t, T: Copy>(
    kind: &'static str,
    table: &'static [(&'static str, T)],
) -> impl ModalParser<Input<'t>, T, EmptyError> {
    one_of(kind, table, |(name, _)| name).map(|(_, value)| value)
}

/// Parses an optional keyword, and returns whether it is there.
pub(crate) fn flag<'t>(name: &'static str) -> impl FnMut(&mut Input<'t>) -> ParseResult<bool> {
    move |input| Ok(keyword(name).parse_next(input).is_ok())
}

/// Parses a word or a quoted text that is in the list of known words. `kind` describes it in errors.
pub(crate) fn known_name<'t, I: Iterator<Item = &'static str>>(
    kind: &'static str,
    words: fn() -> I,
) -> impl ModalParser<Input<'t>, String, EmptyError> {
    move |input: &mut Input<'t>| {
        let token = text_of_kind(input, kind, |text| words().find(|word| *word == text));
        if token.is_err() {
            for word in words() {
                record_expected(input, Expected::Candidate(word));
            }
        }
        token.map(|token| token.value.to_owned())
    }
}

/// Parses the `|` between the node groups of the `split` command.
pub(crate) fn bar(input: &mut Input<'_>) -> ParseResult<()> {
    match input.peek_token().map(|token| &token.kind) {
        Some(TokenKind::Bar) => {
            input.next_token();
            Ok(())
        }
        _ => fail(input, Expected::Word("|")),
    }
}

pub(crate) fn end_of_line(input: &mut Input<'_>) -> ParseResult<()> {
    if input.is_empty() {
        Ok(())
    } else {
        fail(input, crate::furthest_failure::END_OF_LINE)
    }
}

/// Parses any word or quoted text. `kind` describes it in errors.
pub(crate) fn text<'t>(
    kind: &'static str,
) -> impl ModalParser<Input<'t>, Spanned<String>, EmptyError> {
    move |input: &mut Input<'t>| text_of_kind(input, kind, |text| Some(text.to_owned()))
}

/// Like [`text`], where every character counts as written, as in a title or in a value of `server.properties`.
pub(crate) fn verbatim<'t>(kind: &'static str) -> impl ModalParser<Input<'t>, String, EmptyError> {
    move |input: &mut Input<'t>| match peek_word(input) {
        Some((word, _)) => {
            input.next_token();
            Ok(word.to_owned())
        }
        None => Ok(text(kind).parse_next(input)?.value),
    }
}

/// Like [`word_of_kind`], but the word can be in double quotes. Other quotes are refused, because they would change a name unnoticed.
pub(crate) fn text_of_kind<'t, T>(
    input: &mut Input<'t>,
    kind: &'static str,
    convert: impl FnOnce(&'t str) -> Option<T>,
) -> ParseResult<Spanned<T>> {
    if let Some(problem) = input.peek_token().and_then(Token::foreign_quote_problem) {
        return abort(input, problem);
    }
    if let Some(Token {
        kind: TokenKind::Word(text) | TokenKind::Text(text),
        span,
    }) = input.peek_token()
        && let Some(value) = convert(text)
    {
        input.next_token();
        return Ok(Spanned::new(value, span.clone()));
    }
    fail(input, Expected::Kind(kind))
}

pub(crate) fn quoted_text(input: &mut Input<'_>) -> ParseResult<String> {
    match input.peek_token().map(|token| &token.kind) {
        Some(TokenKind::Text(text)) => {
            input.next_token();
            Ok(text.clone())
        }
        _ => fail(input, Expected::Kind("a text in quotes")),
    }
}

/// An integer type with a maximum value for error messages.
pub(crate) trait Number: FromStr {
    const MAX_VALUE: u64;
}

macro_rules! impl_number {
    ($($integer:ty),*) => {$(
        impl Number for $integer {
            const MAX_VALUE: u64 = <$integer>::MAX as u64;
        }
    )*};
}

impl_number!(u16, u32, u64, i32, i64);

impl Number for NonZeroU32 {
    const MAX_VALUE: u64 = u32::MAX_VALUE;
}

/// Parses a whole number. `kind` describes it in errors.
pub(crate) fn number<'t, N: Number>(
    kind: &'static str,
) -> impl ModalParser<Input<'t>, N, EmptyError> {
    move |input: &mut Input<'t>| {
        let token = word_of_kind(input, kind, |word| word.parse().ok());
        token
            .map(|token| token.value)
            .inspect_err(|_| record_overflow(input, N::MAX_VALUE))
    }
}

/// Parses an ordinal, counted from 1.
pub(crate) fn ordinal(input: &mut Input<'_>) -> ParseResult<u32> {
    Ok(NonZeroU32::get(
        number("a number from 1").parse_next(input)?,
    ))
}

pub(crate) fn node_number(input: &mut Input<'_>) -> ParseResult<Spanned<NodeId>> {
    let token = word_of_kind(input, "a node number", |word| {
        is_digits(word).then(|| word.parse().ok().map(NodeId))?
    });
    token.inspect_err(|_| record_overflow(input, i32::MAX_VALUE))
}

pub(crate) fn is_digits(word: &str) -> bool {
    word.bytes().all(|b| b.is_ascii_digit())
}

/// Called after a number failed to parse. If the token is all digits and nonzero, it overflowed, so `max` is recorded for the error.
fn record_overflow(input: &mut Input<'_>, max: u64) {
    if let Some((word, _)) = peek_word(input)
        && is_digits(word)
        && word.bytes().any(|b| b != b'0')
    {
        record_expected(input, Expected::AtMost(max));
    }
}

/// Parses a duration with its unit.
pub(crate) fn time(input: &mut Input<'_>) -> ParseResult<Time> {
    let word = numeric_word(input, "a time such as 300ms")?;
    let span = word.span;
    duration::parse(word.value).or_else(|problem| abort(input, Problem { span, ..problem }))
}

/// Parses a word that begins with a digit. `kind` describes it in errors.
pub(crate) fn numeric_word<'t>(
    input: &mut Input<'t>,
    kind: &'static str,
) -> ParseResult<Spanned<&'t str>> {
    let is_numeric = |word: &str| word.starts_with(|c: char| c.is_ascii_digit());
    word_of_kind(input, kind, |word| is_numeric(word).then_some(word))
}

pub(crate) fn release(input: &mut Input<'_>) -> ParseResult<Release> {
    let Spanned { value: word, span } = word_of_kind(input, "a release such as 4.4.0", Some)?;
    let parse_error = match Release::parse_jars_name(word).map_or_else(|| word.parse(), Ok) {
        Ok(release) => return Ok(release),
        Err(parse_error) => parse_error,
    };
    if let Some(error) = parse_error.rule_error() {
        return abort(input, Problem::new(span, error.to_string()));
    }
    if crate::rule_file::is_rule_file(word) {
        let message = "only a scenario file can name a rule-set file";
        let hint = "write its rules here, as in 4.4.0+both_files=LegacyFile";
        return refuse(input, span, message, hint);
    }
    let names: Vec<String> = Release::ALL.iter().map(ToString::to_string).collect();
    let problem = Problem::new(span, format!("there is no release `{word}`"));
    let closest = nearest(word, names.iter().map(String::as_str));
    let suggestion = match (parse_error.not_modelled(), closest) {
        (Some(reason), _) => format!("{reason}. There are {}", names.join(", ")),
        (None, Some(closest)) => format!("did you mean {closest}? There are {}", names.join(", ")),
        (None, None) => format!("there are {}", names.join(", ")),
    };
    abort(input, problem.with_suggestion(suggestion))
}

pub(crate) fn feature_level(input: &mut Input<'_>) -> ParseResult<(String, i16)> {
    checked_feature_level(input, |_| true)
}

/// A feature for the storage tool, which refuses an unknown one itself. Only a name that looks like a typo is an error here.
pub(crate) fn formatted_feature_level(input: &mut Input<'_>) -> ParseResult<(String, i16)> {
    checked_feature_level(input, |name| nearest(name, names::features()).is_some())
}

fn checked_feature_level(
    input: &mut Input<'_>,
    must_exist: fn(&str) -> bool,
) -> ParseResult<(String, i16)> {
    let Spanned { value, span } =
        word_of_kind(input, "a feature such as group.version=1", |word| {
            let (name, level) = word.split_once('=')?;
            (!name.is_empty()).then_some((name.to_owned(), level.parse().ok()?))
        })?;
    match names::check_feature(&value.0, &(span.start..span.start + value.0.len())) {
        Err(problem) if must_exist(&value.0) => abort(input, problem),
        _ => Ok(value),
    }
}
