use std::collections::BTreeSet;
use std::sync::Arc;

use determinism::{Rng, Time};
use records::NodeId;
use releases::Release;
use scenario::Action;
use scenario::action::{Nodes, ProcessAction};
use scenario::condition::Fact;
use workload::Cluster;

use super::step::{FaultBudget, Mix};
use crate::explore::brokers::BROKER_LIVENESS;
use crate::explore::generated_run::GeneratedRun;

/// How long a cluster runs without faults after a violation, to show its consequences.
const AFTERMATH: Time = Time::from_secs(6);

/// A cluster that can be continued in many ways.
#[derive(Clone, Debug)]
pub(crate) struct Branch {
    pub(crate) cluster: Cluster,
    budget: FaultBudget,
    /// Describes the ordinary seed at the root.
    description: Arc<str>,
}

impl Branch {
    /// `newest` is the release to which a step can upgrade a node.
    pub(crate) fn new(mut cluster: Cluster, description: &str, newest: Release) -> Self {
        let mut lossy_nodes = BTreeSet::new();
        for action in cluster.director.actions() {
            if let Action::Process(ProcessAction::LoseUnsynced(nodes, _)) = action {
                lossy_nodes.extend(cluster.run.select_all(nodes));
            }
        }
        let mut rng = cluster.rng("power losses of continuations");
        let voters = &cluster.run.spec().controllers;
        // Later, any node may have crashed before a sync already, and must then keep its power.
        let is_new = cluster.machines().all(|machine| machine.starts() == 0);
        let has_power_losses = is_new && voters.len() >= 3 && rng.chance(1, 4);
        lossy_nodes.extend(rng.pick(voters).filter(|_| has_power_losses));
        cluster.director.restart_all();
        Branch {
            cluster,
            budget: FaultBudget {
                lossy_nodes,
                has_power_losses,
                newest,
            },
            description: description.into(),
        }
    }

    pub(crate) fn events(&self) -> u64 {
        self.cluster.run.world().events()
    }

    pub(crate) fn records(&self) -> i64 {
        self.cluster
            .run
            .observer()
            .invariants()
            .logs()
            .committed_end()
    }

    pub(crate) fn violation_count(&self) -> usize {
        self.cluster
            .run
            .observer()
            .invariants()
            .all_violations()
            .count()
    }

    /// Whether the cluster has no violation, and no node that must stay down, such as a retired controller.
    pub(crate) fn is_complete(&self) -> bool {
        let machines = || self.cluster.machines();
        self.violation_count() == 0
            && (machines().all(|machine| machine.starts() == 0)
                || machines().all(|machine| machine.process().is_some()))
    }

    /// Takes the steps of `seed`, or only the first `limit`. `after_step` receives the number of steps so far.
    pub(crate) fn advance(&mut self, seed: u64, limit: u8, mut after_step: impl FnMut(&Self, u8)) {
        let mut rng = Rng::from_seed(seed).fork("continuation");
        let mix = Mix::random(&mut rng);
        for number in 1..=limit.min(rng.range(6, 20) as u8) {
            // Each step has its own stream, so it stays the same if a bug fix or another build changes an earlier one.
            let step_rng = Rng::from_seed(rng.next_u64());
            mix.take_step(&mut self.cluster, &self.budget, step_rng);
            after_step(self, number);
        }
    }

    /// Ends all faults. The cluster must recover, unless an invariant is violated already.
    pub(in crate::explore) fn recover(mut self) -> GeneratedRun {
        let recovered_in = if self.violation_count() == 0 {
            self.cluster.director.end_faults(&self.cluster.run);
            self.cluster
                .await_controller()
                .filter(|_| self.await_brokers())
        } else {
            self.cluster.director.end_faults(&self.cluster.run);
            self.cluster.run_for(AFTERMATH);
            None
        };
        let description = format!(
            "{}; continued with other faults and requests",
            self.description
        );
        GeneratedRun::new(self.cluster, description, recovered_in)
    }

    fn await_brokers(&mut self) -> bool {
        let brokers = Nodes::from_ids(self.cluster.run.spec().brokers.clone());
        brokers.0.is_empty()
            || self
                .cluster
                .eventually(Fact::Unfenced(brokers), BROKER_LIVENESS)
                .is_some()
    }

    /// An estimate of the memory that a copy needs.
    pub(crate) fn bytes(&self) -> usize {
        let (run, logs) = (
            &self.cluster.run,
            self.cluster.run.observer().invariants().logs(),
        );
        let node_count = self.cluster.machines().count();
        let stored = |id: NodeId| {
            logs.replica(id)
                .map_or(0, |log| log.end_offset() - log.start_offset())
        };
        let records: i64 = self.cluster.ids().into_iter().map(stored).sum();
        60_000 * node_count
            + 200 * run.observer().journal().len()
            + 600 * self.cluster.command_count()
            + 300 * (records + logs.committed_end()) as usize
    }
}
