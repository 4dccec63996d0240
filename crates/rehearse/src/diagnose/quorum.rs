use std::collections::BTreeMap;

use config::ProcessRole;
use node::NodeView;
use raft::VoterNode;
use raft_log::legacy::{self, LegacyFile};
use records::{NodeId, Uuid};
use releases::Release;
use world::{Machine, World};

use super::facts::NodeFacts;
use crate::facts::{machines_with, processes, replica_key};
use crate::stored::{self, meta_property_in};

/// The on-disk state and the running processes of all nodes.
pub(super) struct Quorum<'a> {
    pub(super) world: &'a World,
    pub(super) running: Vec<NodeView<'a>>,
    pub(super) facts: BTreeMap<NodeId, NodeFacts>,
}

impl<'a> Quorum<'a> {
    pub(super) fn of(world: &'a World) -> Self {
        Quorum {
            world,
            running: processes(world).collect(),
            facts: world
                .machines()
                .map(|machine| (machine.id(), NodeFacts::of(machine)))
                .collect(),
        }
    }

    pub(super) fn ids(&self) -> Vec<NodeId> {
        self.facts.keys().copied().collect()
    }

    pub(super) fn controllers(&self) -> Vec<NodeId> {
        let controllers = machines_with(self.world, ProcessRole::Controller);
        controllers.map(Machine::id).collect()
    }

    pub(super) fn releases(&self) -> BTreeMap<NodeId, Release> {
        let machines = self.world.machines();
        machines
            .map(|machine| (machine.id(), machine.rules().release))
            .collect()
    }

    /// The node with the most up-to-date log, by last epoch and then by end offset.
    pub(super) fn newest_log(&self) -> Option<&NodeFacts> {
        let facts = self.facts.values();
        facts.max_by_key(|facts| facts.position())
    }

    /// Whether the node's configuration sets `controller.quorum.voters`.
    pub(super) fn is_static(&self, id: NodeId) -> bool {
        let machine = self.world.machine(id);
        machine.is_some_and(|machine| !machine.config().server().quorum_voters.is_empty())
    }

    /// The most common cluster id among the nodes with metadata. The count among all nodes breaks ties.
    pub(super) fn cluster_id(&self) -> Option<&str> {
        let mut counts: BTreeMap<&str, (usize, usize)> = BTreeMap::new();
        for facts in self.facts.values() {
            if let Some(id) = &facts.cluster_id {
                let count = counts.entry(id).or_default();
                *count = (count.0 + usize::from(facts.holds_metadata), count.1 + 1);
            }
        }
        let most = counts.into_iter().max_by_key(|(_, count)| *count);
        most.map(|(id, _)| id)
    }

    pub(super) fn voter_directory(&self, id: NodeId) -> Option<Uuid> {
        voter_directory(self.facts.values(), id)
    }

    /// Whether a running node has the id and the directory id of this voter.
    pub(super) fn is_running(&self, voter: &VoterNode) -> bool {
        self.running
            .iter()
            .any(|node| voter.is_voter(replica_key(*node)))
    }
}

/// Like `meta_property_in`, but tries the metadata directory first, and then each of `log.dirs`.
pub(super) fn meta_property(machine: &Machine, key: &str) -> Option<String> {
    let server = machine.config().server();
    let mut dirs = std::iter::once(&server.metadata_log_dir).chain(&server.log_dirs);
    dirs.find_map(|dir| meta_property_in(machine.disk(), dir, key))
}

/// The metadata.version in the `bootstrap.checkpoint` of the first of `log.dirs` that has one.
pub(super) fn bootstrap_level(machine: &Machine) -> Option<i16> {
    machine.config().server().log_dirs.iter().find_map(|dir| {
        let content = stored::read(machine.disk(), dir, legacy::FILE_NAME, LegacyFile::parse)?;
        content
            .records()
            .find_map(|versioned| Some(versioned.record.metadata_version()?.0))
    })
}

/// The directory id of voter `id`, according to the most recent log that has a voters record.
pub fn voter_directory<'a>(
    nodes: impl IntoIterator<Item = &'a NodeFacts>,
    id: NodeId,
) -> Option<Uuid> {
    let with_voters = nodes.into_iter().filter(|facts| facts.voters.is_some());
    let newest = with_voters.max_by_key(|facts| facts.position())?;
    Some(newest.stored_voter(id)?.voter_directory_id)
}
