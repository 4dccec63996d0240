use std::fmt;

use itertools::Itertools;
use records::NodeId;
use winnow::combinator::{alt, repeat};
use winnow::prelude::*;

use super::grammar::{Input, ParseResult, after, keyword, node_number, word_of_kind};
use crate::Spanned;
use crate::action::{NodeSelector, Nodes, ZoneName};

impl fmt::Display for Nodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.iter().format(" "))
    }
}

/// Parses a node id, or a role: `leader`, `followers`, `all`.
pub(crate) fn node(input: &mut Input<'_>) -> ParseResult<Spanned<NodeSelector>> {
    let role = |word, selector| keyword(word).map(move |span| Spanned::new(selector, span));
    alt((
        node_number.map(numbered),
        role("leader", NodeSelector::Leader),
        role("old-leader", NodeSelector::OldLeader),
        role("followers", NodeSelector::Followers),
        role("follower", NodeSelector::Follower),
        role("active", NodeSelector::Active),
        alt((
            role("brokers", NodeSelector::Brokers),
            role("controllers", NodeSelector::Controllers),
            role("all", NodeSelector::All),
        )),
        after("zone", zone_name)
            .map(|name| Spanned::new(NodeSelector::Zone(name.value), name.span)),
    ))
    .parse_next(input)
}

fn numbered(id: Spanned<NodeId>) -> Spanned<NodeSelector> {
    Spanned::new(NodeSelector::Number(id.value), id.span)
}

pub(crate) fn zone_name(input: &mut Input<'_>) -> ParseResult<Spanned<ZoneName>> {
    let kind = "a zone name of up to 28 characters, such as `a` or `eu-west-1`";
    word_of_kind(input, kind, ZoneName::new)
}

pub(crate) fn nodes(input: &mut Input<'_>) -> ParseResult<Nodes> {
    let numbers = comma_list.map(|ids| ids.into_iter().map(numbered).collect());
    let parts: Vec<Vec<_>> =
        repeat(1.., alt((node.map(|selector| vec![selector]), numbers))).parse_next(input)?;
    Ok(Nodes(parts.concat()))
}

pub(crate) fn node_numbers(input: &mut Input<'_>) -> ParseResult<Vec<Spanned<NodeId>>> {
    let parts: Vec<Vec<_>> =
        repeat(1.., alt((node_number.map(|id| vec![id]), comma_list))).parse_next(input)?;
    Ok(parts.concat())
}

/// Parses `1,2,3`, or the `1,` of `1, 2, 3`.
fn comma_list(input: &mut Input<'_>) -> ParseResult<Vec<Spanned<NodeId>>> {
    let ids = word_of_kind(input, "a node number", |word| {
        let numbers = word.strip_suffix(',').unwrap_or(word).split(',');
        let id = |number: &str| crate::grammar::is_digits(number).then(|| number.parse().ok())?;
        numbers.map(id).collect::<Option<Vec<i32>>>()
    })?;
    let spanned = |id: &i32| Spanned::new(NodeId(*id), ids.span.clone());
    Ok(ids.value.iter().map(spanned).collect())
}
