//! Evaluates `caught-up`: a node's replica, loader, controller and registration are all up to date.

use determinism::Time;
use node::{NodeView, RegistrationState, Thread};
use records::NodeId;
use records::feature::Capability;
use records::metadata::MetadataRecord;
use world::Machine;

use super::{Reason, is_running};
use crate::run::Run;

impl Run {
    pub(super) fn is_caught_up(&self, machine: &Machine, reason: &mut Reason) -> bool {
        let (true, Some(node)) = (is_running(machine, reason), machine.process()) else {
            return false;
        };
        if machine.is_starting(self.now()) {
            reason.set("it is starting");
            return false;
        }
        let Some(leader) = self.leading_process() else {
            reason.set(super::NO_LEADER);
            return false;
        };
        let why = self.why_behind(node, leader);
        why.inspect(|why| reason.set(why)).is_none()
    }

    fn was_unregistered(&self, id: NodeId) -> bool {
        let mut records = self.committed_records();
        records.any(|entry| {
            matches!(&entry.record, MetadataRecord::UnregisterController(removal)
            if removal.controller_id == id.0)
        })
    }

    /// Whether a known bug in metadata deltas made the loader's image differ from the controller's. The invariant SNAP-3 reports that,
    /// and the images never converge.
    pub(super) fn has_diverged_image(&self, node: NodeView<'_>) -> bool {
        let (rules, local, loaded) = (&node.rules().safeguards, node.newest_image(), node.image());
        let differs = !rules.deletion_clears_new_configs.is_present()
            && local.configs() != loaded.configs()
            || !rules.deletion_keeps_other_users.is_present() && local.scram() != loaded.scram();
        let mut violations = self.observer.invariants().violations().iter();
        differs && violations.any(|violation| violation.id == "SNAP-3")
    }

    /// Why a node has not caught up with the leader; `None` if it has.
    fn why_behind(&self, node: NodeView<'_>, leader: NodeView<'_>) -> Option<&'static str> {
        let leader_and_epoch = leader.leader_and_epoch();
        let follows = node.leader_and_epoch() == leader_and_epoch;
        let (true, Some(committed)) = (follows, node.high_watermark()) else {
            return Some("it does not follow the leader");
        };
        let image_loader = node.loader()?;
        if image_loader.leader != leader_and_epoch {
            return Some("its listeners do not know the leader");
        }
        if image_loader.offset + 1 < committed || image_loader.is_catching_up {
            return Some("it has not loaded the committed records");
        }
        if !node.has_controller() {
            return None;
        }
        if node.next_at(Thread::Controller) <= self.now()
            || (!node.is_active()
                && node.newest_image().hash() != image_loader.image.hash()
                && !self.has_diverged_image(node))
        {
            return Some("its controller has not replayed the committed records");
        }
        why_unregistered(node).filter(|_| !self.stays_unregistered(node))
    }

    /// Kafka does not register again if the removal arrives before the response to the registration.
    pub(super) fn stays_unregistered(&self, node: NodeView<'_>) -> bool {
        node.image().cluster().controller(node.id()).is_none()
            && node.registration_state() == RegistrationState::Pending
            && node.next_at(Thread::Registration) == Time::MAX
            && self.was_unregistered(node.id())
    }
}

fn why_unregistered(node: NodeView<'_>) -> Option<&'static str> {
    // A node that knows no voters (an observer of a static quorum) cannot find the leader's address, so it is not expected to register.
    node.voters().voter_keys().next()?;
    let version = node.image().features().metadata_version()?;
    let features = node.rules().features;
    if !features.supports(version, Capability::ControllerRegistration) {
        return None;
    }
    let registration = node.image().cluster().controller(node.id());
    let (Some(registration), RegistrationState::Settled) =
        (registration, node.registration_state())
    else {
        return Some("it is not registered");
    };
    let mut configured_endpoints = node.config().endpoints().iter();
    let endpoints_match = configured_endpoints.all(|(_, at)| {
        let mut registered = registration.end_points.iter();
        registered.any(|endpoint| endpoint.host == *at.host && endpoint.port == at.port)
    });
    (!endpoints_match)
        .then_some("it is registered at another address than the one at which it is reached")
}
