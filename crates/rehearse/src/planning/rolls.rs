//! Builds the steps that roll or restart nodes.

use records::NodeId;
use releases::Release;
use scenario::action::{NodeSelector, Nodes, ProcessAction};
use scenario::verbs::time::{Roll, Timing};

use super::assignment::{Assignment, assign};
use super::builder::{Built, StepBuilder};
use super::error::PlanErrorKind;
use super::line::PathStep;
use crate::command_step::named_ids;
use crate::{Inventory, NodeChanges, StartOrder, Step};

/// The selector, if there is only one.
pub(super) fn only(nodes: &Nodes) -> Option<NodeSelector> {
    match nodes.0.as_slice() {
        [node] => Some(node.value),
        _ => None,
    }
}

fn check_distinct(ids: &[NodeId]) -> Built {
    match (1..ids.len()).find(|at| ids[..*at].contains(&ids[*at])) {
        Some(at) => Err(PlanErrorKind::RolledTwice(ids[at])),
        None => Ok(()),
    }
}

impl StepBuilder<'_> {
    pub(super) fn roll(&mut self, roll: &Roll, step: &PathStep) -> Built {
        let Some(ids) = self.members(&roll.nodes)? else {
            return self.restart_unknown_nodes(Timing::Roll(roll.clone()), roll.release);
        };
        check_distinct(&ids)?;
        match only(&roll.nodes) {
            _ if !step.releases.is_empty() => self.roll_to_each(&roll.nodes, &step.releases)?,
            Some(NodeSelector::Brokers) if step.skips_controllers => self.roll_brokers(roll),
            Some(NodeSelector::All | NodeSelector::Controllers | NodeSelector::Brokers) => {
                self.roll_group(roll, &ids)?;
            }
            _ if roll.is_leader_last => {
                let changes = self.take_changes(&ids, roll.release);
                self.push_command(Timing::Roll(roll.clone())).changes = changes;
            }
            _ => self.roll_in_order(ids, roll.release),
        }
        Ok(())
    }

    fn roll_in_order(&mut self, ids: Vec<NodeId>, release: Option<Release>) {
        if !ids.is_empty() {
            let changes = self.take_changes(&ids, release);
            let roll = Step::Roll(changes, Some(ids));
            self.plan.steps.push(roll);
        }
    }

    /// Rolls the controllers of a group in one step, and then its brokers in another.
    fn roll_group(&mut self, roll: &Roll, members: &[NodeId]) -> Built {
        let (group, steps_before) = (only(&roll.nodes), self.plan.steps.len());
        let (controllers, brokers): (Vec<NodeId>, Vec<NodeId>) =
            members.iter().partition(|id| self.controllers.contains(id));
        if group == Some(NodeSelector::Brokers) {
            self.roll_in_order(controllers, roll.release);
        } else {
            let changes = self.take_changes(&controllers, roll.release);
            let step = Step::Roll(changes, None);
            self.plan.steps.push(step);
        }
        let has_absent_brokers = || {
            let registered = Inventory::of(&self.plan).brokers();
            registered.iter().any(|id| !self.nodes.contains(id))
        };
        if roll.release.is_some()
            && group != Some(NodeSelector::Controllers)
            && (!brokers.is_empty() || has_absent_brokers())
        {
            self.roll_brokers(roll);
        } else {
            self.roll_in_order(brokers, roll.release);
        }
        (self.plan.steps.len() > steps_before).ok_or(PlanErrorKind::NoBrokerGiven)
    }

    /// Rolls the nodes that are only brokers, and the brokers that only the metadata has.
    fn roll_brokers(&mut self, roll: &Roll) {
        let mut ids = self.nodes.clone();
        ids.retain(|id| !self.controllers.contains(id));
        let changes = self.take_changes(&ids, roll.release);
        match roll.release {
            Some(release) if changes.configs.is_empty() => {
                self.plan.steps.push(Step::RollBrokers(release));
            }
            _ => {
                let mut roll = roll.clone();
                roll.nodes.0[0].value = NodeSelector::Brokers;
                self.push_command(Timing::Roll(roll)).changes.configs = changes.configs;
            }
        }
    }

    /// Rolls the controllers, or the nodes of a list, each to its own release.
    fn roll_to_each(&mut self, nodes: &Nodes, releases: &[Assignment]) -> Built {
        let (order, before) = (named_ids(nodes), self.node_releases.clone());
        let mut changes = self.assign(releases, &self.controllers.clone())?;
        if order.is_empty() {
            let ids = changes.releases.keys().copied().collect::<Vec<_>>();
            changes.configs = self.take_changes(&ids, None).configs;
            let roll = Step::Roll(changes, None);
            self.plan.steps.push(roll);
            return Ok(());
        }
        changes.configs = self.take_changes(&order, None).configs;
        let is_changed = |id| changes.releases.contains_key(id) || changes.configs.contains_key(id);
        if let Some(id) = order.iter().find(|id| !is_changed(*id)) {
            return Err(PlanErrorKind::BrokerWithoutRelease(*id));
        }
        // The nodes that the order leaves out keep their releases.
        let skipped = before.iter().filter(|(id, _)| !order.contains(id));
        self.node_releases.extend(skipped);
        let roll = Step::Roll(changes, Some(order));
        self.plan.steps.push(roll);
        Ok(())
    }

    /// A release without a node id applies to `default_nodes`. A broker to which none applies gets no release, because its current one
    /// is known only at run time.
    fn assign(&mut self, releases: &[Assignment], default_nodes: &[NodeId]) -> Built<NodeChanges> {
        let is_listed = |id: &NodeId| {
            let mut nodes = releases.iter().map(|entry| entry.node);
            nodes.any(|node| node.map_or(default_nodes.contains(id), |node| node == *id))
        };
        let mut assigned = assign(&self.nodes, &self.node_releases, releases)?;
        assigned.retain(|id, _| self.controllers.contains(id) || is_listed(id));
        self.node_releases.extend(&assigned);
        Ok(NodeChanges {
            releases: assigned,
            ..NodeChanges::default()
        })
    }

    pub(super) fn restart(
        &mut self,
        nodes: &Nodes,
        release: Option<Release>,
        releases: &[Assignment],
    ) -> Built {
        if self.members(nodes)?.is_none() {
            return self.restart_unknown_nodes(Timing::Restart(nodes.clone(), None), release);
        }
        let ids = self.known_members(nodes)?;
        if self.nodes.iter().all(|id| ids.contains(id)) {
            let mut changes = self.take_changes(&ids, release);
            if !releases.is_empty() {
                changes.releases = self.assign(releases, &ids)?.releases;
            }
            let restart = Step::Restart(changes, StartOrder::default());
            self.plan.steps.push(restart);
            return Ok(());
        }
        match ids.as_slice() {
            [id] if self.is_down(*id) == Some(true) => self.start(nodes, release),
            [_] => {
                self.roll_in_order(ids, release);
                Ok(())
            }
            _ => {
                self.crash(ProcessAction::Stop(nodes.clone(), None))?;
                self.start(nodes, release)
            }
        }
    }

    /// Refuses changes for nodes that only the runs select. The checks of the files need to know which release and which configuration
    /// each node has after each step.
    pub(super) fn check_unchanged(&self, release: Option<Release>) -> Built {
        (release.is_none() && self.pending_configs.is_empty()).ok_or(PlanErrorKind::UnknownNodes)
    }

    fn restart_unknown_nodes(&mut self, command: Timing, release: Option<Release>) -> Built {
        self.check_unchanged(release)?;
        self.push_command(command);
        Ok(())
    }
}
