//! Checks whether a cluster can roll back to a release that it ran before.

use std::collections::BTreeMap;

use engine::run::Run;
use node::NodeConfig;
use records::NodeId;
use releases::Release;
use world::Machine;

use super::facts::QuorumFacts;
use super::inventory::{Auditor, entity_list, losses};
use super::outcome::Rollback;
use super::plan::{NodeChanges, StartOrder, Step};
use super::plan_runner::PlanRunner;

type Configs = BTreeMap<NodeId, NodeConfig>;

/// The releases that have run, each with the last configuration that each node had on it.
#[derive(Default)]
pub(super) struct PastReleases(BTreeMap<Release, Configs>);

impl PastReleases {
    pub(super) fn record(&mut self, run: &Run) {
        for machine in running(run) {
            let configs = self.0.entry(machine.rules().release).or_default();
            configs.insert(machine.id(), machine.config().clone());
        }
    }
}

fn running(run: &Run) -> impl Iterator<Item = &Machine> {
    let machines = run.world().machines();
    machines.filter(|machine| machine.process().is_some())
}

/// Tries a rollback to each earlier release, the newest first, by restarting all nodes of a copy of the cluster on it. The nodes
/// return to the configurations that they had on it, unless only the present ones work. Nothing is tried without an active controller.
/// A fault would be in the way of the restart, so under one, only the rollbacks that a feature level rules out are returned.
pub(super) fn rollbacks<'a>(
    run: &Run,
    clone_cluster: impl Fn() -> PlanRunner<'a>,
    past_releases: &PastReleases,
    auditor: &Auditor<'_>,
    is_under_fault: bool,
) -> Vec<Rollback> {
    let Some(facts) = run.active().and_then(|_| QuorumFacts::of(run)) else {
        return Vec::new();
    };
    let newest = running(run).map(|machine| machine.rules().release).max();
    let earlier = past_releases.0.iter().rev();
    let earlier = earlier.filter(|(release, _)| Some(**release) < newest);
    let rollback = |(&release, configs): (&Release, &Configs)| {
        let mut changed = configs.clone();
        changed.retain(|id, config| {
            let present = run.world().machine(*id).map(Machine::config);
            present.is_some_and(|present| present.server().lines != config.server().lines)
        });
        let obstacle =
            |configs| rollback_obstacle(clone_cluster(), release, configs, auditor.clone());
        let has_changed = !changed.is_empty();
        let (obstacle, restores_configs) = match facts.unsupported_by(&run.spec().rules(release)) {
            Some(level) => (Some(level), false),
            None if is_under_fault => return None,
            None => match obstacle(changed) {
                None => (None, has_changed),
                Some(_) if has_changed && obstacle(Configs::new()).is_none() => (None, false),
                why => (why, false),
            },
        };
        Some(Rollback {
            release,
            obstacle,
            restores_configs,
        })
    };
    earlier.filter_map(rollback).collect()
}

/// Why a restart of all nodes on `release` fails, or `None` if it succeeds and loses nothing.
fn rollback_obstacle(
    mut runner: PlanRunner<'_>,
    release: Release,
    configs: Configs,
    mut auditor: Auditor<'_>,
) -> Option<String> {
    let before = runner.logs();
    let changes = NodeChanges {
        configs,
        ..NodeChanges::for_release(&runner.cluster.ids(), release)
    };
    runner.run_phase(Some(&Step::Restart(changes, StartOrder::default())), None);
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
    let fencing = |broker: &node::Broker| Some((broker.id(), run.why_fenced(broker)?));
    if let Some((id, why)) = run.brokers().find_map(fencing) {
        return Some(format!("broker {id} is fenced: {why}"));
    }
    let audit = auditor.compare(run, &runner.replication, &mut Vec::new());
    if !audit.missing.is_empty() {
        return Some(format!("it loses {}", entity_list(&audit.missing)));
    }
    let is_lost = !losses(&before, run, Some(active), auditor.inventory).is_empty()
        || !runner.replication.compare(run).losses.is_empty();
    is_lost.then(|| "records are lost".to_owned())
}
