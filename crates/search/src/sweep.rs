//! One fault at a time: the same scenario once for each disk operation and once for each message.

mod recovery;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;

use determinism::Time;
use records::NodeId;

use self::recovery::Recovery;
use super::expectation::without_time;
use super::failure::Failure;
use super::judge::Repeatable;
use super::removable::Removable;
use super::script::action_of;
use super::shrink::files_of;
use crate::Given;
use engine::describe::without_numbers;
use engine::judge::{AddedFaults, Judgement, Policy};
use engine::observer::{JournalEntry, JournalEvent};
use engine::playback::{Options, ScenarioOutcome, run};
use engine::run_continued;
use scenario::Problem;
use scenario::action::{
    Action, DiskPoint, MessageFate, MessageKind, NetworkAction, Nodes, ProcessAction, Which,
};
use scenario::document::{ScenarioLine, Statement, statements};
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario};
use world::{Detail, TraceEvent};

/// How long a process that crashed stays down.
const DOWN: Time = Time::from_secs(1);

/// A point in a run at which a fault is injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SweepPoint {
    /// The process crashes just before this operation, and starts again a second later.
    Crash {
        node: NodeId,
        /// The number of the operation among those of the node that change its disk, from 1.
        number: u32,
        /// The operation and its file.
        operation: String,
        at: Time,
    },
    /// A message is lost.
    Loss {
        from: NodeId,
        to: NodeId,
        kind: &'static str,
        /// The number of the message among all messages, from 1.
        number: u32,
        at: Time,
    },
}

/// The outcome of a run with one fault. Runs are grouped by it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SweepEnding {
    Held,
    /// An invariant was violated that the scenario does not expect to be violated.
    Violated(Failure),
    /// An expectation of the scenario did not hold. Numbers in the text are `#`.
    Unmet(String),
    /// The scenario cannot continue with this fault.
    Stuck(String),
    /// No run ends like this, because each one continues beyond its restart.
    BeforeRestart,
}

/// The result of a run with one fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SweepRun {
    /// The outcome without the details of this run.
    pub ending: SweepEnding,
    /// A description of the outcome, with the numbers of this run.
    pub text: String,
}

/// A run with one fault, continued until the cluster has recovered or cannot.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SweepTrial {
    pub run: SweepRun,
    /// `None` if a command is impossible.
    pub outcome: Option<ScenarioOutcome>,
    /// The scenario with the fault and with [`Self::recovery`].
    pub scenario: Scenario,
    /// The commands that wait for the recovery.
    pub recovery: Vec<Command>,
    /// The position in the text of the command that follows them; `None` if they end the scenario.
    pub recovery_position: Option<usize>,
}

/// A scenario, and the points at which a fault can be injected.
#[derive(Debug)]
pub struct Sweep<'a> {
    scenario: &'a Scenario,
    given: &'a Given,
    options: Options,
    /// The faults are planned before this line, which starts the first process.
    line: usize,
    pub points: Vec<SweepPoint>,
    /// The result of the scenario without a fault.
    pub without: SweepRun,
    /// The warnings of that run.
    pub warnings: Vec<Problem>,
    /// The verdict on that run.
    pub judgement: Judgement,
    policy: Policy,
    recovery: Recovery,
}

impl<'a> Sweep<'a> {
    /// Runs the scenario once, and lists its disk operations and messages.
    ///
    /// # Errors
    ///
    /// If the scenario cannot run, or starts no process at its top level.
    pub fn of(scenario: &'a Scenario, given: &'a Given) -> Result<Self, Problem> {
        Self::with_options(scenario, given, &Options::default())
    }

    /// Like [`Self::of`], for runs with these options.
    ///
    /// # Errors
    ///
    /// As [`Self::of`].
    pub fn with_options(
        scenario: &'a Scenario,
        given: &'a Given,
        options: &Options,
    ) -> Result<Self, Problem> {
        let starts = |line: &ScenarioLine| {
            let ScenarioLine::Statement(statement) = line else {
                return false;
            };
            matches!(
                action_of(&statement.command.value),
                Some(Action::Process(ProcessAction::Start(..)))
            )
        };
        let line = scenario.lines.iter().position(starts).ok_or_else(|| {
            Problem::new(0..0, "no process starts, so no fault can be injected")
                .suggesting("`start all`")
        })?;
        let detail = Detail {
            messages: true,
            disk: true,
            progress: false,
        };
        let traced = Options {
            detail,
            ..options.clone()
        };
        let mut outcome = run(scenario, &traced, &mut files_of(given))?;
        outcome.ignore_transcript();
        Repeatable::new(scenario, options, given).attribute(&mut outcome.judgement, outcome.events);
        Ok(Sweep {
            scenario,
            given,
            options: options.clone(),
            line,
            points: points(&outcome.journal),
            without: classify(&outcome.judgement),
            recovery: Recovery::of(scenario, options, given, &outcome)?,
            policy: outcome.judgement.policy_with(AddedFaults::SpareRequests),
            judgement: outcome.judgement,
            warnings: outcome.warnings,
        })
    }

    /// Whether the quorum works at the end of the scenario without a fault. Only then must it recover from each fault.
    pub fn expects_quorum(&self) -> bool {
        self.recovery.has_quorum()
    }

    /// The files that the scenario loads.
    pub fn given(&self) -> &Given {
        self.given
    }

    /// The options of every run.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Where in the text of the scenario the commands of a fault belong.
    pub fn position(&self) -> usize {
        match &self.scenario.lines[self.line] {
            ScenarioLine::Statement(statement) => statement.command.span.start,
            _ => 0,
        }
    }

    /// The scenario with a fault at this point.
    pub fn with(&self, point: &SweepPoint) -> Scenario {
        let mut lines = self.scenario.lines.clone();
        let fault = point.commands().into_iter();
        let fault = fault.map(|command| ScenarioLine::Statement(Statement::made(command)));
        lines.splice(self.line..self.line, fault);
        Scenario { lines }
    }

    /// Runs the scenario with a fault at this point, and continues until the cluster has recovered or cannot.
    pub fn run(&self, point: &SweepPoint) -> SweepRun {
        self.run_under(point, &self.options).0
    }

    /// Like [`Self::run`], with other options. Also returns the whole outcome unless a command is impossible.
    pub fn run_under(
        &self,
        point: &SweepPoint,
        options: &Options,
    ) -> (SweepRun, Option<ScenarioOutcome>) {
        let trial = self.trial(point, options);
        (trial.run, trial.outcome)
    }

    /// Like [`Self::run`], with the known causes and with the scenario that repeats the run.
    pub fn judge(&self, point: &SweepPoint) -> SweepTrial {
        let mut trial = self.trial(point, &self.options);
        if let Some(outcome) = &mut trial.outcome {
            Repeatable::new(&trial.scenario, &self.options, self.given)
                .attribute(&mut outcome.judgement, outcome.events);
        }
        trial
    }

    fn trial(&self, point: &SweepPoint, options: &Options) -> SweepTrial {
        let scenario = self.with(point);
        let trial = self.continued(&scenario, scenario.lines.len(), point, options);
        if !trial
            .outcome
            .as_ref()
            .is_some_and(|outcome| fails_before_restart(point, outcome))
        {
            return trial;
        }
        // The last expectations are about a cluster that has had time to recover.
        let acts = |line: &ScenarioLine| {
            matches!(line, ScenarioLine::Statement(statement)
                if !matches!(statement.command.value, Command::Judging(_) | Command::Looking(_)))
        };
        let last = scenario.lines.iter().rposition(acts).unwrap_or(self.line);
        self.continued(&scenario, last + 1, point, options)
    }

    /// Runs a scenario, and waits for the recovery before its line with this index.
    fn continued(
        &self,
        scenario: &Scenario,
        line: usize,
        point: &SweepPoint,
        options: &Options,
    ) -> SweepTrial {
        let (before, after) = scenario.lines.split_at(line);
        let (count, load) = (statements(before).count(), &mut files_of(self.given));
        let result = run_continued(scenario, (options, &self.policy), load, count, |cluster| {
            if after.is_empty() && cluster.has_failed() {
                return Ok(());
            }
            self.recovery.await_in(cluster, point.end())
        });
        let (run, outcome, recovery) = match result {
            Ok((outcome, recovery)) => (classify(&outcome.judgement), Some(outcome), recovery),
            Err(problem) => {
                let ending = SweepEnding::Stuck(without_numbers(&problem.message));
                let text = format!("cannot continue: {}", problem.message);
                (SweepRun { ending, text }, None, Vec::new())
            }
        };
        let added = recovery
            .iter()
            .cloned()
            .map(Statement::made)
            .map(ScenarioLine::Statement);
        let lines = before
            .iter()
            .cloned()
            .chain(added)
            .chain(after.iter().cloned())
            .collect();
        SweepTrial {
            run,
            outcome,
            scenario: Scenario { lines },
            recovery,
            recovery_position: statements(after).next().map(|next| next.command.span.start),
        }
    }
}

fn points(journal: &[JournalEntry]) -> Vec<SweepPoint> {
    let mut operations: BTreeMap<NodeId, u32> = BTreeMap::new();
    let (mut messages, mut points) = (0, Vec::new());
    let mut edited: Vec<NodeId> = Vec::new();
    for entry in journal {
        if entry.what == JournalEvent::DiskChanged {
            edited.extend(entry.node);
        }
        let (Some(node), JournalEvent::Saw(event)) = (entry.node, &entry.what) else {
            continue;
        };
        let at = entry.at;
        match event {
            TraceEvent::Disk { operation, path } if operation.changes_disk() => {
                let number = operations.entry(node).or_default();
                *number += 1;
                // The scenario's own `remove` is not an operation of a process, which reads before it removes.
                if *operation == disk::Operation::Remove && edited.contains(&node) {
                    continue;
                }
                let (number, operation) = (*number, format!("{} of {path}", operation.name()));
                points.push(SweepPoint::Crash {
                    node,
                    number,
                    operation,
                    at,
                });
            }
            TraceEvent::Sent { to, kind, .. } => {
                messages += 1;
                let (from, to, number) = (node, *to, messages);
                points.push(SweepPoint::Loss {
                    from,
                    to,
                    kind,
                    number,
                    at,
                });
            }
            TraceEvent::Lost { .. } => messages += 1,
            TraceEvent::Disk { .. } => edited.retain(|other| *other != node),
            TraceEvent::Arrived { .. } => {}
        }
    }
    points
}

/// Whether the run may fail only because it ends while the crashed process is down. Safety has to hold even then.
fn fails_before_restart(point: &SweepPoint, outcome: &ScenarioOutcome) -> bool {
    let is_liveness = |violation| Removable::of(&Failure::of(violation)) == Removable::Faults;
    outcome.simulated < point.end()
        && !outcome.judgement.passed()
        && outcome.unexpected_violations().all(is_liveness)
}

fn classify(judgement: &Judgement) -> SweepRun {
    if let Some(violation) = judgement.first_failure().map(|judged| &judged.violation) {
        return SweepRun {
            ending: SweepEnding::Violated(Failure::of(violation)),
            text: violation.to_string(),
        };
    }
    let Some(failure) = judgement.failed_lines().next() else {
        return SweepRun {
            ending: SweepEnding::Held,
            text: "held".to_owned(),
        };
    };
    let what = without_time(&failure.message);
    SweepRun {
        ending: SweepEnding::Unmet(without_numbers(what)),
        text: what.to_owned(),
    }
}

impl SweepEnding {
    /// Whether the run shows that the scenario does not survive its fault.
    pub fn is_failure(&self) -> bool {
        !matches!(self, SweepEnding::Held | SweepEnding::BeforeRestart)
    }
}

impl SweepPoint {
    /// The time at which the fault is injected.
    pub fn at(&self) -> Time {
        match self {
            SweepPoint::Crash { at, .. } | SweepPoint::Loss { at, .. } => *at,
        }
    }

    /// The time at which the fault is over.
    fn end(&self) -> Time {
        match self {
            SweepPoint::Crash { at, .. } => *at + DOWN,
            SweepPoint::Loss { at, .. } => *at,
        }
    }

    /// The commands that plan the fault before the first process starts.
    pub fn commands(&self) -> Vec<Command> {
        match self {
            SweepPoint::Crash {
                node, number, at, ..
            } => {
                let node = || Nodes::one(*node);
                let point = DiskPoint {
                    what: None,
                    nth: *number,
                };
                let start: Action = ProcessAction::Start(node(), None).into();
                vec![
                    Command::Action(ProcessAction::CrashAt(node(), point).into()),
                    Timing::At(*at + DOWN, Box::new(Command::Action(start))).into(),
                ]
            }
            SweepPoint::Loss { number, .. } => {
                let which = Which::Next {
                    count: 1,
                    after: number - 1,
                };
                let drop = NetworkAction::Single {
                    fate: MessageFate::Dropped,
                    kind: MessageKind::Any,
                    link: None,
                    which,
                };
                vec![Command::Action(drop.into())]
            }
        }
    }
}

impl fmt::Display for SweepPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SweepPoint::Crash {
                node,
                operation,
                at,
                ..
            } => {
                write!(f, "node {node} crashes at {at}, before {operation}")
            }
            SweepPoint::Loss {
                from, to, kind, at, ..
            } if from == to => {
                write!(f, "the {kind} of node {from} to itself at {at} is lost")
            }
            SweepPoint::Loss {
                from, to, kind, at, ..
            } => {
                write!(
                    f,
                    "the {kind} from node {from} to node {to} at {at} is lost"
                )
            }
        }
    }
}
