//! Runs upgrade plans in parallel, with many seeds or crash points. A `RunKey` is the seed and crash point of one run.

use std::time::Duration;

use campaign::jobs::Jobs;
use engine::describe::counted;
use indicatif::ProgressBar;
use records::NodeId;
use rehearse::{
    Inventory, Plan, Rehearsal, RollbackCheck, RunKey, RunResults, crash_points, first_leader,
    rehearse_against,
};
use terminal::{Diagnosis, catch_interrupt, progress_bar};

use super::args::CopiesArgs;

/// The number of extra seeds to search for runs in which the `--leader` node wins the first election.
const EXTRA_ELECTION_SEEDS: u64 = 64;

/// Without `--seeds`, the seed count is reduced so that a plan's runs write at most about this many records in total.
const MAX_RECORDS: u64 = 600_000;

pub(in crate::command) struct Runs {
    /// The run with the first seed.
    pub(in crate::command) first: Rehearsal,
    /// The results of each plan that started before Ctrl-C.
    pub(in crate::command) per_plan: Vec<RunResults>,
    /// The number of seeds, if it is lower than the default.
    pub(in crate::command) reduced_seed_count: Option<u64>,
}

impl Runs {
    /// Returns the ids of the rule changes that affect no run.
    pub(super) fn unused_rules(
        &self,
        inputs: &rehearse::verdict::Inputs,
        changes: Vec<releases::RuleChange>,
    ) -> Vec<String> {
        let runs = inputs
            .plans()
            .iter()
            .zip(&self.per_plan)
            .flat_map(|(plan, results)| {
                let keys = results.groups().iter().flat_map(|group| &group.runs);
                keys.map(|key| Plan {
                    seed: key.seed,
                    crash: key.crash,
                    ..plan.clone()
                })
            });
        let fingerprint = |plan: &Plan| {
            let run = rehearse_against(plan, inputs.inventory());
            let nodes = run.phases.iter().flat_map(|phase| phase.nodes.values());
            let file_counts = nodes.map(|node| node.disk.files_in("").count());
            (run.hash, file_counts.collect::<Vec<_>>())
        };
        crate::command::outcomes::unused_rules(changes, |id| {
            runs.clone().any(|mut plan| {
                let original = fingerprint(&plan);
                plan.bug_overrides_mut().without.push(id.to_owned());
                fingerprint(&plan) != original
            })
        })
    }

    pub(in crate::command) fn reduced_seeds_note(&self) -> Option<String> {
        let seeds = counted(self.reduced_seed_count?, "seed");
        let records = self.first.written_records;
        Some(format!(
            "one run writes {records} records, so only {seeds} ran; --seeds asks for more"
        ))
    }
}

/// Runs rehearsals (simulated upgrades) of one cluster, with a progress bar, until Ctrl-C.
pub(in crate::command) struct Runner<'a> {
    inventory: &'a Inventory,
    jobs: Jobs,
    bar: ProgressBar,
}

impl<'a> Runner<'a> {
    pub(in crate::command) fn new(
        inventory: &'a Inventory,
        jobs: Option<u16>,
    ) -> Result<Self, Diagnosis> {
        let jobs = Jobs::new(jobs)?;
        let bar = progress_bar(0, "{bar:30} {pos} of {len} runs, {elapsed}");
        if !bar.is_hidden() {
            // One run of a large cluster takes seconds.
            bar.enable_steady_tick(Duration::from_millis(500));
        }
        Ok(Runner {
            inventory,
            jobs,
            bar,
        })
    }

    /// Removes the progress bar, and returns whether Ctrl-C was pressed.
    pub(in crate::command) fn finish(self) -> bool {
        self.bar.finish_and_clear();
        self.jobs.interrupted()
    }

    /// Runs each plan with `args.seeds` seeds. With `leader`, uses only seeds in which that node wins the first election, unless
    /// none is found. Returns `None` if Ctrl-C interrupts the first run.
    pub(in crate::command) fn run_seeds(
        &self,
        plans: &[Plan],
        args: &CopiesArgs,
        leader: Option<NodeId>,
    ) -> Option<Runs> {
        let keys_by_plan = plans
            .iter()
            .map(|plan| (plan, self.select_seeds(plan, args.seeds, leader)));
        let max_records = args.defaulted.contains("seeds").then_some(MAX_RECORDS);
        self.run(&keys_by_plan.collect::<Vec<_>>(), max_records)
    }

    /// Runs the plan once without an injected crash, and then once for each crash point.
    pub(in crate::command) fn run_crashes(&self, plan: &Plan) -> Option<Runs> {
        let points = catch_interrupt(|| crash_points(plan))?
            .into_iter()
            .map(Some);
        let seed = plan.seed;
        let keys = std::iter::once(None)
            .chain(points)
            .map(|crash| RunKey { seed, crash });
        self.run(&[(plan, keys.collect())], None)
    }

    /// Runs each plan with its keys. The first run uses the calling thread, where `--log` applies, and is the only one that tests
    /// rollbacks. Returns `None` if Ctrl-C interrupts the first run.
    fn run(&self, keys_by_plan: &[(&Plan, Vec<RunKey>)], max_records: Option<u64>) -> Option<Runs> {
        self.bar
            .inc_length(keys_by_plan.iter().map(|(_, keys)| keys.len() as u64).sum());
        let (plan, keys) = keys_by_plan.first()?;
        let first = catch_interrupt(|| self.run_once(plan, keys[0], RollbackCheck::Tried))?;
        let reduced_seed_count = max_records
            .map(|max| (max / first.written_records.max(1)).max(1))
            .filter(|reduced| *reduced < keys.len() as u64);
        let per_plan = keys_by_plan.iter().enumerate().map(|(at, (plan, keys))| {
            let mut results = RunResults::of((at == 0).then(|| first.clone()));
            let end =
                reduced_seed_count.map_or(keys.len(), |reduced| keys.len().min(reduced as usize));
            self.run_all(plan, &keys[results.count()..end], &mut results);
            results
        });
        let per_plan = per_plan.take_while(|results| results.count() > 0).collect();
        Some(Runs {
            first,
            per_plan,
            reduced_seed_count,
        })
    }

    /// Runs the keys in chunks, one key per worker thread, to bound memory, and adds the results in order.
    fn run_all(&self, plan: &Plan, keys: &[RunKey], results: &mut RunResults) {
        for keys in keys.chunks(self.jobs.count()) {
            let runs = self.jobs.map(keys.to_vec(), |key| {
                self.run_once(plan, key, RollbackCheck::NotTried)
            });
            runs.into_iter().flatten().for_each(|run| results.add(run));
        }
    }

    fn run_once(
        &self,
        plan: &Plan,
        RunKey { seed, crash }: RunKey,
        rollback: RollbackCheck,
    ) -> Rehearsal {
        let plan = Plan {
            seed,
            crash,
            way_back: rollback, // Whether to test a rollback after each step.
            ..plan.clone()
        };
        let run = rehearse_against(&plan, self.inventory);
        self.bar.inc(1);
        run
    }

    fn select_seeds(&self, plan: &Plan, count: u64, leader: Option<NodeId>) -> Vec<RunKey> {
        if leader.is_none() || plan.nodes.len() == 1 {
            return first_seeds(plan, count);
        }
        let key_if_elected = |key: RunKey| {
            (first_leader(&Plan {
                seed: key.seed,
                ..plan.clone()
            }) == leader)
                .then_some(key)
        };
        let candidates = first_seeds(plan, count + EXTRA_ELECTION_SEEDS);
        let chunks = candidates.chunks(self.jobs.count());
        let matching_keys = chunks.flat_map(|keys| self.jobs.map(keys.to_vec(), key_if_elected));
        let matching_keys: Vec<RunKey> = matching_keys
            .flatten()
            .flatten()
            .take(count as usize)
            .collect();
        if matching_keys.is_empty() {
            first_seeds(plan, count)
        } else {
            matching_keys
        }
    }
}

impl rehearse::recovery::Runner for Runner<'_> {
    fn run(&self, count: u64, run: &(dyn Fn(u64) -> Rehearsal + Sync)) -> Option<RunResults> {
        self.bar.inc_length(count);
        let mut results = RunResults::default();
        for chunk in (0..count).collect::<Vec<_>>().chunks(self.jobs.count()) {
            let runs = self.jobs.map(chunk.to_vec(), run);
            runs.into_iter().flatten().for_each(|run| results.add(run));
            self.bar.inc(chunk.len() as u64);
        }
        (!self.jobs.interrupted()).then_some(results)
    }
}

fn first_seeds(plan: &Plan, count: u64) -> Vec<RunKey> {
    let seeds = (0..count).map(|at| plan.seed.wrapping_add(at));
    seeds.map(|seed| RunKey { seed, crash: None }).collect()
}
