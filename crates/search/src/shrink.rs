//! Delta debugging of a scenario: removes everything that its failure does not need.

use std::collections::BTreeMap;
use std::sync::Mutex;

use determinism::Time;
use engine::ViolationFilter;
use engine::playback::{InputFiles, Options, Sim, StopRule, run_until};
use engine::run::Files;
use invariants::Violation;
use invariants::known_failures::KnownFailure;
use scenario::{Problem, Scenario};

use super::failure::Failure;
use super::removable::{Removable, majority_keeps_its_disks};
use super::script::{Script, command_count};

/// The default budget of a search, in simulated events. Using it up takes a few seconds on one core.
pub const DEFAULT_EVENT_BUDGET: u64 = 15_000_000;
/// The number of seeds with which a simpler scenario is tried. Its schedule differs from the original, and failures are rare.
const MAX_SEEDS: usize = 100;
/// The number of seeds that are tried when reducing randomness. It is low because shrinking works without that step.
const MAX_SEEDS_TO_DERANDOMIZE: usize = 15;
/// The number of seeds with which a simpler environment is tried. A failure that needs `lan` must leave most of the budget.
const MAX_SEEDS_PER_ENVIRONMENT: usize = 4;
/// Times are rounded to the first of these steps that preserves the failure.
const ROUNDING_STEPS: [Time; 5] = [
    Time::from_secs(1),
    Time::from_millis(500),
    Time::from_millis(100),
    Time::from_millis(10),
    Time::from_millis(1),
];
/// How much longer a candidate may run than the last failing run.
const EXTRA_TIME: Time = Time::from_secs(2);

/// Takes a candidate count and a test, and returns the lowest index that reproduces the failure. It may test several in parallel. To
/// stop a search, it aborts the tests and returns `None` from then on.
pub type FindFirst<'a> =
    dyn Fn(usize, &(dyn Fn(usize) -> bool + Sync)) -> Option<usize> + Sync + 'a;

/// Tries one candidate after the other.
pub fn find_sequentially(count: usize, fails: &(dyn Fn(usize) -> bool + Sync)) -> Option<usize> {
    (0..count).find(|at| fails(*at))
}

/// Whether `find_first` has stopped the search.
pub(super) fn is_stopped(find_first: &FindFirst<'_>) -> bool {
    find_first(1, &|_| true).is_none()
}

/// The first of `count` candidates for which `test` gives a result, with that result. Every run of a search goes through
/// `find_first`, because only that can abort it.
pub(super) fn find_first_result<T: Send>(
    find_first: &FindFirst<'_>,
    count: usize,
    test: impl Fn(usize) -> Option<T> + Sync,
) -> Option<(usize, T)> {
    let results = Mutex::new(BTreeMap::new());
    let store = |index| {
        let result = test(index)?;
        results.lock().ok()?.insert(index, result);
        Some(())
    };
    let index = find_first(count, &|index| store(index).is_some())?;
    results.into_inner().ok()?.remove_entry(&index)
}

/// The shortest scenario found that reproduces the failure. It is never longer than the input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShrunkScenario {
    pub scenario: Scenario,
    /// The violation that the scenario reproduces.
    pub violation: Violation,
    /// The number of commands before shrinking, without those that only print or check.
    pub commands_before: usize,
    pub commands: usize,
    /// The number of candidates that were run.
    pub runs: u64,
    /// Whether `scenario` is the original, because the search found nothing shorter.
    pub is_given: bool,
    /// Whether the event budget has left candidates untried.
    pub is_cut_short: bool,
}

/// Shrinks a scenario, and preserves its first violation that matches `filter`. Returns `None` if there is none.
///
/// `event_budget` limits the simulated events of all runs together. When it is used up, the best scenario so far is returned.
///
/// # Errors
///
/// If the scenario is invalid.
pub fn shrink_until(
    scenario: &Scenario,
    filter: ViolationFilter,
    files: &InputFiles,
    find_first: &FindFirst<'_>,
    event_budget: u64,
) -> Result<Option<ShrunkScenario>, Problem> {
    let script = Script::of(scenario);
    let trial = run(&script.scenario(), (filter, u64::MAX), files)?;
    let Some(failing_run) = FailingRun::of(&trial, filter) else {
        return Ok(None);
    };
    // Measure the input scenario instead of the script, which is longer because its `repeat` blocks are unrolled.
    let commands_before = command_count(scenario);
    let size_before = (commands_before, script.last_command_time());
    let mut shrunk = ShrunkScenario {
        scenario: scenario.clone(),
        violation: failing_run.violation.clone(),
        commands_before,
        commands: commands_before,
        runs: 1,
        is_given: true,
        is_cut_short: false,
    };
    let failure = Failure::of(&failing_run.violation);
    let mut search = Search {
        removable: Removable::after(&failure, &script, &trial.run),
        requires_intact_majority: majority_keeps_its_disks(&script),
        failure,
        filter,
        script,
        failing_run,
        files,
        find_first,
        event_budget,
        runs: 1,
        is_cut_short: false,
    };
    search.minimize();
    let script = search.script;
    shrunk.runs = search.runs;
    shrunk.is_cut_short = search.is_cut_short;
    if (script.len(), script.last_command_time()) < size_before {
        (shrunk.scenario, shrunk.commands) = (script.scenario(), script.len());
        (shrunk.violation, shrunk.is_given) = (search.failing_run.violation, false);
    }
    Ok(Some(shrunk))
}

#[derive(Debug)]
struct FailingRun {
    violation: Violation,
    /// The finding whose mechanism the violation has.
    finding: Option<&'static KnownFailure>,
    events: u64,
    hash: u64,
    /// Whether every command before the violation succeeded.
    commands_succeeded: bool,
    /// Whether real Kafka jars ran. Shrinking must not remove the line that selects them.
    has_real_node: bool,
    start_times: Vec<Time>,
}

impl FailingRun {
    fn of(trial: &Sim, filter: ViolationFilter) -> Option<Self> {
        let judgement = trial.judge_played();
        let mut violations = judgement
            .violations_and_repeats()
            .map(|entry| &entry.violation);
        let violation = violations.find(|violation| filter.matches(violation))?;
        let (symptom, exit) = (violation.breach.symptom(), violation.breach.exit_reason());
        let held = judgement
            .check_summary()
            .preconditions_at(violation.at, exit);
        Some(FailingRun {
            violation: violation.clone(),
            finding: KnownFailure::observed(symptom, exit, &held),
            events: trial.run.world().events(),
            hash: trial.run.world().hash(),
            commands_succeeded: trial.failures().is_empty(),
            has_real_node: trial.run.has_real_node(),
            // The first statement is the `version` line, which is not part of the script.
            start_times: trial.began().iter().skip(1).copied().collect(),
        })
    }
}

/// Runs a scenario until its first violation that matches `filter`. It is an error to need more than `max_events`.
pub(super) fn run(
    scenario: &Scenario,
    (filter, max_events): (ViolationFilter, u64),
    files: &InputFiles,
) -> Result<Sim, Problem> {
    let stop = StopRule::Violation(filter, max_events);
    trial(scenario, &Options::default(), files, stop)
}

/// [`run_until`] on the files that the first run has read.
pub(crate) fn trial(
    scenario: &Scenario,
    options: &Options,
    files: &InputFiles,
    stop: StopRule,
) -> Result<Sim, Problem> {
    run_until(scenario, options, stop, &mut file_loader(files))
}

/// Serves the `load` commands of a rerun from the files that the first run has read.
pub fn file_loader(files: &InputFiles) -> impl FnMut(&str) -> Result<Files, String> + '_ {
    |path| {
        let files = files.get(path).cloned();
        files.ok_or_else(|| "no files were read from this path".to_owned())
    }
}

struct Search<'a> {
    failure: Failure,
    filter: ViolationFilter,
    removable: Removable,
    requires_intact_majority: bool,
    /// The smallest script so far. `failing_run` describes its failure.
    script: Script,
    failing_run: FailingRun,
    files: &'a InputFiles,
    find_first: &'a FindFirst<'a>,
    event_budget: u64,
    runs: u64,
    /// Whether the budget has left candidates untried.
    is_cut_short: bool,
}

impl Search<'_> {
    fn minimize(&mut self) {
        if self.removable != Removable::Anything {
            self.remove_ranges();
            return self.remove_commands_without_effect();
        }
        // Even a search that is out of time takes this step, because reporting the rest of a long run costs more.
        let find_first = std::mem::replace(&mut self.find_first, &find_sequentially);
        self.end_at_failure();
        self.find_first = find_first;
        self.reduce_randomness();
        self.remove_ranges();
        while self.simplify() {
            self.end_at_failure();
            self.remove_ranges();
        }
        self.round_times();
        self.remove_ranges();
        self.try_candidates(1, &|script, _| Some(script.abbreviated()));
    }

    /// Accepts the first of `count` candidates that reproduces the failure, and returns its index.
    fn try_candidates(
        &mut self,
        count: usize,
        candidate: &(dyn Fn(&Script, usize) -> Option<Script> + Sync),
    ) -> Option<usize> {
        if is_stopped(self.find_first) {
            return None;
        }
        // A passing run continues to its end, which takes about twice as many events.
        let cost = 2 * self.failing_run.events + 100;
        let max_runs = usize::try_from(self.event_budget / cost).unwrap_or(usize::MAX);
        self.is_cut_short |= count > max_runs;
        let count = count.min(max_runs);
        let (search, max_events) = (&*self, self.failing_run.events * 4 + 10_000);
        let accepted = find_first_result(self.find_first, count, |at| {
            let script = candidate(&search.script, at).filter(|script| *script != search.script)?;
            Some((search.reproduce(&script, max_events)?, script))
        });
        let runs = accepted.as_ref().map_or(count, |(at, _)| at + 1) as u64;
        self.runs += runs;
        self.event_budget = self.event_budget.saturating_sub(runs * cost);
        let (at, result) = accepted?;
        (self.failing_run, self.script) = result;
        Some(at)
    }

    fn reproduce(&self, script: &Script, max_events: u64) -> Option<FailingRun> {
        if self.requires_intact_majority && !majority_keeps_its_disks(script) {
            return None;
        }
        let trial = run(&script.scenario(), (self.filter, max_events), self.files).ok()?;
        let failing_run = FailingRun::of(&trial, self.filter)?;
        let is_same = Failure::of(&failing_run.violation) == self.failure
            && failing_run.finding == self.failing_run.finding
            && failing_run.has_real_node == self.failing_run.has_real_node;
        (is_same && (failing_run.commands_succeeded || !self.failing_run.commands_succeeded))
            .then_some(failing_run)
    }

    /// Tries to remove halves, quarters and so on, down to single commands.
    fn remove_ranges(&mut self) {
        let removable = self.removable;
        let mut size = self.script.len().next_power_of_two() / 2;
        while size > 0 {
            let mut end = self.script.len();
            while end > 0 {
                let chunk = |at: usize| {
                    let end = end - at * size;
                    end.saturating_sub(size)..end
                };
                let without = |script: &Script, at| {
                    Some(script.without(chunk(at), |command| removable.allows(command)))
                };
                match self.try_candidates(end.div_ceil(size), &without) {
                    Some(at) => end = chunk(at).start,
                    None => break,
                }
            }
            size /= 2;
        }
    }

    fn remove_commands_without_effect(&mut self) {
        for at in (0..self.script.len()).rev() {
            if is_stopped(self.find_first) {
                return;
            }
            let max_events = self.failing_run.events;
            let Some(event_budget) = self.event_budget.checked_sub(max_events) else {
                self.is_cut_short = true;
                return;
            };
            self.event_budget = event_budget;
            let shorter = self.script.without(at..at + 1, |_| true);
            self.runs += 1;
            let has_same_events = |_| {
                let failing_run = self.reproduce(&shorter, max_events);
                failing_run.is_some_and(|run| run.hash == self.failing_run.hash)
            };
            if (self.find_first)(1, &has_same_events).is_some() {
                self.script = shorter;
            }
        }
    }

    /// Tries to end the scenario at the first whole second after its failure.
    fn end_at_failure(&mut self) {
        let end = next_whole_second(self.failing_run.violation.at);
        let timed = self.script.with_fixed_times(&self.failing_run.start_times);
        self.try_candidates(1, &|_, _| timed.with_one_run(end));
    }

    /// Looks for a failing variant with less randomness. Removing a command then disturbs the rest of the run less.
    fn reduce_randomness(&mut self) {
        for simpler in self.script.in_simpler_environments() {
            if self.try_with_seeds(&[simpler], MAX_SEEDS_PER_ENVIRONMENT) {
                break;
            }
        }
        let script = &self.script;
        let started = script.with_simultaneous_start();
        let variants = [
            started.without_jitter().rounded_to(ROUNDING_STEPS[0]),
            script.without_jitter().rounded_to(ROUNDING_STEPS[0]),
            started.rounded_to(ROUNDING_STEPS[0]),
            script.without_jitter(),
        ];
        self.try_with_seeds(&variants, MAX_SEEDS_TO_DERANDOMIZE);
    }

    /// Looks for a simpler script that fails with at least one of the tried seeds. Returns whether it found one.
    fn simplify(&mut self) -> bool {
        if is_stopped(self.find_first) {
            return false;
        }
        let removable = self.removable;
        let simpler = self.script.candidates(|command| removable.allows(command));
        self.try_with_seeds(&simpler, MAX_SEEDS)
    }

    fn round_times(&mut self) {
        for step in ROUNDING_STEPS {
            let rounded = self.script.rounded_to(step);
            if rounded == self.script || self.try_with_seeds(&[rounded], MAX_SEEDS) {
                return;
            }
        }
    }

    /// Accepts the first of these scripts that fails with any of the seeds.
    fn try_with_seeds(&mut self, scripts: &[Script], seed_count: usize) -> bool {
        // After the last command, allow as much time as the failure has needed so far, plus a margin.
        let failed_at = self.failing_run.violation.at;
        let tail_time = failed_at.since(self.script.last_command_time()) + EXTRA_TIME;
        let candidate = |_: &Script, at: usize| {
            let script = &scripts[at % scripts.len()];
            let longer =
                script.with_one_run(next_whole_second(script.last_command_time() + tail_time));
            let seed = (at / scripts.len()) as u64 + 1;
            Some(longer.as_ref().unwrap_or(script).with_seed(seed))
        };
        let accepted = self.try_candidates(scripts.len() * seed_count, &candidate);
        if accepted.is_some() {
            self.end_at_failure();
        }
        accepted.is_some()
    }
}

fn next_whole_second(at: Time) -> Time {
    Time::from_secs(at.as_micros() / 1_000_000 + 1)
}
