use std::collections::BTreeSet;

use determinism::Time;
use engine::judge::{AcceptedBugs, AddedFaults, Policy};
use engine::playback::Options;
use engine::run::Run;
use records::NodeId;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Problem, Scenario, Spanned};

use super::bounds::{Bounds, Budget};
use super::deviation::look_ahead;
use super::goal::Goal;
use super::inputs::{Causes, Inputs};
use super::replay::Replays;
use super::result::SearchResult;
use super::start::{MAX_TASKS, Start, StartError, expectation, trailing_expectations_start};
use super::walk::{Reductions, State, Walk};
use crate::InputFiles;
use crate::timeouts::ALL_TIMEOUTS;
use crate::workload::{Director, Supervision};

/// The number of steps between two stored states. A long path has too many states to keep them all.
const STORED_STATE_INTERVAL: usize = 32;

/// An exhaustive search over deviations (injected faults). Each state of the fault-free path is an independent task, so tasks can run
/// in parallel.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ExhaustiveSearch {
    pub reductions: Reductions,
    /// Whether results include the fingerprints of their end states.
    pub keeps_ends: bool,
    /// Warnings about the scenario, such as commands that have no effect on the path without deviations.
    pub warnings: Vec<Problem>,
    /// The `expect` lines at the end of the scenario. They are checked at the end of every path.
    pub expectations: Vec<Spanned<Condition>>,
    /// The nodes that are down at the end of the scenario. The search starts them.
    pub started: Vec<NodeId>,
    inputs: Inputs,
    paths: Paths,
}

/// How the paths are produced. A line that is being executed cannot be copied, so paths through the lines of a scenario are replayed.
#[derive(Clone, Debug)]
enum Paths {
    Walked(Walks),
    Replayed(Box<Replays>),
}

/// The path without deviations from the end of a scenario.
#[derive(Clone, Debug)]
struct Walks {
    goal: Goal,
    /// Every [`STORED_STATE_INTERVAL`]th state.
    stored_states: Vec<State>,
    task_count: usize,
    causes: Causes,
}

impl ExhaustiveSearch {
    /// Runs the scenario, and prepares a search whose faults begin at `start`. Nodes that are down at its end are started. The search
    /// goes on past the `accepted` known bugs: see [`Policy::accepting`].
    pub fn beginning_at(
        start: Start,
        scenario: &Scenario,
        (options, accepted): (&Options, Option<AcceptedBugs>),
        files: &InputFiles,
        bounds: Bounds,
    ) -> Result<Self, StartError> {
        let inputs = Inputs {
            scenario: scenario.clone(),
            options: options.clone(),
            files: files.clone(),
            policy: Policy::of(scenario).accepting(accepted),
        };
        if let Start::Line(index) = start {
            let replays = Replays::from_line(&inputs, index, bounds)?;
            return Ok(ExhaustiveSearch {
                reductions: Reductions::On,
                keeps_ends: false,
                warnings: replays.warnings.clone(),
                expectations: replays.expectations.clone(),
                started: replays.started.clone(),
                inputs,
                paths: Paths::Replayed(Box::new(replays)),
            });
        }
        Self::from_end_of(inputs, bounds)
    }

    fn from_end_of(mut inputs: Inputs, bounds: Bounds) -> Result<Self, StartError> {
        let expectations = split_trailing_expectations(&mut inputs.scenario);
        let mut causes = Causes::default();
        let mut sim = inputs.sim()?;
        let warnings = sim.hand_over(&inputs.scenario, |judgement, events| {
            if inputs.accepts_bugs() {
                causes.attribute(&inputs, (judgement, events), || inputs.scenario.clone());
            }
        });
        let mut warnings = warnings.map_err(StartError::Scenario)?;
        let run = &sim.run;
        // These lines are checked at the end of each path, but `follower` must mean one node where they are written.
        for line in &expectations {
            if let Some(moved) = run.moved_role(&line.value.selectors(), &line.span, usize::MAX) {
                moved.into_note().map_err(StartError::Scenario)?;
            }
        }
        let start_time = run.now();
        let release = |machine: &world::Machine| match machine.starts() {
            0 => (machine.id(), run.spec().process_release(None)),
            _ => (machine.id(), machine.rules().release),
        };
        let releases = run.world().machines().map(release).collect();
        let mut director = Director::new(run, releases, Supervision::RestartKilled, Vec::new());
        sim.advance_with(&mut director, start_time, |_| false);
        director.restart_delay = bounds.restart_after;
        let mut goal = Goal::of(&sim.run);
        if inputs.accepts_bugs() {
            goal.allow_exits();
        }
        if !goal.is_reachable(&sim.run) {
            return Err(StartError::NoMajority);
        }
        let started = start_stopped_nodes(&sim.run, &mut director);
        let state = State {
            last_active_nodes: sim.run.world().machines().map(world::Machine::id).collect(),
            sim,
            director,
            budget: Budget::new(bounds, 0),
            deviations: Vec::new(),
            last_deviation: start_time,
            window_end: start_time + bounds.window,
            recorded_until: start_time,
            accepts_bugs: inputs.accepts_bugs(),
            judged_count: 0,
            is_violated: false,
        };
        if bounds.window == Time::ZERO && state.has_settled(&goal) {
            return Err(StartError::Settled);
        }
        let mut walks = Walks {
            goal,
            stored_states: Vec::new(),
            task_count: 0,
            causes: causes.into_fault_free(),
        };
        let end = walks.follow(state)?;
        warnings.extend(walks.check_effects(&inputs, end, &expectations)?);
        warnings.extend(finished_request_warning(&inputs.scenario));
        Ok(ExhaustiveSearch {
            reductions: Reductions::On,
            keeps_ends: false,
            warnings,
            expectations,
            started,
            inputs,
            paths: Paths::Walked(walks),
        })
    }

    /// Whether the scenario leaves nodes cut off or paused. Paths do not wait for those that cannot reach the leader.
    pub fn is_partitioned(&self) -> bool {
        match &self.paths {
            Paths::Walked(walks) => !walks.goal.impaired.is_empty(),
            Paths::Replayed(replays) => replays.is_partitioned,
        }
    }

    /// The environment of every path. Its times are those that the scenario's seed draws, and the search does not vary them.
    pub fn environment(&self) -> world::Environment {
        match &self.paths {
            Paths::Walked(walks) => walks.stored_states[0].sim.run.world().environment(),
            Paths::Replayed(replays) => replays.start.run.world().environment(),
        }
    }

    /// The liveness property, if any, that the scenario leaves unmet by an exit or the loss of the majority. No path is checked for it.
    pub fn unmet_liveness_property(&self) -> Option<&'static str> {
        match &self.paths {
            Paths::Walked(_) => None,
            Paths::Replayed(replays) => replays.plan.recovery.unmet_property(),
        }
    }

    /// False if the search begins at a line, and the scenario fails even without a fault. Every path would fail for the same reason.
    pub fn has_paths_with_faults(&self) -> bool {
        !matches!(&self.paths, Paths::Replayed(replays) if replays.fails_without_faults())
    }

    /// The number of tasks.
    pub fn tasks(&self) -> usize {
        match &self.paths {
            Paths::Walked(walks) => walks.task_count,
            Paths::Replayed(replays) => replays.task_count(),
        }
    }

    /// Searches the paths that have exactly `depth` deviations, and branch off at the state of `task`. Searching the depths in
    /// ascending order finds a counterexample with the fewest deviations.
    pub fn search(&self, depth: u32, task: usize, should_stop: &dyn Fn() -> bool) -> SearchResult {
        if depth == 0 && task + 1 < self.tasks() {
            return SearchResult {
                states: 1,
                ..SearchResult::default()
            };
        }
        let walks = match &self.paths {
            Paths::Walked(walks) => walks,
            Paths::Replayed(replays) => {
                let settings = (self.reductions, self.keeps_ends);
                return replays.search(&self.inputs, (depth, task), settings, should_stop);
            }
        };
        let mut walk = Walk {
            reductions: self.reductions,
            keeps_ends: self.keeps_ends,
            expectations: &self.expectations,
            goal: &walks.goal,
            inputs: &self.inputs,
            causes: walks.causes.clone(),
            should_stop,
            visited: BTreeSet::new(),
            result: SearchResult::default(),
        };
        let mut state = walks.stored_states[task / STORED_STATE_INTERVAL].clone();
        (0..task % STORED_STATE_INTERVAL).for_each(|_| step(&mut state));
        state.budget.total = depth;
        if depth == 0 {
            walk.finish(state);
        } else if task + 1 < walks.task_count {
            walk.branch(&state, &[]);
        }
        walk.result
    }
}

impl Walks {
    /// Follows the path without deviations, and returns its last state.
    fn follow(&mut self, mut state: State) -> Result<State, StartError> {
        for task in 0..MAX_TASKS {
            if task.is_multiple_of(STORED_STATE_INTERVAL) {
                self.stored_states.push(state.clone());
            }
            if state.is_end(&self.goal) {
                self.task_count = task + 1;
                return Ok(state);
            }
            step(&mut state);
        }
        Err(StartError::TooLong)
    }

    /// Checks that every scenario command took effect on the fault-free path, which ends in `state`. Returns the warnings.
    fn check_effects(
        &mut self,
        inputs: &Inputs,
        mut state: State,
        expectations: &[Spanned<Condition>],
    ) -> Result<Vec<Problem>, StartError> {
        let end = state.now() + ALL_TIMEOUTS;
        state.advance(end, |_| false);
        state.record_time_until(end);
        let mut unfired_faults = state.sim.run.unfired_faults();
        state.sim.close(expectations);
        let mut judgement = state.sim.judge_with(AddedFaults::None);
        if inputs.accepts_bugs() {
            state.attribute(inputs, &mut self.causes, &mut judgement);
            self.causes = std::mem::take(&mut self.causes).into_fault_free();
        }
        unfired_faults.retain(|_| !judgement.policy.requires_effects);
        // After a violation, ignore failed commands: the violation probably caused them, and is reported instead.
        match (
            judgement.failed_commands().next(),
            judgement.first_failure(),
        ) {
            (Some(problem), None) => Err(StartError::Scenario(problem.clone())),
            _ => Ok(unfired_faults),
        }
    }
}

fn start_stopped_nodes(run: &Run, director: &mut Director) -> Vec<NodeId> {
    let stopped = run
        .world()
        .machines()
        .filter(|machine| machine.process().is_none());
    let stopped: Vec<NodeId> = stopped.map(world::Machine::id).collect();
    // Delay the start, so that the search can schedule a crash during startup.
    let at = run.now() + Time::from_millis(1);
    for id in &stopped {
        director.start_at(at, *id);
    }
    stopped
}

fn step(state: &mut State) {
    let active_nodes = look_ahead(state, &[]).active_nodes;
    state.step(active_nodes);
}

/// Splits the `expect` lines off the end of a scenario. Commands that only print may appear between them.
fn split_trailing_expectations(scenario: &mut Scenario) -> Vec<Spanned<Condition>> {
    let start = trailing_expectations_start(&scenario.lines);
    let last = scenario.lines.split_off(start);
    scenario::document::statements(&last)
        .filter_map(expectation)
        .collect()
}

/// Warns if the last command is an `admin`, which waits for its response, so that the search cannot disturb the request.
fn finished_request_warning(scenario: &Scenario) -> Option<Problem> {
    let last = &scenario.statements().last()?.command;
    let message = "this request has finished before the faults begin; with --from-line, they hit it in flight";
    matches!(last.value, Command::Timing(Timing::Admin(_)))
        .then(|| Problem::new(last.span.clone(), message))
}
