//! Builds the steps of a plan from the lines of a path.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use disk::DiskState;
use itertools::Itertools as _;
use node::NodeConfig;
use records::NodeId;
use releases::{Release, Rules};
use scenario::action::{
    Declaration, DiskAction, MachineAction, NetworkAction, NodeSelector, Nodes, ProcessAction,
    ReformatPolicy,
};
use scenario::check::Checker;
use scenario::condition::Fact;
use scenario::verbs::time::Timing;
use scenario::{Action, Command, Scenario, ScenarioLine, Spanned, Statement};

use super::error::{PlanError, PlanErrorKind};
use super::line::{Entry, PathLine, PathStep};
use super::setup::Setup;
use crate::command_step::named_ids;
use crate::stored::has_files;
use crate::{CommandStep, Plan, PlannedNode, StartEvent, StartOrder, Step};

/// The most controllers that are rolled in every order.
pub const MAX_PERMUTED_NODES: usize = 5;
/// The most simulated time that the lines of a path wait for, together.
pub const MAX_WAIT: Time = Time::from_secs(24 * 3600);

pub(super) type Built<T = ()> = Result<T, PlanErrorKind>;

/// Adds a path to a plan that only starts its nodes. Returns one plan, or one for each order of a roll in every order. `rules` are those
/// of all releases of the path.
pub fn plans(
    plan: Plan,
    lines: &[PathLine],
    next_configs: &NextConfigs,
    rules: &[Rules],
) -> Result<Vec<Plan>, PlanError> {
    let mut builder = StepBuilder::new(plan, next_configs, rules)?;
    let (head, steps) = Setup::split(lines);
    builder.each(head, StepBuilder::set_up)?;
    builder.each(steps, StepBuilder::push)?;
    builder.finish_configs()?;
    super::start_time::check(&builder.plan.steps, lines)?;
    let StepBuilder {
        plan, controllers, ..
    } = builder;
    let Some(at) = builder.permuted_roll_index else {
        return Ok(vec![plan]);
    };
    if controllers.len() > MAX_PERMUTED_NODES {
        return Err(PlanErrorKind::TooManyOrders(controllers.len()).into());
    }
    let plan_with_order = |order| {
        let mut plan = plan.clone();
        if let Some(Step::Roll(_, roll_order)) = plan.steps.get_mut(at) {
            *roll_order = Some(order);
        }
        plan
    };
    let orders = controllers.iter().copied().permutations(controllers.len());
    Ok(orders.map(plan_with_order).collect())
}

pub(super) struct StepBuilder<'a> {
    /// The plan with the steps so far.
    pub(super) plan: Plan,
    pub(super) nodes: Vec<NodeId>,
    pub(super) controllers: Vec<NodeId>,
    pub(super) next_configs: &'a NextConfigs,
    pub(super) rules: &'a [Rules],
    /// The release of each node after the steps so far.
    pub(super) node_releases: BTreeMap<NodeId, Release>,
    /// The latest configuration of each node, read or not.
    pub(super) configs: BTreeMap<NodeId, NodeConfig>,
    pub(super) pending_configs: BTreeMap<NodeId, PendingConfig>,
    /// The nodes without files.
    pub(super) blank: BTreeSet<NodeId>,
    /// Whether only the runs can tell which nodes are down, as after `stop leader`.
    pub(super) has_unknown_stops: bool,
    pub(super) location: Option<String>,
    checker: Checker,
    waited: Time,
    /// The index of the first step of the last command.
    last_command: usize,
    permuted_roll_index: Option<usize>,
}

impl<'a> StepBuilder<'a> {
    fn new(plan: Plan, next_configs: &'a NextConfigs, rules: &'a [Rules]) -> Built<Self> {
        let nodes = || plan.nodes.iter();
        let blank = nodes().filter(|node| !has_files(&node.disk, ""));
        let mut builder = StepBuilder {
            nodes: plan.node_ids().collect(),
            controllers: plan.controllers().map(PlannedNode::id).collect(),
            next_configs,
            rules,
            node_releases: nodes().map(|node| (node.id(), node.release)).collect(),
            configs: nodes()
                .map(|node| (node.id(), node.config.clone()))
                .collect(),
            pending_configs: BTreeMap::new(),
            blank: blank.map(PlannedNode::id).collect(),
            has_unknown_stops: false,
            location: None,
            checker: Checker::default(),
            waited: Time::ZERO,
            last_command: 0,
            permuted_roll_index: None,
            plan,
        };
        let ids = builder.nodes.iter().copied().map(Spanned::unspanned);
        builder.check(&Command::Declaration(Declaration::Controllers(
            ids.collect(),
        )))?;
        Ok(builder)
    }

    fn each(
        &mut self,
        lines: &[PathLine],
        read: fn(&mut Self, &Entry) -> Built,
    ) -> Result<(), PlanError> {
        lines.iter().try_for_each(|line| {
            self.location.clone_from(&line.location);
            read(self, &line.entry).map_err(|kind| PlanError {
                kind,
                location: line.location.clone(),
            })
        })
    }

    /// Reads a line of the first start. The nodes come formatted already.
    fn set_up(&mut self, entry: &Entry) -> Built {
        let Entry::Step(step) = entry else {
            return self.push(entry);
        };
        match &step.command {
            Command::Declaration(declaration) => self.set_initially(declaration),
            Command::Action(Action::Disk(DiskAction::Format(format))) => {
                self.known_members(&format.nodes)?;
                self.check(&step.command)
            }
            _ => Ok(()),
        }
    }

    fn push(&mut self, entry: &Entry) -> Built {
        let step = match entry {
            Entry::Step(step) => step,
            Entry::Config {
                node,
                file,
                implies_restart,
            } => return self.give_file(*node, file, *implies_restart),
            Entry::StartOrder(events) => return self.set_start_order(events),
            Entry::EveryOrder => return self.permute_last_roll(),
        };
        if let Command::Timing(Timing::RunUntil(condition, timeout, _)) = &step.command
            && *condition == Fact::Stable.into()
            && condition.default_timeout() == Some(*timeout)
        {
            // Every step ends with this wait.
            return Ok(());
        }
        if !can_read_configs(&step.command) {
            self.restart_for_configs();
        }
        self.last_command = self.plan.steps.len();
        self.translate(step)?;
        self.note_roll_since(self.last_command);
        Ok(())
    }

    fn translate(&mut self, step: &PathStep) -> Built {
        match &step.command {
            Command::Declaration(Declaration::StartTime(..)) => self.push_as_written(step),
            Command::Declaration(declaration) => self.set(declaration),
            Command::Timing(Timing::Roll(roll)) => self.roll(roll, step),
            Command::Timing(Timing::Restart(nodes, release)) => {
                self.restart(nodes, *release, &step.releases)
            }
            Command::Timing(Timing::Upgrade(nodes, release)) => {
                self.restart(nodes, Some(*release), &[])
            }
            Command::Action(Action::Process(ProcessAction::Stop(nodes, _))) => self.stop(nodes),
            Command::Action(Action::Process(ProcessAction::Start(nodes, release))) => {
                self.start(nodes, *release)
            }
            Command::Action(Action::Process(
                action @ (ProcessAction::Crash(_) | ProcessAction::LoseUnsynced(..)),
            )) => self.crash(action.clone()),
            Command::Action(Action::Disk(DiskAction::Wipe(nodes))) => self.wipe(nodes),
            Command::Action(Action::Disk(DiskAction::Format(format))) => self.format(format),
            Command::Action(Action::Client(request)) | Command::Timing(Timing::Admin(request)) => {
                self.request(request, step)
            }
            command => {
                self.check_fault_or_wait(command)?;
                self.push_as_written(step)
            }
        }
    }

    fn check_fault_or_wait(&mut self, command: &Command) -> Built {
        let ends = match command {
            Command::Timing(
                Timing::RunFor(time) | Timing::RunUntil(_, time, _) | Timing::RunWhile(_, time, _),
            )
            | Command::Action(Action::Process(
                ProcessAction::Pause(_, Some(time)) | ProcessAction::PauseThread(_, _, time),
            )) => {
                self.waited += (*time).min(MAX_WAIT + MAX_WAIT);
                return (self.waited <= MAX_WAIT).ok_or(PlanErrorKind::TooLong);
            }
            Command::Action(Action::Machine(MachineAction::Disk(_, state))) => {
                // A node may exit because of its disk.
                self.has_unknown_stops |= *state != DiskState::Healthy;
                return Ok(());
            }
            Command::Action(Action::Network(
                NetworkAction::Cut(from, to) | NetworkAction::Break(from, to),
            )) => [from, to],
            Command::Action(Action::Network(
                NetworkAction::CutOneWay(link)
                | NetworkAction::Delay(link, _)
                | NetworkAction::Limit(link, _)
                | NetworkAction::Loss {
                    link: Some(link), ..
                },
            )) => [&link.from, &link.to],
            _ => return Ok(()),
        };
        let is_broker = |id| self.nodes.contains(&id) && !self.controllers.contains(&id);
        match named_ids(&Nodes(ends.map(Clone::clone).to_vec()))[..] {
            [from, to] if is_broker(from) && is_broker(to) => {
                Err(PlanErrorKind::LinkOfBrokers(from, to))
            }
            _ => Ok(()),
        }
    }

    /// Adds a step that only executes its command.
    pub(super) fn push_as_written(&mut self, step: &PathStep) -> Built {
        self.check(&step.command)?;
        self.push_command(step.command.clone()).outcome = step.outcome;
        Ok(())
    }

    /// Adds a step that begins with this command, and returns it.
    pub(super) fn push_command(&mut self, command: impl Into<Command>) -> &mut CommandStep {
        let step = CommandStep {
            commands: vec![command.into()],
            ..CommandStep::default()
        };
        self.plan.steps.push(step.into());
        self.last_command_step()
    }

    pub(super) fn last_command_step(&mut self) -> &mut CommandStep {
        let Some(Step::Command(step)) = self.plan.steps.last_mut() else {
            unreachable!("the last step has commands");
        };
        step
    }

    /// Checks a command as a scenario with the given nodes would.
    pub(super) fn check(&mut self, command: &Command) -> Built {
        let lines = vec![ScenarioLine::Statement(Statement::new(command.clone()))];
        let result = self.checker.check_part(&Scenario { lines });
        result.map_err(PlanErrorKind::Command)
    }

    pub(super) fn check_node_exists(&self, id: NodeId) -> Built<NodeId> {
        self.nodes
            .contains(&id)
            .then_some(id)
            .ok_or(PlanErrorKind::NoSuchNode(id))
    }

    /// The given nodes that these are, in their order. `None` if that depends on the run, as for `leader`.
    pub(super) fn members(&self, nodes: &Nodes) -> Built<Option<Vec<NodeId>>> {
        let (mut members, mut is_known) = (Vec::new(), true);
        for selector in &nodes.0 {
            let mut group = match selector.value {
                NodeSelector::Number(id) => {
                    members.push(self.check_node_exists(id)?);
                    continue;
                }
                NodeSelector::All => self.nodes.clone(),
                NodeSelector::Controllers => self.controllers.clone(),
                NodeSelector::Brokers => self.plan.brokers().map(PlannedNode::id).collect(),
                _ => {
                    is_known = false;
                    continue;
                }
            };
            group.retain(|id| !members.contains(id));
            members.extend(group);
        }
        Ok(is_known.then_some(members))
    }

    /// Like [`Self::members`], for a step that needs at least one node, and must know them.
    pub(super) fn known_members(&self, nodes: &Nodes) -> Built<Vec<NodeId>> {
        let members = self.members(nodes)?.ok_or(PlanErrorKind::UnknownNodes)?;
        crate::lists::non_empty(members).ok_or(PlanErrorKind::NoBrokerGiven)
    }

    fn permute_last_roll(&mut self) -> Built {
        let Some(Step::Roll(_, None)) = self.plan.steps.get(self.last_command) else {
            return Err(PlanErrorKind::OrderWithoutRoll);
        };
        match self.permuted_roll_index.replace(self.last_command) {
            None => Ok(()),
            Some(_) => Err(PlanErrorKind::TwoRollsInEveryOrder),
        }
    }

    fn set_start_order(&mut self, events: &[StartEvent]) -> Built {
        for event in events {
            if let StartEvent::Start(id) = event {
                self.check_node_exists(*id)?;
            }
        }
        let order = match self.plan.steps.last_mut() {
            None => &mut self.plan.order,
            Some(Step::Restart(_, order)) => order,
            Some(_) => return Err(PlanErrorKind::StartOrderWithoutStart),
        };
        *order = StartOrder::Given(events.to_vec());
        Ok(())
    }
}

/// Whether the command makes nodes read their new configurations, or leads up to one that does.
fn can_read_configs(command: &Command) -> bool {
    match command {
        Command::Action(Action::Disk(DiskAction::Format(format))) => {
            format.formatted != Some(ReformatPolicy::Again)
        }
        _ => matches!(
            command,
            Command::Declaration(_)
                | Command::Timing(Timing::Roll(_) | Timing::Restart(..) | Timing::Upgrade(..))
                | Command::Action(Action::Process(
                    ProcessAction::Stop(..) | ProcessAction::Start(..)
                ))
        ),
    }
}

/// The content of the file of each [`Entry::Config`](super::Entry::Config), by its node and its name.
pub type NextConfigs = BTreeMap<(NodeId, String), node::NodeConfig>;

/// A configuration that its node has yet to read.
pub(super) struct PendingConfig {
    pub(super) location: Option<String>,
    pub(super) implies_restart: bool,
    /// The index of the first later roll. It has left the node out.
    pub(super) first_roll: Option<usize>,
}
