//! What the pages and the documents of several kinds of name share.

use output::{Block, Summary, Tone};
use releases::{Behaviour, Release, RuleRow};
use serde_json::Value;

/// What is said about a name, as text and as JSON.
pub(super) struct Topic {
    pub(super) page: Summary,
    pub(super) document: Value,
}

impl Topic {
    pub(super) fn new(page: Summary, document: Value) -> Self {
        Topic { page, document }
    }
}

/// A page that begins with a name and its plain sentence.
pub(super) fn titled(name: &str, text: impl AsRef<str>) -> Summary {
    Summary::new(Tone::Strong, name, text.as_ref())
}

/// The only page that matches a query, or else all that do.
pub(super) fn combined(pages: impl IntoIterator<Item = Summary>) -> Summary {
    let mut pages: Vec<Summary> = pages.into_iter().collect();
    if pages.len() == 1 {
        return pages.remove(0);
    }
    Summary::section(format!("{} entries match", pages.len())).with_all(pages)
}

pub(super) fn behaviour_step(behaviour: &Behaviour, releases: &str) -> Block {
    let text = format!("{} ({releases})", behaviour.description);
    Block::step(behaviour.name, text)
}

/// The rules of an arbitrary release, for listing rule names and descriptions, which are the same in all releases.
pub(super) fn rule_rows() -> Vec<RuleRow> {
    Release::V4_4_0.rules().rows()
}
