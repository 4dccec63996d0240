//! Finds the registrations of nodes that are not running. Kafka finalizes a feature level only if every registration supports it,
//! whether or not its node still exists (KAFKA-20295).

use std::collections::BTreeSet;

use node::NodeView;
use records::NodeId;
use records::feature::Capability;
use releases::KafkaCommand;

use crate::facts::{
    has_capability, is_registered_controller, is_supported, level_name, max_level, requested_levels,
};
use crate::plan::Step;
use crate::plan_runner::PlanRunner;

/// The registration of a controller or broker that is stopped or may no longer exist.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LeftoverRegistration {
    pub id: NodeId,
    owner: NodeKind,
    /// Whether a step has stopped the node. If `false`, the input has no node with this id and role.
    is_stopped: bool,
    /// The feature whose upgrade this registration blocks, and the highest level that it supports; `None` if it blocks none.
    pub(crate) blocks: Option<(String, i16)>,
}

/// The kind of node that registered, which determines the remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NodeKind {
    Voter,
    /// A controller outside the voter set.
    Controller {
        can_unregister: bool,
        is_quorum_static: bool,
    },
    Broker,
}

impl LeftoverRegistration {
    /// Whether the node is a voter that is missing from the input but presumably still running.
    pub(crate) fn is_absent_voter(&self) -> bool {
        self.owner == NodeKind::Voter && !self.is_stopped
    }

    fn name(&self) -> String {
        match self.owner {
            NodeKind::Voter => format!("voter {}", self.id),
            NodeKind::Controller { .. } => format!("controller {}", self.id),
            NodeKind::Broker => format!("broker {}", self.id),
        }
    }

    pub(crate) fn headline(&self, step: usize) -> String {
        let name = self.name();
        match (self.owner, &self.blocks) {
            _ if self.is_absent_voter() => {
                format!("step {step} cannot be rehearsed without {name}")
            }
            (NodeKind::Voter, None) => format!("{name} stays stopped"),
            (NodeKind::Voter, Some(_)) => {
                format!("the request is refused: the stopped {name} blocks step {step}")
            }
            (_, Some(_)) => format!(
                "the request is refused: the leftover registration of {name} blocks step {step}"
            ),
            (_, None) => format!("a leftover registration of {name} can block upgrades"),
        }
    }

    pub(crate) fn explanation(&self) -> String {
        let state = match (self.owner, self.is_stopped) {
            (NodeKind::Controller { .. }, true) => "is stopped and not a voter",
            (NodeKind::Controller { .. }, false) => "is neither a voter nor a given controller",
            (_, true) => "is stopped",
            (NodeKind::Voter, false) => "is not given, so no step has upgraded it",
            (NodeKind::Broker, false) => "is not a given broker, and seems to be out of use",
        };
        let effect = match &self.blocks {
            Some((feature, level)) => format!("it is still registered with {feature} up to {}", level_name(feature, *level)),
            None => "while it is registered, Kafka refuses every feature level that its last release lacks".to_owned(),
        };
        format!("{} {state}; {effect}", self.name())
    }

    pub(crate) fn remedy(&self) -> String {
        let (id, name) = (self.id, self.name());
        let command = |form: KafkaCommand| form.with(&[("ID", &id.to_string())]);
        let unregister = format!(
            "unregister it (`{}`)",
            command(KafkaCommand::UnregisterController)
        );
        let removal = match self.owner {
            NodeKind::Voter if self.is_stopped => {
                return format!(
                    "start {name} on the release of the others; to retire it, also remove it from the voters"
                );
            }
            NodeKind::Voter => return format!("give {name} with -c, and rehearse again"),
            NodeKind::Broker => format!(
                "reassign any replicas, and unregister it (`{}`)",
                command(KafkaCommand::UnregisterBroker)
            ),
            NodeKind::Controller {
                can_unregister: true,
                ..
            } => unregister,
            NodeKind::Controller {
                is_quorum_static, ..
            } => {
                // The remedy starts an observer that replaces the stale registration, which works only in a dynamic quorum.
                let prerequisite = if is_quorum_static {
                    "raise kraft.version to 1, which needs 4.1 and cannot be undone; then "
                } else {
                    ""
                };
                format!(
                    "{prerequisite}(1) start a controller with node.id={id} on the new release, formatted with --no-initial-controllers; (2) raise the level; (3) stop that controller; (4) from metadata.version 4.4-IV2 on, {unregister}"
                )
            }
        };
        if self.is_stopped {
            format!("to retire {name}: {removal}")
        } else {
            format!("if {name} still exists, give it with -c; if it is gone: {removal}")
        }
    }
}

impl PlanRunner<'_> {
    /// The leftover registrations after a step. Empty without an active controller.
    pub(super) fn leftovers(&self, step: Option<&Step>) -> Vec<LeftoverRegistration> {
        let Some(active) = self.run().active_process() else {
            return Vec::new();
        };
        let mut requested = step.map_or_default(requested_levels);
        // If the active controller does not support the level, the update is rejected regardless of the registrations.
        let is_possible =
            |&(feature, level): &(&str, i16)| is_supported(feature, level, active.rules());
        if !requested.iter().all(is_possible) || self.run().last_request_succeeded() {
            requested.clear();
        }
        let leftover = |id, owner, max_level: &dyn Fn(&str) -> i16| LeftoverRegistration {
            id,
            owner,
            is_stopped: self.stopped.contains(&id),
            blocks: requested
                .iter()
                .find(|(feature, level)| max_level(feature) < *level)
                .map(|(feature, _)| ((*feature).to_owned(), max_level(feature))),
        };
        let (cluster, mut leftovers) = (active.image().cluster(), Vec::new());
        for controller in cluster.controllers() {
            let id = NodeId(controller.controller_id);
            if self.stopped.contains(&id) || !self.is_controller(id) {
                leftovers.push(leftover(id, controller_kind(active, id), &|name| {
                    let mut features = controller.features.iter();
                    let feature = features.find(|feature| feature.name == name);
                    feature.map_or(0, |feature| feature.max_supported_version)
                }));
            }
        }
        for broker in cluster.brokers() {
            let id = NodeId(broker.broker_id);
            let machine = self.machine(id);
            let lost_role =
                machine.is_some_and(|machine| !machine.has_role(config::ProcessRole::Broker));
            let is_unused = self.unused_brokers.iter().any(|ids| ids.contains(&id));
            if lost_role || self.stopped.contains(&id) || is_unused {
                let mut leftover = leftover(id, NodeKind::Broker, &|name| max_level(broker, name));
                leftover.is_stopped |= lost_role;
                leftovers.push(leftover);
            }
        }
        leftovers.retain(|leftover| leftover.blocks.is_some() || !leftover.is_absent_voter());
        leftovers
    }

    /// The former voters that `controller.quorum.voters` of a voter still lists, and that have no registration. As the active
    /// controller, that voter refuses every feature update (`reasonNotSupported` in `4.4:metadata/…/controller/FeatureControlManager.java`).
    pub(super) fn unregistered_former_voters(&self) -> BTreeSet<NodeId> {
        let Some(active) = self.run().active_process() else {
            return BTreeSet::new();
        };
        let has_registrations = has_capability(active, Capability::ControllerRegistration);
        let machines = self.run().world().machines();
        let voters = machines
            .filter(|machine| has_registrations && active.voters().voter(machine.id()).is_some());
        let listed = voters.flat_map(|machine| &machine.config().server().quorum_voters);
        let is_gone = |id: &NodeId| {
            active.log_kraft_version() > 0
                && active.voters().voter(*id).is_none()
                && !is_registered_controller(active, *id)
        };
        listed.map(|(id, _)| *id).filter(is_gone).collect()
    }
}

fn controller_kind(active: NodeView<'_>, id: NodeId) -> NodeKind {
    if active.voters().voter(id).is_some() {
        return NodeKind::Voter;
    }
    NodeKind::Controller {
        can_unregister: has_capability(active, Capability::ControllerUnregistration),
        is_quorum_static: active.log_kraft_version() == 0,
    }
}
