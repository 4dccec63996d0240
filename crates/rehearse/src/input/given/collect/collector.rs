//! Writes the `kraftsim collect` archive of a node. Partition folders are summarized in chunks of one tar member each.
//!
//! A running server changes its files, so their order matters. The offset checkpoints are read before the partitions, so that no
//! high watermark is ahead of its log. The metadata log is read last, so that it contains every topic and leader epoch.

use std::collections::BTreeSet;
use std::hash::Hash as _;
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::{fs, panic, thread};

use disk::tree::SkippedEntry;
use disk::{Disk as _, DiskError, Entry, EntryKind, StdDisk, path};
use files::json::Secrets;
use flate2::Compression;
use flate2::write::GzEncoder;
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;
use storage_tool::ValueSource as _;
use terminal::Diagnosis;

use super::activity::Activity;
use super::configuration;
use super::folder::{self, Scan};
use super::member::{ZeroPaddingReader, append_member, read_failure, stored_content};
use super::open_files::{OpenFiles, is_metadata_log};
use crate::input::given::collect_format::{
    self as format, CollectArchive, Collection, Configuration, Directory, Log,
};
use crate::input::given::directories::Directories;
use crate::input::given::log_recovery::LogRecovery;
use crate::input::given::masking::{Masker, Masking};
use crate::input::given::neighbours;
use crate::input::given::node_source::NodeSource;
use crate::input::given::redaction::{self, Checksums};
use crate::input::segment_end;
use crate::input::system_draws::SystemEntropy;

const SECRETS_NOTICE: &str = "The metadata log in this archive can hold secrets, such as SCRAM keys, delegation tokens and dynamically configured passwords.";
const MASKED_NOTICE: &str =
    "The secrets in these files are masked. They are no backup: never copy them to a Kafka host.";
const FOLDERS_PER_CHUNK: usize = 512;
/// The number of threads that scan partition folders. It is kept small so that the scan does not slow down a running broker.
const SCAN_THREADS: usize = 4;

/// Collects the configuration and the log directories of a local node into an archive.
#[derive(Debug)]
pub struct Collector {
    node: NodeId,
    configuration: Configuration,
    dirs: Vec<String>,
    /// The number of `dirs` that the configuration names. They come first.
    configured_count: usize,
    masking: Masking,
}

/// A summary of a written archive.
#[derive(Debug)]
#[non_exhaustive]
pub struct Report {
    pub node: NodeId,
    pub collection: Collection,
    /// The number of partition folders.
    pub replicas: usize,
    /// The configured directories that do not exist.
    pub missing: Vec<String>,
    /// The unreadable files and folders, whose content is therefore unknown.
    pub unknown: Vec<SkippedEntry>,
    /// The directories that the configuration names.
    pub configured: Vec<String>,
    /// The other directories of this node that were found near them.
    pub found: Vec<String>,
    /// Whether the archive has the checksum of a password or of a user name.
    pub has_checksums: bool,
    pub masking: Masking,
}

impl Collector {
    /// Reads a `server.properties`, and finds the directories of its node. `secrets` concerns the files in them: the passwords of the
    /// configuration are never stored.
    pub fn new(file: &str, checksums: Checksums, secrets: Secrets) -> Result<Self, Diagnosis> {
        let (config, configuration) = configuration::read(file, checksums)?;
        let mut dirs = Directories::find(&NodeSource::default(), &config, None)?.paths();
        let configured_count = dirs.len();
        let search = neighbours::Search::AllDisks;
        dirs.extend(neighbours::find(&dirs, config.node_id, search));
        if let Some(dir) = dirs.iter().find(|dir| dir.contains("${")) {
            return Err(
                Diagnosis::new(format!("the log directory {dir} cannot be resolved"))
                    .at(file)
                    .advice("run collect as the user and with the environment of the server"),
            );
        }
        Ok(Collector {
            node: config.node_id,
            configuration,
            dirs,
            configured_count,
            masking: match checksums {
                _ if secrets == Secrets::Shown => Masking::None,
                Checksums::Stored => Masking::Hashed,
                Checksums::Omitted => Masking::Blank,
            },
        })
    }

    /// Leaves out `dir`, which the configuration must not name.
    pub fn exclude(&mut self, dir: &Path) -> Result<(), Diagnosis> {
        let error = |message: String| {
            Diagnosis::new(message)
                .at(format!("--exclude {}", dir.display()))
                .advice("name a directory that collect reports as not configured")
        };
        let excluded = fs::canonicalize(dir)
            .map_err(|cause| error(format!("cannot find the directory: {cause}")))?;
        let is_excluded =
            |dir: &String| fs::canonicalize(dir).is_ok_and(|dir| dir.starts_with(&excluded));
        let configured = &self.dirs[..self.configured_count];
        if let Some(needed) = configured.iter().find(|dir| is_excluded(dir)) {
            return Err(error(format!(
                "the configuration names {needed}, so it cannot be left out"
            )));
        }
        let count = self.dirs.len();
        self.dirs.retain(|dir| !is_excluded(dir));
        let is_outer =
            |dir: &&String| fs::canonicalize(dir).is_ok_and(|dir| excluded.starts_with(dir));
        if self.dirs.len() == count
            && let Some(outer) = self.dirs.iter().find(is_outer)
        {
            return Err(error(format!(
                "it is a part of {outer}, which is packed whole"
            )));
        }
        Ok(())
    }

    /// The log directories to collect.
    pub fn directories(&self) -> &[String] {
        &self.dirs
    }

    /// Writes the archive, calling `progress(scanned, total)` with folder counts. Only write errors fail; read errors go into the report.
    pub fn write(
        self,
        out: &mut dyn Write,
        progress: &mut dyn FnMut(usize, usize),
    ) -> io::Result<Report> {
        let activity = Activity::sample(&self.dirs);
        let is_running = activity.has_run_since(&self.dirs);
        let mut writer = Writer::new(out, &self.dirs, self.node, self.masking)?;
        let mut seen_folders = vec![BTreeSet::new(); self.dirs.len()];
        let mut scanned_count = 0;
        // If a server may be running, a second round reads the folders that were created or moved during the first.
        for round in 0..=usize::from(activity.has_lock_file) {
            let mut pending = Vec::new();
            for (index, dir) in self.dirs.iter().enumerate() {
                let mut entries = writer.list(index);
                if round == 0 {
                    writer.copy(index, OpenFiles::in_directory(dir, &entries))?;
                }
                entries.retain(|entry| {
                    entry.kind == EntryKind::Directory
                        && seen_folders[index].insert(entry.name.clone())
                });
                pending.push(writer.partition_folders(index, entries));
            }
            let total = scanned_count + pending.iter().map(Vec::len).sum::<usize>();
            for (index, names) in pending.iter().enumerate() {
                let dir = &self.dirs[index];
                let recovery = LogRecovery::of(dir, is_running);
                for chunk in names.chunks(FOLDERS_PER_CHUNK) {
                    writer.write_chunk(index, scan_all(dir, chunk, &activity, &recovery))?;
                    scanned_count += chunk.len();
                    progress(scanned_count, total);
                }
            }
        }
        for (index, dir) in self.dirs.iter().enumerate() {
            for log in writer.directories[index].metadata_logs.clone() {
                writer.copy(index, OpenFiles::in_metadata_log(dir, &log))?;
            }
        }
        let collection = Collection {
            was_running: is_running || activity.has_run_since(&self.dirs),
            time_ms: SystemEntropy.now_ms(),
        };
        writer.finish(self, collection)
    }
}

fn scan_all(dir: &str, names: &[String], activity: &Activity, recovery: &LogRecovery) -> Vec<Scan> {
    let scan = |name: &String| folder::scan(dir, name, activity.has_lock_file, recovery);
    thread::scope(|scope| {
        let chunks = names.chunks(names.len().div_ceil(SCAN_THREADS));
        let workers: Vec<_> = chunks
            .map(|chunk| scope.spawn(move || chunk.iter().map(scan).collect::<Vec<_>>()))
            .collect();
        workers
            .into_iter()
            .flat_map(|worker| {
                worker
                    .join()
                    .unwrap_or_else(|cause| panic::resume_unwind(cause))
            })
            .collect()
    })
}

/// Builds the archive. The `index` argument of its methods is a position in `directories`.
struct Writer<'a> {
    tar: tar::Builder<GzEncoder<&'a mut dyn Write>>,
    directories: Vec<Directory>,
    replica_count: usize,
    unreadable_folders: Vec<SkippedEntry>,
    masker: Option<Masker>,
}

/// A hash that identifies a directory. The boot id distinguishes cloned hosts, and the creation time distinguishes reused inodes.
fn directory_identity(dir: &str) -> Option<u64> {
    let (metadata, mut digest) = (fs::metadata(dir).ok()?, determinism::Digest::new());
    let boot = fs::read("/proc/sys/kernel/random/boot_id").ok()?;
    let created = metadata.created().or_else(|_| metadata.modified()).ok()?;
    (boot, metadata.dev(), metadata.ino(), created).hash(&mut digest);
    Some(digest.value())
}

impl<'a> Writer<'a> {
    fn new(
        out: &'a mut dyn Write,
        dirs: &[String],
        node: NodeId,
        masking: Masking,
    ) -> io::Result<Self> {
        let directory = |dir: &String| Directory {
            path: dir.clone(),
            identity: directory_identity(dir),
            unloaded_copies: neighbours::unowned_copies(dir, dirs, node),
            ..Directory::default()
        };
        let mut writer = Writer {
            tar: tar::Builder::new(GzEncoder::new(out, Compression::fast())),
            directories: dirs.iter().map(directory).collect(),
            replica_count: 0,
            unreadable_folders: Vec::new(),
            masker: Masker::new(masking),
        };
        let version = format!("{}\n", format::VERSION);
        writer.append(format::VERSION_MEMBER, version.as_bytes())?;
        Ok(writer)
    }

    fn list(&mut self, index: usize) -> Vec<Entry> {
        let directory = &mut self.directories[index];
        match StdDisk::new().list(&directory.path) {
            Ok(entries) => return entries,
            Err(DiskError::NotFound { .. }) if directory.copied.is_empty() => {
                directory.is_missing = true;
            }
            Err(error) => drop(
                directory
                    .unreadable
                    .insert(String::new(), error.to_string()),
            ),
        }
        Vec::new()
    }

    /// Records the metadata logs among `folders`, and returns the names of the others.
    fn partition_folders(&mut self, index: usize, folders: Vec<Entry>) -> Vec<String> {
        let (directory, mut others) = (&mut self.directories[index], Vec::new());
        for Entry { name, .. } in folders {
            if is_metadata_log(&directory.path, &name) {
                directory.metadata_logs.push(name);
            } else if name == METADATA_LOG_DIR_NAME {
                directory
                    .unreadable
                    .insert(name, "it holds a partition of another topic".to_owned());
            } else {
                others.push(name);
            }
        }
        others
    }

    fn write_chunk(&mut self, index: usize, scans: Vec<Scan>) -> io::Result<()> {
        let (directory, mut folders) = (&mut self.directories[index], Vec::new());
        for scan in scans {
            directory.has_links |= scan.has_links;
            directory.has_segments |= scan.has_segments;
            directory.add_unloaded_copies(scan.unloaded_copies);
            let folder = scan.folder;
            self.replica_count += usize::from(folder.log.is_some());
            if let Some(Log::Unknown(reason)) = folder.log {
                self.unreadable_folders.push(SkippedEntry {
                    path: path::join(&directory.path, &folder.name),
                    why: segment_end::describe(reason).to_owned(),
                });
            }
            folders.push(folder);
        }
        let member = format::chunk_member(index, directory.chunk_count);
        directory.chunk_count += 1;
        self.append(&member, &serde_json::to_vec(&folders)?)
    }

    /// Copies each file up to the size that it had when it was opened.
    fn copy(&mut self, index: usize, mut files: OpenFiles) -> io::Result<()> {
        for (path, open) in files.opened {
            let (size, input) = match stored_content(self.masker.as_mut(), &path, open) {
                Ok(content) => content,
                Err(error) => {
                    files.unreadable.insert(path, read_failure(&error));
                    continue;
                }
            };
            let mut content = ZeroPaddingReader {
                input,
                failure: None,
            };
            let member = format::file_member(index, &path);
            append_member(&mut self.tar, &member, size, &mut content)?;
            match content.failure {
                None => self.directories[index].copied.push(path),
                Some(why) => drop(files.unreadable.insert(path, why)),
            }
        }
        let directory = &mut self.directories[index];
        directory.listed.append(&mut files.listed);
        directory.unreadable.append(&mut files.unreadable);
        directory.add_unloaded_copies(files.unloaded_copies);
        directory.has_links |= files.has_links;
        Ok(())
    }

    fn append(&mut self, name: &str, mut content: &[u8]) -> io::Result<()> {
        append_member(&mut self.tar, name, content.len() as u64, &mut content)
    }

    fn finish(mut self, collector: Collector, collection: Collection) -> io::Result<Report> {
        let manifest = CollectArchive {
            notice: match collector.masking {
                Masking::None => SECRETS_NOTICE.to_owned(),
                _ => MASKED_NOTICE.to_owned(),
            },
            masking: collector.masking,
            masks_public_values: true,
            collection,
            configuration: collector.configuration,
            directories: std::mem::take(&mut self.directories),
        };
        let content = serde_json::to_vec_pretty(&manifest)?;
        self.append(format::MANIFEST_MEMBER, &content)?;
        self.tar.into_inner()?.finish()?.flush()?;
        let missing = manifest.directories.iter().filter(|dir| dir.is_missing);
        let (configured, found) = collector.dirs.split_at(collector.configured_count);
        let mut properties = manifest.configuration.properties.iter();
        Ok(Report {
            configured: configured.to_vec(),
            found: found.to_vec(),
            has_checksums: properties.any(|property| redaction::has_checksum(&property.value))
                || self
                    .masker
                    .is_some_and(|masker| masker.has_password_checksums()),
            masking: collector.masking,
            node: collector.node,
            collection,
            replicas: self.replica_count,
            missing: missing.map(|directory| directory.path.clone()).collect(),
            unknown: [manifest.unreadable(), self.unreadable_folders].concat(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_open_file_is_copied_if_it_grows_and_unreadable_if_it_shrinks() {
        let changes = [("node.id=1\nversion=1", (1, 0)), ("node", (0, 1))];
        for (masking, (new_content, expected)) in
            itertools::iproduct!([Masking::None, Masking::Hashed], changes)
        {
            let (temp, mut out) = (tempfile::tempdir().unwrap(), Vec::new());
            let dirs = [temp.path().display().to_string()];
            let file = temp.path().join("meta.properties");
            std::fs::write(&file, "node.id=1").unwrap();
            let mut writer = Writer::new(&mut out, &dirs, NodeId(1), masking).unwrap();
            let files = OpenFiles::in_directory(&dirs[0], &writer.list(0));
            std::fs::write(&file, new_content).unwrap();
            std::fs::remove_file(&file).unwrap();
            writer.copy(0, files).unwrap();
            let directory = &writer.directories[0];
            let counts = (directory.copied.len(), directory.unreadable.len());
            assert_eq!(counts, expected);
        }
    }
}
