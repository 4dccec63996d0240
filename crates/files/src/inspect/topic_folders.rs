//! Distinguishes partition folders from other folders with similar names.

use std::collections::BTreeSet;

use config::meta_properties;
use disk::tree::Candidate;
use disk::{EntryKind, path};
use raft_log::log::METADATA_LOG_DIR_NAME;

use crate::topic_data::is_topic_file;

/// Tracks the partition folders, whose files `inspect` skips. A folder is first classified by name alone, because an archive may list
/// it before the files that identify its parent as a log directory.
#[derive(Default)]
pub(super) struct TopicFolders {
    skipped: BTreeSet<String>,
    log_directories: BTreeSet<String>,
    /// Folders with a `quorum-state`: renamed copies of the metadata log.
    metadata_log_copies: BTreeSet<String>,
    /// Folders that are named like a partition but turned out not to be one. Their files are read.
    misclassified: BTreeSet<String>,
}

impl TopicFolders {
    /// Records what `entry` reveals about its folder, and returns whether it is a file of a partition folder.
    pub(super) fn should_skip(&mut self, entry: &Candidate) -> bool {
        let folder = path::parent(entry.path);
        if [meta_properties::FILE_NAME, METADATA_LOG_DIR_NAME].contains(&entry.name()) {
            self.log_directories.insert(folder.to_owned());
        } else if entry.name() == "quorum-state" {
            self.metadata_log_copies.insert(folder.to_owned());
        }
        let should_skip = entry.kind != EntryKind::Directory
            && is_topic_file(entry.path)
            && !self.misclassified.contains(folder);
        if should_skip {
            self.skipped.insert(folder.to_owned());
        }
        should_skip
    }

    /// Corrects the folders that were wrongly skipped as topics. Returns `true` if there were any, so the input must be read again.
    pub(super) fn reclassify(&mut self) -> bool {
        let is_topic = |folder: &String| {
            self.log_directories.contains(path::parent(folder))
                && !self.metadata_log_copies.contains(folder)
        };
        let known_count = self.misclassified.len();
        let others = self.skipped.extract_if(.., |folder| !is_topic(folder));
        self.misclassified.extend(others);
        self.misclassified.len() > known_count
    }

    pub(super) fn count(&self) -> usize {
        self.skipped.len()
    }
}
