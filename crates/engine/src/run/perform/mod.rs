//! Performs scenario actions, with one module per group of commands.

mod client;
mod compound;
mod disk;
mod format;
mod formatted;
mod machine;
mod metadata;
mod network;
mod process;
mod tool;

use std::collections::BTreeMap;

/// The files and disks outside the cluster, which commands can copy into it.
#[derive(Clone, Debug, Default)]
pub(super) struct StoredFiles {
    /// The file contents saved by `copy`, by name.
    copies: BTreeMap<String, bytes::Bytes>,
    /// The disks saved by `back-up`, by name.
    backups: BTreeMap<String, world::SimDisk>,
    /// The files that `load` and `write` read, by path.
    pub(super) inputs: BTreeMap<String, super::Files>,
}
