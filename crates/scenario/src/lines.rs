//! Parses text into a [`Scenario`]: lines, the bodies of `repeat`, and expected output.

use std::iter::Peekable;
use std::vec;

use itertools::Itertools;
use winnow::combinator::alt;
use winnow::prelude::*;
use winnow::stream::{Stateful, Stream, TokenSlice};

use super::command::{Command, command, outcome_prefix};
use super::document::{ExpectedOutcome, Scenario, ScenarioLine, Statement};
use super::furthest_failure::FurthestFailure;
use super::grammar::{end_of_line, nesting_error};
use super::limits::{MAX_DEPTH, MAX_LINE_BYTES, VERSION};
use super::parameters::Parameters;
use super::token::{LineTokens, Token, lines, tokenize};
use super::verbs::time::{Timing, end};
use crate::action::NodeName;
use crate::{Problem, Span, Spanned};

/// Parses the tokens of a line.
pub(crate) type ParseTokens<'a> = &'a dyn Fn(&[Token]) -> Result<ParsedLine, Problem>;

/// Passes the tokens of a line to the parser, after the changes that the version of its file needs.
pub(crate) type Adapt = fn(&mut [Token], ParseTokens<'_>) -> Result<ParsedLine, Problem>;

/// Parses the lines of a scenario. It stops at the first error.
pub(crate) fn parse_lines(
    text: &str,
    names: &[NodeName],
    adapt: Adapt,
) -> Result<Scenario, Problem> {
    let mut reader = Reader {
        lines: lines(text).collect_vec().into_iter().peekable(),
        parameters: Parameters::of(text)?,
        names: [names, &names_in(text)[..]].concat(),
        adapt,
        end: text.len(),
    };
    let lines = reader.body(&[])?;
    Ok(Scenario { lines })
}

/// Parses one command, as written on a line of a scenario.
pub(crate) fn parse_one(text: &str, names: &[NodeName], adapt: Adapt) -> Result<Command, Problem> {
    match parse_line(text, 0, &Parameters::default(), names, adapt)? {
        // Reject a `try` or `refused` prefix: it sets the statement's expected outcome (`demand`), which a `Command` cannot hold.
        ParsedLine::Statement(statement)
            if statement.expected_outcome() == ExpectedOutcome::Effect =>
        {
            Ok(statement.command.value)
        }
        _ => Err(Problem::new(0..text.len(), "there is no command here")),
    }
}

/// The names that the `let` lines of a text give. A line cannot be parsed without them, because a list of nodes has no other end.
fn names_in(text: &str) -> Vec<NodeName> {
    let mut names = Vec::new();
    for (line, _) in lines(text).filter(|(line, _)| line.contains("let")) {
        for [word, name] in tokenize(line, 0).unwrap_or_default().tokens.array_windows() {
            if word.kind.as_written() == "let" {
                names.extend(NodeName::new(name.kind.as_written()));
            }
        }
    }
    names
}

/// The text after the `|` of a line of expected output.
fn output_of(line: &str) -> Option<&str> {
    let output = line.trim_start().strip_prefix('|')?;
    Some(output.strip_prefix(' ').unwrap_or(output).trim_end())
}

pub(crate) enum ParsedLine {
    /// A blank line or a comment.
    Other(ScenarioLine),
    Output,
    End,
    Statement(Statement),
}

struct Reader<'a> {
    lines: Peekable<vec::IntoIter<(&'a str, usize)>>,
    parameters: Parameters,
    names: Vec<NodeName>,
    adapt: Adapt,
    /// The length of the text.
    end: usize,
}

impl Reader<'_> {
    /// The byte offset after the last line that was consumed.
    fn position(&mut self) -> usize {
        self.lines.peek().map_or(self.end, |(_, start)| *start)
    }
    /// Parses lines up to the end of the text, or up to the `end` of the innermost `repeat`, the last of `open_repeats`.
    fn body(&mut self, open_repeats: &[Span]) -> Result<Vec<ScenarioLine>, Problem> {
        let mut body = Vec::new();
        while let Some((line, start)) = self.lines.next() {
            let error = |message| Problem::new(start..start + line.len(), message);
            body.push(
                match parse_line(line, start, &self.parameters, &self.names, self.adapt)? {
                    ParsedLine::Other(line) => line,
                    ParsedLine::Output => {
                        return Err(error("there is no command above this output"));
                    }
                    ParsedLine::End if !open_repeats.is_empty() => return Ok(body),
                    ParsedLine::End => return Err(error("this `end` has no `repeat`")),
                    ParsedLine::Statement(statement) => {
                        ScenarioLine::Statement(self.finish(statement, open_repeats)?)
                    }
                },
            );
        }
        match open_repeats.last() {
            Some(span) => Err(Problem::new(span.clone(), "this `repeat` has no `end`")),
            None => Ok(body),
        }
    }

    /// Consumes the lines that belong to a statement: the body of a `repeat`, and the expected output (`| …`).
    fn finish(&mut self, mut statement: Statement, repeats: &[Span]) -> Result<Statement, Problem> {
        if let Command::Timing(Timing::Repeat(_, body)) = &mut statement.command.value {
            let span = statement.command.span.clone();
            if repeats.len() >= MAX_DEPTH {
                return Err(nesting_error(span));
            }
            *body = self.body(&[repeats, &[span]].concat())?;
        }
        let (start, mut last_start, mut output) = (self.position(), 0, Vec::new());
        while let Some((line, start)) = self.lines.next_if(|line| output_of(line.0).is_some()) {
            output.extend(output_of(line).map(str::to_owned));
            last_start = start;
        }
        if !repeats.is_empty() && !output.is_empty() {
            let message = "write the output of a `repeat` below its `end`";
            return Err(Problem::new(last_start..self.position(), message));
        }
        statement.expected = Spanned::new(output, start..self.position());
        Ok(statement)
    }
}

fn parse_line(
    line: &str,
    start: usize,
    parameters: &Parameters,
    names: &[NodeName],
    adapt: Adapt,
) -> Result<ParsedLine, Problem> {
    let text = line.trim_start();
    if output_of(line).is_some() {
        return Ok(ParsedLine::Output);
    }
    let length = line.len();
    if length > MAX_LINE_BYTES {
        let message =
            format!("this line has {length} bytes, and at most {MAX_LINE_BYTES} are read");
        return Err(Problem::new(start..start, message));
    }
    // A printed scenario has the values in its commands, so the declaration only says where they came from.
    if parameters.is_declared_by(text) {
        let comment = format!(" {}", text.trim_end());
        return Ok(ParsedLine::Other(ScenarioLine::Comment(comment)));
    }
    let LineTokens { tokens, comment } = tokenize(line, start)?;
    adapt(&mut parameters.substitute(tokens), &|tokens| {
        parse_tokens(tokens, comment.clone(), names)
    })
}

fn parse_tokens(
    tokens: &[Token],
    comment: Option<String>,
    names: &[NodeName],
) -> Result<ParsedLine, Problem> {
    let (Some(first), Some(last)) = (tokens.first(), tokens.last()) else {
        let comment = comment.map(ScenarioLine::Comment);
        return Ok(ParsedLine::Other(comment.unwrap_or(ScenarioLine::Blank)));
    };
    let mut input = Stateful {
        input: TokenSlice::new(tokens),
        state: FurthestFailure::with_names(names),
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
            comment,
            expected: Spanned::unspanned(Vec::new()),
            demand: Spanned::new(
                prefix.map_or(ExpectedOutcome::Effect, |(outcome, _)| outcome),
                first.span.start..start,
            ),
        })),
        Err(_) => Err(input.state.into_problem(tokens, span.end)),
    }
}

/// Returns the declared format version, and rejects a newer one or unreadable line endings. The check precedes parsing, because a newer file can have unknown commands anywhere.
pub(crate) fn check_version(text: &str) -> Result<Option<u32>, Problem> {
    // Such a file would be one line, in which the first comment hides all later commands.
    if let Some(at) = text.trim_end().find('\r').filter(|_| !text.contains('\n')) {
        let problem = Problem::new(at..at + 1, "the lines of this file end with CR alone");
        return Err(problem.with_suggestion("save it with LF or CRLF line endings"));
    }
    let mut declared = None;
    for (text, start) in lines(text) {
        let command = text.split('#').next().unwrap_or_default();
        let mut words = command.split_whitespace();
        if words.next() == Some("version")
            && let Some(version) = words.next().and_then(|word| word.parse::<u128>().ok())
        {
            if version <= u128::from(VERSION) {
                declared = declared.or(u32::try_from(version).ok());
                continue;
            }
            let message = format!(
                "this scenario has version {version}, and this kraftsim reads up to version {VERSION}"
            );
            return Err(Problem::new(start..start + text.trim_end().len(), message)
                .with_suggestion("use a newer kraftsim"));
        }
    }
    Ok(declared)
}
