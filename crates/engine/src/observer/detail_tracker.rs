//! Finds the restarts and the fencing of brokers in the journal of a traced run.

use std::collections::{BTreeMap, BTreeSet};

use raft_log::batch::Batch;
use records::NodeId;
use records::build::Schemas;
use records::metadata::MetadataRecord;
use releases::Release;

use super::{EventData, EventDetail, JournalEntry, JournalEvent};

/// The offset and the epoch of a batch, which identify it on every node.
type BatchId = (i64, i32);

/// Derives the details that depend on earlier entries.
#[derive(Clone, Debug, Default)]
pub(super) struct DetailTracker {
    releases: BTreeMap<NodeId, Release>,
    /// The epochs that began in this run. Older batches come from loaded files, and are no news.
    epochs: BTreeSet<i32>,
    /// The uncommitted batches that fence or unfence a broker, in the log of each node.
    pending: BTreeMap<NodeId, Vec<(BatchId, NodeId, bool)>>,
    committed: BTreeSet<BatchId>,
    fenced: BTreeSet<NodeId>,
}

impl DetailTracker {
    /// Call this with every entry, in order.
    pub(super) fn detail_of(&mut self, entry: &JournalEntry) -> Option<EventDetail> {
        let node = entry.node?;
        if let EventData::Start(release) = entry.data {
            return self
                .releases
                .insert(node, release)
                .map(EventDetail::Restart);
        }
        match &entry.what {
            JournalEvent::Leads(epoch) => self.epochs.extend([*epoch]),
            JournalEvent::Appended(batch) => self.on_append(node, batch),
            JournalEvent::Truncated { to, .. } => self.truncate(node, *to),
            JournalEvent::SnapshotLoaded(_) | JournalEvent::DiskChanged => self.truncate(node, 0),
            JournalEvent::HighWatermark(offset) => return self.commit(node, *offset),
            _ => {}
        }
        None
    }

    fn truncate(&mut self, node: NodeId, end: i64) {
        let pending = self.pending.entry(node).or_default();
        pending.retain(|((offset, _), ..)| *offset < end);
    }

    fn on_append(&mut self, node: NodeId, batch: &Batch) {
        let id = (batch.base_offset(), batch.leader_epoch());
        self.truncate(node, id.0);
        if batch.is_control() || !self.epochs.contains(&id.1) {
            return;
        }
        let values = batch
            .records()
            .map_while(Result::ok)
            .filter_map(|record| record.value);
        let changes =
            values.filter_map(
                |value| match Schemas::Declared.decode(&value).ok()?.record {
                    MetadataRecord::FenceBroker(record) => Some((id, NodeId(record.id), true)),
                    MetadataRecord::UnfenceBroker(record) => Some((id, NodeId(record.id), false)),
                    MetadataRecord::BrokerRegistrationChange(record) if record.fenced != 0 => {
                        Some((id, NodeId(record.broker_id), record.fenced > 0))
                    }
                    _ => None,
                },
            );
        self.pending.entry(node).or_default().extend(changes);
    }

    /// The changes that no node has committed before.
    fn commit(&mut self, node: NodeId, high_watermark: i64) -> Option<EventDetail> {
        let pending = self.pending.get_mut(&node)?;
        let mut news: Vec<_> = pending
            .extract_if(.., |((offset, _), ..)| *offset < high_watermark)
            .collect();
        news.retain(|(id, ..)| !self.committed.contains(id));
        let mut changes = Vec::new();
        for (id, broker, is_fenced) in news {
            self.committed.insert(id);
            // A broker reports its first unfencing itself, and can be fenced again while it is fenced.
            if self.fenced.remove(&broker) != is_fenced {
                changes.push((broker, is_fenced));
            }
            self.fenced.extend(is_fenced.then_some(broker));
        }
        (!changes.is_empty()).then_some(EventDetail::Fencing(changes))
    }
}
