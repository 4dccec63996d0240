//! Ensures that the operator's commands contain no id that the simulator generated, because a real node would generate another.

use std::collections::{BTreeMap, BTreeSet};

use config::meta_properties::{FILE_NAME, MetaProperties};
use config::properties::Properties;
use disk::path::{self, file_name};
use records::{NodeId, Uuid};

use crate::diagnose::{NodeFacts, RecoveryProcedure, UNKNOWN_CLUSTER_ID};
use crate::plan::Edit;
use crate::verdict::Inputs;

/// The cluster ids and directory ids in the input files.
pub(super) struct KnownIds {
    ids: BTreeSet<String>,
    /// Nodes that the simulator has formatted, so that their files do not exist on the real hosts.
    in_memory: Vec<NodeId>,
    /// Registered directory ids that no input file has, by broker and `meta.properties` path.
    registered: BTreeMap<(NodeId, String), Uuid>,
    voters: BTreeSet<Uuid>,
}

fn ids_in(content: &bytes::Bytes) -> Vec<String> {
    let properties = Properties::parse(FILE_NAME, content).ok();
    let ids = ["cluster.id", "directory.id"].into_iter();
    ids.filter_map(|key| Some(properties.as_ref()?.get(key)?.to_owned()))
        .collect()
}

impl KnownIds {
    /// `facts` has one entry for each node of the plan, in the same order.
    pub(super) fn of(inputs: &Inputs, facts: &[NodeFacts]) -> Self {
        let in_memory = inputs.formatted_in_memory();
        let mut ids = BTreeSet::from([UNKNOWN_CLUSTER_ID.to_owned()]);
        let (mut in_files, mut voters) = (BTreeSet::new(), BTreeSet::new());
        let nodes = inputs.plans[0].nodes.iter().zip(facts);
        for (node, facts) in nodes.filter(|(_, facts)| !in_memory.contains(&facts.node)) {
            let files = node
                .disk
                .files_in("")
                .filter(|file| file_name(file.name) == FILE_NAME);
            in_files.extend(files.flat_map(|file| ids_in(&file.content())));
            voters.extend(facts.stored_voters().map(|voter| voter.voter_directory_id));
        }
        let (inventory, mut registered) = (&inputs.inventory, BTreeMap::new());
        for (node, known) in &inventory.registered_directories {
            let dirs = inventory.partition_dirs(*node);
            for dir in &dirs {
                let id = match known.as_slice() {
                    [only] if dirs.len() == 1 => Some(*only),
                    _ => inventory.partitions.assigned_directory(*node, dir),
                };
                let id = id.filter(|id| known.contains(id) && !in_files.contains(&id.to_string()));
                registered.extend(id.map(|id| ((*node, path::join(dir, FILE_NAME)), id)));
            }
        }
        ids.extend(voters.iter().map(Uuid::to_string).chain(in_files));
        KnownIds {
            ids,
            in_memory,
            registered,
            voters,
        }
    }

    /// Puts the registered directory id into each `meta.properties` that `procedure` writes, unless it has the id of a voter. The
    /// metadata assigns the partitions to that id, and they can stay offline under a new one.
    pub(super) fn with_registered_ids(&self, procedure: &RecoveryProcedure) -> RecoveryProcedure {
        let mut procedure = procedure.clone();
        for edit in &mut procedure.edits {
            if let Edit::Put {
                node,
                file,
                content,
            } = edit
                && let Some(id) = self.registered.get(&(*node, path::clean(file)))
                && let Ok(mut meta) = MetaProperties::parse(file, content)
                && !meta
                    .directory_id
                    .is_some_and(|id| self.voters.contains(&id))
            {
                if let Some(replaced) = meta.directory_id.replace(*id) {
                    procedure.title = procedure
                        .title
                        .replace(&replaced.to_string(), &id.to_string());
                }
                *content = meta.to_bytes("");
            }
        }
        procedure
    }

    /// Whether the procedure formats a broker's directory that still has partitions, which gives it a new id.
    pub(super) fn loses_dir_id(&self, procedure: &RecoveryProcedure) -> bool {
        let formats = procedure
            .edits
            .iter()
            .filter(|edit| matches!(edit, Edit::Format(_)));
        let mut nodes = formats.flat_map(Edit::nodes);
        nodes.any(|id| self.registered.keys().any(|(node, _)| *node == id))
    }

    /// Whether the procedure uses only known ids, and no file that exists only in memory.
    pub(super) fn has_all_ids_for(&self, procedure: &RecoveryProcedure) -> bool {
        let is_real = |id: &NodeId| !self.in_memory.contains(id);
        procedure.edits.iter().all(|edit| match edit {
            Edit::Set { .. } | Edit::StartLast(_) | Edit::KeepStopped(_) => true,
            _ if !edit.nodes().iter().all(is_real) => false,
            Edit::Put { content, .. } => ids_in(content).iter().all(|id| self.ids.contains(id)),
            Edit::Format(format) => format.cluster_id.iter().all(|id| self.ids.contains(id)),
            Edit::CopyLog { from, .. } => is_real(from),
            Edit::Remove { .. } | Edit::Move { .. } => true,
        })
    }
}
