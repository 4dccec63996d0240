use std::fmt;

use records::NodeId;

use super::grammar::{Input, ParseResult, is_digits, text_of_kind};
use super::token::word_or_quoted;
use crate::Spanned;
use crate::action::{FileRef, NodeSelector};

impl fmt::Display for FileRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&word_or_quoted(&format!("{}:{}", self.node, self.path)))
    }
}

/// Parses `NODE:PATH`.
pub(crate) fn file_ref(input: &mut Input<'_>) -> ParseResult<Spanned<FileRef>> {
    let kind = "a file such as 1:bootstrap.checkpoint";
    text_of_kind(input, kind, parse_file_ref)
}

fn parse_file_ref(word: &str) -> Option<FileRef> {
    let (node, path) = word.split_once(':')?;
    let node = match node {
        "leader" => NodeSelector::Leader,
        "old-leader" => NodeSelector::OldLeader,
        "active" => NodeSelector::Active,
        id if is_digits(id) => NodeSelector::Number(NodeId(id.parse().ok()?)),
        _ => return None,
    };
    let stays_in_directory = path.split('/').all(|part| !matches!(part, "" | "." | ".."));
    stays_in_directory.then(|| FileRef {
        node,
        path: path.to_owned(),
    })
}
