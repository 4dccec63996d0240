//! Checkpoints (snapshots): files with the state of the log up to an offset.
//!
//! [`Checkpoint`] reads a checkpoint like Kafka's snapshot reader. [`CheckpointWriter`] builds the batches of a
//! checkpoint. [`RawSnapshotWriter`] writes bytes to a checkpoint file and syncs and renames it like Kafka.
//!
//! # Layout
//!
//! A checkpoint consists of these [batches](crate::batch):
//!
//! 1. a control batch with `SnapshotHeader`, and with `KRaftVersion` and `KRaftVoters` if there are any;
//! 2. data batches of up to 8 MiB;
//! 3. a control batch with `SnapshotFooter`.
//!
//! Their offsets count the checkpoint's own records from 0. The name is `<offset>-<epoch>.checkpoint`, with the end offset in 20
//! digits and the last epoch in 10. Every batch carries that epoch.
//!
//! The file is written as `<offset>-<epoch>-<random>.checkpoint.part`. To delete it, Kafka renames it to `.checkpoint.deleted`,
//! and removes it after 60 s. A server does not start if a name with one of these three suffixes lacks the offset and the epoch.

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

/// The path of that checkpoint, relative to the metadata log directory.
///
/// ```
/// use raft_log::checkpoint::{BOOTSTRAP_SNAPSHOT_ID, ZERO_CHECKPOINT_PATH, snapshot_file_name};
/// use raft_log::log::METADATA_LOG_DIR_NAME;
///
/// let name = snapshot_file_name(BOOTSTRAP_SNAPSHOT_ID);
/// assert_eq!(ZERO_CHECKPOINT_PATH, format!("{METADATA_LOG_DIR_NAME}/{name}"));
/// ```
pub const ZERO_CHECKPOINT_PATH: &str =
    "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";

#[cfg(test)]
pub(crate) mod tests;
