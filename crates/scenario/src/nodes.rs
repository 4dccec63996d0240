use std::fmt;

use itertools::Itertools;
use records::NodeId;
use winnow::combinator::{alt, repeat};
use winnow::error::{EmptyError, ErrMode};
use winnow::prelude::*;
use winnow::stream::Stream;

use super::grammar::{Input, ParseResult, after, keyword, node_number, refuse, word_of_kind};
use crate::Spanned;
use crate::action::{Action, NodeName, NodeSelector, Nodes, ZoneName};
use crate::token::TokenKind;

impl fmt::Display for Nodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.iter().format(" "))
    }
}

/// Parses a node id, a name, or a role: `leader`, `followers`, `all`.
pub(crate) fn node(input: &mut Input<'_>) -> ParseResult<Spanned<NodeSelector>> {
    let role = |word, selector| keyword(word).map(move |span| Spanned::new(selector, span));
    alt((
        fixed_node,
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

/// Parses a node id or a name.
pub(crate) fn fixed_node(input: &mut Input<'_>) -> ParseResult<Spanned<NodeSelector>> {
    alt((node_number.map(numbered), named)).parse_next(input)
}

/// Error messages do not offer a name, because most files have none.
fn named(input: &mut Input<'_>) -> ParseResult<Spanned<NodeSelector>> {
    if !input.state.names.is_empty()
        && let Some(token) = input.peek_token()
        && let TokenKind::Word(word) = &token.kind
        && let Some(name) = NodeName::new(word).filter(|name| input.state.names.contains(name))
    {
        input.next_token();
        return Ok(Spanned::new(NodeSelector::Named(name), token.span.clone()));
    }
    Err(ErrMode::Backtrack(EmptyError))
}

/// Parses what follows `let`.
pub(crate) fn binding(input: &mut Input<'_>) -> ParseResult<Action> {
    let kind = "a name that is no keyword, such as `victim` in `let victim = follower`";
    let name = word_of_kind(input, kind, NodeName::new)?;
    let node = after("=", node).parse_next(input)?;
    if node.value.is_group() {
        let message = format!("`{node}` can be several nodes, and a name stands for one");
        return refuse(input, node.span, message, "write a role such as `follower`");
    }
    Ok(Action::Let(name, node))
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
