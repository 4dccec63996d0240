//! Checks a scenario for errors before it runs.

mod conditions;

use std::mem::Discriminant;

use determinism::Time;
use disk::Operation;
use records::NodeId;
use releases::Rules;

use super::command::Command;
use super::document::{Demand, Scenario, Statement, statements};
use super::known;
use super::limits::{MAX_COMMANDS, MAX_NODES};
use super::verbs::judging::Judging;
use super::verbs::looking::Looking;
use super::verbs::time::{Else, Timing};
use crate::action::{
    Action, ClientAction, ClockChange, Declaration, DiskAction, FileRef, MachineAction,
    NetworkAction, NodeSelector, Nodes, ProcessAction,
};
use crate::invariant_ids::LIVENESS;
use crate::{Problem, Span, Spanned, VersionDefault, duration, feature_level};

/// The maximum drift of a wall clock per second.
const MAX_CLOCK_GAIN: Time = Time::from_millis(500);

/// Checks that the scenario has controllers and uses only declared nodes and known bugs. Commands that describe
/// the world must come before all others. Only commands that take no time can follow `at` and `when`.
pub fn check(scenario: &Scenario) -> Result<(), Problem> {
    let mut checker = Checker::default();
    checker.part(scenario)?;
    if checker.members.is_empty() {
        return Err(Problem::new(0..0, "this scenario has no controllers")
            .suggesting("begin with a line such as `controllers 1 2 3`"));
    }
    Ok(())
}

/// Checks the number of commands. The commands in a `repeat` count once for each repetition.
fn commands_within_limit(scenario: &Scenario) -> Checked {
    let mut count = 0_u64;
    for statement in scenario.statements() {
        count = count.saturating_add(command_count(statement));
        if count > MAX_COMMANDS {
            let what = format!("a scenario executes at most {MAX_COMMANDS} commands");
            let span = statement.command.span.clone();
            return Err(Problem::new(span, what).suggesting("repeat less, or make two scenarios"));
        }
    }
    Ok(())
}

fn demand(statement: &Statement) -> Checked {
    let (command, demand) = (&statement.command.value, &statement.demand);
    let what = match demand.value {
        Demand::Any if !command.can_lack_effect() => {
            "`try` is only for commands that change or configure something"
        }
        Demand::Refusal if !command.can_be_refused() => {
            "only a format, a start or a request can be refused"
        }
        _ => return Ok(()),
    };
    Err(Problem::new(demand.span.clone(), what).suggesting("remove this word"))
}

fn command_count(statement: &Statement) -> u64 {
    match &statement.command.value {
        Command::Timing(Timing::Repeat(times, body)) => {
            let body = statements(body)
                .map(command_count)
                .fold(0, u64::saturating_add);
            // An empty `repeat` also takes time.
            let body = body.max(1).saturating_mul(u64::from(*times));
            body.saturating_add(1)
        }
        _ => 1,
    }
}

/// Checks a scenario that arrives in parts.
#[derive(Clone, Default)]
pub struct Checker {
    members: Vec<NodeId>,
    has_controllers: bool,
    begun: bool,
    needs_quantifiers: bool,
    copies: Vec<String>,
    backups: Vec<String>,
    /// The kinds of declarations so far.
    declared: Vec<Discriminant<Declaration>>,
}

type Checked = Result<(), Problem>;

impl Checker {
    /// Checks the next commands of a scenario.
    pub fn part(&mut self, scenario: &Scenario) -> Checked {
        self.needs_quantifiers |= scenario.has_default(VersionDefault::Quantifiers);
        for statement in scenario.all_statements() {
            self.command(&statement.command.value, &statement.command.span)?;
            demand(statement)?;
        }
        commands_within_limit(scenario)
    }

    fn command(&mut self, command: &Command, span: &Span) -> Checked {
        self.quantifiers(command, span)?;
        match command {
            Command::Declaration(declaration) => self.declaration(declaration, span),
            Command::Action(action) => {
                self.begin(span)?;
                self.action(action, span)
            }
            Command::Timing(timing) => self.timing(timing, span),
            Command::Looking(looking) => {
                self.begin(span)?;
                self.looking(looking)
            }
            Command::Judging(judging) => {
                self.begin(span)?;
                match judging {
                    Judging::Expect(condition, invariant) => {
                        self.condition(condition)?;
                        check_else(invariant)
                    }
                    Judging::Never(condition) => self.condition(condition),
                    Judging::Audit => Ok(()),
                    Judging::Violation(id) => known::violation(id),
                }
            }
        }
    }

    fn action(&mut self, action: &Action, span: &Span) -> Checked {
        match action {
            Action::Disk(disk) => self.disk(disk),
            Action::Process(process) => {
                if let ProcessAction::Ignore(_, point) = process
                    && !matches!(
                        point.what,
                        Some((Operation::Sync | Operation::SyncDirectory, _))
                    )
                {
                    let problem = "only a sync can be ignored";
                    return Err(Problem::new(span.clone(), problem)
                        .suggesting("write `ignore 1 at sync 2 of quorum-state`"));
                }
                if let ProcessAction::Flip { at, .. } = process
                    && !matches!(at.what, Some((Operation::Read, _)))
                {
                    let problem = "only a read returns a wrong bit";
                    return Err(Problem::new(span.clone(), problem)
                        .suggesting("write `flip 1 at read of *.log bit 700`"));
                }
                if let ProcessAction::CrashAt(_, point)
                | ProcessAction::Flip { at: point, .. }
                | ProcessAction::FailAt(_, point)
                | ProcessAction::Ignore(_, point) = process
                    && let Some((_, file)) = &point.what
                {
                    known::pattern(file, span)?;
                }
                self.nodes(process.clone().nodes_mut())
            }
            Action::Network(network) => self.network(network),
            Action::Machine(machine) => {
                if let MachineAction::Clock(_, ClockChange::Gains(by) | ClockChange::Loses(by)) =
                    machine
                    && *by > MAX_CLOCK_GAIN
                {
                    let most = duration::print(MAX_CLOCK_GAIN);
                    let problem = format!("a clock gains or loses at most {most} in a second");
                    return Err(Problem::new(span.clone(), problem));
                }
                self.nodes(machine.clone().nodes_mut())
            }
            Action::Client(client) => self.client(client),
        }
    }

    /// Marks the first command that changes the world.
    fn begin(&mut self, span: &Span) -> Checked {
        if self.members.is_empty() {
            return Err(
                Problem::new(span.clone(), "no controllers are named before this line")
                    .suggesting("begin with a line such as `controllers 1 2 3`"),
            );
        }
        self.begun = true;
        Ok(())
    }

    fn declaration(&mut self, declaration: &Declaration, span: &Span) -> Checked {
        match declaration {
            Declaration::Controllers(nodes) => {
                if self.has_controllers {
                    let what = "the controllers are named twice";
                    return Err(Problem::new(span.clone(), what));
                }
                self.has_controllers = true;
                self.add_members(nodes)?;
            }
            Declaration::Observers(nodes) => self.add_members(nodes)?,
            Declaration::Brokers(nodes) => self.add_brokers(nodes, span)?,
            Declaration::With(bug) | Declaration::Without(bug) => {
                Rules::known_bug(&bug.value)
                    .map_err(|error| Problem::new(bug.span.clone(), error.to_string()))?;
            }
            Declaration::Set { node, key, .. } | Declaration::Unset { node, key } => {
                if let Some(node) = node {
                    self.number(node)?;
                }
                known::property(key)?;
            }
            _ => {}
        }
        let is_header_only = matches!(
            declaration,
            Declaration::Controllers(_)
                | Declaration::Observers(_)
                | Declaration::Brokers(_)
                | Declaration::Seed(_)
                | Declaration::FormatSeed(_)
                | Declaration::Quorum(_)
                | Declaration::Clock(_)
                | Declaration::RandomDelays
                | Declaration::SmallAppends(_)
                | Declaration::Wire(_)
                | Declaration::ConnectionErrors
                | Declaration::Strict
                | Declaration::Pedantic
                | Declaration::Version(_)
        );
        let kind = std::mem::discriminant(declaration);
        let is_single = is_header_only && !matches!(declaration, Declaration::Observers(_));
        if (is_single || matches!(declaration, Declaration::Title(_)))
            && self.declared.contains(&kind)
        {
            let what = "an earlier line already sets this";
            return Err(Problem::new(span.clone(), what).suggesting("keep one of them"));
        }
        self.declared.push(kind);
        if is_header_only && self.begun {
            let message = "this describes the cluster, which exists already";
            let hint = "move it above the first command that does something";
            return Err(Problem::new(span.clone(), message).suggesting(hint));
        }
        Ok(())
    }

    /// Adds the brokers. A node that is also a controller is a combined node, not a duplicate.
    fn add_brokers(&mut self, nodes: &[Spanned<NodeId>], span: &Span) -> Checked {
        if !self.has_controllers {
            return Err(
                Problem::new(span.clone(), "no controllers are named before this line")
                    .suggesting("move it below a line such as `controllers 1 2 3`"),
            );
        }
        let controllers = std::mem::take(&mut self.members);
        self.add_members(nodes)?;
        self.members = controllers;
        let new: Vec<_> = nodes
            .iter()
            .filter(|node| !self.members.contains(&node.value))
            .cloned()
            .collect();
        self.add_members(&new)
    }

    fn add_members(&mut self, nodes: &[Spanned<NodeId>]) -> Checked {
        let count = self.members.len() + nodes.len();
        if count > MAX_NODES
            && let Some(node) = nodes.first()
        {
            let what = format!("the scenario has {count} nodes, and the limit is {MAX_NODES}");
            return Err(Problem::new(node.span.clone(), what));
        }
        for node in nodes {
            if self.members.contains(&node.value) {
                let what = format!("node {node} is named twice");
                return Err(Problem::new(node.span.clone(), what));
            }
            self.members.push(node.value);
        }
        Ok(())
    }

    fn number(&self, node: &Spanned<NodeId>) -> Checked {
        if self.members.contains(&node.value) {
            return Ok(());
        }
        let members: Vec<String> = self.members.iter().map(ToString::to_string).collect();
        Err(Problem::new(
            node.span.clone(),
            format!("there is no node {node} in this scenario"),
        )
        .suggesting(if members.is_empty() {
            "declare the nodes first, as in `controllers 1 2 3`".to_owned()
        } else {
            format!("it has {}", members.join(" "))
        }))
    }

    fn node(&self, node: &Spanned<NodeSelector>) -> Checked {
        match node.value {
            NodeSelector::Number(id) => self.number(&Spanned::new(id, node.span.clone())),
            _ => Ok(()),
        }
    }

    fn nodes(&self, nodes: &Nodes) -> Checked {
        nodes.0.iter().try_for_each(|node| self.node(node))
    }

    fn file(&self, file: &Spanned<FileRef>) -> Checked {
        self.node(&Spanned::new(file.value.node, file.span.clone()))
    }

    fn disk(&mut self, disk: &DiskAction) -> Checked {
        match disk {
            DiskAction::Format(format) => self.nodes(&format.nodes),
            DiskAction::Load { node, .. } => self.number(node),
            DiskAction::Copy { file, name } => {
                self.copies.push(name.value.clone());
                self.file(file)
            }
            DiskAction::Put { name, file } => {
                check_saved(name, &self.copies, "copy 1:FILE")?;
                self.file(file)
            }
            DiskAction::BackUp { node, name } => {
                self.backups.push(name.value.clone());
                self.number(node)
            }
            DiskAction::Restore { name, node } => {
                check_saved(name, &self.backups, "back-up 1")?;
                self.number(node)
            }
            DiskAction::Remove(file)
            | DiskAction::Truncate { file, .. }
            | DiskAction::Corrupt { file, .. } => self.file(file),
            DiskAction::Wipe(nodes) => self.nodes(nodes),
            DiskAction::Swap(a, b) | DiskAction::Clone { from: a, to: b } => {
                self.number(a)?;
                self.number(b)
            }
        }
    }

    fn timing(&mut self, timing: &Timing, span: &Span) -> Checked {
        self.begin(span)?;
        match timing {
            Timing::RunUntil(condition, _, invariant)
            | Timing::RunWhile(condition, _, invariant) => {
                self.condition(condition)?;
                check_else(invariant)
            }
            Timing::RunFor(_) | Timing::Repeat(..) | Timing::Write { .. } | Timing::MarkLeader => {
                Ok(())
            }
            Timing::RollUntil(nodes, _, until) => self.nodes(nodes).and(self.condition(until)),
            Timing::Restart(nodes, _) | Timing::Upgrade(nodes, _) | Timing::Roll(nodes, _) => {
                self.nodes(nodes)
            }
            Timing::At(_, command) | Timing::After(_, command) => self.deferred(command, span),
            Timing::When(condition, command) => {
                self.condition(condition)?;
                self.deferred(command, span)
            }
        }
    }

    fn deferred(&mut self, command: &Command, span: &Span) -> Checked {
        if matches!(command, Command::Declaration(_) | Command::Timing(_)) {
            let problem = |what: &str| Problem::new(span.clone(), what);
            return Err(match command {
                Command::Timing(
                    Timing::Restart(..)
                    | Timing::Upgrade(..)
                    | Timing::Roll(..)
                    | Timing::RollUntil(..),
                ) => problem(
                    "`restart`, `upgrade` and `roll` take time, so they cannot be scheduled",
                )
                .suggesting("write `stop`, and later `start`"),
                _ => problem("this command cannot follow `at`, `after`, `when` or `never`"),
            });
        }
        self.command(command, span)
    }

    fn network(&self, network: &NetworkAction) -> Checked {
        match network {
            NetworkAction::Cut(a, b) | NetworkAction::Break(a, b) | NetworkAction::Mend(a, b) => {
                self.node(a)?;
                self.node(b)
            }
            NetworkAction::CutOneWay(link)
            | NetworkAction::MendOneWay(link)
            | NetworkAction::Delay(link, _)
            | NetworkAction::Limit(link, _)
            | NetworkAction::Single {
                link: Some(link), ..
            } => {
                self.node(&link.from)?;
                self.node(&link.to)
            }
            NetworkAction::Resolve { name, to, on } => {
                self.node(name)?;
                to.iter().try_for_each(|to| self.node(to))?;
                on.iter().try_for_each(|nodes| self.nodes(nodes))
            }
            NetworkAction::Isolate(nodes) => self.nodes(nodes),
            NetworkAction::Split(sides) => sides.iter().try_for_each(|side| self.nodes(side)),
            NetworkAction::Heal | NetworkAction::Single { link: None, .. } => Ok(()),
        }
    }

    fn client(&self, command: &ClientAction) -> Checked {
        match command {
            ClientAction::AddVoter(node) | ClientAction::DescribeFeatures(node) => self.node(node),
            ClientAction::UpdateFeature { feature, level, .. } => {
                // An unknown name is only a warning: a scenario can test the response to it.
                feature_level(&feature.value, level).map(|_| ())
            }
            // The others may name a controller or a broker that has no node.
            _ => Ok(()),
        }
    }

    fn looking(&self, looking: &Looking) -> Checked {
        match looking {
            Looking::Files(nodes)
            | Looking::Log(nodes, _)
            | Looking::Image(nodes)
            | Looking::Registrations(nodes)
            | Looking::Callbacks(nodes)
            | Looking::Versions(nodes) => self.nodes(nodes),
            Looking::Diff(a, b) => self.node(a).and(self.node(b)),
            Looking::Quorum | Looking::Timeline => Ok(()),
        }
    }
}

/// Checks the name of a file or disk that an earlier command saved.
fn check_saved(name: &Spanned<String>, kept: &[String], save_command: &str) -> Checked {
    if kept.contains(&name.value) {
        return Ok(());
    }
    let problem = Problem::new(name.span.clone(), format!("nothing is saved as `{name}`"));
    let problem = problem.suggesting(format!("`{save_command} as {name}` comes first"));
    Err(problem.suggesting_nearest(&name.value, kept.iter().map(String::as_str)))
}

/// Checks that the id after `else` is a liveness property.
fn check_else(invariant: &Else) -> Checked {
    let Some(id) = invariant else { return Ok(()) };
    if LIVENESS.contains(&id.value.as_str()) {
        return Ok(());
    }
    let problem = format!("`{id}` is not an invariant that `else` accepts");
    let problem = Problem::new(id.span.clone(), problem);
    let problem = problem.suggesting(format!("`else` accepts {}", LIVENESS.join(", ")));
    Err(problem.suggesting_nearest(&id.value, LIVENESS.iter().copied()))
}
