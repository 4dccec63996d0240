//! The commands that print the state: `files`, `log`, `quorum`, `image`, `diff`, `callbacks`, `timeline`, `versions`.

use std::fmt;

use winnow::combinator::{alt, opt};
use winnow::prelude::*;

use crate::Spanned;
use crate::action::{NodeSelector, Nodes};
use crate::grammar::{Input, ParseResult, after, keyword, number};
use crate::nodes::{node, nodes};

/// A command that prints cluster state without changing it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[deprecated = "RENAME Inspection"]
pub enum Looking {
    /// `files NODES`: the files in the metadata log directory, with their content.
    Files(Nodes),
    /// `log NODES [from OFFSET]`: the batches on disk, and the high watermark.
    Log(Nodes, Option<i64>),
    /// `quorum`: role, epoch, leader and offsets of every node.
    Quorum,
    /// `image NODES`: the committed metadata.
    Image(Nodes),
    /// `registrations NODES`: the addresses with which the controllers have registered.
    Registrations(Nodes),
    /// `diff 1 2`: the differences between the logs and files of two nodes.
    Diff(Spanned<NodeSelector>, Spanned<NodeSelector>),
    /// `callbacks NODES`: the events that the listeners received.
    Callbacks(Nodes),
    /// `timeline`: all events so far, with times.
    Timeline,
    /// `versions NODES`: the supported and finalized features in the response to an `ApiVersions` request.
    Versions(Nodes),
}

pub(crate) fn inspection(input: &mut Input<'_>) -> ParseResult<Looking> {
    alt((
        after("files", nodes).map(Looking::Files),
        after("log", (nodes, opt(after("from", number("an offset")))))
            .map(|(nodes, from)| Looking::Log(nodes, from)),
        keyword("quorum").value(Looking::Quorum),
        after("image", nodes).map(Looking::Image),
        after("registrations", nodes).map(Looking::Registrations),
        after("diff", (node, node)).map(|(a, b)| Looking::Diff(a, b)),
        after("callbacks", nodes).map(Looking::Callbacks),
        keyword("timeline").value(Looking::Timeline),
        after("versions", nodes).map(Looking::Versions),
    ))
    .parse_next(input)
}

impl fmt::Display for Looking {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Looking::Files(nodes) => write!(f, "files {nodes}"),
            Looking::Log(nodes, None) => write!(f, "log {nodes}"),
            Looking::Log(nodes, Some(from)) => write!(f, "log {nodes} from {from}"),
            Looking::Quorum => f.write_str("quorum"),
            Looking::Image(nodes) => write!(f, "image {nodes}"),
            Looking::Registrations(nodes) => write!(f, "registrations {nodes}"),
            Looking::Diff(a, b) => write!(f, "diff {a} {b}"),
            Looking::Callbacks(nodes) => write!(f, "callbacks {nodes}"),
            Looking::Timeline => f.write_str("timeline"),
            Looking::Versions(nodes) => write!(f, "versions {nodes}"),
        }
    }
}
