//! Parsers for partitions, config resources, ACLs and credentials, shared by requests and conditions.

use protocol::controller::{Acl, ConfigResource, ResourceKind};
use records::NodeId;
use winnow::combinator::{alt, opt};
use winnow::prelude::*;

use crate::grammar::{Input, ParseResult, after, from_table, keyword, node_number, number, text};

// Kafka's wire codes for ACL fields, from `4.4:clients/…/common/acl` and `common/resource`.
pub(crate) const ANY: i8 = 1;
pub(crate) const LITERAL: i8 = 3;
const PREFIXED: i8 = 4;
/// A code that no release has. Kafka's own `UNKNOWN` is 0, but an ACL request with it is malformed and never reaches the controller.
pub(crate) const UNKNOWN: i8 = i8::MAX;
pub(crate) const PERMISSIONS: &[(&str, i8)] = &[("deny", 2), ("allow", 3), ("unknown", UNKNOWN)];
pub(crate) const PATTERNS: &[(&str, i8)] = &[
    ("match", 2),
    ("literal", LITERAL),
    ("prefixed", PREFIXED),
    ("unknown-pattern", UNKNOWN),
];
pub(crate) const RESOURCES: &[(&str, i8)] = &[
    ("topic", 2),
    ("group", 3),
    ("cluster", 4),
    ("transactional-id", 5),
    ("delegation-token", 6),
    ("user", 7),
    ("unknown", UNKNOWN),
];
pub(crate) const OPERATIONS: &[(&str, i8)] = &[
    ("all", 2),
    ("read", 3),
    ("write", 4),
    ("create", 5),
    ("delete", 6),
    ("alter", 7),
    ("describe", 8),
    ("cluster-action", 9),
    ("describe-configs", 10),
    ("alter-configs", 11),
    ("idempotent-write", 12),
    ("create-tokens", 13),
    ("describe-tokens", 14),
    ("two-phase-commit", 15),
    ("unknown", UNKNOWN),
];
pub(crate) const MECHANISMS: &[(&str, i8)] = &[
    ("SCRAM-SHA-256", 1),
    ("SCRAM-SHA-512", 2),
    ("unknown", UNKNOWN),
];

pub(crate) fn word<'t>(kind: &'static str) -> impl FnMut(&mut Input<'t>) -> ParseResult<String> {
    move |input| Ok(text(kind).parse_next(input)?.value)
}

pub(crate) fn broker(input: &mut Input<'_>) -> ParseResult<NodeId> {
    Ok(node_number(input)?.value)
}

pub(crate) fn topic(input: &mut Input<'_>) -> ParseResult<String> {
    word("a topic").parse_next(input)
}

pub(crate) fn partition(input: &mut Input<'_>) -> ParseResult<i32> {
    number("the number of a partition").parse_next(input)
}

pub(crate) fn config_resource(input: &mut Input<'_>) -> ParseResult<ConfigResource> {
    let (kind, name) = alt((
        after("topic", topic).map(|name| (ResourceKind::Topic, name)),
        after("broker", broker).map(|id| (ResourceKind::Broker, id.to_string())),
        keyword("cluster").value((ResourceKind::Broker, String::new())),
    ))
    .parse_next(input)?;
    Ok(ConfigResource { kind, name })
}

pub(crate) fn permission(input: &mut Input<'_>) -> ParseResult<i8> {
    from_table("`allow` or `deny`", PERMISSIONS).parse_next(input)
}

pub(crate) fn operation(input: &mut Input<'_>) -> ParseResult<i8> {
    from_table("an operation such as read", OPERATIONS).parse_next(input)
}

pub(crate) fn resource_type(input: &mut Input<'_>) -> ParseResult<i8> {
    from_table("a resource type such as topic", RESOURCES).parse_next(input)
}

pub(crate) fn mechanism(input: &mut Input<'_>) -> ParseResult<i8> {
    from_table("SCRAM-SHA-256 or SCRAM-SHA-512", MECHANISMS).parse_next(input)
}

pub(crate) fn acl(input: &mut Input<'_>) -> ParseResult<Acl<String>> {
    let (permission, principal, operation) =
        (permission, word("a principal"), operation).parse_next(input)?;
    let pattern = opt(alt((
        keyword("prefixed").value(PREFIXED),
        keyword("unknown-pattern").value(UNKNOWN),
    )));
    let (resource, name, pattern) = (resource_type, word("a name"), pattern).parse_next(input)?;
    let host = opt(after("host", word("a host"))).parse_next(input)?;
    let host = host.unwrap_or_else(|| "*".to_owned());
    Ok(Acl::new(
        (resource, name, pattern.unwrap_or(LITERAL)),
        (principal, host, operation, permission),
    ))
}
