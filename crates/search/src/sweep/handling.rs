//! [`Handling`]: what an operator would do about the injected fault, so that the rest of the scenario still means the same.

use determinism::Time;
use engine::judge::RunResult;
use engine::observer::JournalEvent;
use engine::run::DownAfterStatement;
use records::NodeId;
use scenario::action::{Action, NodeSelector, Nodes, ProcessAction};
use scenario::condition::Fact;
use scenario::document::{ScenarioLine, Statement};
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, ExpectedOutcome, Span};

use super::point::{DOWNTIME, Restart, after_step};
use super::{Sweep, SweepPoint, SweepTrial};
use crate::failure::Failure;
use crate::removable::Removable;
use crate::workload::LIVENESS_BOUND;

#[derive(Debug)]
pub(super) struct Handling {
    pub(super) restart: Restart,
    /// The index of a line, and the wait for the crashed process that follows it.
    wait: Option<(usize, Statement)>,
    /// The index of an `admin` line that may be refused, and the wait and the second attempt that follow it.
    retry: Option<(usize, [Statement; 2])>,
    /// The start of a node that a `start old-leader` misses.
    pub(super) start: Option<Command>,
    /// The number of lines at the end of the scenario that come after the recovery.
    pub(super) trailing_line_count: usize,
}

impl Handling {
    pub(super) fn new(restart: Restart) -> Self {
        Handling {
            restart,
            wait: None,
            retry: None,
            start: None,
            trailing_line_count: 0,
        }
    }

    /// The statements that are added to the scenario, each with the index of the line that it follows, in order.
    pub(super) fn insertions(&self) -> Vec<(usize, Statement)> {
        let mut insertions = Vec::from_iter(self.wait.clone());
        if let Some((line, added)) = &self.retry {
            insertions.extend(added.clone().map(|statement| (*line, statement)));
        }
        insertions.sort_by_key(|(line, _)| *line);
        insertions
    }

    /// The lines of the scenario, with the insertions.
    pub(super) fn apply_to(&self, lines: &[ScenarioLine]) -> Vec<ScenarioLine> {
        let mut lines = lines.to_vec();
        if let Some((line, _)) = self.retry
            && let ScenarioLine::Statement(statement) = &mut lines[line]
        {
            statement.demand.value = ExpectedOutcome::Any;
        }
        for (line, statement) in self.insertions().into_iter().rev() {
            lines.insert(line + 1, ScenarioLine::Statement(statement));
        }
        lines
    }
}

impl Sweep<'_> {
    /// Changes `handling` if the run that it has led to should be repeated, and returns whether it did. Each change is made only once.
    pub(super) fn adapt(
        &self,
        handling: &mut Handling,
        point: &SweepPoint,
        trial: &SweepTrial,
    ) -> bool {
        // `Removable::of` returns `Faults` exactly for liveness violations. Any other new violation stands, whatever has led to it.
        let is_safe = trial.outcome.iter().all(|outcome| {
            outcome.judgement.failures().all(|entry| {
                Removable::of(&Failure::of(&entry.violation)) == Removable::Faults
                    || outcome.judgement.result_of(entry) == RunResult::KnownBug
            })
        });
        let crash = match (point, handling.restart) {
            (SweepPoint::Crash { node, at, .. }, Restart::At(_)) => Some((*node, *at)),
            _ => None,
        };
        if let Some(restart) = crash.and_then(|crash| other_restart(trial, crash, is_safe)) {
            *handling = Handling::new(restart);
            return true;
        }
        if !is_safe || !trial.run.outcome.is_failure() {
            return false;
        }
        if handling.start.is_none() {
            handling.start = self.missed_start(trial, crash.map(|(node, _)| node));
            if handling.start.is_some() {
                return true;
            }
        }
        crash.is_some_and(|crash| self.wait_for_process(handling, trial, crash))
            || self.repeat_refused_request(handling, trial, point.at())
            || crash.is_some_and(|(_, at)| self.postpone_final_checks(handling, trial, at))
    }

    /// `stable` and `admin` do not wait for a process that is down, but the lines after them count on the one that the sweep has killed.
    fn wait_for_process(
        &self,
        handling: &mut Handling,
        trial: &SweepTrial,
        (node, at): (NodeId, Time),
    ) -> bool {
        let mut outages = trial.overlaps.outages.iter().flatten();
        let early_end = outages.find(|outage| {
            outage.node == node
                && outage.crash_step.is_some()
                && (at..=at + DOWNTIME).contains(&outage.at)
                && self
                    .command_at(&outage.statement)
                    .is_some_and(waits_for_cluster)
        });
        let Some(DownAfterStatement {
            statement,
            crash_step: Some(step),
            ..
        }) = early_end.filter(|_| handling.wait.is_none())
        else {
            return false;
        };
        if let Some(line) = self.line_at(statement) {
            let condition = Condition::all([Fact::Running(Nodes::single(node)), Fact::Stable]);
            handling.wait = Some((line, self.wait_for(condition)));
        } else {
            // A wait inside a `repeat` would apply to every round.
            *handling = Handling::new(Restart::AfterStep(*step));
        }
        true
    }

    /// A new leader refuses some requests until every node has reported to it. An operator would wait, and try again.
    fn repeat_refused_request(
        &self,
        handling: &mut Handling,
        trial: &SweepTrial,
        at: Time,
    ) -> bool {
        let Some(outcome) = trial.outcome.as_ref().filter(|_| handling.retry.is_none()) else {
            return false;
        };
        let fault_position = outcome.journal.partition_point(|entry| entry.at <= at);
        let during_fault = outcome
            .began
            .partition_point(|began| *began < fault_position);
        // Once `stable` has held again, the fault is no excuse.
        let later = trial
            .scenario
            .statements()
            .skip(during_fault.saturating_sub(1));
        let mut unsettled =
            later.take_while(|statement| !waits_until_stable(&statement.command.value));
        let refused = unsettled.find(|statement| {
            matches!(statement.command.value, Command::Timing(Timing::Admin(_)))
                && outcome.ineffective.iter().any(|command| {
                    command.is_definite_refusal() && command.problem.span == statement.command.span
                })
        });
        let Some((line, refused)) =
            refused.and_then(|refused| Some((self.line_at(&refused.command.span)?, refused)))
        else {
            return false;
        };
        let mut again = Statement::new(refused.command.value.clone());
        // A statement is identified by where it starts.
        again.command.span = refused.command.span.start + 1..refused.command.span.end;
        handling.retry = Some((line, [self.wait_for(Fact::Stable.into()), again]));
        true
    }

    fn wait_for(&self, condition: Condition) -> Statement {
        let limit = LIVENESS_BOUND + self.start_time;
        Statement::new(Timing::RunUntil(condition, limit, None).into())
    }

    /// The index of the top-level line with this command.
    fn line_at(&self, span: &Span) -> Option<usize> {
        let mut lines = self.scenario.lines.iter();
        lines.position(|line| {
            line.as_statement()
                .is_some_and(|statement| statement.command.span == *span)
        })
    }

    /// Lets the cluster recover before the final expectations are checked, if they have failed during the downtime.
    fn postpone_final_checks(&self, handling: &mut Handling, trial: &SweepTrial, at: Time) -> bool {
        let lines = self.scenario.lines.iter().rev();
        let is_check =
            |command: &Command| matches!(command, Command::Assertion(_) | Command::Inspection(_));
        let checks = lines.take_while(|line| line.command().is_none_or(is_check));
        let count = checks.count();
        let is_down = trial
            .failed_at
            .is_some_and(|end| end < at + DOWNTIME + self.start_time);
        is_down && std::mem::replace(&mut handling.trailing_line_count, count) != count
    }

    /// The fault can cause one more election. `old-leader` is then another node than the one that the scenario has stopped.
    fn missed_start(&self, trial: &SweepTrial, crashed: Option<NodeId>) -> Option<Command> {
        let is_missed = |outage: &&DownAfterStatement| {
            (Some(outage.node) != crashed || outage.crash_step.is_none())
                && self
                    .command_at(&outage.statement)
                    .is_some_and(starts_old_leader)
                && self
                    .outages
                    .iter()
                    .all(|usual| usual.statement != outage.statement)
        };
        let missed = trial.overlaps.outages.iter().flatten().find(is_missed)?;
        let start = ProcessAction::Start(Nodes::single(missed.node), None);
        Some(after_step(missed.step, start.into()))
    }

    fn command_at(&self, span: &Span) -> Option<&Command> {
        let mut statements = self.scenario.all_statements().into_iter();
        let statement =
            statements.find(|statement| !span.is_empty() && statement.command.span == *span)?;
        Some(&statement.command.value)
    }
}

/// When to restart the process instead, if its downtime collides with the scenario's own stops and starts.
fn other_restart(trial: &SweepTrial, (node, at): (NodeId, Time), is_safe: bool) -> Option<Restart> {
    if trial.overlaps.in_shutdown.contains(&(node, at)) {
        // The crash happened during a planned shutdown, so leave the restart to the scenario.
        return Some(Restart::Never);
    }
    if !is_safe {
        return None;
    }
    let downtime = (node, at)..=(node, at + DOWNTIME);
    if let Some((_, &crash_step)) = trial.overlaps.blocked_commands.range(downtime).next() {
        // Restart immediately, because a `stop` or `roll` command would otherwise skip the crashed node.
        return Some(Restart::AfterStep(crash_step));
    }
    // If the process ends again, the scenario has started it, and a restart would undo the scenario's own stop.
    let mut entries = trial.outcome.iter().flat_map(|outcome| &outcome.journal);
    let ends_again = entries.any(|entry| {
        entry.node == Some(node)
            && (at < entry.at && entry.at < at + DOWNTIME)
            && matches!(entry.what, JournalEvent::Ended(_))
    });
    ends_again.then_some(Restart::Never)
}

fn waits_for_cluster(command: &Command) -> bool {
    matches!(command, Command::Timing(Timing::Admin(_))) || waits_until_stable(command)
}

fn waits_until_stable(command: &Command) -> bool {
    matches!(command, Command::Timing(Timing::RunUntil(condition, ..)) if condition.requires_stable())
}

fn starts_old_leader(command: &Command) -> bool {
    matches!(command, Command::Action(Action::Process(ProcessAction::Start(nodes, None)))
        if nodes.0.iter().any(|node| node.value == NodeSelector::OldLeader))
}
