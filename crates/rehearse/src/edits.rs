//! Applies the edits of a plan to nodes before they start.

use std::borrow::Cow;

use config::ServerConfig;
use disk::{Disk, path};
use node::NodeConfig;
use raft_log::quorum_state;
use records::NodeId;
use scenario::action::{DiskAction, Nodes};
use world::SimDisk;

use super::plan::{Edit, Plan, PlannedNode};
use super::plan_runner::PlanRunner;
use crate::configs::{node_config, set_line};

pub(super) const NODE_ID: &str = "node.id";

impl Plan {
    /// The plan with only the nodes that start, and with their edited configurations.
    pub(super) fn with_edited_configs(&self) -> Cow<'_, Plan> {
        if self.edits.is_empty() {
            return Cow::Borrowed(self);
        }
        let mut plan = self.clone();
        let is_stopped = |id| self.edits.contains(&Edit::KeepStopped(id));
        plan.nodes.retain(|node| !is_stopped(node.id()));
        for node in &mut plan.nodes {
            node.config = self.start_config(node);
        }
        Cow::Owned(plan)
    }

    /// A node's configuration after all edits, or `None` if its release rejects it.
    pub fn edited_config(&self, node: &PlannedNode) -> Option<NodeConfig> {
        let mut lines = node.server().lines.clone();
        for (key, value) in self.property_edits(node.id()) {
            set_line(&mut lines, key, value);
        }
        if lines == node.server().lines {
            return Some(node.config.clone());
        }
        let rules = self.bug_overrides.rules(node.release).ok()?;
        ServerConfig::parse(&rules, lines).ok().map(node_config)
    }

    /// Like [`Self::edited_config`], but a configuration that its release rejects stays unchanged.
    pub(crate) fn start_config(&self, node: &PlannedNode) -> NodeConfig {
        let edited = self.edited_config(node);
        edited.unwrap_or_else(|| node.config.clone())
    }

    /// The nodes that start after the others have a leader, by their ids after the edits.
    pub(crate) fn late_nodes(&self) -> Vec<NodeId> {
        let late = self.edits.iter().filter_map(|edit| match edit {
            Edit::StartLast(id) => Some(self.renumbered(*id)),
            _ => None,
        });
        late.collect()
    }

    /// The id with which a node starts after the edits.
    pub fn renumbered(&self, id: NodeId) -> NodeId {
        let set = self.property_edits(id).filter(|(key, _)| *key == NODE_ID);
        set.last()
            .and_then(|(_, value)| value?.parse().ok())
            .map_or(id, NodeId)
    }

    fn property_edits(&self, id: NodeId) -> impl Iterator<Item = (&str, Option<&String>)> {
        self.edits.iter().filter_map(move |edit| match edit {
            Edit::Set { node, key, value } if *node == id => Some((key.as_str(), value.as_ref())),
            _ => None,
        })
    }
}

impl PlanRunner<'_> {
    pub(super) fn apply_disk_edits(&mut self) {
        self.plan.edits.iter().for_each(|edit| self.apply(edit));
    }

    pub(super) fn apply(&mut self, edit: &Edit) {
        match edit {
            Edit::Set { .. } | Edit::KeepStopped(_) | Edit::StartLast(_) => {}
            Edit::Put {
                node,
                file,
                content,
            } => self.edit_disk(*node, |disk| disk.put(file, content.clone())),
            Edit::CopyLog { from, to } => self.copy_log(*from, *to),
            Edit::Remove { node, file } => self.edit_disk(*node, |disk| remove(disk, file)),
            Edit::Move { node, from, to } => self.edit_disk(*node, |disk| rename(disk, from, to)),
            Edit::Format(format) => {
                let nodes =
                    Nodes::from_ids(edit.nodes().into_iter().map(|id| self.plan.renumbered(id)));
                // Renumber only a list of plain ids. A list with a selector such as `all` stays as it is.
                let mut format = format.clone();
                if nodes.0.len() == format.nodes.0.len() {
                    format.nodes = nodes;
                }
                self.act_now(DiskAction::Format(format));
            }
        }
    }

    fn copy_log(&mut self, from: NodeId, to: NodeId) {
        let machine = |id| self.machine(self.plan.renumbered(id));
        let (Some(source), Some(target)) = (machine(from), machine(to)) else {
            return;
        };
        let [dir, target_dir] = [source, target].map(|machine| machine.partition_dir().to_owned());
        let source = source.disk().clone();
        self.edit_disk(to, |disk| copy_log((&source, &dir), (disk, &target_dir)));
    }

    fn edit_disk(&mut self, id: NodeId, edit: impl FnOnce(&mut SimDisk)) {
        let id = self.plan.renumbered(id);
        if let Some(disk) = self.cluster.run.world_mut().disk_mut(id) {
            edit(disk);
            disk.sync_all();
        }
    }
}

/// Replaces the metadata log in a folder with that in another. The target keeps its `quorum-state`.
pub(crate) fn copy_log((from, source): (&SimDisk, &str), (disk, target): (&mut SimDisk, &str)) {
    let own = disk.peek(&path::join(target, quorum_state::FILE_NAME));
    let files = from
        .files_in(source)
        .filter(|file| file.name != quorum_state::FILE_NAME);
    let files = files.map(|file| (file.name, file.content()));
    remove(disk, target);
    for (name, content) in files.chain(own.map(|content| (quorum_state::FILE_NAME, content))) {
        disk.put(&path::join(target, name), content);
    }
}

fn remove(disk: &mut SimDisk, name: &str) {
    let _ = disk.remove(name).or_else(|_| disk.remove_dir(name));
}

fn rename(disk: &mut SimDisk, from: &str, to: &str) {
    let nested_files = disk
        .files_in(from)
        .map(|file| (path::join(from, file.name), path::join(to, file.name)));
    let single_file = disk.peek(from).map(|_| (from.to_owned(), to.to_owned()));
    let files: Vec<(String, String)> = nested_files.chain(single_file).collect();
    remove(disk, to);
    for (from, to) in files {
        // If a file blocks the rename, the run shows a node that does not start.
        let _ = disk
            .create_dir_all(path::parent(&to))
            .and_then(|()| disk.rename(&from, &to));
    }
    remove(disk, from);
}
