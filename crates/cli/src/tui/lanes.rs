//! Tracks the role and epoch of every node over a run. A lane is the node's column in the event list.

use std::fmt;

use engine::observer::JournalEvent;
use engine::playback::{ScenarioOutcome, Stop};
use records::NodeId;

/// The state of one node, in a few characters: `L3a` is the leader of epoch 3 with an active controller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LaneState {
    /// The first letter of the Raft role; `None` if the node is down or has no role yet.
    role: Option<char>,
    epoch: i32,
    is_active: bool,
}

const DOWN: LaneState = LaneState {
    role: None,
    epoch: 0,
    is_active: false,
};

impl fmt::Display for LaneState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.role {
            None => f.write_str("-"),
            Some(role) => {
                let active = if self.is_active { "a" } else { "" };
                write!(f, "{role}{}{active}", self.epoch)
            }
        }
    }
}

/// The state changes of each node, each with the index of its stop (a point at which the debugger can pause).
pub(super) struct Lanes(Vec<(NodeId, Vec<(usize, LaneState)>)>);

impl Lanes {
    pub(super) fn of(stops: &[Stop], outcome: &ScenarioOutcome) -> Self {
        let final_states = outcome.final_states.iter();
        let mut lanes: Vec<(NodeId, Vec<(usize, LaneState)>)> = final_states
            .map(|state| (state.node, vec![(0, DOWN)]))
            .collect();
        for (stop_index, stop) in stops.iter().enumerate() {
            for entry in &outcome.journal[stop.entries.clone()] {
                let lane = lanes.iter_mut().find(|(id, _)| Some(*id) == entry.node);
                let Some((_, states)) = lane else { continue };
                let last = states.last().map_or(DOWN, |(_, state)| *state);
                let next = apply_event(last, &entry.what);
                if next != last {
                    states.push((stop_index, next));
                }
            }
        }
        Lanes(lanes)
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.0.iter().map(|(id, _)| *id)
    }

    /// The state of a node after a stop. `node_index` is the node's position in [`Self::nodes`].
    pub(super) fn state_after(&self, node_index: usize, stop: usize) -> LaneState {
        let states = &self.0[node_index].1;
        let change_count = states.partition_point(|(from, _)| *from <= stop);
        states[change_count - 1].1
    }

    pub(super) fn any_state_changes_at(&self, stop: usize) -> bool {
        let mut nodes = self.0.iter();
        nodes.any(|(_, states)| {
            states
                .binary_search_by_key(&stop, |(from, _)| *from)
                .is_ok()
        })
    }
}

fn apply_event(state: LaneState, event: &JournalEvent) -> LaneState {
    let role = |name: &str, epoch| LaneState {
        role: name.chars().next(),
        epoch,
        is_active: false,
    };
    match event {
        JournalEvent::Ended(_) | JournalEvent::Refused(_) => DOWN, // The process exited, or refused to start.
        JournalEvent::Role(new, epoch) => role(new.name(), *epoch),
        JournalEvent::Leads(epoch) => role(raft::Role::Leader.name(), *epoch),
        JournalEvent::Active(..) => LaneState {
            is_active: true,
            ..state
        },
        JournalEvent::Renounced(_) => LaneState {
            is_active: false,
            ..state
        },
        _ => state,
    }
}
