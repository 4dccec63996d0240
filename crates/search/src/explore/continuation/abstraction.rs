//! Reduces a cluster to abstract states: how the roles, logs, snapshots, voter sets and releases of its nodes relate to each other.
//!
//! One state of the whole cluster would almost never recur. So a cluster is in several states at once, one or more for each
//! [`Aspect`].

use std::collections::BTreeMap;
use std::mem::discriminant;

use engine::observer::{EventData, JournalEntry, JournalEvent};
use engine::run::Run;
use invariants::Violation;
use invariants::logs::Logs;
use node::Lifecycle;
use records::NodeId;
use world::{Direction, LinkState, Machine};

use super::metadata_abstraction::{self, hash};

/// The part of a cluster that a state describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Aspect {
    /// A coverage point: a role transition, an order of callbacks, an activation, an exit, a response or a disk fault.
    Event,
    Node,
    /// Two nodes.
    Pair,
    /// The roles and logs of all nodes.
    Quorum,
    /// Partitions and brokers.
    Metadata,
}

/// An abstract state. Its numbers are hashes that can differ between builds, so no decision may depend on their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct State {
    pub(crate) key: u64,
    pub(crate) aspect: Aspect,
    /// The first and the last violation so far. Every state is new after a new violation, so the search goes on to its consequences.
    pub(crate) violations: Option<(u64, u64)>,
}

/// How a replica's log relates to the committed one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Log {
    Empty,
    /// The leader has deleted the records that this replica needs next.
    NeedsSnapshot,
    Behind,
    Complete,
    Ahead,
    Diverged,
    /// It has diverged, and ends after the committed log.
    DivergedAndAhead,
}

/// The part of a node's state that is combined with that of other nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Position {
    /// `None` if no process runs.
    role: Option<u8>,
    log: Log,
    /// The number of nodes, up to 2, that are in only one of its own voter set and that of the newest leader.
    voter_difference: usize,
    has_violation: bool,
}

/// What has happened to the current process of a node.
#[derive(Clone, Copy, Debug, Default, Hash)]
struct Past {
    role: Option<u8>,
    has_led: bool,
    has_truncated: bool,
    has_fetched_snapshot: bool,
}

/// Follows one run, and reads each journal entry once.
#[derive(Clone, Debug, Default)]
pub(crate) struct Abstraction {
    journal_position: usize,
    pasts: BTreeMap<NodeId, Past>,
    /// The voters of the last leader.
    voters: Vec<NodeId>,
    metadata_hash: u64,
}

impl Abstraction {
    /// Passes the current states of `run` to `emit`, and the events since the last call.
    pub(crate) fn observe(&mut self, run: &Run, emit: &mut dyn FnMut(State)) {
        let invariants = run.observer().invariants();
        let identity = |violation: &Violation| {
            let reason = violation.breach.exit_reason();
            hash((
                violation.id,
                violation.breach.symptom().name(),
                reason.as_ref().map(discriminant),
            ))
        };
        let first = invariants
            .all_violations()
            .min_by_key(|violation| violation.at);
        let last = invariants
            .all_violations()
            .max_by_key(|violation| violation.at);
        let violations = first.map(identity).zip(last.map(identity));
        let mut emit = |aspect: Aspect, key: u64| {
            // After a violation, only the relations between the nodes matter. Everything else would be found a second time.
            if violations.is_none() || matches!(aspect, Aspect::Pair | Aspect::Quorum) {
                let key = hash((aspect, key, violations));
                emit(State {
                    key,
                    aspect,
                    violations,
                });
            }
        };
        if let Some(leader) = run.leading_process() {
            self.voters = leader.voters().voter_ids().collect();
        }
        self.observe_events(run, &mut |key| emit(Aspect::Event, key));
        let mut positions = Vec::new();
        for machine in run.world().machines() {
            let position = Position {
                role: machine.process().map(|node| node.role() as u8),
                log: compare_log(run, invariants.logs(), machine.id()),
                voter_difference: self.voter_difference(machine),
                has_violation: first.is_some_and(|violation| violation.node == Some(machine.id())),
            };
            emit(Aspect::Node, hash((position, self.details(run, machine))));
            positions.push(position);
        }
        positions.sort_unstable();
        for (index, first) in positions.iter().enumerate() {
            for second in &positions[index + 1..] {
                emit(Aspect::Pair, hash((first, second)));
            }
        }
        let leader = raft::Role::Leader as u8;
        let mut coarse: Vec<_> = positions
            .iter()
            .map(|node| (node.role.map(|role| role == leader), node.log))
            .collect();
        coarse.sort_unstable();
        coarse.dedup();
        emit(Aspect::Quorum, hash((coarse, self.voters.len().min(4))));
        if let Some(image) = run.active_process().map(node::NodeView::image)
            && std::mem::replace(&mut self.metadata_hash, image.hash()) != image.hash()
        {
            metadata_abstraction::observe(run, &mut |key| emit(Aspect::Metadata, key));
        }
    }

    fn voter_difference(&self, machine: &Machine) -> usize {
        let Some(voters) = machine
            .last_process()
            .map(node::NodeView::voters)
            .filter(|voters| !voters.is_empty())
        else {
            return 0;
        };
        let common = self
            .voters
            .iter()
            .filter(|id| voters.voter(**id).is_some())
            .count();
        (self.voters.len() + voters.len() - 2 * common).min(2)
    }

    fn details(&self, run: &Run, machine: &Machine) -> Option<u64> {
        let (id, node) = (machine.id(), machine.process()?);
        let is_cut = |other: &Machine| {
            let direction = Direction {
                from: id,
                to: other.id(),
            };
            run.world().network().state(direction) == LinkState::Cut
        };
        let is_newer =
            |other: &Machine| other.rules().release.base() > machine.rules().release.base();
        let controller = node.model().and_then(node::Node::controller);
        let has_open_transaction = controller
            .is_some_and(|controller| controller.offsets().transaction_start_offset().is_some());
        let committed_end = run.observer().invariants().logs().committed_end();
        let snapshot = node.latest_snapshot().filter(|id| id.offset > 0);
        Some(hash((
            self.pasts
                .get(&id)
                .map(|past| (past.has_truncated, past.has_fetched_snapshot)),
            (
                node.is_active(),
                node.lifecycle() == Lifecycle::Running,
                has_open_transaction,
            ),
            (
                node.voters().voter(id).is_some(),
                node.voters_offset().map(|offset| offset < committed_end),
            ),
            (snapshot.is_some(), node.log_start_offset() > 0),
            node.image().features().metadata_version().is_some(),
            run.world().machines().any(is_cut),
            run.world().machines().any(is_newer),
        )))
    }

    fn observe_events(&mut self, run: &Run, emit: &mut dyn FnMut(u64)) {
        let journal = run.observer().journal();
        for entry in &journal[self.journal_position..] {
            if let Some(key) = self.observe_entry(entry) {
                emit(key);
            }
        }
        if std::mem::replace(&mut self.journal_position, journal.len()) == journal.len() {
            return;
        }
        for machine in run.world().machines() {
            machine
                .disk()
                .fired_faults()
                .last()
                .inspect(|fault| emit(hash(fault)));
        }
    }

    fn observe_entry(&mut self, entry: &JournalEntry) -> Option<u64> {
        let past = self.pasts.entry(entry.node?).or_default();
        let before = *past;
        let detail = match (&entry.what, &entry.data) {
            (JournalEvent::Started(_), _) => {
                *past = Past::default();
                0
            }
            (JournalEvent::Leads(_), _) => {
                (past.role, past.has_led) = (Some(raft::Role::Leader as u8), true);
                0
            }
            (_, EventData::Role(role)) => hash(past.role.insert(*role as u8)),
            (JournalEvent::Truncated { .. }, _) => {
                hash(std::mem::replace(&mut past.has_truncated, true))
            }
            (JournalEvent::SnapshotLoaded(_), _) => {
                hash(std::mem::replace(&mut past.has_fetched_snapshot, true))
            }
            (_, EventData::Activation(decision)) => hash((
                decision.log_is_empty,
                decision.aborted_transaction.is_some(),
                decision.source.name(),
            )),
            (_, EventData::Exit(reason)) => hash(reason.as_ref().map(discriminant)),
            (JournalEvent::Answered { command, .. }, EventData::Response(_, code)) => {
                return Some(hash((command.split(' ').next(), code.code)));
            }
            (JournalEvent::Broker(_, state), _) => hash(discriminant(state)),
            (JournalEvent::Renounced(_) | JournalEvent::Warned(_), _) => 0,
            _ => return None,
        };
        Some(hash((entry.what.kind(), detail, before)))
    }
}

fn compare_log(run: &Run, logs: &Logs, id: NodeId) -> Log {
    let Some(log) = logs.replica(id).filter(|log| log.end_offset() > 0) else {
        return Log::Empty;
    };
    let (end, committed_end) = (log.end_offset(), logs.committed_end());
    let last_common = end.min(committed_end) - 1;
    let epochs = log
        .batch_at(last_common)
        .zip(logs.committed_at(last_common));
    let has_diverged =
        epochs.is_some_and(|(own, committed)| own.batch.leader_epoch() != committed.leader_epoch());
    match end.cmp(&committed_end) {
        std::cmp::Ordering::Greater if has_diverged => Log::DivergedAndAhead,
        _ if has_diverged => Log::Diverged,
        std::cmp::Ordering::Greater => Log::Ahead,
        std::cmp::Ordering::Equal => Log::Complete,
        std::cmp::Ordering::Less
            if run
                .leading_process()
                .is_some_and(|leader| end < leader.log_start_offset()) =>
        {
            Log::NeedsSnapshot
        }
        std::cmp::Ordering::Less => Log::Behind,
    }
}
