//! Parses text into a [`Scenario`]: lines, the bodies of `repeat`, and expected output.

use std::iter::Peekable;
use std::vec;

use winnow::combinator::alt;
use winnow::prelude::*;
use winnow::stream::{Stateful, Stream, TokenSlice};

use super::command::{Command, command, outcome_prefix};
use super::document::{ExpectedOutcome, Scenario, ScenarioLine, Statement};
use super::furthest_failure::FurthestFailure;
use super::grammar::{end_of_line, nesting_error};
use super::limits::{MAX_DEPTH, MAX_LINE_BYTES, VERSION};
use super::parameters::Parameters;
use super::token::tokenize;
use super::verbs::time::{Timing, end};
use crate::{Problem, Span, Spanned};

/// Parses a scenario without converting it. It stops at the first error.
pub(crate) fn parse_as_written(text: &str) -> Result<Scenario, Problem> {
    // Such a file would be one line, in which the first comment hides all later commands.
    if let Some(at) = text.trim_end().find('\r').filter(|_| !text.contains('\n')) {
        let problem = Problem::new(at..at + 1, "the lines of this file end with CR alone");
        return Err(problem.with_suggestion("save it with LF or CRLF line endings"));
    }
    check_version(text)?;
    let mut lines = source_lines(text).into_iter().peekable();
    let body = parse_body(&mut lines, &Parameters::of(text)?, &[])?;
    Ok(Scenario { lines: body.lines })
}

/// Parses one command, as written on a line of a scenario.
pub fn parse_command(text: &str) -> Result<Command, Problem> {
    let line = SourceLine {
        text,
        start: 0,
        end: text.len(),
    };
    match parse_line(&line, &Parameters::default())? {
        // Reject a `try` or `refused` prefix: it sets the statement's expected outcome (`demand`), which a `Command` cannot hold.
        ParsedLine::Statement(statement)
            if statement.expected_outcome() == ExpectedOutcome::Effect =>
        {
            Ok(statement.command.value)
        }
        _ => Err(Problem::new(0..text.len(), "there is no command here")),
    }
}

/// A line without its terminator. `start..end` is its byte range in the file, including the terminator.
#[derive(Clone)]
struct SourceLine<'a> {
    text: &'a str,
    start: usize,
    end: usize,
}

type Lines<'a> = Peekable<vec::IntoIter<SourceLine<'a>>>;

fn source_lines(text: &str) -> Vec<SourceLine<'_>> {
    let mut end = 0;
    let lines = text.split_inclusive('\n').map(|line| {
        let start = end;
        end += line.len();
        let text = line.trim_end_matches(['\n', '\r']);
        SourceLine { text, start, end }
    });
    lines.collect()
}

#[expect(clippy::large_enum_variant, reason = "most lines are statements")]
enum ParsedLine {
    Blank,
    Comment(String),
    Output(String),
    End,
    Statement(Statement),
}

/// The parsed lines of a block, and the byte offset after it.
struct Body {
    lines: Vec<ScenarioLine>,
    end: usize,
}

/// Parses lines up to the end of the text, or up to the `end` of the innermost `repeat`, the last of `open_repeats`.
fn parse_body(
    lines: &mut Lines<'_>,
    parameters: &Parameters,
    open_repeats: &[Span],
) -> Result<Body, Problem> {
    let repeat = open_repeats.last();
    let mut body = Vec::new();
    let mut end = 0;
    while let Some(line) = lines.next() {
        end = line.end;
        let error = |message| Problem::new(line.start..line.start + line.text.len(), message);
        match parse_line(&line, parameters)? {
            ParsedLine::Blank => body.push(ScenarioLine::Blank),
            ParsedLine::Comment(comment) => body.push(ScenarioLine::Comment(comment)),
            ParsedLine::Output(_) => return Err(error("there is no command above this output")),
            ParsedLine::End if repeat.is_some() => return Ok(Body { lines: body, end }),
            ParsedLine::End => return Err(error("this `end` has no `repeat`")),
            ParsedLine::Statement(statement) => {
                body.push(ScenarioLine::Statement(finish_statement(
                    statement,
                    (lines, parameters),
                    &line,
                    open_repeats,
                )?));
            }
        }
    }
    match repeat {
        Some(span) => Err(Problem::new(span.clone(), "this `repeat` has no `end`")),
        None => Ok(Body { lines: body, end }),
    }
}

/// Consumes the lines that belong to a statement: the body of a `repeat`, and the expected output.
fn finish_statement(
    mut statement: Statement,
    (lines, parameters): (&mut Lines<'_>, &Parameters),
    line: &SourceLine<'_>,
    open_repeats: &[Span],
) -> Result<Statement, Problem> {
    let mut end = line.end;
    if let Command::Timing(Timing::Repeat(_, inner)) = &mut statement.command.value {
        let span = statement.command.span.clone();
        if open_repeats.len() >= MAX_DEPTH {
            return Err(nesting_error(span));
        }
        let body = parse_body(lines, parameters, &[open_repeats, &[span]].concat())?;
        *inner = body.lines;
        end = body.end;
    }
    let (expected, last_output_span) = parse_output(lines)?;
    if !open_repeats.is_empty() && !expected.is_empty() {
        return Err(Problem::new(
            last_output_span.clone().unwrap_or_default(),
            "write the output of a `repeat` below its `end`",
        ));
    }
    let start = end;
    let end = last_output_span.map_or(start, |span| span.end);
    statement.expected = Spanned::new(expected, start..end);
    Ok(statement)
}

/// Consumes the following lines of expected output (`| …`). Returns their text, and the span of the last line if there is one.
fn parse_output(lines: &mut Lines<'_>) -> Result<(Vec<String>, Option<Span>), Problem> {
    let mut output = Vec::new();
    let mut last = None;
    while let Some(line) = lines.next_if(|line| line.text.trim_start().starts_with('|')) {
        if let ParsedLine::Output(text) = parse_line(&line, &Parameters::default())? {
            output.push(text);
        }
        last = Some(line.start..line.end);
    }
    Ok((output, last))
}

fn parse_line(line: &SourceLine<'_>, parameters: &Parameters) -> Result<ParsedLine, Problem> {
    let text = line.text.trim_start();
    if let Some(output) = text.strip_prefix('|') {
        let output = output.strip_prefix(' ').unwrap_or(output).trim_end();
        return Ok(ParsedLine::Output(output.to_owned()));
    }
    if line.text.len() > MAX_LINE_BYTES {
        let length = line.text.len();
        let message =
            format!("this line has {length} bytes, and at most {MAX_LINE_BYTES} are read");
        return Err(Problem::new(line.start..line.start, message));
    }
    // A printed scenario has the values in its commands, so the declaration only says where they came from.
    if parameters.is_declared_by(text) {
        return Ok(ParsedLine::Comment(format!(" {}", text.trim_end())));
    }
    let mut lexed = tokenize(line.text, line.start)?;
    lexed.tokens = parameters.substitute(lexed.tokens);
    let (Some(first), Some(last)) = (lexed.tokens.first(), lexed.tokens.last()) else {
        return Ok(lexed.comment.map_or(ParsedLine::Blank, ParsedLine::Comment));
    };
    let mut input = Stateful {
        input: TokenSlice::new(&lexed.tokens),
        state: FurthestFailure::default(),
    };
    let prefix = outcome_prefix(&mut input).ok().flatten();
    let start = input.peek_token().unwrap_or(last).span.start;
    let span = start..last.span.end;
    let parsed = match prefix {
        Some(_) => command.map(Some).parse_next(&mut input),
        None => alt((end.map(|()| None), command.map(Some))).parse_next(&mut input),
    };
    let parsed = parsed.and_then(|command| end_of_line(&mut input).map(|()| command));
    match parsed {
        Ok(None) => Ok(ParsedLine::End),
        Ok(Some(command)) => Ok(ParsedLine::Statement(Statement {
            command: Spanned::new(command, span),
            comment: lexed.comment,
            expected: Spanned::unspanned(Vec::new()),
            demand: Spanned::new(
                prefix.map_or(ExpectedOutcome::Effect, |(outcome, _)| outcome),
                first.span.start..start,
            ),
        })),
        Err(_) => Err(input.state.into_problem(&lexed.tokens, span.end)),
    }
}

/// Rejects a newer format version. The check precedes parsing, because a newer file can have unknown commands anywhere.
fn check_version(text: &str) -> Result<(), Problem> {
    for SourceLine { text, start, .. } in source_lines(text) {
        let command = text.split('#').next().unwrap_or_default();
        let mut words = command.split_whitespace();
        if words.next() == Some("version")
            && let Some(version) = words.next().and_then(|word| word.parse::<u128>().ok())
            && version > u128::from(VERSION)
        {
            let message = format!(
                "this scenario has version {version}, and this kraftsim reads up to version {VERSION}"
            );
            return Err(Problem::new(start..start + text.trim_end().len(), message)
                .with_suggestion("use a newer kraftsim"));
        }
    }
    Ok(())
}
