use std::fmt;

use records::NodeId;

use super::grammar::{Input, ParseResult, is_digits, text_of_kind};
use super::token::word_or_quoted;
use crate::Spanned;
use crate::action::{FileRef, NodeName, NodeSelector};

impl fmt::Display for FileRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&word_or_quoted(&format!("{}:{}", self.node, self.path)))
    }
}

/// Parses `NODE:PATH`.
pub(crate) fn file_ref(input: &mut Input<'_>) -> ParseResult<Spanned<FileRef>> {
    let kind = "a file such as 1:bootstrap.checkpoint";
    let names = input.state.names.clone();
    text_of_kind(input, kind, |word| parse_file_ref(word, &names))
}

fn parse_file_ref(word: &str, names: &[NodeName]) -> Option<FileRef> {
    let (node, path) = word.split_once(':')?;
    let node = match node {
        "leader" => NodeSelector::Leader,
        "old-leader" => NodeSelector::OldLeader,
        "active" => NodeSelector::Active,
        id if is_digits(id) => NodeSelector::Number(NodeId(id.parse().ok()?)),
        name => NodeSelector::Named(NodeName::new(name).filter(|name| names.contains(name))?),
    };
    let stays_in_directory = path.split('/').all(|part| !matches!(part, "" | "." | ".."));
    stays_in_directory.then(|| FileRef {
        node,
        path: path.to_owned(),
    })
}
