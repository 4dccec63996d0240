use listener::AppendError;
use raft::{CreateSnapshotError, RaftFault};
use raft_log::checkpoint::{SnapshotWriterError, WriteError};
use raft_log::log::SnapshotError;
use records::{EncodeError, NodeId};

/// Why a command was not executed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommandRefusal {
    #[error("no node {0}")]
    NoSuchNode(NodeId),
    /// The node is not running, or has had a fatal fault.
    #[error("node {0} is down")]
    Down(NodeId),
    /// No node listens at the destination address.
    #[error("nobody listens at {0}")]
    NobodyThere(String),
    #[error("message {0} is not in flight")]
    NotInFlight(u64),
    #[error("node {0} has no controller")]
    NoController(NodeId),
    /// The simulator does not support the described operation.
    #[error("{0}")]
    Unavailable(String),
    /// The replica or the controller refused the command.
    #[error("{text}")]
    Refused {
        /// The class of the exception that Kafka throws.
        exception: &'static str,
        text: String,
    },
    /// The process had a fatal fault before its replica had a role.
    #[error("the replica of node {0} has no role")]
    NoRole(NodeId),
    /// A required field is missing, or the command pauses a node without a controller. Reported as a `NullPointerException`.
    #[error("something is missing in the command")]
    Incomplete,
}

const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";
const UNSUPPORTED_VERSION: &str = "org.apache.kafka.common.errors.UnsupportedVersionException";
const RUNTIME: &str = "java.lang.RuntimeException";
const BATCH_TOO_LARGE: &str = "org.apache.kafka.common.errors.RecordBatchTooLargeException";
const KAFKA_EXCEPTION: &str = "org.apache.kafka.common.KafkaException";

impl CommandRefusal {
    /// Creates a refusal that is reported as an `IllegalArgumentException`.
    pub fn illegal_argument(text: impl Into<String>) -> Self {
        Self::with_exception(ILLEGAL_ARGUMENT, text.into())
    }

    pub(super) fn non_terminating(text: impl Into<String>) -> Self {
        Self::with_exception("endless", text.into())
    }

    /// Wraps an error of the replica or the controller as an `IllegalArgumentException`.
    pub(super) fn refused(error: impl std::fmt::Display) -> Self {
        CommandRefusal::with_exception(ILLEGAL_ARGUMENT, error)
    }

    pub(super) fn with_exception(exception: &'static str, error: impl std::fmt::Display) -> Self {
        let text = error.to_string();
        CommandRefusal::Refused { exception, text }
    }

    pub(super) fn unsupported_version(error: impl std::fmt::Display) -> Self {
        CommandRefusal::with_exception(UNSUPPORTED_VERSION, error)
    }

    pub(super) fn from_append_error(error: &AppendError) -> Self {
        let exception = match error {
            AppendError::NotLeader { .. } => "org.apache.kafka.raft.errors.NotLeaderException",
            AppendError::FutureEpoch { .. } | AppendError::NoRecords => ILLEGAL_ARGUMENT,
            AppendError::UnexpectedBaseOffset { .. } => {
                "org.apache.kafka.raft.errors.UnexpectedBaseOffsetException"
            }
            AppendError::TooManyBatches { .. } => "java.lang.IllegalStateException",
            AppendError::BatchTooLarge { .. } => BATCH_TOO_LARGE,
            AppendError::TooLong { .. } => RUNTIME,
            AppendError::Unwritable { .. } => UNSUPPORTED_VERSION,
        };
        CommandRefusal::with_exception(exception, error)
    }

    pub(super) fn from_writer_error(error: &SnapshotWriterError) -> Self {
        let exception = match error {
            SnapshotWriterError::Write(WriteError::Encode(
                EncodeError::StringTooLong { .. } | EncodeError::TooLong { .. },
            )) => RUNTIME,
            SnapshotWriterError::Write(WriteError::TooLarge { .. }) => BATCH_TOO_LARGE,
            _ => ILLEGAL_ARGUMENT,
        };
        CommandRefusal::with_exception(exception, error)
    }

    pub(super) fn from_start_fault(fault: &RaftFault) -> Self {
        let exception = match fault {
            RaftFault::NoLastEpoch(_) => KAFKA_EXCEPTION,
            _ => ILLEGAL_ARGUMENT,
        };
        CommandRefusal::with_exception(exception, fault)
    }

    pub(super) fn from_snapshot_error(error: &CreateSnapshotError) -> Self {
        let exception = match error {
            CreateSnapshotError::UnexpectedVoters(_) => "java.lang.IllegalStateException",
            CreateSnapshotError::Id(SnapshotError::NoLastEpoch(_)) => KAFKA_EXCEPTION,
            _ => ILLEGAL_ARGUMENT,
        };
        CommandRefusal::with_exception(exception, error)
    }

    /// The exception class that the Java harness, which runs real Kafka classes, reports for the same command.
    pub fn exception(&self) -> &'static str {
        match self {
            CommandRefusal::NoSuchNode(_)
            | CommandRefusal::Down(_)
            | CommandRefusal::NotInFlight(_)
            | CommandRefusal::NoController(_) => ILLEGAL_ARGUMENT,
            CommandRefusal::NobodyThere(_) => "java.util.NoSuchElementException",
            CommandRefusal::Unavailable(_) => "not available yet",
            CommandRefusal::NoRole(_) | CommandRefusal::Incomplete => {
                "java.lang.NullPointerException"
            }
            CommandRefusal::Refused { exception, .. } => exception,
        }
    }
}
