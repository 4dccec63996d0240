//! Reads the input of `inspect`, called the source: a directory, an archive or a single file.

use std::fmt::Display;
use std::io;
use std::path::Path;

use disk::regular::{self, MAX_FILE_BYTES};
use disk::tree::{Budget, Candidate, ReadFile, ReadPolicy, SkippedEntry, TreeContents};
use disk::{EntryKind, Via, path};
use raft_log::FileKind;
use raft_log::batch::first_unsupported;
use raft_log::log::METADATA_LOG_DIR_NAME;
use terminal::Diagnosis;

use super::FileReport;
use super::in_use::is_locked;
use super::topic_folders::TopicFolders;
use crate::archive::{self, Compression};
use crate::limits::MAX_INSPECTED_ENTRIES;
use crate::read_local_tree;
use crate::server_log::{self, is_server_log};
use crate::topic_data::is_partition_name;

/// The type of a source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceKind {
    Directory,
    Archive(Compression),
    File,
}

/// The content of a source, file by file.
#[derive(Clone, Debug)]
pub struct InspectReport {
    /// The input path, as passed on the command line.
    pub path: String,
    pub kind: SourceKind,
    /// Entries that were not read, or not completely. If there are any, a file that seems missing may exist.
    pub not_read: Vec<SkippedEntry>,
    /// A warning for each directory with a `.lock` file, which means that a server may be using it.
    pub in_use: Vec<String>,
    /// Number of topic partition folders. Their files are not read.
    pub topic_folders: usize,
    /// The files, sorted by path.
    pub files: Vec<FileReport>,
}

impl InspectReport {
    /// Whether the whole source was read.
    pub fn is_complete(&self) -> bool {
        self.not_read.is_empty()
    }

    pub fn damaged_count(&self) -> usize {
        let damaged = self.files.iter().filter(|file| !file.damage.is_empty());
        damaged.count()
    }

    /// Makes the paths relative to the innermost folder that holds them all.
    pub(super) fn strip_enclosing_folders(&mut self) {
        let files = self.files.iter_mut().map(|file| &mut file.path);
        let skipped = self.not_read.iter_mut().map(|entry| &mut entry.path);
        let mut paths: Vec<_> = files
            .chain(skipped)
            .filter(|path| !path.is_empty())
            .collect();
        while let Some(first) = paths.first()
            && let Some(end) = first.find('/')
            && paths.iter().all(|path| path.starts_with(&first[..=end]))
        {
            for path in &mut paths {
                path.replace_range(..=end, "");
            }
        }
    }
}

/// Reads the source at `path`, without parsing its files.
pub(super) fn open(path: &str, budget: &mut Budget) -> Result<InspectReport, Diagnosis> {
    let (mut topics, initial_budget) = (TopicFolders::default(), budget.clone());
    if Path::new(path).is_dir() {
        prescan(path, &mut topics)?;
    }
    let mut report = read(path, budget, &mut topics)?;
    if topics.reclassify() {
        drop(report);
        *budget = initial_budget;
        report = read(path, budget, &mut topics)?;
    }
    report.topic_folders = topics.count();
    report.files.retain(|file| {
        let content = file.bytes.as_ref();
        let Some(unsupported) = content.and_then(|bytes| first_unsupported(file.kind, bytes))
        else {
            return true;
        };
        let (path, why) = (file.path.clone(), unsupported.to_string());
        report.not_read.push(SkippedEntry { path, why });
        false
    });
    Ok(report)
}

/// Walks a directory without reading any files. This finds the topic folders, and fails early if the tree has too many entries.
fn prescan(root: &str, topics: &mut TopicFolders) -> Result<(), Diagnosis> {
    let mut entries = 0;
    // Ignore errors here: `read` walks the tree again and reports them.
    let _ = read_local_tree(root, &mut Budget::default(), &mut |entry| {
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

fn read(
    path: &str,
    budget: &mut Budget,
    topics: &mut TopicFolders,
) -> Result<InspectReport, Diagnosis> {
    let unreadable = |reason: &dyn Display| {
        let error = Diagnosis::new("the input cannot be read").at(path);
        error.found(reason)
    };
    let (local, name, mut in_use) = (Path::new(path), path::file_name(path), Vec::new());
    let is_dir = local
        .metadata()
        .map_err(|error| unreadable(&error))?
        .is_dir();
    let root = if is_dir { path } else { "" };
    let mut policy = |entry: &Candidate| read_policy(root, entry, topics, &mut in_use);
    let (kind, tree) = if is_dir {
        let tree =
            read_local_tree(path, budget, &mut policy).map_err(|error| unreadable(&error))?;
        (SourceKind::Directory, tree)
    } else {
        // Text in a file named like a segment is reported as damage, not rejected as a server log.
        if !is_segment_name(name) {
            server_log::reject_if_server_log(local)?;
        }
        match archive::open(local, budget, &mut policy).map_err(|error| unreadable(&error))? {
            Some((compression, tree)) => (SourceKind::Archive(compression), tree),
            None => (SourceKind::File, TreeContents::default()),
        }
    };
    let (files, not_read) = tree.into_parts();
    let files = match kind {
        SourceKind::File => vec![read_single_file(path).map_err(|error| unreadable(&error))?],
        _ => files.into_iter().map(classify).collect(),
    };
    Ok(InspectReport {
        path: path.to_owned(),
        kind,
        not_read,
        in_use,
        topic_folders: 0,
        files,
    })
}

fn read_single_file(path: &str) -> io::Result<FileReport> {
    let content = regular::read(Path::new(path), MAX_FILE_BYTES)?;
    let mut file = ReadFile::without_content(path::file_name(path).to_owned(), 0);
    let kind = match FileKind::from_name(&file.path) {
        FileKind::Unknown => FileKind::from_content(&content),
        known => known,
    };
    file.content = Some(content);
    Ok(FileReport::new(file, kind))
}

fn is_segment_name(name: &str) -> bool {
    name.bytes().take_while(u8::is_ascii_digit).count() == 20
}

fn classify(mut file: ReadFile) -> FileReport {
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
    FileReport::new(file, kind)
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
    if is_locked(&Path::new(dir).join(".lock")) {
        return format!("{dir}: a process holds .lock, so some files may be incomplete");
    }
    format!(
        "{dir}: .lock exists, but no visible process holds it: the process died, or it runs where its locks are not visible"
    )
}
