//! The steps that add, replace and retire nodes, and the rolls of brokers. A broker that is not given is simulated from its registration.

use std::collections::BTreeSet;

use determinism::Time;
use engine::run::Run;
use records::NodeId;
use releases::Release;
use scenario::action::{
    ClientAction, DiskAction, Format, FormatVoters, MetadataRequest, ReformatPolicy,
};
use world::STOP_TIMEOUT;

use crate::broker_outcome::OldBroker;
use crate::facts::{is_supported, max_level, underlying_feature};
use crate::plan::{NodeChanges, Step};
use crate::plan_runner::PlanRunner;
use crate::stored::has_files;

impl PlanRunner<'_> {
    /// Stops a node, or a broker that is known only from its registration. Later restarts and rolls skip it.
    pub(super) fn keep_stopped(&mut self, id: NodeId) {
        if self.machine(id).is_some() {
            self.stop(&[id]);
        } else if self.run().brokers().any(|broker| broker.id() == id) {
            self.stop_registered_broker(id);
        }
        self.stopped.insert(id);
    }

    /// Starts a stopped node, and formats it first if its disk is empty.
    pub(super) fn start_stopped(&mut self, id: NodeId, release: Release) {
        if !has_files(self.cluster.machine(id).disk(), "") {
            let format = self.format(id, release);
            self.cluster.act(DiskAction::Format(format));
        }
        self.stopped.remove(&id);
        self.cluster.director.set_next_release(id, release);
        self.start(&[id]);
    }

    pub(super) fn reformat(&mut self, id: NodeId) {
        let format = self.format(id, self.cluster.machine(id).rules().release);
        self.operate(self.pacing(), |operator| operator.reformat(id, format));
        self.stopped.remove(&id);
        self.start(&[id]);
    }

    /// The option with which a node is formatted to join a quorum.
    pub(super) fn voters_option(&self, id: NodeId) -> Option<FormatVoters> {
        let server = self.cluster.machine(id).config().server();
        let is_static = !server.quorum_voters.is_empty();
        (!is_static).then_some(FormatVoters::NoInitialControllers)
    }

    fn format(&self, id: NodeId, release: Release) -> Format {
        // `Again` empties a directory that is already formatted.
        Format {
            formatted: Some(ReformatPolicy::Again),
            ..Format::new([id], Some(release), self.voters_option(id))
        }
    }

    pub(super) fn unregister_broker(&mut self, id: NodeId) {
        // A broker that is not in the input is simulated from its registration alone, so stop it before unregistering it.
        if self.machine(id).is_none() {
            self.keep_stopped(id);
        }
        let request = MetadataRequest::UnregisterBroker(id);
        self.send(&ClientAction::Metadata(request));
    }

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
            self.start_registered_brokers(returning);
            self.settle();
        }
        let mut changes = NodeChanges::for_release(ids, release);
        changes.configs = own.map_or_default(|own| own.configs.clone());
        self.roll(&changes, Some(ids.to_vec()));
    }

    pub(super) fn start_registered_brokers(&mut self, ids: Vec<NodeId>) {
        for id in ids {
            self.cluster.act(ClientAction::StartBroker(id, None));
        }
        self.cluster.run_for(Time::ZERO);
    }

    /// Restarts a broker that is known only from its registration. Returns `false` if it did not stop in time.
    pub(super) fn restart_registered_broker(
        &mut self,
        id: NodeId,
        release: Option<Release>,
    ) -> bool {
        let has_stopped = self.stop_registered_broker(id);
        if has_stopped {
            self.act_now(ClientAction::StartBroker(id, release));
        }
        has_stopped
    }

    /// Stops a broker that is known only from its registration. Returns `false` if it did not stop in time.
    fn stop_registered_broker(&mut self, id: NodeId) -> bool {
        let is_down = |run: &Run| !run.registered_brokers()[&id].is_up();
        self.cluster.act(ClientAction::StopBroker(id));
        self.run_until(STOP_TIMEOUT, is_down)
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
