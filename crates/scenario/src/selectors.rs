//! Lists the nodes that a command names.

use crate::action::{
    Action, ClientAction, Declaration, DiskAction, FileRef, NetworkAction, NodeSelector, Nodes,
};
use crate::condition::{Condition, Fact};
use crate::verbs::inspection::Inspection;
use crate::verbs::time::Timing;
use crate::{Command, Spanned, quantifier};

type Selectors = Vec<Spanned<NodeSelector>>;

impl Command {
    /// The ids, roles and names in this command and in its condition, without those of a nested command.
    pub fn selectors(&self) -> Selectors {
        let mut selectors = match self {
            Command::Declaration(
                Declaration::Set { node, .. } | Declaration::Unset { node, .. },
            ) => Vec::from_iter(node.clone()),
            Command::Action(action) => action.selectors(),
            Command::Timing(Timing::Admin(request)) => of_request(request),
            Command::Timing(Timing::Roll(roll)) => roll.nodes.0.clone(),
            Command::Timing(Timing::MakeLeader(node, _)) => vec![node.clone()],
            Command::Inspection(Inspection::Diff(a, b)) => vec![a.clone(), b.clone()],
            Command::Timing(Timing::Restart(nodes, _) | Timing::Upgrade(nodes, _))
            | Command::Inspection(
                Inspection::Files(nodes)
                | Inspection::Log(nodes, _)
                | Inspection::Image(nodes)
                | Inspection::Registrations(nodes)
                | Inspection::Callbacks(nodes)
                | Inspection::Versions(nodes),
            ) => nodes.0.clone(),
            _ => Vec::new(),
        };
        selectors.extend(self.condition().into_iter().flat_map(Condition::selectors));
        selectors
    }
}

impl Action {
    /// The ids, roles and names in this action.
    pub fn selectors(&self) -> Selectors {
        match self {
            Action::Disk(action) => of_disk(action),
            Action::Process(action) => action.clone().nodes_mut().0.clone(),
            Action::Machine(action) => action.clone().nodes_mut().0.clone(),
            Action::Network(action) => of_network(action),
            Action::Client(request) => of_request(request),
            Action::Let(_, node) => vec![node.clone()],
        }
    }
}

impl Condition {
    /// The ids, roles and names in this condition.
    pub fn selectors(&self) -> Selectors {
        let facts = self.clauses.iter().map(|clause| clause.fact.unquantified());
        facts.flat_map(of_fact).collect()
    }
}

fn of_file(file: &Spanned<FileRef>) -> Selectors {
    vec![Spanned::new(file.value.node, file.span.clone())]
}

fn of_disk(action: &DiskAction) -> Selectors {
    match action {
        DiskAction::Format(format) => format.nodes.0.clone(),
        DiskAction::Wipe(nodes) => nodes.0.clone(),
        DiskAction::Load { node, .. }
        | DiskAction::BackUp { node, .. }
        | DiskAction::Restore { node, .. } => vec![node.clone()],
        DiskAction::Swap(a, b) | DiskAction::Clone { from: a, to: b } => vec![a.clone(), b.clone()],
        DiskAction::Copy { file, .. }
        | DiskAction::Put { file, .. }
        | DiskAction::Remove(file)
        | DiskAction::Truncate { file, .. }
        | DiskAction::Corrupt { file, .. } => of_file(file),
    }
}

fn of_network(action: &NetworkAction) -> Selectors {
    match action {
        NetworkAction::Resolve { name, to, on, .. } => {
            let clients = on.iter().flat_map(|nodes| &nodes.0);
            std::iter::once(name)
                .chain(to)
                .chain(clients)
                .cloned()
                .collect()
        }
        NetworkAction::Isolate(nodes) => nodes.0.clone(),
        NetworkAction::Split(sides) => sides.iter().flat_map(|side| side.0.clone()).collect(),
        _ => action.link_ends().into_iter().flatten().cloned().collect(),
    }
}

fn of_request(request: &ClientAction) -> Selectors {
    let nodes = request.items().iter().filter_map(|item| match item {
        ClientAction::AddVoter(node)
        | ClientAction::AddVoterWithDirectory { node, .. }
        | ClientAction::RemoveVoter { node, .. }
        | ClientAction::UnregisterController(node)
        | ClientAction::DescribeFeatures(node) => Some(node.clone()),
        _ => None,
    });
    nodes.collect()
}

fn of_fact(fact: &Fact) -> Selectors {
    match fact {
        Fact::Voters(node)
        | Fact::NonVoters(node)
        | Fact::VoterAt(node, _)
        | Fact::Leads(node, _)
        | Fact::Source(_, Some(node))
        | Fact::BootstrapRecords(_, Some(node)) => vec![node.clone()],
        Fact::Voter(id) | Fact::NonVoter(id) => {
            vec![Spanned::new(
                NodeSelector::Number(id.value),
                id.span.clone(),
            )]
        }
        Fact::MovedOn(nodes, _) | Fact::SameLog(nodes) | Fact::SameImage(nodes) => nodes.0.clone(),
        Fact::File(file) => of_file(file),
        // The nodes of the other facts are those that can take a quantifier.
        _ => quantifier::nodes_of(fact).map_or_default(|Nodes(nodes)| nodes),
    }
}
