//! Finds a cut, pause or disk fault that the commands of a scenario have not ended.

use std::collections::BTreeSet;

use disk::DiskState;
use records::NodeId;
use scenario::action::{MachineAction, NetworkAction, NodeSelector, ProcessAction};
use scenario::verbs::time::{Roll, Timing};
use scenario::{Action, Command, Spanned};

/// The kinds of faults, each named by the command that ends it, in the order in which they are suspected.
const ENDS: [&str; 3] = [HEAL, RESUME, WORKS];
const HEAL: &str = "heal";
const RESUME: &str = "resume all";
const WORKS: &str = "disk all works";

/// Directed links, or nodes as links to themselves. `None` if a role such as `leader` selects them.
type Targets = Option<BTreeSet<(NodeId, NodeId)>>;
type Side<'a> = &'a [Spanned<NodeSelector>];

/// Of each kind, the faults among `commands` that no later one may have ended, and the command that ends them. `all` has the nodes.
pub(super) fn open_faults<'a>(
    commands: impl Iterator<Item = &'a Command>,
    all: &BTreeSet<NodeId>,
) -> Vec<(Vec<&'a Command>, &'static str)> {
    let mut open: Vec<(&'static str, &Command, Targets)> = Vec::new();
    for command in commands {
        match effect(command.deferred().unwrap_or(command), all) {
            // A deferred fault may not have begun.
            Some((kind, true, targets)) if command.deferred().is_none() => {
                open.push((kind, command, targets));
            }
            Some((ended_kind, false, ended)) => {
                open.retain_mut(|(kind, _, targets)| match (targets, &ended) {
                    _ if *kind != ended_kind => true,
                    (Some(targets), Some(ended)) => {
                        targets.retain(|target| !ended.contains(target));
                        !targets.is_empty()
                    }
                    _ => false,
                });
            }
            _ => {}
        }
    }
    let of_kind = |end| {
        let faults = open.iter().filter(|(kind, ..)| *kind == end);
        let faults: Vec<_> = faults.map(|(_, fault, _)| *fault).collect();
        (!faults.is_empty()).then_some((faults, end))
    };
    ENDS.into_iter().filter_map(of_kind).collect()
}

/// The kind of fault that a command concerns, whether it begins or ends it, and where.
fn effect(command: &Command, all: &BTreeSet<NodeId>) -> Option<(&'static str, bool, Targets)> {
    use ProcessAction::{Crash, LoseUnsynced, Pause, Resume, Stop};
    let each = |nodes: Side<'_>| Some(ids(nodes, all)?.into_iter().map(|id| (id, id)).collect());
    Some(match command {
        Command::Action(Action::Network(action)) => {
            let (begins, targets) = network_effect(action, all)?;
            (HEAL, begins, targets)
        }
        Command::Action(Action::Process(Pause(nodes, None))) => (RESUME, true, each(&nodes.0)),
        Command::Action(Action::Process(
            Resume(nodes) | Crash(nodes) | Stop(nodes, _) | LoseUnsynced(nodes, _),
        ))
        | Command::Timing(Timing::Restart(nodes, _) | Timing::Roll(Roll { nodes, .. })) => {
            (RESUME, false, each(&nodes.0))
        }
        Command::Action(Action::Machine(MachineAction::Disk(nodes, state))) => {
            (WORKS, *state != DiskState::Healthy, each(&nodes.0))
        }
        _ => return None,
    })
}

fn network_effect(action: &NetworkAction, all: &BTreeSet<NodeId>) -> Option<(bool, Targets)> {
    use NetworkAction::{Cut, CutOneWay, Heal, HealLink, HealOneWay, Isolate, Split};
    let one = |node| ids(std::slice::from_ref(node), all);
    let sides: Option<Vec<BTreeSet<NodeId>>> = match action {
        Cut(a, b) | HealLink(a, b) => [a, b].into_iter().map(one).collect(),
        CutOneWay(link) | HealOneWay(link) => [&link.from, &link.to].into_iter().map(one).collect(),
        Isolate(nodes) => ids(&nodes.0, all).map(|inside| vec![all - &inside, inside]),
        Split(sides) => sides.iter().map(|side| ids(&side.0, all)).collect(),
        Heal
        | NetworkAction::Loss {
            parts_per_million: 1..,
            ..
        } => None,
        _ => return None,
    };
    let is_one_way = matches!(action, CutOneWay(_) | HealOneWay(_));
    let links = sides.map(|sides| {
        let mut links = BTreeSet::new();
        for (at, side) in sides.iter().enumerate() {
            for &to in sides[at + 1..].iter().flatten() {
                for &from in side.iter().filter(|from| **from != to) {
                    links.insert((from, to));
                    links.extend((!is_one_way).then_some((to, from)));
                }
            }
        }
        links
    });
    Some((
        !matches!(action, Heal | HealLink(..) | HealOneWay(_)),
        links,
    ))
}

fn ids(side: Side<'_>, all: &BTreeSet<NodeId>) -> Option<BTreeSet<NodeId>> {
    let mut ids = BTreeSet::new();
    for selector in side {
        match selector.value {
            NodeSelector::Number(id) => _ = ids.insert(id),
            NodeSelector::All => ids.extend(all),
            _ => return None,
        }
    }
    Some(ids)
}
