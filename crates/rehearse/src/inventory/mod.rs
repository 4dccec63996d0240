//! Everything that the given directories hold, whether or not Kafka's recovery would keep it.
//!
//! Reading order: `salvage` (the valid batches of a file, also behind damage), `source` (one metadata log directory), `history`
//! (logs that continue each other), `contents` (records folded into entities), `bootstrap` (formatted records), `folders` (topic
//! data), `audit` (the comparison with a leader), `live` (copies of running nodes).
//!
//! The inventory does not use the code with which a node opens its log or builds its image, because it judges that code's result.

mod audit;
mod bootstrap;
mod cached;
mod contents;
mod entity;
mod folders;
mod history;
mod live;
mod salvage;
mod source;

use std::collections::BTreeSet;

use config::meta_properties;
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;

pub use self::audit::Audit;
pub(super) use self::audit::Auditor;
use self::contents::Expected;
pub use self::entity::{Entity, entity_list};
use self::folders::Folder;
use self::history::History;
pub use self::live::{Skew, catch_up};
pub use self::salvage::{DamageKind, FileDamage};
pub(super) use self::source::{Source, original_segment};
use super::plan::Plan;
use world::is_metadata_log;

/// What the nodes of a plan hold before the first start. It is read once, and serves all seeds and recovery procedures.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Inventory {
    sources: Vec<Source>,
    histories: Vec<History>,
    expected: Vec<(Entity, Expected)>,
    folders: Vec<Folder>,
    strays: BTreeSet<NodeId>,
    damage: Vec<FileDamage>,
}

impl Inventory {
    /// Reads every metadata log, bootstrap file and partition folder on the disks of the plan's nodes.
    pub fn of(plan: &Plan) -> Self {
        let mut sources = Vec::new();
        let (mut folders, mut strays, mut unread) = (Vec::new(), BTreeSet::new(), Vec::new());
        for node in &plan.nodes {
            let mut dirs = node.config.server().all_directories();
            for dir in &mut dirs {
                *dir = disk::path::clean(dir);
            }
            let mut logs: BTreeSet<(&str, &str)> = dirs
                .iter()
                .map(|dir| (dir.as_str(), METADATA_LOG_DIR_NAME))
                .collect();
            let parents = node
                .disk
                .files_in("")
                .map(|file| disk::path::parent(file.name));
            let parents =
                parents.map(|folder| (disk::path::parent(folder), disk::path::file_name(folder)));
            logs.extend(parents.filter(|(_, name)| is_metadata_log(name)));
            let formatted = node
                .disk
                .files_in("")
                .filter(|file| disk::path::file_name(file.name) == meta_properties::FILE_NAME);
            logs.extend(
                formatted.map(|file| (disk::path::parent(file.name), METADATA_LOG_DIR_NAME)),
            );
            sources.extend(
                logs.iter()
                    .filter_map(|(dir, name)| Source::read(node, dir, name)),
            );
            let mut dirs: Vec<String> = logs.iter().map(|(dir, _)| (*dir).to_owned()).collect();
            dirs.dedup();
            folders.extend(folders::of(node, &dirs));
            strays.extend(folders::strays(node, &dirs));
            unread.extend(folders::unread_logs(node, &sources));
        }
        let histories = History::all(&sources);
        let contents: Vec<_> = histories.iter().map(|one| one.contents(&sources)).collect();
        folders.retain(|folder| !contents.iter().any(|held| folder.is_deleted_in(held)));
        let mut expected = bootstrap::expected(&sources, &histories, &contents);
        for (history, contents) in histories.iter().zip(contents) {
            expected.extend(contents.expected(history.forked_at, plan.clock_ms));
        }
        Inventory {
            damage: sources
                .iter()
                .flat_map(|one| one.damage.clone())
                .chain(unread)
                .collect(),
            strays,
            sources,
            histories,
            expected,
            folders,
        }
    }

    /// The segments, checkpoints and bootstrap files that cannot be read whole.
    pub fn damage(&self) -> &[FileDamage] {
        &self.damage
    }

    /// The nodes with partition folders that their broker has renamed to `-stray`.
    pub fn nodes_with_strays(&self) -> impl Iterator<Item = NodeId> {
        self.strays.iter().copied()
    }

    /// Whether no directory holds a record that a controller wrote.
    pub fn is_new_cluster(&self) -> bool {
        self.histories.is_empty()
    }

    /// The brokers that the metadata has registered.
    pub fn brokers(&self) -> Vec<NodeId> {
        let brokers = self.expected.iter().filter_map(|entry| match entry {
            (Entity::Broker(id), Expected::Present) => Some(*id),
            _ => None,
        });
        let brokers: BTreeSet<NodeId> = brokers.collect();
        brokers.into_iter().collect()
    }

    /// Whether the metadata has partitions, and this node has no folder of any.
    pub fn lacks_partitions(&self, node: NodeId) -> bool {
        let has_topic =
            |entry: &(Entity, Expected)| matches!(entry, (Entity::Topic { .. }, Expected::Present));
        self.partition_dirs(node).is_empty() && self.expected.iter().any(has_topic)
    }

    /// The directories in which a node has partition folders.
    pub(super) fn partition_dirs(&self, node: NodeId) -> BTreeSet<&str> {
        let own = self.folders.iter().filter(|folder| folder.node == node);
        own.map(|folder| folder.dir.as_str()).collect()
    }

    pub(super) fn sources(&self) -> &[Source] {
        &self.sources
    }

    /// The logs that the nodes would open.
    pub(super) fn configured(&self) -> impl Iterator<Item = &Source> {
        self.sources.iter().filter(|source| source.is_configured)
    }
}
