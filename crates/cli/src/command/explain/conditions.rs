//! Explains the conditions that scenario commands such as `expect` and `never` accept.

use output::Block;
use scenario::condition_table::CONDITIONS;
use serde_json::{Value, json};

use super::parts::{Topic, combined, titled};

pub(super) const OPERATORS_HELP: &str = "\
`no` negates a condition, and `and` combines two. A COUNT is `7`, `at-least 7` or `at-most 7`. \
A group of nodes can follow `any of` or `all of`, as in `never fenced any of brokers`.";

/// The keywords that begin a condition: the first word of `syntax`, split into its `|`-separated alternatives.
fn keywords(syntax: &str) -> impl Iterator<Item = &str> {
    syntax.split(' ').take(1).flat_map(|word| word.split('|'))
}

pub(super) fn names() -> impl Iterator<Item = &'static str> {
    CONDITIONS.iter().flat_map(|(syntax, _)| keywords(syntax))
}

/// Looks up a condition by name.
pub(super) fn find(query: &str) -> Option<Topic> {
    let renamed = scenario::old::current_keyword(query);
    let query = (renamed.filter(|new| names().any(|name| name == *new))).unwrap_or(query);
    let mut rows = CONDITIONS.to_vec();
    rows.retain(|(syntax, _)| keywords(syntax).any(|name| name == query));
    (!rows.is_empty()).then(|| topic(&rows))
}

/// Each of the `conditions` is its syntax and its meaning.
pub(super) fn topic(conditions: &[(&str, &str)]) -> Topic {
    let pages = conditions.iter().map(|(syntax, meaning)| {
        titled("condition", syntax).with(Block::step("true if", *meaning))
    });
    let rows = conditions.iter().map(|(syntax, meaning)| {
        json!({
            "condition": keywords(syntax).next(),
            "syntax": syntax,
            "summary": meaning,
        })
    });
    Topic::new(
        combined(pages).with(Block::note(OPERATORS_HELP)),
        json!({ "conditions": rows.collect::<Value>() }),
    )
}
