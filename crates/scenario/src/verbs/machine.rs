//! Parses and prints the commands that inject clock skew (`clock`) and disk faults (`disk`).

use std::fmt;

use disk::DiskState;
use winnow::combinator::{alt, seq};
use winnow::prelude::*;

use crate::action::{ClockChange, MachineAction};
use crate::duration;
use crate::grammar::{Input, ParseResult, after, keyword, time};
use crate::nodes::nodes;

pub(crate) fn machine(input: &mut Input<'_>) -> ParseResult<MachineAction> {
    alt((
        after("clock", seq!(MachineAction::Clock(nodes, clock_change))),
        after("disk", seq!(MachineAction::Disk(nodes, disk_state))),
    ))
    .parse_next(input)
}

/// `forward` and `back` make the clock jump. `gains` and `loses` set its drift per second, and `steady` ends the drift.
fn clock_change(input: &mut Input<'_>) -> ParseResult<ClockChange> {
    alt((
        after("forward", time).map(ClockChange::Forward),
        after("back", time).map(ClockChange::Back),
        after("gains", time).map(ClockChange::Gains),
        after("loses", time).map(ClockChange::Loses),
        keyword("steady").value(ClockChange::Steady),
    ))
    .parse_next(input)
}

fn disk_state(input: &mut Input<'_>) -> ParseResult<DiskState> {
    alt((
        keyword("full").value(DiskState::Full),
        keyword("read-only").value(DiskState::ReadOnly),
        after("slow", time).map(DiskState::Slow),
        keyword("works").value(DiskState::Healthy),
    ))
    .parse_next(input)
}

impl fmt::Display for ClockChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (word, time) = match self {
            ClockChange::Forward(by) => ("forward", by),
            ClockChange::Back(by) => ("back", by),
            ClockChange::Gains(by) => ("gains", by),
            ClockChange::Loses(by) => ("loses", by),
            ClockChange::Steady => return f.write_str("steady"),
        };
        write!(f, "{word} {}", duration::print(*time))
    }
}
