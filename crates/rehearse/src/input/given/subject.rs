//! [`InputNode`]: a user's node, loaded onto a simulated disk.

use std::collections::{BTreeMap, BTreeSet};

use config::ServerConfig;
use disk::tree::{Budget, Candidate};
use disk::{EntryKind, Via};
use itertools::chain;
use records::NodeId;
use releases::Rules;
use terminal::Diagnosis;
use world::unloaded_copies;

use super::collect_format::Collection;
use super::container::image::Image;
use super::container::mounts::Mount;
use super::container::service::Service;
use super::directories::{Directories, Node};
use super::masking::Masking;
use super::node_files::{NodeFile, files};
use super::node_source::{NodeSource, Participation};
use super::not_checked::UncheckedInput;
use super::segments::SegmentCollector;
use super::setting::Setting;
use super::{entry_point, formats, subfolders, validation};
use crate::input::load::lock_note;
use crate::input::{LoadedNode, load};
use crate::lists::non_empty;
use crate::verdict::{EarlyExit, NodeInput};

/// A node with its user-supplied configuration and files.
pub struct InputNode {
    pub config_path: String,
    pub loaded: LoadedNode,
    /// The offsets in the segments of each partition folder, by its path, if the input includes segment files.
    pub segments: BTreeMap<String, raft_log::SegmentOffsets>,
    /// Set if the node's directories come from a `kraftsim collect` archive.
    pub collection: Option<Collection>,
    pub(super) masking: Masking,
    /// The node's initial files, before any entry point or start script has run.
    pub found: Vec<NodeFile>,
    /// Whether one of its directories holds `.lock`, which is not copied to the simulated disk.
    pub has_lock_file: bool,
    /// What its directories and its entry point have shown. [`Self::take_input`] adds the rest.
    pub(super) facts: NodeInput,
    pub(super) source: NodeSource,
}

impl InputNode {
    /// Whether the secrets in its files are masked.
    pub fn is_masked(&self) -> bool {
        self.masking != Masking::None
    }

    /// Reads the directories of a node within the limits of `budget`, and runs its entry point or start script on the simulated disk.
    pub(super) fn read(node: Node, budget: &mut Budget, clock_ms: i64) -> Self {
        let (mut source, config, directories) = (node.source, node.config, &node.directories);
        let (dirs, all_dirs) = (config.all_directories(), directories.paths());
        let (mut segment_collector, mut has_links) = (SegmentCollector::default(), false);
        let is_broker = config.has_role(config::ProcessRole::Broker);
        let (mut unmodelled_paths, mut lock_notes) = (Vec::new(), Vec::new());
        let (mut index_stems, mut copies) = (Vec::new(), BTreeSet::new());
        let mut loaded = load(config, |_, select| {
            let contents = directories.read(budget, &mut |dir, entry| {
                segment_collector.add(dir, entry);
                if is_broker && files::topic_data::is_unmodelled_entry(entry) {
                    unmodelled_paths.push(disk::path::join(dir, entry.path));
                }
                if world::is_metadata_log(disk::path::parent(entry.path)) {
                    let stem = entry.path.strip_suffix(".index");
                    index_stems.extend(stem.map(|stem| disk::path::join(dir, stem)));
                }
                copies.extend(copies_in_entry(directories, dir, entry));
                if entry.path == ".lock" {
                    lock_notes.push(lock_note(dir, entry.path));
                }
                has_links |= entry.via == Via::Link;
                select(dir, entry)
            });
            for directory in &contents {
                segment_collector.add_unreadable(directory);
            }
            contents
        });
        let server = loaded.config.server();
        let initial_files = files(&mut loaded.disk.clone(), server, &source.file);
        let exit = entry_point::run(&mut source, server, &mut loaded.disk, clock_ms).err();
        // Index files are not loaded. Add placeholders for orphaned indexes, because they show that a segment is missing.
        index_stems.retain(|stem| !loaded.disk.has_entry(&format!("{stem}.log")));
        let mut add_empty_file = |path: String| loaded.disk.put(&path, bytes::Bytes::new());
        for stem in index_stems {
            add_empty_file(format!("{stem}.index"));
        }
        let summaries = segment_collector.summaries(directories);
        copies.extend(directories.copies_outside(&source, loaded.config.server()));
        copies.extend(summaries.unsearched_folders().cloned());
        // Create placeholders for misnamed files, so that a recovery procedure can move them on the simulated disk.
        for (folder, offsets) in &summaries.known {
            for name in &offsets.misnamed {
                add_empty_file(disk::path::join(folder, name));
            }
        }
        source.not_checked = chain!(
            source.directory_warnings(&dirs),
            source.not_checked,
            non_empty(unmodelled_paths).map(UncheckedInput::LogDirEntries),
        )
        .collect();
        let archive = directories.archive();
        InputNode {
            config_path: source.file.clone(),
            loaded,
            segments: summaries.known,
            collection: archive.map(|archive| archive.collection),
            masking: archive.map_or_default(|archive| archive.masking),
            found: initial_files,
            has_lock_file: !lock_notes.is_empty(),
            facts: NodeInput {
                unread_folders: summaries.unreadable,
                unloaded_copies: copies.iter().map(|copy| disk::path::clean(copy)).collect(),
                has_links,
                lock_notes,
                other_directories: all_dirs[dirs.len()..].to_vec(),
                exit: exit.map(EarlyExit::from),
                ..NodeInput::default()
            },
            source,
        }
    }

    /// The Compose services whose host name may not match their address in this node's quorum configuration.
    pub(crate) fn unverified_services(&self) -> impl Iterator<Item = String> {
        self.source
            .not_checked
            .iter()
            .filter_map(|unchecked| match unchecked {
                UncheckedInput::HostName { service, .. } => Some(service.clone()),
                _ => None,
            })
    }

    /// Moves out what the verdict needs to know about the node. `unverified_services` are those of all nodes.
    pub(crate) fn take_input(
        &mut self,
        unverified_services: &[String],
        now_ms: Option<i64>,
    ) -> NodeInput {
        let facts = std::mem::take(&mut self.facts);
        let was_running = self.collection.map(|collection| collection.was_running);
        let service = self.setting("node.id").service;
        let image = self.source.entry_point_image();
        let on_disk = self.found.iter().filter(|file| file.is_meta_properties());
        let files = self.loaded.disk.files_in("");
        let in_memory = files
            .filter(|file| disk::path::file_name(file.name) == config::meta_properties::FILE_NAME);
        let mut node = NodeInput {
            start_ms: now_ms.or(self.collection.map(|collection| collection.time_ms)),
            segments: std::mem::take(&mut self.segments),
            // A copy with a leftover lock file counts as complete: an unclean stop, not a partial copy, explains its missing clean-shutdown marker.
            is_complete: self.collection.is_some() || self.has_lock_file,
            was_stopped: was_running == Some(false),
            was_seen_running: was_running == Some(true),
            notes: [self.source.notes.as_slice(), &self.loaded.notes].concat(),
            is_container: service.is_some(),
            is_vote_assumed: self.has_idle_command()
                || service.is_some_and(|name| unverified_services.contains(&name)),
            cluster_id_variable: image
                .and_then(|image| image.cluster_id_variables().last().copied()),
            is_formatted_in_memory: in_memory.count()
                > on_disk.count() + facts.other_directories.len(),
            ..facts
        };
        node.notes.retain(|note| !node.lock_notes.contains(note));
        for unchecked in self.source.not_checked.drain(..) {
            let text = unchecked.to_string();
            if unchecked.is_assumption() {
                node.assumed.push(text.clone());
            }
            node.not_checked.push(((&unchecked).into(), text));
            match unchecked {
                UncheckedInput::NoVolume { dir } => node.without_volume.push(dir),
                UncheckedInput::UnknownHost { host, service } => {
                    node.unknown_hosts.push((host, service));
                }
                // Unchecked log directories might make the broker exit, and on a combined node that also stops the controller's vote.
                UncheckedInput::LogDirEntries(_) => node.is_vote_assumed = true,
                _ => {}
            }
        }
        node
    }

    /// Where, and under which name, the user's file sets a property.
    pub fn setting(&self, key: &str) -> Setting {
        self.source.setting(key)
    }

    /// Whether the node's properties file has a line continuation (a trailing backslash).
    pub fn has_continuations(&self, setting: &Setting) -> bool {
        self.source.has_continuations(&setting.file)
    }

    /// Whether both the configuration and the directories come from a `collect` archive.
    pub(super) fn is_collected(&self) -> bool {
        self.source.archive.is_some() && self.collection.is_some()
    }

    /// Whether the node's container runs an idle command, such as `sleep infinity`, instead of Kafka.
    fn has_idle_command(&self) -> bool {
        let is_idle = |word: &&str| {
            let program = disk::path::file_name(word);
            ["sh", "bash", "sleep", "infinity", "tail", "null"].contains(&program)
                || word.starts_with(|first: char| first == '-' || first.is_ascii_digit())
        };
        let words = self.source.service().map_or_default(Service::command_words);
        !words.is_empty() && words.iter().all(is_idle)
    }

    /// Maps a path inside the node's container to the path on the host. A path that is not mounted is returned unchanged.
    pub fn host_path(&self, path: &str) -> String {
        self.source.host_path(path)
    }

    pub(super) fn missing_dir_reason(&self, dir: &str) -> String {
        match self.source.storage_of(dir) {
            Mount::Volume { name, .. } => format!("it is in the Docker volume {name}"),
            Mount::Anonymous => "it is in an anonymous Docker volume".to_owned(),
            _ if !self.facts.other_directories.is_empty() => format!(
                "no such directory, but the node also has files in {}: check {}",
                self.facts.other_directories.join(", "),
                self.setting("log.dirs")
            ),
            Mount::Container | Mount::Tmpfs => {
                "it is inside the container, on no volume".to_owned()
            }
            _ if dir.starts_with('/') => "no such directory".to_owned(),
            Mount::Bind(_) => {
                "no such directory below the folder in which kraftsim runs".to_owned()
            }
        }
    }

    /// Reads the configuration with which this node restarts later. At least one of `releases` must accept it. Its
    /// notes and unchecked parts are added to those of the node, unless it has a different node id.
    pub fn next_configuration(
        &mut self,
        file: &str,
        image: Option<Image>,
        releases: &[Rules],
    ) -> Result<ServerConfig, Diagnosis> {
        let mut sources = formats::read(file, image)?;
        let id = self.node();
        let index = sources
            .iter()
            .position(|source| source.node_id() == Some(id));
        let mut source = sources.swap_remove(index.unwrap_or(0));
        if source.participation == Participation::NoContainer {
            let error = Diagnosis::new(format!("this file gives node {id} no container"));
            return Err(error.at(file).advice("rehearse it on its own with -c"));
        }
        source.hashes_jaas_passwords = self.source.hashes_jaas_passwords;
        source.cluster_id.clone_from(&self.source.cluster_id);
        let config = validation::validate(&mut source, releases)?;
        if config.node_id != id {
            return Ok(config);
        }
        // Run the entry point on a clone of the disk: its checks apply, but a configuration change must not format anything.
        let notes = std::mem::take(&mut source.notes);
        entry_point::run(&mut source, &config, &mut self.loaded.disk.clone(), 0).map_err(
            |exit| {
                let message = format!("the configuration cannot be used: {}", exit.problem);
                Diagnosis::new(message).at(file).advice(exit.advice)
            },
        )?;
        self.source
            .notes
            .extend(validation::typo_warnings([&source]));
        self.source.notes.extend(notes);
        self.source.not_checked.append(&mut source.not_checked);
        let is_service = source.compose_service().is_some();
        let is_remounted = |dir: &String| {
            self.source
                .mount(dir)
                .is_some_and(|old| source.mount(dir) != Some(old))
        };
        if is_service && let Some(dir) = config.all_directories().into_iter().find(is_remounted) {
            let message =
                format!("this file mounts another volume at {dir}, which a later step cannot do");
            let error = Diagnosis::new(message).at(file);
            return Err(error.advice("rehearse it on its own with -c"));
        }
        Ok(config)
    }

    pub fn node(&self) -> NodeId {
        self.loaded.config.node_id()
    }

    pub fn server(&self) -> &ServerConfig {
        self.loaded.config.server()
    }
}

/// The full paths of the segments and snapshots in an entry of `dir` that Kafka does not load: see [`unloaded_copies`].
fn copies_in_entry(directories: &Directories, dir: &str, entry: &Candidate) -> Vec<String> {
    let copies = if entry.kind != EntryKind::Directory {
        BTreeSet::from_iter(unloaded_copies::copy_of(entry.path).map(str::to_owned))
    } else if entry.path.contains('/')
        && let Some((None, local_dir)) = directories.location(dir)
    {
        // An archive lists its files at every depth, but the walk of a local directory does not enter subfolders.
        subfolders::unloaded_copies(&local_dir, entry.path)
    } else {
        return Vec::new();
    };
    let copies = copies.iter().map(|copy| disk::path::join(dir, copy));
    copies
        .filter(|copy| !unloaded_copies::is_in_nested_log_dir(dir, copy, &directories.paths()))
        .collect()
}
