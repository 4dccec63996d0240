/// A kind of fault in a random run. A fault profile (a preset for random runs) sets how often each kind occurs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FaultKind {
    /// `kill -9`.
    Crash,
    /// A crash just before one of the next disk operations.
    CrashAtDisk,
    /// A power loss, now or at one of the next disk operations, in which unsynced data is lost or torn.
    PowerLoss,
    /// A clean shutdown.
    Stop,
    /// A network partition between two nodes, in one or both directions.
    Partition,
    Isolate,
    Pause,
    /// Some messages on a link are lost.
    Drop,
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
    SlowDisk,
    /// The controller or the metadata loader stalls, while the raft thread goes on.
    ThreadPause,
}

/// Each kind with its name in profiles.
pub(crate) const KINDS: [(FaultKind, &str); 22] = [
    (FaultKind::Crash, "crash"),
    (FaultKind::CrashAtDisk, "crash-at-a-disk-operation"),
    (FaultKind::PowerLoss, "power-loss"),
    (FaultKind::Stop, "stop"),
    (FaultKind::Partition, "cut"),
    (FaultKind::Isolate, "isolation"),
    (FaultKind::Pause, "pause"),
    (FaultKind::Drop, "lost-messages"),
    (FaultKind::SlowLink, "slow-links"),
    (FaultKind::DiskError, "disk-errors"),
    (FaultKind::BrokenConnections, "broken-connections"),
    (FaultKind::LongPause, "long-pauses"),
    (FaultKind::ReadError, "read-errors"),
    (FaultKind::ClockSkew, "clock-skew"),
    (FaultKind::LowBandwidth, "narrow-links"),
    (FaultKind::TargetedMessages, "messages-of-one-kind"),
    (FaultKind::OvertakenRequests, "overtaken-requests"),
    (FaultKind::DnsError, "dns-errors"),
    (FaultKind::EarlyStop, "early-stops"),
    (FaultKind::FullDisk, "full-disks"),
    (FaultKind::SlowDisk, "slow-disks"),
    (FaultKind::ThreadPause, "thread-pauses"),
];

/// A profile lists a fault kind that does not exist.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown fault `{0}`: there are {known}", known = KINDS.map(|(_, name)| name).join(", "))]
pub struct UnknownFault(pub String);

/// Looks up a row of [`KINDS`] by its name.
pub(crate) fn parse_kind(name: &str) -> Result<(FaultKind, &'static str), UnknownFault> {
    let mut rows = KINDS.into_iter();
    rows.find(|(_, known)| *known == name)
        .ok_or_else(|| UnknownFault(name.to_owned()))
}
