//! Reads the input of `inspect`, called the source: a directory, an archive or a single file.

use std::io;
use std::path::Path;

use bytes::Bytes;
use disk::regular::{self, MAX_FILE_BYTES};
use disk::tree::{Budget, Candidate, ReadFile, ReadPolicy, SkippedEntry, TreeContents, read_tree};
use disk::{EntryKind, ReadOnlyDisk, StdDisk, Via, path};
use raft_log::FileKind;
use raft_log::batch::first_unsupported;
use raft_log::log::METADATA_LOG_DIR_NAME;
use terminal::Diagnosis;

use super::in_use::{Lock, lock_state};
use super::topic_folders::TopicFolders;
use crate::archive::{self, Compression};
use crate::limits::MAX_INSPECTED_ENTRIES;
use crate::server_log::{self, is_server_log};
use crate::topic_data::is_partition_name;

/// The type of a source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceKind {
    Directory,
    Archive(Compression),
    File,
}

/// A file that `inspect` reads, alone or in a directory or an archive.
#[derive(Clone, Debug)]
pub struct SourceFile {
    /// Path of the file in the source; for a single file its name.
    pub path: String,
    pub kind: FileKind,
    /// `None` if the file was not read, because it is not one of a controller's files.
    pub content: Option<Bytes>,
    /// Size in bytes according to the directory listing.
    pub size: u64,
    /// How the file changed while it was read, if it did.
    pub change: Option<String>,
}

/// The files read from the input of `inspect`.
#[derive(Clone, Debug)]
pub struct Source {
    /// The input path, as passed on the command line.
    pub path: String,
    pub kind: SourceKind,
    /// The files, sorted by path.
    pub files: Vec<SourceFile>,
    /// Entries that were not read, or not completely. If there are any, a file that seems missing may exist.
    pub not_read: Vec<SkippedEntry>,
    /// A warning for each directory with a `.lock` file, which means that a server may be using it.
    pub in_use: Vec<String>,
    /// Number of topic partition folders. Their files are not read.
    pub topic_folders: usize,
}

/// Reads the source at `path`.
pub fn open(path: &str, budget: &mut Budget) -> Result<Source, Diagnosis> {
    let (mut topics, initial_budget) = (TopicFolders::default(), budget.clone());
    if Path::new(path).is_dir() {
        prescan(path, &mut topics)?;
    }
    let mut source = read(path, budget, &mut topics)?;
    if topics.reclassify() {
        drop(source);
        *budget = initial_budget;
        source = read(path, budget, &mut topics)?;
    }
    source.topic_folders = topics.count();
    source.files.retain(|file| {
        let Some(unsupported) = file
            .content
            .as_ref()
            .and_then(|content| first_unsupported(file.kind, content))
        else {
            return true;
        };
        source.not_read.push(SkippedEntry {
            path: file.path.clone(),
            why: unsupported.to_string(),
        });
        false
    });
    Ok(source)
}

/// Walks a directory without reading any files. This finds the topic folders, and fails early if the tree has too many entries.
fn prescan(root: &str, topics: &mut TopicFolders) -> Result<(), Diagnosis> {
    let (mut disk, mut entries) = (ReadOnlyDisk::new(StdDisk::new()), 0);
    // Ignore errors here: `read` walks the tree again and reports them.
    let _ = read_tree(&mut disk, root, &mut Budget::default(), &mut |entry| {
        entries += usize::from(!topics.should_skip(entry) && !is_partition_name(entry.name()));
        match (entry.kind, entry.via) {
            (EntryKind::Directory, Via::Direct) if entries <= MAX_INSPECTED_ENTRIES => {
                ReadPolicy::Whole
            }
            _ => ReadPolicy::Ignore,
        }
    });
    if entries > MAX_INSPECTED_ENTRIES {
        let message = format!(
            "there are more than {MAX_INSPECTED_ENTRIES} files and directories besides those of topics, which is the limit"
        );
        return Err(Diagnosis::new(message)
            .at(root)
            .advice("name a log directory"));
    }
    topics.reclassify();
    Ok(())
}

fn read(path: &str, budget: &mut Budget, topics: &mut TopicFolders) -> Result<Source, Diagnosis> {
    let unreadable = |reason: String| {
        Diagnosis::new("the input cannot be read")
            .at(path)
            .found(reason)
    };
    let metadata = std::fs::metadata(path).map_err(|error| unreadable(error.to_string()))?;
    if metadata.is_dir() {
        return read_directory(path, budget, topics).map_err(|error| unreadable(error.to_string()));
    }
    // Text in a file named like a segment is reported as damage, not rejected as a server log.
    if !is_segment_name(path::file_name(path)) {
        server_log::reject_if_server_log(Path::new(path))?;
    }
    let mut read_policy = |entry: &Candidate| read_policy("", entry, topics, &mut Vec::new());
    let archive = archive::open(Path::new(path), budget, &mut read_policy);
    match archive.map_err(|error| unreadable(error.to_string()))? {
        Some((compression, tree)) => Ok(new_source(path, SourceKind::Archive(compression), tree)),
        None => read_single_file(path).map_err(|error| unreadable(error.to_string())),
    }
}

fn read_single_file(path: &str) -> io::Result<Source> {
    let content = regular::read(Path::new(path), MAX_FILE_BYTES)?;
    let name = path::file_name(path).to_owned();
    let kind = match FileKind::from_name(&name) {
        FileKind::Unknown => FileKind::from_content(&content),
        known => known,
    };
    let file = SourceFile {
        path: name,
        kind,
        size: content.len() as u64,
        content: Some(content),
        change: None,
    };
    Ok(Source {
        files: vec![file],
        ..new_source(path, SourceKind::File, TreeContents::default())
    })
}

fn read_directory(
    root: &str,
    budget: &mut Budget,
    topics: &mut TopicFolders,
) -> Result<Source, disk::DiskError> {
    let mut disk = ReadOnlyDisk::new(StdDisk::new());
    let mut in_use = Vec::new();
    let tree = read_tree(&mut disk, root, budget, &mut |entry| {
        read_policy(root, entry, topics, &mut in_use)
    })?;
    let source = new_source(root, SourceKind::Directory, tree);
    Ok(Source { in_use, ..source })
}

fn new_source(path: &str, kind: SourceKind, tree: TreeContents) -> Source {
    let (files, not_read) = tree.into_parts();
    Source {
        path: path.to_owned(),
        kind,
        files: files.into_iter().map(source_file).collect(),
        not_read,
        in_use: Vec::new(),
        topic_folders: 0,
    }
}

fn is_segment_name(name: &str) -> bool {
    name.bytes().take_while(u8::is_ascii_digit).count() == 20
}

fn source_file(mut file: ReadFile) -> SourceFile {
    let name = path::file_name(&file.path);
    let mut kind = FileKind::from_name(name);
    // In the metadata log's directory, Kafka would treat any `.log` file as a segment.
    let may_be_server_log =
        !is_segment_name(name) && !path::parent(&file.path).ends_with(METADATA_LOG_DIR_NAME);
    if kind == FileKind::Segment
        && may_be_server_log
        && file.content.as_deref().is_some_and(is_server_log)
    {
        (kind, file.content) = (FileKind::Unknown, None);
    }
    SourceFile {
        kind,
        size: file.size,
        change: (file.grew_by > 0).then(|| {
            format!(
                "grew by {} bytes while it was read, which are not shown",
                file.grew_by
            )
        }),
        path: file.path,
        content: file.content,
    }
}

/// Selects a controller's files and their directories. Adds lock warnings to `in_use`, except for an archive, whose `root` is empty.
fn read_policy(
    root: &str,
    entry: &Candidate,
    topics: &mut TopicFolders,
    in_use: &mut Vec<String>,
) -> ReadPolicy {
    if topics.should_skip(entry) {
        return ReadPolicy::Ignore;
    }
    let name = entry.name();
    match (entry.kind, FileKind::from_name(name)) {
        // A controller follows a link to its metadata log, and so does this function. Other links may lead anywhere.
        (EntryKind::Directory, FileKind::Unknown) => match entry.via {
            Via::Link if name != METADATA_LOG_DIR_NAME => {
                ReadPolicy::Refused("a symbolic link to a directory, which is not followed")
            }
            Via::Link | Via::Direct => ReadPolicy::Whole,
        },
        (EntryKind::File { .. }, FileKind::Unknown) => ReadPolicy::NameOnly,
        (EntryKind::File { .. }, FileKind::Lock) => {
            if !root.is_empty() {
                in_use.push(describe_lock(&path::join(root, path::parent(entry.path))));
            }
            ReadPolicy::Openable
        }
        _ => ReadPolicy::File,
    }
}

fn describe_lock(dir: &str) -> String {
    match lock_state(&Path::new(dir).join(".lock")) {
        Lock::Held => format!("{dir}: a process holds .lock, so some files may be incomplete"),
        Lock::LeftBehind => format!(
            "{dir}: .lock exists, but no visible process holds it: the process died, or it runs where its locks are \
             not visible"
        ),
    }
}
