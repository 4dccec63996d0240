//! [`Playthrough`]: runs the later lines of a scenario with the faults of one path, and then checks that the cluster recovers.

use determinism::Time;
use engine::playback::Sim;
use engine::run::Run;
use records::NodeId;
use scenario::action::{Nodes, ProcessAction};
use scenario::condition::{Count, Fact};
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Problem, Scenario, ScenarioLine};
use world::Machine;

use super::deviation::Deviation;
use super::goal::probe;
use super::inputs::Inputs;
use super::result::PathScript;
use super::steps::{FaultFree, Readiness, Step, Wait};
use crate::sweep::Recovery;
use crate::timeouts::detection_time;
use crate::workload::LIVENESS_BOUND;

/// A deviation, and when it is injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fault {
    pub(super) at: Time,
    /// The index of the step that it immediately precedes; `None` if it follows everything else that happens at its time.
    pub(super) step: Option<usize>,
    /// The time of the disk operation or the message that it waits for, if any.
    pub(super) target: Option<Time>,
    pub(super) deviation: Deviation,
}

impl Fault {
    pub(super) fn command(&self) -> Command {
        match self.step {
            Some(_) => self.deviation.action.clone().into(),
            None => self.timed_command(),
        }
    }

    /// The fault with its time, for a reader.
    pub(super) fn timed_command(&self) -> Command {
        Command::Action(self.deviation.action.clone()).at(self.at)
    }

    pub(super) fn hits_at(&self) -> Time {
        self.target.unwrap_or(self.at)
    }

    /// Orders the faults as they are injected.
    pub(super) fn moment(&self) -> (Time, usize) {
        (self.at, self.step.unwrap_or(usize::MAX))
    }
}

/// What every path does.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    /// The lines before the search.
    pub(super) earlier_lines: Vec<ScenarioLine>,
    pub(super) steps: Vec<Step>,
    /// The number of steps before the cluster settles. The others are `expect` lines that are moved after that.
    pub(super) steps_in_place: usize,
    /// Whether the cluster becomes stable without faults.
    pub(super) settles: bool,
    pub(super) window_end: Time,
    pub(super) restart_after: Time,
    pub(super) recovery: Recovery,
}

pub(super) struct Playthrough<'a> {
    plan: &'a Plan,
    faults: &'a [Fault],
    /// The commands that the path adds, each with the index of the step that follows it.
    added: Vec<(usize, Command)>,
    /// How many of them, at the end, belong to the final checks.
    final_check_count: usize,
    next_step: usize,
    /// When the cluster was last known to be stable.
    stable_at: Time,
    /// What each step has met.
    pub(super) met: Vec<FaultFree>,
    /// The nodes that the scenario has left down, and that the search has started.
    pub(super) started: Vec<NodeId>,
    pub(super) has_settled: bool,
    /// Whether a step has waited for the recovery from a fault.
    pub(super) has_waited: bool,
    /// The command that could not be executed.
    pub(super) stuck: Option<Problem>,
}

impl<'a> Playthrough<'a> {
    pub(super) fn new(plan: &'a Plan, faults: &'a [Fault]) -> Self {
        Playthrough {
            plan,
            faults,
            added: Vec::new(),
            final_check_count: 0,
            next_step: 0,
            stable_at: Time::ZERO,
            met: Vec::new(),
            started: Vec::new(),
            has_settled: false,
            has_waited: false,
            stuck: None,
        }
    }

    /// Runs the part of the path in which faults are tried: the steps, and the time until the cluster has settled.
    pub(super) fn play(&mut self, sim: &mut Sim) {
        self.stuck = self.try_play(sim).err();
    }

    fn try_play(&mut self, sim: &mut Sim) -> Result<(), Problem> {
        self.inject(sim, None)?;
        while self.next_step < self.plan.steps_in_place {
            self.step(sim)?;
        }
        self.start_stopped_nodes(sim)?;
        let now = sim.run.now();
        if now < self.plan.window_end {
            let rest = Timing::RunFor(self.plan.window_end.since(now));
            self.add(sim, rest.into())?;
        }
        let settled = [Fact::Stable, Fact::RequestsCompleted].into_iter();
        let wait = Wait::with_restarts(Condition::all(settled.filter(|_| self.plan.settles)));
        self.has_settled = self.wait(sim, &wait)?;
        self.stable_at = sim.run.now();
        while self.next_step < self.plan.steps.len() {
            self.step(sim)?;
        }
        Ok(())
    }

    /// Injects the faults that precede this step, or else plans those that have a time.
    fn inject(&mut self, sim: &mut Sim, step: Option<usize>) -> Result<(), Problem> {
        if let Some(step) = step {
            sim.mark_activity(step);
        }
        for fault in self.faults.iter().filter(|fault| fault.step == step) {
            self.added.push((self.next_step, fault.command()));
            let at = step.is_none().then_some(fault.at);
            sim.inject(at, &fault.deviation.action, self.plan.restart_after)?;
        }
        Ok(())
    }

    fn step(&mut self, sim: &mut Sim) -> Result<(), Problem> {
        let (step, index) = (&self.plan.steps[self.next_step], self.next_step);
        let before = if self.faults.is_empty() {
            Readiness::of(&sim.run)
        } else {
            step.fault_free.before
        };
        let is_disturbed = self.has_fault_since(self.stable_at, &sim.run);
        if self.has_fault_since(Time::ZERO, &sim.run)
            && let Some(wait) = step.wait(&sim.run, &sim.killed_nodes(), is_disturbed)
        {
            let added_count = self.added.len();
            if self.wait(sim, &wait)? && before == Readiness::Stable {
                self.stable_at = sim.run.now();
            }
            self.has_waited |= self.added.len() > added_count;
        }
        if index < self.plan.steps_in_place {
            self.inject(sim, Some(index))?;
        }
        // A new leader refuses some requests until every node has reported to it. An operator would wait, and try again.
        let may_retry = matches!(step.command(), Command::Timing(Timing::Admin(_)))
            && !step.fault_free.is_refused
            && !self.faults.is_empty();
        self.next_step += 1;
        let is_refused = sim.attempt(&step.statement, may_retry)?;
        if is_refused && may_retry {
            self.retry(sim, step)?;
        }
        let stopped = stopped_nodes(sim);
        self.met.push(FaultFree {
            before,
            is_refused,
            down_count: stopped.len(),
        });
        match step.missed_start(stopped) {
            Some(start) if !self.faults.is_empty() => self.add(sim, start),
            _ => Ok(()),
        }
    }

    /// Repeats a refused `admin` line. In the script, the first attempt is the added one.
    fn retry(&mut self, sim: &mut Sim, step: &Step) -> Result<(), Problem> {
        self.next_step -= 1;
        self.added.push((self.next_step, step.command().clone()));
        // Once `stable` has held again, the fault is no excuse, and nothing changes before the second attempt.
        if self.has_fault_since(self.stable_at, &sim.run) {
            self.wait(sim, &Wait::with_restarts(Fact::Stable.into()))?;
        }
        self.has_waited = true;
        self.next_step += 1;
        sim.attempt(&step.statement, false).map(drop)
    }

    fn has_fault_since(&self, since: Time, run: &Run) -> bool {
        let mut times = self.faults.iter().map(Fault::hits_at);
        times.any(|at| (since..=run.now()).contains(&at))
    }

    fn add(&mut self, sim: &mut Sim, command: Command) -> Result<(), Problem> {
        self.added.push((self.next_step, command.clone()));
        let line = Inputs::added_line(command);
        sim.attempt(&line, false).map(drop)
    }

    /// Returns whether the condition holds. A timeout is left to the later lines and to the final checks, which say what is wrong.
    fn wait(&mut self, sim: &mut Sim, wait: &Wait) -> Result<bool, Problem> {
        let within = LIVENESS_BOUND + self.plan.restart_after + sim.run.long_start();
        // Another process can be killed during the wait.
        for _ in 0..=self.faults.len() {
            let killed = sim.killed_nodes().into_iter();
            let killed = killed.filter(|_| wait.for_restarts);
            let mut condition = Condition::all(killed.map(|id| Fact::Running(Nodes::single(id))));
            condition.clauses.extend(wait.condition.clauses.clone());
            if condition.clauses.is_empty() || sim.run.holds(&condition) {
                break;
            }
            if !sim.try_wait(&condition, within)? {
                self.added
                    .push((self.next_step, Timing::RunFor(within).into()));
                return Ok(false);
            }
            let command = Timing::RunUntil(condition, within, None);
            self.added.push((self.next_step, command.into()));
        }
        Ok(true)
    }

    fn start_stopped_nodes(&mut self, sim: &mut Sim) -> Result<(), Problem> {
        self.inject(sim, Some(self.next_step))?;
        self.started = stopped_nodes(sim);
        if self.started.is_empty() {
            return Ok(());
        }
        // A `never` line may be about one of these nodes.
        if self.next_step == self.plan.steps.len() {
            sim.stop_watching(|_| true);
        }
        let start = ProcessAction::Start(Nodes::from_ids(self.started.clone()), None);
        self.add(sim, start.into())
    }

    /// Runs the rest of the path, after [`Self::play`].
    pub(super) fn finish(&mut self, sim: &mut Sim) {
        if self.stuck.is_none() {
            let count = self.added.len();
            self.stuck = self.require_recovery(sim).err();
            self.final_check_count = self.added.len() - count;
        }
        if let Some(problem) = &self.stuck {
            sim.fail(problem);
        }
        let restarts = sim.restarts().into_iter().map(|restart| (0, restart));
        let planned = self.faults.iter().filter(|fault| fault.step.is_none());
        let planned = planned.count();
        self.added.splice(planned..planned, restarts);
    }

    /// Requires that the cluster recovers, and that every node then commits one more record.
    fn require_recovery(&mut self, sim: &mut Sim) -> Result<(), Problem> {
        sim.stop_watching(|_| true);
        if !sim.run.spec().brokers.is_empty() {
            // A broker that has stopped its heartbeats stays unfenced until its session expires.
            let wait = Timing::RunFor(detection_time(&sim.run));
            self.add(sim, wait.into())?;
        }
        if !self.await_stages(sim)? || self.plan.recovery.unmet_property().is_some() {
            return Ok(());
        }
        let (request, log_end) = probe(&sim.run);
        if let Some(request) = request {
            self.add(sim, request.into())?;
        }
        // If the request is refused, a no-op record serves the same purpose.
        let has_grown = Fact::Committed(Count::AtLeast(log_end + 1), None).into();
        let wait = Timing::RunUntil(has_grown, LIVENESS_BOUND, Some("LIVE-1".into()));
        self.add(sim, wait.into())?;
        self.await_stages(sim).map(drop)
    }

    fn await_stages(&mut self, sim: &mut Sim) -> Result<bool, Problem> {
        let mut waits = Vec::new();
        let has_recovered = self.plan.recovery.await_stages(sim, &mut waits);
        let waits = waits.into_iter();
        self.added.extend(waits.map(|wait| (self.next_step, wait)));
        has_recovered
    }

    /// Leaves the final checks out of the script. They say nothing about a path that has passed them.
    pub(super) fn forget_final_checks(&mut self) {
        let count = std::mem::take(&mut self.final_check_count);
        self.added.truncate(self.added.len() - count);
    }

    pub(super) fn commands(&self) -> Vec<Command> {
        let added = self.added.iter();
        added.map(|(_, command)| command.clone()).collect()
    }

    pub(super) fn script(&self) -> PathScript {
        let mut lines = self.plan.earlier_lines.clone();
        let mut added = self.added.iter().peekable();
        for index in 0..=self.next_step {
            while let Some((_, command)) = added.next_if(|(before, _)| *before == index) {
                lines.push(ScenarioLine::Statement(Inputs::added_line(command.clone())));
            }
            let step = self.plan.steps[..self.next_step].get(index);
            lines.extend(step.map(|step| ScenarioLine::Statement(step.statement.clone())));
        }
        let insertion = |(index, command): &(usize, Command)| match self.plan.steps.get(*index) {
            Some(step) => Some((Some(step.position?), command.clone())),
            None => Some((None, command.clone())),
        };
        PathScript {
            scenario: Scenario { lines },
            insertions: self.added.iter().map(insertion).collect(),
            is_stuck: self.stuck.is_some(),
        }
    }
}

/// The nodes that the scenario keeps down, and that could start: they have a formatted disk, and have not exited with an error.
fn stopped_nodes(sim: &Sim) -> Vec<NodeId> {
    let (run, killed) = (&sim.run, sim.killed_nodes());
    let is_stopped = |machine: &&Machine| {
        let mut files = machine.disk().files_in(machine.metadata_dir());
        !run.is_up(machine.id())
            && !killed.contains(&machine.id())
            && machine.exit_reason().is_none()
            && files.next().is_some()
    };
    let machines = run.world().machines();
    machines.filter(is_stopped).map(Machine::id).collect()
}
