//! Faults of the controller's thread.

use records::OffsetAndEpoch;

use crate::activation::ActivationError;
use crate::bootstrap::BootstrapError;
use crate::offset_control::OffsetError;
use crate::replay_error::ReplayError;

/// A fault that terminates the process.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FatalFault {
    /// The controller cannot generate the records that it must write on becoming active.
    #[error("cannot complete the activation of the controller: {0}")]
    Activation(#[from] ActivationError),
    /// The active controller cannot replay one of its own records.
    #[error(
        "cannot apply {record} at offset {offset} on the active controller, in the batch at offset {base_offset}: {reason}"
    )]
    OwnRecord {
        record: &'static str,
        offset: i64,
        base_offset: i64,
        reason: ReplayError,
    },
    /// A standby controller cannot replay a committed record.
    #[error(
        "cannot apply {record} at offset {offset} on the standby controller, in the batch at offset {base_offset}: {reason}"
    )]
    CommittedRecord {
        record: &'static str,
        offset: i64,
        base_offset: i64,
        reason: ReplayError,
    },
    /// A record of a snapshot cannot be replayed.
    #[error(
        "cannot apply {record} of snapshot {snapshot}, record {index} of {count} in the batch at {base_offset}: {reason}"
    )]
    SnapshotRecord {
        record: &'static str,
        snapshot: OffsetAndEpoch,
        /// Position of the record in the batch, counted from 1.
        index: usize,
        /// Number of records in the batch.
        count: usize,
        base_offset: i64,
        reason: ReplayError,
    },
    /// A snapshot (checkpoint file) cannot be read or used.
    #[error("cannot load checkpoint {snapshot}: {reason}")]
    Checkpoint {
        snapshot: OffsetAndEpoch,
        reason: CheckpointError,
    },
    /// The active controller received a snapshot.
    #[error(
        "asked to load checkpoint {snapshot} while this is the active controller, at epoch {epoch}"
    )]
    CheckpointWhileActive {
        snapshot: OffsetAndEpoch,
        /// The epoch in which the controller is active.
        epoch: i32,
    },
    #[error("cannot claim leadership: {0}")]
    Claim(OffsetError),
    #[error("cannot renounce leadership: {0}")]
    Renounce(String),
}

/// Why a snapshot (checkpoint file) cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CheckpointError {
    /// The snapshot is corrupt.
    #[error("{0}")]
    Unreadable(String),
    /// The snapshot's bootstrap records are not valid.
    #[error(transparent)]
    Bootstrap(#[from] BootstrapError),
    /// `OffsetControl` rejects the load, for example because another snapshot is being loaded.
    #[error(transparent)]
    Offsets(#[from] OffsetError),
}

/// A non-fatal fault, which Kafka logs and counts in a metric. The controller may renounce leadership as a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NonFatalFault {
    /// The name of the controller event that failed.
    pub event: String,
    pub text: String,
}
