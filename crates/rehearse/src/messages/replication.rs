//! Follows the logs of the replicas through a run. A follower truncates and catches up as soon as its leader serves.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use config::{ProcessRole, ServerConfig};
use determinism::Digest;
use engine::run::Run;
use image::MetadataImage;
use node::{BrokerState, Node};
use records::NodeId;
use records::metadata::PartitionRecord;

use super::first_image::FirstImages;
use super::log::{EMPTY, Log};
use super::partition::{Folder, Origin, Partition};
use super::partitions::{Partitions, Placement};
use super::{MessageLoss, Messages};

#[derive(Clone, Debug, Default)]
pub(crate) struct Replication {
    given: Arc<Partitions>,
    placement: Placement,
    /// The logs that followers have taken, by the index of the partition and the broker.
    fetched: BTreeMap<(usize, NodeId), Origin>,
    /// The partitions whose replicas differ. In a healthy cluster there are none, and nothing needs to be followed.
    differing: Vec<usize>,
    /// The digest of the metadata and the broker states at the last observation.
    seen: u64,
    reported: BTreeSet<MessageLoss>,
    first_images: FirstImages,
    /// The partitions of which a replica in the ISR was renamed. Whether it then leads depends on the order in which sessions expire.
    at_risk: BTreeSet<usize>,
}

impl Replication {
    pub(crate) fn new(given: Arc<Partitions>, placement: Placement) -> Self {
        let mut replication = Replication {
            given,
            placement,
            ..Replication::default()
        };
        replication.find_differing();
        replication
    }

    /// Applies a new configuration of a node.
    pub(crate) fn configure(&mut self, server: &ServerConfig) {
        let id = server.node_id;
        let given = self.placement.given_id(id);
        if server.has_role(ProcessRole::Broker) && self.placement.place(given, server) {
            self.forget(id);
        }
    }

    /// Records that a node has lost its disks.
    pub(crate) fn wipe(&mut self, id: NodeId) {
        self.placement.emptied.insert(id);
        self.forget(id);
    }

    fn forget(&mut self, id: NodeId) {
        self.fetched.retain(|(_, broker), _| *broker != id);
        self.find_differing();
    }

    fn find_differing(&mut self) {
        let differs = |at: &usize| {
            let partition = &self.given.all[*at];
            let mut logs = partition
                .replicas()
                .map(|id| partition.log(self.origin(*at, id)));
            let first = logs.next();
            let is_moving = !partition.record.adding_replicas.is_empty();
            is_moving || first.is_some_and(|first| logs.any(|log| !log.is_like(first)))
        };
        self.differing = (0..self.given.all.len()).filter(differs).collect();
    }

    fn origin(&self, at: usize, broker: NodeId) -> Origin {
        let fetched = self.fetched.get(&(at, broker)).copied();
        fetched.unwrap_or_else(|| {
            self.given
                .origin(&self.given.all[at], broker, &self.placement)
        })
    }

    /// Observes the run after an event.
    pub(crate) fn observe(&mut self, run: &Run) {
        for (broker, assigned) in self.first_images.observe(run) {
            for (at, Partition { record, .. }) in self.given.all.iter().enumerate() {
                let is_stray = record.replicas.contains(&broker.0)
                    && !assigned.contains(&(record.topic_id, record.partition_id));
                if is_stray && self.origin(at, broker) != Origin::Unknown {
                    let has_records = !self.given.all[at].log(self.origin(at, broker)).is_empty();
                    self.at_risk
                        .extend((has_records && record.isr.contains(&broker.0)).then_some(at));
                    self.fetched.insert((at, broker), Origin::Empty);
                }
            }
            self.find_differing();
        }
        if self.differing.is_empty() {
            return;
        }
        let Some(image) = run.active_node().map(Node::image) else {
            return;
        };
        let mut digest = Digest::new();
        digest.write_u64(image.hash());
        for broker in run.brokers() {
            digest.write_u64(broker.state() as u64);
        }
        if std::mem::replace(&mut self.seen, digest.value()) == digest.value() {
            return;
        }
        let fetching = run.brokers().filter(|broker| {
            matches!(broker.state(), BrokerState::Recovery | BrokerState::Running)
        });
        let fetching: BTreeSet<NodeId> = fetching.map(node::Broker::id).collect();
        let (serving, mut differing) = (serving(run), std::mem::take(&mut self.differing));
        differing.retain(|at| {
            let record = record(image, &self.given.all[*at])
                .filter(|record| serving.contains(&NodeId(record.leader)));
            let Some(record) = record else {
                return true;
            };
            let log = self.origin(*at, NodeId(record.leader));
            let replicas = || record.replicas.iter().copied().map(NodeId);
            for follower in replicas().filter(|id| fetching.contains(id)) {
                self.fetched.insert((*at, follower), log);
            }
            !replicas().all(|id| fetching.contains(&id))
        });
        self.differing = differing;
    }

    fn is_only_on_displaced_brokers(&self, at: usize, partition: &Partition) -> bool {
        let is_displaced = |id| self.given.displaced.contains(&id);
        partition.traces.is_empty()
            && partition.replicas().any(is_displaced)
            && partition
                .replicas()
                .all(|id| is_displaced(id) || self.origin(at, id) == Origin::Empty)
    }

    /// Compares the leaders with the given replicas. A loss is returned once.
    pub(crate) fn compare(&mut self, run: &Run) -> Messages {
        self.observe(run);
        let (image, serving) = (run.active_node().map(Node::image), serving(run));
        // A recovery procedure can give a node its registered id back.
        let is_absent = |id| !self.placement.brokers.contains_key(id);
        let mut messages = Messages {
            unchecked: self.given.without_brokers,
            lacks_broker: self.given.not_given.iter().any(is_absent),
            ..Messages::default()
        };
        for (at, partition) in self.given.all.iter().enumerate() {
            let leader = image
                .and_then(|image| record(image, partition))
                .map(|record| NodeId(record.leader));
            let leader = leader.filter(|id| serving.contains(id));
            if self.is_only_on_displaced_brokers(at, partition) {
                messages
                    .losses
                    .insert(loss(partition, Vec::new(), None, false));
            }
            let mut origins = partition.replicas().map(|id| self.origin(at, id));
            // If all replicas have one log, it does not matter who will lead.
            let common = origins
                .next()
                .filter(|first| origins.all(|other| other == *first));
            let Some(origin) = leader.map(|id| self.origin(at, id)).or(common) else {
                messages.unchecked += 1;
                continue;
            };
            let at_start = || {
                partition
                    .replicas()
                    .map(|id| self.given.origin(partition, id, &self.placement))
            };
            let is_checked = leader.is_some()
                && !self.placement.changes_retention
                && at_start().all(|origin| origin != Origin::Unknown)
                && partition.traces.iter().all(|trace| trace.log.is_known())
                && (partition.traces.is_empty()
                    || partition
                        .traces
                        .iter()
                        .any(|trace| trace.has_high_watermarks))
                && !self.given.is_only_restored(partition);
            messages.unchecked += usize::from(!is_checked);
            let mut losses = losses(partition, partition.log(origin));
            // Without a leader nothing is truncated.
            let is_held = losses.iter().any(|loss| !loss.held_by.is_empty());
            if leader.is_none() && is_held {
                continue;
            }
            let had_records = partition.traces.is_empty()
                || partition
                    .traces
                    .iter()
                    .any(|trace| trace.folder == Folder::Gone);
            if losses.is_empty()
                && had_records
                && common == Some(Origin::Empty)
                && at_start().all(|origin| origin == Origin::Empty)
            {
                losses.push(loss(partition, Vec::new(), None, true));
            }
            if losses.is_empty() && self.at_risk.contains(&at) {
                losses = self::losses(partition, &EMPTY);
                for loss in &mut losses {
                    loss.certain = false;
                }
            }
            messages.losses.extend(losses);
            // Kafka moves leaderships automatically, so a replica with a hole will eventually lead.
            for log in at_start().map(|origin| partition.log(origin)) {
                messages.losses.extend(in_holes(partition, log));
            }
        }
        messages
            .losses
            .retain(|loss| self.reported.insert(loss.clone()));
        messages
    }
}

/// The brokers whose current process is unfenced.
fn serving(run: &Run) -> BTreeSet<NodeId> {
    let unfenced = run
        .brokers()
        .filter(|broker| run.why_fenced(broker).is_none());
    unfenced.map(node::Broker::id).collect()
}

fn record<'a>(image: &'a MetadataImage, partition: &Partition) -> Option<&'a PartitionRecord> {
    let topic = image.topics().with_id(partition.record.topic_id)?;
    topic.partition(partition.record.partition_id)
}

fn loss(
    partition: &Partition,
    mut held_by: Vec<NodeId>,
    offsets: Option<Range<i64>>,
    certain: bool,
) -> MessageLoss {
    held_by.sort_unstable();
    held_by.dedup();
    MessageLoss {
        partition: partition.name(),
        held_by,
        first_offset: offsets.as_ref().map(|offsets| offsets.start),
        last_offset: offsets.map(|offsets| offsets.end - 1),
        certain,
    }
}

fn in_holes(partition: &Partition, log: &Log) -> Vec<MessageLoss> {
    if log.holes().next().is_none() {
        return Vec::new();
    }
    let is_in_hole = |first: i64| log.holes().any(|hole| hole.contains(&first));
    let mut losses = losses(partition, log);
    losses.retain(|loss| loss.first_offset.is_some_and(is_in_hole));
    losses
}

/// What the traces of a partition show and `leader` lacks, in ranges with the same holders and the same certainty.
fn losses(partition: &Partition, leader: &Log) -> Vec<MessageLoss> {
    let lacks = partition
        .traces
        .iter()
        .map(|trace| (trace, trace.log.lacking_in(leader)));
    let lacks: Vec<_> = lacks
        .filter(|(_, lack)| lack.is_everything || !lack.offsets.is_empty())
        .collect();
    let mut bounds: Vec<i64> = Vec::new();
    for (trace, lack) in &lacks {
        bounds.extend(
            lack.offsets
                .iter()
                .flat_map(|range| [range.start, range.end]),
        );
        bounds.push(trace.log.high_watermark);
    }
    bounds.sort_unstable();
    bounds.dedup();
    let mut losses: Vec<MessageLoss> = Vec::new();
    for offsets in bounds.windows(2).map(|pair| pair[0]..pair[1]) {
        let lacking = lacks.iter().filter(|(_, lack)| {
            lack.offsets
                .iter()
                .any(|range| range.contains(&offsets.start))
        });
        let traces = lacking.map(|(trace, _)| *trace);
        let Some(certain) = traces
            .clone()
            .map(|trace| offsets.start < trace.log.high_watermark)
            .max()
        else {
            continue;
        };
        let held_by = traces
            .filter(|trace| trace.log.holds(&offsets))
            .map(|trace| trace.node)
            .collect();
        let new = loss(partition, held_by, Some(offsets.clone()), certain);
        match losses.last_mut() {
            Some(last)
                if (last.last_offset, &last.held_by, last.certain)
                    == (Some(offsets.start - 1), &new.held_by, certain) =>
            {
                last.last_offset = new.last_offset;
            }
            _ => losses.push(new),
        }
    }
    if losses.is_empty() && !lacks.is_empty() {
        let held_by = lacks.iter().map(|(trace, _)| trace.node).collect();
        losses.push(loss(partition, held_by, None, false));
    }
    losses
}
