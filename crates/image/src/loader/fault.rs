//! The faults of the metadata loader.

use crate::ApplyError;

/// What a process does after a fault in its metadata loader or controller (`4.4:core/…/server/SharedServer.scala`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultPolicy {
    /// Fatal: the process exits. Controllers use this policy.
    Fatal,
    /// The fault is logged and the thread continues. The loader of a broker uses this policy.
    Logged,
}

impl FaultPolicy {
    /// Returns a fatal fault as an error, and adds any other to `logged`.
    pub(super) fn handle(
        self,
        fault: LoadingFault,
        logged: &mut Vec<LoadingFault>,
    ) -> Result<(), LoadingFault> {
        if self == FaultPolicy::Fatal {
            return Err(fault);
        }
        logged.push(fault);
        Ok(())
    }
}

/// Why metadata could not be loaded or published.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoadingFault {
    #[error("cannot load the metadata record at offset {offset}: {reason}")]
    LogRecord { offset: i64, reason: RecordFault },
    #[error(
        "cannot load metadata record {index} of the snapshot whose last offset is {last_contained_offset}: {reason}"
    )]
    SnapshotRecord {
        /// Position among the metadata records of the snapshot, counted from 0.
        index: usize,
        /// The offset of the last record that the snapshot covers.
        last_contained_offset: i64,
        reason: ApplyError,
    },
    #[error("cannot read committed batches; the last image was at offset {image_offset}: {reason}")]
    UnreadableBatch {
        /// The offset of the loader's newest image.
        image_offset: i64,
        reason: String,
    },
    #[error("cannot read the snapshot whose last offset is {last_contained_offset}: {reason}")]
    UnreadableSnapshot {
        /// The offset of the last record that the snapshot covers.
        last_contained_offset: i64,
        reason: String,
    },
    /// An image without metadata.version cannot be published.
    #[error(
        "the metadata up to offset {image_offset} is to be published, but no record in it names a metadata.version"
    )]
    NoMetadataVersion { image_offset: i64 },
}

/// Why the loader refuses a record of the log.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordFault {
    #[error(transparent)]
    Apply(#[from] ApplyError),
    #[error("a transaction begins while one is open")]
    NestedTransaction,
    /// A record ends or aborts a transaction, but there is no open transaction.
    #[error("a {0} without an open transaction")]
    NoOpenTransaction(&'static str),
}
