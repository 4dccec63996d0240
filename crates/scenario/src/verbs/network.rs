//! Parses and prints network faults. `cut` drops all messages on a link, and `break` only closes its connections. `repair` (alias
//! `mend`) restores one link, and `heal` all. `strand` closes a message's connection, but still delivers a request late.

use std::fmt;

use winnow::combinator::{alt, cut_err, opt, separated, terminated};
use winnow::prelude::*;

use crate::action::{LinkEnds, MessageFault, MessageKind, MessageRange, NetworkAction};
use crate::duration;
use crate::grammar::{
    Input, ParseResult, after, after_either, bar, is_digits, keyword, number, one_of, ordinal,
    time, word_of_kind,
};
use crate::nodes::{node, nodes};

pub const MESSAGE_KINDS: [(&str, MessageKind); 22] = [
    ("vote-request", MessageKind::VoteRequest),
    ("vote-response", MessageKind::VoteResponse),
    (
        "begin-quorum-epoch-request",
        MessageKind::BeginQuorumEpochRequest,
    ),
    (
        "begin-quorum-epoch-response",
        MessageKind::BeginQuorumEpochResponse,
    ),
    (
        "end-quorum-epoch-request",
        MessageKind::EndQuorumEpochRequest,
    ),
    (
        "end-quorum-epoch-response",
        MessageKind::EndQuorumEpochResponse,
    ),
    ("fetch-request", MessageKind::FetchRequest),
    ("fetch-response", MessageKind::FetchResponse),
    ("data-fetch-response", MessageKind::DataFetchResponse),
    ("fetch-snapshot-request", MessageKind::FetchSnapshotRequest),
    (
        "fetch-snapshot-response",
        MessageKind::FetchSnapshotResponse,
    ),
    ("api-versions-request", MessageKind::ApiVersionsRequest),
    ("api-versions-response", MessageKind::ApiVersionsResponse),
    ("add-raft-voter-request", MessageKind::AddRaftVoterRequest),
    ("add-raft-voter-response", MessageKind::AddRaftVoterResponse),
    (
        "remove-raft-voter-request",
        MessageKind::RemoveRaftVoterRequest,
    ),
    (
        "remove-raft-voter-response",
        MessageKind::RemoveRaftVoterResponse,
    ),
    (
        "update-raft-voter-request",
        MessageKind::UpdateRaftVoterRequest,
    ),
    (
        "update-raft-voter-response",
        MessageKind::UpdateRaftVoterResponse,
    ),
    (
        "controller-registration-request",
        MessageKind::ControllerRegistrationRequest,
    ),
    (
        "controller-registration-response",
        MessageKind::ControllerRegistrationResponse,
    ),
    ("any", MessageKind::Any),
];

pub(crate) fn network(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    alt((links, messages)).parse_next(input)
}

fn links(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    alt((
        after("cut", cut),
        after("break", (node, node)).map(|(a, b)| NetworkAction::Break(a, b)),
        after("isolate", nodes).map(NetworkAction::Isolate),
        after_either(["split", "partition"], separated(2.., nodes, bar)).map(NetworkAction::Split),
        after_either(["repair", "mend"], repair),
        keyword("heal").value(NetworkAction::Heal),
        after("limit", (link, after("to", bytes_per_second)))
            .map(|(link, bytes)| NetworkAction::Limit(link, bytes)),
        after("resolve", resolve),
        after("loss", loss),
    ))
    .parse_next(input)
}

fn messages(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    alt((
        after("delay", alt((link_delay, message_rule(delay_argument)))),
        after("drop", message_rule(|_| Ok(MessageFault::Dropped))),
        after("strand", message_rule(strand_argument)),
    ))
    .parse_next(input)
}

fn cut(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    (node, opt(keyword("to")), node)
        .map(|(from, one_way, to)| match one_way {
            Some(_) => NetworkAction::CutOneWay(LinkEnds { from, to }),
            None => NetworkAction::Cut(from, to),
        })
        .parse_next(input)
}

fn repair(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    (node, opt(keyword("to")), node)
        .map(|(from, one_way, to)| match one_way {
            Some(_) => NetworkAction::MendOneWay(LinkEnds { from, to }),
            None => NetworkAction::Mend(from, to),
        })
        .parse_next(input)
}

fn link(input: &mut Input<'_>) -> ParseResult<LinkEnds> {
    (node, after("to", node))
        .map(|(from, to)| LinkEnds { from, to })
        .parse_next(input)
}

fn loss(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    let rate = word_of_kind(
        input,
        "a share below 100%, such as 2% or 0.5%",
        parts_per_million,
    )?;
    let ends = opt((node, opt(keyword("to")), cut_err(node))).parse_next(input)?;
    Ok(NetworkAction::Loss {
        parts_per_million: rate.value,
        is_one_way: ends.as_ref().is_some_and(|(_, to, _)| to.is_some()),
        link: ends.map(|(from, _, to)| LinkEnds { from, to }),
    })
}

/// Reads a percentage with up to four decimals.
fn parts_per_million(word: &str) -> Option<u32> {
    let number = word.strip_suffix('%')?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, "0"));
    let is_number = is_digits(whole) && is_digits(fraction) && fraction.len() <= 4;
    let parts = format!("{whole}{fraction:0<4}").parse().ok();
    parts.filter(|parts| is_number && *parts < 1_000_000)
}

fn link_delay(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    (link, after("by", time))
        .map(|(link, delay)| NetworkAction::Delay(link, delay))
        .parse_next(input)
}

fn bytes_per_second(input: &mut Input<'_>) -> ParseResult<u64> {
    let unit = (keyword("bytes"), keyword("per"), keyword("second"));
    terminated(number("a number"), unit).parse_next(input)
}

fn delay_argument(input: &mut Input<'_>) -> ParseResult<MessageFault> {
    let delay = after("by", time);
    delay.map(MessageFault::Delayed).parse_next(input)
}

fn strand_argument(input: &mut Input<'_>) -> ParseResult<MessageFault> {
    let delay = after("for", time);
    delay.map(MessageFault::Stranded).parse_next(input)
}

/// Parses `delay`, `drop` or `strand` into `Single`, a fault on individual messages. `fault` parses the effect on them.
fn message_rule<'i>(
    mut fault: impl FnMut(&mut Input<'i>) -> ParseResult<MessageFault>,
) -> impl FnMut(&mut Input<'i>) -> ParseResult<NetworkAction> {
    move |input| {
        Ok(NetworkAction::Single {
            kind: one_of("a kind of message", &MESSAGE_KINDS).parse_next(input)?,
            link: opt(link).parse_next(input)?,
            fate: fault(input)?,
            which: message_range(input)?,
        })
    }
}

/// Parses a DNS override: `name` is the node whose host name changes, and `on` the nodes that see the change.
fn resolve(input: &mut Input<'_>) -> ParseResult<NetworkAction> {
    let target = alt((keyword("nothing").value(None), node.map(Some)));
    (
        node,
        after("to", target),
        opt(after("on", nodes)),
        opt(keyword("except-itself")),
    )
        .map(|(name, to, on, flag)| NetworkAction::Resolve {
            name,
            to,
            on,
            spares_itself: flag.is_some(),
        })
        .parse_next(input)
}

/// Parses `next N [after K]` (skip `K` messages, then affect `N`) or `number K` (only the `K`th). The default is all messages.
fn message_range(input: &mut Input<'_>) -> ParseResult<MessageRange> {
    let skipped = opt(after("after", number("a number"))).map(Option::unwrap_or_default);
    let next = after("next", (number("a number"), skipped));
    let single = after("number", ordinal).map(|number| (1, number - 1));
    let range = opt(alt((next, single))).parse_next(input)?;
    Ok(
        range.map_or(MessageRange::All, |(count, after)| MessageRange::Next {
            count,
            after,
        }),
    )
}

impl MessageKind {
    /// The keyword in scenarios.
    pub fn name(self) -> &'static str {
        MESSAGE_KINDS
            .iter()
            .find(|(_, kind)| *kind == self)
            .map_or("any", |(name, _)| name)
    }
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
            NetworkAction::Split(sides) => {
                let sides: Vec<String> = sides.iter().map(ToString::to_string).collect();
                write!(f, "split {}", sides.join(" | "))
            }
            NetworkAction::Mend(a, b) => write!(f, "mend {a} {b}"),
            NetworkAction::MendOneWay(link) => write!(f, "mend {link}"),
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
                write!(f, "resolve {name} to ")?;
                match to {
                    Some(to) => to.fmt(f)?,
                    None => f.write_str("nothing")?,
                }
                let flag = if *spares_itself { " except-itself" } else { "" };
                write!(f, "{}{flag}", crate::token::optional("on", on.as_ref()))
            }
            NetworkAction::Loss {
                parts_per_million,
                link,
                is_one_way,
            } => {
                let rate = format!(
                    "{}.{:04}",
                    parts_per_million / 10_000,
                    parts_per_million % 10_000
                );
                write!(
                    f,
                    "loss {}%",
                    rate.trim_end_matches('0').trim_end_matches('.')
                )?;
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
                fate: fault,
                kind,
                link,
                which: range,
            } => {
                let (verb, delay) = match fault {
                    MessageFault::Dropped => ("drop", None),
                    MessageFault::Delayed(delay) => ("delay", Some(("by", delay))),
                    MessageFault::Stranded(delay) => ("strand", Some(("for", delay))),
                };
                write!(f, "{verb} {}", kind.name())?;
                if let Some(link) = link {
                    write!(f, " {link}")?;
                }
                if let Some((word, delay)) = delay {
                    write!(f, " {word} {}", duration::print(*delay))?;
                }
                range.fmt(f)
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
