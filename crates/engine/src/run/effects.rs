//! Follows each command until it has had its effect, or cannot have it any more.

use std::collections::BTreeSet;

use determinism::Time;
use records::NodeId;
use releases::definitions::Definitions;
use releases::{Release, of_listener};
use scenario::action::{Declaration, NodeSelector, Nodes};
use scenario::{Problem, Span};
use world::{
    Direction, DiskFault, DiskState, FaultEffect, LinkState, Machine, Network, Resolved, SimDisk,
};

use super::Run;
use crate::observer::ResponseCode;

/// What came of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// A format, a start or a request has succeeded.
    Granted,
    Refused(Refusal),
    None,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    Format,
    Start(NodeId),
    /// The number of the request, if one was sent.
    Request(Option<u32>),
}

/// An effect that takes time to show.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Awaited {
    Fault(NodeId, DiskFault),
    /// With the count of hindered operations before.
    DiskState(NodeId, u64),
    /// With the count of such messages before.
    Link(Direction, Impairment, u64),
    /// The index of a rule for messages.
    Rule(usize),
    /// The key of a property of one node.
    Property(NodeId, String),
    /// The id of a known bug that was added or removed.
    Bug(String),
    DefaultRelease,
    Response(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Impairment {
    Cut,
    Delay(Time),
    Limit,
    Name(Resolved),
}

impl Impairment {
    pub(super) fn is_in_force(self, network: &Network, direction: Direction) -> bool {
        match self {
            Impairment::Cut => network.state(direction) == LinkState::Cut,
            Impairment::Delay(delay) => network.delay(direction) == delay,
            Impairment::Limit => network.is_limited(direction),
            Impairment::Name(to) => network.resolved(direction) == to,
        }
    }

    /// The messages that it would have met so far.
    pub(super) fn messages(self, network: &Network, direction: Direction) -> u64 {
        let traffic = network.traffic(direction);
        match self {
            Impairment::Cut => traffic.cut,
            Impairment::Delay(_) | Impairment::Limit => traffic.passed,
            Impairment::Name(_) => traffic.misdirected,
        }
    }
}

#[derive(Clone, Debug)]
struct Pending {
    /// One effect is enough for all that have this number, such as the links of `isolate`.
    group: u32,
    span: Span,
    awaited: Awaited,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Effects {
    /// Random runs follow only their disk faults.
    pub(crate) is_followed: bool,
    /// The position of the command that is being performed.
    pub(super) span: Span,
    group: u32,
    pending: Vec<Pending>,
    /// The groups with pending members that have had an effect.
    effective: BTreeSet<u32>,
    known: Vec<(Effect, Problem)>,
}

impl Effects {
    /// Begins a command, or a part of it that needs an effect of its own.
    pub(super) fn begin(&mut self, span: &Span) {
        (self.span, self.group) = (span.clone(), self.group + 1);
    }

    pub(super) fn note(&mut self, effect: Effect, why: impl FnOnce() -> String) {
        if self.is_followed {
            self.known
                .push((effect, Problem::new(self.span.clone(), why())));
        }
    }

    pub(super) fn expect(&mut self, awaited: Awaited) {
        if self.is_followed || matches!(awaited, Awaited::Fault(..)) {
            let (group, span) = (self.group, self.span.clone());
            self.pending.push(Pending {
                group,
                span,
                awaited,
            });
        }
    }

    /// What has become known since the last call.
    pub(crate) fn take(&mut self) -> Vec<(Effect, Problem)> {
        std::mem::take(&mut self.known)
    }

    /// Stops waiting for those that `has_happened` has an answer for.
    fn settle(&mut self, mut has_happened: impl FnMut(&Awaited) -> Option<bool>) {
        let mut ended = Vec::new();
        self.pending.retain(|one| {
            let answer = has_happened(&one.awaited);
            self.effective
                .extend((answer == Some(true)).then_some(one.group));
            ended.extend((answer == Some(false)).then(|| one.clone()));
            answer.is_none()
        });
        let open: BTreeSet<u32> = self.pending.iter().map(|one| one.group).collect();
        ended.retain(|one| {
            self.is_followed && !open.contains(&one.group) && !self.effective.contains(&one.group)
        });
        self.known
            .extend(ended.iter().map(|one| (Effect::None, one.in_vain())));
        self.effective.retain(|group| open.contains(group));
    }

    /// A process of this release, or its storage tool, reads the configuration of a node.
    pub(super) fn read_settings(&mut self, id: NodeId, release: Release) {
        let has = |release, key: &str| Definitions::of(release).get(of_listener(key).1).is_some();
        // The keys of plug-ins have no definition in any release.
        let is_read =
            |key: &str| has(release, key) || !Release::ALL.iter().any(|other| has(*other, key));
        self.settle(|awaited| match awaited {
            Awaited::Property(node, key) => (*node == id && is_read(key)).then_some(true),
            Awaited::Bug(_) => Some(true),
            _ => None,
        });
    }

    /// A start or a format takes the default release, if it has no other.
    pub(super) fn choose_release(&mut self, other: Option<Release>) {
        if other.is_none() {
            self.settle(|awaited| (*awaited == Awaited::DefaultRelease).then_some(true));
        }
    }

    /// Nothing can read an earlier declaration about the same thing any more.
    fn replace(&mut self, new: Awaited) {
        self.settle(|awaited| (*awaited == new).then_some(false));
        self.expect(new);
    }

    pub(super) fn responded(&mut self, number: u32, code: ResponseCode) {
        let is_it = |one: &Pending| matches!(one.awaited, Awaited::Response(own) if own == number);
        let Some(at) = self.pending.iter().position(is_it) else {
            return;
        };
        let (effect, why) = match code {
            ResponseCode::NONE => (Effect::Granted, "the request was granted".to_owned()),
            ResponseCode::DISCONNECTED => (
                Effect::None,
                "the connection was closed before a response".to_owned(),
            ),
            _ => (
                Effect::Refused(Refusal::Request(Some(number))),
                format!("the request was refused with {}", code.name),
            ),
        };
        self.known
            .push((effect, Problem::new(self.pending.remove(at).span, why)));
    }
}

fn is_flip(fault: &DiskFault) -> bool {
    matches!(fault.effect, FaultEffect::FlipBit(_))
}

impl Pending {
    fn in_vain(&self) -> Problem {
        let why = match &self.awaited {
            Awaited::Fault(id, fault) if is_flip(fault) => format!(
                "node {id} never read the content of such a file; it reads its log at a start"
            ),
            Awaited::Fault(id, _) => format!("node {id} never did this operation"),
            Awaited::DiskState(id, _) => {
                format!("node {id} did no disk operation that this state changes")
            }
            Awaited::Link(..) => "no message was sent there while this was in force".to_owned(),
            Awaited::Rule(_) => "no message matched".to_owned(),
            Awaited::DefaultRelease => {
                "no format or first start has taken this release; a node keeps its last one"
                    .to_owned()
            }
            Awaited::Bug(_) => "no process has started since".to_owned(),
            Awaited::Property(_, key) => {
                format!("no process that reads {key} has started with this value")
            }
            Awaited::Response(_) => "the run ended before the response".to_owned(),
        };
        Problem::new(self.span.clone(), why)
    }
}

impl Run {
    /// Whether the command names this node itself. Of a group such as `all`, one node is enough for an effect.
    pub(super) fn is_named(&self, nodes: &Nodes, id: NodeId) -> bool {
        use NodeSelector::{All, Brokers, Controllers, Followers};
        let mut single = nodes
            .0
            .iter()
            .filter(|one| !matches!(one.value, All | Brokers | Controllers | Followers));
        single.any(|one| self.means(one.value, id))
    }

    /// Waits for an effect on one of the nodes of a command.
    pub(super) fn expect_on(&mut self, nodes: &Nodes, id: NodeId, awaited: Awaited) {
        if self.is_named(nodes, id) {
            self.effects.group += 1;
        }
        self.effects.expect(awaited);
    }

    /// For each pending disk fault of a node, in order: whether it is still armed. A disk keeps the order of its faults.
    fn still_armed(&self, id: NodeId) -> Vec<bool> {
        let mut armed = self
            .world()
            .machine(id)
            .map_or(&[][..], |machine| machine.disk().armed());
        let own = self
            .effects
            .pending
            .iter()
            .rev()
            .filter_map(|one| match &one.awaited {
                Awaited::Fault(node, fault) if *node == id => Some(fault),
                _ => None,
            });
        let is_armed = |fault: &DiskFault| {
            let is_it = |left: &DiskFault| {
                (left.operation, &left.name, &left.effect)
                    == (fault.operation, &fault.name, &fault.effect)
                    && left.after <= fault.after
            };
            armed
                .iter()
                .rposition(is_it)
                .inspect(|at| armed = &armed[..*at])
                .is_some()
        };
        let mut all: Vec<bool> = own.map(is_armed).collect();
        all.reverse();
        all
    }

    /// Before the faults of a node's disk are removed.
    pub(super) fn settle_faults(&mut self, id: NodeId) {
        let mut armed = self.still_armed(id).into_iter();
        if armed.len() == 0 {
            return;
        }
        let mut wasted = self
            .world
            .disk_mut(id)
            .map_or(0, SimDisk::take_wasted_flips);
        self.effects.settle(|awaited| match awaited {
            Awaited::Fault(node, fault) if *node == id => {
                let has_fired = !armed.next()?;
                let is_wasted = has_fired && is_flip(fault) && wasted > 0;
                wasted -= u64::from(is_wasted);
                Some(has_fired && !is_wasted)
            }
            _ => None,
        });
    }

    /// Before the state of a node's disk changes.
    pub(super) fn settle_disk_state(&mut self, id: NodeId) {
        let hindered = self
            .world()
            .machine(id)
            .map(|machine| machine.disk().hindered_operations());
        self.effects.settle(|awaited| match awaited {
            Awaited::DiskState(node, before) if *node == id => Some(hindered > Some(*before)),
            _ => None,
        });
    }

    pub(super) fn expect_disk_state(&mut self, nodes: &Nodes, id: NodeId, state: DiskState) {
        let before = self
            .world()
            .machine(id)
            .map_or(0, |machine| machine.disk().hindered_operations());
        if state != DiskState::Works {
            self.expect_on(nodes, id, Awaited::DiskState(id, before));
        }
    }

    /// After a command for the network. `is_over` says that nothing is in force any more.
    pub(super) fn settle_network(&mut self, is_over: bool) {
        let network = self.world.network();
        self.effects.settle(|awaited| {
            let (has_happened, is_in_force) = match awaited {
                Awaited::Link(direction, how, before) => (
                    how.messages(network, *direction) > *before,
                    how.is_in_force(network, *direction),
                ),
                Awaited::Rule(index) => (network.rules_used()[*index], true),
                _ => return None,
            };
            (has_happened || is_over || !is_in_force).then_some(has_happened)
        });
    }

    /// Waits for a process that reads a declaration. `changes` says whether a property differs from before.
    pub(crate) fn expect_reader(&mut self, declaration: &Declaration, span: &Span, changes: bool) {
        self.effects.begin(span);
        match declaration {
            Declaration::Set { .. } | Declaration::Unset { .. } if !changes => {
                self.effects.note(Effect::None, || {
                    "the configuration is like this already".to_owned()
                });
            }
            Declaration::Set { node, key, .. } | Declaration::Unset { node, key } => {
                for id in node
                    .as_ref()
                    .map_or_else(|| self.setting().nodes(), |node| vec![node.value])
                {
                    self.effects
                        .replace(Awaited::Property(id, key.value.clone()));
                }
            }
            Declaration::With(bug) | Declaration::Without(bug) => {
                self.effects.replace(Awaited::Bug(bug.value.clone()));
            }
            Declaration::Release(_) => self.effects.replace(Awaited::DefaultRelease),
            _ => {}
        }
    }

    /// At the end of a run.
    pub(crate) fn settle_all(&mut self) {
        for id in self.world().machines().map(Machine::id).collect::<Vec<_>>() {
            self.settle_faults(id);
            self.settle_disk_state(id);
        }
        self.settle_network(true);
        self.effects.settle(|_| Some(false));
    }

    /// Planned faults at disk operations that still wait, with their positions.
    pub fn in_vain(&self) -> Vec<Problem> {
        let of_node = |id| {
            let own =
                self.effects.pending.iter().filter(
                    move |one| matches!(one.awaited, Awaited::Fault(node, _) if node == id),
                );
            own.zip(self.still_armed(id))
                .filter(|(_, is_armed)| *is_armed)
                .map(|(one, _)| one.in_vain())
        };
        self.world()
            .machines()
            .map(Machine::id)
            .flat_map(of_node)
            .collect()
    }
}
