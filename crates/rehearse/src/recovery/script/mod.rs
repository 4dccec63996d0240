//! The steps of a procedure as the commands that an operator types.
//!
//! No command deletes a file. A file that must be replaced is moved into the backup folder.

mod connection;
mod deployment;
mod file_edits;
mod host_check;
mod tools;

use std::collections::{BTreeMap, BTreeSet};

use config::ServerConfig;
use determinism::Digest;
use engine::describe::nodes;
use engine::describe::shell::{path as operand, word as quoted};
use records::NodeId;
use releases::Release;
use serde::Serialize;

pub use self::deployment::{Deployment, Setting, Syntax};
use super::step::{Condition, ProcedureStep};
use crate::diagnose::NodeFacts;
use crate::lists::agreeing;
use crate::plan::{Edit, Plan, PlannedNode};
use crate::serial;
use crate::verdict::{Inputs, named_brokers};

/// What an instruction does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Action {
    Stop,
    Backup,
    Edit,
    Transfer,
    Start,
    Wait,
    Admin,
}

/// One command of a procedure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Instruction {
    /// The node on whose host the command runs, by the id in the input configuration, or `None` for the whole cluster.
    #[serde(serialize_with = "serial::optional_id")]
    pub node: Option<NodeId>,
    pub action: Action,
    /// Whether it stops a node that was running when it was copied.
    #[serde(skip)]
    pub stops_running_node: bool,
    /// Whether it starts a node again, once the process of its previous start has exited.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub after_exit: bool,
    pub text: String,
    /// The shell command, or `None` if it depends on how Kafka is deployed.
    pub shell: Option<String>,
    /// A shell command that changes nothing, and fails unless it runs on the host of `node`, in the right folder. Run it before `shell`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host_check: Option<String>,
    /// Whether `host_check` would also pass for the same node id in another cluster, because the cluster id is unknown.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub host_check_omits_cluster_id: bool,
    /// The tool of Kafka that `shell` calls.
    #[serde(skip)]
    pub tool: Option<&'static str>,
    /// The shell variable that must name a file with the user's client settings, because `shell` connects to a secured listener.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_settings: Option<&'static str>,
    /// A log directory of `node` with a relative path. The commands must then run in the folder from which that path starts.
    #[serde(skip)]
    pub relative_directory: Option<String>,
    /// The release that the node runs, and whose tools the command uses.
    #[serde(serialize_with = "serial::optional_release")]
    pub release: Option<Release>,
    /// The condition to wait for; `None` unless `action` is [`Action::Wait`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<Condition>,
    /// The nodes for which `until` must hold, or that a stop without `node` gives up for good.
    #[serde(skip_serializing_if = "Vec::is_empty", serialize_with = "serial::ids")]
    pub nodes: Vec<NodeId>,
}

/// The command that must pass before a command for one node runs.
#[derive(Clone, Default)]
struct HostCheck {
    /// It is a subshell, so that it cannot close the operator's shell. `None` if there is nothing to check.
    command: Option<String>,
    omits_cluster_id: bool,
    /// A log directory of the node whose path on the host is relative, if there is one.
    relative_directory: Option<String>,
}

/// Everything that a [`HostCheck`] depends on, and that the instructions before it can change.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct HostState {
    node: NodeId,
    is_meta_file_changed: bool,
    written_cluster_ids: BTreeSet<String>,
}

struct Script<'a> {
    inputs: &'a Inputs,
    deployment: &'a dyn Deployment,
    facts: &'a [NodeFacts],
    /// The plan, including the procedure's edits and created nodes.
    plan: &'a Plan,
    /// A hash in the names of backup folders and temporary files, which keeps different procedures and attempts apart.
    tag: u32,
    releases: BTreeMap<NodeId, Release>,
    /// The nodes that an instruction has stopped or created.
    stopped: BTreeSet<NodeId>,
    /// The brokers that are known to be unfenced, because an earlier instruction waits for that.
    serving: Vec<NodeId>,
    /// Paths that earlier instructions created (true) or moved away (false).
    changed: BTreeMap<(NodeId, String), bool>,
    archived_nodes: BTreeSet<NodeId>,
    /// For each node that an instruction has created, the node whose configuration it copies.
    templates: BTreeMap<NodeId, NodeId>,
    /// The cluster ids that the instructions have written into a `meta.properties`.
    written_cluster_ids: BTreeSet<String>,
    /// The checks that were built so far. Most commands of a node share one.
    host_checks: BTreeMap<HostState, HostCheck>,
    instructions: Vec<Instruction>,
}

/// Renders the steps as instructions. `plan` must already include their edits.
pub(super) fn instructions(
    inputs: &Inputs,
    deployment: &dyn Deployment,
    facts: &[NodeFacts],
    plan: &Plan,
    steps: &[ProcedureStep],
) -> Vec<Instruction> {
    let mut digest = Digest::new();
    digest.write_u64(steps.len() as u64);
    for node in &inputs.plans[0].nodes {
        let lines = node.server().lines.iter();
        let config = lines.filter(|(key, _)| !releases::may_be_secret(key));
        config.for_each(|(_, value)| digest.write_bytes(value.as_bytes()));
        node.disk
            .files_in("")
            .for_each(|file| digest.write_bytes(file.name.as_bytes()));
    }
    for facts in facts {
        digest.write_i64(facts.log_end());
    }
    let nodes = plan.nodes.iter();
    let mut script = Script {
        inputs,
        deployment,
        facts,
        plan,
        tag: digest.value() as u32,
        releases: nodes.map(|node| (node.id(), node.release)).collect(),
        stopped: BTreeSet::new(),
        serving: Vec::new(),
        changed: BTreeMap::new(),
        archived_nodes: BTreeSet::new(),
        templates: BTreeMap::new(),
        written_cluster_ids: BTreeSet::new(),
        host_checks: BTreeMap::new(),
        instructions: Vec::new(),
    };
    for step in steps {
        script.add_step(step);
    }
    script.instructions
}

impl<'a> Script<'a> {
    fn add(
        &mut self,
        node: Option<NodeId>,
        action: Action,
        text: impl Into<String>,
        shell: Option<String>,
    ) -> &mut Instruction {
        let release = node.and_then(|id| self.releases.get(&id).copied());
        let is_running = node.map_or(self.inputs.is_live, |id| self.inputs.is_live_copy(id));
        let host = node.filter(|_| shell.is_some());
        let check = host.map_or_default(|id| self.host_check(id));
        self.instructions.push_mut(Instruction {
            host_check: check.command,
            host_check_omits_cluster_id: check.omits_cluster_id,
            relative_directory: check.relative_directory,
            after_exit: false,
            tool: None,
            client_settings: None,
            stops_running_node: action == Action::Stop && is_running,
            node,
            action,
            text: text.into(),
            shell,
            release,
            until: None,
            nodes: Vec::new(),
        })
    }

    /// The node before any edit; `None` if the procedure creates it.
    fn input_node(&self, id: NodeId) -> Option<&'a PlannedNode> {
        self.inputs.plans[0].node(id)
    }

    /// Like [`Self::input_node`], but `None` too if the node's files exist only in memory.
    fn real_node(&self, id: NodeId) -> Option<&'a PlannedNode> {
        let node = self.input_node(id)?;
        (!self.inputs.formatted_in_memory().contains(&id)).then_some(node)
    }

    /// A node's configuration after the edits.
    fn server(&self, id: NodeId) -> ServerConfig {
        let node = self.plan.node(id);
        let config = node.and_then(|node| self.plan.edited_config(node));
        let why = "a procedure that was tried has a valid configuration for each of its nodes";
        config.expect(why).server().clone()
    }

    /// The node whose configuration a created node copies, or else the node itself.
    fn template(&self, id: NodeId) -> NodeId {
        self.templates.get(&id).copied().unwrap_or(id)
    }

    fn add_step(&mut self, step: &ProcedureStep) {
        match step {
            ProcedureStep::Stop(ids) => self.stop(ids),
            ProcedureStep::Backup(id, scope) => self.back_up(*id, *scope),
            ProcedureStep::GiveUp(ids) => {
                let text = format!("keep {} stopped permanently", nodes(ids));
                self.add(None, Action::Stop, text, None)
                    .nodes
                    .clone_from(ids);
            }
            ProcedureStep::Create(created) => self.create(created),
            ProcedureStep::Edit(edit) => self.edit_step(edit),
            ProcedureStep::Start(releases) => {
                self.releases.extend(releases);
                for (id, release) in releases {
                    let suffix = if self.stopped.remove(id) {
                        ""
                    } else {
                        ", unless it runs"
                    };
                    let text = format!("start Kafka {release}{suffix}");
                    self.add(Some(*id), Action::Start, text, None);
                }
            }
            ProcedureStep::StartAgain(id) => {
                let text =
                    "Kafka exits within seconds: start it a second time, unless a supervisor does";
                self.add(Some(*id), Action::Start, text, None).after_exit = true;
            }
            ProcedureStep::Wait(condition, ids) => self.wait(*condition, ids),
            ProcedureStep::Elect(partitions) => self.elect(partitions),
            ProcedureStep::Request(step) => self.request(step),
        }
    }

    fn stop(&mut self, ids: &[NodeId]) {
        // Beside running nodes, a step that stops one must not be mistaken for theirs.
        let is_known = self.inputs.is_live && self.instructions.is_empty();
        self.stopped.extend(ids);
        if self.inputs.plans[0].node_ids().all(|id| ids.contains(&id)) {
            let text =
                "stop all given nodes cleanly, brokers first, and disable automatic restarts";
            self.add(None, Action::Stop, text, None);
            return;
        }
        for id in ids {
            let text = if is_known && self.inputs.inventory.stopped.contains(id) {
                "keep Kafka stopped, and disable automatic restarts"
            } else {
                "stop Kafka cleanly, and disable automatic restarts"
            };
            self.add(Some(*id), Action::Stop, text, None);
        }
    }

    fn edit_step(&mut self, edit: &Edit) {
        match edit {
            Edit::Set { node, key, value } => self.set(*node, key, value.as_deref()),
            Edit::Put {
                node,
                file,
                content,
            } => self.put(*node, file, content),
            Edit::CopyLog { from, to } => self.copy_log(*from, *to),
            Edit::Remove { node, file } => _ = self.move_aside(*node, file),
            Edit::Move { node, from, to } => self.rename(*node, from, to),
            Edit::Format(format) => edit
                .nodes()
                .into_iter()
                .for_each(|id| self.format(id, format)),
            Edit::StartLast(_) | Edit::KeepStopped(_) => {}
        }
    }

    fn wait(&mut self, condition: Condition, ids: &[NodeId]) {
        let (is, has) = agreeing(ids.len(), ("is", "has"), ("are", "have"));
        // Kafka's tools show the ids with which the nodes run after the edits.
        let mut new_ids: Vec<_> = ids.iter().map(|id| self.plan.renumbered(*id)).collect();
        new_ids.sort_unstable();
        let text = match condition {
            Condition::Leader => format!("{} {has} a leader", nodes(&new_ids)),
            Condition::Unfenced => {
                self.serving.extend(ids);
                format!("{} {is} unfenced", named_brokers(&new_ids))
            }
            Condition::Fenced => format!(
                "{} {is} fenced: one broker.session.timeout.ms after a controller became active",
                named_brokers(&new_ids)
            ),
            Condition::PartitionLeaders => "these partitions have leaders".to_owned(),
            Condition::Checkpoint => "each node has a new snapshot".to_owned(),
        };
        let wait = self.add(None, Action::Wait, format!("wait until {text}"), None);
        (wait.until, wait.nodes) = (Some(condition), ids.to_vec());
    }
}
