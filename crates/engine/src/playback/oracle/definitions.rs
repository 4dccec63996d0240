//! A naive implementation of the conditions in docs/scenarios.md. It shares no code with `run::facts` and `run::select`, which it checks.

use config::ProcessRole::{Broker, Controller};
use image::MetadataImage;
use node::{BrokerState, Node, RegistrationState, Termination, Thread};
use raft::Role;
use raft_log::batch::Batch;
use records::NodeId;
use records::metadata::MetadataRecord;
use scenario::action::{NodeSelector, Nodes};
use scenario::condition::{Condition, Count, Fact, OnNode, Polarity, Quantifier};
use world::{DownReason, Machine};

use super::contents::{
    batches, count_matches, count_partitions, feature_level, has_entity, is_in_isrs,
    is_in_transaction, loaded_image, log_end, records,
};
use crate::observer::{ActivationRow, EventData, JournalEvent};
use crate::run::Run;

/// The value of a condition; `None` if it cannot be evaluated.
pub(super) type Value = Option<bool>;

fn and(values: impl IntoIterator<Item = Value>) -> Value {
    let values: Vec<Value> = values.into_iter().collect();
    if values.contains(&Some(false)) {
        return Some(false);
    }
    (!values.contains(&None)).then_some(true)
}

fn not(value: Value) -> Value {
    value.map(|value| !value)
}

fn is_leader(node: &Node) -> bool {
    matches!(node.replica().role(), Role::Leader | Role::Resigned)
}

fn claim_epoch(node: &Node) -> Option<i32> {
    node.controller()?.claim_epoch()
}

fn is_active(node: &Node) -> bool {
    let mut activations = node.activations().iter();
    activations.any(|activation| Some(activation.epoch) == claim_epoch(node))
}

/// A controller's committed metadata, excluding any open transaction.
fn committed_image(node: &Node) -> Option<&MetadataImage> {
    let offsets = node.controller()?.offsets();
    let state = offsets.timeline().state_at(offsets.last_stable_offset())?;
    Some(state.image())
}

fn is_registered_controller(node: &Node) -> bool {
    node.image().cluster().controller(node.id()).is_some()
        && node.registration_state() == RegistrationState::Settled
}

fn is_registered(node: &Node) -> bool {
    let as_broker = node.broker().is_none_or(|broker| {
        let registration = node.image().cluster().broker(node.id());
        registration.is_some_and(|record| record.incarnation_id == broker.incarnation())
    });
    as_broker && (node.controller().is_none() || is_registered_controller(node))
}

fn has_exited(machine: &Machine, text: Option<&str>) -> bool {
    let Some(exit @ (DownReason::Refused(_) | DownReason::Ended(Termination::Fault { .. }))) =
        machine.down_reason()
    else {
        return false;
    };
    exit.to_string().contains(text.unwrap_or_default())
}

pub(super) struct Reference<'a> {
    pub(super) run: &'a Run,
    /// The command text of the last request, and the length of the journal when it was sent; `None` if none was sent.
    pub(super) last_request: Option<&'a (String, usize)>,
}

impl<'a> Reference<'a> {
    pub(super) fn value(&self, condition: &Condition) -> Value {
        let clauses = condition.clauses.iter();
        and(clauses.map(|clause| match clause.polarity {
            Polarity::Positive => self.fact(&clause.fact),
            Polarity::Negative => not(self.fact(&clause.fact)),
        }))
    }

    fn fact(&self, fact: &Fact) -> Value {
        let is_running_and = |test: fn(&Node) -> bool| {
            move |machine: &Machine| Some(machine.node().is_some_and(test))
        };
        match fact {
            Fact::Active(on) => self.selected_or_any(on, is_active),
            Fact::Claimed(on) => {
                self.selected_or_any(on, |node| claim_epoch(node).is_some() && !is_active(node))
            }
            Fact::Leader(on) => self.selected_or_any(on, is_leader),
            Fact::Leads(id, epoch) => {
                let leaders = || self.running().filter(|node| is_leader(node));
                let leads_epoch = leaders()
                    .any(|node| (Some(node.id()), node.epoch()) == (id.value.id(), *epoch));
                Some(leads_epoch && leaders().all(|node| node.epoch() <= *epoch))
            }
            Fact::Ready => Some(self.running().filter(|node| is_active(node)).any(|node| {
                committed_image(node)
                    .is_some_and(|image| image.features().metadata_version().is_some())
            })),
            // At least one of the nodes is the active controller, with a high watermark above `offset`.
            Fact::MovedOn(nodes, offset) => not(self.each(nodes, |machine| {
                let active = machine.node().filter(|node| is_active(node));
                Some(active.and_then(|node| node.replica().high_watermark()) <= Some(*offset))
            })),
            Fact::CaughtUp(nodes) => self.each(nodes, |machine| {
                Some(machine.node().is_some_and(|node| self.is_caught_up(node)))
            }),
            Fact::Converged => Some(self.is_converged()),
            Fact::Quiescent => Some(self.is_quiescent()),
            Fact::Voter(id) => self.is_voter(id.value),
            Fact::VoterAt(id, port) => self.is_voter(id.value.id()?).map(|_| {
                let voters = self.leader().map(|node| node.replica().voters());
                let voter = voters.and_then(|voters| voters.voter(id.value.id()?));
                voter.is_some_and(|voter| voter.listeners.iter().any(|(_, at)| at.port == *port))
            }),
            Fact::NonVoter(id) => not(self.is_voter(id.value)),
            Fact::Voters(role) => self.all(&[role.value], |node| self.is_voter(node.id())),
            Fact::NonVoters(role) => self.all(&[role.value], |node| not(self.is_voter(node.id()))),
            Fact::Running(nodes) => self.each(nodes, is_running_and(|_| true)),
            Fact::Down(nodes) => self.each(nodes, |machine| Some(machine.node().is_none())),
            Fact::Exited(nodes, text) => {
                self.each(nodes, |machine| Some(has_exited(machine, text.as_deref())))
            }
            Fact::Registered(nodes) => self.each(nodes, |machine| self.registered(machine)),
            Fact::Unfenced(nodes) => self.each(nodes, |machine| self.unfenced(machine)),
            Fact::Fenced(nodes) => self.each(nodes, |machine| self.fenced(machine)),
            Fact::Partitions(state, count) => Some(count_matches(
                *count,
                count_partitions(self.active_image()?, *state),
            )),
            Fact::RequestsCompleted => Some(self.run.world().pending_admin_requests() == 0),
            Fact::Response(code) => Some(self.response()? == code),
            Fact::Elections(_) | Fact::Outage(_) => unreachable!("no test draws `{fact}`"),
            Fact::Epoch(count) => Some(count_matches(
                *count,
                self.running().map(Node::epoch).max()?.into(),
            )),
            Fact::Quantified(Quantifier::Any, fact) => not(self.each(
                &scenario::quantifier::nodes_of(fact)?,
                |machine| {
                    not(self.fact(&scenario::quantifier::with_nodes(
                        fact,
                        Nodes::single(machine.id()),
                    )))
                },
            )),
            Fact::Quantified(_, fact) => self.fact(fact),
            Fact::LeaderUnchanged => self.is_leader_unchanged(),
            other => self.storage_fact(other),
        }
    }

    fn storage_fact(&self, fact: &Fact) -> Value {
        match fact {
            Fact::InIsr(nodes) => self.each(nodes, |machine| {
                Some(self.unfenced(machine)? && is_in_isrs(self.active_image()?, machine.id()))
            }),
            Fact::Exists(entity, None) => has_entity(self.active_image()?, entity),
            Fact::Exists(entity, on) => {
                self.on_running(on, |node| has_entity(loaded_image(node)?, entity))
            }
            Fact::LogEnd(count, on) => {
                self.on_or_leader(on, |machine| Some(count_matches(*count, log_end(machine))))
            }
            Fact::Committed(count, on) => self.on_or_leader(on, |machine| {
                match (machine.node()?.replica().high_watermark(), count) {
                    (None, Count::AtLeast(min)) if on.is_some() && *min > 0 => Some(false),
                    (known, _) => Some(count_matches(*count, known?)),
                }
            }),
            Fact::MetadataVersion(expected, on) => self.metadata_version(expected.as_ref(), on),
            Fact::Feature(name, level, on) => {
                self.on_running(on, |node| Some(feature_level(node, name)? == *level))
            }
            Fact::Source(source, on) => self.last_activation(on, |row| row.source == *source),
            Fact::BootstrapRecords(count, on) => self.last_activation(on, |row| {
                count_matches(*count, row.bootstrap_records as i64)
            }),
            Fact::Records(name, count, on) => self.records(name, *count, on),
            Fact::OpenTransaction(on) => {
                self.on_or_leader(on, |machine| Some(is_in_transaction(machine)))
            }
            Fact::FetchedSnapshot(nodes) => self.fetched_snapshot(nodes.as_ref()),
            Fact::File(file) => self.all(&[file.value.node], |machine| {
                let path = format!("{}/{}", machine.metadata_dir(), file.value.path);
                let mut disk = machine.disk().clone();
                disk.disarm();
                disk.recover();
                Some(disk.peek(&path).is_some() || disk::Disk::list(&mut disk, &path).is_ok())
            }),
            Fact::SameLog(nodes) => self.all_equal(nodes, |machine| Some(batches(machine))),
            Fact::SameImage(nodes) => {
                self.all_equal(nodes, |machine| machine.node().map(Node::image))
            }
            // `writes.rs` tests `writable` with an actual write.
            other => panic!("{other} has no definition"),
        }
    }

    fn is_leader_unchanged(&self) -> Value {
        let first = self.run.observer().activations().first()?;
        let is_superseded = self
            .running()
            .any(|node| is_leader(node) && node.epoch() > first.epoch);
        let mut states = self
            .running()
            .map(|node| (node.id(), node.epoch(), node.replica().role()));
        Some(!is_superseded && states.any(|state| state == (first.node, first.epoch, Role::Leader)))
    }

    fn running(&self) -> impl Iterator<Item = &'a Node> + use<'a> {
        self.run.world().machines().filter_map(Machine::node)
    }

    fn leader(&self) -> Option<&'a Node> {
        self.running()
            .filter(|node| is_leader(node))
            .max_by_key(|node| node.epoch())
    }

    fn active(&self) -> Option<&'a Node> {
        self.running()
            .filter(|node| is_active(node))
            .max_by_key(|node| claim_epoch(node))
    }

    fn active_image(&self) -> Option<&'a MetadataImage> {
        loaded_image(self.active()?)
    }

    fn follows_leader(&self, node: &Node) -> bool {
        self.leader()
            .is_some_and(|leader| leader.leader_and_epoch() == node.leader_and_epoch())
    }

    pub(super) fn select(&self, selector: NodeSelector) -> Vec<&'a Machine> {
        let leader = self.leader().map(Node::id);
        let single_id = match selector {
            NodeSelector::Number(id) => Some(id),
            NodeSelector::Leader => leader,
            NodeSelector::Active => self.active().map(Node::id),
            NodeSelector::OldLeader => {
                let journal = self.run.observer().journal().iter().rev();
                let elected = journal.filter(|entry| matches!(entry.what, JournalEvent::Leads(_)));
                elected
                    .filter_map(|entry| entry.node)
                    .find(|id| Some(*id) != leader)
            }
            NodeSelector::Follower => {
                let followers = self
                    .running()
                    .filter(|node| self.follows_leader(node) && !is_leader(node));
                followers
                    .filter(|node| node.replica().is_voter())
                    .map(Node::id)
                    .min()
            }
            _ => None,
        };
        let is_selected = |machine: &&Machine| match selector {
            NodeSelector::All => true,
            NodeSelector::Running => machine.node().is_some(),
            NodeSelector::Brokers => machine.has_role(Broker),
            NodeSelector::Controllers => machine.has_role(Controller),
            NodeSelector::Followers => {
                machine.has_role(Controller)
                    && machine.node().is_some()
                    && Some(machine.id()) != leader
            }
            _ => Some(machine.id()) == single_id,
        };
        self.run.world().machines().filter(is_selected).collect()
    }

    /// The conjunction of `test` over the selected nodes. A selector that matches no node contributes `None`.
    fn all(&self, selectors: &[NodeSelector], test: impl Fn(&'a Machine) -> Value) -> Value {
        and(selectors.iter().map(|selector| {
            let machines = self.select(*selector);
            machines.first()?;
            and(machines.into_iter().map(&test))
        }))
    }

    /// Like [`Self::all`], for a parsed node list.
    fn each(&self, nodes: &Nodes, test: impl Fn(&'a Machine) -> Value) -> Value {
        let selectors: Vec<_> = nodes.0.iter().map(|selector| selector.value).collect();
        self.all(&selectors, test)
    }

    /// Tests the selected nodes, or the leader if there is no selector.
    fn on_or_leader(&self, on: &OnNode, test: impl Fn(&'a Machine) -> Value) -> Value {
        let selector = on.as_ref().map(|selector| selector.value);
        self.all(&[selector.unwrap_or(NodeSelector::Leader)], test)
    }

    /// Tests the selected nodes, or every running node if there is no selector.
    fn on_running(&self, on: &OnNode, test: impl Fn(&Node) -> Value) -> Value {
        if on.is_some() {
            return self.on_or_leader(on, |machine| test(machine.node()?));
        }
        self.running().next()?;
        and(self.running().map(test))
    }

    fn selected_or_any(&self, on: &OnNode, test: fn(&Node) -> bool) -> Value {
        match on {
            Some(_) => self.on_or_leader(on, |machine| Some(machine.node().is_some_and(test))),
            None => Some(self.running().any(test)),
        }
    }

    fn last_activation(&self, on: &OnNode, test: impl Fn(&ActivationRow) -> bool) -> Value {
        let machines = self.select(
            on.as_ref()
                .map_or(NodeSelector::All, |selector| selector.value),
        );
        let mut rows = self.run.observer().activations().iter();
        rows.rfind(|row| machines.iter().any(|machine| machine.id() == row.node))
            .map(test)
    }

    fn all_equal<T: PartialEq>(
        &self,
        nodes: &Nodes,
        value_of: impl Fn(&'a Machine) -> Option<T>,
    ) -> Value {
        let first = nodes
            .0
            .iter()
            .flat_map(|selector| self.select(selector.value))
            .find_map(&value_of);
        self.each(nodes, |machine| Some(Some(value_of(machine)?) == first))
    }

    fn fetched_snapshot(&self, nodes: Option<&Nodes>) -> Value {
        let has_fetched = |node: &Node| node.replica().fetched_snapshot().is_some();
        match nodes {
            Some(nodes) => self.each(nodes, |machine| machine.node().map(has_fetched)),
            None => self.running().map(has_fetched).max(),
        }
    }

    fn metadata_version(&self, expected: Option<&String>, on: &OnNode) -> Value {
        self.on_running(on, |node| {
            let level = node
                .image()
                .features()
                .metadata_version()
                .map(|version| version.0);
            let level_of = |name: &String| {
                scenario::feature_level(
                    "metadata.version",
                    &scenario::Spanned::unspanned(name.clone()),
                )
                .ok()
            };
            Some(level.is_some() && expected.is_none_or(|name| level_of(name) == level))
        })
    }

    fn records(&self, name: &str, count: Count, on: &OnNode) -> Value {
        self.on_or_leader(on, |machine| {
            let end = machine
                .node()
                .map_or(Some(i64::MAX), |node| node.replica().high_watermark());
            let all = records(machine, end?);
            let kinds = all.iter().map(MetadataRecord::kind);
            let total = kinds
                .filter(|kind| kind.name() == name || kind.type_name() == name)
                .count() as i64;
            // Any prefix of a stopped node's log may be committed, so the result is known only if it is the same for all prefixes.
            let min = if machine.node().is_some() { total } else { 0 };
            let values = (min..=total).map(|number| count_matches(count, number));
            values
                .clone()
                .min()
                .filter(|min| Some(*min) == values.max())
        })
    }

    fn is_voter(&self, id: NodeId) -> Value {
        let replica = self.leader()?.replica();
        let is_committed = replica.high_watermark()? > replica.voters_offset().unwrap_or(-1);
        is_committed.then(|| replica.voters().voter(id).is_some())
    }

    fn is_caught_up(&self, node: &Node) -> bool {
        let (Some(end), Some(loader)) = (node.replica().high_watermark(), node.loader()) else {
            return false;
        };
        let loader_knows_leader = loader.leader_and_epoch() == node.leader_and_epoch();
        let has_loaded =
            !loader.is_catching_up() && loader.provenance().last_contained_offset + 1 >= end;
        let controller_is_done = node.controller().is_none_or(|_| {
            let can_register = node.image().features().metadata_version().is_some();
            self.is_idle(node, Thread::Controller)
                && (!can_register || is_registered_controller(node))
        });
        self.follows_leader(node) && loader_knows_leader && has_loaded && controller_is_done
    }

    fn is_idle(&self, node: &Node, thread: Thread) -> bool {
        node.next_at(thread) > self.run.now()
    }

    fn is_converged(&self) -> bool {
        let state = |machine: &Machine| {
            let replica = machine.node()?.replica();
            Some((
                replica.leader()?,
                replica.epoch(),
                replica.log().end().ok()?,
            ))
        };
        let all: Vec<_> = self.run.world().machines().map(state).collect();
        let committed = self
            .running()
            .filter_map(|node| node.replica().high_watermark())
            .max();
        all[0].is_some_and(|(.., end)| end.offset == committed.unwrap_or(0))
            && all.iter().all(|other| *other == all[0])
    }

    fn is_quiescent(&self) -> bool {
        let Some(active) = self.active() else {
            return false;
        };
        let is_no_op = |entry: &records::metadata::VersionedRecord| {
            matches!(entry.record, MetadataRecord::NoOp(_))
        };
        let log = active.replica().log();
        let last = log.batches().rfind(|batch| {
            batch.is_control() || !batch.data_records().unwrap().iter().all(is_no_op)
        });
        let end = last.map_or(log.start_offset(), Batch::next_offset);
        self.running().all(|node| {
            let is_up_to_date =
                node.replica().high_watermark() >= Some(end) && self.is_idle(node, Thread::Loader);
            is_up_to_date
                && node.registration_state() == RegistrationState::Settled
                && node.broker().is_none_or(node::Broker::is_settled)
        })
    }

    fn registered(&self, machine: &Machine) -> Value {
        if let Some(node) = machine.node() {
            return Some(is_registered(node));
        }
        let (cluster, id) = (self.active_image()?.cluster(), machine.id());
        (cluster.controller(id).is_none() && cluster.broker(id).is_none()).then_some(false)
    }

    fn unfenced(&self, machine: &Machine) -> Value {
        let Some(broker) = machine.node().and_then(Node::broker) else {
            return Some(false);
        };
        let registration = self.active()?.image().cluster().broker(machine.id());
        Some(registration.is_some_and(|record| {
            !record.fenced
                && broker.state() == BrokerState::Running
                && record.incarnation_id == broker.incarnation()
        }))
    }

    fn fenced(&self, machine: &Machine) -> Value {
        let registration = self.active()?.image().cluster().broker(machine.id());
        Some(registration.is_some_and(|record| record.fenced))
    }

    fn response(&self) -> Option<&'static str> {
        let (text, journal_len) = self.last_request?;
        let mut since = self.run.observer().journal()[*journal_len..].iter();
        since.find_map(|entry| match (&entry.what, &entry.data) {
            (JournalEvent::Answered { command, .. }, EventData::Response(_, code))
                if command == text =>
            {
                Some(code.name)
            }
            _ => None,
        })
    }
}
