use determinism::Time;
use protocol::delivery::Wire;
use records::NodeId;
use releases::Release;

use super::{NodeSelector, ZoneName};
use crate::Spanned;

/// A command that configures the simulated cluster or the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Declaration {
    /// `title "…"`: the title in reports.
    Title(String),
    /// `shows …`: labels that describe the scenario in summary tables.
    Shows(Vec<String>),
    /// `seed 7`: the seed for all random numbers of the run.
    Seed(u64),
    /// `format-seed 7`: a separate seed for the ids that `kafka-storage format` generates.
    FormatSeed(u64),
    /// `controllers 1 2 3`: the voters.
    Controllers(Vec<Spanned<NodeId>>),
    /// `observers 4`: controllers that are not voters.
    Observers(Vec<Spanned<NodeId>>),
    /// `brokers 11 12`: nodes with the broker role. A broker that is also a controller is a combined node.
    Brokers(Vec<Spanned<NodeId>>),
    /// `release 4.4.0`: the default Kafka release for starting nodes and formatting their storage.
    Release(Release),
    /// `quorum static`: how nodes discover the voter set.
    Quorum(QuorumKind),
    /// `set [NODE] KEY VALUE`: sets a line of server.properties.
    Set {
        /// The node; `None` for all nodes.
        node: Option<Spanned<NodeSelector>>,
        key: Spanned<String>,
        value: String,
    },
    /// `unset [NODE] KEY`: removes the line from server.properties.
    Unset {
        /// The node; `None` for all nodes.
        node: Option<Spanned<NodeSelector>>,
        key: Spanned<String>,
    },
    /// `clock 2026-12-17T08:00:00Z`: the initial time of every node's clock, in ms since 1970.
    Clock(i64),
    /// `with KAFKA-…`: enables this known Kafka bug in every release.
    With(Spanned<String>),
    /// `without KAFKA-…`: disables this known Kafka bug in every release.
    Without(Spanned<String>),
    /// `random delays`: adds a random delay to each message.
    RandomDelays,
    /// `small appends 2`: controllers append a metadata transaction in batches of this many records.
    SmallAppends(u32),
    /// `wire on`: every message is serialized to Kafka's wire format and parsed again.
    Wire(Wire),
    /// `connection errors`: the network client reports an error for every lost Raft request.
    ConnectionErrors,
    /// `strict`: also checks the invariants that hold only under faults that KRaft is designed to tolerate.
    Strict,
    /// `pedantic`: like `strict`, but also reports defects that lose no data, such as a slow leader handover.
    Pedantic,
    /// `version 6`: the version of the language in which the file was written.
    Version(u32),
    /// `accept KAFKA-17333`: the known bugs that do not fail the run, or `all` or `none`.
    Accept(Vec<Spanned<String>>),
    /// `environment lan`: how the network, the disks and the timers behave.
    Environment(EnvironmentKind),
    /// `start-time 20s..90s`: the shortest and the longest time of the starts from here on.
    StartTime(Time, Time),
    /// `zone a 1 2`: a named group of nodes.
    Zone(Spanned<ZoneName>, Vec<Spanned<NodeId>>),
    /// `latency a b 30ms`: the added time of each message between these two zones, or else between any two.
    Latency(Option<[Spanned<ZoneName>; 2]>, Time),
}

impl Declaration {
    /// Whether this must precede the first command that does something.
    #[doc(hidden)]
    pub fn is_header_only(&self) -> bool {
        matches!(
            self,
            Declaration::Controllers(_)
                | Declaration::Observers(_)
                | Declaration::Brokers(_)
                | Declaration::Seed(_)
                | Declaration::FormatSeed(_)
                | Declaration::Quorum(_)
                | Declaration::Clock(_)
                | Declaration::RandomDelays
                | Declaration::SmallAppends(_)
                | Declaration::Wire(_)
                | Declaration::ConnectionErrors
                | Declaration::Strict
                | Declaration::Pedantic
                | Declaration::Version(_)
                | Declaration::Accept(_)
                | Declaration::Environment(_)
                | Declaration::Zone(..)
                | Declaration::Latency(..)
        )
    }
}

/// How the network, the disks and the timers behave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EnvironmentKind {
    /// `environment ideal`: fixed times, and free syncs.
    Ideal,
    /// `environment lan [link A..B] [sync A..B]`: like Linux servers in one network.
    Lan {
        /// The shortest and the longest time of a message; `None` for the default.
        link: Option<(Time, Time)>,
        /// The shortest and the longest time of a sync; `None` for the default.
        sync: Option<(Time, Time)>,
    },
}

impl EnvironmentKind {
    /// `environment lan`, with the default times.
    pub const LAN: Self = EnvironmentKind::Lan {
        link: None,
        sync: None,
    };
}

/// How nodes discover the voter set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum QuorumKind {
    /// `controller.quorum.voters`, kraft.version 0.
    Static,
    /// The voter set is stored in the metadata log (KIP-853), kraft.version 1.
    Dynamic,
}

impl QuorumKind {
    pub const ALL: [QuorumKind; 2] = [QuorumKind::Static, QuorumKind::Dynamic];

    /// The keyword in scenario files.
    pub fn name(self) -> &'static str {
        self.into()
    }
}
