use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use releases::RuleInForce;
use simulator::explore::{Exploration, Reached, SeedOutcome};

use super::seeds::Seeds;
use super::summary::{Ended, Summary};
use crate::Diagnosis;
use crate::jobs::{Jobs, progress_bar};

/// Seeds that each job is given before the next are handed out: enough that no job waits long for another.
const SEEDS_A_JOB: usize = 32;
/// After at most so many seeds, the rules that they took are no longer tried. The number does not depend on the jobs, so the result
/// does not either.
const SEEDS_WITH_THE_SAME_RULES: u64 = 128;

/// Runs seeds, some at once, until Ctrl-C or until its time is over.
pub(super) struct Runner {
    pub(super) jobs: Jobs,
    until: Option<Instant>,
    /// Whether the seeds end when they reach nothing new.
    pub(super) until_saturated: bool,
    /// The rules for which a seed is searched in which they decide something.
    pub(super) rules: Vec<RuleInForce>,
}

impl Runner {
    /// So many at once, or as many as there are processors.
    pub(super) fn new(jobs: Option<u16>, length: Option<Duration>) -> Result<Self, Diagnosis> {
        Ok(Runner {
            jobs: Jobs::new(jobs)?,
            until: length.and_then(|length| Instant::now().checked_add(length)),
            until_saturated: false,
            rules: Vec::new(),
        })
    }

    /// Whether the time of `--for` is over.
    pub(super) fn is_over(&self) -> bool {
        self.until.is_some_and(|until| Instant::now() >= until)
    }

    /// A bar on standard error, if that is a terminal. If nobody knows how many seeds will run, it counts them only.
    pub(super) fn progress(&self, seeds: u64) -> ProgressBar {
        let template = if self.until.is_some() || self.until_saturated {
            "{pos} seeds, {per_sec}, {elapsed} {wide_msg}"
        } else {
            "{bar:30} {pos}/{len} seeds, {per_sec}, {eta} left {wide_msg}"
        };
        progress_bar(seeds, template)
    }

    /// Runs the seeds, and takes them in by number. `count` looks at each outcome first.
    pub(super) fn run(
        &self,
        exploration: &Exploration,
        seeds: &[Seeds],
        progress: &ProgressBar,
        mut count: impl FnMut(&SeedOutcome),
    ) -> Summary {
        let mut summary = Summary::default();
        let ranges: Box<dyn Iterator<Item = Seeds>> = if self.rules.is_empty() {
            Box::new(seeds.iter().copied())
        } else {
            Box::new(
                seeds
                    .iter()
                    .flat_map(|all| all.growing(SEEDS_WITH_THE_SAME_RULES)),
            )
        };
        for seeds in ranges {
            if summary.ran > 0 && self.is_over() {
                summary.ended = Ended::Time;
                break;
            }
            let ended = self.run_range(exploration, seeds, progress, &mut summary, &mut count);
            summary.ended = ended;
            if ended != Ended::AllRan {
                break;
            }
        }
        summary
    }

    fn run_range(
        &self,
        exploration: &Exploration,
        seeds: Seeds,
        progress: &ProgressBar,
        summary: &mut Summary,
        count: &mut impl FnMut(&SeedOutcome),
    ) -> Ended {
        let mut open = self.rules.clone();
        open.retain(|rule| !summary.coverage.has(&Reached::from(*rule)));
        let run = |seed| {
            let mut outcome = exploration.seed(seed);
            let taken = outcome.rules_taken(&open);
            outcome.reached.extend(taken.into_iter().map(Reached::from));
            outcome
        };
        self.each(seeds, progress, run, |outcome| {
            let known = summary.distinct.len();
            count(&outcome);
            summary.take(outcome);
            if summary.distinct.len() > known
                && let Some(outcome) = &summary.last
                && let Some(violation) = outcome.violations.first()
            {
                progress.println(format!("seed {}: {violation}", outcome.seed));
            }
            if self.until_saturated && summary.coverage.is_saturated() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(summary.failed)
            }
        })
    }

    /// Runs each seed, and takes in what came of it by number; `take` says how many failed so far, or that this is enough.
    pub(super) fn each<T: Send>(
        &self,
        seeds: Seeds,
        progress: &ProgressBar,
        run: impl Fn(u64) -> T + Sync,
        mut take: impl FnMut(T) -> ControlFlow<(), u64>,
    ) -> Ended {
        for at_once in seeds.portions(SEEDS_A_JOB * self.jobs.count()) {
            if at_once.start > seeds.from && self.is_over() {
                return Ended::Time;
            }
            let outcomes = self.jobs.each(at_once.collect(), &run);
            // Drawn by the thread that holds standard error: another would wait for it for ever.
            progress.inc(outcomes.len() as u64);
            let mut failed = 0;
            for outcome in outcomes {
                // After Ctrl-C, later seeds may have an outcome, and earlier ones may not.
                let Some(outcome) = outcome else {
                    return Ended::Interrupted;
                };
                match take(outcome) {
                    ControlFlow::Continue(so_far) => failed = so_far,
                    ControlFlow::Break(()) => return Ended::Saturated,
                }
            }
            if failed > 0 {
                progress.set_message(format!("{failed} failed"));
            }
        }
        Ended::AllRan
    }
}
