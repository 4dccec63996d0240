use std::collections::BTreeMap;

use config::ServerConfig;
use config::meta_properties::{FILE_NAME, MetaFile, MetaProperties};
use determinism::Rng;
use disk::{Disk, DiskError, path};
use raft_log::file::{TempFileCleanup, replace};
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::{NodeId, Uuid};

/// The ids from a node's `meta.properties` files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Directories {
    pub(crate) cluster_id: String,
    pub(crate) metadata_directory_id: Uuid,
    /// The readable directories in `log.dirs`, with their ids.
    pub(crate) log_dirs: Vec<(String, Uuid)>,
}

/// Why a node does not start with its directories.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DirectoryRefusal {
    #[error("no readable {FILE_NAME} in any log directory{}: format them first", format_reasons(.unreadable))]
    NoneReadable {
        /// The error of each file that could not be read or parsed.
        unreadable: Vec<String>,
    },
    #[error("the metadata log directory {dir} has an unreadable {FILE_NAME}: {reason}")]
    MetadataDirectoryUnreadable { dir: String, reason: String },
    /// A cluster id mismatch between directories.
    #[error("{dir}/{FILE_NAME} has cluster.id {found}, the directories before it have {expected}")]
    OtherCluster {
        dir: String,
        expected: String,
        found: String,
    },
    /// A node id mismatch between a directory and the configuration.
    #[error(
        "{dir}/{FILE_NAME} has node id {found}, but this is node {expected}: configure that node's directory, or remove all data of it"
    )]
    OtherNode {
        dir: String,
        expected: NodeId,
        found: NodeId,
    },
    #[error("{dir}/{FILE_NAME} has the reserved directory id {found}")]
    ReservedDirectoryId { dir: String, found: Uuid },
    #[error("directory id {found} is that of both {first} and {second}")]
    DuplicateDirectoryId {
        found: Uuid,
        first: String,
        second: String,
    },
    #[error("{dir} has no {FILE_NAME}: format it first")]
    NotFormatted { dir: String },
    #[error("{dir}/{FILE_NAME} has no node id")]
    NoNodeId { dir: String },
    #[error("{dir}/{FILE_NAME} has no cluster.id")]
    NoClusterId { dir: String },
    #[error("{dir} holds a metadata log, but metadata.log.dir is {metadata_dir}")]
    MetadataLogElsewhere { dir: String, metadata_dir: String },
}

fn format_reasons(unreadable: &[String]) -> String {
    if unreadable.is_empty() {
        String::new()
    } else {
        format!(" ({})", unreadable.join("; "))
    }
}

#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(crate) enum DirectoriesError {
    Refused(#[from] DirectoryRefusal),
    Disk(#[from] DiskError),
}

/// The `meta.properties` files by directory (Kafka's `MetaPropertiesEnsemble`).
#[derive(Debug, Default)]
struct Ensemble {
    properties: BTreeMap<String, MetaProperties>,
    unformatted_dirs: Vec<String>,
    /// The error for each directory whose file cannot be read or parsed.
    unreadable: BTreeMap<String, String>,
}

/// Reads and checks the `meta.properties` of every directory. A file without a directory id gets one, with `date` in its header.
///
/// Source: `initializeLogDirs` in `4.4:core/…/server/KafkaRaftServer.scala`, `4.4:server-common/…/MetaPropertiesEnsemble.java`.
pub(crate) fn open(
    config: &ServerConfig,
    date: &str,
    mut rng: Rng,
    disk: &mut impl Disk,
) -> Result<Directories, DirectoriesError> {
    let mut ensemble = read_all(config, disk)?;
    verify(config, &ensemble)?;
    for dir in ensemble.properties.keys() {
        if *dir != config.metadata_log_dir && has_metadata_log(dir, disk)? {
            let metadata_dir = config.metadata_log_dir.clone();
            return Err(DirectoryRefusal::MetadataLogElsewhere {
                dir: dir.clone(),
                metadata_dir,
            }
            .into());
        }
    }
    if let Some(dir) = ensemble.unformatted_dirs.first() {
        return Err(DirectoryRefusal::NotFormatted { dir: dir.clone() }.into());
    }
    let mut dirs_without_id = Vec::new();
    for (dir, meta) in &ensemble.properties {
        if meta.node_id.is_none() {
            return Err(DirectoryRefusal::NoNodeId { dir: dir.clone() }.into());
        }
        if meta.cluster_id.is_none() {
            return Err(DirectoryRefusal::NoClusterId { dir: dir.clone() }.into());
        }
        if meta.directory_id.is_none() {
            dirs_without_id.push(dir.clone());
        }
    }
    for dir in dirs_without_id {
        let id = new_directory_id(&ensemble, &mut rng);
        let meta = ensemble
            .properties
            .get_mut(&dir)
            .expect("the directory was just read");
        meta.directory_id = Some(id);
        let file = path::join(&dir, FILE_NAME);
        replace(disk, &file, &meta.to_bytes(date), TempFileCleanup::Remove)?;
    }
    // By now the metadata directory has a readable file, with a cluster id and a directory id.
    let meta = &ensemble.properties[&config.metadata_log_dir];
    let with_id = |dir: &String| Some((dir.clone(), ensemble.properties.get(dir)?.directory_id?));
    Ok(Directories {
        log_dirs: config.log_dirs.iter().filter_map(with_id).collect(),
        cluster_id: meta.cluster_id.clone().expect("each file has a cluster id"),
        metadata_directory_id: meta.directory_id.expect("each file has a directory id"),
    })
}

fn read_all(config: &ServerConfig, disk: &mut impl Disk) -> Result<Ensemble, DirectoriesError> {
    let mut ensemble = Ensemble::default();
    for dir in config.all_directories() {
        match MetaFile::read(disk, &path::join(&dir, FILE_NAME))? {
            MetaFile::Valid(meta) => _ = ensemble.properties.insert(dir, meta),
            MetaFile::Missing => ensemble.unformatted_dirs.push(dir),
            MetaFile::Unreadable(reason) => _ = ensemble.unreadable.insert(dir, reason),
        }
    }
    Ok(ensemble)
}

/// Checks the files in Kafka's order, so that the same error is found first.
fn verify(config: &ServerConfig, ensemble: &Ensemble) -> Result<(), DirectoryRefusal> {
    if ensemble.properties.is_empty() {
        let unreadable = ensemble.unreadable.values().cloned().collect();
        return Err(DirectoryRefusal::NoneReadable { unreadable });
    }
    let mut cluster_id: Option<&str> = None;
    let mut dirs_by_id: BTreeMap<Uuid, &str> = BTreeMap::new();
    for (dir, meta) in &ensemble.properties {
        match (&meta.cluster_id, cluster_id) {
            // Only version 0 of the file can lack a cluster id. `open` rejects that after checking the node id.
            (None, _) => {}
            (Some(found), Some(expected)) if found != expected => {
                return Err(DirectoryRefusal::OtherCluster {
                    dir: dir.clone(),
                    expected: expected.to_owned(),
                    found: found.clone(),
                });
            }
            (Some(found), _) => cluster_id = Some(found),
        }
        if let Some(found) = meta.node_id
            && found != config.node_id
        {
            return Err(DirectoryRefusal::OtherNode {
                dir: dir.clone(),
                expected: config.node_id,
                found,
            });
        }
        if let Some(found) = meta.directory_id {
            if found.is_reserved() {
                return Err(DirectoryRefusal::ReservedDirectoryId {
                    dir: dir.clone(),
                    found,
                });
            }
            if let Some(first) = dirs_by_id.insert(found, dir) {
                let (first, second) = (first.to_owned(), dir.clone());
                return Err(DirectoryRefusal::DuplicateDirectoryId {
                    found,
                    first,
                    second,
                });
            }
        }
    }
    match ensemble.unreadable.get(&config.metadata_log_dir) {
        Some(reason) => Err(DirectoryRefusal::MetadataDirectoryUnreadable {
            dir: config.metadata_log_dir.clone(),
            reason: reason.clone(),
        }),
        None => Ok(()),
    }
}

fn has_metadata_log(dir: &str, disk: &mut impl Disk) -> Result<bool, DiskError> {
    match disk.list(dir) {
        Ok(entries) => Ok(entries
            .iter()
            .any(|entry| entry.name == METADATA_LOG_DIR_NAME)),
        Err(DiskError::NotFound { .. }) => Ok(false),
        Err(error) => Err(error),
    }
}

fn new_directory_id(ensemble: &Ensemble, rng: &mut Rng) -> Uuid {
    loop {
        let id = Uuid::from_bytes(rng.bytes16());
        let is_used = ensemble
            .properties
            .values()
            .any(|meta| meta.directory_id == Some(id));
        if !id.is_reserved() && !id.to_string().starts_with('-') && !is_used {
            return id;
        }
    }
}
