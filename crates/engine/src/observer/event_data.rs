//! The data of journal entries that the library offers to programs.

use std::fmt;

use invariants::{SourceKind, Symptom};
use node::ExitReason;
use quorum_controller::ErrorCode;
use raft::message::Errors;
use releases::Release;

use crate::describe::counted;

/// The structured data behind the text of a journal entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum EventData {
    #[default]
    None,
    Start(Release),
    /// A process exited. The reason is `None` if it was stopped or killed.
    Exit(Option<ExitReason>),
    Role(raft::Role),
    Activation(Box<ActivationDecision>),
    Command(CommandKind),
    Response(CommandKind, ResponseCode),
    /// The id of the violated invariant, and the symptom of the violation.
    Violation(&'static str, Symptom),
    /// The disk was changed by the storage tool.
    Format,
    /// The storage tool has formatted a new log directory of a node whose metadata log directory was formatted already.
    AddedDirectory,
}

/// What a command of a scenario does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CommandKind {
    /// The command cuts or restores network links.
    Connectivity,
    Wipe,
    AddVoter,
    RemoveVoter,
    Other,
}

/// The error code of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct ResponseCode {
    pub code: i16,
    /// Kafka's name of the code.
    pub name: &'static str,
}

impl ResponseCode {
    pub const NONE: Self = ResponseCode {
        code: 0,
        name: "NONE",
    };
    /// The connection was lost before a response came.
    pub const DISCONNECTED: Self = ResponseCode {
        code: 13,
        name: "NETWORK_EXCEPTION",
    };
}

impl From<Errors> for ResponseCode {
    fn from(error: Errors) -> Self {
        ResponseCode {
            code: error.0,
            name: error.name(),
        }
    }
}

impl From<ErrorCode> for ResponseCode {
    fn from(error: ErrorCode) -> Self {
        Errors::from(error).into()
    }
}

/// What a controller decided when it became active.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ActivationDecision {
    pub log_is_empty: bool,
    /// The start offset of the open transaction that the controller aborts, if any.
    pub aborted_transaction: Option<i64>,
    pub source: SourceKind,
    /// The number of bootstrap records among the written records.
    pub bootstrap_records: usize,
    /// The total number of records that the activation writes.
    pub records: usize,
    pub in_transaction: bool,
    pub metadata_version: String,
}

impl ActivationDecision {
    /// Describes the written records, such as `6 bootstrap records from the zero checkpoint, in a transaction, …`.
    pub fn describe_writes(&self) -> String {
        let aborts = self.aborted_transaction.iter();
        let mut parts: Vec<String> = aborts
            .map(|start| format!("aborts the transaction that began at offset {start}"))
            .collect();
        let origin = match self.source {
            SourceKind::LegacyFile => "the legacy file",
            SourceKind::ZeroCheckpoint => "the zero checkpoint",
            SourceKind::Default => "the release's default",
            SourceKind::Configured => "the configuration",
            SourceKind::None => {
                parts.extend((self.records == 0).then(|| "nothing to write".to_owned()));
                return parts.join(", ");
            }
        };
        let records = counted(self.bootstrap_records as u64, "bootstrap record");
        let atomicity = if self.in_transaction {
            "in a transaction"
        } else {
            "in one atomic batch"
        };
        let version = &self.metadata_version;
        parts.push(format!(
            "{records} from {origin}, {atomicity}, metadata.version {version}"
        ));
        parts.join(", ")
    }
}

impl fmt::Display for ActivationDecision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.log_is_empty {
            "log empty"
        } else {
            "log not empty"
        })?;
        match self.describe_writes() {
            writes if writes.is_empty() => Ok(()),
            writes => write!(f, ", {writes}"),
        }
    }
}
