//! Reruns a scenario with one fault at a time: a crash at each disk operation, and the loss of each message.

mod handling;
mod lost_requests;
mod planner;
mod point;
mod recovery;

#[cfg(test)]
mod tests;
mod trial;

use determinism::Time;
use engine::describe::without_numbers;
use engine::judge::{AcceptedBugs, AddedFaults, Judgement, Policy};
use engine::playback::{Options, ScenarioOutcome, Sim};
use engine::run::{CrashOverlaps, DownAfterStatement};
use scenario::action::{Action, Declaration, EnvironmentKind, ProcessAction};
use scenario::document::{ScenarioLine, statements};
use scenario::{Command, Problem, Scenario};
use world::{Environment, TraceOptions};

pub use self::lost_requests::LostRequests;
use self::planner::Planner;
pub use self::point::SweepPoint;
use self::point::{DOWNTIME, Restart};
pub(crate) use self::recovery::{Recovery, is_cut};
use super::expectation::without_time;
use super::failure::Failure;
use super::inputs::ScenarioInputs;
use super::shrink::file_loader;
use crate::InputFiles;

/// The outcome of a run with one fault. Runs are grouped by it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SweepOutcome {
    /// Nothing fails the run. It may have a violation that is expected or accepted.
    Passed,
    /// An invariant was violated that the scenario does not expect to be violated.
    Violated(Failure),
    /// An expectation of the scenario did not hold. Each number in the message is replaced with `#`.
    Unmet(String),
    /// The scenario cannot continue with this fault.
    Stuck(String),
    /// The fault cost a request its response, and everything held that does not depend on that request. This is no failure.
    Unacknowledged,
}

/// The result of a run with one fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SweepRun {
    /// The outcome without run-specific numbers, so that runs can be grouped by it.
    pub outcome: SweepOutcome,
    /// A description of the outcome, with the actual times, offsets and ids.
    pub text: String,
}

impl SweepRun {
    fn new(outcome: SweepOutcome, text: String) -> Self {
        Self { outcome, text }
    }
}

/// A run with one fault, continued until the cluster has recovered or cannot.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SweepTrial {
    pub run: SweepRun,
    /// The full outcome; `None` if a command could not be executed.
    pub outcome: Option<ScenarioOutcome>,
    /// The scenario with the fault and with [`Self::recovery`].
    pub scenario: Scenario,
    /// The commands that schedule the fault.
    pub fault: Vec<Command>,
    /// The commands that wait for the recovery.
    pub recovery: Vec<Command>,
    /// The source position at which [`Self::recovery`] is inserted; `None` for the end of the scenario.
    pub recovery_position: Option<usize>,
    /// The waits and the repeated request in the middle of the scenario, each with the source position before which it is inserted.
    pub insertions: Vec<(Option<usize>, Command)>,
    /// The time at which the last line ended, if the run had failed by then.
    failed_at: Option<Time>,
    /// The requests that the fault has cost their responses. [`Self::outcome`] does not judge them, nor what depends on them.
    pub lost: LostRequests,
    /// The injected crashes that happened during a shutdown, or blocked a command of the scenario.
    overlaps: CrashOverlaps,
}

/// A scenario, and the points at which a fault can be injected.
#[derive(Debug)]
pub struct Sweep<'a> {
    scenario: &'a Scenario,
    files: &'a InputFiles,
    options: Options,
    /// The index of the line that starts the first process. The commands that schedule a fault are inserted before this line.
    start_line: usize,
    pub points: Vec<SweepPoint>,
    /// The baseline: the result of the scenario without an injected fault.
    pub without: SweepRun,
    /// The warnings of the fault-free run.
    pub warnings: Vec<Problem>,
    /// The verdict on the fault-free run.
    pub judgement: Judgement,
    policy: Policy,
    planner: Planner,
    /// The journal index at which each statement of the fault-free run began.
    began: Vec<usize>,
    /// The processes that are down after each statement of the fault-free run.
    outages: Vec<DownAfterStatement>,
    recovery: Recovery,
    /// The longest time that a start can take.
    start_time: Time,
}

impl<'a> Sweep<'a> {
    /// Runs the scenario once, and lists its disk operations and messages. The `accepted` known bugs fail no run: see [`Policy::accepting`].
    ///
    /// # Errors
    ///
    /// If the scenario cannot run, or starts no process at its top level.
    pub fn accepting(
        scenario: &'a Scenario,
        files: &'a InputFiles,
        options: &Options,
        accepted: Option<AcceptedBugs>,
    ) -> Result<Self, Problem> {
        let is_start = |line: &ScenarioLine| {
            let action = line.command().and_then(Command::action);
            matches!(action, Some(Action::Process(ProcessAction::Start(..))))
        };
        let start_line = scenario.lines.iter().position(is_start).ok_or_else(|| {
            Problem::new(0..0, "no process starts, so no fault can be injected")
                .with_suggestion("`start all`")
        })?;
        let detail = TraceOptions {
            messages: true,
            disk: true,
            progress: false,
        };
        let traced = Options {
            detail,
            ..options.clone()
        };
        let policy = Policy::of(scenario).accepting(accepted);
        let mut sim = Sim::new(scenario, &traced, &mut file_loader(files))?.under(policy);
        *sim.run.overlaps_mut() = CrashOverlaps::with_edits();
        scenario
            .statements()
            .try_for_each(|statement| sim.play(statement))?;
        let overlaps = std::mem::take(sim.run.overlaps_mut());
        let mut outcome = sim.finish(scenario, &traced);
        outcome.ignore_transcript();
        let first_entry = outcome.began[statements(&scenario.lines[..start_line]).count()];
        let edits = overlaps.edits.unwrap_or_default();
        let (planner, points) = Planner::of(&outcome.journal, &edits, first_entry);
        let inputs = ScenarioInputs::new(scenario, options, files);
        inputs.attribute_outcome(&mut outcome);
        Ok(Sweep {
            scenario,
            files,
            options: options.clone(),
            start_line,
            points,
            planner,
            start_time: longest_start(scenario),
            began: outcome.began.clone(),
            outages: overlaps.outages.unwrap_or_default(),
            without: classify(&outcome.judgement),
            recovery: Recovery::of(inputs, &outcome.judgement.policy)?,
            policy: outcome
                .judgement
                .policy_with(AddedFaults::RequestsMustSucceed),
            judgement: outcome.judgement,
            warnings: outcome.warnings,
        })
    }

    /// The liveness property, if any, that the scenario leaves unmet even without a fault. Runs with a fault are exempt from it.
    pub fn unmet_liveness_property(&self) -> Option<&'static str> {
        self.recovery.unmet_property()
    }

    /// The points from the beginning of the statement with this index on.
    pub fn points_from(&self, statement: usize) -> &[SweepPoint] {
        let began = self.began.get(statement).copied().unwrap_or(usize::MAX);
        &self.points[self.planner.positions.partition_point(|at| *at < began)..]
    }

    pub fn files(&self) -> &InputFiles {
        self.files
    }

    pub fn options(&self) -> &Options {
        &self.options
    }

    /// The byte offset in the scenario's text at which the fault commands are inserted.
    pub fn position(&self) -> usize {
        let statement = self.scenario.lines[self.start_line].as_statement();
        statement.map_or(0, |statement| statement.command.span.start)
    }

    /// The scenario with a fault at this point.
    pub fn scenario_with_fault(&self, point: &SweepPoint) -> Scenario {
        let restart = Restart::At(point.at() + DOWNTIME);
        let fault = self.planner.commands(point, restart);
        self.with_commands(self.scenario.lines.clone(), fault)
    }

    fn with_commands(&self, mut lines: Vec<ScenarioLine>, fault: Vec<Command>) -> Scenario {
        let fault = fault.into_iter().map(ScenarioLine::from);
        lines.splice(self.start_line..self.start_line, fault);
        Scenario { lines }
    }

    /// Like [`Self::judge`], with other options. The whole outcome is missing if a command cannot be executed.
    pub fn run_with_options(
        &self,
        point: &SweepPoint,
        options: &Options,
    ) -> (SweepRun, Option<ScenarioOutcome>) {
        let trial = self.trial(point, options);
        (trial.run, trial.outcome)
    }

    /// Runs the scenario with a fault at this point, and continues until the cluster has recovered or cannot.
    pub fn judge(&self, point: &SweepPoint) -> SweepTrial {
        self.trial(point, &self.options)
    }
}

fn classify(judgement: &Judgement) -> SweepRun {
    if let Some(violation) = judgement.first_failure().map(|entry| &entry.violation) {
        let violated = SweepOutcome::Violated(Failure::of(violation));
        return SweepRun::new(violated, violation.to_string());
    }
    let Some(failure) = judgement.failed_lines().next() else {
        return SweepRun::new(SweepOutcome::Passed, "held".to_owned());
    };
    let message = without_time(&failure.message);
    let unmet = SweepOutcome::Unmet(without_numbers(message));
    SweepRun::new(unmet, message.to_owned())
}

fn longest_start(scenario: &Scenario) -> Time {
    let declared = scenario.declarations().filter_map(|line| match line {
        Declaration::StartTime(_, longest) => Some(*longest),
        _ => None,
    });
    declared.max().unwrap_or(match scenario.environment() {
        EnvironmentKind::Ideal => Time::ZERO,
        _ => Environment::LAN.start().1,
    })
}

impl SweepOutcome {
    /// Whether the scenario failed under the injected fault.
    pub fn is_failure(&self) -> bool {
        !matches!(self, SweepOutcome::Passed | SweepOutcome::Unacknowledged)
    }
}
