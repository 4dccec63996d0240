//! Shares input files between the disks of several nodes.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use bytes::Bytes;
use disk::{SharedFiles, path};

use super::content::FileContent;
use super::names::{DirEntry, is_shareable};
use super::sim_disk::SimDisk;

impl SimDisk {
    /// Makes all segments and checkpoints of these disks [shared files](SharedFiles). A file that is equal to another one of the
    /// same name, or a prefix of it, becomes a slice of that file, so it needs no memory and no batch index of its own. Call this before
    /// the first run, because it discards the cached indexes of the files.
    pub fn share_files<'a>(disks: impl IntoIterator<Item = &'a mut SimDisk>) {
        let mut disks: Vec<&mut SimDisk> = disks.into_iter().collect();
        let mut files = Vec::new();
        for (disk_index, disk) in disks.iter().enumerate() {
            for (path, entry) in disk.names.iter().filter(|(path, _)| is_shareable(path)) {
                if let (DirEntry::File(id), Some(content)) = (entry, disk.peek(path)) {
                    files.push((path::file_name(path).to_owned(), disk_index, *id, content));
                }
            }
        }
        files.sort_by_key(|(.., content)| Reverse(content.len()));
        let mut shared = SharedFiles::default();
        let mut buffers_by_name: BTreeMap<String, Vec<Bytes>> = BTreeMap::new();
        for (name, disk_index, id, mut content) in files {
            let buffers = buffers_by_name.entry(name).or_default();
            let has_content_as_prefix = |longer: &&Bytes| {
                longer.as_ptr() == content.as_ptr() || longer.starts_with(&content)
            };
            if let Some(longer) = buffers.iter().find(has_content_as_prefix) {
                content = longer.slice(..content.len());
            } else {
                shared.insert(&content);
                buffers.push(content.clone());
            }
            disks[disk_index].file_mut(id).written = FileContent::new(content);
        }
        for disk in disks {
            disk.shared = shared.clone();
        }
    }

    /// Returns a copy without shared files, so every reader decodes each file itself. Results are the same, but runs are slower.
    #[must_use]
    pub fn without_sharing(&self) -> SimDisk {
        let mut disk = self.clone();
        disk.shared = SharedFiles::default();
        disk
    }

    /// Whether one disk is a clone of the other, and no file has changed on either.
    pub fn is_unchanged_clone_of(&self, other: &SimDisk) -> bool {
        self.names.ptr_eq(&other.names) && self.files.ptr_eq(&other.files)
    }

    /// Registers more shared files, so that bytes copied or fetched from them to this disk stay shared.
    pub fn add_shared_files(&mut self, files: &SharedFiles) {
        self.shared.extend(files);
    }
}
