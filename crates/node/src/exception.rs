//! The Java exceptions that Kafka logs for fatal faults.
//!
//! Each function returns the unqualified class name of the root cause; `None` if Kafka throws nothing or the class varies.

use disk::{DiskError, Operation, path};
use image::{ApplyError, LoadingFault, RecordFault};
use quorum_controller::offset_control::OffsetError;
use quorum_controller::{
    ActivationError, BootstrapError, CheckpointError, FatalFault, ReplayError,
};
use raft::{Assertion, RaftFault};
use raft_log::log::{LogAppendError, OpenError};
use raft_log::{Corrupt, CorruptionKind, FileKind};
use records::feature::{METADATA_VERSION, MetadataVersion};
use releases::Rules;

use crate::{BrokerFault, DirectoryRefusal};

type Exception = Option<&'static str>;

const ILLEGAL_ARGUMENT: Exception = Some("IllegalArgumentException");
const ILLEGAL_STATE: Exception = Some("IllegalStateException");
const KAFKA: Exception = Some("KafkaException");
const NUMBER_FORMAT: Exception = Some("NumberFormatException");
const RUNTIME: Exception = Some("RuntimeException");

/// Source: `4.4:core/…/server/KafkaRaftServer.scala`, `4.4:server-common/…/MetaPropertiesEnsemble.java`.
pub(crate) fn for_directories(refusal: &DirectoryRefusal) -> Exception {
    match refusal {
        DirectoryRefusal::MetadataLogElsewhere { .. } => KAFKA,
        _ => RUNTIME,
    }
}

pub(crate) fn for_raft_at_start(fault: &RaftFault) -> Exception {
    match fault {
        // A node that had voted for itself restarts as a candidate. The constructor of that state throws if the node is not a voter
        // (`4.4:raft/…/CandidateState.java`).
        RaftFault::Assertion(Assertion::IsVoter, _) => ILLEGAL_ARGUMENT,
        _ => for_raft(fault),
    }
}

/// Source: `4.4:raft/…/KafkaRaftClient.java`, `QuorumState.java`, `LeaderState.java`, `KafkaRaftLog.java`;
/// `4.4:storage/…/UnifiedLog.java`, `LeaderEpochFileCache.java`.
pub(crate) fn for_raft(fault: &RaftFault) -> Exception {
    match fault {
        RaftFault::Disk(error) => for_disk(error),
        RaftFault::Corrupt(corrupt) => for_corruption(corrupt),
        RaftFault::Open(OpenError::SnapshotName(error)) => for_snapshot_name(&error.name),
        RaftFault::Open(OpenError::SegmentName { .. }) => NUMBER_FORMAT,
        RaftFault::Open(OpenError::InconsistentTopicId { .. }) => {
            Some("InconsistentTopicIdException")
        }
        RaftFault::Append(LogAppendError::TooLarge { .. }) => Some("RecordBatchTooLargeException"),
        RaftFault::OffsetOutOfRange(_) => Some("OffsetOutOfRangeException"),
        RaftFault::NoLastEpoch(_) => KAFKA,
        RaftFault::Append(LogAppendError::Empty | LogAppendError::InvalidEpochEntry { .. })
        | RaftFault::Truncate(_)
        | RaftFault::Assertion(Assertion::LeaderHasEndpoints | Assertion::ResponderIsVoter, _) => {
            ILLEGAL_ARGUMENT
        }
        RaftFault::Open(OpenError::InconsistentSnapshots { .. })
        | RaftFault::Assertion(
            Assertion::IsFollower
            | Assertion::IsNotLeader
            | Assertion::IsVoter
            | Assertion::LeaderIsConsistent
            | Assertion::RequestIsValid,
            _,
        ) => ILLEGAL_STATE,
        _ => None,
    }
}

/// An error on an open file is a plain `IOException`. For an error on a path the subclass varies, except for a missing checkpoint.
pub(crate) fn for_disk(error: &DiskError) -> Exception {
    match error {
        DiskError::NotFound { path, .. } => {
            let kind = FileKind::from_name(path::file_name(path));
            (kind == FileKind::Checkpoint).then_some("NoSuchFileException")
        }
        DiskError::Failed {
            operation: Operation::Append | Operation::Sync | Operation::Truncate,
            ..
        } => Some("IOException"),
        _ => None,
    }
}

/// Source: `4.4:raft/…/snapshot/RecordsSnapshotReader.java`, `4.4:raft/…/FileQuorumStateStore.java`.
fn for_corruption(corrupt: &Corrupt) -> Exception {
    match corrupt.flaw? {
        CorruptionKind::Batch => Some("CorruptRecordException"),
        CorruptionKind::NoSnapshotHeader => ILLEGAL_STATE,
        CorruptionKind::EmptyQuorumState => Some("EOFException"),
        CorruptionKind::JsonSyntax => Some("JsonParseException"),
    }
}

/// Kafka parses characters 0..20 as the offset, and then 21..31 as the epoch (`4.4:raft/…/snapshot/Snapshots.java`).
fn for_snapshot_name(name: &str) -> Exception {
    let offset: String = name.chars().take(20).collect();
    match name.chars().count() {
        20..31 if offset.parse::<i64>().is_err() => NUMBER_FORMAT,
        ..31 => Some("StringIndexOutOfBoundsException"),
        _ => NUMBER_FORMAT,
    }
}

/// Source: `3.9:metadata/…/bootstrap/BootstrapMetadata.java`, `4.4:server-common/…/MetadataVersion.java`.
pub(crate) fn for_bootstrap(refusal: &BootstrapError) -> Exception {
    match refusal {
        BootstrapError::NoMetadataVersion { .. } | BootstrapError::BelowMinimum { .. } => RUNTIME,
        BootstrapError::UnknownLevel { .. } => ILLEGAL_ARGUMENT,
        BootstrapError::UnknownConfigured(_)
        | BootstrapError::BothFiles(_)
        | BootstrapError::MissingFile => None,
    }
}

/// Source: `4.4:metadata/…/image/loader/MetadataBatchLoader.java`; `FeaturesImage.java` and the deltas in
/// `4.4:metadata/…/image`.
pub(crate) fn for_loader(fault: &LoadingFault) -> Exception {
    match fault {
        LoadingFault::LogRecord {
            reason: RecordFault::Apply(reason),
            ..
        }
        | LoadingFault::SnapshotRecord { reason, .. } => match reason {
            ApplyError::UnknownMetadataVersion { .. } => ILLEGAL_ARGUMENT,
            ApplyError::UnknownBroker { .. }
            | ApplyError::OtherBrokerEpoch { .. }
            | ApplyError::UnknownAcl { .. } => ILLEGAL_STATE,
            ApplyError::DeletedTopic { .. } => Some("NullPointerException"),
            ApplyError::UnknownTopic { .. } | ApplyError::UnknownPartition { .. } => RUNTIME,
            _ => None,
        },
        LoadingFault::LogRecord { .. } => RUNTIME,
        LoadingFault::NoMetadataVersion { .. } => ILLEGAL_STATE,
        LoadingFault::UnreadableBatch { .. } | LoadingFault::UnreadableSnapshot { .. } => None,
    }
}

/// Source: `ActivationRecordsGenerator.java` and the control managers in `4.4:metadata/…/controller`.
pub(crate) fn for_controller(fault: &FatalFault, rules: &Rules) -> Exception {
    match fault {
        FatalFault::Activation(ActivationError::Bootstrap(refusal))
        | FatalFault::Checkpoint {
            reason: CheckpointError::Bootstrap(refusal),
            ..
        } => for_bootstrap(refusal),
        FatalFault::Activation(_) => RUNTIME,
        // `OwnRecord`: the active controller failed to apply a record that it had just written.
        FatalFault::OwnRecord { reason, .. }
        | FatalFault::CommittedRecord { reason, .. }
        | FatalFault::SnapshotRecord { reason, .. } => for_replay(reason, rules),
        _ => None,
    }
}

/// The controller has its own checks, so the same record can raise a different exception than in the loader.
fn for_replay(error: &ReplayError, rules: &Rules) -> Exception {
    let is_unknown_version = |level| {
        rules
            .features
            .metadata_version(MetadataVersion(level))
            .is_none()
    };
    match error {
        // The loader fails at the same record. Return its exception: Kafka always logs that one, but may halt before
        // it logs the controller's.
        ReplayError::UnsupportedFeatureLevel { name, level, .. }
            if name == METADATA_VERSION && is_unknown_version(*level) =>
        {
            ILLEGAL_ARGUMENT
        }
        ReplayError::Apply(ApplyError::UnknownMetadataVersion { .. }) => ILLEGAL_ARGUMENT,
        ReplayError::DirectoryTaken { .. } | ReplayError::DirectoryTwice { .. } => ILLEGAL_STATE,
        ReplayError::UnsupportedFeatureLevel { .. }
        | ReplayError::NotRegistered { .. }
        | ReplayError::DuplicateTopic { .. }
        | ReplayError::ProducerIdsGoBack { .. }
        | ReplayError::Offsets(
            OffsetError::TransactionInSnapshot(_)
            | OffsetError::NestedTransaction { .. }
            | OffsetError::NoOpenTransaction { .. },
        )
        | ReplayError::Apply(
            ApplyError::UnknownBroker { .. }
            | ApplyError::OtherBrokerEpoch { .. }
            | ApplyError::UnknownPartition { .. },
        ) => RUNTIME,
        _ => None,
    }
}

/// Source: `3.9:core/…/log/LogManager.scala`, `4.4:storage/…/LocalLog.java`.
pub(crate) fn for_broker(fault: &BrokerFault) -> Exception {
    match fault {
        // The startup waits for a future, which the timeout cancels (`4.4:server/…/BrokerLifecycleManager.java`).
        BrokerFault::NotRegistered { .. } => Some("CancellationException"),
        BrokerFault::UnknownFolder { .. } => KAFKA,
        BrokerFault::DuplicatePartition { .. } => ILLEGAL_STATE,
        BrokerFault::TopicConfig { .. } => Some("ConfigException"),
        BrokerFault::TopicId { .. } | BrokerFault::Disk(_) => None,
    }
}
