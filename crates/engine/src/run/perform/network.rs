//! Performs `cut`, `break`, `isolate`, `split`, `repair`, `heal`, `delay`, `limit`, `loss`, `drop`, `strand` and `resolve`.

use std::collections::BTreeSet;
use std::ops::Range;

use config::ProcessRole;
use determinism::Time;
use itertools::Itertools as _;
use records::NodeId;
use scenario::Spanned;
use scenario::action::{
    LinkEnds, MessageFault, MessageKind, MessageRange, NetworkAction, NodeSelector, Nodes,
};
use world::{Direction, DnsResult, LinkState, Machine, MessageRule};

use crate::run::Run;
use crate::run::effects::{Expectation, Impairment};

pub(crate) fn links_between(sources: &[NodeId], targets: &[NodeId]) -> Vec<Direction> {
    let links_from = |from| targets.iter().map(move |&to| Direction { from, to });
    let links = sources.iter().copied().flat_map(links_from);
    links.filter(|link| link.from != link.to).collect()
}

impl Run {
    pub(in crate::run) fn perform_network(&mut self, action: &NetworkAction) {
        let network = self.world.network();
        let is_impaired = |from: &Spanned<NodeSelector>, to: &Spanned<NodeSelector>| {
            links_between(&self.select(from.value), &self.select(to.value))
                .into_iter()
                .any(|link| network.is_impaired(link))
        };
        let heals_nothing = match action {
            NetworkAction::Heal => network.is_healthy(),
            NetworkAction::HealLink(a, b) => !is_impaired(a, b) && !is_impaired(b, a),
            NetworkAction::HealOneWay(link) => !is_impaired(&link.from, &link.to),
            _ => false,
        };
        if heals_nothing {
            self.effects.no_effect("there is no fault to remove");
        }
        self.change_network(action);
        if self.effects.is_tracked {
            self.check_pending_network_effects(*action == NetworkAction::Heal);
        }
    }

    /// Drops these messages until [`Self::end_dropping`] gets the result. Unlike with `drop`, none has to match.
    pub(crate) fn begin_dropping(
        &mut self,
        kind: MessageKind,
        links: Vec<Direction>,
    ) -> Range<usize> {
        self.record_outages();
        self.last_fault_at = self.now();
        self.track_operation();
        // A lost request would block its connection until its timeout, also for the first fetch from the new leader.
        let fate = if self.world.environment().is_ideal() {
            MessageFault::Dropped
        } else {
            MessageFault::Stranded(Time::MAX)
        };
        let network = self.world.network_mut();
        let first = network.rules_used().len();
        for link in links {
            network.add_rule(MessageRule {
                direction: Some(link),
                kind: Some(kind.name()),
                after: 0,
                count: u64::MAX,
                fate,
            });
        }
        first..network.rules_used().len()
    }

    pub(crate) fn end_dropping(&mut self, rules: Range<usize>) {
        self.record_outages();
        self.last_fault_at = self.now();
        self.world.network_mut().remove_rules(rules);
        self.track_operation();
    }

    /// Records that the impairment should affect a message, so that an ineffective command is reported. Must precede the change.
    fn expect_impairment(&mut self, directions: &[Direction], impairment: Impairment) {
        let network = self.world.network();
        let is_new = |direction: &&Direction| !impairment.is_in_force(network, **direction);
        if !directions.is_empty() && !directions.iter().any(|direction| is_new(&direction)) {
            self.effects
                .no_effect("these links already have this fault");
        }
        let mut ends = directions.iter().flat_map(|link| [link.from, link.to]);
        let is_between_brokers = ends.all(|id| !self.has_role(id, ProcessRole::Controller));
        for direction in directions.iter().filter(is_new) {
            self.effects.add_pending(Expectation::Link(
                *direction,
                impairment,
                impairment.affected_message_count(network, *direction),
                is_between_brokers,
            ));
        }
    }

    fn isolate_nodes(&mut self, nodes: &Nodes) {
        let selected = self.select_or_warn(nodes);
        let mut others = self.all_nodes();
        others.retain(|id| !selected.contains(id));
        if others.is_empty() {
            self.effects
                .no_effect("there is no other node: nothing is cut");
        }
        self.cut_between(&selected, &others);
    }

    fn change_network(&mut self, action: &NetworkAction) {
        match action {
            NetworkAction::Cut(a, b) => {
                let (a, b) = (self.select_side(a), self.select_side(b));
                self.cut_between(&a, &b);
            }
            NetworkAction::CutOneWay(link) => {
                let directions = self.directions(link);
                self.cut(directions);
            }
            NetworkAction::Break(a, b) => self.break_connections(a, b),
            NetworkAction::Isolate(nodes) => self.isolate_nodes(nodes),
            NetworkAction::Split(sides) => self.split(sides),
            NetworkAction::HealLink(a, b) => {
                for (from, to) in [(a, b), (b, a)] {
                    self.repair(&LinkEnds {
                        from: from.clone(),
                        to: to.clone(),
                    });
                }
            }
            NetworkAction::HealOneWay(link) => self.repair(link),
            NetworkAction::Heal => {
                // A connection to a wrong machine would outlast the name that has led there.
                for direction in self.world.network().misresolved() {
                    self.world.break_connections(direction.from, direction.to);
                }
                self.world.network_mut().heal();
            }
            NetworkAction::Delay(link, by) => {
                let directions = self.directions(link);
                let delay = self.world.network().default_delay() + *by;
                self.expect_impairment(&directions, Impairment::Delay(delay));
                for direction in directions {
                    self.world.network_mut().set_delay(direction, delay);
                }
            }
            NetworkAction::Resolve {
                name,
                to,
                on,
                spares_itself,
            } => {
                let to = to.as_ref().map(|to| self.select_side(to));
                let clients = match on {
                    Some(nodes) => self.select_or_warn(nodes),
                    None => self.all_nodes(),
                };
                for name in self.select_side(name) {
                    let mut clients = clients.clone();
                    clients.retain(|id| !(*spares_itself && *id == name));
                    self.override_dns(name, to.as_deref(), &clients);
                }
            }
            NetworkAction::Limit(link, bytes_per_second) => {
                let directions = self.directions(link);
                self.expect_impairment(&directions, Impairment::Bandwidth(*bytes_per_second));
                for direction in directions {
                    let network = self.world.network_mut();
                    network.set_bandwidth(direction, *bytes_per_second);
                }
            }
            NetworkAction::Loss {
                parts_per_million,
                link,
                is_one_way,
            } => self.set_loss(*parts_per_million, link.as_ref(), *is_one_way),
            // A fault of individual messages, rather than of a whole link.
            NetworkAction::Single {
                fate,
                kind,
                link,
                which,
            } => self.add_rule(*fate, *kind, link.as_ref(), *which),
        }
    }

    fn set_loss(&mut self, rate: u32, link: Option<&LinkEnds>, is_one_way: bool) {
        let mut directions = match link {
            Some(link) => self.directions(link),
            None => links_between(&self.all_nodes(), &self.all_nodes()),
        };
        if link.is_some() && !is_one_way {
            directions.extend(directions.clone().into_iter().map(Direction::reversed));
        }
        if directions
            .iter()
            .all(|direction| self.world.network().loss(*direction) == rate)
        {
            self.effects
                .no_effect("it changes the packet loss of no link");
        } else if rate > 0 {
            self.expect_impairment(&directions, Impairment::Loss(rate));
        }
        let rng = self.world.fork_rng("packet loss");
        for direction in directions {
            self.world.network_mut().set_loss(direction, rate, &rng);
        }
    }

    fn break_connections(&mut self, a: &Spanned<NodeSelector>, b: &Spanned<NodeSelector>) {
        let (a, b) = (self.select_side(a), self.select_side(b));
        let links = links_between(&a, &b);
        self.warn_if_no_link(&a, &b);
        // A replica keeps its connection to the leader between two fetches. Whether one is in flight at this instant is chance.
        let is_fetching = |link: Direction| {
            let leader = self.process(link.from).and_then(node::NodeView::leader);
            let is_cut = self.world.network().state(link) == LinkState::Cut;
            leader == Some(link.to) && self.is_up(link.to) && !is_cut
        };
        let is_connected = |link: &Direction| {
            self.world.has_requests_between(link.from, link.to)
                || is_fetching(*link)
                || is_fetching(link.reversed())
        };
        if !links.iter().any(is_connected) {
            self.effects.no_effect(
                "no request is in flight between these nodes, and neither fetches from the other",
            );
        }
        for link in links {
            self.world.break_connections(link.from, link.to);
        }
    }

    fn split(&mut self, sides: &[Nodes]) {
        let sides: Vec<_> = sides.iter().map(|side| self.select_or_warn(side)).collect();
        let mut seen = BTreeSet::new();
        for id in sides.iter().flatten().filter(|id| !seen.insert(**id)) {
            self.effects
                .no_effect(format!("node {id} is on both sides of the split"));
        }
        for [side, other] in sides.iter().array_combinations() {
            self.cut_between(side, other);
        }
    }

    /// Points the host name of node `name` at `to` (`None`: at nothing). Closes open connections, as Kafka resolves names only to connect.
    fn override_dns(&mut self, name: NodeId, to: Option<&[NodeId]>, clients: &[NodeId]) {
        let resolved = match to {
            None => Some(DnsResult::Nothing),
            Some([to]) if *to == name => None,
            Some([to, ..]) => Some(DnsResult::Machine(*to)),
            // The empty selection has already caused a warning.
            Some([]) => return,
        };
        let mut directions = links_between(clients, &[name]);
        // The broker of a combined node reaches its own controller by the voter's name, like any other.
        let is_combined = self.has_role(name, ProcessRole::Broker)
            && self.has_role(name, ProcessRole::Controller);
        if is_combined && clients.contains(&name) {
            directions.push(Direction {
                from: name,
                to: name,
            });
        }
        let is_unchanged = |direction: &Direction| {
            self.world.network().dns_result(*direction)
                == resolved.unwrap_or(DnsResult::Machine(name))
        };
        match resolved {
            Some(_) if directions.is_empty() && clients.contains(&name) => {
                self.effects.no_effect(
                    "a node's lookup of its own name is simulated only for a combined node",
                );
            }
            _ if directions.iter().all(is_unchanged) => {
                self.effects.no_effect("the name already resolves this way");
            }
            // Breaking a connection with a request in flight already counts as an effect.
            _ if directions
                .iter()
                .any(|direction| self.world.has_requests_between(direction.from, name)) => {}
            Some(target) => self.expect_impairment(&directions, Impairment::Dns(target)),
            None => {}
        }
        for direction in directions {
            self.world.break_connections(direction.from, name);
            self.world.network_mut().override_dns(direction, resolved);
        }
    }

    pub(in crate::run) fn all_nodes(&self) -> Vec<NodeId> {
        self.machines().map(Machine::id).collect()
    }

    fn select_side(&mut self, node: &Spanned<NodeSelector>) -> Vec<NodeId> {
        self.select_or_warn(&Nodes(vec![node.clone()]))
    }

    /// The one-way links from the nodes that `link.from` selects to those that `link.to` selects. Warns if there is none or an end is down.
    fn directions(&mut self, link: &LinkEnds) -> Vec<Direction> {
        let from = self.select_side(&link.from);
        let to = self.select_side(&link.to);
        let directions = links_between(&from, &to);
        if directions.is_empty() {
            self.effects.no_effect(format!(
                "there is no link from {} to {}",
                link.from, link.to
            ));
        }
        directions
    }

    fn repair(&mut self, link: &LinkEnds) {
        for direction in self.directions(link) {
            self.world.network_mut().repair(direction);
        }
    }

    fn cut_between(&mut self, first: &[NodeId], other: &[NodeId]) {
        self.warn_if_no_link(first, other);
        let links = links_between(first, other).into_iter();
        self.cut(links.flat_map(|link| [link, link.reversed()]).collect());
    }

    /// Warns if two sides have no link between them. If a side is empty, there was already a warning.
    fn warn_if_no_link(&mut self, first: &[NodeId], other: &[NodeId]) {
        if links_between(first, other).is_empty() && !first.is_empty() && !other.is_empty() {
            self.effects
                .no_effect("there is no link between these nodes");
        }
    }

    fn cut(&mut self, directions: Vec<Direction>) {
        let network = self.world.network();
        let is_cut = |direction: &Direction| network.state(*direction) == LinkState::Cut;
        if !directions.is_empty() && directions.iter().all(is_cut) {
            self.effects.no_effect("these links are already cut");
        }
        self.expect_impairment(&directions, Impairment::Cut);
        for direction in directions {
            self.world
                .network_mut()
                .set_state(direction, LinkState::Cut);
        }
    }

    fn add_rule(
        &mut self,
        fault: MessageFault,
        kind: MessageKind,
        link: Option<&LinkEnds>,
        range: MessageRange,
    ) {
        let is_registration = kind == MessageKind::ControllerRegistrationRequest;
        let kind = (kind != MessageKind::Any).then(|| kind.name());
        let (after, count) = match range {
            MessageRange::All => (0, u64::MAX),
            MessageRange::Next { count, after } => (u64::from(after), u64::from(count)),
        };
        if count == 0 || fault == MessageFault::Delayed(Time::ZERO) {
            let warning = match fault {
                MessageFault::Dropped => "nothing is dropped",
                MessageFault::Delayed(_) => "nothing is delayed",
                MessageFault::Stranded(_) => "nothing is stranded",
            };
            self.effects.no_effect(warning);
        }
        let directions = match link {
            None => vec![None],
            // The leader sends its registration to itself.
            Some(LinkEnds { from, to }) if from.value == to.value && is_registration => {
                let ids = self.select_side(from).into_iter();
                ids.map(|id| Some(Direction { from: id, to: id })).collect()
            }
            Some(link) => self.directions(link).into_iter().map(Some).collect(),
        };
        for direction in directions {
            self.effects
                .add_pending(Expectation::Rule(self.world.network().rules_used().len()));
            self.world.network_mut().add_rule(MessageRule {
                direction,
                kind,
                after,
                count,
                fate: fault,
            });
        }
    }
}
