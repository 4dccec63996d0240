//! Remembers the `format` command of each controller, so that TOOL-4 and BOOT-5 need not trust the files on its disk.

use std::collections::BTreeMap;

use disk::path;
use invariants::inspection::{BootstrapFiles, FormatCommand};
use raft_log::checkpoint::{BOOTSTRAP_SNAPSHOT_ID, Checkpoint, ZERO_CHECKPOINT_PATH};
use raft_log::legacy;
use records::NodeId;
use records::control::ControlRecord;
use releases::storage::BootstrapFile;
use world::SimDisk;

use super::activation::data_records;

#[derive(Clone, Debug, Default)]
pub(super) struct FormatCommands(BTreeMap<NodeId, Entry>);

#[derive(Clone, Debug)]
struct Entry {
    command: FormatCommand,
    tool: BootstrapFile,
    /// Whether a process has run since. It may delete the files.
    is_used: bool,
}

/// Reads the bootstrap files of a directory. If both have records, it takes those of the one that `tool` writes.
fn read(disk: &SimDisk, directory: &str, tool: BootstrapFile) -> BootstrapFiles {
    let file = |name| disk.peek(&path::join(directory, name)).unwrap_or_default();
    let mut files = [file(ZERO_CHECKPOINT_PATH), file(legacy::FILE_NAME)];
    let control = Checkpoint::new("", BOOTSTRAP_SNAPSHOT_ID, files[0].clone()).control_records();
    let is_voters = |record: &ControlRecord| matches!(record, ControlRecord::KRaftVoters(_));
    if tool == BootstrapFile::LegacyFile {
        files.reverse();
    }
    let mut records = files
        .iter()
        .map(|file| data_records(file).collect::<Vec<_>>());
    BootstrapFiles {
        records: records.find(|all| !all.is_empty()).unwrap_or_default(),
        has_voters: control.is_ok_and(|records| records.iter().any(is_voters)),
    }
}

impl FormatCommands {
    /// Records a command whose uninterrupted run leaves `disk`.
    pub(super) fn insert(
        &mut self,
        node: NodeId,
        disk: &SimDisk,
        directory: &str,
        tool: BootstrapFile,
    ) {
        let command = FormatCommand {
            files: read(disk, directory, tool),
            is_edited: false,
        };
        self.0.insert(
            node,
            Entry {
                command,
                tool,
                is_used: false,
            },
        );
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        self.0.remove(&node);
    }

    pub(super) fn on_edit(&mut self, node: NodeId) {
        self.0
            .entry(node)
            .and_modify(|entry| entry.command.is_edited = true);
    }

    pub(super) fn on_start(&mut self, node: NodeId) {
        self.0.entry(node).and_modify(|entry| entry.is_used = true);
    }

    pub(super) fn of(&self, node: NodeId) -> Option<&FormatCommand> {
        Some(&self.0.get(&node)?.command)
    }

    /// The files on `disk`, and those of the node's command; `None` if anything but the tool and faults can have changed them.
    pub(super) fn found_and_expected(
        &self,
        node: NodeId,
        disk: &SimDisk,
        directory: &str,
    ) -> Option<[BootstrapFiles; 2]> {
        let entry = self.0.get(&node);
        let entry = entry.filter(|entry| !entry.is_used && !entry.command.is_edited)?;
        Some([
            read(disk, directory, entry.tool),
            entry.command.files.clone(),
        ])
    }
}
