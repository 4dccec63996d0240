//! Keeps the changed configurations of nodes until a step starts them.

use config::ServerConfig;
use node::NodeConfig;
use records::NodeId;
use releases::Release;
use scenario::Command;
use scenario::action::Declaration;

use super::builder::{Built, PendingConfig, StepBuilder};
use super::error::{PlanError, PlanErrorKind};
use crate::configs::{Lines, node_config, set_line};
use crate::{NodeChanges, StartOrder, Step};

const IDENTITY: [&str; 2] = ["node.id", "broker.id"];
/// The files of a node have been read or formatted with these before any `set` applies.
const STORAGE: [&str; 4] = ["process.roles", "log.dir", "log.dirs", "metadata.log.dir"];

impl StepBuilder<'_> {
    pub(super) fn give_file(&mut self, id: NodeId, file: &str, implies_restart: bool) -> Built {
        let config = self.next_configs.get(&(id, file.to_owned()));
        let config = config.ok_or(PlanErrorKind::NoSuchNode(id))?;
        self.give(id, config.clone(), implies_restart);
        Ok(())
    }

    fn give(&mut self, id: NodeId, config: NodeConfig, implies_restart: bool) {
        let pending = PendingConfig {
            location: self.location.clone(),
            implies_restart,
            first_roll: None,
        };
        self.pending_configs.insert(id, pending);
        self.configs.insert(id, config);
    }

    /// Applies a `set` or an `unset` to the first start.
    pub(super) fn set_initially(&mut self, declaration: &Declaration) -> Built {
        self.change_property(declaration, &[&IDENTITY[..], &STORAGE].concat())?;
        self.pending_configs.clear();
        for node in &mut self.plan.nodes {
            node.config = self.configs[&node.id()].clone();
        }
        Ok(())
    }

    /// Applies a `set` or an `unset` to the next start of its nodes.
    pub(super) fn set(&mut self, declaration: &Declaration) -> Built {
        self.change_property(declaration, &IDENTITY)
    }

    fn change_property(&mut self, declaration: &Declaration, fixed_keys: &[&str]) -> Built {
        let (node, key, value) = match declaration {
            Declaration::Set { node, key, value } => (node, &key.value, Some(value)),
            Declaration::Unset { node, key } => (node, &key.value, None),
            _ => return Ok(()),
        };
        if fixed_keys.contains(&key.as_str()) {
            return Err(PlanErrorKind::FixedProperty(key.clone()));
        }
        let ids = match node {
            Some(node) => {
                let id = node.value.id().ok_or(PlanErrorKind::UnknownNodes)?;
                vec![self.check_node_exists(id)?]
            }
            None => self.nodes.clone(),
        };
        self.check(&Command::Declaration(declaration.clone()))?;
        for id in ids {
            let mut lines = self.configs[&id].server().lines.clone();
            set_line(&mut lines, key, value);
            if lines != self.configs[&id].server().lines {
                self.give(id, self.parse(id, &lines)?, false);
            }
        }
        Ok(())
    }

    /// As with a file, one release of the path must accept the properties. The runs show what the others do.
    fn parse(&self, id: NodeId, lines: &Lines) -> Built<NodeConfig> {
        let mut why = String::new();
        for rules in self.rules {
            match ServerConfig::parse(rules, lines) {
                Ok(server) => return Ok(node_config(server)),
                Err(error) => why = error.to_string(),
            }
        }
        Err(PlanErrorKind::InvalidConfig(id, why))
    }

    /// The changes with which these nodes start: their pending configurations, and the release.
    pub(super) fn take_changes(&mut self, ids: &[NodeId], release: Option<Release>) -> NodeChanges {
        let mut changes = release.map_or_default(|release| NodeChanges::for_release(ids, release));
        for id in ids {
            if self.pending_configs.remove(id).is_some() {
                changes.configs.insert(*id, self.configs[id].clone());
            }
        }
        self.node_releases.extend(&changes.releases);
        changes
    }

    pub(super) fn note_roll_since(&mut self, first: usize) {
        let is_roll = |index: &usize| matches!(self.plan.steps[*index], Step::Roll(..));
        let roll = (first..self.plan.steps.len()).find(is_roll);
        for pending in self.pending_configs.values_mut() {
            pending.first_roll = pending.first_roll.or(roll);
        }
    }

    /// Adds the restart of all nodes that a configuration implies if no roll has followed it.
    pub(super) fn restart_for_configs(&mut self) {
        let mut pending = self.pending_configs.values();
        if pending.any(|change| change.implies_restart && change.first_roll.is_none()) {
            let changes = self.take_changes(&self.nodes.clone(), None);
            let restart = Step::Restart(changes, StartOrder::default());
            self.plan.steps.push(restart);
        }
    }

    /// Settles the configurations that no step has read. One that implies a restart belongs to the roll that has followed it.
    pub(super) fn finish_configs(&mut self) -> Result<(), PlanError> {
        self.restart_for_configs();
        for (id, pending) in std::mem::take(&mut self.pending_configs) {
            let roll = pending.first_roll.filter(|_| pending.implies_restart);
            let Some(Step::Roll(changes, _)) = roll.map(|index| &mut self.plan.steps[index]) else {
                return Err(PlanError {
                    kind: PlanErrorKind::UnreadConfig(id),
                    location: pending.location,
                });
            };
            changes.configs.insert(id, self.configs[&id].clone());
        }
        Ok(())
    }
}
