//! The events and state changes of a simulation that the invariant checkers receive.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use determinism::Time;
use image::MetadataImage;
use listener::ContractViolation;
use raft::message::{ApiKey, Errors};
use raft_log::SourceKind;
use raft_log::batch::Batch;
use records::control::VotersRecord;
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch, ReplicaKey};
use releases::Rules;
use releases::raft::SnapshotAlignment;

use super::admin_model::{Request, Response, Server};
use super::content::CommittedBatch;
use crate::config_value::redact_if_secret;

/// An event or a state change on one node.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    pub node: NodeId,
    pub what: Observed<'a>,
}

/// The content of an observation.
#[derive(Clone, Copy, Debug)]
pub enum Observed<'a> {
    /// A process started. The content of its disk is reported next, as if it had just been written.
    Started,
    /// The disk's content was replaced externally, so the node's earlier guarantees no longer apply.
    DiskReplaced,
    /// A power loss has interrupted a sync, and so has taken back what the process wrote last. Nothing that depends on it has left the
    /// process, unless that leads. `election` is the epoch and the vote that are left in `quorum-state`, if the loss has changed them.
    SyncInterrupted {
        election: Option<(i32, Option<NodeId>)>,
    },
    /// The epoch in the replica's memory.
    Epoch(i32),
    /// The content of `quorum-state` changed.
    Election {
        epoch: i32,
        /// The node that received the vote.
        voted: Option<NodeId>,
    },
    /// The replica became the leader of this epoch.
    Leads(i32),
    Appended(&'a Batch),
    /// The log was truncated to this end offset.
    Truncated(i64),
    /// The log start offset moved to this offset. [`Self::LogBegins`] reports it together with the latest snapshot.
    LogStart(i64),
    HighWatermark(i64),
    /// A high watermark covers this batch for the first time. Batches are reported in offset order.
    Committed(&'a CommittedBatch),
    /// A controller completed its activation.
    Activated(&'a ObservedActivation),
    /// The controller loaded a snapshot of committed records.
    SnapshotLoaded(SnapshotContent),
    /// A node loaded the bootstrap records of the zero checkpoint (the snapshot at offset 0) as committed, although they are in no log.
    RecordsFromZeroCheckpoint,
    /// The high watermark of a leader changed.
    Commits {
        offset: i64,
        voters: Voters<'a>,
    },
    /// The election state of a process has changed, in its memory or in its durable files.
    Beliefs {
        /// According to the memory of the process.
        memory: ElectionState,
        /// According to `quorum-state` and the log on disk.
        files: ElectionState,
    },
    /// A periodic sample of a leader's check-quorum state.
    Leading(Leadership),
    /// A process received this version of a raft request for the first time.
    Request {
        api: ApiKey,
        version: i16,
        /// The rules of the release that received it.
        receiver: &'a Rules,
    },
    /// An administrator requested a change.
    Asked {
        /// Pairs the request with its response.
        number: u32,
        /// The requested change.
        wish: &'a AdminChange,
    },
    /// An administrator received the response to the [`Self::Asked`] request with the same `number`.
    Answered {
        number: u32,
        answer: AdminOutcome,
    },
    /// An administrator sent a request to this node. Reported only in a strict run, which also checks responses against a model.
    Requested {
        number: u32,
        request: &'a Request,
        /// The process that will receive it.
        server: &'a Server,
    },
    /// In a strict run, the response to a [`Self::Requested`] request arrived.
    Responded {
        number: u32,
        response: &'a Response,
    },
    /// A client received the finalized features from a node.
    ToldFeatures {
        /// The finalized features epoch, which is a log offset; `None` if the node has not loaded metadata.
        epoch: Option<i64>,
        /// The level of each feature except kraft.version.
        levels: &'a BTreeMap<String, i16>,
    },
    Formatted(FormattedDisk<'a>),
    /// A process continued before a write was synced. The text names the data, such as `quorum-state`.
    NotDurable(&'static str),
    /// The running process added a snapshot (a checkpoint file).
    Checkpoint {
        id: OffsetAndEpoch,
        /// The offsets at which the release allows snapshots to end.
        alignment: SnapshotAlignment,
    },
    /// The content of a new snapshot.
    CheckpointContent {
        id: OffsetAndEpoch,
        voters: Option<&'a VotersRecord>,
        /// The metadata records up to the first unreadable one.
        records: &'a [VersionedRecord],
    },
    /// The log start offset or the latest snapshot changed.
    LogBegins(LogStartState),
    /// The metadata loader published an image.
    Image(ObservedImage<'a>),
    /// The controller's metadata at its last stable offset (committed, and outside a transaction) changed.
    Stable(ObservedImage<'a>),
    /// A broker process has started on a known release.
    BrokerStarted {
        incarnation: records::Uuid,
        rules: &'a Rules,
    },
    /// A broker's metadata image changed.
    BrokerImage(ObservedImage<'a>),
    /// Raft invoked a listener's callbacks in a way that the `RaftClient.Listener` contract forbids.
    Contract(ContractViolation),
}

impl<'a> Observed<'a> {
    /// An administrator requested `change`. `number` pairs the request with its response.
    pub fn change_requested(number: u32, change: &'a AdminChange) -> Self {
        Self::Asked {
            number,
            wish: change,
        }
    }

    /// A client received the finalized features from a node.
    pub fn features_reported(epoch: Option<i64>, levels: &'a BTreeMap<String, i16>) -> Self {
        Self::ToldFeatures { epoch, levels }
    }
}

/// The election state of a replica, and the end of its log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ElectionState {
    pub epoch: i32,
    pub leader: Option<NodeId>,
    /// The replica that received the vote of this epoch.
    pub voted: Option<ReplicaKey>,
    pub log_end: i64,
}

/// The state of a leader's contact with its voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    pub epoch: i32,
    /// The time since a majority of the voters last fetched. The leader counts toward the majority if it is a voter.
    pub unheard_for: Time,
    /// The check-quorum timeout: the leader must resign once `unheard_for` exceeds it.
    pub limit: Time,
    pub is_voter: bool,
}

/// The options of a `kafka-storage format` command, and the content that it wrote.
#[derive(Clone, Copy, Debug)]
pub struct FormattedDisk<'a> {
    /// The initial voters requested on the command line.
    pub given_voters: &'a [NodeId],
    /// The voters on the disk, if there are any.
    pub voters: Option<&'a VotersRecord>,
    /// The expected default feature levels above 0. Excludes kraft.version and features with an explicitly requested level.
    pub levels: &'a [(&'a str, i16)],
    /// The bootstrap records on the disk.
    pub records: &'a [VersionedRecord],
}

/// A change that an administrator requests.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AdminChange {
    AddVoter(ReplicaKey),
    RemoveVoter(ReplicaKey),
    /// The name of the feature, and its new level.
    SetFeature(String, i16),
    CreateTopic(String),
    DeleteTopic(String),
    /// The name of the topic, the key and the new value.
    SetTopicConfig(String, String, String),
    /// An `APPEND` or `SUBTRACT` on a list config: the name of the topic, and the key.
    EditTopicConfig(String, String),
}

impl AdminChange {
    /// Whether one of the `requested` changes asks for this one. An append to or a subtraction from a list config matches any new value.
    pub(crate) fn is_among(&self, requested: &BTreeSet<AdminChange>) -> bool {
        requested.contains(self)
            || matches!(self, Self::SetTopicConfig(topic, key, _)
                if requested.contains(&Self::EditTopicConfig(topic.clone(), key.clone())))
    }
}

impl fmt::Display for AdminChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            AdminChange::AddVoter(key) => write!(f, "add voter {key}"),
            AdminChange::RemoveVoter(key) => write!(f, "remove voter {key}"),
            AdminChange::SetFeature(name, level) => write!(f, "{name} {level}"),
            AdminChange::CreateTopic(name) => write!(f, "create topic {name}"),
            AdminChange::DeleteTopic(name) => write!(f, "delete topic {name}"),
            AdminChange::EditTopicConfig(name, key) => write!(f, "edit {key} of topic {name}"),
            AdminChange::SetTopicConfig(name, key, value) => {
                write!(f, "{key}={} of topic {name}", redact_if_secret(key, value))
            }
        }
    }
}

/// The outcome of an admin request, according to its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdminOutcome {
    /// The change was made.
    Confirmed,
    /// The change will not be made.
    Refused,
    /// The response is inconclusive, as after a timeout: the change may or may not be made.
    Inconclusive,
}

impl AdminOutcome {
    /// The meaning of the error code of a whole response.
    pub fn from_code(code: Errors) -> Self {
        match code {
            Errors::NONE => AdminOutcome::Confirmed,
            Errors::REQUEST_TIMED_OUT
            | Errors::NOT_CONTROLLER
            | Errors::NOT_LEADER_OR_FOLLOWER
            | Errors::FENCED_LEADER_EPOCH
            | Errors::UNKNOWN_SERVER_ERROR
            | Errors::BROKER_NOT_AVAILABLE => AdminOutcome::Inconclusive,
            _ => AdminOutcome::Refused,
        }
    }
}

/// Whether a loaded snapshot sets metadata.version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotContent {
    WithMetadataVersion,
    WithoutMetadataVersion,
}

/// The voter set from which a leader computes its majority.
#[derive(Clone, Copy, Debug)]
pub struct Voters<'a> {
    pub count: usize,
    /// The voters whose disks still have the directory id from the voter set. In a static quorum, these are all voters.
    pub intact: &'a [NodeId],
}

impl<'a> Voters<'a> {
    /// `count` voters, of which the `intact` ones still have the directory id from the voter set.
    pub fn new(count: usize, intact: &'a [NodeId]) -> Self {
        Self { count, intact }
    }
}

/// The start of a log, and its latest snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogStartState {
    pub start: i64,
    /// The durable snapshot with the highest id.
    pub latest: Option<OffsetAndEpoch>,
}

/// A node's metadata image, with the offset of its last record.
#[derive(Clone, Copy, Debug)]
pub struct ObservedImage<'a> {
    /// Offset of the last included record; −1 if there is none.
    pub offset: i64,
    pub hash: u64,
    pub image: &'a MetadataImage,
    /// The rules of the release that computed the image.
    pub rules: &'a Rules,
}

/// The result of one activation, in which a controller becomes active and writes its first records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedActivation {
    pub epoch: i32,
    /// Where the controller read its bootstrap records.
    pub source: SourceKind,
    /// The bootstrap records that the release should use on this disk; several alternatives if the disk is ambiguous.
    pub expected: Vec<ExpectedBootstrap>,
    /// The records that `kafka-storage format` wrote to `source`; empty if the controller used built-in defaults.
    pub formatted: Vec<VersionedRecord>,
    /// All records of the activation, in order.
    pub written: Vec<VersionedRecord>,
    /// The log end offset after the activation.
    pub end_offset: i64,
}

/// The records that an activation must write into an empty log, without the markers of its transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExpectedBootstrap {
    pub source: SourceKind,
    pub records: Vec<VersionedRecord>,
}

impl ExpectedBootstrap {
    /// Expects these records from this source.
    pub fn new(source: SourceKind, records: Vec<VersionedRecord>) -> Self {
        ExpectedBootstrap { source, records }
    }
}
