use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use releases::ActiveRule;
use serde::Serialize;

use crate::campaign::Campaign;
use crate::control::Control;
use crate::gate::Gate;
use crate::jobs::Jobs;
use crate::result::SeedResult;
use crate::seeds::Seeds;
use crate::summary::Summary;

/// The reason why a runner stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum StopReason {
    AllRan,
    Interrupted,
    /// The time limit was reached.
    Time,
    /// Recent seeds reached no new coverage point.
    Saturated,
}

/// The maximum batch size. Covered [`Runner::rules`] are dropped only between batches, so results do not depend on the number of threads.
const MAX_BATCH_SEEDS: u64 = 128;

/// The time after which a seed is reported as slow. Most take milliseconds, but no invariant detects an endless loop within one event.
const SLOW_SEED_TIMEOUT: Duration = Duration::from_mins(2);

/// Runs seeds in parallel, until Ctrl-C or the time limit.
#[non_exhaustive]
pub struct Runner {
    pub jobs: Jobs,
    /// The deadline that `--for` sets.
    pub deadline: Option<Instant>,
    /// How long before the deadline the runner stops once a seed has failed, to leave time for shrinking and the baseline comparison.
    pub shrink_reserve: Duration,
    has_failed: AtomicBool,
    /// The regression gate, which also runs each seed on a baseline build of Kafka for comparison.
    pub gate: Option<Gate>,
    /// The campaign without each of its injected bugs and changed rules.
    pub controls: Vec<Control>,
    /// Whether to stop once recent seeds reach no new coverage point.
    pub until_saturated: bool,
    /// The release-specific behaviour rules to cover. A seed covers a rule if changing the rule changes the run.
    pub rules: Vec<ActiveRule>,
    /// Called with a seed that is still running, and the timeout that it has exceeded.
    pub on_slow_seed: fn(u64, Duration),
}

impl Runner {
    /// Creates a runner with an optional time limit, which begins now.
    pub fn new(jobs: Jobs, time_limit: Option<Duration>) -> Self {
        Runner {
            jobs,
            deadline: time_limit.and_then(|time_limit| Instant::now().checked_add(time_limit)),
            shrink_reserve: Duration::ZERO,
            has_failed: AtomicBool::new(false),
            gate: None,
            controls: Vec::new(),
            until_saturated: false,
            rules: Vec::new(),
            on_slow_seed: |_, _| (),
        }
    }

    /// Whether the deadline has been reached. Once a seed has failed, the deadline is earlier by [`Self::shrink_reserve`].
    pub fn is_time_up(&self) -> bool {
        let reserved = if self.has_failed.load(Ordering::Relaxed) {
            self.shrink_reserve
        } else {
            Duration::ZERO
        };
        self.deadline
            .is_some_and(|deadline| Instant::now() + reserved >= deadline)
    }

    /// When the next of `count` tasks must end, if they share the remaining time equally.
    pub fn next_deadline(&self, count: usize) -> Option<Instant> {
        let now = Instant::now();
        Some(now + self.deadline?.saturating_duration_since(now) / count as u32)
    }

    /// Runs the seeds. `observe` receives each result in seed order, with the summary of all earlier seeds.
    ///
    /// # Panics
    ///
    /// Panics if the ranges in `seeds` overlap.
    pub fn run(
        &self,
        campaign: &Campaign,
        seeds: &[Seeds],
        mut observe: impl FnMut(&SeedResult, &Summary),
    ) -> (Summary, StopReason) {
        let mut summary = Summary::default();
        let mut ranges: Box<dyn Iterator<Item = Seeds>> = Box::new(seeds.iter().copied());
        if !self.rules.is_empty() {
            ranges = Box::new(ranges.flat_map(|range| range.doubling_batches(MAX_BATCH_SEEDS)));
        }
        for seeds in ranges {
            let stop_reason = if summary.seed_count() > 0 && self.is_time_up() {
                StopReason::Time
            } else {
                self.run_range(campaign, seeds, &mut summary, &mut observe)
            };
            if stop_reason != StopReason::AllRan {
                return (summary, stop_reason);
            }
        }
        (summary, StopReason::AllRan)
    }

    fn run_range(
        &self,
        campaign: &Campaign,
        seeds: Seeds,
        summary: &mut Summary,
        observe: &mut dyn FnMut(&SeedResult, &Summary),
    ) -> StopReason {
        let mut uncovered_rules = self.rules.clone();
        uncovered_rules.retain(|rule| summary.coverage.times(&rule.into()) == 0);
        let mut is_saturated = false;
        let on_result = |result: SeedResult| {
            observe(&result, summary);
            summary
                .merge(Summary::of(&result))
                .expect("each seed runs once");
            self.has_failed.fetch_or(
                result.has_failed() || result.is_pending() || result.has_diverged(),
                Ordering::Relaxed,
            );
            is_saturated = self.until_saturated && summary.is_saturated();
            if is_saturated {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        };
        let completed_count = self.jobs.stream_with_watchdog(
            seeds.from..seeds.to,
            || {
                let baseline = self.gate.as_ref().map(|gate| &gate.baseline);
                !self.is_time_up()
                    && !baseline.is_some_and(Campaign::has_driver_failure)
                    && !campaign.has_driver_failure()
            },
            |seed| {
                let mut result = campaign.run_seed(seed, &uncovered_rules);
                let agreeing = self
                    .controls
                    .iter()
                    .filter(|control| control.agrees_with(&result));
                result.without_effect = agreeing.map(|control| control.id.to_owned()).collect();
                if let Some(gate) = &self.gate {
                    gate.run_baseline(&mut result);
                }
                result
            },
            on_result,
            (SLOW_SEED_TIMEOUT, |seed| {
                (self.on_slow_seed)(seed, SLOW_SEED_TIMEOUT);
            }),
        );
        if is_saturated {
            StopReason::Saturated
        } else if completed_count == seeds.count() {
            StopReason::AllRan
        } else if self.jobs.interrupted() {
            StopReason::Interrupted
        } else {
            StopReason::Time
        }
    }
}
