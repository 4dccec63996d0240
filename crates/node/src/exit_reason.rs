//! Classifies the fatal faults of a process.

use std::fmt;

use image::{ApplyError, LoadingFault, RecordFault};
use quorum_controller::{
    ActivationError, BootstrapError, CheckpointError, FatalFault, ReplayError,
};
use raft::{Assertion, RaftFault};
use raft_log::log::LogAppendError;

/// Why a process exited by itself, or did not start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[non_exhaustive]
#[strum(serialize_all = "kebab-case")]
pub enum ExitReason {
    Configuration,
    /// The log directories are not formatted, or belong to another node.
    Directories,
    /// The release's rules refuse a directory with both bootstrap files, or with neither.
    BootstrapFiles,
    /// The node belongs to a dynamic quorum, and its release has only static ones.
    DynamicQuorum,
    DiskError,
    DamagedFile,
    /// A feature level is below the range that the Kafka release supports.
    LevelTooOld,
    /// A feature level is above the range that the Kafka release supports.
    LevelTooNew,
    NoMetadataVersion,
    /// A record breaks the rules of metadata transactions, such as an end marker without a begin marker.
    Transaction,
    /// A record cannot be applied for another reason.
    Replay,
    #[strum(serialize = "raft-assertion")]
    Assertion(Assertion),
    /// A batch is larger than a segment.
    BatchTooLarge,
    /// Any other fault of the raft client.
    Raft,
    /// Any other fault of the quorum controller.
    Controller,
    EndlessLoop,
    /// A broker could not register in time.
    BrokerRegistration,
    /// A log directory has a folder that is not a partition, a duplicate partition, or a truncated `partition.metadata`.
    PartitionFolders,
    /// A broker's release rejects a config of a topic.
    TopicConfig,
    /// Real Kafka classes threw an exception. Holds the throwing Java method, or the exception class if there is no stack trace.
    Thrown(&'static str),
}

impl ExitReason {
    /// The kebab-case name in JSON output.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// The camel-case name in saved `kraftsim explore` results. Unlike [`Self::name`], it includes the assertion or Java method.
    pub fn stored_name(self) -> String {
        let capitalised = |word: &str| word[..1].to_uppercase() + &word[1..];
        let camel_case = |name: &str| name.split('-').map(capitalised).collect::<String>();
        match self {
            ExitReason::Assertion(assertion) => {
                format!("Assertion({})", camel_case(assertion.name()))
            }
            ExitReason::Thrown(method) => format!("Thrown({method})"),
            other => camel_case(other.name()),
        }
    }

    fn for_unsupported_level(level: i16, min_supported: i16) -> Self {
        if level < min_supported {
            ExitReason::LevelTooOld
        } else {
            ExitReason::LevelTooNew
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Exit {
    pub reason: ExitReason,
    pub exception: Option<&'static str>,
}

/// Omits the exception: this output is hashed to compare simulation states, and the exception has no effect on a run.
impl fmt::Debug for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.reason.fmt(f)
    }
}

impl From<&RaftFault> for ExitReason {
    fn from(fault: &RaftFault) -> Self {
        match fault {
            RaftFault::Disk(_) => ExitReason::DiskError,
            RaftFault::Corrupt(_) | RaftFault::Open(_) | RaftFault::Record(_) => {
                ExitReason::DamagedFile
            }
            RaftFault::EndlessRead { .. } => ExitReason::EndlessLoop,
            RaftFault::Assertion(assertion, _) => ExitReason::Assertion(*assertion),
            RaftFault::Append(LogAppendError::TooLarge { .. }) => ExitReason::BatchTooLarge,
            _ => ExitReason::Raft,
        }
    }
}

impl From<&ApplyError> for ExitReason {
    fn from(error: &ApplyError) -> Self {
        match error {
            ApplyError::UnknownMetadataVersion { level, lowest, .. } => {
                ExitReason::for_unsupported_level(*level, *lowest)
            }
            _ => ExitReason::Replay,
        }
    }
}

impl From<&BootstrapError> for ExitReason {
    fn from(refusal: &BootstrapError) -> Self {
        match refusal {
            BootstrapError::NoMetadataVersion { .. } => ExitReason::NoMetadataVersion,
            BootstrapError::UnknownLevel { reason, .. } => reason.into(),
            BootstrapError::BelowMinimum { .. } => ExitReason::LevelTooOld,
            BootstrapError::UnknownConfigured(_) => ExitReason::Configuration,
            BootstrapError::BothFiles(_) | BootstrapError::MissingFile => {
                ExitReason::BootstrapFiles
            }
        }
    }
}

impl From<&LoadingFault> for ExitReason {
    fn from(fault: &LoadingFault) -> Self {
        match fault {
            LoadingFault::LogRecord {
                reason: RecordFault::Apply(reason),
                ..
            }
            | LoadingFault::SnapshotRecord { reason, .. } => reason.into(),
            LoadingFault::LogRecord { .. } => ExitReason::Transaction,
            LoadingFault::UnreadableBatch { .. } | LoadingFault::UnreadableSnapshot { .. } => {
                ExitReason::DamagedFile
            }
            LoadingFault::NoMetadataVersion { .. } => ExitReason::NoMetadataVersion,
        }
    }
}

impl From<&FatalFault> for ExitReason {
    fn from(fault: &FatalFault) -> Self {
        match fault {
            FatalFault::Activation(ActivationError::Bootstrap(refusal))
            | FatalFault::Checkpoint {
                reason: CheckpointError::Bootstrap(refusal),
                ..
            } => refusal.into(),
            FatalFault::Checkpoint {
                reason: CheckpointError::Unreadable(_),
                ..
            } => ExitReason::DamagedFile,
            FatalFault::OwnRecord { reason, .. }
            | FatalFault::CommittedRecord { reason, .. }
            | FatalFault::SnapshotRecord { reason, .. } => match reason {
                ReplayError::UnsupportedFeatureLevel { level, min, .. } => {
                    ExitReason::for_unsupported_level(*level, *min)
                }
                ReplayError::Apply(error) => error.into(),
                ReplayError::Offsets(_) => ExitReason::Transaction,
                _ => ExitReason::Replay,
            },
            FatalFault::Activation(ActivationError::ZkMigration(_)) => ExitReason::Configuration,
            _ => ExitReason::Controller,
        }
    }
}
