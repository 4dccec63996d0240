//! Lists all data in the input directories, whether or not Kafka's recovery would keep it.
//!
//! Reading order: `framing` and `salvage` (the valid batches of a file, including those after damage), `stored_log` (one metadata log), `history`
//! (logs that continue each other), `contents` (records replayed into entities), `bootstrap` (records from formatting),
//! `recorded` (brokers and leaders), `folders` (topic data), `state` (a log at one offset), `obligation` (what must survive), `comparison` (kept or lost),
//! `audit` (each phase of a run), `log_end` (records that all logs lack), `live` (copies of running nodes), `min_isr` (who set that config).
//!
//! Apart from `replay_hazards`, the inventory does not use the code with which a node opens its log or builds its image, because it
//! checks that code's result.

mod audit;
mod bootstrap;
mod cache;
mod comparison;
mod contents;
mod entity;
mod folders;
pub(crate) mod framing;
mod history;
mod live;
mod liveness;
mod log_end;
mod min_isr;
mod obligation;
mod recorded;
mod relation;
pub(crate) mod replay_hazards;
mod requested;
mod salvage;
mod state;
mod stored_log;
mod unloaded_copies;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::meta_properties;
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::{NodeId, Uuid};
use world::is_metadata_log;

pub use self::audit::Audit;
pub(super) use self::audit::{Auditor, losses};
pub(crate) use self::comparison::{LogStatus, RunAudit, Uncertainty, UncommittedBatches};
use self::comparison::{image_status, log_status};
use self::contents::{Contents, Expectation};
pub(crate) use self::entity::MAX_NAMED_LOSSES;
pub use self::entity::{Entity, entity_list};
use self::folders::Folder;
use self::history::History;
pub use self::live::{Skew, catch_up};
pub(crate) use self::obligation::{Obligation, ObligationScope};
pub(crate) use self::recorded::Recorded;
pub(crate) use self::relation::Relation;
pub use self::salvage::{DamageKind, FileDamage};
pub(super) use self::stored_log::StoredLog;
pub use self::stored_log::log_damage;
use super::messages::{CopySummaries, Metadata, Partitions, Segments};
use super::plan::{Plan, PlannedNode};
use crate::config_override::Author;

/// The data on a plan's nodes before the first start. It is read once, and serves all seeds and recovery procedures.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Inventory {
    /// Every metadata log in the input, including those in directories that are not configured.
    sources: Vec<StoredLog>,
    histories: Vec<History>,
    /// The entities that the active controller's metadata is checked against.
    expected: Vec<(Entity, Expectation)>,
    pub(crate) uncommitted: UncommittedBatches,
    /// The nodes that are known to have been stopped, so that their logs cannot be behind merely because they were copied earlier.
    pub(crate) stopped: BTreeSet<NodeId>,
    /// The parts of the metadata that must survive: logs and images.
    obligations: Vec<Obligation>,
    /// The node and path of a folder that refers to newer records than any metadata log has, if there is one.
    pub(crate) later_records: Option<(NodeId, String)>,
    /// The first offset at which runs check metadata images. Earlier images may show a known bug whose damage a later record repairs.
    pub(crate) first_checked_image: i64,
    folders: Vec<Folder>,
    /// The partition folders that cannot be verified, because their topic was removed at an offset that no input log covers.
    pub(crate) unverified_folders: BTreeSet<Entity>,
    nodes_with_strays: BTreeSet<NodeId>,
    damage: Vec<FileDamage>,
    /// Who wrote the cluster-wide `min.insync.replicas`; `None` if there is none.
    min_isr_author: Option<Author>,
    pub(crate) recorded: Recorded,
    pub(crate) partitions: Arc<Partitions>,
    pub(crate) registered_directories: BTreeMap<NodeId, Vec<Uuid>>,
}

/// The parent directory and the folder name of each possible metadata log on a node.
fn logs_of(node: &PlannedNode) -> BTreeSet<(String, String)> {
    use disk::path::{clean, file_name, parent};
    let default_log = |dir: &str| (clean(dir), METADATA_LOG_DIR_NAME.to_owned());
    let dirs = node.server().all_directories();
    let mut logs: BTreeSet<_> = dirs.iter().map(|dir| default_log(dir)).collect();
    for file in node.disk.files_in("") {
        let folder = parent(file.name);
        if is_metadata_log(file_name(folder)) {
            logs.insert((parent(folder).to_owned(), file_name(folder).to_owned()));
        } else if file_name(file.name) == meta_properties::FILE_NAME {
            logs.insert(default_log(folder));
        }
    }
    logs
}

/// The partitions and directories that any history knows, without the topics that any history has deleted.
fn merged_metadata(contents: &mut [Contents], sources: &[StoredLog]) -> Metadata {
    let deleted = contents
        .iter()
        .flat_map(|replayed| replayed.deleted_topics.clone())
        .collect();
    let mut metadata = Metadata::default();
    for replayed in contents {
        replayed.add_to(&mut metadata, &deleted);
    }
    let intact = sources
        .iter()
        .filter(|log| log.is_configured && !log.is_corrupt());
    metadata.log_ends = intact.map(|log| (log.node, log.end)).collect();
    metadata
}

impl Inventory {
    /// Reads every metadata log, bootstrap file and partition folder on the disks of the plan's nodes. A plan does not include the log
    /// segments of topic partitions, so their messages are reported as unchecked, unless the other files prove a loss.
    pub fn of(plan: &Plan) -> Self {
        Self::with_segments(plan, &Segments::new())
    }

    /// Whether a metadata log that a node opens has a valid record at `offset`.
    pub(crate) fn has_record_at(&self, offset: i64) -> bool {
        self.logs_in_use()
            .any(|log| log.contiguous_end_offset(offset) > offset)
    }

    /// Like [`Self::of`], with the log end offsets of the partition folders.
    pub fn with_segments(plan: &Plan, segments: &Segments) -> Self {
        let mut copies = CopySummaries {
            segments: segments.clone(),
            ..CopySummaries::default()
        };
        Self::of_copies(plan, &mut copies)
    }

    pub(crate) fn of_copies(plan: &Plan, copies: &mut CopySummaries) -> Self {
        let (mut sources, mut directories) = (Vec::new(), Vec::new());
        let (mut folders, mut strays, mut renamed) = (Vec::new(), BTreeSet::new(), Vec::new());
        let mut unloaded = Vec::new();
        for node in &plan.nodes {
            let logs = logs_of(node);
            for (dir, name) in &logs {
                sources.extend(StoredLog::read(&node.config, &node.disk, dir, name));
            }
            let mut dirs: Vec<String> = logs.into_iter().map(|(dir, _)| dir).collect();
            dirs.dedup();
            let all_copies = copies.unloaded.entry(node.id()).or_default();
            all_copies.extend(unloaded_copies::on_disk(node, &dirs));
            let paths = unloaded_copies::of_metadata(node, &dirs, all_copies);
            unloaded.extend(paths.map(|path| (node.id(), path.clone())));
            folders.extend(folders::list(node, &dirs, copies));
            strays.extend(folders::node_with_strays(node, &dirs));
            renamed.extend(folders::renamed_logs(node, &sources));
            directories.push((node, dirs));
        }
        let has_broker = plan.nodes.iter().any(PlannedNode::is_broker);
        let histories = History::group(&sources);
        let mut contents: Vec<_> = histories
            .iter()
            .map(|history| history.contents(&sources, has_broker))
            .collect();
        let unverified_folders = drop_deleted(&mut folders, &sources, &histories, &mut contents);
        let voters = obligation::voters(plan, &sources, &contents);
        let (recorded, dates) = Recorded::of(plan, &sources, &histories, &contents, &voters);
        let mut metadata = merged_metadata(&mut contents, &sources);
        metadata.dates = dates;
        let registered_directories = metadata.directories();
        let mut partitions = if has_broker {
            Partitions::read(metadata, &directories, copies)
        } else {
            let counts = contents.iter().map(Contents::partition_count);
            Partitions::without_brokers(counts.max().unwrap_or(0))
        };
        let mut expected = bootstrap::expected_entities(&sources, &histories, &contents);
        for (history, contents) in histories.iter().zip(contents) {
            expected.extend(contents.expected(history.forked_at, plan.clock_ms));
        }
        partitions.unlisted = folders::unlisted(&folders, &partitions);
        partitions.is_voter_missing = obligation::lacks_voter(plan, &voters);
        partitions.has_unloaded_copy = has_broker && !unloaded.is_empty();
        partitions.absent_brokers = registered_brokers(&expected);
        for node in &plan.nodes {
            partitions.absent_brokers.remove(&node.id());
        }
        let damage = sources.iter().flat_map(|log| log.damage.clone());
        let damage = damage.chain(renamed).collect();
        let mut inventory = Inventory {
            uncommitted: UncommittedBatches::of(&sources, &voters),
            unverified_folders,
            damage,
            nodes_with_strays: strays,
            sources,
            histories,
            expected,
            recorded,
            folders,
            partitions: Arc::new(partitions),
            registered_directories,
            ..Inventory::default()
        };
        inventory.obligations = inventory.list_obligations(plan, &voters, unloaded);
        inventory.min_isr_author = inventory.find_min_isr_author();
        if inventory.has_complete_log() {
            let batches = inventory.histories[0].batches.values();
            inventory.first_checked_image = replay_hazards::last_correction(batches).unwrap_or(0);
            inventory.later_records = log_end::evidence_of_later_records(
                &inventory.sources,
                &voters,
                &inventory.partitions,
            );
        }
        inventory
    }

    fn list_obligations(
        &self,
        plan: &Plan,
        voters: &BTreeSet<NodeId>,
        mut unloaded: Vec<(NodeId, String)>,
    ) -> Vec<Obligation> {
        let mut obligations = Vec::new();
        let mut add = |scope, why| obligations.push(Obligation::unknown(scope, why));
        for (index, log) in self.sources.iter().enumerate() {
            let (node, folder) = (log.node, log.folder());
            let scope = ObligationScope::Log {
                node,
                folder,
                index,
            };
            add(scope, Uncertainty::NotCompared);
            unloaded.extend(log.unloaded_copies.iter().map(|path| (node, path.clone())));
        }
        add(ObligationScope::Image, Uncertainty::NotCompared);
        for id in voters.iter().filter(|id| plan.node(**id).is_none()) {
            add(ObligationScope::Absent(*id), Uncertainty::VoterNotGiven);
        }
        // After a restore of all controllers, only the brokers have the later records.
        for id in self.partitions.absent_brokers.difference(voters) {
            add(ObligationScope::Absent(*id), Uncertainty::BrokerNotGiven);
        }
        for (node, path) in unloaded {
            let scope = ObligationScope::UnloadedCopy { node, path };
            add(scope, Uncertainty::UnloadedCopy);
        }
        if self.is_new_cluster() {
            add(ObligationScope::Cluster, Uncertainty::NoContent);
        }
        obligations
    }

    /// Each obligation with its worst status in these runs.
    pub(crate) fn obligations_after(&self, runs: &[RunAudit<'_>]) -> Vec<Obligation> {
        let mut obligations = self.obligations.clone();
        for obligation in &mut obligations {
            let statuses = runs.iter().filter_map(|run| match obligation.scope {
                ObligationScope::Log { index, .. } => {
                    Some(log_status(run, index, &self.sources[index]))
                }
                ObligationScope::Image => Some(image_status(run)),
                ObligationScope::Absent(_)
                | ObligationScope::UnloadedCopy { .. }
                | ObligationScope::Cluster => None,
            });
            if let Some(worst) = statuses.max() {
                obligation.status = worst;
            }
        }
        obligations
    }

    /// Lets the partition replicas that were copied from running brokers catch up with the longest replica.
    pub fn catch_up_replicas(&mut self) {
        Arc::make_mut(&mut self.partitions).catch_up();
    }

    /// The segments, snapshots and bootstrap files that cannot be read completely.
    pub fn damage(&self) -> &[FileDamage] {
        &self.damage
    }

    /// The nodes with partition folders that their broker has renamed to `-stray`.
    pub fn nodes_with_strays(&self) -> impl Iterator<Item = NodeId> {
        self.nodes_with_strays.iter().copied()
    }

    /// Whether no directory holds a record that a controller wrote.
    pub fn is_new_cluster(&self) -> bool {
        self.histories.is_empty()
    }

    pub(crate) fn cluster_ids(&self) -> BTreeSet<&String> {
        self.logs_in_use().flat_map(|log| &log.cluster_id).collect()
    }

    /// The voters and the registered brokers that are not in the input.
    pub(crate) fn absent_nodes(&self) -> Vec<NodeId> {
        let absent = self.obligations.iter().filter_map(|log| match log.scope {
            ObligationScope::Absent(id) => Some(id),
            _ => None,
        });
        absent.collect()
    }

    /// The nodes whose undamaged logs agree with the newest undamaged one, if any other does, and the other nodes with a log.
    pub(crate) fn agreeing_logs(&self) -> (Vec<NodeId>, Vec<NodeId>) {
        let newest = self.intact_logs().max_by_key(|log| log.position());
        let agrees =
            |log: &&StoredLog| newest.is_some_and(|newest| Relation::of(log, newest).is_prefix());
        let mut agreeing =
            BTreeSet::from_iter(self.intact_logs().filter(agrees).map(|log| log.node));
        if agreeing.len() == 1 {
            agreeing.clear();
        }
        let logs = self.logs_in_use().filter(|log| log.end > 0);
        let others = &BTreeSet::from_iter(logs.map(|log| log.node)) - &agreeing;
        (Vec::from_iter(agreeing), Vec::from_iter(others))
    }

    /// The brokers that are fenced and not given. Nothing shows that they would start.
    pub(crate) fn fenced_absent_brokers(&self) -> Vec<NodeId> {
        Vec::from_iter(&self.partitions.absent_brokers & &self.recorded.fenced)
    }

    pub(crate) fn has_fork(&self) -> bool {
        self.histories.len() > 1
    }

    /// Whether one undamaged log has all the input metadata.
    pub(crate) fn has_complete_log(&self) -> bool {
        let end = self.sources.iter().map(|log| log.end).max();
        let is_complete = |log: &StoredLog| !log.is_corrupt() && Some(log.end) == end;
        self.histories.len() == 1 && self.sources.iter().any(is_complete)
    }

    /// The ids of the topics that appear in the node's own metadata logs.
    pub(crate) fn topics_known_to(&self, node: NodeId) -> BTreeSet<Uuid> {
        let logs = self.sources.iter().filter(|log| log.node == node);
        let entities = logs.flat_map(|log| log.entity_history().entities.into_keys());
        entities
            .filter_map(|entity| match entity {
                Entity::Topic { id, .. } => Some(id),
                _ => None,
            })
            .collect()
    }

    /// The entities that the given metadata has.
    pub(crate) fn present_entities(&self) -> impl Iterator<Item = &Entity> {
        let present = self
            .expected
            .iter()
            .filter(|entry| entry.1 != Expectation::Deleted);
        present.map(|(entity, _)| entity)
    }

    /// The brokers that are registered in the metadata.
    pub fn brokers(&self) -> Vec<NodeId> {
        registered_brokers(&self.expected).into_iter().collect()
    }

    /// Whether the metadata has partitions, but this node has no partition folder.
    pub fn lacks_partitions(&self, node: NodeId) -> bool {
        let has_topic = |entry: &(Entity, Expectation)| {
            matches!(entry, (Entity::Topic { .. }, Expectation::Present))
        };
        self.partition_dirs(node).is_empty() && self.expected.iter().any(has_topic)
    }

    pub(crate) fn partition_dirs(&self, node: NodeId) -> BTreeSet<&str> {
        let local = self.folders.iter().filter(|folder| folder.node == node);
        local.map(|folder| folder.dir.as_str()).collect()
    }

    pub(super) fn sources(&self) -> &[StoredLog] {
        &self.sources
    }

    /// The logs that the nodes would open.
    pub(super) fn logs_in_use(&self) -> impl Iterator<Item = &StoredLog> {
        self.sources.iter().filter(|log| log.is_configured)
    }

    /// Those of [`Self::logs_in_use`] that are neither empty nor corrupt.
    pub(super) fn intact_logs(&self) -> impl Iterator<Item = &StoredLog> {
        let logs = self.logs_in_use();
        logs.filter(|log| log.end > 0 && !log.is_corrupt())
    }

    pub(super) fn log_of(&self, node: NodeId) -> Option<&StoredLog> {
        self.logs_in_use().find(|log| log.node == node)
    }
}

/// Removes the folders of deleted topics, and sorts the others. Returns the removed ones whose deletion no file proves.
fn drop_deleted(
    folders: &mut Vec<Folder>,
    sources: &[StoredLog],
    histories: &[History],
    contents: &mut [Contents],
) -> BTreeSet<Entity> {
    let mut uncertain = BTreeSet::new();
    for (history, replayed) in histories.iter().zip(&mut *contents) {
        let mut ids = folders.iter().filter_map(|folder| folder.topic_id);
        if ids.any(|id| {
            !replayed.topic_names.contains_key(&id) && !replayed.deleted_topics.contains(&id)
        }) {
            uncertain.extend(history.add_deleted_topics(sources, replayed));
        }
    }
    folders.sort_by_key(Folder::key);
    folders
        .extract_if(.., |folder| {
            contents
                .iter()
                .any(|replayed| folder.is_deleted_in(replayed))
        })
        .filter(|folder| folder.topic_id.is_some_and(|id| uncertain.contains(&id)))
        .map(|folder| folder.entity())
        .collect()
}

fn registered_brokers(expected: &[(Entity, Expectation)]) -> BTreeSet<NodeId> {
    let brokers = expected.iter().filter_map(|entry| match entry {
        (Entity::Broker(id), Expectation::Present) => Some(*id),
        _ => None,
    });
    brokers.collect()
}
