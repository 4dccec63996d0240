//! Keeps the ids that only the simulator has drawn out of the commands: a real node would draw others.

use std::collections::BTreeSet;

use config::meta_properties::FILE_NAME;
use config::properties::Properties;
use disk::path::file_name;
use records::NodeId;

use crate::diagnose::{NodeFacts, RecoveryProcedure, UNKNOWN_CLUSTER_ID};
use crate::plan::Edit;
use crate::verdict::Inputs;

/// The cluster ids and directory ids in the given files.
pub(super) struct KnownIds {
    ids: BTreeSet<String>,
    /// Nodes whose files exist only in memory.
    in_memory: Vec<NodeId>,
}

fn ids_in(content: &bytes::Bytes) -> Vec<String> {
    let properties = Properties::parse(FILE_NAME, content).ok();
    let ids = ["cluster.id", "directory.id"].into_iter();
    ids.filter_map(|key| Some(properties.as_ref()?.get(key)?.to_owned()))
        .collect()
}

impl KnownIds {
    /// `facts` are those of the plan's nodes, in their order.
    pub(super) fn of(inputs: &Inputs, facts: &[NodeFacts]) -> Self {
        let in_memory = inputs.nodes_with(|node| node.is_formatted_in_memory);
        let mut ids = BTreeSet::from([UNKNOWN_CLUSTER_ID.to_owned()]);
        for (node, facts) in inputs.plans[0]
            .nodes
            .iter()
            .zip(facts)
            .filter(|(_, facts)| !in_memory.contains(&facts.node))
        {
            let files = node
                .disk
                .files_in("")
                .filter(|file| file_name(file.name) == FILE_NAME);
            ids.extend(files.flat_map(|file| ids_in(&file.content())));
            let voters = facts.voters.iter().flat_map(|(_, voters)| voters);
            ids.extend(voters.map(|voter| voter.voter_directory_id.to_string()));
        }
        KnownIds { ids, in_memory }
    }

    /// Whether the procedure needs no other id, and no file that exists only in memory.
    pub(super) fn suffice_for(&self, way: &RecoveryProcedure) -> bool {
        let is_real = |id: &NodeId| !self.in_memory.contains(id);
        way.edits.iter().all(|edit| match edit {
            Edit::Set { .. } | Edit::StartLast(_) | Edit::KeepStopped(_) => true,
            _ if !edit.nodes().iter().all(is_real) => false,
            Edit::Put { content, .. } => ids_in(content).iter().all(|id| self.ids.contains(id)),
            Edit::Format(format) => format
                .cluster_id
                .as_ref()
                .is_none_or(|id| self.ids.contains(id)),
            Edit::CopyLog { from, .. } => is_real(from),
            Edit::Remove { .. } | Edit::Move { .. } => true,
        })
    }
}
