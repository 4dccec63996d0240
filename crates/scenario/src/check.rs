//! Checks a scenario for errors before it runs.

mod conditions;
mod disks;
mod impossible_names;
mod nodes;
mod zones;

use std::collections::BTreeSet;
use std::mem::Discriminant;
use std::num::Saturating;

use determinism::Time;
use disk::Operation;
use records::NodeId;
use releases::{Release, Rules};

use super::command::Command;
use super::document::{ExpectedOutcome, Scenario, Statement, statements};
use super::limits::{MAX_COMMANDS, MAX_NODES, MAX_TIME};
use super::names;
use super::verbs::assertion::Assertion;
use super::verbs::time::{ElseInvariant, Timing};
use crate::action::{
    Action, ClientAction, ClockChange, Declaration, MachineAction, NodeName, ProcessAction,
    ZoneName,
};
use crate::invariant_ids::LIVENESS;
use crate::{Problem, Span, Spanned, duration, feature_level};

const MAX_DRIFT_PER_SECOND: Time = Time::from_millis(500);

/// Checks that the scenario has controllers and uses only declared nodes and known bugs. The header, which declares
/// the cluster, must come first. `at`, `after` and `when` can schedule only actions, inspections and assertions.
pub fn check(scenario: &Scenario) -> Result<(), Problem> {
    let mut checker = Checker::default();
    checker.check_part(scenario)?;
    if checker.node_ids.is_empty() {
        return Err(Problem::new(0..0, "this scenario has no controllers")
            .with_suggestion("begin with a line such as `controllers 1 2 3`"));
    }
    Ok(())
}

fn check_length(scenario: &Scenario) -> CheckResult {
    let (mut count, mut micros) = (Saturating(0), Saturating(0));
    for statement in scenario.statements() {
        let (span, length) = (&statement.command.span, length_of(statement));
        (count, micros) = (count + length.0, micros + length.1);
        if micros.0 > MAX_TIME.as_micros() {
            let limit = duration::print(MAX_TIME);
            let message = format!("a scenario has at most {limit} of simulated time");
            return reject(span, message, "wait less, or make two scenarios");
        }
        if count.0 > MAX_COMMANDS {
            let message = format!("a scenario executes at most {MAX_COMMANDS} commands");
            return reject(span, message, "repeat less, or make two scenarios");
        }
    }
    Ok(())
}

/// The number of commands that a statement executes, and the microseconds that it waits whatever happens.
fn length_of(statement: &Statement) -> (Saturating<u64>, Saturating<u64>) {
    let one = Saturating(1);
    match &statement.command.value {
        Command::Timing(Timing::Repeat(times, body)) => {
            let lengths = statements(body).map(length_of);
            let (count, micros) = lengths
                .reduce(|a, b| (a.0 + b.0, a.1 + b.1))
                .unwrap_or_default();
            let times = Saturating(u64::from(*times));
            // Each iteration of an empty `repeat` counts as one command.
            (count.max(one) * times + one, micros * times)
        }
        Command::Timing(Timing::RunFor(length) | Timing::RunWhile(_, length, _)) => {
            (one, Saturating(length.as_micros()))
        }
        _ => (one, Saturating(0)),
    }
}

/// Checks that the command allows its expected outcome (`demand`), which a `try` or `refused` prefix sets.
fn check_outcome_prefix(statement: &Statement) -> CheckResult {
    let (command, prefix) = (&statement.command.value, &statement.demand);
    let message = match prefix.value {
        ExpectedOutcome::Any if !command.allows_try() => {
            "`try` is only for commands that change or configure something"
        }
        ExpectedOutcome::Refusal if !command.can_be_refused() => {
            "only a format, a start or a request can be refused"
        }
        _ => return Ok(()),
    };
    reject(&prefix.span, message, "remove this word")
}

/// Validates a scenario incrementally.
#[derive(Clone, Debug, Default)]
pub struct Checker {
    node_ids: Vec<NodeId>,
    has_controllers: bool,
    is_header_complete: bool,
    saved_file_names: Vec<String>,
    backup_names: Vec<String>,
    zones: Vec<(ZoneName, Vec<NodeId>)>,
    /// The zones of each `latency` line.
    latencies: Vec<(Option<[ZoneName; 2]>, Span)>,
    /// The `release` lines of the header.
    releases: Vec<(Release, Span)>,
    node_names: Vec<NodeName>,
    requested_names: BTreeSet<String>,
    seen_declarations: Vec<Discriminant<Declaration>>,
}

type CheckResult = Result<(), Problem>;

fn reject(span: &Span, message: impl Into<String>, hint: &str) -> CheckResult {
    Err(Problem::new(span.clone(), message).with_suggestion(hint))
}

impl Checker {
    /// Checks `scenario` as a continuation of the parts checked so far.
    pub fn check_part(&mut self, scenario: &Scenario) -> CheckResult {
        self.note_requested_names(scenario);
        for statement in scenario.all_statements() {
            self.check_command(&statement.command.value, &statement.command.span)?;
            check_outcome_prefix(statement)?;
        }
        check_length(scenario)
    }

    fn check_command(&mut self, command: &Command, span: &Span) -> CheckResult {
        self.check_quantifiers(command, span)?;
        self.check_possible_names(command, span)?;
        if command.as_declaration().is_none() {
            self.end_header(span)?;
        }
        self.check_selectors(command)?;
        match command {
            Command::Declaration(declaration) => self.check_declaration(declaration, span),
            Command::Action(action) => self.check_action(action, span),
            Command::Timing(timing) => self.check_timing(timing, span),
            Command::Assertion(Assertion::Expect(condition, invariant)) => {
                Self::check_condition(condition).and(check_else(invariant))
            }
            Command::Assertion(Assertion::Never(condition)) => Self::check_condition(condition),
            Command::Inspection(_) | Command::Assertion(Assertion::Audit) => Ok(()),
            Command::Assertion(Assertion::Violation(id)) => names::check_violation(id),
        }
    }

    fn check_action(&mut self, action: &Action, span: &Span) -> CheckResult {
        match action {
            Action::Disk(disk) => self.check_disk(disk, span),
            Action::Process(process) => {
                if let ProcessAction::Ignore(_, point) = process
                    && !matches!(
                        point.what,
                        Some((Operation::Sync | Operation::SyncDirectory, _))
                    )
                {
                    let problem = "only a sync can be ignored";
                    return reject(span, problem, "write `ignore 1 at sync 2 of quorum-state`");
                }
                if let ProcessAction::Flip { at, .. } = process
                    && !matches!(at.what, Some((Operation::Read, _)))
                {
                    let problem = "only a read returns a wrong bit";
                    return reject(span, problem, "write `flip 1 at read of *.log bit 700`");
                }
                if let ProcessAction::CrashAt(_, point)
                | ProcessAction::Flip { at: point, .. }
                | ProcessAction::FailAt(_, point)
                | ProcessAction::Ignore(_, point) = process
                    && let Some((_, file_pattern)) = &point.what
                {
                    names::check_pattern(file_pattern, span)?;
                }
                Ok(())
            }
            Action::Network(_) => Ok(()),
            Action::Let(name, _) => self.declare_name(name),
            Action::Machine(machine) => {
                if let MachineAction::Clock(_, ClockChange::Gains(by) | ClockChange::Loses(by)) =
                    machine
                    && *by > MAX_DRIFT_PER_SECOND
                {
                    let max_drift = duration::print(MAX_DRIFT_PER_SECOND);
                    let problem = format!("a clock gains or loses at most {max_drift} in a second");
                    return Err(Problem::new(span.clone(), problem));
                }
                Ok(())
            }
            Action::Client(client) => check_client(client),
        }
    }

    /// Marks the end of the cluster declarations. Fails if no nodes were declared.
    fn end_header(&mut self, span: &Span) -> CheckResult {
        if self.node_ids.is_empty() {
            let hint = "begin with a line such as `controllers 1 2 3`";
            return reject(span, "no controllers are named before this line", hint);
        }
        if !self.is_header_complete {
            self.check_general_latency()?;
        }
        self.is_header_complete = true;
        Ok(())
    }

    /// Refuses a `release` line of the header that replaces another one. Lines that name jars also bind them, and need not be the last.
    fn check_release(&mut self, release: Release, span: &Span) -> CheckResult {
        if self.is_header_complete {
            return Ok(());
        }
        self.releases.push((release, span.clone()));
        let has_jars = self.releases.iter().any(|(own, _)| own.runs_on_jars());
        let mut written = self.releases.iter().filter(|(_, span)| !span.is_empty());
        match written.find(|(own, _)| *own != release) {
            Some((earlier, _)) if !has_jars && !span.is_empty() => {
                let message =
                    format!("this replaces `release {earlier}`, which no command has used");
                reject(
                    span,
                    message,
                    "keep one of them, or write `start NODES on RELEASE`",
                )
            }
            _ => Ok(()),
        }
    }

    fn check_declaration(&mut self, declaration: &Declaration, span: &Span) -> CheckResult {
        match declaration {
            Declaration::Controllers(nodes) => {
                if self.has_controllers {
                    let message = "the controllers are named twice";
                    return Err(Problem::new(span.clone(), message));
                }
                self.has_controllers = true;
                self.declare_nodes(nodes)?;
            }
            Declaration::Observers(nodes) => self.declare_nodes(nodes)?,
            Declaration::Brokers(nodes) => self.declare_brokers(nodes, span)?,
            Declaration::With(bug) | Declaration::Without(bug) => {
                Rules::known_bug(&bug.value)
                    .map_err(|error| Problem::new(bug.span.clone(), error.to_string()))?;
            }
            Declaration::Zone(name, nodes) => self.declare_zone(name, nodes)?,
            Declaration::Latency(zones, time) => {
                self.declare_latency(zones.as_ref(), *time, span)?;
            }
            Declaration::Accept(bugs) => names::check_accepted(bugs, span)?,
            Declaration::Release(release) => self.check_release(*release, span)?,
            Declaration::SmallAppends(0) => {
                return reject(
                    span,
                    "a batch has at least one record",
                    "write `small appends 1`",
                );
            }
            Declaration::Set { key, .. } | Declaration::Unset { key, .. } => {
                names::check_property(key)?;
            }
            _ => {}
        }
        let is_header_only = declaration.is_header_only();
        let kind = std::mem::discriminant(declaration);
        let must_be_unique = is_header_only
            && !matches!(
                declaration,
                Declaration::Observers(_)
                    | Declaration::Accept(_)
                    | Declaration::Zone(..)
                    | Declaration::Latency(..)
            );
        if (must_be_unique || matches!(declaration, Declaration::Title(_)))
            && self.seen_declarations.contains(&kind)
        {
            let message = "an earlier line already sets this";
            return reject(span, message, "keep one of them");
        }
        self.seen_declarations.push(kind);
        if is_header_only && self.is_header_complete {
            let message = "this describes the cluster, which exists already";
            let hint = "move it above the first command that does something";
            return reject(span, message, hint);
        }
        Ok(())
    }

    /// A broker that is also a controller is a combined node, not a duplicate declaration.
    fn declare_brokers(&mut self, nodes: &[Spanned<NodeId>], span: &Span) -> CheckResult {
        if !self.has_controllers {
            let hint = "move it below a line such as `controllers 1 2 3`";
            return reject(span, "no controllers are named before this line", hint);
        }
        let controllers = std::mem::take(&mut self.node_ids);
        self.declare_nodes(nodes)?;
        self.node_ids = controllers;
        let mut broker_only_nodes = nodes.to_vec();
        broker_only_nodes.retain(|node| !self.node_ids.contains(&node.value));
        self.declare_nodes(&broker_only_nodes)
    }

    fn declare_nodes(&mut self, nodes: &[Spanned<NodeId>]) -> CheckResult {
        let count = self.node_ids.len() + nodes.len();
        if count > MAX_NODES
            && let Some(node) = nodes.first()
        {
            let message = format!("the scenario has {count} nodes, and the limit is {MAX_NODES}");
            return Err(Problem::new(node.span.clone(), message));
        }
        for node in nodes {
            if self.node_ids.contains(&node.value) {
                let message = format!("node {node} is named twice");
                return Err(Problem::new(node.span.clone(), message));
            }
            self.node_ids.push(node.value);
        }
        Ok(())
    }

    fn check_timing(&mut self, timing: &Timing, span: &Span) -> CheckResult {
        match timing {
            Timing::RunUntil(condition, _, invariant)
            | Timing::RunWhile(condition, _, invariant) => {
                Self::check_condition(condition)?;
                check_else(invariant)
            }
            Timing::Admin(request) => check_admin_request(request, span).and(check_client(request)),
            Timing::Roll(roll) => roll.until.iter().try_for_each(Self::check_condition),
            Timing::At(_, command) | Timing::After(_, command) => {
                self.check_deferred(command, span)
            }
            Timing::When(condition, command) => {
                Self::check_condition(condition)?;
                self.check_deferred(command, span)
            }
            _ => Ok(()),
        }
    }

    fn check_deferred(&mut self, command: &Command, span: &Span) -> CheckResult {
        use Timing::{Restart, Roll, Upgrade};
        match command {
            Command::Timing(Restart(..) | Upgrade(..) | Roll(..)) => reject(
                span,
                "`restart`, `upgrade` and `roll` take time, so they cannot be scheduled",
                "write `stop`, and later `start`",
            ),
            Command::Timing(Timing::MakeLeader(..)) => reject(
                span,
                "`make-leader` takes time, so it cannot be scheduled",
                "write it after a `run` or a `run until`",
            ),
            Command::Timing(Timing::Admin(_)) => reject(
                span,
                "`admin` takes time, so it cannot be scheduled",
                "leave out `admin` to send the request once, without waiting for its result",
            ),
            Command::Declaration(_) | Command::Timing(_) => {
                let message = "this command cannot follow `at`, `after`, `when` or `never`";
                Err(Problem::new(span.clone(), message))
            }
            _ => self.check_command(command, span),
        }
    }
}

/// Only a level is validated. An unknown feature is allowed, so that a scenario can test the response to it.
fn check_client(request: &ClientAction) -> CheckResult {
    request.items().iter().try_for_each(|item| match item {
        ClientAction::UpdateFeature { feature, level, .. } => {
            feature_level(&feature.value, level).map(|_| ())
        }
        _ => Ok(()),
    })
}

/// Checks that the action is one request, so that it has one result.
fn check_admin_request(request: &ClientAction, span: &Span) -> CheckResult {
    use ClientAction::{AmendBrokers, InjectException, RegisterBrokers, StartBroker, StopBroker};
    match *request {
        RegisterBrokers(_) | AmendBrokers(_) | StartBroker(..) | StopBroker(_)
        | InjectException => {
            let message = "an admin client cannot send this";
            reject(span, message, "leave out `admin`")
        }
        _ => Ok(()),
    }
}

/// Checks that the id in `… else ID`, the invariant to report if the condition fails, is a liveness property.
fn check_else(invariant: &ElseInvariant) -> CheckResult {
    let Some(id) = invariant else { return Ok(()) };
    if LIVENESS.contains(&id.value.as_str()) {
        return Ok(());
    }
    let problem = format!("`{id}` is not an invariant that `else` accepts");
    let problem = Problem::new(id.span.clone(), problem);
    let problem = problem.with_suggestion(format!("`else` accepts {}", LIVENESS.join(", ")));
    Err(problem.suggest_nearest(&id.value, LIVENESS.iter().copied()))
}
