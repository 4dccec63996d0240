//! Which nodes run at some point of a scenario, according to its journal.

use engine::observer::{CommandKind, EventData, JournalEntry, JournalEvent};
use records::NodeId;
use releases::Release;
use scenario::action::Declaration;
use scenario::{Command, Scenario};
use std::collections::{BTreeMap, BTreeSet};

/// The nodes after some events of a run.
#[derive(Default)]
pub(crate) struct ClusterState {
    pub(crate) active: BTreeSet<NodeId>,
    pub(crate) up: BTreeSet<NodeId>,
    /// The nodes that have run or tried to, each with the reason why it does not.
    pub(crate) down: BTreeMap<NodeId, String>,
    /// Those of them that nobody has stopped or killed.
    pub(super) exited: BTreeSet<NodeId>,
    /// The release with which each node has last started.
    pub(super) releases: BTreeMap<NodeId, Release>,
    /// The declared voters; empty once a request may have changed them.
    pub(crate) voters: BTreeSet<NodeId>,
}

impl ClusterState {
    pub(crate) fn after(scenario: &Scenario, events: &[JournalEntry]) -> Self {
        let mut state = ClusterState::default();
        for statement in scenario.statements() {
            if let Command::Declaration(Declaration::Controllers(ids)) = &statement.command.value {
                state.voters.extend(ids.iter().map(|id| id.value));
            }
        }
        for entry in events {
            let Some(node) = entry.node else { continue };
            match &entry.what {
                JournalEvent::Active(..) => _ = state.active.insert(node),
                JournalEvent::Renounced(_) => _ = state.active.remove(&node),
                JournalEvent::Started(release) => {
                    _ = (state.up.insert(node), state.down.remove(&node));
                    state.releases.insert(node, *release);
                }
                JournalEvent::Ended(reason) | JournalEvent::Refused(reason) => {
                    _ = (state.active.remove(&node), state.up.remove(&node));
                    state.down.insert(node, reason.to_string());
                }
                _ => {}
            }
            match entry.data {
                EventData::Exit(Some(_)) => _ = state.exited.insert(node),
                EventData::Exit(None) | EventData::Start(_) => _ = state.exited.remove(&node),
                EventData::Response(CommandKind::AddVoter | CommandKind::RemoveVoter, _) => {
                    state.voters.clear();
                }
                _ => {}
            }
        }
        state
    }

    /// Says that too few voters run, if so.
    pub(super) fn lost_quorum(&self) -> Option<String> {
        let (count, needed) = (self.voters.len(), self.voters.len() / 2 + 1);
        let running = self.voters.intersection(&self.up).count();
        (running < needed && count > 0 && self.active.is_empty()).then(|| {
            format!("the quorum is lost: it needs {needed} of its {count} voters running, and has {running}")
        })
    }
}
