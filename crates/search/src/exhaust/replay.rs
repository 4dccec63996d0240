//! [`Replays`]: searches from a line of a scenario. Each path is replayed from that line, and its recording shows where one more fault
//! can hit.

use determinism::{Fingerprint, Time};
use engine::judge::{AddedFaults, Judgement, Policy, UnacknowledgedRequest};
use engine::playback::{ScenarioOutcome, Sim};
use records::NodeId;
use scenario::document::statements;
use scenario::{Command, Condition, Problem, Scenario, Spanned};

use super::bounds::{Bounds, Budget, Kind};
use super::deviation::{
    Deviation, Overtakers, SentMessage, crashes, early_timeout, is_arrival, message_faults,
};
use super::goal::{Goal, has_exit};
use super::inputs::{Causes, Inputs};
use super::playthrough::{Fault, Plan, Playthrough};
use super::recording::Recording;
use super::result::{PathEnd, SearchResult};
use super::start::{
    MAX_TASKS, StartError, expectation, header_length, trailing_expectations_start,
};
use super::steps::Step;
use super::walk::Reductions;
use crate::inputs::ScenarioInputs;
use crate::sweep::{LostRequests, Recovery};
use crate::timeouts::ALL_TIMEOUTS;

/// The smallest step of simulated time. A fault between two instants keeps its place among the commands of both.
const TICK: Time = Time::from_micros(1);

#[derive(Clone, Debug)]
pub(super) struct Replays {
    /// The run before the first line of the search.
    pub(super) start: Sim,
    pub(super) plan: Plan,
    bounds: Bounds,
    fault_free: FaultFreePath,
    /// The `expect` lines that are moved to the end of every path.
    pub(super) expectations: Vec<Spanned<Condition>>,
    pub(super) warnings: Vec<Problem>,
    pub(super) started: Vec<NodeId>,
    pub(super) is_partitioned: bool,
}

#[derive(Clone, Debug)]
struct FaultFreePath {
    recording: Recording,
    scenario: Scenario,
    judgement: Judgement,
    causes: Causes,
}

impl Replays {
    pub(super) fn from_line(
        inputs: &Inputs,
        line: usize,
        bounds: Bounds,
    ) -> Result<Self, StartError> {
        let scenario = &inputs.scenario;
        let (before, later) = scenario
            .lines
            .split_at(line.max(header_length(scenario)).min(scenario.lines.len()));
        let mut start = inputs.sim()?;
        for statement in statements(before) {
            start.execute(statement).map_err(StartError::Scenario)?;
        }
        let steps = Step::all_of(later)?;
        let mut plan = Plan {
            earlier_lines: before.to_vec(),
            steps_in_place: steps.len(),
            steps,
            settles: true,
            window_end: start.run.now() + bounds.window,
            restart_after: bounds.restart_after,
            recovery: Recovery::complete(),
        };
        let trailing_count = statements(&later[trailing_expectations_start(later)..]).count();
        let (recording, started) = fit_plan(&mut plan, (inputs, &start), trailing_count)?;
        if recording.instants.len() > MAX_TASKS {
            return Err(StartError::TooLong);
        }
        let moved = plan.steps[plan.steps_in_place..].iter();
        let expectations = moved.filter_map(|step| expectation(&step.statement));
        let (mut path, mut causes) = (Playthrough::new(&plan, &[]), Causes::default());
        let (end, _) = run_path(start.clone(), &mut path);
        let mut outcome = outcome_of(end, inputs);
        let whole = path.script().scenario;
        causes.attribute(inputs, (&mut outcome.judgement, outcome.events), || {
            whole.clone()
        });
        let is_idle = recording
            .instants
            .iter()
            .flat_map(|instant| instant.nodes.values())
            .all(|node| !node.has_event && node.disk_operations == 0);
        if is_idle && outcome.judgement.passed() {
            return Err(StartError::Idle);
        }
        Ok(Replays {
            expectations: expectations.collect(),
            is_partitioned: !Goal::of(&recording.end.run).impaired.is_empty(),
            start,
            plan,
            bounds,
            warnings: outcome.warnings,
            started,
            fault_free: FaultFreePath {
                recording,
                scenario: whole,
                judgement: outcome.judgement,
                causes: causes.into_fault_free(),
            },
        })
    }

    pub(super) fn fails_without_faults(&self) -> bool {
        !self.fault_free.judgement.passed()
    }

    pub(super) fn task_count(&self) -> usize {
        self.fault_free.recording.instants.len()
    }

    /// Searches the paths with `depth` faults, of which the first belongs to the instant `task`.
    pub(super) fn search(
        &self,
        inputs: &Inputs,
        (depth, task): (u32, usize),
        (reductions, keeps_ends): (Reductions, bool),
        should_stop: &dyn Fn() -> bool,
    ) -> SearchResult {
        let fault_free = &self.fault_free.judgement;
        let mut search = Task {
            replays: self,
            inputs,
            policy: match depth {
                0 => fault_free.policy.clone(),
                _ => fault_free.policy_with(AddedFaults::RequestsMustSucceed),
            },
            reductions,
            keeps_ends,
            should_stop,
            causes: self.fault_free.causes.clone(),
            faults: Vec::new(),
            result: SearchResult::default(),
        };
        if depth == 0 {
            search.finish_path();
        } else if !self.fails_without_faults() {
            let budget = Budget::new(self.bounds, depth);
            search.branch(&self.fault_free.recording, task, budget);
        }
        search.result
    }
}

/// Fits the plan to what happens without faults. Returns the recording of that path, and the nodes that it starts at its end.
fn fit_plan(
    plan: &mut Plan,
    (inputs, start): (&Inputs, &Sim),
    trailing_count: usize,
) -> Result<(Recording, Vec<NodeId>), StartError> {
    let record = |plan: &Plan| {
        let mut path = Playthrough::new(plan, &[]);
        let recording = Recording::of(start, &mut path);
        match path.stuck {
            Some(problem) => Err(StartError::Scenario(problem)),
            None => Ok((recording, path.met, path.started, path.has_settled)),
        }
    };
    // A scenario may end with a command that needs time, as it does for a search from its end.
    let last = plan.steps.len() - trailing_count;
    if let Some(Command::Action(_)) = plan.steps[..last].last().map(Step::command) {
        let (recording, ..) = record(plan)?;
        let outcome = outcome_of(recording.end, inputs);
        let is_trailing = |failure: &Problem| {
            plan.steps[last..]
                .iter()
                .any(|step| step.statement.command.span == failure.span)
        };
        if outcome.failures.iter().any(is_trailing) {
            plan.steps_in_place = last;
        }
    }
    (.., plan.settles) = record(plan)?;
    let (recording, met, started, _) = record(plan)?;
    for (step, fault_free) in plan.steps.iter_mut().zip(met) {
        step.fault_free = fault_free;
    }
    let run = &recording.end.run;
    let has_stopped_node = run
        .world()
        .machines()
        .any(|machine| !run.is_up(machine.id()));
    if has_exit(run) || !Goal::of(run).is_reachable(run) || !plan.settles && has_stopped_node {
        let recovery = Recovery::observe(&mut recording.end.clone());
        plan.recovery = recovery.map_err(StartError::Scenario)?;
    }
    Ok((recording, started))
}

/// Runs a whole path. Returns its last state, and its number of instants.
fn run_path(mut sim: Sim, path: &mut Playthrough<'_>) -> (Sim, u64) {
    path.play(&mut sim);
    let instant_count = sim.instant_count();
    path.finish(&mut sim);
    (sim, instant_count)
}

fn outcome_of(mut end: Sim, inputs: &Inputs) -> ScenarioOutcome {
    end.excuse_added_commands();
    end.finish(&inputs.scenario, &inputs.options)
}

/// The depth-first search of one task.
struct Task<'a> {
    replays: &'a Replays,
    inputs: &'a Inputs,
    policy: Policy,
    reductions: Reductions,
    keeps_ends: bool,
    should_stop: &'a dyn Fn() -> bool,
    causes: Causes,
    /// The faults of the current path, in the order of time.
    faults: Vec<Fault>,
    result: SearchResult,
}

impl Task<'_> {
    fn record(&self, faults: &[Fault]) -> Recording {
        let mut path = Playthrough::new(&self.replays.plan, faults);
        Recording::of(&self.replays.start, &mut path)
    }

    fn must_stop(&mut self) -> bool {
        self.result.is_incomplete |= (self.should_stop)();
        self.result.is_incomplete
    }

    /// Adds each fault that is possible at one instant of the current path, and searches the paths that spend the rest of the budget.
    fn branch(&mut self, recording: &Recording, index: usize, budget: Budget) {
        for fault in self.faults_at(recording, index, budget) {
            if self.must_stop() {
                return;
            }
            if !self.is_next(&fault) {
                continue;
            }
            let budget = budget.spend(fault.deviation.kind, fault.deviation.cost);
            let at = fault.at;
            self.faults.push(fault);
            if budget.total == 0 {
                self.finish_path();
            } else {
                let recording = self.record(&self.faults);
                let instants = &recording.instants;
                let first = instants.partition_point(|instant| instant.at < at);
                self.result.states += (instants.len() - first) as u64;
                for index in first.saturating_sub(1)..instants.len() {
                    self.branch(&recording, index, budget);
                }
            }
            self.faults.pop();
        }
    }

    /// Whether a fault can follow those of the current path. Faults that wait for the same instant on different nodes commute, so only
    /// one order is explored.
    fn is_next(&mut self, fault: &Fault) -> bool {
        let Some(last) = self.faults.last() else {
            return true;
        };
        let is_pruned = self.reductions == Reductions::On
            && fault.target.is_some()
            && (fault.moment(), fault.target) == (last.moment(), last.target)
            && fault.deviation.node < last.deviation.node;
        self.result.pruned += u64::from(is_pruned);
        !is_pruned && fault.moment() >= last.moment() && !self.faults.contains(fault)
    }

    /// The faults that hit a disk operation or a message of an instant, or a node just after it has written or sent in it.
    fn faults_at(&self, recording: &Recording, index: usize, budget: Budget) -> Vec<Fault> {
        let (instant, mut faults) = (&recording.instants[index], Vec::new());
        let before = |deviation| Fault {
            at: instant.mark.map_or(instant.at.since(TICK), |_| instant.at),
            step: instant.mark,
            target: Some(instant.at),
            deviation,
        };
        for (&node, activity) in instant.nodes.iter().filter(|(_, node)| !node.is_edited) {
            let points = 1..=activity.disk_operations;
            faults.extend(points.flat_map(|nth| crashes(node, Some(nth))).map(before));
        }
        for message in recording.messages(instant) {
            let delays =
                self.reordering_delays(message, before, budget.remaining(Kind::Reordering));
            faults.extend(message_faults(message, delays).map(before));
        }
        let after = |deviation| Fault {
            at: instant.at + TICK,
            step: None,
            target: None,
            deviation,
        };
        for node in recording.active_nodes(index) {
            let timeout = recording.end.run.world().machine(node).map(early_timeout);
            faults.extend(crashes(node, None).into_iter().chain(timeout).map(after));
        }
        faults.retain(|fault| budget.remaining(fault.deviation.kind) >= fault.deviation.cost);
        faults
    }

    /// Returns up to `count` delays, each of which lets one more message or timeout at the receiver overtake `message`.
    fn reordering_delays(
        &self,
        message: SentMessage,
        plan: impl Fn(Deviation) -> Fault,
        count: u32,
    ) -> Vec<Time> {
        if count == 0 {
            return Vec::new();
        }
        let held_back = plan(Deviation {
            node: message.from,
            kind: Kind::Reordering,
            cost: 0,
            action: message.hold_back(),
        });
        let recording = self.record(&[&self.faults[..], &[held_back]].concat());
        let mut overtakers = Overtakers::of(message);
        for instant in &recording.instants {
            let receiver = instant.nodes.get(&message.to);
            if receiver.is_some_and(|node| node.has_event) {
                let has_arrival = recording.entries(instant).iter().any(is_arrival);
                overtakers.add_event(instant.at, has_arrival);
            }
        }
        overtakers.delays.truncate(count as usize);
        overtakers.delays
    }

    /// Runs and judges the current path.
    fn finish_path(&mut self) {
        let (replays, inputs, faults) = (self.replays, self.inputs, self.faults.clone());
        let start = replays.start.clone().under(self.policy.clone());
        let mut path = Playthrough::new(&replays.plan, &faults);
        let (end, instant_count) = run_path(start, &mut path);
        let last_state = self.keeps_ends.then(|| {
            let mut fingerprint = Fingerprint::default();
            end.run.fingerprint(&mut fingerprint);
            fingerprint.value()
        });
        let mut outcome = outcome_of(end, inputs);
        let judgement = &mut outcome.judgement;
        let scenario = || path.script().scenario;
        self.causes
            .attribute(inputs, (judgement, outcome.events), scenario);
        let last_fault = faults.iter().map(Fault::hits_at).max();
        let recovered_at = last_fault.map(|at| at + replays.plan.restart_after + ALL_TIMEOUTS);
        // A crash closes the connection, and a leader that resigns responds. So a request that is still pending is owed a response.
        let can_cost = |request: &UnacknowledgedRequest| {
            !request.is_pending && !request.span.is_empty() && Some(request.at) <= recovered_at
        };
        let fault_free = &replays.fault_free;
        let without_faults =
            ScenarioInputs::new(&fault_free.scenario, &inputs.options, &inputs.files);
        let lost = LostRequests::excuse(judgement, can_cost, without_faults, &fault_free.judgement);
        // A signal interrupts the path and its reruns, which then mean nothing.
        if self.must_stop() {
            return;
        }
        let state = (&outcome.bootstrap, outcome.answers.clone());
        let end = PathEnd::of(judgement, state, &replays.expectations);
        let result = &mut self.result;
        result.states += instant_count.max(1);
        result.ends.extend(last_state);
        if judgement.passed() {
            result
                .unacknowledged
                .add_path(&lost.requests, &lost.unjudged);
            result.waiting_paths += u64::from(path.has_waited);
        }
        if end.violated.is_none() {
            path.forget_final_checks();
        }
        let describe = || {
            let deviations = faults.iter().map(Fault::timed_command).collect();
            (deviations, path.commands(), Some(path.script()))
        };
        let verdict = (&*judgement, judgement.result());
        result.add_path(verdict, (end, outcome.hash_with_files), describe);
        result.add_failure(judgement, || (outcome.hash, describe()));
    }
}
