use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use releases::RuleInForce;
use search::explore::Reached;
use serde::Serialize;
use terminal::Diagnosis;

use crate::campaign::Campaign;
use crate::jobs::Jobs;
use crate::result::SeedResult;
use crate::seeds::Seeds;
use crate::summary::Summary;

/// Why no more seeds ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Ended {
    AllRan,
    Interrupted,
    /// The time limit was reached.
    Time,
    /// The seeds reached nothing new.
    Saturated,
}

/// After at most so many seeds, the rules that they took are no longer tried. The number does not depend on the jobs, so the result
/// does not either.
const SEEDS_WITH_THE_SAME_RULES: u64 = 128;

/// Most seeds take milliseconds. No invariant can end one whose simulated code loops within an event.
const PATIENCE: Duration = Duration::from_mins(2);

/// Runs seeds, some at once, until Ctrl-C or until its time is over.
#[non_exhaustive]
pub struct Runner {
    pub jobs: Jobs,
    /// The end of `--for`.
    pub until: Option<Instant>,
    /// The time that is kept for shrinking, once a seed has failed.
    pub for_shrinking: Duration,
    has_failed: AtomicBool,
    /// Whether the seeds end when they reach nothing new.
    pub until_saturated: bool,
    /// The rules for which a seed is searched in which they decide something.
    pub rules: Vec<RuleInForce>,
    /// Called with a seed that has not ended within this time.
    pub on_slow_seed: fn(u64, Duration),
}

impl Runner {
    /// So many at once, or as many as there are processors.
    pub fn new(jobs: Option<u16>, length: Option<Duration>) -> Result<Self, Diagnosis> {
        Ok(Runner {
            jobs: Jobs::new(jobs)?,
            until: length.and_then(|length| Instant::now().checked_add(length)),
            for_shrinking: Duration::ZERO,
            has_failed: AtomicBool::new(false),
            until_saturated: false,
            rules: Vec::new(),
            on_slow_seed: |_, _| (),
        })
    }

    /// Whether the time of `--for` is over.
    pub fn is_over(&self) -> bool {
        let kept = if self.has_failed.load(Ordering::Relaxed) {
            self.for_shrinking
        } else {
            Duration::ZERO
        };
        self.until
            .is_some_and(|until| Instant::now() + kept >= until)
    }

    /// Runs the seeds. `observe` sees each result in the order of the seeds, with the summary of those before it.
    ///
    /// # Panics
    ///
    /// If the ranges overlap.
    pub fn run(
        &self,
        campaign: &Campaign,
        seeds: &[Seeds],
        mut observe: impl FnMut(&SeedResult, &Summary),
    ) -> (Summary, Ended) {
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
            let ended = if summary.ran() > 0 && self.is_over() {
                Ended::Time
            } else {
                self.run_range(campaign, seeds, &mut summary, &mut observe)
            };
            if ended != Ended::AllRan {
                return (summary, ended);
            }
        }
        (summary, Ended::AllRan)
    }

    fn run_range(
        &self,
        campaign: &Campaign,
        seeds: Seeds,
        summary: &mut Summary,
        observe: &mut dyn FnMut(&SeedResult, &Summary),
    ) -> Ended {
        let mut open = self.rules.clone();
        open.retain(|rule| summary.coverage.times(&Reached::from(*rule).into()) == 0);
        let mut is_saturated = false;
        let take = |result: SeedResult| {
            observe(&result, summary);
            summary
                .merge(Summary::of(&result))
                .expect("each seed runs once");
            self.has_failed
                .fetch_or(result.has_failed(), Ordering::Relaxed);
            is_saturated = self.until_saturated && summary.is_saturated();
            if is_saturated {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        };
        let taken = self.jobs.stream_watched(
            seeds.from..seeds.to,
            || !self.is_over(),
            |seed| campaign.seed(seed, &open),
            take,
            (PATIENCE, |seed| (self.on_slow_seed)(seed, PATIENCE)),
        );
        if is_saturated {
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
