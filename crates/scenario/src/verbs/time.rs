//! Parses and prints the commands that advance simulated time (`run`, `restart`, `upgrade`, `write`, `admin`, `make-leader`, and `roll`, a rolling
//! restart) or schedule other commands (`at`, `after`, `when`, `repeat`).

use std::fmt;

use determinism::Time;
use winnow::combinator::{alt, opt, peek, seq};
use winnow::prelude::*;

pub use super::assertion::ElseInvariant;
use super::assertion::{else_clause, format_else};
use super::client::client;
use super::process::on_release;
use crate::action::Nodes;
use crate::condition_syntax::condition;
use crate::duration;
use crate::grammar::{
    Input, ParseResult, after, flag, keyword, nested, number, refuse, release, text, time,
};
use crate::nodes::{node, nodes};
use crate::token::{optional, optional_time, word_or_quoted};
use crate::verbs::syntax::Command;
pub use crate::verbs::syntax::{Roll, Timing, WriteUntil};

/// The default limit of `make-leader`. Before 4.0, the chosen voter can lose many rounds to rivals that have voted for themselves.
pub const ELECTION_TIMEOUT: Time = Time::from_secs(120);

/// Parses a timing command, using `command` for a nested command. The caller parses the body of a `repeat`.
pub(crate) fn timing(
    input: &mut Input<'_>,
    command: fn(&mut Input<'_>) -> ParseResult<Command>,
) -> ParseResult<Timing> {
    alt((
        after("run", run),
        after("at", seq!(Timing::At(time, nested(command).map(Box::new)))),
        after(
            "after",
            seq!(Timing::After(
                after("step", number("a number")),
                nested(command).map(Box::new)
            )),
        ),
        after(
            "when",
            seq!(Timing::When(condition, nested(command).map(Box::new))),
        ),
        after("repeat", number("a number of times")).map(|times| Timing::Repeat(times, Vec::new())),
        after("restart", seq!(Timing::Restart(nodes, on_release))),
        after(
            "upgrade",
            seq!(Timing::Upgrade(nodes, after("to", release))),
        ),
        alt((
            after("roll", roll),
            after("admin", client).map(Timing::Admin),
            after("make-leader", (node, opt(after("within", time))))
                .map(|(node, within)| Timing::MakeLeader(node, within.unwrap_or(ELECTION_TIMEOUT))),
            keyword("mark-leader").value(Timing::MarkLeader),
        )),
        after("write", (text("a path"), opt(keyword("uncommitted")))).map(|(path, flag)| {
            let until = flag.map_or(WriteUntil::Committed, |_| WriteUntil::Logged);
            Timing::Write { path, until }
        }),
    ))
    .parse_next(input)
}

fn run(input: &mut Input<'_>) -> ParseResult<Timing> {
    alt((
        after("until", run_until),
        seq!(Timing::RunWhile(
            after("while", condition),
            after("for", time),
            else_clause
        )),
        time.map(Timing::RunFor),
    ))
    .parse_next(input)
}

fn run_until(input: &mut Input<'_>) -> ParseResult<Timing> {
    let condition = condition(input)?;
    let within = match condition.default_timeout() {
        Some(default) => opt(after("within", time))
            .parse_next(input)?
            .unwrap_or(default),
        None => within(input)?,
    };
    Ok(Timing::RunUntil(condition, within, else_clause(input)?))
}

fn within(input: &mut Input<'_>) -> ParseResult<Time> {
    if input.is_empty()
        && let Some(last) = input.previous_tokens().next()
    {
        let (end, hint) = (last.span.end, "add one, such as `within 10s`");
        return refuse(input, end..end, "`run until` needs a time limit", hint);
    }
    after("within", time).parse_next(input)
}

fn roll(input: &mut Input<'_>) -> ParseResult<Timing> {
    let targets = opt(nodes).parse_next(input)?.unwrap_or_else(Nodes::all);
    let is_leader_last = flag("leader-last")(input)?;
    let has_condition = peek(flag("until")).parse_next(input)?;
    let to = if input.is_empty() || has_condition {
        None
    } else {
        Some(alt((after("to", release), release)).parse_next(input)?)
    };
    Ok(Timing::Roll(Roll {
        nodes: targets,
        is_leader_last,
        release: to,
        until: opt(after("until", condition)).parse_next(input)?,
    }))
}

pub(crate) fn end(input: &mut Input<'_>) -> ParseResult<()> {
    keyword("end").void().parse_next(input)
}

impl fmt::Display for Timing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Timing::RunFor(time) => write!(f, "run {}", duration::print(*time)),
            Timing::RunUntil(condition, within, invariant) => {
                let is_default = condition.default_timeout() == Some(*within);
                let within = optional_time("within", (!is_default).then_some(*within));
                write!(f, "run until {condition}{within}{}", format_else(invariant))
            }
            Timing::RunWhile(condition, length, invariant) => {
                let length = duration::print(*length);
                let suffix = format_else(invariant);
                write!(f, "run while {condition} for {length}{suffix}")
            }
            Timing::At(time, command) => write!(f, "at {} {command}", duration::print(*time)),
            Timing::After(step, command) => write!(f, "after step {step} {command}"),
            Timing::When(condition, command) => write!(f, "when {condition} {command}"),
            Timing::Repeat(times, _) => write!(f, "repeat {times}"),
            Timing::Restart(nodes, release) => {
                write!(f, "restart {nodes}{}", optional("on", *release))
            }
            Timing::Upgrade(nodes, release) => write!(f, "upgrade {nodes} to {release}"),
            Timing::Roll(roll) => {
                write!(f, "roll {}", roll.nodes)?;
                if roll.is_leader_last {
                    f.write_str(" leader-last")?;
                }
                let until = optional("until", roll.until.as_ref());
                write!(f, "{}{until}", optional("to", roll.release))
            }
            Timing::Admin(request) => write!(f, "admin {request}"),
            Timing::MakeLeader(node, within) => {
                let within = (*within != ELECTION_TIMEOUT).then(|| duration::print(*within));
                write!(f, "make-leader {node}{}", optional("within", within))
            }
            Timing::MarkLeader => f.write_str("mark-leader"),
            Timing::Write { path, until } => {
                write!(f, "write {}", word_or_quoted(&path.value))?;
                match until {
                    WriteUntil::Committed => Ok(()),
                    WriteUntil::Logged => f.write_str(" uncommitted"),
                }
            }
        }
    }
}
