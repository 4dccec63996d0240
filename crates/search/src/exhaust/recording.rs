//! [`Recording`]: what the nodes have written and sent on a path, which is where one more fault can hit.

use engine::InstantActivity;
use engine::observer::JournalEntry;
use engine::playback::Sim;
use records::NodeId;

use super::deviation::{SentMessage, sent_messages};
use super::playthrough::Playthrough;

/// A path up to the point at which the cluster has settled.
#[derive(Clone, Debug)]
pub(super) struct Recording {
    pub(super) end: Sim,
    pub(super) instants: Vec<InstantActivity>,
}

impl Recording {
    pub(super) fn of(start: &Sim, path: &mut Playthrough<'_>) -> Self {
        let mut end = start.clone();
        end.record_activity();
        path.play(&mut end);
        let instants = end.take_activity();
        Recording { end, instants }
    }

    pub(super) fn entries(&self, instant: &InstantActivity) -> &[JournalEntry] {
        &self.end.run.observer().journal()[instant.journal.clone()]
    }

    pub(super) fn messages(&self, instant: &InstantActivity) -> Vec<SentMessage> {
        sent_messages(&self.end.run, self.entries(instant))
    }

    /// The running nodes that have written or sent in the instant that ends with this index; none if it has more parts. In the first
    /// instant, all nodes count.
    pub(super) fn active_nodes(&self, index: usize) -> Vec<NodeId> {
        let last = &self.instants[index];
        let next = self.instants.get(index + 1);
        if next.map_or(self.end.run.now(), |next| next.at) == last.at {
            return Vec::new();
        }
        let first = self.instants.partition_point(|part| part.at < last.at);
        let is_active = |node: &NodeId| {
            self.instants[first..=index].iter().any(|part| {
                let activity = part.nodes.get(node);
                activity.is_some_and(|activity| activity.disk_operations > 0)
                    || (self.messages(part).iter()).any(|message| message.from == *node)
            })
        };
        let running = last.nodes.iter().filter(|(_, node)| node.is_up);
        running
            .map(|(id, _)| *id)
            .filter(|id| first == 0 || is_active(id))
            .collect()
    }
}
