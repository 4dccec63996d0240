//! Executes the runs of a rehearsal in parallel, with a progress bar, until Ctrl-C.

use std::time::Duration;

use campaign::jobs::Jobs;
use engine::run::BugOverrides;
use indicatif::ProgressBar;
use rehearse::verdict::Inputs;
use rehearse::{Plan, RollbackCheck, RunSettings, Runs, Workers, rehearse_against};
use releases::{Release, RuleChange};
use terminal::{Diagnosis, catch_interrupt, progress_bar};

use crate::command::outcomes::{changed_rules, revertible_ids, unused_rules};
use crate::jobs_args::JobsArgs;

pub(crate) struct Runner {
    jobs: Jobs,
    bar: ProgressBar,
}

impl Runner {
    pub(crate) fn new(jobs: JobsArgs) -> Result<Self, Diagnosis> {
        let jobs = jobs.start()?;
        let bar = progress_bar(0, "{bar:30} {pos} of {len} runs, {elapsed}");
        if !bar.is_hidden() {
            // One run of a large cluster takes seconds.
            bar.enable_steady_tick(Duration::from_millis(500));
        }
        Ok(Runner { jobs, bar })
    }

    /// Runs the plans, and checks that each injected change has an effect. Also returns the ids of the rules without one. `None` if
    /// Ctrl-C has left no result.
    pub(crate) fn run_all(
        &self,
        inputs: &Inputs,
        settings: &RunSettings,
        releases: Vec<Release>,
    ) -> Option<(Runs, Vec<String>)> {
        let mut runs = Runs::of(inputs, settings, self)?;
        let unused = self.run_here(|| find_unused_changes(inputs, &mut runs, releases))?;
        Some((runs, unused))
    }

    /// Removes the progress bar, and returns whether Ctrl-C was pressed.
    pub(crate) fn finish(self) -> bool {
        self.bar.finish_and_clear();
        self.jobs.interrupted()
    }
}

impl Workers for Runner {
    fn count(&self) -> usize {
        self.jobs.count()
    }

    fn map<K: Copy + Send, T: Send>(
        &self,
        keys: &[K],
        run: impl Fn(K) -> T + Send + Sync,
    ) -> Vec<T> {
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

/// Finds the rule changes of `releases` and of the plan that affect no run, and returns their ids. If a whole `--with`, `--rule` or rule set has
/// no effect, that is added to `runs`.
fn find_unused_changes(inputs: &Inputs, runs: &mut Runs, releases: Vec<Release>) -> Vec<String> {
    let overrides = &inputs.plans()[0].bug_overrides;
    let rule_sets = releases
        .iter()
        .filter(|release| !release.changes().is_empty());
    let mut named = overrides.with.clone();
    named.extend(rule_sets.map(|release| release.name().to_owned()));
    named.sort();
    named.dedup();
    let changes = changed_rules(releases, overrides);
    let mut unused = unused_rules(changes, &named, |id| {
        inputs.predicts(id) || changes_a_run(inputs, runs, id)
    });
    // A rule-set file is one change, which has an effect if any of its rules has.
    let has_no_effect = |id: &&String| {
        let with = vec![(*id).clone()];
        let alone = BugOverrides {
            with,
            without: Vec::new(),
        };
        let changes = changed_rules([], &alone);
        let (count, ids) = (changes.len(), revertible_ids(changes, &alone.with));
        ids.len() >= count.max(1) && ids.iter().all(|id| unused.iter().any(|other| other == id))
    };
    let ineffective = named.iter().filter(has_no_effect);
    runs.add_unused_changes(&ineffective.map(String::as_str).collect::<Vec<_>>());
    unused.retain(|id| id.parse::<RuleChange>().is_ok());
    unused
}

fn changes_a_run(inputs: &Inputs, runs: &Runs, id: &str) -> bool {
    let mut plans = runs.groups(inputs.plans()).flat_map(|(plan, group)| {
        group.runs.iter().map(|key| Plan {
            seed: key.seed,
            crash: key.crash,
            rollback_check: if (key.seed, key.crash) == (runs.first.seed, None) {
                RollbackCheck::Tried
            } else {
                RollbackCheck::NotTried
            },
            ..plan.clone()
        })
    });
    let fingerprint = |plan: &Plan| {
        let run = rehearse_against(plan, inputs.inventory());
        let nodes = run.phases.iter().flat_map(|phase| phase.nodes.values());
        let file_counts: Vec<_> = nodes.map(|node| node.disk.files_in("").count()).collect();
        let rollbacks = run.phases.iter().flat_map(|phase| &phase.rollbacks);
        let rollbacks: Vec<_> = rollbacks
            .map(|rollback| rollback.obstacle.is_some())
            .collect();
        (run.hash, file_counts, rollbacks, run.violations.len())
    };
    plans.any(|mut plan| {
        let original = fingerprint(&plan);
        plan.bug_overrides.without.push(id.to_owned());
        fingerprint(&plan) != original
    })
}
