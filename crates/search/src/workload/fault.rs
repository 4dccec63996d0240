//! The catalogue of faults, from which random runs and upgrade paths draw.

use itertools::Itertools;
use strum::{IntoStaticStr, VariantArray};

/// A kind of fault. It hits one node, or one of its links.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Fault {
    /// `kill -9`, between two events.
    #[strum(serialize = "crash")]
    Kill,
    /// `kill -9`, just before one of the next disk operations.
    #[strum(serialize = "crash-at-a-disk-operation")]
    Crash,
    /// A power loss, now or at one of the next disk operations, in which unsynced data is lost or torn.
    PowerLoss,
    /// A clean shutdown.
    Stop,
    /// A network partition between two nodes, in one or both directions.
    Cut,
    /// The node is partitioned from all others.
    #[strum(serialize = "isolation")]
    Partition,
    /// The process is suspended for seconds.
    Pause,
    /// Some messages on a link are lost.
    #[strum(serialize = "lost-messages")]
    Drop,
    /// A link has more latency.
    #[strum(serialize = "slow-links")]
    SlowLink,
    /// The file system returns an error for one of the next disk operations.
    #[strum(serialize = "disk-errors")]
    DiskError,
    /// All connections to another node are closed.
    BrokenConnections,
    /// The process is paused for minutes. Afterwards, it may need a snapshot.
    #[strum(serialize = "long-pauses")]
    LongPause,
    /// The file system returns an error for one of the next reads.
    #[strum(serialize = "read-errors")]
    ReadError,
    /// The wall clock jumps, or drifts for a while.
    ClockSkew,
    /// A link has limited bandwidth.
    #[strum(serialize = "narrow-links")]
    LowBandwidth,
    /// Some of the next messages of one kind are lost or delayed.
    #[strum(serialize = "messages-of-one-kind")]
    TargetedMessages,
    /// The connections of some messages break, and their requests arrive after newer ones.
    OvertakenRequests,
    /// For a while, the host name of a node does not resolve, or resolves to another node.
    #[strum(serialize = "dns-errors")]
    DnsError,
    /// A clean shutdown with a short time limit.
    #[strum(serialize = "early-stops")]
    EarlyStop,
    /// The disk has no space left for a while, or is read-only.
    #[strum(serialize = "full-disks")]
    FullDisk,
    /// The disk is slow for a while.
    #[strum(serialize = "slow-disks")]
    SlowDisk,
    /// The controller or the metadata loader stalls, while the raft thread goes on.
    #[strum(serialize = "thread-pauses")]
    ThreadPause,
    /// The links of a node lose a share of their packets.
    PacketLoss,
    /// A node that has just become leader or active is, in half of the cases, partitioned for up to six seconds.
    LeaderIsolation,
}

/// The kinds that a profile can list. It gets the last one from its `FaultTiming`.
pub(crate) const PROFILE_KINDS: &[Fault] = Fault::ALL.split_at(Fault::LeaderIsolation as usize).0;

impl Fault {
    /// Every kind.
    pub const ALL: &[Fault] = Self::VARIANTS;

    /// The name in profiles, upgrade paths and summaries.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether the fault hits the network, and so needs a second node.
    #[doc(hidden)]
    pub fn is_of_network(self) -> bool {
        matches!(
            self,
            Fault::Cut
                | Fault::Partition
                | Fault::SlowLink
                | Fault::PacketLoss
                | Fault::BrokenConnections
                | Fault::LowBandwidth
                | Fault::DnsError
                | Fault::LeaderIsolation
        ) || self.is_of_messages()
    }

    /// Whether the fault waits for certain messages, however late they come.
    #[doc(hidden)]
    pub fn is_of_messages(self) -> bool {
        matches!(
            self,
            Fault::Drop | Fault::TargetedMessages | Fault::OvertakenRequests
        )
    }
}

/// A profile lists a fault kind that does not exist.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown fault `{0}`: there are {known}", known = names(PROFILE_KINDS))]
pub struct UnknownFault(pub String);

pub(crate) fn names(kinds: &[Fault]) -> String {
    kinds.iter().dedup().map(|kind| kind.name()).join(", ")
}

pub(crate) fn parse_kind(name: &str) -> Result<Fault, UnknownFault> {
    let kind = PROFILE_KINDS.iter().find(|kind| kind.name() == name);
    kind.copied().ok_or_else(|| UnknownFault(name.to_owned()))
}
