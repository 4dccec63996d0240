//! A recovery procedure as the commands that an operator types. They are made from the same edits that were tried on copies.
//!
//! No command deletes a file or changes a partition folder. What is in the way goes into the backup folder.

mod brokers;
mod file_edits;
mod tools;

use std::collections::{BTreeMap, BTreeSet};

use config::ServerConfig;
use engine::describe::shell::{path as operand, word as quoted};
use records::NodeId;
use rehearse::diagnose::{NodeFacts, RecoveryProcedure};
use rehearse::{Edit, Plan, Step};
use releases::Release;

use super::remedy::Remedy;
use crate::command::rehearse::verdict::Given;
use files::given::Subject;

/// What an instruction does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Stop,
    Backup,
    Edit,
    Transfer,
    Start,
    Wait,
    Admin,
}

impl Action {
    pub(super) fn name(self) -> &'static str {
        match self {
            Action::Stop => "stop",
            Action::Backup => "backup",
            Action::Edit => "edit",
            Action::Transfer => "transfer",
            Action::Start => "start",
            Action::Wait => "wait",
            Action::Admin => "admin",
        }
    }
}

/// One step of a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Instruction {
    /// On whose host it happens, by the id in the given configuration; `None` for the whole cluster.
    pub(super) node: Option<NodeId>,
    pub(super) action: Action,
    pub(super) text: String,
    /// `None` where it depends on how Kafka is deployed.
    pub(super) shell: Option<String>,
    /// The release that the node runs, and whose tools are meant.
    pub(super) release: Option<Release>,
}

/// The instructions so far.
pub(super) struct Script<'a> {
    given: &'a Given,
    facts: &'a [NodeFacts],
    way: &'a RecoveryProcedure,
    /// With the procedure's edits and created nodes.
    plan: Plan,
    /// Tells this backup from those of earlier attempts.
    tag: u32,
    releases: BTreeMap<NodeId, Release>,
    /// Paths that earlier instructions made (true) or moved away (false).
    changed: BTreeMap<(NodeId, String), bool>,
    packed: BTreeSet<NodeId>,
    instructions: Vec<Instruction>,
}

/// A stop and a backup of all nodes, and then the remedy, if there is one.
pub(super) fn instructions(
    given: &Given,
    facts: &[NodeFacts],
    remedy: Option<&Remedy>,
    tag: u32,
) -> Vec<Instruction> {
    let nothing = RecoveryProcedure::default();
    let way = remedy.map_or(&nothing, |remedy| &remedy.way);
    let plan = way.tried_on(&given.plans[0]);
    let mut script = Script {
        given,
        facts,
        way,
        releases: plan
            .nodes
            .iter()
            .map(|node| (node.config.node_id(), node.release))
            .collect(),
        plan,
        tag,
        changed: BTreeMap::new(),
        packed: BTreeSet::new(),
        instructions: Vec::new(),
    };
    script.add(
        None,
        Action::Stop,
        "stop all controllers cleanly, and disable automatic restarts",
        None,
    );
    for subject in &given.subjects {
        script.back_up(
            subject,
            remedy
                .is_none_or(|remedy| remedy.trial.has_losses() || !remedy.lost_brokers.is_empty()),
        );
    }
    if let Some(remedy) = remedy {
        script.edits();
        script.start(&remedy.lost_brokers);
        way.steps.iter().for_each(|step| script.step(step));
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
    ) {
        let release = node.and_then(|id| self.releases.get(&id).copied());
        self.instructions.push(Instruction {
            node,
            action,
            text: text.into(),
            shell,
            release,
        });
    }

    /// `None` for a node that the procedure creates.
    fn subject(&self, id: NodeId) -> Option<&'a Subject> {
        self.given
            .subjects
            .iter()
            .find(|subject| subject.node() == id)
    }

    /// A node's configuration after the edits.
    fn config(&self, id: NodeId) -> node::NodeConfig {
        let node = self
            .plan
            .nodes
            .iter()
            .find(|node| node.config.node_id() == id);
        let config = node.and_then(|node| self.plan.edited_config(node));
        config.expect("a procedure that was tried has a valid configuration for each of its nodes")
    }

    fn server(&self, id: NodeId) -> ServerConfig {
        self.config(id).server().clone()
    }

    fn edits(&mut self) {
        for created in &self.way.created {
            self.create(created);
        }
        // As in the trial, the storage tool reads the edited configuration.
        for edit in &self.way.edits {
            if let Edit::Set { node, key, value } = edit {
                self.set(*node, key, value.as_deref());
            }
        }
        for edit in &self.way.edits {
            match edit {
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
                Edit::Set { .. } | Edit::StartLast(_) | Edit::KeepStopped(_) => {}
            }
        }
    }

    fn started(&self) -> Vec<NodeId> {
        let ids = self.releases.keys().copied();
        ids.filter(|id| !self.way.edits.contains(&Edit::KeepStopped(*id)))
            .collect()
    }

    fn start(&mut self, lost_brokers: &[NodeId]) {
        let is_last = |id: &NodeId| self.way.edits.contains(&Edit::StartLast(*id));
        let (last, first): (Vec<NodeId>, Vec<NodeId>) =
            self.started().into_iter().partition(is_last);
        let (empty, whole): (Vec<NodeId>, Vec<NodeId>) =
            first.iter().partition(|id| lost_brokers.contains(id));
        // The only broker of a cluster has no replicas to endanger.
        let has_survivors = self.given.inventory.brokers().len() > lost_brokers.len();
        if lost_brokers.is_empty() || !has_survivors {
            self.start_group(&first);
        } else {
            self.disable_brokers(&empty);
            self.start_group(&first);
            self.elect_survivors(*whole.first().unwrap_or(&first[0]), lost_brokers);
            self.enable_brokers(&empty);
        }
        if !last.is_empty() {
            self.start_group(&last);
        }
    }

    fn start_group(&mut self, ids: &[NodeId]) {
        for id in ids {
            self.add(
                Some(*id),
                Action::Start,
                format!("start Kafka {}", self.releases[id]),
                None,
            );
        }
        self.add(
            None,
            Action::Wait,
            "wait until the started nodes have a leader",
            None,
        );
    }

    fn step(&mut self, step: &Step) {
        let Step::Restart(exchange, _) = step else {
            return self.request(step);
        };
        self.add(None, Action::Stop, "stop all controllers", None);
        for edit in &self.way.edits {
            if let Edit::Set { node, key, value } = edit
                && let Some(config) = exchange.configs.get(node)
                && config.server().lines.get(key) != value.as_ref()
            {
                self.set(
                    *node,
                    key,
                    config.server().lines.get(key).map(String::as_str),
                );
            }
        }
        self.releases.extend(&exchange.releases);
        self.start(&[]);
    }
}
