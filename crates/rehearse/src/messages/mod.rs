//! Tracks whether topic messages survive a run. No message is read, produced or consumed: each replica is modelled by a log summary.
//!
//! Reading order: `log` (the summary, and log truncation), `batch_headers`, `partition`, `directory`, `shutdown`, `partitions` and `copy_age` (the input replicas),
//! `placement` (each broker's directories), `log_configs` (retention), `broker_start` (what a start does to each replica),
//! `replication` (followers take their leader's log), `comparison` (kept or lost),
//! `unknown` (why neither is proven), [`Messages`] (the result), `elections` (an order of broker starts that keeps the most messages).

mod batch_headers;
mod broker_start;
mod comparison;
mod copies;
mod copy_age;
mod directory;
mod disks;
mod elections;
mod irregular;
mod log;
mod log_configs;
mod partition;
mod partitions;
mod placement;
mod replication;
mod shutdown;
mod unknown;

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;

use engine::describe::nodes;
use records::NodeId;
use serde::{Serialize, Serializer};

pub(crate) use self::broker_start::{BrokerStart, Effect, Replica};
pub(crate) use self::copies::CopySummaries;
pub use self::copies::Segments;
pub(crate) use self::disks::{has_new_disks, mismatched_disk_owner};
pub(crate) use self::elections::{Candidacy, Stage};
pub(crate) use self::log_configs::{LogConfigs, UNCLEAN_ELECTION, is_true};
pub(crate) use self::partition::Agreement;
pub(crate) use self::partitions::{Dates, Metadata, Partitions};
pub(crate) use self::placement::Placement;
pub(crate) use self::replication::{Replication, electable};
pub(crate) use self::shutdown::has_clean_shutdown_marker;
pub use self::unknown::{UnknownReason, UnknownReplica, UnreadFolder};

/// The comparison of each partition's leader with the replicas that were on disk before the run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[allow(clippy::struct_excessive_bools, reason = "independent observations")]
pub struct Messages {
    pub losses: BTreeSet<MessageLoss>,
    /// The number of partitions without a leader, or with a replica whose log end or epochs are not in the input.
    pub unchecked: usize,
    /// The replicas that could not be verified, with the reason. Empty if no broker is in the input at all.
    pub unknown: BTreeSet<UnknownReplica>,
    /// Whether a registered broker is not in the input. Its disks may hold messages of partitions that the input metadata lacks.
    pub lacks_broker: bool,
    /// Whether the replicas were compared with their leaders. The state cannot be [`MessageState::Kept`] otherwise.
    is_compared: bool,
    /// Whether any partition was compared without an unknown replica.
    pub(crate) has_checked_partition: bool,
    /// Whether a partition lost records in the phase in which a directory assignment emptied its eligible leader replicas.
    pub(crate) has_cleared_elr: bool,
    /// The partitions whose leader has begun with an empty log, while the input does not show what another replica held.
    pub(crate) with_empty_leader: BTreeSet<String>,
}

/// A summary of [`Messages`], ordered from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum MessageState {
    Kept,
    Unchecked,
    PossiblyLost,
    Lost,
}

/// Records of a partition that its leader lacks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub struct MessageLoss {
    /// The topic and partition number, such as `orders-0`.
    pub partition: String,
    /// The nodes whose directories hold the records. Empty if they were gone before the start.
    #[serde(serialize_with = "crate::serial::ids")]
    pub held_by: Vec<NodeId>,
    /// `None` if the input files do not show the offsets.
    pub first_offset: Option<i64>,
    pub last_offset: Option<i64>,
    /// `true` if a run lost committed records: those below a checkpointed high watermark. `false` if the records may be uncommitted, or if
    /// only a different election result would lose them.
    pub certain: bool,
    #[serde(skip)]
    pub(crate) elsewhere: Option<Elsewhere>,
}

/// Where lost records may be, other than in the given replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Elsewhere {
    /// A copy that was not read.
    UnloadedCopy,
    /// An in-sync replica that is not in the input.
    AbsentBroker,
}

impl Messages {
    pub fn state(&self) -> MessageState {
        match self.losses.iter().map(|loss| loss.certain).max() {
            Some(true) => MessageState::Lost,
            Some(false) => MessageState::PossiblyLost,
            None if self.is_compared && self.unchecked == 0 && !self.lacks_broker => {
                MessageState::Kept
            }
            None => MessageState::Unchecked,
        }
    }

    /// Whether every message on the given disks is shown to be kept. Killed brokers may have had more, so the state can be unchecked.
    pub fn keeps_given(&self) -> bool {
        let is_killed = |replica: &UnknownReplica| replica.reason == UnknownReason::NoCleanShutdown;
        let killed = self.unknown.iter().filter(|replica| is_killed(replica));
        let partitions: BTreeSet<_> = killed.map(|replica| &replica.partition).collect();
        self.losses.is_empty()
            && self.is_compared
            && !self.lacks_broker
            && self.unknown.iter().all(is_killed)
            && self.unchecked <= partitions.len()
    }

    /// Adds the result of another run.
    pub(crate) fn add(&mut self, other: &Messages) {
        self.losses.extend(other.losses.iter().cloned());
        MessageLoss::dedup(&mut self.losses);
        self.unchecked = self.unchecked.max(other.unchecked);
        self.unknown.extend(other.unknown.iter().cloned());
        self.is_compared |= other.is_compared;
        self.has_checked_partition |= other.has_checked_partition;
        self.has_cleared_elr |= other.has_cleared_elr;
        self.lacks_broker |= other.lacks_broker;
    }

    /// The number of partitions that lose records which an input directory still holds.
    pub(crate) fn lossy_partition_count(&self) -> usize {
        let recoverable = self.losses.iter().filter(|loss| !loss.held_by.is_empty());
        let names: BTreeSet<&str> = recoverable.map(|loss| loss.partition.as_str()).collect();
        names.len()
    }
}

impl Serialize for Messages {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let object = serde_json::json!({
            "state": self.state(),
            "unchecked_partitions": self.unchecked,
            "unknown": self.unknown,
            "losses": self.losses,
        });
        object.serialize(serializer)
    }
}

impl MessageLoss {
    fn new(
        partition: &partition::Partition,
        mut held_by: Vec<NodeId>,
        offsets: Option<Range<i64>>,
        certain: bool,
    ) -> Self {
        held_by.sort_unstable();
        held_by.dedup();
        let copy = partition.unloaded_copies().next();
        MessageLoss {
            partition: partition.name(),
            held_by,
            first_offset: offsets.as_ref().map(|offsets| offsets.start),
            last_offset: offsets.map(|offsets| offsets.end - 1),
            certain,
            elsewhere: copy.map(|_| Elsewhere::UnloadedCopy),
        }
    }

    /// Whether the records are on no given replica, but may be in a copy that Kafka does not load.
    pub(crate) fn may_be_in_unloaded_copy(&self) -> bool {
        self.held_by.is_empty() && self.elsewhere == Some(Elsewhere::UnloadedCopy)
    }

    /// Joins the ranges that overlap, as those of runs with different leaders do, and removes the possible losses that are certain.
    pub(crate) fn dedup(losses: &mut BTreeSet<MessageLoss>) {
        let mut joined: Vec<MessageLoss> = Vec::new();
        // The order is by partition, holders and first offset.
        for loss in std::mem::take(losses) {
            let all = joined.iter_mut().rev();
            let mut same_holders = all.take_while(|other| other.has_holders_of(&loss));
            let earlier = same_holders.find(|other| {
                let gap = loss.first_offset.zip(other.last_offset);
                other.certain == loss.certain && gap.is_some_and(|(first, last)| first - 1 <= last)
            });
            match earlier {
                Some(earlier) => earlier.last_offset = earlier.last_offset.max(loss.last_offset),
                None => joined.push(loss),
            }
        }
        for group in joined.chunk_by(MessageLoss::has_holders_of) {
            let is_new = |loss: &&MessageLoss| {
                loss.certain
                    || !group
                        .iter()
                        .any(|other| other.certain && other.covers(loss))
            };
            losses.extend(group.iter().filter(is_new).cloned());
        }
    }

    fn has_holders_of(&self, other: &MessageLoss) -> bool {
        (&self.partition, &self.held_by) == (&other.partition, &other.held_by)
    }

    /// Whether every record of `other` is among these, on the same nodes.
    pub(crate) fn covers(&self, other: &MessageLoss) -> bool {
        self.has_holders_of(other)
            && self.first_offset.is_some() == other.first_offset.is_some()
            && self.first_offset <= other.first_offset
            && other.last_offset <= self.last_offset
    }
}

impl fmt::Display for MessageLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.partition)?;
        match self.first_offset.zip(self.last_offset) {
            Some((first, last)) if first == last => write!(f, " offset {first}")?,
            Some((first, last)) => write!(f, " offsets {first} to {last}")?,
            None => {}
        }
        match (self.held_by.as_slice(), self.elsewhere) {
            ([], Some(Elsewhere::AbsentBroker)) => f.write_str(" (on a broker that is not given)"),
            ([], Some(Elsewhere::UnloadedCopy)) => {
                f.write_str(" (perhaps in a copy that Kafka does not load)")
            }
            ([], None) => f.write_str(" (on no given replica)"),
            (ids, _) => write!(f, " (in the given files of {})", nodes(ids)),
        }
    }
}
