//! Chooses the seeds or crash points of a rehearsal, runs its plans with them, and gives the verdicts.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use engine::describe::counted;
use records::NodeId;
use world::{TraceEvent, TraceOptions};

use crate::outcome::Rehearsal;
use crate::plan::{CrashPoint, Plan, RollbackCheck};
use crate::plan_runner::PlanRunner;
use crate::recovery::{Runner, Sequential};
use crate::run::{first_leader, rehearse_against};
use crate::run_results::{RunGroup, RunKey, RunResults};
use crate::verdict::{Causes, Inputs, Problem, ProblemKind, Requirement, Verdict};

/// The number of seeds, unless the user asks for another.
pub const DEFAULT_SEEDS: u64 = 32;
pub const MAX_SEEDS: u64 = 10_000;

/// The number of extra seeds to search for runs in which the requested node wins the first election.
const EXTRA_ELECTION_SEEDS: u64 = 64;

/// The default number of seeds is reduced so that a plan's runs write at most about this many records in total.
const MAX_RECORDS: u64 = 600_000;

/// Which runs a rehearsal has, and what they must show.
#[derive(Clone, Debug, Default)]
pub struct RunSettings {
    /// The number of seeds, from that of the plan on. `None` stands for [`DEFAULT_SEEDS`], or fewer if the runs are large.
    pub seeds: Option<u64>,
    /// Use only the seeds in which this node wins the first election, if there are any.
    pub leader: Option<NodeId>,
    /// Run the first plan with its own seed, and once more for each crash point.
    pub crash_each: bool,
    pub requirements: Vec<Requirement>,
}

/// Executes runs. The default methods use the calling thread; a program can add threads, a progress bar and Ctrl-C.
pub trait Workers: Sync {
    /// How many runs can be executed at once.
    fn count(&self) -> usize {
        1
    }

    /// Applies `run` to each key, and returns the results in order, without those that were interrupted.
    fn map<K: Copy + Send, T: Send>(
        &self,
        keys: &[K],
        run: impl Fn(K) -> T + Send + Sync,
    ) -> Vec<T> {
        keys.iter().copied().map(run).collect()
    }

    /// Does `work` on the calling thread, where the caller's logging applies. `None` if it was interrupted.
    fn run_here<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        Some(work())
    }

    /// Announces further runs.
    fn expect_runs(&self, _count: u64) {}

    fn run_ended(&self) {}

    fn is_interrupted(&self) -> bool {
        false
    }
}

impl Workers for Sequential {}

impl<W: Workers> Runner for W {
    fn run(&self, count: u64, run: &(dyn Fn(u64) -> Rehearsal + Sync)) -> Option<RunResults> {
        self.expect_runs(count);
        let seeds = Vec::from_iter(0..count);
        let runs = seeds
            .chunks(self.count())
            .flat_map(|chunk| self.map(chunk, run));
        let results = RunResults::of(runs.inspect(|_| self.run_ended()));
        (!self.is_interrupted()).then_some(results)
    }
}

/// The runs of all plans of a rehearsal.
#[derive(Clone, Debug)]
pub struct Runs {
    /// The run with the first seed. It is the only one that tests rollbacks.
    pub first: Rehearsal,
    /// The results of each plan that started before an interruption.
    pub per_plan: Vec<RunResults>,
    /// The number of seeds, if it is lower than the default.
    pub reduced_seed_count: Option<u64>,
    is_interrupted: bool,
    requirements: Vec<Requirement>,
}

impl Runs {
    /// Runs the plans of `inputs`, and again without an assumption that may decide the answer. Returns `None` if the first run is
    /// interrupted.
    pub fn of(inputs: &Inputs, settings: &RunSettings, workers: &impl Workers) -> Option<Self> {
        let mut runs = Self::execute(inputs, settings, workers)?;
        if inputs.has_testable_assumption() {
            runs.test_assumptions(inputs, settings, workers);
            runs.is_interrupted = workers.is_interrupted();
        }
        Some(runs)
    }

    fn test_assumptions(
        &mut self,
        inputs: &Inputs,
        settings: &RunSettings,
        workers: &impl Workers,
    ) {
        let fails = self.fails(inputs, workers);
        let works_without_aliases = fails == Some(false)
            && inputs
                .without_aliases()
                .is_some_and(|other| Self::would_fail(other, settings, workers) == Some(false));
        // Catching up only removes differences, so the other state cannot change a success of stopped nodes, or a failure of running ones.
        let other = (fails != Some(inputs.is_live)).then(|| inputs.with_other_state());
        let question = other.flatten().and_then(|(assumption, other)| {
            let is_settled = fails.is_some() && Self::would_fail(other, settings, workers) == fails;
            (!is_settled).then_some(assumption)
        });
        for results in &mut self.per_plan {
            results.works_without_aliases = works_without_aliases;
            results.deciding_state.clone_from(&question);
        }
    }

    /// Whether a plan fails, whatever is required of it. `None` if an interruption has left that open.
    fn fails(&self, inputs: &Inputs, workers: &impl Workers) -> Option<bool> {
        let mut plans = inputs.plans().iter().zip(&self.per_plan);
        let is_failure = |(plan, results)| {
            let problems = Verdict::of(inputs, plan, results).problems;
            problems.iter().any(Problem::is_failure)
        };
        let fails = workers.run_here(|| plans.any(is_failure))?;
        (fails || !self.is_interrupted).then_some(fails)
    }

    fn would_fail(
        mut inputs: Inputs,
        settings: &RunSettings,
        workers: &impl Workers,
    ) -> Option<bool> {
        if settings.leader.is_some() {
            inputs.repeat_election();
        }
        let fails = |settings| Self::execute(&inputs, settings, workers)?.fails(&inputs, workers);
        let one_seed = RunSettings {
            seeds: Some(1),
            crash_each: false,
            ..settings.clone()
        };
        // A single run shows most failures.
        Some(fails(&one_seed)? || fails(settings)?)
    }

    /// Records that no run depends on these injected bugs or rules, so that there is no verdict.
    pub fn add_unused_changes(&mut self, ids: &[&str]) {
        for results in &mut self.per_plan {
            results.unused_changes = ids.iter().map(|id| (*id).to_owned()).collect();
        }
    }

    fn execute(inputs: &Inputs, settings: &RunSettings, workers: &impl Workers) -> Option<Self> {
        let plans = inputs.plans();
        let keys_by_plan: Vec<Vec<RunKey>> = if settings.crash_each {
            vec![workers.run_here(|| crash_keys(&plans[0]))?]
        } else {
            let select = |plan| select_seeds(plan, settings, workers);
            plans.iter().map(select).collect()
        };
        workers.expect_runs(keys_by_plan.iter().map(|keys| keys.len() as u64).sum());
        let run_once = |plan: &Plan, RunKey { seed, crash }, rollback| {
            let plan = Plan {
                seed,
                crash,
                rollback_check: rollback,
                ..plan.clone()
            };
            let mut run = rehearse_against(&plan, inputs.inventory());
            run.causes = Causes::if_any_accepted(inputs, &plan, &run);
            workers.run_ended();
            run
        };
        let first_keys = &keys_by_plan[0];
        let first =
            workers.run_here(|| run_once(&plans[0], first_keys[0], RollbackCheck::Tried))?;
        let may_reduce = settings.seeds.is_none() && !settings.crash_each;
        let reduced_seed_count = Some((MAX_RECORDS / first.written_records.max(1)).max(1))
            .filter(|reduced| may_reduce && *reduced < first_keys.len() as u64);
        let per_plan = keys_by_plan.iter().enumerate().map(|(at, keys)| {
            let mut results = RunResults::of((at == 0).then(|| first.clone()));
            let end =
                reduced_seed_count.map_or(keys.len(), |reduced| keys.len().min(reduced as usize));
            // One key for each worker at a time bounds the memory.
            for chunk in keys[results.count()..end].chunks(workers.count()) {
                let run = |key| run_once(&plans[at], key, RollbackCheck::NotTried);
                for rehearsal in workers.map(chunk, run) {
                    results.add(rehearsal);
                }
            }
            results
        });
        Some(Runs {
            per_plan: per_plan.take_while(|results| results.count() > 0).collect(),
            first,
            reduced_seed_count,
            is_interrupted: workers.is_interrupted(),
            requirements: settings.requirements.clone(),
        })
    }

    /// The groups of runs with equal outcomes, each with its plan.
    pub fn groups<'a>(
        &'a self,
        plans: &'a [Plan],
    ) -> impl Iterator<Item = (&'a Plan, &'a RunGroup)> {
        let per_plan = plans.iter().zip(&self.per_plan);
        per_plan.flat_map(|(plan, results)| std::iter::repeat(plan).zip(&results.groups))
    }

    /// The verdict on each plan that ran. The first is the worst, and decides.
    pub fn verdicts<'a>(&'a self, inputs: &'a Inputs) -> Vec<Verdict<'a>> {
        let results = inputs.plans().iter().zip(&self.per_plan);
        let verdicts = results.map(|(plan, results)| {
            let mut verdict = Verdict::of(inputs, plan, results);
            verdict.notes.extend(self.reduced_seeds_note());
            verdict.add(self.is_interrupted.then(|| ProblemKind::Interrupted.into()));
            for requirement in &self.requirements {
                verdict.require_checked(*requirement, inputs, &self.first);
            }
            verdict
        });
        let mut verdicts: Vec<Verdict> = verdicts.collect();
        verdicts.sort_by_key(|verdict| {
            Reverse((verdict.conclusion(), verdict.result(), verdict.status()))
        });
        let occurred = verdicts.iter().flat_map(Verdict::occurring_names).collect();
        verdicts[0].note_unused_names(&occurred);
        verdicts
    }

    pub fn reduced_seeds_note(&self) -> Option<String> {
        let seeds = counted(self.reduced_seed_count?, "seed");
        let records = self.first.written_records;
        Some(format!(
            "one run writes {records} records, so only {seeds} ran; --seeds asks for more"
        ))
    }
}

fn crash_keys(plan: &Plan) -> Vec<RunKey> {
    let (seed, points) = (plan.seed, crash_points(plan).into_iter().map(Some));
    let crashes = std::iter::once(None).chain(points);
    crashes.map(|crash| RunKey { seed, crash }).collect()
}

fn select_seeds(plan: &Plan, settings: &RunSettings, workers: &impl Workers) -> Vec<RunKey> {
    let count = settings.seeds.unwrap_or(DEFAULT_SEEDS).max(1);
    if settings.leader.is_none() || plan.nodes.len() == 1 {
        return first_seeds(plan, count);
    }
    let key_if_elected =
        |key: RunKey| (first_leader(&plan.with_seed(key.seed)) == settings.leader).then_some(key);
    let candidates = first_seeds(plan, count + EXTRA_ELECTION_SEEDS);
    let chunks = candidates.chunks(workers.count());
    let elected = chunks.flat_map(|keys| workers.map(keys, key_if_elected));
    let elected: Vec<RunKey> = elected.flatten().take(count as usize).collect();
    if elected.is_empty() {
        first_seeds(plan, count)
    } else {
        elected
    }
}

fn first_seeds(plan: &Plan, count: u64) -> Vec<RunKey> {
    let seeds = (0..count).map(|at| plan.seed.wrapping_add(at));
    seeds.map(|seed| RunKey { seed, crash: None }).collect()
}

/// Returns a crash point for every disk operation of a plan, and for every message arrival before the cluster has settled in each phase.
pub fn crash_points(plan: &Plan) -> Vec<CrashPoint> {
    let mut runner = PlanRunner::new(plan);
    runner.cluster.run.record_trace(TraceOptions {
        messages: true,
        ..TraceOptions::default()
    });
    let mut busy_periods = Vec::new();
    for phase in 0..=plan.steps.len() {
        let start = runner.run().now();
        runner.run_phase(plan.step_of(phase), plan.steps.get(phase));
        busy_periods.push(start..=runner.quiet_since);
    }
    let run = runner.run();
    let disk_points = run.world().machines().flat_map(|machine| {
        let (node, count) = (machine.id(), machine.disk().operations());
        let count = u32::try_from(count).unwrap_or(u32::MAX);
        (1..=count).map(move |nth| CrashPoint::Disk { node, nth })
    });
    let journal = run.observer().journal().iter();
    let arrivals: BTreeSet<CrashPoint> = journal
        .filter(|entry| matches!(entry.what.as_trace(), Some(TraceEvent::Arrived { .. })))
        .filter(|entry| busy_periods.iter().any(|span| span.contains(&entry.at)))
        .filter_map(|entry| {
            let (node, at) = (entry.node?, entry.at);
            Some(CrashPoint::Message { node, at })
        })
        .collect();
    disk_points.chain(arrivals).collect()
}
