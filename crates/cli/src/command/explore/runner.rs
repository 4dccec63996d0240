use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use releases::RuleInForce;
use search::explore::{Exploration, Reached, SeedOutcome};

use super::seeds::Seeds;
use super::summary::{Ended, FailingSeeds, Summary, TriagedSeed};
use campaign::jobs::Jobs;
use terminal::Diagnosis;
use terminal::progress_bar;

/// After at most so many seeds, the rules that they took are no longer tried. The number does not depend on the jobs, so the result
/// does not either.
const SEEDS_WITH_THE_SAME_RULES: u64 = 128;

/// Runs seeds, some at once, until Ctrl-C or until its time is over.
pub(super) struct Runner {
    pub(super) jobs: Jobs,
    /// The end of `--for`.
    pub(super) until: Option<Instant>,
    /// The time that is kept for shrinking, once a seed has failed.
    pub(super) for_shrinking: Duration,
    has_failed: AtomicBool,
    /// Whether known bugs count as no failure.
    pub(super) new_only: bool,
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
            for_shrinking: Duration::ZERO,
            has_failed: AtomicBool::new(false),
            new_only: false,
            until_saturated: false,
            rules: Vec::new(),
        })
    }

    /// Whether the time of `--for` is over.
    pub(super) fn is_over(&self) -> bool {
        let kept = if self.has_failed.load(Ordering::Relaxed) {
            self.for_shrinking
        } else {
            Duration::ZERO
        };
        self.until
            .is_some_and(|until| Instant::now() + kept >= until)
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

    /// Runs the seeds, and takes them in by number. `count` looks at each outcome, with the failures that are first found in it.
    pub(super) fn run(
        &self,
        exploration: &Exploration,
        seeds: &[Seeds],
        progress: &ProgressBar,
        mut count: impl FnMut(&SeedOutcome, &[&FailingSeeds]),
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
        count: &mut impl FnMut(&SeedOutcome, &[&FailingSeeds]),
    ) -> Ended {
        let mut open = self.rules.clone();
        open.retain(|rule| !summary.coverage.has(&Reached::from(*rule)));
        let run = |seed| {
            let mut outcome = exploration.seed(seed);
            let taken = outcome.rules_taken(&open);
            outcome.reached.extend(taken.into_iter().map(Reached::from));
            TriagedSeed::of(exploration, outcome, self.new_only)
        };
        self.each(seeds, progress, run, |seed| {
            let first_found = summary.take(seed);
            let first_found: Vec<_> = first_found
                .iter()
                .map(|key| &summary.distinct[key])
                .collect();
            if let Some(outcome) = &summary.last {
                count(outcome, &first_found);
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
        let mut is_enough = false;
        let taken = self.jobs.stream(
            seeds.from..seeds.to,
            || !self.is_over(),
            run,
            |outcome| {
                // Drawn by the thread that holds standard error: another would wait for it for ever.
                progress.inc(1);
                let ControlFlow::Continue(failed) = take(outcome) else {
                    is_enough = true;
                    return ControlFlow::Break(());
                };
                if failed > 0 {
                    self.has_failed.store(true, Ordering::Relaxed);
                    progress.set_message(format!("{failed} failed"));
                }
                ControlFlow::Continue(())
            },
        );
        if is_enough {
            Ended::Saturated
        } else if taken == seeds.count() {
            Ended::AllRan
        } else if self.jobs.interrupted() {
            Ended::Interrupted
        } else {
            Ended::Time
        }
    }
}
