//! What a path says about the cluster before its first start.

use std::collections::BTreeSet;

use config::{ProcessRole, ServerConfig};
use records::NodeId;
use scenario::action::{
    ClientAction, Declaration, DiskAction, Format, NodeSelector, Nodes, ProcessAction,
    ReformatPolicy,
};
use scenario::{Action, Command};

use super::line::{Entry, PathLine};
use crate::command_step::{named_id, named_ids};

/// How a new cluster is formatted, and the nodes that it must begin without.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Setup {
    /// The controllers that a step adds to the voters, and no earlier step removes or reformats.
    pub added: BTreeSet<NodeId>,
    /// The nodes that a step formats for the first time.
    pub formatted: BTreeSet<NodeId>,
    /// The `format` commands before the first start, each with its location.
    pub formats: Vec<(Format, Option<String>)>,
}

fn command(line: &PathLine) -> Option<&Command> {
    Some(&line.step()?.command)
}

fn format(line: &PathLine) -> Option<&Format> {
    match command(line)? {
        Command::Action(Action::Disk(DiskAction::Format(format))) => Some(format),
        _ => None,
    }
}

impl Setup {
    /// Reads a whole path.
    pub fn of(lines: &[PathLine]) -> Self {
        let (head, steps) = Self::split(lines);
        let formats = head
            .iter()
            .filter_map(|line| Some((format(line)?.clone(), line.location.clone())));
        let mut setup = Setup {
            formats: formats.collect(),
            ..Setup::default()
        };
        let mut initial = BTreeSet::new();
        let id_of = |node| Vec::from_iter(named_id(node));
        for command in steps.iter().filter_map(command) {
            let (set, ids) = match (command, command.client_action()) {
                (_, Some(ClientAction::RemoveVoter { node, .. })) => (None, id_of(node)),
                (_, Some(ClientAction::AddVoter(node))) => (Some(&mut setup.added), id_of(node)),
                (Command::Action(Action::Disk(DiskAction::Wipe(nodes))), _) => {
                    (None, named_ids(nodes))
                }
                (Command::Action(Action::Disk(DiskAction::Format(format))), _) => {
                    match format.formatted {
                        None => (Some(&mut setup.formatted), named_ids(&format.nodes)),
                        Some(ReformatPolicy::Again) => (None, named_ids(&format.nodes)),
                        Some(ReformatPolicy::IgnoreFormatted) => continue,
                    }
                }
                _ => continue,
            };
            match set {
                Some(later) => later.extend(ids.into_iter().filter(|id| !initial.contains(id))),
                None => initial.extend(ids),
            }
        }
        setup
    }

    /// Whether a line can stand before the first start.
    pub fn can_precede_start(line: &PathLine) -> bool {
        matches!(line.entry, Entry::StartOrder(_))
            || format(line).is_some_and(|earlier| earlier.formatted != Some(ReformatPolicy::Again))
            || matches!(
                command(line),
                Some(Command::Declaration(
                    Declaration::Set { .. } | Declaration::Unset { .. }
                ))
            )
    }

    /// Whether a `format` describes a cluster, and not a node that joins one.
    pub fn is_of_cluster(format: &Format) -> bool {
        format.metadata_version.is_some()
            || !(format.features.is_empty() && format.scram.is_empty())
            || named_ids(&format.nodes).len() < format.nodes.0.len()
    }

    /// The lines of the first start, and the others. The former end with `start all`, or else with the last `format` of the cluster.
    pub(super) fn split(lines: &[PathLine]) -> (&[PathLine], &[PathLine]) {
        let first_step = lines.iter().position(|line| !Self::can_precede_start(line));
        let count = first_step.unwrap_or(lines.len());
        let start = Command::Action(ProcessAction::Start(Nodes::all(), None).into());
        if lines.get(count).and_then(command) == Some(&start) {
            return lines.split_at(count + 1);
        }
        let mut formats = lines[..count].iter().map(format);
        let last = formats.rposition(|format| format.is_some_and(Self::is_of_cluster));
        lines.split_at(last.map_or(0, |index| index + 1))
    }

    /// Whether the steps add or format this node.
    pub fn is_later(&self, id: NodeId) -> bool {
        self.added.contains(&id) || self.formatted.contains(&id)
    }

    /// The command that formats a node before the first start; `None` if it gets the defaults.
    pub fn format_of(&self, server: &ServerConfig) -> Option<&Format> {
        let is_selected = |selector| match selector {
            NodeSelector::Number(id) => id == server.node_id,
            NodeSelector::Controllers => server.has_role(ProcessRole::Controller),
            NodeSelector::Brokers => server.has_role(ProcessRole::Broker),
            _ => true,
        };
        let mut formats = self.formats.iter().map(|(format, _)| format);
        formats.find(|format| format.nodes.0.iter().any(|node| is_selected(node.value)))
    }
}
