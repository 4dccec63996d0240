//! Message fragments with two wordings: the current one, and a frozen one that keeps stored hashes and transcripts valid.

use records::NodeId;
use world::DownReason;

use crate::describe;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wording {
    Standard,
    /// For text that is part of a run hash, or of the transcript of a scenario in language version 1 or 2.
    Frozen,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Phrase<'a> {
    Running,
    StoppedExternally(&'a DownReason),
    OpenRequests(u32),
    NoneInRole(&'a str),
    NoLeader,
    NoLeaderForRequest,
    NoneActive,
    LeaderUnknown(NodeId),
    NotConverged(NodeId),
    SameLogEnd(i64),
    Voter(NodeId),
    NonVoter(NodeId),
    Quiescent,
    StoppedHolding,
    AlreadyCut,
    OnBothSides(NodeId),
    TrueFor(&'a [NodeId]),
}

impl Phrase<'_> {
    pub(crate) fn text(self, wording: Wording) -> String {
        match self {
            _ if wording == Wording::Frozen => self.frozen_text(),
            Self::Running => "it is running".to_owned(),
            Self::StoppedExternally(down) => format!("it did not exit on its own: {down}"),
            Self::OpenRequests(0) => "every request has a response".to_owned(),
            Self::OpenRequests(count) => format!("requests without a response: {count}"),
            Self::NoneInRole(role) => format!("no node is {role}"),
            Self::NoLeader => "there is no leader".to_owned(),
            Self::NoLeaderForRequest => "there is no leader to send the request to".to_owned(),
            Self::NoneActive => "all nodes are running, but no controller is active".to_owned(),
            Self::LeaderUnknown(id) => format!("node {id} is down or knows no leader"),
            Self::NotConverged(id) => {
                format!("node {id} differs from the first node in leader, epoch or log end")
            }
            Self::SameLogEnd(high_watermark) => {
                format!("all logs end at the same offset; the high watermark is {high_watermark}")
            }
            Self::Voter(id) => format!("node {id} is a voter"),
            Self::NonVoter(id) => format!("node {id} is not a voter"),
            Self::Quiescent => "the cluster is quiescent".to_owned(),
            Self::StoppedHolding => "stopped holding".to_owned(),
            Self::AlreadyCut => "these links are already cut".to_owned(),
            Self::OnBothSides(id) => format!("node {id} is on both sides of the split"),
            Self::TrueFor(ids) => format!("it is true for {}", describe::nodes(ids)),
        }
    }
}
