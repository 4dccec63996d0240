use disk::DiskError;
use raft_log::log::{LogAppendError, NoLastEpoch, OffsetOutOfRange, OpenError, TruncateError};
use raft_log::{Corrupt, ReadError};

/// A fatal error that terminates a process: an exception of Kafka's raft thread, a failure of the disk, or a crash during a
/// disk operation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RaftFault {
    /// A disk operation failed, or the process crashed during it.
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Corrupt(#[from] Corrupt),
    #[error(transparent)]
    Open(OpenError),
    #[error(transparent)]
    Record(#[from] raft_log::batch::RecordError),
    /// The batches cannot be appended, for example because they do not start at the log end offset.
    #[error(transparent)]
    Append(LogAppendError),
    /// The truncation would remove committed records.
    #[error(transparent)]
    Truncate(TruncateError),
    #[error(transparent)]
    OffsetOutOfRange(#[from] OffsetOutOfRange),
    #[error(transparent)]
    NoLastEpoch(#[from] NoLastEpoch),
    /// Kafka would loop forever: it reads the log up to an end offset that no batch reaches.
    #[error(
        "Kafka reads the log for ever: nothing is at offset {next_offset}, and the log ends at {end_offset}"
    )]
    EndlessRead {
        /// Offset at which Kafka looks for the next batch.
        next_offset: i64,
        end_offset: i64,
    },
    /// An illegal state or argument, with a message (`IllegalStateException` and similar exceptions in Kafka).
    #[error("{0}")]
    Illegal(String),
    /// An assertion that is known to fail in some Kafka release, with the error message.
    #[error("{1}")]
    Assertion(Assertion, String),
}

/// An invariant of Kafka's raft client whose violation is fatal. Each variant states what should hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[non_exhaustive]
#[strum(serialize_all = "kebab-case")]
pub enum Assertion {
    /// A replica that handles a fetch response with a leader is a follower.
    IsFollower,
    /// A leader does not become a candidate.
    IsNotLeader,
    /// Only a voter starts an election.
    IsVoter,
    /// A replica that becomes a follower knows the address of its leader.
    LeaderHasEndpoints,
    /// A message does not contradict the known leader of its epoch.
    LeaderIsConsistent,
    /// Only voters acknowledge a new epoch.
    ResponderIsVoter,
    /// No peer rejects a request as invalid.
    RequestIsValid,
}

impl Assertion {
    /// The stable name that is used in stored files.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl RaftFault {
    pub(crate) fn illegal(reason: impl Into<String>) -> Self {
        RaftFault::Illegal(reason.into())
    }

    /// Tags this error with the violated assertion.
    pub(crate) fn with_assertion(self, assertion: Assertion) -> Self {
        RaftFault::Assertion(assertion, self.to_string())
    }
}

impl From<ReadError> for RaftFault {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Disk(error) => error.into(),
            ReadError::Corrupt(error) => error.into(),
        }
    }
}

impl From<OpenError> for RaftFault {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Disk(error) => error.into(),
            OpenError::Corrupt(error) => error.into(),
            other => RaftFault::Open(other),
        }
    }
}

impl From<LogAppendError> for RaftFault {
    fn from(error: LogAppendError) -> Self {
        match error {
            LogAppendError::Disk(error) => error.into(),
            other => RaftFault::Append(other),
        }
    }
}

impl From<TruncateError> for RaftFault {
    fn from(error: TruncateError) -> Self {
        match error {
            TruncateError::Disk(error) => error.into(),
            error @ TruncateError::BelowHighWatermark { .. } => RaftFault::Truncate(error),
        }
    }
}
