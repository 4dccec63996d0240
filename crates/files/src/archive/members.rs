//! Reads the members of an archive in one pass. A callback selects the members whose content is kept.

use std::collections::BTreeMap;
use std::io::{self, Read};

use disk::regular::MAX_FILE_BYTES;
use disk::tree::{Budget, Candidate, LimitExceeded, MAX_DEPTH, ReadFile, ReadPolicy, TreeContents};
use disk::{EntryKind, Via, path};
use tar::Entry;

use super::header::{Kind, describe};
use super::sparse::SparseLayout;
use super::unpacked::{ByteLimit, Input, LimitedReader};
use crate::topic_data::{is_partition_name, is_topic_file};

/// The size of the headers and padding of a member with a long name.
const MEMBER_OVERHEAD_BYTES: u64 = 4 * 512;

#[derive(Default)]
pub(super) struct Pass {
    pub(super) tree: TreeContents,
    /// The requested files whose content is still missing, keyed by the member that stores it.
    pub(super) deferred: BTreeMap<String, Vec<ReadFile>>,
    pub(super) is_over_budget: bool,
}

/// Keeps up to `eager_bytes` of the selected files in memory, and defers the rest. `limit` bounds the uncompressed size.
pub(super) fn run_pass(
    input: Input,
    limit: u64,
    eager_bytes: u64,
    budget: &mut Budget,
    select: &mut dyn FnMut(&Candidate) -> ReadPolicy,
) -> Pass {
    let byte_limit = &ByteLimit::new(limit);
    let mut members = MemberReader {
        budget,
        select,
        byte_limit,
        remaining_eager_bytes: eager_bytes,
        seen_entries: BTreeMap::new(),
        contents: BTreeMap::new(),
        last_partition: String::new(),
        pass: Pass::default(),
    };
    let mut reader = LimitedReader::new(input, byte_limit);
    if let Err(error) = members.read_all(&mut reader) {
        let member_count = members.seen_entries.len();
        // Replace the error messages of the tar and decompression crates, which describe only their internal state.
        let is_truncated = error.kind() == io::ErrorKind::UnexpectedEof || reader.reached_eof;
        let reason = if byte_limit.is_exceeded.get() || error.kind() == io::ErrorKind::OutOfMemory {
            format!("after {member_count} members, {error}")
        } else if is_truncated {
            format!("the archive is truncated after {member_count} members")
        } else {
            format!(
                "the archive is damaged after {member_count} members: the rest cannot be unpacked"
            )
        };
        members.pass.tree.add_skipped("", reason);
    }
    members.report_file_directory_conflicts();
    members.pass
}

struct MemberReader<'a> {
    budget: &'a mut Budget,
    select: &'a mut dyn FnMut(&Candidate) -> ReadPolicy,
    byte_limit: &'a ByteLimit,
    remaining_eager_bytes: u64,
    seen_entries: BTreeMap<String, EntryKind>,
    /// The files that were read, for hard links to them.
    contents: BTreeMap<String, bytes::Bytes>,
    last_partition: String,
    pass: Pass,
}

impl MemberReader<'_> {
    fn read_all(&mut self, reader: &mut LimitedReader) -> io::Result<()> {
        let mut archive = tar::Archive::new(reader);
        for entry in archive.entries_with_seek()? {
            if self.read_member(entry?)?
                && let Err(error) = self.budget.charge_entry()
            {
                self.pass.tree.add_skipped("", error);
                return Ok(());
            }
            if self.pass.is_over_budget {
                return Ok(());
            }
        }
        let rest = archive.into_inner();
        if rest.reached_eof {
            let reason = "the archive has no end-of-archive marker: it may be truncated";
            self.pass.tree.add_skipped("", reason);
            return Ok(());
        }
        // Read to the end, so that the decoder verifies the trailing checksum.
        let mut buffer = [0; 8192];
        let reason = loop {
            match rest.read(&mut buffer) {
                Ok(0) => return Ok(()),
                Ok(read) if buffer[..read].iter().all(|byte| *byte == 0) => {}
                Ok(_) => break "data follows the end-of-archive marker",
                Err(error) if self.byte_limit.is_exceeded.get() => return Err(error),
                Err(_) => {
                    break "all members were read, but the trailing checksum is wrong, or data follows that is \
                           not part of the archive";
                }
            }
        };
        self.pass.tree.add_skipped("", reason);
        Ok(())
    }

    /// Handles one member. Returns whether it counts against the entry limit; the ignored files of a topic partition count as one.
    fn read_member<R: Read>(&mut self, mut entry: Entry<R>) -> io::Result<bool> {
        let (raw_name, kind) = describe(&mut entry)?;
        let path = match (path::sanitize_relative(&raw_name), &kind) {
            (_, Kind::Header) => return Ok(false),
            (_, Kind::IncrementalDirectory) => {
                let reason = format!(
                    "it is an incremental archive, which lacks the unchanged files of {raw_name}"
                );
                self.pass.tree.add_skipped("", reason);
                return Ok(true);
            }
            // The root directory of the archive.
            (_, Kind::Directory) if path::clean(&raw_name).is_empty() => return Ok(true),
            (Ok(path), _) => path,
            (Err(error), _) => {
                self.pass.tree.add_skipped(raw_name, error);
                return Ok(true);
            }
        };
        // Exempt partition files from the decompression limit, because indexes and no-op records compress extremely well.
        let folder = path::parent(&path);
        let stored_bytes = entry.size().min(entry.header().entry_size()?);
        if is_partition_name(path::file_name(folder)) && stored_bytes <= MAX_FILE_BYTES {
            self.byte_limit.exempt(stored_bytes + MEMBER_OVERHEAD_BYTES);
        }
        let entry_kind = match &kind {
            Kind::File { size, .. } => Ok(EntryKind::File { size: *size }),
            // tar stores a file that was added twice as a link to itself.
            Kind::HardLink(target) if *target == path && self.seen_entries.contains_key(target) => {
                return Ok(true);
            }
            Kind::HardLink(target) => match self.seen_entries.get(target) {
                Some(kind) if *kind != EntryKind::Directory => Ok(*kind),
                _ => Err(format!(
                    "a hard link to {target}, which is not an earlier file of the archive"
                )),
            },
            Kind::Other(reason) => Err(reason.clone()),
            Kind::Directory | Kind::Header | Kind::IncrementalDirectory => Ok(EntryKind::Directory),
        };
        let is_topic_data = is_topic_file(&path);
        let candidate = |kind| Candidate {
            path: &path,
            kind,
            via: Via::Direct,
        };
        let policy = match entry_kind {
            Ok(kind) => (self.select)(&candidate(kind)),
            Err(_) if is_topic_data => (self.select)(&candidate(EntryKind::File { size: 0 })),
            Err(_) => ReadPolicy::Ignore,
        };
        if is_topic_data && policy == ReadPolicy::Ignore {
            return Ok(std::mem::replace(&mut self.last_partition, folder.to_owned()) != folder);
        }
        match (entry_kind, self.seen_entries.get(&path)) {
            (Err(reason), _) => self.pass.tree.add_skipped(raw_name, reason),
            (Ok(EntryKind::Directory), Some(EntryKind::Directory)) => {}
            (Ok(_), Some(_)) => self
                .pass
                .tree
                .add_skipped(path, "it appears in the archive twice"),
            (Ok(entry_kind), None) => {
                self.seen_entries.insert(path.clone(), entry_kind);
                if let Some(file) = self.admit(path, entry_kind, policy) {
                    self.read_or_defer(file, kind, &mut entry)?;
                }
            }
        }
        Ok(true)
    }

    /// Applies `policy` and the limits to an entry. Returns the file if its content must be read; otherwise records or skips the entry.
    fn admit(&mut self, path: String, kind: EntryKind, policy: ReadPolicy) -> Option<ReadFile> {
        let tree = &mut self.pass.tree;
        match (policy, kind) {
            (ReadPolicy::Ignore, _) | (ReadPolicy::NameOnly, EntryKind::Directory) => {}
            (ReadPolicy::Refused(reason), _) => tree.add_skipped(path, reason),
            (ReadPolicy::Whole, EntryKind::Directory) => tree.add_directory(path),
            (_, EntryKind::Directory) => {
                tree.add_skipped(path, "a directory, not a regular file");
            }
            (_, EntryKind::Special(special)) => tree.add_skipped(path, special),
            (ReadPolicy::NameOnly | ReadPolicy::Openable, EntryKind::File { size }) => {
                tree.add(ReadFile::without_content(path, size));
            }
            _ if path.split('/').count() > MAX_DEPTH => {
                tree.add_skipped(path, LimitExceeded::Depth);
            }
            (_, EntryKind::File { size }) => match self.budget.charge_file(size) {
                Ok(()) => return Some(ReadFile::without_content(path, size)),
                // This aborts the pass, so the error applies to the whole archive.
                Err(error @ LimitExceeded::Bytes { .. }) => {
                    self.pass.is_over_budget = true;
                    tree.add_skipped("", format!("{path}: {error}"));
                }
                Err(error) => tree.add_skipped(path, error),
            },
        }
        None
    }

    fn read_or_defer(
        &mut self,
        mut file: ReadFile,
        kind: Kind,
        reader: &mut impl Read,
    ) -> io::Result<()> {
        let source = match kind {
            Kind::HardLink(target) => target,
            Kind::File { size, sparse } if size <= self.remaining_eager_bytes => {
                self.remaining_eager_bytes -= size;
                let content = self.read_content(&file, sparse, reader)?;
                self.contents.insert(file.path.clone(), content.into());
                file.path.clone()
            }
            _ => file.path.clone(),
        };
        file.content = self.contents.get(&source).cloned();
        if file.content.is_some() {
            self.pass.tree.add(file);
        } else {
            self.pass.deferred.entry(source).or_default().push(file);
        }
        Ok(())
    }

    fn read_content(
        &mut self,
        file: &ReadFile,
        sparse: Option<SparseLayout>,
        reader: &mut impl Read,
    ) -> io::Result<Vec<u8>> {
        let (mut content, size) = (Vec::new(), file.size);
        content.try_reserve_exact(size as usize)?;
        let read = match sparse {
            Some(sparse) => sparse.expand(reader, size, &mut content),
            None => reader.take(size).read_to_end(&mut content).map(drop),
        };
        let length = content.len() as u64;
        if read.is_err() || length < size {
            let reason = format!("the archive ends after {length} of its {size} bytes");
            self.pass.tree.add_skipped(&file.path, reason);
            return read.and_then(|()| Err(io::ErrorKind::UnexpectedEof.into()));
        }
        Ok(content)
    }

    fn report_file_directory_conflicts(&mut self) {
        for (path, kind) in &self.seen_entries {
            let prefix = format!("{path}/");
            if *kind != EntryKind::Directory
                && let Some((next, _)) = self.seen_entries.range(prefix.clone()..).next()
                && next.starts_with(&prefix)
            {
                let reason = "it is a file and a directory in the archive";
                self.pass.tree.add_skipped(path, reason);
            }
        }
    }
}
