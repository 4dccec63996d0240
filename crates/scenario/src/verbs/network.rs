//! Parses and prints network faults. `cut` drops all messages on a link, and `break` only closes its connections. `repair`
//! restores one link, and `heal` all. `strand` closes a message's connection, but still delivers a request late.

use std::fmt;

use itertools::Itertools;
use winnow::combinator::{alt, cut_err, empty, opt, separated, seq, terminated};
use winnow::error::EmptyError;
use winnow::prelude::*;

use crate::action::{LinkEnds, MessageFault, MessageRange, NetworkAction, NodeSelector};
use crate::grammar::{
    Input, ParseResult, after, bar, flag, is_digits, keyword, number, ordinal, time, variant,
    word_of_kind,
};
use crate::nodes::{node, nodes};
use crate::token::{optional, optional_time};
use crate::{Spanned, duration};

pub(crate) fn network(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    use NetworkAction::{Cut, CutOneWay, HealLink, HealOneWay};
    alt((
        after("cut", on_link(CutOneWay, Cut)),
        after("break", seq!(NetworkAction::Break(node, node))),
        after("isolate", nodes).map(NetworkAction::Isolate),
        after("split", separated(2.., nodes, bar)).map(NetworkAction::Split),
        after("repair", on_link(HealOneWay, HealLink)),
        keyword("heal").value(NetworkAction::Heal),
        after(
            "limit",
            seq!(NetworkAction::Limit(link, after("to", bytes_per_second))),
        ),
        after(
            "resolve",
            seq!(NetworkAction::Resolve {
                name: node,
                to: after("to", alt((keyword("nothing").value(None), node.map(Some)))),
                on: opt(after("on", nodes)),
                spares_itself: flag("except-itself")
            }),
        ),
        alt((after("loss", loss), messages)),
    ))
    .parse_next(input)
}

fn messages(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    let link_delay = seq!(NetworkAction::Delay(link, after("by", time)));
    let delayed = after("by", time).map(MessageFault::Delayed);
    let stranded = after("for", time).map(MessageFault::Stranded);
    alt((
        after("delay", alt((link_delay, message_rule(delayed)))),
        after("drop", message_rule(empty.value(MessageFault::Dropped))),
        after("strand", message_rule(stranded)),
    ))
    .parse_next(input)
}

/// Parses `A to B` for one direction, or `A B` for both.
fn on_link(
    one_way: fn(LinkEnds) -> NetworkAction,
    both_ways: fn(Spanned<NodeSelector>, Spanned<NodeSelector>) -> NetworkAction,
) -> impl Fn(&mut Input<'_>) -> ParseResult<NetworkAction> {
    move |input| match (node, flag("to"), node).parse_next(input)? {
        (from, true, to) => Ok(one_way(LinkEnds { from, to })),
        (a, false, b) => Ok(both_ways(a, b)),
    }
}

fn link(input: &mut Input<'_>) -> ParseResult<LinkEnds> {
    seq!(LinkEnds {
        from: node,
        to: after("to", node)
    })
    .parse_next(input)
}

fn loss(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    let kind = "a share below 100%, such as 2% or 0.5%";
    let rate = word_of_kind(input, kind, parts_per_million)?;
    let ends = opt((node, opt(keyword("to")), cut_err(node))).parse_next(input)?;
    Ok(NetworkAction::Loss {
        parts_per_million: rate.value,
        is_one_way: ends.as_ref().is_some_and(|(_, to, _)| to.is_some()),
        link: ends.map(|(from, _, to)| LinkEnds { from, to }),
    })
}

/// Reads a percentage with up to four decimals.
pub(crate) fn parts_per_million(word: &str) -> Option<u32> {
    let number = word.strip_suffix('%')?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
    let is_number = is_digits(whole) && is_digits(fraction) && fraction.len() <= 4;
    let parts = format!("{whole}{fraction:0<4}").parse().ok();
    parts.filter(|parts| is_number && *parts < 1_000_000)
}

pub(crate) fn percentage(parts_per_million: u64) -> String {
    let (whole, fraction) = (parts_per_million / 10_000, parts_per_million % 10_000);
    let number = format!("{whole}.{fraction:04}");
    format!("{}%", number.trim_end_matches('0').trim_end_matches('.'))
}

fn bytes_per_second(input: &mut Input<'_>) -> ParseResult<u64> {
    let unit = (keyword("bytes"), keyword("per"), keyword("second"));
    terminated(number("a number"), unit).parse_next(input)
}

/// Parses `delay`, `drop` or `strand` into `Single`, a fault on individual messages. `fault` parses the effect on them.
fn message_rule<'i>(
    mut fault: impl ModalParser<Input<'i>, MessageFault, EmptyError>,
) -> impl ModalParser<Input<'i>, NetworkAction, EmptyError> {
    seq!(NetworkAction::Single {
        kind: variant("a kind of message"),
        link: opt(link),
        fate: fault,
        which: message_range
    })
}

/// Parses `next N [after K]` (skip `K` messages, then affect `N`) or `number K` (only the `K`th). The default is all messages.
fn message_range(input: &mut Input<'_>) -> ParseResult<MessageRange> {
    let skipped = opt(after("after", number("a number"))).map(Option::unwrap_or_default);
    let next = after("next", (number("a number"), skipped));
    let single = after("number", ordinal).map(|number| (1, number - 1));
    let range = alt((next, single)).map(|(count, after)| MessageRange::Next { count, after });
    alt((range, empty.value(MessageRange::All))).parse_next(input)
}

impl fmt::Display for LinkEnds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} to {}", self.from, self.to)
    }
}

impl fmt::Display for NetworkAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NetworkAction::Cut(a, b) => write!(f, "cut {a} {b}"),
            NetworkAction::CutOneWay(link) => write!(f, "cut {link}"),
            NetworkAction::Break(a, b) => write!(f, "break {a} {b}"),
            NetworkAction::Isolate(nodes) => write!(f, "isolate {nodes}"),
            NetworkAction::Split(sides) => write!(f, "split {}", sides.iter().format(" | ")),
            NetworkAction::HealLink(a, b) => write!(f, "repair {a} {b}"),
            NetworkAction::HealOneWay(link) => write!(f, "repair {link}"),
            NetworkAction::Heal => f.write_str("heal"),
            NetworkAction::Delay(link, delay) => {
                write!(f, "delay {link} by {}", duration::print(*delay))
            }
            NetworkAction::Resolve {
                name,
                to,
                on,
                spares_itself,
            } => {
                let to = to.as_ref().map_or("nothing".into(), ToString::to_string);
                let flag = if *spares_itself { " except-itself" } else { "" };
                let on = optional("on", on.as_ref());
                write!(f, "resolve {name} to {to}{on}{flag}")
            }
            NetworkAction::Loss {
                parts_per_million,
                link,
                is_one_way,
            } => {
                write!(f, "loss {}", percentage(u64::from(*parts_per_million)))?;
                match link {
                    Some(link) if *is_one_way => write!(f, " {link}"),
                    Some(LinkEnds { from, to }) => write!(f, " {from} {to}"),
                    None => Ok(()),
                }
            }
            NetworkAction::Limit(link, bytes) => {
                write!(f, "limit {link} to {bytes} bytes per second")
            }
            NetworkAction::Single {
                fate,
                kind,
                link,
                which,
            } => {
                let (verb, delay) = match *fate {
                    MessageFault::Dropped => ("drop", String::new()),
                    MessageFault::Delayed(time) => ("delay", optional_time("by", Some(time))),
                    MessageFault::Stranded(time) => ("strand", optional_time("for", Some(time))),
                };
                let link = link.as_ref().map_or_default(|link| format!(" {link}"));
                write!(f, "{verb} {}{link}{delay}{which}", kind.name())
            }
        }
    }
}

impl fmt::Display for MessageRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MessageRange::All => Ok(()),
            MessageRange::Next { count, after: 0 } => write!(f, " next {count}"),
            MessageRange::Next { count: 1, after } => {
                write!(f, " number {}", u64::from(*after) + 1)
            }
            MessageRange::Next { count, after } => write!(f, " next {count} after {after}"),
        }
    }
}
