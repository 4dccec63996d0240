//! The errors that prevent a controller of `kraftsim live` from starting or continuing.

use std::io;

use node::{StartError, StartRefusal};

/// A configuration, startup or I/O error. [`Self::advice`] suggests a fix.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LiveError {
    #[error("{key}: a live node supports only {supported}")]
    Unsupported {
        key: &'static str,
        supported: &'static str,
    },
    #[error("{key}: {host} is not a loopback address")]
    NotLoopback { key: &'static str, host: String },
    #[error("cannot listen on {address}: {error}")]
    Listen { address: String, error: io::Error },
    #[error("cannot take the lock {path}: {error}")]
    Lock { path: String, error: io::Error },
    #[error("{dir} has a metadata log that `kraftsim live` did not write")]
    ForeignLog { dir: String },
    #[error("{dir} is not formatted")]
    NotFormatted { dir: String },
    #[error("the controller does not start: {0}")]
    Start(#[from] StartRefusal),
    #[error("the controller would hang at startup: {0}")]
    Hangs(String),
    #[error(transparent)]
    Disk(#[from] disk::DiskError),
    #[error("{dir} is too large for a recording")]
    TooLargeToRecord { dir: String },
    #[error("cannot write the recording: {0}")]
    Record(#[source] io::Error),
    #[error("cannot start the event loop: {0}")]
    Runtime(#[source] io::Error),
}

impl From<StartError> for LiveError {
    fn from(error: StartError) -> Self {
        match error {
            StartError::Refused(refusal) => refusal.into(),
            StartError::Hangs(reason) => LiveError::Hangs(reason),
            StartError::Crashed => disk::DiskError::Crash.into(),
        }
    }
}

impl LiveError {
    /// A suggested fix for the user. It may mention flags of `kraftsim live`.
    pub fn advice(&self) -> &'static str {
        match self {
            Self::Unsupported { .. } => "change this property, or run a real controller",
            Self::NotLoopback { .. } => {
                "use 127.0.0.1, ::1 or localhost; --allow-remote allows other addresses, and then anyone who reaches the port can change the metadata"
            }
            Self::Listen { .. } => "stop the process that has this port, or change `listeners`",
            Self::Lock { .. } => "stop the process that uses this directory",
            Self::ForeignLog { .. } => {
                "nothing was changed; run on a copy of the directory, with --allow-foreign-log"
            }
            Self::NotFormatted { .. } => "format it with `kraftsim format` or kafka-storage",
            Self::Start(StartRefusal::Disk(_) | StartRefusal::Raft(raft::RaftFault::Disk(_)))
            | Self::Disk(_)
            | Self::Record(_)
            | Self::Runtime(_) => "check permissions, free space and the limit of open files",
            Self::Start(_) | Self::Hangs(_) => {
                "Kafka would not start either; `kraftsim diagnose` examines the directories"
            }
            Self::TooLargeToRecord { .. } => "leave out --record",
        }
    }
}
