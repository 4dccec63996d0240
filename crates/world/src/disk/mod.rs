//! The disk of a simulated machine: written data, durable data, and faults.
//!
//! Reading order: [`SimDisk`] (file names and contents, written and durable), `operations` (the implementation of the
//! disk trait), `file` (one file, written and durable), `content` (its bytes as a list of extents), `sharing` (input files
//! that several disks have in common), `view` (read-only inspection), [`DiskFault`]
//! (an operation at which the process dies or gets an error), [`DiskState`] (a disk that is full, read-only or slow).

mod changes;
mod content;
mod fault;
mod file;
mod fingerprint;
mod injection;
mod names;
mod operations;
mod sharing;
mod sim_disk;
mod sync_state;
#[cfg(test)]
mod tests;
mod unfinished_syncs;
mod view;
mod write_back;

pub use disk::{DiskState, NamePattern};
pub use fault::{DiskFault, FaultEffect};
pub use sim_disk::SimDisk;
pub use view::FileView;
