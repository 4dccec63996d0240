use determinism::Time;
use protocol::delivery::MessageFault;
use strum::{IntoStaticStr, VariantArray};

use super::{NodeSelector, Nodes};
use crate::Spanned;

/// A network fault, or its repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NetworkAction {
    /// `cut 1 2`: drops all messages between two nodes.
    Cut(Spanned<NodeSelector>, Spanned<NodeSelector>),
    /// `cut 1 to 2`: drops the messages in this direction.
    CutOneWay(LinkEnds),
    /// `break 1 2`: closes all connections between two nodes. In-flight requests fail, and the nodes can reconnect immediately.
    Break(Spanned<NodeSelector>, Spanned<NodeSelector>),
    /// `isolate NODES`: cuts the nodes off from all others.
    Isolate(Nodes),
    /// `split 1 2 | 3 4 5`: cuts all links between the sides.
    Split(Vec<Nodes>),
    /// `repair 1 2`: removes cuts, delays and bandwidth limits between two nodes, in both directions.
    HealLink(Spanned<NodeSelector>, Spanned<NodeSelector>),
    /// `repair 1 to 2`: removes cuts, delays and bandwidth limits in one direction.
    HealOneWay(LinkEnds),
    /// `heal`: removes every cut, split, delay, limit and drop.
    Heal,
    /// `delay 1 to 3 by 300ms`: adds a delay to the normal delay of the link.
    Delay(LinkEnds, Time),
    /// `resolve 2 to nothing|3|2 [on NODES]`: overrides the DNS entry of node 2 on `NODES`, by default on all nodes.
    Resolve {
        /// The node whose host name is looked up.
        name: Spanned<NodeSelector>,
        /// The node to which the name resolves; `None` if the lookup fails.
        to: Option<Spanned<NodeSelector>>,
        on: Option<Nodes>,
        /// `except-itself`: a combined node still finds its own name.
        spares_itself: bool,
    },
    /// `limit 1 to 3 to 20000 bytes per second`: limits the bandwidth, so that messages queue up.
    Limit(LinkEnds, u64),
    /// `loss 2% [1 [to] 3]`: loses a share of the packets.
    Loss {
        parts_per_million: u32,
        /// `None` for all links.
        link: Option<LinkEnds>,
        is_one_way: bool,
    },
    /// `drop|delay|strand KIND [A to B] [by TIME|for TIME] [next N [after K]|number K]`: injects a fault into individual messages.
    /// `strand` closes the connection, but still delivers the request late.
    Single {
        /// The fault to apply to the matching messages.
        fate: MessageFault,
        kind: MessageKind,
        /// The link; `None` for all links.
        link: Option<LinkEnds>,
        which: MessageRange,
    },
}

impl NetworkAction {
    /// `drop KIND next COUNT after SKIPPED`, on all links.
    pub fn drop_next(kind: MessageKind, count: u32, after: u32) -> Self {
        NetworkAction::Single {
            fate: MessageFault::Dropped,
            kind,
            link: None,
            which: MessageRange::Next { count, after },
        }
    }

    /// The two nodes of an action on one link; `None` for any other action.
    pub fn link_ends(&self) -> Option<[&Spanned<NodeSelector>; 2]> {
        let link = match self {
            Self::Cut(a, b) | Self::Break(a, b) | Self::HealLink(a, b) => return Some([a, b]),
            Self::CutOneWay(link)
            | Self::HealOneWay(link)
            | Self::Delay(link, _)
            | Self::Limit(link, _) => link,
            Self::Loss { link, .. } | Self::Single { link, .. } => link.as_ref()?,
            Self::Isolate(_) | Self::Split(_) | Self::Heal | Self::Resolve { .. } => return None,
        };
        Some([&link.from, &link.to])
    }
}

/// One direction of the link between two nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkEnds {
    pub from: Spanned<NodeSelector>,
    pub to: Spanned<NodeSelector>,
}

/// Which of the matching messages `drop`, `delay` or `strand` affects, by their position in the sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageRange {
    /// All messages from now on, until `heal`.
    All,
    /// `next 3`: the next three messages. `next 3 after 5`: three messages, after five others have arrived.
    /// `number 14` means `next 1 after 13`.
    Next {
        count: u32,
        /// Number of matching messages to skip first.
        after: u32,
    },
}

/// A Kafka RPC message type. `DataFetchResponse` is a fetch response that contains non-control records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum MessageKind {
    VoteRequest,
    VoteResponse,
    BeginQuorumEpochRequest,
    BeginQuorumEpochResponse,
    EndQuorumEpochRequest,
    EndQuorumEpochResponse,
    FetchRequest,
    FetchResponse,
    DataFetchResponse,
    FetchSnapshotRequest,
    FetchSnapshotResponse,
    ApiVersionsRequest,
    ApiVersionsResponse,
    AddRaftVoterRequest,
    AddRaftVoterResponse,
    RemoveRaftVoterRequest,
    RemoveRaftVoterResponse,
    UpdateRaftVoterRequest,
    UpdateRaftVoterResponse,
    ControllerRegistrationRequest,
    ControllerRegistrationResponse,
    Any,
}

impl MessageKind {
    /// The keyword in scenarios.
    pub fn name(self) -> &'static str {
        self.into()
    }
}
