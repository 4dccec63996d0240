//! The directories and the storage settings with which the brokers of a plan start.

use std::collections::{BTreeMap, BTreeSet};

use config::{ProcessRole, ServerConfig};
use disk::path;
use node::NodeConfig;
use records::NodeId;

use super::log_configs::{UNCLEAN_ELECTION, is_true};
use crate::plan::{Edit, Plan};

/// Which broker reads which of the input directories.
#[derive(Clone, Debug, Default)]
pub(crate) struct Placement {
    /// Maps each broker's id after the edits to its id in the input and its `log.dirs`.
    pub(super) brokers: BTreeMap<NodeId, (NodeId, Vec<String>)>,
    /// The node and path of the folders that get a new `partition.metadata`, or are renamed to their original name.
    pub(super) repaired: BTreeSet<(NodeId, String)>,
    /// The settings that decide which messages each broker deletes.
    pub(super) retention: BTreeMap<NodeId, BTreeMap<String, String>>,
    /// The brokers whose retention settings a later configuration changes.
    pub(super) retention_changed: BTreeSet<NodeId>,
    /// The brokers that have tiered storage disabled in at least one of their configurations.
    pub(super) without_tiered_storage: BTreeSet<NodeId>,
    /// The node and path of the files and folders that an edit moves out of the log directories.
    pub(super) removed: BTreeSet<(NodeId, String)>,
    /// Whether the configuration of a controller allows unclean leader elections.
    pub(super) allows_unclean_election: bool,
    /// Brokers whose disks were replaced, or that are declared lost.
    pub(crate) emptied: BTreeSet<NodeId>,
    /// The nodes that have lost power in a step, and with it the messages that were not synced.
    pub(super) lost_power: BTreeSet<NodeId>,
    /// Whether a recovery procedure delays the start of the brokers that must not become partition leaders.
    pub(crate) has_start_order: bool,
}

impl Placement {
    /// The placement after the edits of the plan.
    pub(crate) fn of(plan: &Plan) -> Self {
        let mut placement = Placement::default();
        for node in &plan.nodes {
            let config = plan.start_config(node);
            placement.allows_unclean_election |= config.server().has_role(ProcessRole::Controller)
                && is_true(config.server().lines.get(UNCLEAN_ELECTION));
            if config.server().has_role(ProcessRole::Broker) {
                placement.add_broker(node.id(), config.server());
            }
        }
        for edit in &plan.edits {
            if let Edit::Remove { node, file } = edit {
                placement.removed.insert((*node, file.clone()));
            }
            placement.repaired.extend(match edit {
                Edit::Put { node, file, .. } => Some((*node, path::parent(file).to_owned())),
                Edit::Move { node, to, .. } => Some((*node, to.clone())),
                _ => None,
            });
        }
        placement
    }

    /// The placement after each step that configures a broker, with the index of its phase.
    pub(crate) fn after_steps(plan: &Plan) -> Vec<(usize, Self)> {
        let (mut placement, mut all) = (Placement::of(plan), Vec::new());
        for (phase, step) in (1..).zip(&plan.steps) {
            let servers = step.new_configs().map(NodeConfig::server);
            let brokers: Vec<_> = servers
                .filter(|server| server.has_role(ProcessRole::Broker))
                .collect();
            for server in &brokers {
                placement.add_broker(placement.original_id(server.node_id), server);
            }
            all.extend(brokers.first().map(|_| (phase, placement.clone())));
        }
        all
    }

    /// Whether a broker starts with this file of an input node.
    pub(crate) fn reads(&self, node: NodeId, file: &str) -> bool {
        let mut dirs = self
            .brokers
            .values()
            .filter(|(original, _)| *original == node)
            .flat_map(|(_, dirs)| dirs);
        let is_removed = |path: &str| self.removed.contains(&(node, path.to_owned()));
        dirs.any(|dir| path::parent(file) == dir || path::parent(path::parent(file)) == dir)
            && !is_removed(file)
            && !is_removed(path::parent(file))
    }

    pub(crate) fn original_id(&self, id: NodeId) -> NodeId {
        self.brokers.get(&id).map_or(id, |(original, _)| *original)
    }

    /// Records a broker's configuration. Returns whether its directories have changed.
    pub(super) fn add_broker(&mut self, original_id: NodeId, server: &ServerConfig) -> bool {
        let is_retention = |key: &str| {
            key.starts_with("log.retention.")
                || ["log.cleanup.policy", super::log_configs::OFFSETS_RETENTION].contains(&key)
        };
        let mut retention = server.lines.clone();
        retention.retain(|key, _| is_retention(key));
        let old = self.retention.insert(original_id, retention.clone());
        if old.is_some_and(|old| old != retention) {
            self.retention_changed.insert(server.node_id);
        }
        if !has_tiered_storage(server) {
            self.without_tiered_storage.insert(server.node_id);
        }
        let dirs = server.log_dirs.iter().map(|dir| path::clean(dir));
        let entry = (original_id, dirs.collect());
        self.brokers.insert(server.node_id, entry.clone()) != Some(entry)
    }
}

pub(super) fn has_tiered_storage(server: &ServerConfig) -> bool {
    is_true(server.lines.get("remote.log.storage.system.enable"))
}
