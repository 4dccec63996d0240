//! Checkpoints (snapshots): files with the state of the log up to an offset.
//!
//! [`Checkpoint`] reads a checkpoint like Kafka's snapshot reader. [`CheckpointWriter`] builds the batches of a
//! checkpoint. [`RawSnapshotWriter`] writes bytes to a checkpoint file and syncs and renames it like Kafka.

mod name;
mod raw_writer;
mod reader;
mod writer;

pub(crate) use name::deleted_file_name;
pub use name::{NameError, SnapshotName, SnapshotState, parse_name, snapshot_file_name};
pub use raw_writer::{FrozenSnapshot, RawSnapshotWriter, SnapshotWriter, SnapshotWriterError};
pub use reader::{Checkpoint, CheckpointBatches};
use records::OffsetAndEpoch;
pub use writer::{BufferStep, CheckpointWriter, KRaftRecords, WriteError};

/// Id of the bootstrap checkpoint at offset 0, which `kafka-storage format` writes.
pub const BOOTSTRAP_SNAPSHOT_ID: OffsetAndEpoch = OffsetAndEpoch::new(0, 0);

#[cfg(test)]
pub(crate) mod tests;
