//! What a [promise](crate::invariant::Promise) may know about a run. No type in this file leads to a release or to its rules, so a promise that
//! tries to read them does not compile.

use std::collections::BTreeMap;

use determinism::Time;
use image::MetadataImage;
use listener::ContractViolation;
use node::{Callback, HandledRequest, Lifecycle, Listener, LoaderView, NodeView, Thread};
use protocol::controller::ControllerRequest;
use raft::{Role, VoterSet};
use raft_log::batch::Batch;
use records::control::VotersRecord;
use records::feature::VersionRange;
use records::{NodeId, OffsetAndEpoch, ReplicaKey, Uuid};

use crate::content::CommittedBatch;
use crate::inspection::{
    Bootstrap, Elections, EventRate, FormattedFiles, Inspection, LogFiles, UnusedDirectory,
};
use crate::metadata_facts::{Change, Exchange, Operations};
use crate::observation::{
    AdminChange, AdminOutcome, ElectionState, Leadership, LogStartState, Observed, SnapshotContent,
    Voters,
};

/// The part of an [`Observed`] event or of an [`Inspection`] that does not depend on a release's rules. These two document most fields.
#[derive(Clone, Copy, Debug)]
pub enum Fact<'a> {
    Started,
    DiskReplaced,
    SyncInterrupted {
        election: Option<(i32, Option<NodeId>)>,
    },
    Epoch(i32),
    Election {
        epoch: i32,
        voted: Option<NodeId>,
    },
    ElectionState {
        memory: ElectionState,
        files: ElectionState,
    },
    Leads(i32),
    Leading(Leadership),
    Appended(&'a Batch),
    Truncated(i64),
    LogStart,
    LogBegins(LogStartState),
    HighWatermark(i64),
    Committed(&'a CommittedBatch),
    /// The high watermark of a leader changed.
    LeaderCommitted {
        offset: i64,
        voters: Voters<'a>,
    },
    Activated {
        epoch: i32,
        end_offset: i64,
    },
    SnapshotLoaded(SnapshotContent),
    RecordsFromZeroCheckpoint,
    SnapshotCreated(OffsetAndEpoch),
    Snapshot {
        id: OffsetAndEpoch,
        voters: Option<&'a VotersRecord>,
    },
    /// The metadata loader published an image, whose last record has this offset.
    Image {
        offset: i64,
        image: &'a MetadataImage,
    },
    ChangeRequested {
        number: u32,
        change: &'a AdminChange,
    },
    ChangeAnswered {
        number: u32,
        outcome: AdminOutcome,
    },
    FeaturesReported {
        epoch: Option<i64>,
        levels: &'a BTreeMap<String, i16>,
    },
    NotDurable(&'static str),
    Contract(ContractViolation),
    /// The high watermark of the leader of `epoch` has advanced, in a strict run.
    LeaderCommittedIn {
        offset: i64,
        epoch: i32,
    },
    /// The machine has lost power. Its log and its snapshots now reach this end offset. The loss is not yet observed otherwise.
    PowerLoss {
        end: i64,
    },
    /// A start has met an I/O error. The log and the snapshots now reach `end`. Before, they had the records below `high_watermark`,
    /// which an earlier process knew to be committed.
    StartedWithIoError {
        end: i64,
        high_watermark: i64,
    },
    /// A process has handled an event.
    Event {
        now: Time,
        process: Process<'a>,
        /// The epoch in which its controller was active before the event.
        previous_active_epoch: Option<i32>,
        /// Its latest durable snapshot.
        snapshot: Option<OffsetAndEpoch>,
        /// Whether a disk fault or an unexpected error was injected.
        has_injected_error: bool,
    },
    /// Reported once per [`PERIOD`](crate::inspection::PERIOD) for each process that is not paused.
    Periodic {
        process: Process<'a>,
        /// The ids of the voters in its files, sorted.
        stored_voters: &'a [i32],
        files: LogFiles,
    },
    /// What the process has sent since its start. Reported together with [`Self::Periodic`].
    RequestsSent {
        process: Process<'a>,
        /// The number of `UPDATE_RAFT_VOTER` requests.
        voter_updates: u32,
        /// The longest time from a failure of `FETCH_SNAPSHOT` to raft's next request.
        longest_snapshot_retry: Time,
    },
    /// Raft has taken a request from its queue.
    RaftRequest {
        process: Process<'a>,
        request: &'a HandledRequest,
        /// The node's epoch before it handled the request.
        epoch: i32,
        was_leader: bool,
        /// The candidate for which it had voted in that epoch.
        voted: Option<NodeId>,
    },
    /// The storage tool has ended, successfully or not, and a directory looks formatted.
    LooksFormatted(UnusedDirectory<'a>),
    /// A process with the controller role has started, and supports these feature levels; `None` if it has ended.
    ControllerProcess(Option<&'a [(&'static str, VersionRange)]>),
    /// A sample of recent events, most of which belonged to this node.
    EventRate(EventRate),
    /// The node has won an election.
    Elected(Elections<'a>),
    /// The storage tool has run on any disk.
    FormattedFiles(&'a FormattedFiles),
    /// The activation of this epoch has written bootstrap records.
    BootstrapIn {
        epoch: i32,
        bootstrap: Bootstrap<'a>,
    },
    /// A controller has written the bootstrap records. The committed log ends at `offset`.
    Bootstrap {
        offset: i64,
        bootstrap: Bootstrap<'a>,
    },
    /// A broker process has started with this incarnation id. Other registrations come from a scenario's own requests.
    BrokerStarted(Uuid),
    Change(&'a Change<'a>),
    Operations(&'a Operations<'a>),
    RequestArrived {
        now: Time,
        request: &'a ControllerRequest,
    },
    Exchange(&'a Exchange<'a>),
}

impl<'a> Fact<'a> {
    /// The fact in an observed event; `None` if only conformance checks use the event.
    #[inline]
    pub(crate) fn from_observed(event: &Observed<'a>) -> Option<Self> {
        Some(match *event {
            Observed::Started => Fact::Started,
            Observed::DiskReplaced => Fact::DiskReplaced,
            Observed::SyncInterrupted { election } => Fact::SyncInterrupted { election },
            Observed::Epoch(epoch) => Fact::Epoch(epoch),
            Observed::Election { epoch, voted } => Fact::Election { epoch, voted },
            Observed::Beliefs { memory, files } => Fact::ElectionState { memory, files },
            Observed::Leads(epoch) => Fact::Leads(epoch),
            Observed::Leading(leadership) => Fact::Leading(leadership),
            Observed::Appended(batch) => Fact::Appended(batch),
            Observed::Truncated(end) => Fact::Truncated(end),
            Observed::LogStart(_) => Fact::LogStart,
            Observed::LogBegins(start) => Fact::LogBegins(start),
            Observed::HighWatermark(offset) => Fact::HighWatermark(offset),
            Observed::Committed(batch) => Fact::Committed(batch),
            Observed::Commits { offset, voters } => Fact::LeaderCommitted { offset, voters },
            Observed::Activated(activation) => Fact::Activated {
                epoch: activation.epoch,
                end_offset: activation.end_offset,
            },
            Observed::SnapshotLoaded(content) => Fact::SnapshotLoaded(content),
            Observed::Checkpoint { id, .. } => Fact::SnapshotCreated(id),
            Observed::RecordsFromZeroCheckpoint => Fact::RecordsFromZeroCheckpoint,
            Observed::CheckpointContent { id, voters, .. } => Fact::Snapshot { id, voters },
            Observed::Image(view) => Fact::Image {
                offset: view.offset,
                image: view.image,
            },
            Observed::Asked { number, wish } => Fact::ChangeRequested {
                number,
                change: wish,
            },
            Observed::Answered { number, answer } => Fact::ChangeAnswered {
                number,
                outcome: answer,
            },
            Observed::ToldFeatures { epoch, levels } => Fact::FeaturesReported { epoch, levels },
            Observed::NotDurable(what) => Fact::NotDurable(what),
            Observed::Contract(violation) => Fact::Contract(violation),
            Observed::Request { .. }
            | Observed::Requested { .. }
            | Observed::Responded { .. }
            | Observed::Formatted(_)
            | Observed::Stable(_)
            | Observed::BrokerStarted { .. }
            | Observed::BrokerImage(_) => return None,
        })
    }

    /// The fact in an inspection; `None` if only conformance checks use the inspection.
    #[inline]
    pub(crate) fn from_inspection(event: &Inspection<'a>) -> Option<Self> {
        Some(match *event {
            Inspection::Fact(fact) => fact,
            Inspection::Activated {
                epoch, bootstrap, ..
            } => Fact::BootstrapIn {
                epoch,
                bootstrap: bootstrap?,
            },
            _ => return None,
        })
    }
}

/// A running process: a [`NodeView`] without its rules.
#[derive(Clone, Copy, Debug)]
pub struct Process<'a>(NodeView<'a>);

impl<'a> From<NodeView<'a>> for Process<'a> {
    fn from(node: NodeView<'a>) -> Self {
        Process(node)
    }
}

impl<'a> Process<'a> {
    /// Only this part of the configuration is exposed, because the whole names the release.
    pub(crate) fn log_config(self) -> &'a config::MetadataLogSettings {
        &self.0.config().server().metadata_log
    }

    pub(crate) fn quorum_config(self) -> &'a config::QuorumSettings {
        &self.0.config().server().quorum
    }

    /// Whether the process is in its own voter set, with other endpoints than it has now.
    pub(crate) fn has_outdated_entry(self) -> bool {
        self.0.log_kraft_version() > 0 && self.0.has_outdated_voter_entry()
    }

    /// Without broker nodes, a modelled controller lets no session expire.
    pub(crate) fn expires_sessions(self) -> bool {
        self.0.model().is_none_or(node::Node::expires_sessions)
    }

    pub(crate) fn session_timeout(self) -> Time {
        crate::inspection::LeaderSettings::of(self.0.config()).session_timeout
    }
}

macro_rules! forward {
    ($($name:ident($($argument:ident: $kind:ty)?) -> $result:ty;)*) => {
        impl<'a> Process<'a> {
            $(
                #[inline]
                pub(crate) fn $name(self $(, $argument: $kind)?) -> $result {
                    self.0.$name($($argument)?)
                }
            )*
        }
    };
}

forward! {
    active_image() -> Option<&'a MetadataImage>;
    cached_epoch_at(offset: i64) -> Option<i32>;
    callbacks() -> &'a [(Listener, Callback)];
    claim_epoch() -> Option<i32>;
    controller_fault() -> Option<&'a str>;
    directory_id() -> Uuid;
    epoch() -> i32;
    has_controller() -> bool;
    has_waiting_fetch() -> bool;
    high_watermark() -> Option<i64>;
    image() -> &'a MetadataImage;
    is_active() -> bool;
    is_spinning() -> bool;
    leader() -> Option<NodeId>;
    lifecycle() -> Lifecycle;
    loader() -> Option<LoaderView<'a>>;
    log_end() -> Option<OffsetAndEpoch>;
    log_end_offset() -> i64;
    log_start_offset() -> i64;
    next_at(thread: Thread) -> Time;
    next_write_offset() -> Option<i64>;
    role() -> Role;
    voted_key() -> Option<ReplicaKey>;
    voters() -> &'a VoterSet;
}
