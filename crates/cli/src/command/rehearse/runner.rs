//! Executes the runs of a rehearsal in parallel, with a progress bar, until Ctrl-C.

use std::time::Duration;

use campaign::jobs::Jobs;
use indicatif::ProgressBar;
use rehearse::verdict::Inputs;
use rehearse::{Plan, Rehearsal, RunKey, RunResults, Runs, Workers, rehearse_against};
use releases::RuleChange;
use terminal::{Diagnosis, catch_interrupt, progress_bar};

pub(in crate::command) struct Runner {
    jobs: Jobs,
    bar: ProgressBar,
}

impl Runner {
    pub(in crate::command) fn new(jobs: Option<u16>) -> Result<Self, Diagnosis> {
        let jobs = Jobs::new(jobs)?;
        let bar = progress_bar(0, "{bar:30} {pos} of {len} runs, {elapsed}");
        if !bar.is_hidden() {
            // One run of a large cluster takes seconds.
            bar.enable_steady_tick(Duration::from_millis(500));
        }
        Ok(Runner { jobs, bar })
    }

    /// Removes the progress bar, and returns whether Ctrl-C was pressed.
    pub(in crate::command) fn finish(self) -> bool {
        self.bar.finish_and_clear();
        self.jobs.interrupted()
    }
}

impl Workers for Runner {
    fn count(&self) -> usize {
        self.jobs.count()
    }

    fn map<T: Send>(&self, keys: &[RunKey], run: impl Fn(RunKey) -> T + Send + Sync) -> Vec<T> {
        let results = self.jobs.map(keys.to_vec(), run);
        results.into_iter().flatten().collect()
    }

    fn run_here<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        catch_interrupt(work)
    }

    fn expect_runs(&self, count: u64) {
        self.bar.inc_length(count);
    }

    fn run_ended(&self) {
        self.bar.inc(1);
    }

    fn is_interrupted(&self) -> bool {
        self.jobs.interrupted()
    }
}

impl rehearse::recovery::Runner for Runner {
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

/// Returns the ids of the rule changes that affect no run.
pub(super) fn unused_rules(inputs: &Inputs, runs: &Runs, changes: Vec<RuleChange>) -> Vec<String> {
    let plans = inputs
        .plans()
        .iter()
        .zip(&runs.per_plan)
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
    crate::command::outcomes::unused_rules(changes, &[], |id| {
        plans.clone().any(|mut plan| {
            let original = fingerprint(&plan);
            plan.bug_overrides_mut().without.push(id.to_owned());
            fingerprint(&plan) != original
        })
    })
}
