//! Parses and prints the commands that show cluster state, such as `files`, `log`, `quorum` and `image`.

use std::fmt;

use winnow::combinator::{alt, opt, seq};
use winnow::prelude::*;

use crate::Spanned;
use crate::action::{NodeSelector, Nodes};
use crate::grammar::{Input, ParseResult, after, keyword, number};
use crate::nodes::{node, nodes};

/// A command that prints cluster state without changing it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Inspection {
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
    /// `callbacks NODES`: the callbacks that the Raft listeners received.
    Callbacks(Nodes),
    /// `timeline`: all events so far, with times.
    Timeline,
    /// `versions NODES`: the supported and finalized features in the response to an `ApiVersions` request.
    Versions(Nodes),
}

pub(crate) fn inspection(input: &mut Input<'_>) -> ParseResult<Inspection> {
    alt((
        after("files", nodes).map(Inspection::Files),
        after(
            "log",
            seq!(Inspection::Log(
                nodes,
                opt(after("from", number("an offset")))
            )),
        ),
        keyword("quorum").value(Inspection::Quorum),
        after("image", nodes).map(Inspection::Image),
        after("registrations", nodes).map(Inspection::Registrations),
        after("diff", seq!(Inspection::Diff(node, node))),
        after("callbacks", nodes).map(Inspection::Callbacks),
        keyword("timeline").value(Inspection::Timeline),
        after("versions", nodes).map(Inspection::Versions),
    ))
    .parse_next(input)
}

impl fmt::Display for Inspection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Inspection::Files(nodes) => write!(f, "files {nodes}"),
            Inspection::Log(nodes, None) => write!(f, "log {nodes}"),
            Inspection::Log(nodes, Some(from)) => write!(f, "log {nodes} from {from}"),
            Inspection::Quorum => f.write_str("quorum"),
            Inspection::Image(nodes) => write!(f, "image {nodes}"),
            Inspection::Registrations(nodes) => write!(f, "registrations {nodes}"),
            Inspection::Diff(a, b) => write!(f, "diff {a} {b}"),
            Inspection::Callbacks(nodes) => write!(f, "callbacks {nodes}"),
            Inspection::Timeline => f.write_str("timeline"),
            Inspection::Versions(nodes) => write!(f, "versions {nodes}"),
        }
    }
}
