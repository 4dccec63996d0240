//! Makes random metadata changes between the steps of an upgrade path, and checks the metadata against a reference model after each step.

use determinism::{Rng, Time};
use quorum_controller::request::Execution;
use scenario::Spanned;
use scenario::action::{ClientAction, UpgradeType};
use workload::Cluster;

use super::plan::Step;

const REQUESTS_PER_STEP: u64 = 12;
/// The time for every follower to fetch and load the last change.
const SETTLE_TIME: Time = Time::from_millis(600);

/// The metadata changes and checks around the steps of one run.
#[derive(Clone, Debug)]
pub struct StepAudit {
    /// Generates the metadata changes. `None` if the upgrade path has broker processes, which change the metadata themselves.
    request_rng: Option<Rng>,
}

impl StepAudit {
    /// The audit of the run with `seed`.
    pub fn new(seed: u64, has_brokers: bool) -> Self {
        let request_rng = (!has_brokers).then(|| Rng::from_seed(seed).fork("audit"));
        StepAudit { request_rng }
    }

    /// Before a feature update, upgrades the scripted brokers (registrations without a process), which would otherwise block it.
    pub(crate) fn before_step(&self, cluster: &mut Cluster, step: &Step) {
        if matches!(step, Step::UpdateFeature { .. }) {
            self.upgrade_brokers(cluster);
        }
    }

    fn upgrade_brokers(&self, cluster: &mut Cluster) {
        let leader = cluster.run.active_process();
        if let Some(node) = leader.filter(|_| self.request_rng.is_some()) {
            cluster.request(ClientAction::AmendBrokers(node.rules().release));
        }
    }

    pub(crate) fn after_step(&mut self, cluster: &mut Cluster, is_last_step: bool) {
        cluster.audit();
        if is_last_step && cluster.run.active().is_some() {
            // Few paths enable eligible leader replicas, so enable them here to cover the config changes. Older controllers reject it.
            self.upgrade_brokers(cluster);
            let [feature, level] = ["eligible.leader.replicas.version", "1"]
                .map(|word| Spanned::unspanned(word.to_owned()));
            cluster.request(ClientAction::UpdateFeature {
                feature,
                level,
                change: UpgradeType::Upgrade,
                execution: Execution::Apply,
            });
        }
        if let Some(rng) = &mut self.request_rng {
            cluster.change_metadata(rng, REQUESTS_PER_STEP);
        }
        cluster.run_for(SETTLE_TIME);
        cluster.audit();
    }
}
