//! `run --seeds`: whether the expectations of a scenario depend on luck.

use std::ops::ControlFlow;

use engine::playback::{Options, run};

use super::report::{RunReport, Schedules};
use campaign::jobs::Jobs;
use terminal::Diagnosis;

/// Runs each scenario under so many schedules. Returns whether Ctrl-C came first.
pub(super) fn check(reports: &mut [RunReport], count: u32) -> Result<bool, Diagnosis> {
    let jobs = Jobs::new(None)?;
    for report in reports {
        let mut schedules = Schedules::default();
        let run = |seed| (seed, first_failure(report, seed));
        schedules.ran = jobs.stream(
            1..u64::from(count) + 1,
            || true,
            run,
            |(seed, failure)| {
                schedules.failed.extend(failure.map(|what| (seed, what)));
                ControlFlow::Continue(())
            },
        );
        report.schedules = Some(schedules);
    }
    Ok(jobs.interrupted())
}

fn first_failure(report: &RunReport, seed: u64) -> Option<String> {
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
    let problem = match run(&report.scenario.with_schedule(seed), &options, &mut load) {
        Err(impossible) => impossible,
        Ok(outcome) => match outcome.unexpected_violations().next() {
            Some(violation) => return Some(violation.to_string()),
            None => outcome.failures.first()?.clone(),
        },
    };
    Some(problem.located(&report.source.text).to_string())
}
