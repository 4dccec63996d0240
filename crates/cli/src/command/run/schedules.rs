//! `run --seeds`: whether the expectations of a scenario depend on luck.

use std::ops::ControlFlow;

use engine::playback::{Options, run};
use scenario::Problem;

use super::report::{RunReport, Schedules};
use campaign::Seeds;
use campaign::jobs::Jobs;
use terminal::Diagnosis;

const MAX_SCHEDULES: u64 = 1_000_000;

/// Reads a count or a range.
pub(super) fn seeds(text: &str) -> Result<Seeds, String> {
    let range = if text.contains("..") {
        text.to_owned()
    } else {
        format!("1..={text}")
    };
    let seeds = range
        .parse::<Seeds>()
        .ok()
        .filter(|seeds| seeds.count() <= MAX_SCHEDULES);
    seeds.ok_or_else(|| {
        format!("expected 1 to {MAX_SCHEDULES} seeds: their number, A..B without B, or A..=B")
    })
}

/// Runs each scenario under these schedules. Returns whether Ctrl-C came first.
pub(super) fn check(
    reports: &mut [RunReport],
    seeds: Seeds,
    jobs: Option<u16>,
) -> Result<bool, Diagnosis> {
    let jobs = Jobs::new(jobs)?;
    for report in reports {
        let mut schedules = Schedules::default();
        let run = |seed| (seed, under(report, seed));
        schedules.ran = jobs.stream(
            seeds.from..seeds.to,
            || true,
            run,
            |(seed, (failure, warnings))| {
                schedules.warnings += warnings.len();
                for warning in warnings {
                    schedules
                        .warned
                        .entry(warning.span.start)
                        .or_insert((seed, warning, 0))
                        .2 += 1;
                }
                schedules.failed.extend(failure.map(|what| (seed, what)));
                ControlFlow::Continue(())
            },
        );
        schedules.is_interrupted = schedules.ran < seeds.count();
        report.schedules = Some(schedules);
    }
    Ok(jobs.interrupted())
}

/// The first failure under a schedule, and the warnings.
fn under(report: &RunReport, seed: u64) -> (Option<String>, Vec<Problem>) {
    let options = Options {
        release: report.options.release,
        quirks: report.options.quirks.clone(),
        wire: report.options.wire,
        ..Options::default()
    };
    let mut load = |path: &str| {
        report
            .loaded
            .get(path)
            .cloned()
            .ok_or_else(|| "the first run did not read it".to_owned())
    };
    let located = |problem: &Problem| problem.clone().located(&report.source.text).to_string();
    match run(&report.scenario.with_schedule(seed), &options, &mut load) {
        Err(impossible) => (Some(located(&impossible)), Vec::new()),
        Ok(outcome) => {
            let violation = outcome
                .unexpected_violations()
                .next()
                .map(ToString::to_string);
            (
                violation.or_else(|| outcome.failures.first().map(located)),
                outcome.warnings,
            )
        }
    }
}
