//! Loads the data for a scenario's `load` and `write` commands from a directory, an archive or a recording of real Kafka.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use disk::tree::{Budget, Candidate, ReadPolicy, TreeContents};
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
            return require_complete(&path, "", tree.map_err(|error| error.to_string())?);
        }
        let (file, subdir) = archive::split(&path)?;
        let error = |reason: &dyn Display| format!("{}: {reason}", file.display());
        if file.extension() == Some("json".as_ref()) {
            let bytes = regular::read(&file, MAX_RECORDING_BYTES).map_err(|why| error(&why))?;
            let document = serde_json::from_slice(&bytes).map_err(|why| error(&why))?;
            return recorded::batches(&document, &subdir).map_err(|why| error(&why));
        }
        let mut policy = |entry: &Candidate| match archive::strip_subdir(entry.path, &subdir) {
            Some(_) => read_policy(entry),
            None => ReadPolicy::Ignore,
        };
        let opened = archive::open(&file, &mut self.budget, &mut policy);
        let Some((_, tree)) = opened.map_err(|why| error(&why))? else {
            return Err(error(
                &"neither a directory nor a .tar, .tar.gz or .tar.xz with something in it",
            ));
        };
        let files = require_complete(&file, &subdir, tree)?;
        match subdir.as_str() {
            _ if !files.is_empty() => Ok(files),
            "" => Err(error(&"there is no file in it")),
            subdir => Err(error(&format!("nothing in it is under `{subdir}`"))),
        }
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

/// The files below `subdir`, by their paths in it. Every skipped entry is an error, unless it is known to be outside `subdir`.
fn require_complete(path: &Path, subdir: &str, tree: TreeContents) -> Result<Files, String> {
    let (files, mut not_read) = tree.into_parts();
    not_read.retain(|skipped| {
        !path::sanitize_relative(&skipped.path)
            .is_ok_and(|path| archive::strip_subdir(&path, subdir).is_none())
    });
    if !not_read.is_empty() {
        let reasons = list_unreadable(&not_read).join("; ");
        let path = path.display();
        return Err(format!(
            "{path} is not loaded, because it could not be read completely: {reasons}"
        ));
    }
    let files = files.into_iter().filter_map(|file| {
        let path = archive::strip_subdir(&file.path, subdir)?;
        Some((path.to_owned(), file.content.unwrap_or_default()))
    });
    Ok(files.collect())
}
