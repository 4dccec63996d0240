use std::fmt;

use listener::{Event, LeaderAndEpoch};
use records::OffsetAndEpoch;

/// A component that registers with the raft client as a `RaftClient.Listener`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Listener {
    Loader,
    Controller,
    /// A passive listener that only records its callbacks and never appends.
    Recorder,
}

impl Listener {
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// A callback from raft to a listener, without its records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Callback {
    /// `handleLoadSnapshot`
    LoadSnapshot(OffsetAndEpoch),
    /// `handleLoadBootstrap`
    LoadBootstrap(OffsetAndEpoch),
    /// `handleCommit`, with the first and the last committed offset.
    Commit(i64, i64),
    /// `handleLeaderChange`
    LeaderChange(LeaderAndEpoch),
    BeginShutdown,
}

impl Callback {
    pub(crate) fn from_event(event: &Event) -> Self {
        match event {
            Event::LoadSnapshot(reader) => Callback::LoadSnapshot(reader.snapshot_id),
            Event::LoadBootstrap(reader) => Callback::LoadBootstrap(reader.snapshot_id),
            Event::Commit(committed) => {
                Callback::Commit(committed.base_offset, committed.last_offset())
            }
            Event::LeaderChange(leader) => Callback::LeaderChange(*leader),
            Event::BeginShutdown => Callback::BeginShutdown,
        }
    }
}

impl fmt::Display for Callback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Callback::LoadSnapshot(OffsetAndEpoch { offset, epoch }) => {
                write!(f, "handleLoadSnapshot of the snapshot {offset}-{epoch}")
            }
            Callback::LoadBootstrap(OffsetAndEpoch { offset, epoch }) => {
                write!(f, "handleLoadBootstrap of the snapshot {offset}-{epoch}")
            }
            Callback::Commit(first, last) => write!(f, "handleCommit of offsets {first} to {last}"),
            Callback::LeaderChange(LeaderAndEpoch { leader, epoch }) => match leader {
                Some(leader) => write!(f, "handleLeaderChange: node {leader} leads epoch {epoch}"),
                None => write!(f, "handleLeaderChange: nobody leads epoch {epoch}"),
            },
            Callback::BeginShutdown => f.write_str("beginShutdown"),
        }
    }
}
