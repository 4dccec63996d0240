//! Removes one node from the commands of a scenario.

use engine::run::setting::address;
use records::NodeId;
use scenario::action::{
    Action, ClientAction, Declaration, DiskAction, LinkEnds, NetworkAction, NodeSelector, Nodes,
};
use scenario::verbs::time::Timing;
use scenario::{Command, Spanned};

/// The command without this node; `None` if nothing is left of it.
pub(super) fn without_node(command: &Command, removed: NodeId) -> Option<Command> {
    let mut command = command.clone();
    match command.inner_mut() {
        Command::Declaration(declaration) => {
            *declaration = declaration_without(declaration, removed)?;
        }
        Command::Action(action) => *action = action_without(action, removed)?,
        Command::Timing(Timing::Admin(request)) => {
            action_without(&Action::Client(request.clone()), removed)?;
        }
        _ => {}
    }
    Some(command)
}

fn declaration_without(declaration: &Declaration, removed: NodeId) -> Option<Declaration> {
    let remaining = |ids: &[Spanned<NodeId>]| {
        let mut ids = ids.to_vec();
        ids.retain(|id| id.value != removed);
        (!ids.is_empty()).then_some(ids)
    };
    let is_removed =
        |node: &Option<Spanned<NodeId>>| node.as_ref().is_some_and(|id| id.value == removed);
    match declaration {
        Declaration::Controllers(ids) => remaining(ids).map(Declaration::Controllers),
        Declaration::Observers(ids) => remaining(ids).map(Declaration::Observers),
        Declaration::Brokers(ids) => remaining(ids).map(Declaration::Brokers),
        Declaration::Set { node, .. } | Declaration::Unset { node, .. } if is_removed(node) => None,
        Declaration::Set { node, key, value } => {
            // The value may be a server list that includes the removed node.
            let servers = value
                .split(',')
                .filter(|server| *server != address(removed));
            Some(Declaration::Set {
                node: node.clone(),
                key: key.clone(),
                value: servers.collect::<Vec<_>>().join(","),
            })
        }
        other => Some(other.clone()),
    }
}

fn action_without(action: &Action, removed: NodeId) -> Option<Action> {
    let is_removed = |node: &Spanned<NodeSelector>| node.value == NodeSelector::Number(removed);
    let touches_removed = |link: &LinkEnds| is_removed(&link.from) || is_removed(&link.to);
    let mut action = action.clone();
    let is_kept = match &mut action {
        Action::Disk(DiskAction::Format(format)) => retain_others(&mut format.nodes, removed),
        Action::Disk(DiskAction::Wipe(nodes)) => retain_others(nodes, removed),
        Action::Process(process) => retain_others(process.nodes_mut(), removed),
        Action::Network(network) => match network {
            NetworkAction::Cut(a, b) | NetworkAction::Break(a, b) | NetworkAction::Mend(a, b) => {
                !is_removed(a) && !is_removed(b)
            }
            NetworkAction::CutOneWay(link)
            | NetworkAction::MendOneWay(link)
            | NetworkAction::Delay(link, _)
            | NetworkAction::Limit(link, _)
            | NetworkAction::Loss {
                link: Some(link), ..
            }
            | NetworkAction::Single {
                link: Some(link), ..
            } => !touches_removed(link),
            NetworkAction::Resolve { name, to, on, .. } => {
                let has_resolvers = on
                    .as_mut()
                    .is_none_or(|nodes| retain_others(nodes, removed));
                has_resolvers && !is_removed(name) && !to.as_ref().is_some_and(is_removed)
            }
            NetworkAction::Isolate(nodes) => retain_others(nodes, removed),
            NetworkAction::Split(sides) => {
                sides.retain_mut(|side| retain_others(side, removed));
                sides.len() > 1
            }
            NetworkAction::Heal
            | NetworkAction::Loss { link: None, .. }
            | NetworkAction::Single { link: None, .. } => true,
        },
        Action::Machine(machine) => retain_others(machine.nodes_mut(), removed),
        Action::Client(
            ClientAction::AddVoter(node)
            | ClientAction::AddVoterWithDirectory { node, .. }
            | ClientAction::RemoveVoter { node, .. }
            | ClientAction::DescribeFeatures(node),
        ) => !is_removed(node),
        // Other disk actions target one or two nodes. If they target the removed node, the smaller scenario is invalid and is discarded.
        Action::Disk(_) | Action::Client(_) => true,
    };
    is_kept.then_some(action)
}

/// Removes `removed` from `nodes` in place, and returns whether any node is left.
fn retain_others(nodes: &mut Nodes, removed: NodeId) -> bool {
    nodes
        .0
        .retain(|node| node.value != NodeSelector::Number(removed));
    !nodes.0.is_empty()
}
