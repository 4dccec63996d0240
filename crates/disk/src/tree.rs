//! Reads everything below a directory, within limits, and reports the files that could not be read.
//!
//! A [`TreeContents`] stores the files, and separately the names of everything that was skipped. Use [`TreeContents::into_complete_files`]
//! if missing files would lead to wrong conclusions, and [`TreeContents::into_parts`] to report both lists. Archives are read
//! into the same type.

use std::fmt;

use bytes::Bytes;

use crate::regular::MAX_FILE_BYTES;
use crate::{Disk, DiskError, EntryKind, Result, Via, path};

/// Maximum number of files and directories that one kraftsim command reads.
pub const MAX_ENTRIES: usize = 1_000_000;
/// Maximum size of all files together in memory: 12 GiB. Enough for five nodes, each with a full log segment and large snapshots.
pub const MAX_BYTES: u64 = 12 << 30;
/// Maximum number of nested directories below the directory that is being read.
pub const MAX_DEPTH: usize = 32;

/// The number of entries and bytes that one kraftsim command may still read, over all of its directory walks.
#[derive(Clone, Debug)]
pub struct Budget {
    entries: usize,
    bytes: u64,
}

impl Default for Budget {
    fn default() -> Self {
        Budget {
            entries: MAX_ENTRIES,
            bytes: MAX_BYTES,
        }
    }
}

impl Budget {
    /// Charges one directory entry to the budget.
    pub fn charge_entry(&mut self) -> std::result::Result<(), LimitExceeded> {
        self.entries = self.entries.checked_sub(1).ok_or(LimitExceeded::Entries)?;
        Ok(())
    }

    /// Charges a file of `size` bytes to the budget, before it is read.
    pub fn charge_file(&mut self, size: u64) -> std::result::Result<(), LimitExceeded> {
        if size > MAX_FILE_BYTES {
            return Err(LimitExceeded::File { size });
        }
        self.bytes = self
            .bytes
            .checked_sub(size)
            .ok_or(LimitExceeded::Bytes { size })?;
        Ok(())
    }
}

/// The limit that was exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LimitExceeded {
    /// [`MAX_ENTRIES`]
    #[error("there are more than {MAX_ENTRIES} files and directories, which is the limit")]
    Entries,
    /// [`MAX_FILE_BYTES`]
    #[error("it has {size} bytes; the limit of one file is {MAX_FILE_BYTES}")]
    File {
        /// Size of the file in bytes.
        size: u64,
    },
    /// [`MAX_BYTES`]
    #[error(
        "with its {size} bytes there would be more than {MAX_BYTES} in memory, which is the limit"
    )]
    Bytes {
        /// Size of the file in bytes.
        size: u64,
    },
    /// [`MAX_DEPTH`]
    #[error("it lies more than {MAX_DEPTH} directories deep, which is the limit")]
    Depth,
}

/// How much of a directory entry to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadPolicy {
    /// A file with its content, or a directory with everything in it. Any other entry is reported as skipped.
    Whole,
    /// A file with its content. Any other entry, including a directory, is reported as skipped.
    File,
    /// Only the name and size, after a check that the file can be opened.
    Openable,
    /// Only the name.
    NameOnly,
    /// The entry is reported as skipped, for this reason.
    Refused(&'static str),
    /// The entry is ignored.
    Ignore,
}

/// An entry that was found but not read yet.
#[derive(Clone, Copy, Debug)]
pub struct Candidate<'a> {
    /// Path below the directory that is being read.
    pub path: &'a str,
    pub kind: EntryKind,
    /// Whether the entry is a symbolic link.
    pub via: Via,
}

impl Candidate<'_> {
    pub fn name(&self) -> &str {
        path::file_name(self.path)
    }
}

/// A regular file that was found in a directory tree or an archive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadFile {
    /// Path below the directory that was read.
    pub path: String,
    /// Size in bytes, according to the directory listing.
    pub size: u64,
    /// The content; `None` for [`ReadPolicy::NameOnly`] and [`ReadPolicy::Openable`].
    pub content: Option<Bytes>,
    /// Number of bytes that were appended during the read. The content does not include them.
    pub grew_by: u64,
}

impl ReadFile {
    /// A file without its content.
    pub fn without_content(path: String, size: u64) -> Self {
        ReadFile {
            path,
            size,
            content: None,
            grew_by: 0,
        }
    }
}

/// An entry that was not read, or not completely.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SkippedEntry {
    /// Path below the directory or in the archive; empty for the directory or archive itself.
    pub path: String,
    /// The reason, printed after `PATH: `.
    pub why: String,
}

impl fmt::Display for SkippedEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.path.as_str() {
            "" => f.write_str(&self.why),
            path => write!(f, "{path}: {}", self.why),
        }
    }
}

/// The files below a directory or in an archive, and the entries that were not read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct TreeContents {
    directories: Vec<String>,
    files: Vec<ReadFile>,
    skipped: Vec<SkippedEntry>,
}

impl TreeContents {
    /// The files, sorted by path. Returns an error if anything was skipped.
    pub fn into_complete_files(self) -> std::result::Result<Vec<ReadFile>, Vec<SkippedEntry>> {
        let (files, skipped) = self.into_parts();
        if skipped.is_empty() {
            Ok(files)
        } else {
            Err(skipped)
        }
    }

    /// The files, and the entries that were not read, both sorted by path.
    pub fn into_parts(mut self) -> (Vec<ReadFile>, Vec<SkippedEntry>) {
        self.files.sort_by(|a, b| a.path.cmp(&b.path));
        self.skipped.sort();
        (self.files, self.skipped)
    }

    /// The directories recorded with [`Self::add_directory`], excluding the root. The parent of a file need not be among them.
    pub fn directories(&self) -> &[String] {
        &self.directories
    }

    /// Records a visited directory.
    pub fn add_directory(&mut self, path: impl Into<String>) {
        self.directories.push(path.into());
    }

    /// Records a file that was read.
    pub fn add(&mut self, file: ReadFile) {
        self.files.push(file);
    }

    /// Records an entry that was skipped, with the reason.
    pub fn add_skipped(&mut self, path: impl Into<String>, reason: impl fmt::Display) {
        self.skipped.push(SkippedEntry {
            path: path.into(),
            why: reason.to_string(),
        });
    }
}

/// Reads the entries below `root` that `policy` selects. Returns an error only if `root` itself cannot be listed.
///
/// All files are charged to `budget` before the first is read. If their total exceeds it, none is read.
pub fn read_tree(
    disk: &mut dyn Disk,
    root: &str,
    budget: &mut Budget,
    policy: &mut dyn FnMut(&Candidate) -> ReadPolicy,
) -> Result<TreeContents> {
    let mut walk = Walk {
        disk,
        root,
        budget,
        policy,
        contents: TreeContents::default(),
        pending_files: Some(Vec::new()),
    };
    walk.visit_directory("", 0)?;
    for (path, size) in walk.pending_files.take().unwrap_or_default() {
        walk.read_file(path, size)?;
    }
    Ok(walk.contents)
}

struct Walk<'a> {
    disk: &'a mut dyn Disk,
    root: &'a str,
    budget: &'a mut Budget,
    policy: &'a mut dyn FnMut(&Candidate) -> ReadPolicy,
    contents: TreeContents,
    /// The files to read, with their sizes; `None` once they exceed the budget.
    pending_files: Option<Vec<(String, u64)>>,
}

impl Walk<'_> {
    fn visit_directory(&mut self, relative_dir: &str, depth: usize) -> Result<()> {
        let dir = match relative_dir {
            "" => self.root.to_owned(),
            relative_dir => path::join(self.root, relative_dir),
        };
        for entry in self.disk.list(&dir)? {
            let path = path::join(relative_dir, &entry.name);
            let (kind, via) = (entry.kind, entry.via);
            let policy = (self.policy)(&Candidate {
                path: &path,
                kind,
                via,
            });
            if policy != ReadPolicy::Ignore
                && let Err(error) = self.budget.charge_entry()
            {
                self.contents.add_skipped("", error);
                return Ok(());
            }
            match (policy, kind) {
                (ReadPolicy::Ignore, _) | (ReadPolicy::NameOnly, EntryKind::Directory) => {}
                (ReadPolicy::Refused(reason), _) => self.contents.add_skipped(path, reason),
                (ReadPolicy::NameOnly, EntryKind::File { size }) => self.add_name_only(path, size),
                (ReadPolicy::Openable, EntryKind::File { size }) => {
                    match self.disk.read_at(&path::join(self.root, &path), 0, 1) {
                        Ok(_) => self.add_name_only(path, size),
                        Err(error) => self.record_error(path, error)?,
                    }
                }
                (ReadPolicy::Whole | ReadPolicy::File, EntryKind::File { size }) => {
                    self.enqueue(path, size);
                }
                (ReadPolicy::File | ReadPolicy::Openable, EntryKind::Directory) => {
                    self.contents
                        .add_skipped(path, "a directory, not a regular file");
                }
                (ReadPolicy::Whole, EntryKind::Directory) if depth + 1 > MAX_DEPTH => {
                    self.contents.add_skipped(path, LimitExceeded::Depth);
                }
                (ReadPolicy::Whole, EntryKind::Directory) => {
                    match self.visit_directory(&path, depth + 1) {
                        Ok(()) => self.contents.add_directory(path),
                        Err(error) => self.record_error(path, error)?,
                    }
                }
                (_, EntryKind::Special(special)) => self.contents.add_skipped(path, special),
            }
        }
        Ok(())
    }

    fn add_name_only(&mut self, path: String, size: u64) {
        self.contents.add(ReadFile::without_content(path, size));
    }

    fn enqueue(&mut self, relative_path: String, size: u64) {
        match (self.budget.charge_file(size), &mut self.pending_files) {
            (Ok(()), Some(pending_files)) => pending_files.push((relative_path, size)),
            (Err(error @ LimitExceeded::Bytes { .. }), Some(_)) => {
                self.pending_files = None;
                self.contents
                    .add_skipped("", format!("{relative_path}: {error}; no file is read"));
            }
            (Err(error), Some(_)) => self.contents.add_skipped(relative_path, error),
            (_, None) => {}
        }
    }

    fn read_file(&mut self, relative_path: String, listed_size: u64) -> Result<()> {
        let path = path::join(self.root, &relative_path);
        let content = match self.disk.read(&path) {
            Ok(content) => content,
            Err(error) => return self.record_error(relative_path, error),
        };
        let read_size = content.len() as u64;
        let final_size = match self.disk.size(&path) {
            Ok(final_size) => final_size,
            Err(error) => return self.record_error(relative_path, error),
        };
        match final_size {
            // If bytes were only appended, the earlier bytes still show the file as it was at one moment.
            Some(final_size) if listed_size <= read_size && read_size <= final_size => {
                self.contents.add(ReadFile {
                    path: relative_path,
                    size: listed_size,
                    content: Some(content),
                    grew_by: final_size - read_size,
                });
            }
            _ => {
                let final_size =
                    final_size.map_or("it is gone".to_owned(), |size| size.to_string());
                let reason = format!(
                    "it changed while it was read: {listed_size} bytes were listed, {read_size} read, then {final_size}"
                );
                self.contents.add_skipped(relative_path, reason);
            }
        }
        Ok(())
    }

    /// Records the entry as skipped. Only a simulated crash is returned as an error.
    fn record_error(&mut self, relative_path: String, error: DiskError) -> Result<()> {
        let reason = match error {
            DiskError::Crash => return Err(error),
            DiskError::NotFound { .. } => "it went away while it was read".to_owned(),
            DiskError::Failed { reason, .. } => format!("it cannot be read: {reason}"),
        };
        self.contents.add_skipped(relative_path, reason);
        Ok(())
    }
}

#[cfg(test)]
mod tests;
