//! Reads real nodes: their configurations, and their directories on this machine or in archives.
//!
//! Reading order: `given` (the input nodes, from configurations, directories, archives and Compose files), `config_file`,
//! [`load()`] (copies a node's directories onto a simulated disk), `collect`, `rehearsal` (from files to a verdict).
//! All but [`load()`] need the feature `files`.
#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "this is where the crate reads real files"
)]

#[cfg(feature = "files")]
pub mod config_file;
#[cfg(feature = "files")]
pub mod given;
mod load;
#[cfg(feature = "files")]
pub mod rehearsal;
#[cfg(feature = "files")]
mod segment_end;
#[cfg(feature = "files")]
pub mod system_draws;

pub use load::{EntryFilter, LoadedNode, ScannedDirectory, load};

/// Writes the archives of `kraftsim collect`, which [`given`] reads.
#[cfg(feature = "files")]
pub mod collect {
    pub use crate::input::given::collect::{Checksums, Collector, Report};
    pub use crate::input::given::masking::Masking;
}
