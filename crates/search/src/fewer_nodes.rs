//! Removes one node from the commands of a scenario.

use engine::run::setting::address;
use itertools::Itertools;
use records::NodeId;
use scenario::action::{
    Action, ClientAction, Declaration, DiskAction, Format, NetworkAction, NodeSelector, Nodes,
};
use scenario::verbs::time::Timing;
use scenario::{Command, Spanned};

/// The command without this node; `None` if nothing is left of it.
pub(super) fn without_node(command: &Command, removed: NodeId) -> Option<Command> {
    let mut command = command.clone();
    let is_kept = match command.inner_mut() {
        Command::Declaration(declaration) => remove_from_declaration(declaration, removed),
        Command::Action(action) => remove_from_action(action, removed),
        Command::Timing(Timing::Admin(request)) => !names_node(request, removed),
        _ => true,
    };
    is_kept.then_some(command)
}

/// Returns whether anything is left of the declaration.
fn remove_from_declaration(declaration: &mut Declaration, removed: NodeId) -> bool {
    match declaration {
        Declaration::Controllers(ids) | Declaration::Observers(ids) | Declaration::Brokers(ids) => {
            ids.retain(|id| id.value != removed);
            !ids.is_empty()
        }
        Declaration::Set { node, value, .. } => {
            // The value may be a server list that includes the removed node.
            let removed_server = address(removed);
            let mut servers = value.split(',').filter(|server| *server != removed_server);
            *value = servers.join(",");
            node.as_ref()
                .is_none_or(|node| node.value.id() != Some(removed))
        }
        Declaration::Unset { node, .. } => node
            .as_ref()
            .is_none_or(|node| node.value.id() != Some(removed)),
        _ => true,
    }
}

/// Returns whether anything is left of the action.
fn remove_from_action(action: &mut Action, removed: NodeId) -> bool {
    let is_removed = |node: &Spanned<NodeSelector>| node.value == NodeSelector::Number(removed);
    match action {
        Action::Disk(DiskAction::Format(Format { nodes, .. }) | DiskAction::Wipe(nodes))
        | Action::Network(NetworkAction::Isolate(nodes)) => retain_others(nodes, removed),
        Action::Process(process) => retain_others(process.nodes_mut(), removed),
        Action::Machine(machine) => retain_others(machine.nodes_mut(), removed),
        Action::Network(NetworkAction::Resolve { name, to, on, .. }) => {
            let has_resolvers = on
                .as_mut()
                .is_none_or(|nodes| retain_others(nodes, removed));
            has_resolvers && !is_removed(name) && !to.as_ref().is_some_and(is_removed)
        }
        Action::Network(NetworkAction::Split(sides)) => {
            sides.retain_mut(|side| retain_others(side, removed));
            sides.len() > 1
        }
        Action::Network(network) => !network.link_ends().into_iter().flatten().any(is_removed),
        Action::Client(request) => !names_node(request, removed),
        // Other disk actions target one or two nodes. If they target the removed node, the smaller scenario is invalid and is discarded.
        Action::Disk(_) | Action::Let(..) => true,
    }
}

fn names_node(request: &ClientAction, id: NodeId) -> bool {
    match request {
        ClientAction::AddVoter(node)
        | ClientAction::AddVoterWithDirectory { node, .. }
        | ClientAction::RemoveVoter { node, .. }
        | ClientAction::DescribeFeatures(node) => node.value == NodeSelector::Number(id),
        _ => false,
    }
}

/// Removes `removed` from `nodes` in place, and returns whether any node is left.
fn retain_others(nodes: &mut Nodes, removed: NodeId) -> bool {
    let removed = NodeSelector::Number(removed);
    nodes.0.retain(|node| node.value != removed);
    !nodes.0.is_empty()
}
