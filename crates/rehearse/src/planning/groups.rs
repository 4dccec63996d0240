//! Builds the plan steps that stop, start, restart or roll a group of nodes.

use crate::{Inventory, NodeChanges, RollOrder, StartOrder, Step};
use config::ProcessRole;
use records::NodeId;
use releases::Release;

use super::builder::StepBuilder;
use super::error::PlanErrorKind;
use super::step_arg::{Group, RollOrderArg, StepArg};

impl StepBuilder<'_> {
    /// The members of `group` among the nodes whose configuration the user has supplied.
    fn members(&self, group: &Group) -> Result<Vec<NodeId>, PlanErrorKind> {
        match group {
            Group::All => Ok(self.nodes.to_vec()),
            Group::Controllers => Ok(self.controllers.to_vec()),
            Group::Brokers => {
                let servers = self.initial_plan.servers();
                let brokers = servers.filter(|server| server.has_role(ProcessRole::Broker));
                Ok(brokers.map(|server| server.node_id).collect())
            }
            Group::Ids(ids) => ids.iter().map(|id| self.check_node_exists(*id)).collect(),
        }
    }

    fn nonempty_members(&self, group: &Group) -> Result<Vec<NodeId>, PlanErrorKind> {
        let members = Some(self.members(group)?).filter(|ids| !ids.is_empty());
        members.ok_or(PlanErrorKind::NoBrokerGiven)
    }

    fn take_changes_for(&mut self, ids: &[NodeId], release: Option<Release>) -> NodeChanges {
        let mut changes = NodeChanges::default();
        for id in ids {
            changes
                .releases
                .extend(release.map(|release| (*id, release)));
            changes
                .configs
                .extend(self.pending_configs.remove_entry(id));
        }
        self.node_releases.extend(&changes.releases);
        changes
    }

    fn roll_in_order(
        &mut self,
        ids: Vec<NodeId>,
        release: Option<Release>,
    ) -> Result<(), PlanErrorKind> {
        if ids.is_empty() {
            return Ok(());
        }
        RollOrderArg::check_distinct(&ids)?;
        let changes = self.take_changes_for(&ids, release);
        self.steps.push(Step::Roll(changes, RollOrder::Given(ids)));
        Ok(())
    }

    /// Adds a rolling restart of a group. Unless the group lists ids, the controllers restart before the brokers.
    pub(super) fn roll_group(
        &mut self,
        group: &Group,
        release: Option<Release>,
    ) -> Result<(), PlanErrorKind> {
        let (members, steps_before) = (self.members(group)?, self.steps.len());
        let (controllers, brokers): (Vec<NodeId>, Vec<NodeId>) =
            members.iter().partition(|id| self.controllers.contains(id));
        match group {
            Group::Ids(_) => return self.roll_in_order(members, release),
            Group::Brokers => self.roll_in_order(controllers, release)?,
            Group::All | Group::Controllers => {
                let changes = self.take_changes_for(&controllers, release);
                self.steps.push(Step::Roll(changes, RollOrder::LeaderLast));
            }
        }
        let has_metadata_only_brokers = || {
            Inventory::of(self.initial_plan)
                .brokers()
                .iter()
                .any(|id| !self.nodes.contains(id))
        };
        match release {
            Some(release)
                if *group != Group::Controllers
                    && (!brokers.is_empty() || has_metadata_only_brokers()) =>
            {
                self.push(&StepArg::RollBrokers(release))
            }
            _ if self.steps.len() == steps_before => {
                self.roll_in_order(self.nonempty_members(group)?, release)
            }
            _ => self.roll_in_order(brokers, release),
        }
    }

    pub(super) fn restart_group(
        &mut self,
        group: &Group,
        release: Option<Release>,
    ) -> Result<(), PlanErrorKind> {
        let ids = self.nonempty_members(group)?;
        if self.nodes.iter().all(|id| ids.contains(id)) {
            let changes = self.take_changes_for(&ids, release);
            self.steps
                .push(Step::Restart(changes, StartOrder::default()));
            return Ok(());
        }
        match ids.as_slice() {
            [id] if self.is_stopped(*id) => self.start(group, release),
            [_] => self.roll_in_order(ids, release),
            _ => self.stop(group).and_then(|()| self.start(group, release)),
        }
    }

    /// Adds a stop for each node. Ids are validated later, because a broker may be known only from the metadata log.
    pub(super) fn stop(&mut self, group: &Group) -> Result<(), PlanErrorKind> {
        let ids = match group {
            Group::Ids(ids) => ids.clone(),
            _ => self.nonempty_members(group)?,
        };
        for id in ids {
            self.steps.push(Step::Stop(self.check_running(id)?));
        }
        Ok(())
    }

    pub(super) fn start(
        &mut self,
        group: &Group,
        release: Option<Release>,
    ) -> Result<(), PlanErrorKind> {
        let ids = self.nonempty_members(group)?;
        let stops = self
            .steps
            .iter()
            .rev()
            .take_while(|step| matches!(step, Step::Stop(id) if ids.contains(id)));
        if stops.count() == self.nodes.len() {
            // Merge the stops and the start into one restart, so that the planned downtime is not reported as an outage.
            self.steps.truncate(self.steps.len() - self.nodes.len());
            return self.restart_group(group, release);
        }
        for id in ids {
            let release = release.unwrap_or(self.node_releases[&id]);
            match self.last_step_of(id) {
                Some(Step::Stop(_)) => {}
                None if matches!(group, Group::Ids(_)) => {}
                // A `kill` or `reformat` step restarts its node, so a `start` directly after it is redundant.
                last @ Some(_)
                    if last == self.steps.last() && release == self.node_releases[&id] =>
                {
                    continue;
                }
                _ => {
                    return Err(PlanErrorKind::AlreadyRunning(id));
                }
            }
            if self.pending_configs.contains_key(&id) {
                // A roll configures a stopped node without starting it.
                self.roll_in_order(vec![id], None)?;
            }
            self.node_releases.insert(id, release);
            self.steps.push(Step::Start(id, release));
        }
        Ok(())
    }

    /// Adds a start step for a node without files, which is formatted as it starts. Fails if the node has files.
    pub(super) fn format(
        &mut self,
        id: NodeId,
        release: Option<Release>,
    ) -> Result<(), PlanErrorKind> {
        let mut nodes = self.initial_plan.nodes.iter();
        let has_files = nodes
            .any(|node| node.config.node_id() == id && node.disk.files_in("").next().is_some());
        if has_files && self.steps.last() != Some(&Step::Reformat(id)) {
            return Err(PlanErrorKind::AlreadyFormatted(id));
        }
        self.start(&Group::Ids(vec![id]), release)
    }

    pub(super) fn check_running(&self, id: NodeId) -> Result<NodeId, PlanErrorKind> {
        if self.is_stopped(id) {
            return Err(PlanErrorKind::AlreadyStopped(id));
        }
        Ok(id)
    }

    fn is_stopped(&self, id: NodeId) -> bool {
        self.last_step_of(id) == Some(&Step::Stop(id))
    }

    /// The last step that stopped or started only this node.
    fn last_step_of(&self, node: NodeId) -> Option<&Step> {
        self.steps.iter().rfind(|step| {
            matches!(step, Step::Stop(id) | Step::Start(id, _) | Step::Kill(id) | Step::Reformat(id) if *id == node)
        })
    }
}
