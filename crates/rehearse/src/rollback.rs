//! Checks whether a cluster can roll back to a release that it ran before.

use std::collections::BTreeSet;

use engine::run::Run;
use releases::Release;
use world::Machine;

use super::facts::QuorumFacts;
use super::inventory::{Auditor, entity_list, losses};
use super::outcome::Rollback;
use super::plan::{NodeChanges, StartOrder, Step};
use super::plan_runner::PlanRunner;

pub(super) fn running_releases(run: &Run) -> impl Iterator<Item = Release> {
    let machines = run.world().machines();
    let machines = machines.filter(|machine| machine.process().is_some());
    machines.map(|machine| machine.rules().release)
}

/// Tries a rollback to each earlier release, the newest first, by restarting all nodes of a copy of the cluster on it. Nothing is tried
/// without an active controller.
pub(super) fn rollbacks<'a>(
    run: &Run,
    clone_cluster: impl Fn() -> PlanRunner<'a>,
    past_releases: &BTreeSet<Release>,
    auditor: &Auditor<'_>,
) -> Vec<Rollback> {
    let Some(facts) = run.active().and_then(|_| QuorumFacts::of(run)) else {
        return Vec::new();
    };
    let newest = running_releases(run).max();
    let earlier = past_releases.iter().rev().copied();
    let earlier = earlier.filter(|release| Some(*release) < newest);
    let rollback = |release: Release| Rollback {
        release,
        barred_by: facts
            .unsupported_by(&run.spec().rules(release))
            .or_else(|| rollback_obstacle(clone_cluster(), release, auditor.clone())),
    };
    earlier.map(rollback).collect()
}

/// Why a restart of all nodes on `release` fails, or `None` if it succeeds and loses nothing.
fn rollback_obstacle(
    mut runner: PlanRunner<'_>,
    release: Release,
    mut auditor: Auditor<'_>,
) -> Option<String> {
    let before = runner.logs();
    let changes = NodeChanges::for_release(&runner.cluster.ids(), release);
    runner.run_phase(Some(&Step::Restart(changes, StartOrder::default())));
    let run = &runner.cluster.run;
    let exit = |machine: &Machine| {
        let down = machine.down_reason().filter(|down| down.is_error_exit())?;
        Some(format!("node {} exits: {down}", machine.id()))
    };
    if let Some(exit) = run.world().machines().find_map(exit) {
        return Some(exit);
    }
    let Some(active) = run.active() else {
        return Some("no controller becomes active".to_owned());
    };
    if let Some((id, why)) = run
        .brokers()
        .find_map(|broker| Some((broker.id(), run.why_fenced(broker)?)))
    {
        return Some(format!("broker {id} is fenced: {why}"));
    }
    let missing = auditor
        .compare(run, &runner.replication, &mut Vec::new())
        .missing;
    if !missing.is_empty() {
        return Some(format!("it loses {}", entity_list(&missing)));
    }
    let is_lost = !losses(&before, run, Some(active), auditor.inventory).is_empty()
        || !runner.replication.compare(run).losses.is_empty();
    is_lost.then(|| "records are lost".to_owned())
}
