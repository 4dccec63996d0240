//! Parses and prints the commands that start, stop and pause processes, or inject faults into their disk operations.

use std::fmt;

use disk::Operation;
use releases::Release;
use winnow::combinator::{alt, opt, seq};
use winnow::prelude::*;

use crate::action::{DiskPoint, PowerLoss, ProcessAction};
use crate::duration;
use crate::grammar::{
    Input, ParseResult, after, from_table, number, ordinal, release, text, time, variant,
};
use crate::nodes::nodes;
use crate::token::{optional, optional_time, word_or_quoted};

/// The disk operations at which a fault can be injected.
pub(crate) const OPERATIONS: [(&str, Operation); 11] = [
    ("list", Operation::List),
    ("create-directory", Operation::CreateDirectory),
    ("create", Operation::Create),
    ("append", Operation::Append),
    ("sync", Operation::Sync),
    ("rename", Operation::Rename),
    ("sync-directory", Operation::SyncDirectory),
    ("truncate", Operation::Truncate),
    ("remove", Operation::Remove),
    ("read", Operation::Read),
    ("set-read-only", Operation::SetReadOnly),
];

pub(crate) fn process(input: &mut Input<'_>) -> ParseResult<ProcessAction> {
    alt((
        after("start", seq!(ProcessAction::Start(nodes, on_release))),
        after(
            "stop",
            seq!(ProcessAction::Stop(nodes, opt(after("within", time)))),
        ),
        after("crash", (nodes, opt(after("at", disk_point)))).map(|(nodes, at)| match at {
            Some(point) => ProcessAction::CrashAt(nodes, point),
            None => ProcessAction::Crash(nodes),
        }),
        after("pause", pause),
        after("resume", nodes).map(ProcessAction::Resume),
        faults,
    ))
    .parse_next(input)
}

fn pause(input: &mut Input<'_>) -> ParseResult<ProcessAction> {
    let nodes = nodes(input)?;
    let thread = opt(variant("`controller` or `loader`")).parse_next(input)?;
    let mut length = after("for", time);
    Ok(match thread {
        Some(thread) => ProcessAction::PauseThread(nodes, thread, length.parse_next(input)?),
        None => ProcessAction::Pause(nodes, opt(length).parse_next(input)?),
    })
}

/// Parses disk faults: an I/O error (`fail`), an fsync that persists nothing (`ignore`), a flipped bit in a read (`flip`),
/// and a power loss (`lose-unsynced`). `disarm` cancels the scheduled faults.
fn faults(input: &mut Input<'_>) -> ParseResult<ProcessAction> {
    // With `torn N`, part of the unsynced data survives, chosen with the seed `N`.
    let mut power_loss = seq!(PowerLoss {
        at: opt(after("at", disk_point)),
        torn: opt(after("torn", number("a whole number")))
    });
    alt((
        after(
            "fail",
            seq!(ProcessAction::FailAt(nodes, after("at", disk_point))),
        ),
        after(
            "ignore",
            seq!(ProcessAction::Ignore(nodes, after("at", disk_point))),
        ),
        after(
            "flip",
            seq!(ProcessAction::Flip {
                nodes: nodes,
                at: after("at", disk_point),
                bit: opt(after("bit", number("a number"))).map(Option::unwrap_or_default)
            }),
        ),
        after("disarm", nodes).map(ProcessAction::Disarm),
        after(
            "lose-unsynced",
            seq!(ProcessAction::LoseUnsynced(nodes, power_loss)),
        ),
    ))
    .parse_next(input)
}

pub(super) fn on_release(input: &mut Input<'_>) -> ParseResult<Option<Release>> {
    opt(after("on", release)).parse_next(input)
}

/// Parses the disk operation that triggers a fault: `sync 3 of FILE`, or `operation 3` for the third of any kind.
fn disk_point(input: &mut Input<'_>) -> ParseResult<DiskPoint> {
    let on_file = (
        from_table("a disk operation", &OPERATIONS),
        opt(ordinal),
        after("of", text("a file name")),
    )
        .map(|(operation, nth, file)| DiskPoint {
            what: Some((operation, file.value)),
            nth: nth.unwrap_or(1),
        });
    let any = after("operation", ordinal).map(|nth| DiskPoint { what: None, nth });
    alt((any, on_file)).parse_next(input)
}

impl fmt::Display for ProcessAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ProcessAction::Start(nodes, release) => {
                write!(f, "start {nodes}{}", optional("on", *release))
            }
            ProcessAction::Stop(nodes, limit) => {
                write!(f, "stop {nodes}{}", optional_time("within", *limit))
            }
            ProcessAction::Crash(nodes) => write!(f, "crash {nodes}"),
            ProcessAction::CrashAt(nodes, point) => write!(f, "crash {nodes} at {point}"),
            ProcessAction::FailAt(nodes, point) => write!(f, "fail {nodes} at {point}"),
            ProcessAction::Ignore(nodes, point) => write!(f, "ignore {nodes} at {point}"),
            ProcessAction::Flip { nodes, at, bit: 0 } => write!(f, "flip {nodes} at {at}"),
            ProcessAction::Flip { nodes, at, bit } => write!(f, "flip {nodes} at {at} bit {bit}"),
            ProcessAction::Disarm(nodes) => write!(f, "disarm {nodes}"),
            ProcessAction::LoseUnsynced(nodes, PowerLoss { at, torn }) => {
                let (at, torn) = (optional("at", at.as_ref()), optional("torn", *torn));
                write!(f, "lose-unsynced {nodes}{at}{torn}")
            }
            ProcessAction::Pause(nodes, time) => {
                write!(f, "pause {nodes}{}", optional_time("for", *time))
            }
            ProcessAction::PauseThread(nodes, thread, time) => {
                let (thread, time) = (thread.name(), duration::print(*time));
                write!(f, "pause {nodes} {thread} for {time}")
            }
            ProcessAction::Resume(nodes) => write!(f, "resume {nodes}"),
        }
    }
}

impl fmt::Display for DiskPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.what {
            Some((operation, file)) => {
                let file = word_or_quoted(file);
                write!(f, "{} {} of {file}", operation.name(), self.nth)
            }
            None => write!(f, "operation {}", self.nth),
        }
    }
}
