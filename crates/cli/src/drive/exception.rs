use std::fmt::Display;

use listener::AppendError;
use raft::{CreateSnapshotError, RaftFault};
use raft_log::checkpoint::{SnapshotWriterError, WriteError};
use raft_log::log::SnapshotError;
use records::{EncodeError, NodeId};

/// Why a command was not executed. It is displayed with the exception class that the Java harness throws for the same command.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Exception {
    /// The command lacks this required field.
    #[error("{NULL_POINTER}: `{0}` is missing")]
    NullPointer(&'static str),
    /// The command is not valid JSON, or has an invalid field. No Java exception class is reported.
    #[error("not a command: {0}")]
    Malformed(String),
    /// The command name is unknown, or the command is a second `init`.
    #[error("{ILLEGAL_ARGUMENT}: {0}")]
    UnexpectedCommand(String),
    #[error("{class}: {text}")]
    Other { class: &'static str, text: String },
}

const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";
const NULL_POINTER: &str = "java.lang.NullPointerException";
const NUMBER_FORMAT: &str = "java.lang.NumberFormatException";
const UNSUPPORTED_VERSION: &str = "org.apache.kafka.common.errors.UnsupportedVersionException";
const RUNTIME: &str = "java.lang.RuntimeException";
const BATCH_TOO_LARGE: &str = "org.apache.kafka.common.errors.RecordBatchTooLargeException";
const KAFKA_EXCEPTION: &str = "org.apache.kafka.common.KafkaException";

impl Exception {
    pub(super) fn new(class: &'static str, text: impl Display) -> Self {
        let text = text.to_string();
        Exception::Other { class, text }
    }

    pub(super) fn malformed(text: impl Into<String>) -> Self {
        Exception::Malformed(text.into())
    }

    pub(super) fn illegal_argument(text: impl Display) -> Self {
        Self::new(ILLEGAL_ARGUMENT, text)
    }

    pub(super) fn runtime(text: impl Display) -> Self {
        Self::new(RUNTIME, text)
    }

    pub(super) fn number_format(field: &str) -> Self {
        Self::new(NUMBER_FORMAT, format!("{field}: expected an integer"))
    }

    pub(super) fn non_terminating(text: impl Display) -> Self {
        Self::new("endless", text)
    }

    /// The simulator does not support the described operation.
    pub(super) fn unavailable(description: impl Display) -> Self {
        Self::new("not available yet", description)
    }

    pub(super) fn no_such_node(node: NodeId) -> Self {
        Self::illegal_argument(format!("no node {node}"))
    }

    /// The node is not running, or has had a fatal fault.
    pub(super) fn down(node: NodeId) -> Self {
        Self::illegal_argument(format!("node {node} is down"))
    }

    /// The process had a fatal fault before its replica had a role.
    pub(super) fn no_role(node: NodeId) -> Self {
        Self::new(
            NULL_POINTER,
            format!("the replica of node {node} has no role"),
        )
    }

    /// An operation lacks a required field, or the command pauses a node without a controller.
    pub(super) fn incomplete() -> Self {
        Self::new(NULL_POINTER, "something is missing in the command")
    }

    pub(super) fn unsupported_version(error: impl Display) -> Self {
        Exception::new(UNSUPPORTED_VERSION, error)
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
        Exception::new(exception, error)
    }

    pub(super) fn from_writer_error(error: &SnapshotWriterError) -> Self {
        let exception = match error {
            SnapshotWriterError::Write(WriteError::Encode(
                EncodeError::StringTooLong { .. } | EncodeError::TooLong { .. },
            )) => RUNTIME,
            SnapshotWriterError::Write(WriteError::TooLarge { .. }) => BATCH_TOO_LARGE,
            _ => ILLEGAL_ARGUMENT,
        };
        Exception::new(exception, error)
    }

    pub(super) fn from_start_fault(fault: &RaftFault) -> Self {
        let exception = match fault {
            RaftFault::NoLastEpoch(_) => KAFKA_EXCEPTION,
            _ => ILLEGAL_ARGUMENT,
        };
        Exception::new(exception, fault)
    }

    pub(super) fn from_snapshot_error(error: &CreateSnapshotError) -> Self {
        let exception = match error {
            CreateSnapshotError::UnexpectedVoters(_) => "java.lang.IllegalStateException",
            CreateSnapshotError::Id(SnapshotError::NoLastEpoch(_)) => KAFKA_EXCEPTION,
            _ => ILLEGAL_ARGUMENT,
        };
        Exception::new(exception, error)
    }

    /// The error message if the input line is invalid; `None` for any other exception.
    pub(super) fn bad_input_message(&self) -> Option<String> {
        match self {
            Exception::NullPointer(field) => Some(format!("`{field}` is missing")),
            Exception::Malformed(text) | Exception::UnexpectedCommand(text) => Some(text.clone()),
            Exception::Other { class, text } => (*class == NUMBER_FORMAT).then(|| text.clone()),
        }
    }

    pub(super) fn is_malformed(&self) -> bool {
        matches!(self, Exception::Malformed(_))
    }
}
