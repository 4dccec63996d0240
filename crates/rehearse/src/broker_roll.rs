//! Rolling restarts of brokers, including those that are simulated only from their registrations in the metadata.

use std::collections::BTreeSet;

use determinism::Time;
use engine::run::Run;
use records::NodeId;
use releases::Release;
use scenario::action::ClientAction;
use world::STOP_TIMEOUT;

use crate::broker_outcome::OldBroker;
use crate::facts::{is_supported, max_level, underlying_feature};
use crate::plan::{NodeChanges, RollOrder, Step};
use crate::plan_runner::PlanRunner;

impl PlanRunner<'_> {
    /// The broker-only nodes that no step has stopped. Combined nodes are left out, because they are rolled as controllers.
    pub(super) fn broker_only_nodes(&self) -> Vec<NodeId> {
        let mut all = BTreeSet::from_iter(self.cluster.ids());
        all.retain(|id| !self.is_controller(*id));
        all.extend(self.run().registered_brokers().keys());
        all.extend(
            self.fenced_brokers
                .iter()
                .filter(|id| self.is_registered(**id)),
        );
        all.difference(&self.stopped).copied().collect()
    }

    fn is_registered(&self, id: NodeId) -> bool {
        let active = self.run().active_process();
        active.is_some_and(|node| node.image().cluster().broker(id).is_some())
    }

    /// Restarts the brokers one by one, and stops at the first that stays fenced.
    pub(super) fn roll_brokers(
        &mut self,
        ids: &[NodeId],
        release: Release,
        own: Option<&NodeChanges>,
    ) {
        // An operator who rolls a broker has it running, whatever the copied metadata says.
        let returning: Vec<NodeId> = self
            .fenced_brokers
            .extract_if(.., |id| ids.contains(id))
            .collect();
        if !returning.is_empty() {
            for id in returning {
                self.cluster.act(ClientAction::StartBroker(id, None));
            }
            self.cluster.run_for(Time::ZERO);
            self.settle();
        }
        let mut changes = NodeChanges::for_release(ids, release);
        changes.configs = own.map_or_default(|own| own.configs.clone());
        self.roll(&changes, &RollOrder::Given(ids.to_vec()));
    }

    /// Restarts a broker that is known only from its registration. Returns `false` if it did not stop in time.
    pub(super) fn restart_registered_broker(
        &mut self,
        id: NodeId,
        release: Option<Release>,
    ) -> bool {
        if !self.stop_registered_broker(id) {
            return false;
        }
        self.act_now(ClientAction::StartBroker(id, release));
        true
    }

    /// Stops a broker that is known only from its registration. Returns `false` if it did not stop in time.
    pub(super) fn stop_registered_broker(&mut self, id: NodeId) -> bool {
        let is_down = |run: &Run| !run.registered_brokers()[&id].is_up();
        self.cluster.act(ClientAction::StopBroker(id));
        if !self.run_until(STOP_TIMEOUT, is_down) {
            return false;
        }
        self.record_outage(&[id]);
        true
    }

    /// Upgrades the brokers that are not given, and lack the level that the step requests, to the active controller's release. The user
    /// may have left them out of the path as well. Does nothing if the plan has its own broker roll, or if no active controller supports
    /// the level. Returns whether the plan can continue.
    pub(super) fn roll_absent_brokers(&mut self, step: &Step) -> bool {
        let Some(&(feature, level, _)) = step.feature_updates().first() else {
            return true;
        };
        let Some(active) = self.run().active_process() else {
            return true;
        };
        let (feature, mut steps) = (underlying_feature(feature), self.plan.steps.iter());
        if !step.needs_success()
            || steps.any(|step| step.broker_release().is_some())
            || !is_supported(feature, level, active.rules())
        {
            return true;
        }
        let mut absent = self.broker_only_nodes();
        absent.retain(|id| self.machine(*id).is_none());
        let old = absent.into_iter().filter_map(|id| {
            let max_level = max_level(active.image().cluster().broker(id)?, feature);
            (max_level < level).then_some(OldBroker { max_level, id })
        });
        let (old, release): (Vec<OldBroker>, _) = (old.collect(), active.rules().release);
        let ids: Vec<NodeId> = old.iter().map(|broker| broker.id).collect();
        self.brokers.implied_roll = (!old.is_empty()).then(|| (release, old.into_iter().collect()));
        self.roll_brokers(&ids, release, None);
        self.stopped_after.is_none()
    }
}
