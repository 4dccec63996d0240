//! Decides which commands shrinking may remove without causing a trivial failure, such as a timeout behind an unhealed partition.

use std::collections::BTreeSet;

use engine::run::Run;
use invariants::{LIVENESS_PROPERTIES, Symptom};
use scenario::Command;
use scenario::action::{
    Action, ClockChange, Declaration, DiskAction, MachineAction, NetworkAction, NodeSelector,
    Nodes, ProcessAction,
};
use world::DiskState;

use super::failure::Failure;
use super::script::Script;

/// The commands that shrinking may remove.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Removable {
    /// All commands except those that select the release, its bugs, what is accepted, connection errors, and `lan`.
    Anything,
    /// Only faults. Removing a command that ends a fault, or a request, could make a liveness condition unreachable.
    Faults,
    /// Faults and requests. If every node runs on its own disk and reaches the others, no request is needed to elect a leader.
    FaultsAndRequests,
}

impl Removable {
    pub(super) fn of(failure: &Failure) -> Self {
        let mut liveness_properties = LIVENESS_PROPERTIES.iter();
        if liveness_properties.any(|property| property.id == failure.id) {
            Removable::Faults
        } else {
            Removable::Anything
        }
    }

    /// Like [`Self::of`], if the `run` of `script` up to the failure is known.
    pub(super) fn after(failure: &Failure, script: &Script, run: &Run) -> Self {
        let actions = script.commands.iter().filter_map(Command::action);
        let mut actions = actions
            .skip_while(|action| !matches!(action, Action::Process(ProcessAction::Start(..))));
        let mut machines = run.world().machines();
        let is_whole = run.world().network().is_healthy()
            && machines.all(|machine| machine.process().is_some() && !machine.is_paused())
            && !actions.any(|action| matches!(action, Action::Disk(_)));
        if failure.symptom == Symptom::NoActiveController && is_whole {
            Removable::FaultsAndRequests
        } else {
            Self::of(failure)
        }
    }

    pub(super) fn allows(self, command: &Command) -> bool {
        match self {
            Removable::Anything => !matches!(
                command,
                Command::Declaration(
                    Declaration::Release(_)
                        | Declaration::With(_)
                        | Declaration::Without(_)
                        | Declaration::ConnectionErrors
                        | Declaration::Environment(_)
                        | Declaration::Accept(_)
                )
            ),
            Removable::Faults => command.action().is_some_and(is_fault),
            Removable::FaultsAndRequests => {
                Removable::Faults.allows(command) || command.client_action().is_some()
            }
        }
    }
}

pub(super) fn is_fault(action: &Action) -> bool {
    match action {
        Action::Process(process) => !matches!(
            process,
            ProcessAction::Start(..) | ProcessAction::Resume(_) | ProcessAction::Disarm(_)
        ),
        Action::Network(network) => !matches!(
            network,
            NetworkAction::Heal | NetworkAction::HealLink(..) | NetworkAction::HealOneWay(_)
        ),
        Action::Machine(machine) => !matches!(
            machine,
            MachineAction::Clock(_, ClockChange::Steady)
                | MachineAction::Disk(_, DiskState::Healthy)
        ),
        Action::Disk(_) | Action::Client(_) | Action::Let(..) => false,
    }
}

/// Whether only a minority of the voters loses data on disk; `false` if a damaged node is not named by its id.
pub(super) fn majority_keeps_its_disks(script: &Script) -> bool {
    let mut damaged = BTreeSet::new();
    let mut formatted = BTreeSet::new();
    let ids = |nodes: &Nodes| -> Vec<_> {
        let ids = nodes.0.iter().map(|node| match node.value {
            NodeSelector::Number(id) => Some(id),
            _ => None,
        });
        ids.collect()
    };
    for action in script.commands.iter().filter_map(Command::action) {
        match action {
            Action::Process(
                ProcessAction::LoseUnsynced(nodes, _) | ProcessAction::Flip { nodes, .. },
            )
            | Action::Disk(DiskAction::Wipe(nodes)) => damaged.extend(ids(nodes)),
            Action::Disk(DiskAction::Restore { node, .. }) => damaged.extend([node.value.id()]),
            Action::Disk(DiskAction::Format(format)) => {
                let targets = ids(&format.nodes).into_iter();
                damaged.extend(targets.filter(|id| !formatted.insert(*id)));
            }
            _ => {}
        }
    }
    let are_all_ids_known = damaged.iter().all(Option::is_some);
    are_all_ids_known && damaged.len() * 2 < script.voters().len().max(1)
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_open_ended_pause_is_a_fault() {
        let pause = scenario::parse_command("pause 1").unwrap();
        assert!(super::Removable::Faults.allows(&pause));
    }
}
