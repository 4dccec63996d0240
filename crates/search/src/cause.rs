//! Selects the journal entries that causally precede a violation, using vector clocks.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use determinism::Time;
use engine::observer::{EventData, Importance, JournalEntry, JournalEvent};
use records::NodeId;
use world::TraceEvent;

use super::removable::is_fault;

/// Maps each node to the position of one of its entries in the journal (the event log of a run).
type VectorClock = BTreeMap<NodeId, usize>;

struct InFlightMessage {
    arrives: Time,
    send_position: usize,
    sender_clock: VectorClock,
}

/// The positions of the journal entries that led to the first violation, in order; the violation is the last one.
///
/// A state change, such as a start, an election or a truncation, is included if a chain of messages leads from it to the violation. So are
/// those messages and the immediate trigger. Unless the journal traces messages ([`TraceOptions`](world::TraceOptions)), only the state
/// changes of the violating node are found.
///
/// Faults need no such chain, because they suppress messages. The result includes all earlier exits and fault commands, and the first of
/// each series of lost messages to or from a node that influenced the violation.
pub fn cause_of_violation(journal: &[JournalEntry]) -> Vec<usize> {
    let is_violation = |entry: &JournalEntry| matches!(entry.what, JournalEvent::Violation(_));
    let Some(violation) = journal.iter().position(is_violation) else {
        return Vec::new();
    };
    let clock_advancing_arrivals = clock_advancing_arrivals(&journal[..violation]);
    // For each node, the last journal position that could influence the violation.
    let mut frontier = VectorClock::new();
    if let Some(node) = journal[violation].node {
        frontier.insert(node, violation);
    } else {
        let nodes = journal.iter().filter_map(|entry| entry.node);
        frontier.extend(nodes.map(|node| (node, violation)));
    }
    let mut cause = vec![violation];
    for (pos, entry) in journal[..violation].iter().enumerate().rev() {
        let Some(node) = entry.node else { continue };
        if frontier.get(&node).is_none_or(|frontier| pos > *frontier) {
            continue;
        }
        if let (Some(TraceEvent::Arrived { from, .. }), Some(send_position)) =
            (entry.what.as_trace(), clock_advancing_arrivals.get(&pos))
        {
            let frontier = frontier.entry(*from).or_default();
            *frontier = (*frontier).max(*send_position);
            cause.push(pos);
        } else if is_state_change(entry) {
            cause.push(pos);
        }
    }
    cause.extend(fault_positions(&journal[..violation], &frontier));
    cause.extend(trigger_positions(&journal[..=violation]));
    cause.sort_unstable();
    cause.dedup();
    cause
}

/// The positions of the faults. `frontier` holds each node's last position that could influence the violation.
fn fault_positions(journal: &[JournalEntry], frontier: &VectorClock) -> Vec<usize> {
    let mut lossy_links = BTreeSet::new();
    let mut is_relevant =
        |pos: usize, entry: &JournalEntry| match (entry.what.as_trace(), entry.node) {
            (Some(TraceEvent::Lost { to, .. }), Some(from)) => {
                let matters = |node| frontier.get(node).is_some_and(|frontier| pos <= *frontier);
                lossy_links.insert((from, *to)) && (matters(&from) || matters(to))
            }
            (Some(TraceEvent::Sent { to, .. }), Some(from)) => {
                lossy_links.remove(&(from, *to));
                false
            }
            _ => match &entry.what {
                JournalEvent::Acted { action, .. } => is_fault(action) || action.ends_fault(),
                JournalEvent::BrokerExited(..) => true,
                _ => matches!(entry.data, EventData::Exit(_)),
            },
        };
    let positions = 0..journal.len();
    positions
        .filter(|pos| is_relevant(*pos, &journal[*pos]))
        .collect()
}

/// The positions of the entries that led directly to the last entry, which is a violation.
fn trigger_positions(journal: &[JournalEntry]) -> Vec<usize> {
    let Some((last, before)) = journal.split_last() else {
        return Vec::new();
    };
    let latest = |node: Option<NodeId>, is_match: fn(&JournalEvent) -> bool| {
        before
            .iter()
            .rposition(|entry| entry.node == node && is_match(&entry.what))
    };
    let is_role =
        |event: &JournalEvent| matches!(event, JournalEvent::Role(..) | JournalEvent::Leads(_));
    let arrival = latest(last.node, |event| {
        matches!(event.as_trace(), Some(TraceEvent::Arrived { .. }))
    });
    let sender_role = arrival.and_then(|pos| match before[pos].what.as_trace() {
        Some(&TraceEvent::Arrived { from, .. }) => latest(Some(from), is_role),
        _ => None,
    });
    let newest_first = before.iter().enumerate().rev();
    let same_instant = newest_first.take_while(|(_, entry)| entry.at == last.at);
    let simultaneous = same_instant.filter(|(_, entry)| {
        let is_input = matches!(entry.what.as_trace(), Some(TraceEvent::Arrived { .. }))
            || matches!(entry.what, JournalEvent::Claimed(_));
        entry.node == last.node && (is_input || is_role(&entry.what))
    });
    let earlier = [arrival, sender_role, latest(last.node, is_role)];
    simultaneous
        .map(|(pos, _)| pos)
        .chain(earlier.into_iter().flatten())
        .collect()
}

/// Finds the messages that advanced the receiver's vector clock. Maps each one's arrival position to its send position.
fn clock_advancing_arrivals(journal: &[JournalEntry]) -> BTreeMap<usize, usize> {
    let mut clocks: BTreeMap<NodeId, VectorClock> = BTreeMap::new();
    let mut in_flight: BTreeMap<(NodeId, NodeId, &str), VecDeque<InFlightMessage>> =
        BTreeMap::new();
    let mut clock_advancing_arrivals = BTreeMap::new();
    for (pos, entry) in journal.iter().enumerate() {
        let Some(node) = entry.node else { continue };
        match entry.what.as_trace() {
            Some(TraceEvent::Sent { to, kind, arrives }) => {
                let message = InFlightMessage {
                    arrives: *arrives,
                    send_position: pos,
                    sender_clock: clocks.get(&node).cloned().unwrap_or_default(),
                };
                let messages = in_flight.entry((node, *to, kind)).or_default();
                messages.push_back(message);
            }
            Some(TraceEvent::Arrived { from, kind }) => {
                let messages = in_flight.entry((*from, node, kind)).or_default();
                // Match by arrival time. A paused process receives its messages late, so fall back to the oldest one.
                let exact = messages
                    .iter()
                    .position(|message| message.arrives == entry.at);
                let Some(message) = messages.remove(exact.unwrap_or(0)) else {
                    continue;
                };
                let receiver_clock = clocks.entry(node).or_default();
                for (other, change) in message.sender_clock {
                    if receiver_clock.get(&other).is_none_or(|last| change > *last) {
                        receiver_clock.insert(other, change);
                        clock_advancing_arrivals.insert(pos, message.send_position);
                    }
                }
            }
            _ if is_state_change(entry) => drop(clocks.entry(node).or_default().insert(node, pos)),
            _ => {}
        }
    }
    clock_advancing_arrivals
}

/// Whether an entry is a significant state change. Role changes other than to leader are omitted, because every election has them.
fn is_state_change(entry: &JournalEntry) -> bool {
    use JournalEvent::{DiskChanged, Started};
    matches!(entry.what, Started(_) | DiskChanged)
        || entry.what.importance() == Importance::Headline
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(millis: u64, node: i32, event: JournalEvent) -> JournalEntry {
        JournalEntry {
            exception: None,
            detail: None,
            at: Time::from_millis(millis),
            node: Some(NodeId(node)),
            what: event,
            data: engine::observer::EventData::None,
        }
    }

    fn violation() -> JournalEvent {
        JournalEvent::Violation(Box::new(invariants::Violation {
            id: "X-1",
            at: Time::ZERO,
            node: None,
            breach: invariants::Breach::ImageDiffers { offset: 1 },
            difference: None,
            others: None,
            source: "",
            statement: "",
        }))
    }

    fn sent(millis: u64, from: i32, to: i32) -> JournalEntry {
        let (to, kind, arrives) = (NodeId(to), "vote-request", Time::from_millis(millis + 5));
        let event = TraceEvent::Sent { to, kind, arrives };
        entry(millis, from, JournalEvent::Saw(event))
    }

    fn arrived(millis: u64, from: i32, to: i32) -> JournalEntry {
        let (from, kind) = (NodeId(from), "vote-request");
        let event = TraceEvent::Arrived { from, kind };
        entry(millis, to, JournalEvent::Saw(event))
    }

    #[test]
    fn a_change_without_a_message_chain_to_the_violation_is_not_a_cause() {
        let journal = [
            entry(1, 1, JournalEvent::Leads(1)),
            entry(1, 3, JournalEvent::Leads(7)),
            sent(2, 1, 2),
            entry(3, 1, JournalEvent::Renounced(1)), // after the message was sent
            arrived(7, 1, 2),
            sent(8, 1, 2),
            entry(9, 2, JournalEvent::Leads(2)),
            arrived(13, 1, 2),
            sent(14, 1, 2),
            arrived(15, 1, 2), // advances no clock
            arrived(19, 1, 2), // advances no clock, but is the trigger
            entry(20, 2, violation()),
            entry(21, 2, JournalEvent::Leads(3)),
        ];
        assert_eq!(cause_of_violation(&journal), [0, 3, 4, 6, 7, 10, 11]);
        assert!(cause_of_violation(&journal[..11]).is_empty());
    }

    #[test]
    fn the_causes_of_a_cluster_wide_violation_include_changes_on_all_nodes() {
        let mut journal = vec![
            entry(1, 1, JournalEvent::Leads(1)),
            entry(1, 3, JournalEvent::Leads(7)),
        ];
        journal.push(JournalEntry {
            node: None,
            ..entry(2, 1, violation())
        });
        assert_eq!(cause_of_violation(&journal), [0, 1, 2]);
    }
}
