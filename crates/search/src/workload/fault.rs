//! The catalogue of faults, from which random runs and upgrade paths draw.

/// A kind of fault. It hits one node, or one of its links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// `kill -9`, between two events.
    Kill,
    /// `kill -9`, just before one of the next disk operations.
    Crash,
    /// A power loss, now or at one of the next disk operations, in which unsynced data is lost or torn.
    PowerLoss,
    /// A clean shutdown.
    Stop,
    /// A network partition between two nodes, in one or both directions.
    Cut,
    /// The node is partitioned from all others.
    Partition,
    /// The process is suspended for seconds.
    Pause,
    /// Some messages on a link are lost.
    Drop,
    /// A link has more latency.
    SlowLink,
    /// The file system returns an error for one of the next disk operations.
    DiskError,
    /// All connections to another node are closed.
    BrokenConnections,
    /// The process is paused for minutes. Afterwards, it may need a snapshot.
    LongPause,
    /// The file system returns an error for one of the next reads.
    ReadError,
    /// The wall clock jumps, or drifts for a while.
    ClockSkew,
    /// A link has limited bandwidth.
    LowBandwidth,
    /// Some of the next messages of one kind are lost or delayed.
    TargetedMessages,
    /// The connections of some messages break, and their requests arrive after newer ones.
    OvertakenRequests,
    /// For a while, the host name of a node does not resolve, or resolves to another node.
    DnsError,
    /// A clean shutdown with a short time limit.
    EarlyStop,
    /// The disk has no space left for a while, or is read-only.
    FullDisk,
    /// The disk is slow for a while.
    SlowDisk,
    /// The controller or the metadata loader stalls, while the raft thread goes on.
    ThreadPause,
    /// The links of a node lose a share of their packets.
    PacketLoss,
    /// A node that has just become leader or active is, in half of the cases, partitioned for up to six seconds.
    LeaderIsolation,
}

/// Each kind with its name, in the order of the variants.
const NAMES: [(Fault, &str); 24] = [
    (Fault::Kill, "crash"),
    (Fault::Crash, "crash-at-a-disk-operation"),
    (Fault::PowerLoss, "power-loss"),
    (Fault::Stop, "stop"),
    (Fault::Cut, "cut"),
    (Fault::Partition, "isolation"),
    (Fault::Pause, "pause"),
    (Fault::Drop, "lost-messages"),
    (Fault::SlowLink, "slow-links"),
    (Fault::DiskError, "disk-errors"),
    (Fault::BrokenConnections, "broken-connections"),
    (Fault::LongPause, "long-pauses"),
    (Fault::ReadError, "read-errors"),
    (Fault::ClockSkew, "clock-skew"),
    (Fault::LowBandwidth, "narrow-links"),
    (Fault::TargetedMessages, "messages-of-one-kind"),
    (Fault::OvertakenRequests, "overtaken-requests"),
    (Fault::DnsError, "dns-errors"),
    (Fault::EarlyStop, "early-stops"),
    (Fault::FullDisk, "full-disks"),
    (Fault::SlowDisk, "slow-disks"),
    (Fault::ThreadPause, "thread-pauses"),
    (Fault::PacketLoss, "packet-loss"),
    (Fault::LeaderIsolation, "leader-isolation"),
];

/// The kinds that a profile can list. It gets the last one from its [timing](crate::workload::FaultTiming).
pub(crate) const PROFILE_KINDS: &[Fault] = Fault::ALL.split_at(Fault::LeaderIsolation as usize).0;

impl Fault {
    /// Every kind.
    pub const ALL: &[Fault] = &{
        let (mut all, mut index) = ([Fault::Kill; NAMES.len()], 0);
        while index < all.len() {
            all[index] = NAMES[index].0;
            assert!(all[index] as usize == index, "`name` relies on this order");
            index += 1;
        }
        all
    };

    /// The name in profiles, upgrade paths and summaries.
    pub fn name(self) -> &'static str {
        NAMES[self as usize].1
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
#[error("unknown fault `{0}`: there are {known}", known = names(PROFILE_KINDS).join(", "))]
pub struct UnknownFault(pub String);

pub(crate) fn names(kinds: &[Fault]) -> Vec<&'static str> {
    kinds.iter().map(|kind| kind.name()).collect()
}

pub(crate) fn parse_kind(name: &str) -> Result<Fault, UnknownFault> {
    let kind = PROFILE_KINDS.iter().find(|kind| kind.name() == name);
    kind.copied().ok_or_else(|| UnknownFault(name.to_owned()))
}
