//! Loads the data for a scenario's `load` and `write` commands from a directory, an archive or a recording of real Kafka.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};

use disk::tree::{Budget, Candidate, ReadFile, ReadPolicy, TreeContents};
use disk::{EntryKind, Via, path, regular};
use engine::playback::Files;
use raft_log::FileKind;
use raft_log::log::METADATA_LOG_DIR_NAME;
use terminal::diagnosis::list_unreadable;

use super::replace::folder_of;
use crate::limits::MAX_RECORDING_BYTES;
use crate::{archive, read_local_tree, recorded};

/// Reads paths relative to the scenario file. Each path is read only once, and all reads count against one size budget.
pub struct Loader {
    directory: PathBuf,
    budget: Budget,
    /// The files read so far, by their path as written in the scenario.
    pub loaded: BTreeMap<String, Files>,
    /// A cache of the loaded files and their parsed batch positions, shared between simulation runs.
    pub shared: disk::SharedFiles,
}

impl Loader {
    /// A loader for the scenario at this path.
    pub fn for_scenario(scenario: &Path) -> Self {
        let directory = folder_of(scenario).to_path_buf();
        Loader {
            directory,
            budget: Budget::default(),
            loaded: BTreeMap::new(),
            shared: disk::SharedFiles::default(),
        }
    }

    /// A loader for a scenario whose directories are already in memory.
    pub fn with_files(scenario: &Path, loaded: BTreeMap<String, Files>) -> Self {
        Loader {
            loaded,
            ..Loader::for_scenario(scenario)
        }
    }

    /// Returns the files of a directory, or of a directory in an archive, with their relative paths. For a
    /// `result.json`, it returns the requested batches (see [`recorded`]). If anything cannot be read completely,
    /// nothing is loaded.
    pub fn load(&mut self, relative_path: &str) -> Result<Files, String> {
        if let Some(files) = self.loaded.get(relative_path) {
            return Ok(files.clone());
        }
        let files = self.read(relative_path)?;
        for (file, content) in &files {
            let kind = FileKind::from_name(path::file_name(file));
            if let Some(batch) = raft_log::batch::first_unsupported(kind, content) {
                return Err(format!("{relative_path} is not loaded: {file}: {batch}"));
            }
        }
        self.loaded.insert(relative_path.to_owned(), files.clone());
        Ok(files)
    }

    fn read(&mut self, relative_path: &str) -> Result<Files, String> {
        let path = self.directory.join(relative_path);
        if path.is_dir() {
            let root = path
                .to_str()
                .ok_or_else(|| format!("{}: a name that is not UTF-8", path.display()))?;
            let tree = read_local_tree(root, &mut self.budget, &mut read_policy);
            return require_complete(&path, tree.map_err(|error| error.to_string())?);
        }
        let (file, subdir) = archive::split(&path)?;
        let error = |reason: &dyn Display| format!("{}: {reason}", file.display());
        if file.extension() == Some("json".as_ref()) {
            let bytes = regular::read(&file, MAX_RECORDING_BYTES).map_err(|why| error(&why))?;
            let document = serde_json::from_slice(&bytes).map_err(|why| error(&why))?;
            return recorded::batches(&document, &subdir).map_err(|why| error(&why));
        }
        let tree = self.read_archive(&file, &subdir);
        let files = require_complete(&file, tree.map_err(|why| error(&why))?)?;
        match subdir.as_str() {
            _ if !files.is_empty() => Ok(files),
            "" => Err(error(&"there is no file in it")),
            subdir => Err(error(&format!("nothing in it is under `{subdir}`"))),
        }
    }

    fn read_archive(&mut self, file: &Path, subdir: &str) -> io::Result<TreeContents> {
        let mut read_policy = |entry: &Candidate| match archive::strip_subdir(entry.path, subdir) {
            Some(_) => read_policy(entry),
            None => ReadPolicy::Ignore,
        };
        let Some((_, tree)) = archive::open(file, &mut self.budget, &mut read_policy)? else {
            return Err(io::Error::other(
                "neither a directory nor a .tar, .tar.gz or .tar.xz with something in it",
            ));
        };
        let (files, not_read) = tree.into_parts();
        let mut subtree = TreeContents::default();
        for file in files {
            if let Some(path) = archive::strip_subdir(&file.path, subdir) {
                let path = path.to_owned();
                subtree.add(ReadFile { path, ..file });
            }
        }
        // Keep the skipped archive entries, except those known to be outside `subdir`.
        for skipped in not_read {
            let is_outside = path::sanitize_relative(&skipped.path)
                .is_ok_and(|path| archive::strip_subdir(&path, subdir).is_none());
            if !is_outside {
                subtree.add_skipped(skipped.path, skipped.why);
            }
        }
        Ok(subtree)
    }
}

/// Selects all files. A directory named like a controller's file is read as a file, so that it is reported as an error.
fn read_policy(entry: &Candidate) -> ReadPolicy {
    match (entry.kind, FileKind::from_name(entry.name())) {
        (EntryKind::Directory, kind) if kind != FileKind::Unknown => ReadPolicy::File,
        (EntryKind::Directory, _)
            if entry.via == Via::Link && entry.name() != METADATA_LOG_DIR_NAME =>
        {
            ReadPolicy::Refused("a symbolic link to a directory, which is not followed")
        }
        _ => ReadPolicy::Whole,
    }
}

fn require_complete(path: &Path, tree: TreeContents) -> Result<Files, String> {
    let files = tree.into_complete_files().map_err(|not_read| {
        let reasons = list_unreadable(&not_read).join("; ");
        let path = path.display();
        format!("{path} is not loaded, because it could not be read completely: {reasons}")
    })?;
    let content = |file: ReadFile| (file.path, file.content.unwrap_or_default());
    Ok(files.into_iter().map(content).collect())
}
