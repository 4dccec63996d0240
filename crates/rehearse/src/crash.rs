//! The points at which a process can be killed while a plan runs.

use std::collections::BTreeSet;

use world::{Machine, TraceEvent, TraceOptions};

use super::plan::{CrashPoint, Plan};
use super::plan_runner::PlanRunner;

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
    let disk_points = run.world().machines().flat_map(|machine: &Machine| {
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
