//! Lists the deviations (injected faults) that are possible before the next instant (all events with the next timestamp), by
//! running that instant on a copy of the cluster.

use std::collections::BTreeMap;

use determinism::Time;
use engine::observer::JournalEntry;
use engine::run::{Agent as _, Run};
use records::NodeId;
use scenario::Action;
use scenario::action::{
    ClockChange, DiskPoint, LinkEnds, MachineAction, MessageFault, MessageKind, MessageRange,
    NetworkAction, Nodes, PowerLoss, ProcessAction,
};
use strum::VariantArray;
use world::{Machine, TraceEvent, TraceOptions};

use super::bounds::Kind;
use super::walk::State;
use crate::workload::{Director, selector};

/// The maximum delay of a message. After this time, its request has timed out as if it were lost.
const MAX_DELAY: Time = Time::from_secs(2);
/// The threads of a process hand work to each other in less time than this, so an event after a longer gap comes from a timer or a message.
const MAX_THREAD_HANDOFF: Time = Time::from_millis(1);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Deviation {
    /// The only node that the deviation affects in the next instant.
    pub(super) node: NodeId,
    pub(super) kind: Kind,
    /// How much of the budget it uses: the number of overtaking events for a reordering, otherwise 1.
    pub(super) cost: u32,
    pub(super) action: Action,
}

#[derive(Clone, Copy)]
pub(super) struct SentMessage {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    kind: MessageKind,
    /// Number of earlier messages of this kind on the same link.
    earlier_count: u32,
    arrives: Time,
}

impl SentMessage {
    /// The action that holds the message back for longer than any reordering does.
    pub(super) fn hold_back(self) -> Action {
        self.action(MessageFault::Delayed(MAX_DELAY + MAX_THREAD_HANDOFF))
    }

    fn action(self, fault: MessageFault) -> Action {
        let [from, to] = [self.from, self.to].map(selector);
        let which = MessageRange::Next {
            count: 1,
            after: self.earlier_count,
        };
        NetworkAction::Single {
            fate: fault,
            kind: self.kind,
            link: Some(LinkEnds { from, to }),
            which,
        }
        .into()
    }
}

/// The time of the next event or restart.
pub(super) fn next_instant(state: &State) -> Option<Time> {
    let times = [state.sim.run.world().next_at(), state.director.next_at()];
    times.into_iter().flatten().min()
}

/// A copy of the run and its director, without the scenario's checks.
fn clone_with_tracing(state: &State) -> (Run, Director) {
    let mut probe = state.sim.run.clone();
    probe.record_trace(TraceOptions {
        messages: true,
        ..TraceOptions::default()
    });
    (probe, state.director.clone())
}

pub(super) struct Lookahead {
    pub(super) deviations: Vec<Deviation>,
    /// The nodes that write or send in the next instant.
    pub(super) active_nodes: Vec<NodeId>,
}

/// Lists the deviations that fit the budget. Only the nodes in `last_active_nodes`, which wrote or sent in the last instant, can
/// crash or time out immediately: for any other node, the result would be indistinguishable from an earlier deviation.
pub(super) fn look_ahead(state: &State, last_active_nodes: &[NodeId]) -> Lookahead {
    let budget = state.budget;
    let (mut probe, mut director) = clone_with_tracing(state);
    let journal_position = probe.observer().journal().len();
    let next = next_instant(state).unwrap_or(state.now());
    let _ = probe.advance(next, &mut director, |_| false);
    let entries = &probe.observer().journal()[journal_position..];
    let sent = sent_messages(&probe, entries);
    let (mut deviations, mut active_nodes) = (Vec::new(), Vec::new());
    for (before, after) in state
        .sim
        .run
        .world()
        .machines()
        .zip(probe.world().machines())
    {
        let node = before.id();
        let [old, new] = [before, after].map(|machine| machine.disk().operations());
        let operations = new.saturating_sub(old) as u32;
        let outgoing = || sent.iter().filter(|message| message.from == node);
        if operations > 0 || outgoing().next().is_some() {
            active_nodes.push(node);
        }
        let was_active = last_active_nodes.contains(&node) && before.process().is_some();
        if was_active {
            deviations.extend(crashes(node, None));
        }
        deviations.extend((1..=operations).flat_map(|nth| crashes(node, Some(nth))));
        if was_active {
            deviations.push(early_timeout(before));
        }
        for message in outgoing() {
            let delays = reordering_delays(state, *message, budget.remaining(Kind::Reordering));
            deviations.extend(message_faults(*message, delays));
        }
    }
    deviations.retain(|deviation| budget.remaining(deviation.kind) >= deviation.cost);
    Lookahead {
        deviations,
        active_nodes,
    }
}

/// A crash and a power loss, before the `nth` disk operation from now, or else at once.
pub(super) fn crashes(node: NodeId, nth: Option<u32>) -> [Deviation; 2] {
    let at = nth.map(|nth| DiskPoint { what: None, nth });
    let crash = match at.clone() {
        Some(point) => ProcessAction::CrashAt(Nodes::single(node), point),
        None => ProcessAction::Crash(Nodes::single(node)),
    };
    let power_loss = ProcessAction::LoseUnsynced(Nodes::single(node), PowerLoss { at, torn: None });
    [(Kind::Crash, crash), (Kind::PowerLoss, power_loss)].map(|(kind, action)| Deviation {
        node,
        kind,
        cost: 1,
        action: action.into(),
    })
}

pub(super) fn early_timeout(machine: &Machine) -> Deviation {
    let jump = ClockChange::Forward(longest_timeout(machine));
    Deviation {
        node: machine.id(),
        kind: Kind::Timeout,
        cost: 1,
        action: MachineAction::Clock(Nodes::single(machine.id()), jump).into(),
    }
}

/// The loss of a message, and a reordering for each of the delays.
pub(super) fn message_faults(
    message: SentMessage,
    delays: Vec<Time>,
) -> impl Iterator<Item = Deviation> {
    let delayed = (1..).zip(delays);
    let delayed =
        delayed.map(|(cost, delay)| (Kind::Reordering, cost, MessageFault::Delayed(delay)));
    let faults = [(Kind::Drop, 1, MessageFault::Dropped)]
        .into_iter()
        .chain(delayed);
    faults.map(move |(kind, cost, fault)| Deviation {
        node: message.from,
        kind,
        cost,
        action: message.action(fault),
    })
}

/// A time after which every raft timer has expired: a leader resigns after 1.5 fetch timeouts, and an election timeout is at most twice
/// its setting.
fn longest_timeout(machine: &Machine) -> Time {
    let quorum = &machine.started_config().server().quorum;
    let [fetch, election] = [quorum.fetch_timeout_ms, quorum.election_timeout_ms]
        .map(|ms| u64::from(ms.unsigned_abs()));
    Time::from_millis((3 * fetch / 2).max(2 * election) + 1)
}

/// The messages that are sent in these entries of the run's journal.
pub(super) fn sent_messages(run: &Run, entries: &[JournalEntry]) -> Vec<SentMessage> {
    let mut counts: BTreeMap<(NodeId, NodeId, MessageKind), u32> = BTreeMap::new();
    let mut messages = Vec::new();
    for entry in entries {
        let (Some(from), Some(TraceEvent::Sent { to, kind, .. } | TraceEvent::Lost { to, kind })) =
            (entry.node, entry.what.as_trace())
        else {
            continue;
        };
        let mut kinds = MessageKind::VARIANTS.iter().copied();
        let kind = (kinds.find(|known| known.name() == *kind)).unwrap_or(MessageKind::Any);
        let earlier_count = counts.get(&(from, *to, kind)).copied().unwrap_or(0);
        *counts.entry((from, *to, kind)).or_default() += 1;
        if kind != MessageKind::Any {
            *counts.entry((from, *to, MessageKind::Any)).or_default() += 1;
        }
        // Skip the admin client's messages, because scenario commands cannot address its links.
        if let Some(&TraceEvent::Sent { arrives, .. }) = entry.what.as_trace()
            && run.world().machine(from).is_some()
            && run.world().machine(*to).is_some()
        {
            messages.push(SentMessage {
                from,
                to: *to,
                kind,
                earlier_count,
                arrives,
            });
        }
    }
    messages
}

/// Returns up to `count` delays, each of which lets one more message or timeout at the receiver overtake `message`. Events of other
/// nodes are ignored, because they commute with the delivery.
fn reordering_delays(state: &State, message: SentMessage, count: u32) -> Vec<Time> {
    if count == 0 {
        return Vec::new();
    }
    let (mut probe, mut director) = clone_with_tracing(state);
    director.act_at(probe.now(), message.hold_back());
    let mut journal_position = probe.observer().journal().len();
    let mut events = probe.world().events();
    let mut overtakers = Overtakers::of(message);
    let _ = probe.advance(message.arrives + MAX_DELAY, &mut director, |run| {
        let journal = run.observer().journal();
        let entries = &journal[std::mem::replace(&mut journal_position, journal.len())..];
        let is_event = std::mem::replace(&mut events, run.world().events()) != run.world().events();
        if is_event && run.world().touched_machine().map(Machine::id) == Some(message.to) {
            overtakers.add_event(run.now(), entries.iter().any(is_arrival));
        }
        overtakers.delays.len() as u32 >= count
    });
    overtakers.delays
}

pub(super) fn is_arrival(entry: &JournalEntry) -> bool {
    matches!(entry.what.as_trace(), Some(TraceEvent::Arrived { .. }))
}

/// Finds the messages and timeouts that overtake a message which is [held back](SentMessage::hold_back).
pub(super) struct Overtakers {
    arrives: Time,
    last_event_at: Time,
    /// For each of them, the delay that lets the message arrive just after it.
    pub(super) delays: Vec<Time>,
}

impl Overtakers {
    pub(super) fn of(message: SentMessage) -> Self {
        Overtakers {
            arrives: message.arrives,
            last_event_at: Time::ZERO,
            delays: Vec::new(),
        }
    }

    /// Adds an event of the receiver.
    pub(super) fn add_event(&mut self, at: Time, is_arrival: bool) {
        let gap = at.since(std::mem::replace(&mut self.last_event_at, at));
        let delay = at.since(self.arrives) + Time::from_micros(1);
        if (is_arrival || gap >= MAX_THREAD_HANDOFF)
            && (self.arrives..=self.arrives + MAX_DELAY).contains(&at)
            && self.delays.last() != Some(&delay)
        {
            self.delays.push(delay);
        }
    }
}
