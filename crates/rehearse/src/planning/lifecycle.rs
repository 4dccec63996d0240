//! Builds the steps that stop, crash, wipe, format and start nodes.
//!
//! The lines that take nodes down and bring them back at once are one step, so that the planned downtime is no outage at its end.

use records::NodeId;
use releases::Release;
use scenario::action::{
    DiskAction, Format, FormatVoters, NodeSelector, Nodes, ProcessAction, ReformatPolicy,
};
use scenario::{Action, Command};

use super::builder::{Built, StepBuilder};
use super::error::PlanErrorKind;
use super::rolls::only;
use crate::command_step::named_ids;
use crate::{CommandStep, Step};

fn is_list(nodes: &Nodes) -> bool {
    named_ids(nodes).len() == nodes.0.len()
}

impl StepBuilder<'_> {
    /// Whether the steps have taken the node down; `None` if none of them is about it.
    pub(super) fn is_down(&self, node: NodeId) -> Option<bool> {
        self.plan.steps.iter().rev().find_map(|step| match step {
            Step::Stop(id) if *id == node => Some(true),
            Step::Start(id, _) | Step::Kill(id) | Step::Reformat(id) if *id == node => Some(false),
            Step::Command(step) if step.started().contains(&node) => Some(false),
            Step::Command(step) if step.halted().contains(&node) => Some(true),
            _ => None,
        })
    }

    fn check_running(&self, id: NodeId) -> Built<NodeId> {
        match self.is_down(id) {
            Some(true) => Err(PlanErrorKind::AlreadyStopped(id)),
            _ => Ok(id),
        }
    }

    /// The nodes that a stop or a crash takes down. A group stands for those of its members that run.
    fn running_members(&self, nodes: &Nodes) -> Built<Vec<NodeId>> {
        let mut ids = self.known_members(nodes)?;
        if !is_list(nodes) && ids.iter().any(|id| self.check_running(*id).is_ok()) {
            ids.retain(|id| self.check_running(*id).is_ok());
        }
        ids.into_iter().map(|id| self.check_running(id)).collect()
    }

    /// Adds a stop for each node. Ids are validated later, because a broker may be known only from the metadata log.
    pub(super) fn stop(&mut self, nodes: &Nodes) -> Built {
        let ids = if is_list(nodes) {
            named_ids(nodes)
        } else if self.members(nodes)?.is_some() {
            self.running_members(nodes)?
        } else {
            return self.crash(ProcessAction::Stop(nodes.clone(), None));
        };
        for id in ids {
            let stop = Step::Stop(self.check_running(id)?);
            self.plan.steps.push(stop);
        }
        Ok(())
    }

    /// Adds a step that takes its nodes down at once.
    pub(super) fn crash(&mut self, mut action: ProcessAction) -> Built {
        let nodes = action.nodes_mut();
        if self.members(nodes)?.is_some() {
            *nodes = Nodes::from_ids(self.running_members(nodes)?);
        } else {
            self.has_unknown_stops = true;
        }
        self.push_command(Command::Action(action.into()));
        Ok(())
    }

    pub(super) fn wipe(&mut self, nodes: &Nodes) -> Built {
        let ids = self.known_members(nodes)?;
        self.blank.extend(&ids);
        let wipe = DiskAction::Wipe(Nodes::from_ids(ids.clone()));
        self.continue_downtime(&ids, wipe.into());
        Ok(())
    }

    pub(super) fn format(&mut self, format: &Format) -> Built {
        let skips_formatted = format.formatted == Some(ReformatPolicy::IgnoreFormatted);
        let mut ids = match self.members(&format.nodes)? {
            None if skips_formatted => Vec::new(),
            _ => self.known_members(&format.nodes)?,
        };
        ids.retain(|id| !skips_formatted || self.blank.contains(id));
        let formatted = ids.iter().find(|id| !self.blank.contains(id));
        if let Some(id) = formatted.filter(|_| format.formatted.is_none()) {
            return Err(PlanErrorKind::AlreadyFormatted(*id));
        }
        if ids.is_empty() {
            return Ok(());
        }
        let action = Action::from(DiskAction::Format(Format {
            nodes: Nodes::from_ids(ids.clone()),
            ..format.clone()
        }));
        self.check(&Command::Action(action.clone()))?;
        self.blank.retain(|id| !ids.contains(id));
        let mut joining = ids.clone();
        joining.retain(|id| {
            format.formatted != Some(ReformatPolicy::Again) && self.is_down(*id).is_none()
        });
        self.continue_downtime(&ids, action).joining.extend(joining);
        Ok(())
    }

    /// Whether the last step has taken these nodes down, and has not started any.
    fn is_in_downtime(&self, ids: &[NodeId]) -> bool {
        matches!(self.plan.steps.last(), Some(Step::Command(last))
            if last.is_downtime() && (last.halted().is_empty() || ids.iter().all(|id| last.halted().contains(id))))
    }

    /// Adds the action to the last step if that has taken its nodes down, and otherwise to a new one.
    fn continue_downtime(&mut self, ids: &[NodeId], action: Action) -> &mut CommandStep {
        if !self.is_in_downtime(ids) {
            return self.push_command(Command::Action(action));
        }
        let step = self.last_command_step();
        step.commands.push(Command::Action(action));
        step
    }

    pub(super) fn start(&mut self, nodes: &Nodes, release: Option<Release>) -> Built {
        let Some(mut ids) = self.members(nodes)? else {
            return self.start_unknown_nodes(nodes.clone(), release);
        };
        if self.has_unknown_stops && !is_list(nodes) {
            self.has_unknown_stops = only(nodes) != Some(NodeSelector::All);
            return self.start_unknown_nodes(Nodes::from_ids(ids), release);
        }
        let stops = self.plan.steps.iter().rev();
        let stops = stops.take_while(|step| matches!(step, Step::Stop(id) if ids.contains(id)));
        if stops.count() == self.nodes.len() {
            let kept = self.plan.steps.len() - self.nodes.len();
            self.plan.steps.truncate(kept);
            return self.restart(nodes, release, &[]);
        }
        if !is_list(nodes) {
            let first = self.known_members(nodes)?[0];
            ids.retain(|id| self.is_down(*id) == Some(true));
            ids.first().ok_or(PlanErrorKind::AlreadyRunning(first))?;
        }
        ids.retain(|id| !self.has_just_started(*id, release));
        let running = ids.iter().find(|id| self.is_down(**id) == Some(false));
        if let Some(id) = running.filter(|_| !self.has_unknown_stops) {
            return Err(PlanErrorKind::AlreadyRunning(*id));
        }
        if !ids.is_empty() && self.is_in_downtime(&ids) {
            self.start_together(&ids, release);
        } else {
            for id in ids {
                self.start_together(&[id], release);
            }
        }
        Ok(())
    }

    /// A second start directly after the first has nothing to do.
    fn has_just_started(&self, node: NodeId, release: Option<Release>) -> bool {
        release.is_none_or(|release| release == self.node_releases[&node])
            && !self.pending_configs.contains_key(&node)
            && matches!(self.plan.steps.last(), Some(Step::Start(id, _) | Step::Kill(id) | Step::Reformat(id)) if *id == node)
    }

    fn start_together(&mut self, ids: &[NodeId], release: Option<Release>) {
        let mut joining = ids.to_vec();
        joining.retain(|id| !self.has_unknown_stops && self.is_down(*id).is_none());
        let (id, before) = (ids[0], self.node_releases[&ids[0]]);
        let is_plain = ids.len() == 1 && !self.has_unknown_stops && !self.blank.contains(&id);
        let changes = self.take_changes(ids, release);
        let start = ProcessAction::Start(Nodes::from_ids(ids.to_vec()), release);
        let step = self.continue_downtime(ids, start.into());
        step.joining.extend(joining);
        step.changes = changes;
        let simple = simple_step(step, id, (before, release.unwrap_or(before)));
        if let Some(simple) = simple.filter(|_| is_plain) {
            self.plan.steps.pop();
            self.plan.steps.push(simple);
        }
    }

    fn start_unknown_nodes(&mut self, nodes: Nodes, release: Option<Release>) -> Built {
        self.check_unchanged(release)?;
        self.continue_downtime(&[], ProcessAction::Start(nodes, None).into());
        Ok(())
    }
}

/// The step that does the same as commands that end with the start of one node, which moves between these releases.
fn simple_step(step: &CommandStep, id: NodeId, (old, new): (Release, Release)) -> Option<Step> {
    if !step.changes.configs.is_empty() {
        return None;
    }
    let (_, before) = step.commands.split_last()?;
    let format = match before {
        [] => return Some(Step::Start(id, new)),
        [Command::Action(Action::Process(ProcessAction::Crash(nodes)))] => {
            return (*nodes == Nodes::single(id) && old == new).then_some(Step::Kill(id));
        }
        [Command::Action(Action::Disk(DiskAction::Format(format)))] => format,
        _ => return None,
    };
    let plain = Format {
        formatted: format.formatted,
        ..Format::new(
            [id],
            format.release.filter(|release| *release == new),
            format
                .voters
                .filter(|voters| *voters == FormatVoters::NoInitialControllers),
        )
    };
    match format.formatted {
        _ if *format != plain => None,
        Some(ReformatPolicy::Again) => (old == new).then_some(Step::Reformat(id)),
        _ => Some(Step::Start(id, new)),
    }
}
