//! Parses the [`Entity`] of a condition: a topic, partition, config, ACL or SCRAM user, written as in the request that creates it.

use records::NodeId;
use winnow::combinator::{alt, opt, seq};
use winnow::error::EmptyError;
use winnow::prelude::*;

use crate::condition::{Count, Entity};
use crate::grammar::{Input, ParseResult, after, keyword, number};
use crate::metadata_syntax::{acl, broker, config_resource, mechanism, partition, topic, word};
use crate::nodes::node_numbers;

pub(crate) fn entity(input: &mut Input<'_>) -> ParseResult<Entity> {
    alt((
        after(
            "topic",
            seq!(Entity::Topic {
                name: topic,
                partitions: opt(after("partitions", count))
            }),
        ),
        after("partition", partition_entity),
        after("config", config),
        after("acl", acl).map(Entity::Acl),
        after(
            "scram-user",
            seq!(Entity::ScramUser {
                name: word("a user"),
                mechanism: opt(mechanism),
                iterations: opt(after("iterations", number("a number of iterations")))
            }),
        ),
    ))
    .parse_next(input)
}

fn partition_entity(input: &mut Input<'_>) -> ParseResult<Entity> {
    let leader = alt((broker, keyword("none").value(NodeId(-1))));
    let members = node_numbers.map(|ids| ids.into_iter().map(|id| id.value).collect());
    let isr = alt((members, keyword("none").value(Vec::new())));
    Ok(Entity::Partition {
        topic: topic(input)?,
        index: partition(input)?,
        leader: opt(after("leader", leader)).parse_next(input)?,
        isr: opt(after("isr", isr)).parse_next(input)?,
    })
}

/// Parses `RESOURCE KEY[=VALUE]`. A value in a separate token would be ambiguous with the command in `when CONDITION COMMAND`.
fn config(input: &mut Input<'_>) -> ParseResult<Entity> {
    let (resource, entry) = (config_resource, word("KEY or KEY=VALUE")).parse_next(input)?;
    let (key, value) = match entry.split_once('=') {
        Some((key, value)) => (key.to_owned(), Some(value.to_owned())),
        None => (entry, None),
    };
    Ok(Entity::Config {
        resource,
        key,
        value,
    })
}

pub(crate) fn count(input: &mut Input<'_>) -> ParseResult<Count> {
    bound(|| number("a number")).parse_next(input)
}

/// Parses a `value`, alone or after `at-least` or `at-most`.
pub(crate) fn bound<'t, P: ModalParser<Input<'t>, i64, EmptyError>>(
    value: impl Fn() -> P,
) -> impl ModalParser<Input<'t>, Count, EmptyError> {
    alt((
        after("at-least", value()).map(Count::AtLeast),
        after("at-most", value()).map(Count::AtMost),
        value().map(Count::Exactly),
    ))
}
