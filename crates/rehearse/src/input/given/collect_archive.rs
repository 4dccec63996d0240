//! Reads an archive written by `kraftsim collect`, and presents it as the original log directories.

use std::collections::BTreeMap;
use std::path::Path;

use bytes::Bytes;
use disk::tree::{Budget, Candidate, ReadFile, ReadPolicy, SkippedEntry, TreeContents};
use disk::{EntryKind, Via, path};
use files::archive;
use itertools::chain;
use serde::de::DeserializeOwned;
use terminal::Diagnosis;
use world::unloaded_copies::is_in_nested_log_dir;

use super::collect_format::{self as format, CollectArchive, Directory, Folder, Log};
use super::host_copy::missing_directory;
use super::node_properties::NodeProperties;
use super::setting::Setting;
use crate::input::{EntryFilter, ScannedDirectory};

/// The end of the year 9999.
const MAX_TIME_MS: i64 = 253_402_300_799_999;

/// The tar members that have not been consumed yet, by name.
struct Members(BTreeMap<String, Bytes>);

impl Members {
    fn take(&mut self, name: &str) -> Result<Bytes, String> {
        self.0
            .remove(name)
            .ok_or_else(|| format!("{name} is missing"))
    }

    fn parse<T: DeserializeOwned>(&mut self, name: &str) -> Result<T, String> {
        serde_json::from_slice(&self.take(name)?).map_err(|error| format!("{name}: {error}"))
    }

    /// Moves the files and the folders of a directory into it.
    fn fill(&mut self, index: usize, directory: &mut Directory) -> Result<(), String> {
        for path in &directory.copied {
            let file = self.take(&format::file_member(index, path))?;
            directory.files.push((path.clone(), file));
        }
        for chunk in 0..directory.chunk_count {
            let folders: Vec<Folder> = self.parse(&format::chunk_member(index, chunk))?;
            directory.folders.extend(folders);
        }
        let folder_paths = directory.folders.iter().flat_map(|folder| {
            let misnamed = match &folder.log {
                Some(Log::Known(log)) => log.misnamed.as_slice(),
                _ => &[],
            };
            folder.files.keys().chain(misnamed).chain([&folder.name])
        });
        let is_invalid =
            |name: &&String| name.split('/').any(|part| matches!(part, "" | "." | ".."));
        let (listed, logs) = (directory.listed.keys(), &directory.metadata_logs);
        if let Some(name) = chain!(folder_paths, listed, logs).find(is_invalid) {
            return Err(format!("`{name}` is not a path in a log directory"));
        }
        Ok(())
    }
}

/// What `collect` could not read on the host, or why its archive cannot be used. It is empty for any other file.
pub fn missing_from_archive(file: &str) -> Vec<SkippedEntry> {
    match CollectArchive::is_collect_archive(file).then(|| CollectArchive::open(file)) {
        None => Vec::new(),
        Some(Ok(archive)) => archive.unreadable(),
        Some(Err(error)) => vec![SkippedEntry {
            path: String::new(),
            why: error.message().to_owned(),
        }],
    }
}

impl CollectArchive {
    pub(super) fn is_collect_archive(file: &str) -> bool {
        archive::first_member_starts_with(Path::new(file), format::VERSION_MEMBER) == Some(true)
    }

    pub(super) fn open(file: &str) -> Result<Self, Diagnosis> {
        let corrupt = |reason: String| {
            Diagnosis::new(format!("the archive is damaged or incomplete: {reason}"))
                .at(file)
                .advice("copy it again, or repeat kraftsim collect; a terminal, as with `exec -t`, corrupts its output")
        };
        let is_collect_archive = Self::is_collect_archive(file);
        if !is_collect_archive {
            files::server_log::reject_if_server_log(Path::new(file))?;
        }
        let policy = if is_collect_archive {
            ReadPolicy::Whole
        } else {
            ReadPolicy::Ignore
        };
        let result = archive::open(Path::new(file), &mut Budget::default(), &mut |_| policy);
        let result = result.map_err(|error| {
            Diagnosis::new(format!("cannot read the archive: {error}")).at(file).advice("give an archive of `kraftsim collect`, or each node's server.properties with -c")
        })?;
        let (_, tree) = result.ok_or_else(|| {
            corrupt(
                "it does not begin like a .tar.gz; unpack any other kind of archive first"
                    .to_owned(),
            )
        })?;
        let (files, not_read) = tree.into_parts();
        if let Some(damage) = not_read
            .iter()
            .find(|member| is_collect_archive || member.path.is_empty())
        {
            return Err(corrupt(damage.to_string()));
        }
        if !is_collect_archive {
            return Err(Diagnosis::new(
                "this archive was not written by kraftsim collect, so it has no configuration",
            )
            .at(file)
            .advice("name it with --data ID=TAR, and its server.properties with -c"));
        }
        let member = |file: ReadFile| Some((file.path, file.content?));
        let mut members = Members(files.into_iter().filter_map(member).collect());
        let version: u64 = members.parse(format::VERSION_MEMBER).map_err(corrupt)?;
        if version != format::VERSION {
            return Err(Diagnosis::new(format!(
                "the archive has format version {version}, and this kraftsim reads version {}",
                format::VERSION
            ))
            .at(file)
            .advice("use the kraftsim that collected it, or a newer one"));
        }
        let mut archive: Self = members.parse(format::MANIFEST_MEMBER).map_err(corrupt)?;
        if !(0..=MAX_TIME_MS).contains(&archive.collection.time_ms) {
            return Err(corrupt("its time is out of range".to_owned()));
        }
        for (index, directory) in archive.directories.iter_mut().enumerate() {
            members.fill(index, directory).map_err(corrupt)?;
        }
        super::old::complete_masking(&mut archive);
        Ok(archive)
    }

    pub(super) fn unloaded_copies(&self) -> Vec<String> {
        let (log_dirs, mut copies) = (self.paths(Vec::new()), Vec::new());
        for dir in &self.directories {
            let marked = dir
                .listed
                .keys()
                .filter_map(|file| file.strip_suffix(super::old::COPY_MARKER));
            let all = marked
                .map(|copy| path::join(&dir.path, copy))
                .chain(dir.unloaded_copies.clone());
            copies.extend(all.filter(|copy| !is_in_nested_log_dir(&dir.path, copy, &log_dirs)));
        }
        copies
    }

    /// The configuration, with each property's file and line on the host.
    pub(super) fn properties(&self) -> NodeProperties {
        let configuration = &self.configuration;
        let mut properties = NodeProperties::default();
        properties.file = Some(configuration.file.clone());
        for property in &configuration.properties {
            let setting = Setting::property(&property.key, &configuration.file, property.line);
            let value = super::old::stored_value(&property.key, &property.value);
            properties.set(&property.key, value, Some(setting));
        }
        properties
    }

    fn existing_dirs(&self) -> impl Iterator<Item = &Directory> {
        self.directories
            .iter()
            .filter(|directory| !directory.is_missing)
    }

    /// The `configured` directories, followed by the others in the archive.
    pub(super) fn paths(&self, mut configured: Vec<String>) -> Vec<String> {
        for directory in self.existing_dirs() {
            let is_same = |dir: &String| path::clean(dir) == path::clean(&directory.path);
            if !configured.iter().any(is_same) {
                configured.push(directory.path.clone());
            }
        }
        configured
    }

    pub(super) fn file_sizes(&self) -> Vec<(String, u64)> {
        let files = self.directories.iter().flat_map(|dir| &dir.files);
        files
            .map(|(path, content)| (path.clone(), content.len() as u64))
            .collect()
    }

    /// The path and the offset summary of each partition folder.
    pub(super) fn logs(&self) -> impl Iterator<Item = (String, Log)> {
        self.existing_dirs().flat_map(|directory| {
            directory.folders.iter().filter_map(|folder| {
                let path = path::join(&directory.path, &folder.name);
                Some((path, folder.log.clone()?))
            })
        })
    }

    pub(super) fn has_segments(&self) -> bool {
        self.existing_dirs().any(|directory| directory.has_segments)
    }

    /// The path of a log directory that both archives contain; `None` if they share none.
    pub(super) fn shared_directory(&self, other: &CollectArchive) -> Option<&String> {
        let others = &other.directories;
        let is_shared = |identity| others.iter().any(|dir| dir.identity == Some(identity));
        let mut own = self.directories.iter();
        Some(&own.find(|dir| dir.identity.is_some_and(is_shared))?.path)
    }

    /// Reads the entries of `dir` that `select` selects. Files for which the archive stores only a size appear empty.
    pub(super) fn read(&self, dir: &str, select: &mut EntryFilter) -> ScannedDirectory {
        let contents = self
            .existing_dirs()
            .find(|directory| path::clean(&directory.path) == path::clean(dir))
            .map(|directory| directory.read(&mut |entry| select(dir, entry)))
            .ok_or_else(|| missing_directory(dir));
        ScannedDirectory::new(dir.to_owned(), dir.to_owned(), contents)
    }
}

impl Directory {
    fn read(&self, select: &mut dyn FnMut(&Candidate) -> ReadPolicy) -> TreeContents {
        let mut tree = TreeContents::default();
        let via = if self.has_links {
            Via::Link
        } else {
            Via::Direct
        };
        let mut select = |path: &str, kind| select(&Candidate { path, kind, via });
        let folders = self.folders.iter().map(|folder| &folder.name);
        for path in folders.chain(&self.metadata_logs) {
            match select(path, EntryKind::Directory) {
                ReadPolicy::Whole => tree.add_directory(path),
                ReadPolicy::File | ReadPolicy::Openable => {
                    tree.add_skipped(path, "a directory, not a regular file");
                }
                _ => {}
            }
        }
        let inline_files = self.folders.iter().flat_map(|Folder { name, files, .. }| {
            files
                .iter()
                .map(|(file, text)| (path::join(name, file), Bytes::from(text.clone())))
        });
        let copied = chain(self.files.clone(), inline_files)
            .map(|(path, content)| (path, content.len() as u64, content));
        let listed = self
            .listed
            .iter()
            .filter(|(path, _)| !path.ends_with(super::old::COPY_MARKER))
            .map(|(path, size)| (path.clone(), *size, Bytes::new()));
        for (path, size, content) in copied.chain(listed) {
            if let ReadPolicy::Whole | ReadPolicy::File = select(&path, EntryKind::File { size }) {
                tree.add(ReadFile {
                    content: Some(content),
                    ..ReadFile::without_content(path, size)
                });
            }
        }
        for (path, reason) in &self.unreadable {
            tree.add_skipped(path, reason);
        }
        tree
    }
}
