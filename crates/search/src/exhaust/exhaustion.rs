use std::collections::BTreeSet;

use determinism::Time;
use engine::PendingChecks;
use engine::judge::AddedFaults;
use engine::playback::Options;
use records::NodeId;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Problem, Scenario, ScenarioLine, Spanned};

use super::bounds::{Bounds, Budget};
use super::deviation::look_ahead;
use super::goal::Goal;
use super::walk::{Reductions, SearchResult, State, Walk};
use crate::InputFiles;
use crate::shrink::file_loader;
use crate::timeouts::ALL_TIMEOUTS;
use workload::{Cluster, Supervision};

/// Why a search cannot begin at the end of a scenario.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// The scenario cannot run, fails, or leaves a pending command that the search would not execute.
    #[error("{}", .0.message)]
    Scenario(Problem),
    #[error("the cluster has settled at the end of the scenario, so there is nothing to search")]
    Settled,
    #[error("without any fault, the cluster neither settles nor fails within {MAX_TASKS} steps")]
    TooLong,
    #[error(
        "the scenario leaves no majority of the voters connected, so no path can end with a leader"
    )]
    NoMajority,
}

/// The number of steps between two stored states. A long path has too many states to keep them all.
const STORED_STATE_INTERVAL: usize = 32;
/// The maximum number of states on the path without deviations. Each of them branches, so a larger search would never finish.
const MAX_TASKS: usize = 20_000;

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
    goal: Goal,
    /// Every [`STORED_STATE_INTERVAL`]th state of the path without deviations.
    stored_states: Vec<State>,
    task_count: usize,
    window_end: Time,
}

impl ExhaustiveSearch {
    /// Runs the scenario, and prepares a search from its final state. Nodes that are down at that point are started.
    pub fn of(
        scenario: &Scenario,
        options: &Options,
        files: &InputFiles,
        bounds: Bounds,
    ) -> Result<Self, StartError> {
        let (before, expectations) = split_trailing_expectations(scenario);
        let mut search = Self::from_end_of(&before, options, expectations, files, bounds)?;
        search.warnings.extend(finished_request_warning(&before));
        if !scenario.is_version_2_or_later() && !search.expectations.is_empty() {
            search.drop_preconditions();
        }
        Ok(search)
    }

    /// In version 1 scenarios, an expectation that holds before the search but not after the fault-free path is a
    /// precondition. Removes the expectations up to the last precondition, with a warning for each.
    fn drop_preconditions(&mut self) {
        let fault_free = self.search(0, self.task_count - 1, &|| false).outcomes;
        let unmet = fault_free.keys().flat_map(|end| end.unmet.iter().copied());
        let start = &self.stored_states[0].cluster.run;
        let true_at_start = self
            .expectations
            .iter()
            .take_while(|expectation| start.holds(&expectation.value))
            .count();
        let Some(last) = unmet.filter(|index| *index < true_at_start).max() else {
            return;
        };
        let message = "this is checked only before the search; in version 2, it is checked at the end of every path";
        self.warnings.extend(
            self.expectations
                .drain(..=last)
                .map(|expectation| Problem::new(expectation.span, message)),
        );
    }

    fn from_end_of(
        scenario: &Scenario,
        options: &Options,
        expectations: Vec<Spanned<Condition>>,
        files: &InputFiles,
        bounds: Bounds,
    ) -> Result<Self, StartError> {
        let (run, mut pending_checks, warnings) =
            PendingChecks::run_scenario(scenario, options, &mut file_loader(files))
                .map_err(StartError::Scenario)?;
        let start_time = run.now();
        let release = |machine: &world::Machine| {
            if machine.starts() > 0 {
                machine.rules().release
            } else {
                run.spec().process_release(None)
            }
        };
        let releases = run
            .world()
            .machines()
            .map(|machine| (machine.id(), release(machine)))
            .collect();
        let mut cluster = Cluster::from_run(run, Vec::new(), releases, Supervision::RESTART_KILLED);
        cluster.advance(start_time, |run| {
            pending_checks.check_never(run);
            false
        });
        cluster.director.set_restart_delay(bounds.restart_after);
        let goal = Goal::of(&cluster.run);
        if !goal.is_reachable(&cluster.run) {
            return Err(StartError::NoMajority);
        }
        let started = start_stopped_nodes(&mut cluster);
        let budget = Budget {
            counts: bounds.counts(),
            total: 0,
        };
        let window_end = start_time + bounds.window;
        let last_active_nodes = cluster.ids();
        let mut state = State {
            cluster,
            pending_checks,
            budget,
            last_active_nodes,
            deviations: Vec::new(),
            last_deviation: start_time,
            recorded_until: start_time,
        };
        let mut search = ExhaustiveSearch {
            reductions: Reductions::On,
            keeps_ends: false,
            warnings,
            expectations,
            started,
            goal,
            stored_states: Vec::new(),
            task_count: 0,
            window_end,
        };
        let walk = search.walk(&[], &|| false);
        if bounds.window == Time::ZERO && walk.has_settled(&state) {
            return Err(StartError::Settled);
        }
        for task in 0..MAX_TASKS {
            if task.is_multiple_of(STORED_STATE_INTERVAL) {
                search.stored_states.push(state.clone());
            }
            if walk.is_end(&state) {
                search.task_count = task + 1;
                search.check_effects(state)?;
                return Ok(search);
            }
            step(&mut state);
        }
        Err(StartError::TooLong)
    }

    /// Checks that every scenario command took effect on the fault-free path, which ends in `state`.
    fn check_effects(&mut self, mut state: State) -> Result<(), StartError> {
        state.advance(state.cluster.run.now() + ALL_TIMEOUTS, |_| false);
        let unfired_faults = state.cluster.run.unfired_faults();
        state
            .pending_checks
            .close(&mut state.cluster.run, &self.expectations);
        let judgement = state
            .pending_checks
            .judge(&state.cluster.run, AddedFaults::None);
        if !judgement.policy.requires_effects {
            self.warnings.extend(unfired_faults);
        }
        // After a violation, ignore failed commands: the violation probably caused them, and is reported instead.
        let ineffective = judgement
            .failed_commands()
            .next()
            .filter(|_| judgement.first_failure().is_none());
        ineffective.map_or(Ok(()), |problem| Err(StartError::Scenario(problem.clone())))
    }

    fn walk<'a>(
        &self,
        expectations: &'a [Spanned<Condition>],
        should_stop: &'a dyn Fn() -> bool,
    ) -> Walk<'a> {
        Walk {
            reductions: self.reductions,
            keeps_ends: self.keeps_ends,
            window_end: self.window_end,
            goal: self.goal.clone(),
            expectations,
            should_stop,
            visited: BTreeSet::new(),
            result: SearchResult::default(),
        }
    }

    /// Whether the scenario leaves nodes cut off or paused. Paths do not wait for those that cannot reach the leader.
    pub fn is_partitioned(&self) -> bool {
        !self.goal.impaired.is_empty()
    }

    /// The number of tasks.
    pub fn tasks(&self) -> usize {
        self.task_count
    }

    /// Searches the paths that have exactly `depth` deviations, and branch off at the state of `task`. Searching the depths in
    /// ascending order finds a counterexample with the fewest deviations.
    pub fn search(&self, depth: u32, task: usize, should_stop: &dyn Fn() -> bool) -> SearchResult {
        let mut walk = self.walk(&self.expectations, should_stop);
        if depth == 0 && task + 1 < self.task_count {
            return SearchResult {
                states: 1,
                ..SearchResult::default()
            };
        }
        let mut state = self.stored_states[task / STORED_STATE_INTERVAL].clone();
        (0..task % STORED_STATE_INTERVAL).for_each(|_| step(&mut state));
        state.budget.total = depth;
        if depth == 0 {
            walk.finish(state);
        } else if task + 1 < self.task_count {
            walk.branch(&state, &[]);
        }
        walk.result
    }
}

fn start_stopped_nodes(cluster: &mut Cluster) -> Vec<NodeId> {
    let mut stopped = cluster.ids();
    stopped.retain(|id| !cluster.run.is_up(*id));
    // Delay the start, so that the search can schedule a crash during startup.
    let at = cluster.run.now() + Time::from_millis(1);
    for id in &stopped {
        cluster.director.start_at(at, *id);
    }
    stopped
}

fn step(state: &mut State) {
    let active_nodes = look_ahead(&state.cluster, &[], state.budget).active_nodes;
    Walk::step(state, active_nodes);
}

/// Splits the `expect` lines off the end of a scenario. Commands that only print may appear between them.
fn split_trailing_expectations(scenario: &Scenario) -> (Scenario, Vec<Spanned<Condition>>) {
    let is_trailing = |line: &&ScenarioLine| match line {
        ScenarioLine::Statement(statement) => matches!(
            statement.command.value,
            Command::Judging(Assertion::Expect(_, None)) | Command::Looking(_)
        ),
        _ => true,
    };
    let mut lines = scenario.lines.clone();
    let last = lines.split_off(lines.len() - lines.iter().rev().take_while(is_trailing).count());
    let commands = scenario::document::statements(&last).map(|statement| &statement.command);
    let expectations = commands.filter_map(|Spanned { value, span }| match value.as_assertion() {
        Some(Assertion::Expect(condition, _)) => {
            Some(Spanned::new(condition.clone(), span.clone()))
        }
        _ => None,
    });
    (Scenario { lines }, expectations.collect())
}

/// Warns if the last command is an `admin`, which waits for its response, so that the search cannot disturb the request.
fn finished_request_warning(scenario: &Scenario) -> Option<Problem> {
    let last = &scenario::document::statements(&scenario.lines)
        .last()?
        .command;
    let message =
        "this request has finished before the faults begin; without `admin`, they hit it in flight";
    matches!(last.value, Command::Timing(Timing::Admin(_)))
        .then(|| Problem::new(last.span.clone(), message))
}
