//! Describes the registrations of nodes that are stopped or missing from the input, which can block feature upgrades, and their remedies.

use crate::leftover::{LeftoverRegistration, NodeKind};
use crate::level_name;
use releases::KafkaCommand;

impl LeftoverRegistration {
    fn name(&self) -> String {
        match self.owner {
            NodeKind::Voter => format!("voter {}", self.id),
            NodeKind::Controller { .. } => format!("controller {}", self.id),
            NodeKind::Broker => format!("broker {}", self.id),
        }
    }

    pub(super) fn headline(&self, step: usize) -> String {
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

    pub(super) fn explanation(&self) -> String {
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

    pub(super) fn remedy(&self) -> String {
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
