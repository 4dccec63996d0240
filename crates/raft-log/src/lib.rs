//! The files of a controller: batches, segments, checkpoints, `bootstrap.checkpoint` and quorum-state.
//!
//! The metadata log is an ordinary Kafka partition, `__cluster_metadata-0`. Records are written in *batches*, each with a checksum
//! and the epoch of the leader that wrote it, and batches are appended to *segment* files. A *snapshot*, stored as
//! `OFFSET-EPOCH.checkpoint`, holds the state that the records before that offset produce, so that old segments can be deleted.
//! Beside them, `quorum-state` remembers the replica's epoch, leader and vote across restarts.
//!
//! This crate contains no election or replication logic, and does not interpret metadata records. It converts
//! bytes to Rust structs and back without any loss, and manages the directory of the metadata log like Kafka.
//!
//! In reading order:
//!
//! * [`batch`]: record batches, of which the log and the checkpoints consist.
//! * [`checkpoint`]: snapshots with their names and states; [`legacy`]: `bootstrap.checkpoint`.
//! * [`log`](mod@log): the metadata log of a replica, with recovery, truncation and cleaning.
//! * [`quorum_state`], [`leader_epochs`] and [`partition_metadata`]: small files; [`file`](mod@file): how they are
//!   replaced.
//! * [`file_kind`]: recognizes files by their names or their content.
//! * [`Corrupt`]: the error of every reader for corrupt input.
//!
//! ```
//! use raft_log::batch::{BatchBuilder, read_batches};
//! let mut builder = BatchBuilder::data(0, 1, 1_700_000_000_000);
//! builder.append_value(&[1, 20, 0, 0]); // a NoOpRecord
//! let batch = builder.finish();
//! let read: Vec<_> = read_batches("0.log", batch.bytes(), 0).collect::<Result<_, _>>()?;
//! assert_eq!(read, [batch]);
//! # Ok::<(), raft_log::Corrupt>(())
//! ```

pub mod batch;
pub mod checkpoint;
mod corrupt;
pub mod file;
pub mod file_kind;
pub mod leader_epochs;
pub mod legacy;
pub mod log;
pub mod offset_checkpoint;
pub mod partition_metadata;
pub mod quorum_state;
mod safety_steps;
mod segment_offsets;
mod source_kind;
mod text;
mod varint;

pub use corrupt::{Corrupt, CorruptionKind, Damage};
pub use disk::{Memo, SharedFiles};
pub use file::ReadError;
pub use file_kind::FileKind;
pub use segment_offsets::SegmentOffsets;
pub use source_kind::SourceKind;
pub use text::quoted;
