//! Models partition replication during a run. A follower truncates and catches up as soon as its leader is unfenced.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::{ProcessRole, ServerConfig};
use determinism::Digest;
use engine::observer::checkpoint_content;
use engine::run::Run;
use image::MetadataImage;
use node::{BrokerState, NodeView};
use records::feature::ELIGIBLE_LEADER_REPLICAS_VERSION;
use records::metadata::{MetadataRecord, PartitionRecord};
use records::{NodeId, Uuid};
use releases::replication::EligibleLeadersAtAssignment;
use scenario::action::{ClientAction, MetadataRequest};

use super::comparison::Comparison;
use super::log::EMPTY;
use super::log_configs::is_retention_key;
use super::partition::{Origin, Partition};
use super::partitions::Partitions;
use super::placement::Placement;
use super::{Candidacy, MessageLoss, Messages};
use crate::facts::serving_brokers;

/// The ledger of a run: where the log of each replica has come from. Lost folders and lost messages both follow from it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Replication {
    input: Arc<Partitions>,
    placement: Placement,
    /// Where the log of each replica that changed during the run came from, by partition index (in `Partitions::all`) and broker id.
    fetched: BTreeMap<(usize, NodeId), Origin>,
    /// The indexes of the partitions whose replicas differ or are being added. Replication is modelled only for these.
    differing: Vec<usize>,
    /// The indexes of the partitions that a step has reassigned. They can get a new replica at any time.
    reassigned: BTreeSet<usize>,
    /// The digest of the metadata and the broker states at the last observation.
    last_digest: u64,
    reported_losses: BTreeSet<MessageLoss>,
    first_images: FirstImages,
    /// The partitions with an in-sync replica that was renamed as stray. The order of session expiry decides if that replica leads.
    stray_in_isr: BTreeSet<usize>,
    /// For each partition name, the replicas that lack committed records but can still be elected.
    behind: BTreeMap<String, Vec<(NodeId, Candidacy)>>,
    /// The eligible leader replicas (ELR) that were down at the last comparison, by partition index and broker id.
    stopped_eligible: BTreeSet<(usize, NodeId)>,
}

impl Replication {
    pub(crate) fn new(input: Arc<Partitions>, placement: Placement) -> Self {
        let mut behind = BTreeMap::<_, Vec<_>>::new();
        if !placement.has_start_order {
            for (candidate, names) in input.wrongly_electable(&placement) {
                for name in names {
                    behind.entry(name).or_default().push(candidate);
                }
            }
        }
        let mut replication = Replication {
            input,
            placement,
            behind,
            ..Replication::default()
        };
        replication.update_differing();
        replication
    }

    pub(crate) fn configure(&mut self, server: &ServerConfig) {
        let id = server.node_id;
        let original_id = self.placement.original_id(id);
        if server.has_role(ProcessRole::Broker) && self.placement.add_broker(original_id, server) {
            self.forget_fetched(id);
        }
    }

    pub(crate) fn record_wipe(&mut self, id: NodeId) {
        self.placement.emptied.insert(id);
        self.forget_fetched(id);
    }

    pub(crate) fn record_power_loss(&mut self, id: NodeId) {
        self.placement.lost_power.insert(id);
    }

    /// Notes the request of a step, which may move replicas or change what the brokers retain.
    pub(crate) fn record_request(&mut self, request: &ClientAction) {
        for item in request.items() {
            let changes_retention = match item {
                ClientAction::SetTopicConfig { key, .. } => is_retention_key(&key.value),
                ClientAction::Metadata(MetadataRequest::AlterConfig { changes, .. }) => {
                    changes.iter().any(|change| is_retention_key(&change.name))
                }
                ClientAction::Metadata(MetadataRequest::ReplaceConfig { .. }) => true,
                ClientAction::Metadata(MetadataRequest::Reassign {
                    topic, partition, ..
                }) => {
                    let name = format!("{topic}-{partition}");
                    let mut all = self.input.all.iter();
                    self.reassigned
                        .extend(all.position(|partition| partition.name() == name));
                    self.update_differing();
                    false
                }
                _ => false,
            };
            if changes_retention {
                let placement = &mut self.placement;
                placement.retention_changed.extend(placement.brokers.keys());
            }
        }
    }

    /// Whether a step has wiped the broker's replica of a partition that may have had records, and it has not fetched them again.
    pub(crate) fn is_wiped(&self, broker: NodeId, name: &str) -> bool {
        let all = &self.input.all;
        let is_restored = |index: usize| {
            self.origin(index, broker) != Origin::Empty
                || all[index].logs().all(|log| log.is_equivalent(&EMPTY))
        };
        self.placement.emptied.contains(&broker)
            && !all
                .binary_search_by(|partition| partition.name().as_str().cmp(name))
                .is_ok_and(is_restored)
    }

    fn forget_fetched(&mut self, id: NodeId) {
        self.fetched.retain(|(_, broker), _| *broker != id);
        self.update_differing();
    }

    fn update_differing(&mut self) {
        let differs = |index: &usize| {
            let partition = &self.input.all[*index];
            let mut logs = partition
                .replicas()
                .map(|id| partition.log(self.origin(*index, id)));
            let first = logs.next();
            let is_reassigning =
                !partition.record.adding_replicas.is_empty() || self.reassigned.contains(index);
            is_reassigning || first.is_some_and(|first| logs.any(|log| !log.is_equivalent(first)))
        };
        self.differing = (0..self.input.all.len()).filter(differs).collect();
    }

    /// Where the broker's current log of the partition at `index` came from.
    fn origin(&self, index: usize, broker: NodeId) -> Origin {
        let fetched = self.fetched.get(&(index, broker)).copied();
        let partition = &self.input.all[index];
        fetched.unwrap_or_else(|| self.input.origin(partition, broker, &self.placement))
    }

    pub(crate) fn observe(&mut self, run: &Run) {
        for (broker, assigned) in self.first_images.observe(run) {
            for (index, partition) in self.input.all.iter().enumerate() {
                let record = &partition.record;
                let is_stray = record.replicas.contains(&broker.0)
                    && !assigned.contains(&(record.topic_id, record.partition_id));
                if is_stray && self.origin(index, broker) != Origin::Unknown {
                    let has_records = !partition.log(self.origin(index, broker)).is_empty();
                    self.stray_in_isr
                        .extend((has_records && record.isr.contains(&broker.0)).then_some(index));
                    self.fetched.insert((index, broker), Origin::Empty);
                }
            }
            self.update_differing();
        }
        if self.differing.is_empty() {
            return;
        }
        let Some(image) = run.active_process().map(NodeView::image) else {
            return;
        };
        let mut digest = Digest::new();
        digest.write_u64(image.hash());
        for broker in run.brokers() {
            digest.write_u64(broker.state() as u64);
        }
        if std::mem::replace(&mut self.last_digest, digest.value()) == digest.value() {
            return;
        }
        let fetching = run.brokers().filter(|broker| {
            matches!(broker.state(), BrokerState::Recovery | BrokerState::Running)
        });
        let fetching: BTreeSet<NodeId> = fetching.map(node::Broker::id).collect();
        let (serving, mut differing) = (serving_brokers(run), std::mem::take(&mut self.differing));
        differing.retain(|index| {
            let record = record_in(image, &self.input.all[*index])
                .filter(|record| serving.contains(&NodeId(record.leader)));
            let Some(record) = record else {
                return true;
            };
            let log = self.origin(*index, NodeId(record.leader));
            let replicas = || record.replicas.iter().copied().map(NodeId);
            for follower in replicas().filter(|id| fetching.contains(id)) {
                self.fetched.insert((*index, follower), log);
            }
            self.reassigned.contains(index) || !replicas().all(|id| fetching.contains(&id))
        });
        self.differing = differing;
    }

    /// Compares the leaders with the replicas that were on disk before the run. Each loss is reported only once.
    pub(crate) fn compare(&mut self, run: &Run) -> Messages {
        self.observe(run);
        let image = run.active_process().map(NodeView::image);
        let serving = serving_brokers(run);
        let has_elr =
            image.is_some_and(|image| image.features().level(ELIGIBLE_LEADER_REPLICAS_VERSION) > 0);
        let (emptied, brokers) = (&self.placement.emptied, &self.placement.brokers);
        let is_wiped = |id| emptied.contains(&id) && brokers.contains_key(&id);
        let partitions = self.input.all.iter().enumerate().map(|(index, partition)| {
            let record = image.and_then(|image| record_in(image, partition));
            let leader = record
                .map(|record| NodeId(record.leader))
                .filter(|id| serving.contains(id));
            // Replicas that already lack records in the input are in `behind`.
            let offline =
                record.filter(|record| leader.is_none() && electable(record).any(is_wiped));
            let successors = offline.into_iter().flat_map(electable);
            let logs = partition.replicas().map(|id| (id, self.origin(index, id)));
            let behind = self.behind.get(&partition.name());
            Comparison {
                input: &self.input,
                placement: &self.placement,
                partition,
                leader: leader.map(|id| self.origin(index, id)),
                successors: successors.map(|id| self.origin(index, id)).collect(),
                logs: logs.collect(),
                has_stray_in_isr: self.stray_in_isr.contains(&index),
                behind: behind.map_or(&[], Vec::as_slice),
                has_elr,
            }
        });
        let mut messages = Messages::of(&self.input, &self.placement, partitions);
        messages
            .losses
            .retain(|loss| self.reported_losses.insert(loss.clone()));
        let cleared = self.partitions_with_cleared_elr(run);
        let mut losses = messages.losses.iter();
        messages.has_cleared_elr = losses.any(|loss| cleared.contains(&loss.partition));
        messages
    }

    /// The partitions whose ELR has lost a stopped replica since the last call, on a release whose directory assignments empty the ELR.
    fn partitions_with_cleared_elr(&mut self, run: &Run) -> BTreeSet<String> {
        let Some(active) = run.active_process() else {
            return BTreeSet::new();
        };
        let all = &self.input.all;
        let is_stopped = |id| run.world().machine(id).is_some() && !run.is_up(id);
        let mut stopped_eligible = BTreeSet::new();
        for (index, partition) in all.iter().enumerate() {
            let record = record_in(active.image(), partition);
            let eligible = record.and_then(|record| record.eligible_leader_replicas.as_ref());
            let ids = eligible.into_iter().flatten().copied().map(NodeId);
            stopped_eligible.extend(ids.filter(|id| is_stopped(*id)).map(|id| (index, id)));
        }
        let before = std::mem::replace(&mut self.stopped_eligible, stopped_eligible);
        let rule = active.rules().replication.eligible_leaders_at_assignment;
        let is_wiped = |id| self.placement.emptied.contains(&id);
        let cleared = before
            .difference(&self.stopped_eligible)
            .filter(|(index, id)| {
                rule == EligibleLeadersAtAssignment::Cleared
                    && is_stopped(*id)
                    && all[*index].replicas().any(is_wiped)
            });
        cleared.map(|(index, _)| all[*index].name()).collect()
    }
}

/// The ISR and the ELR of a partition, or its last known leader if both are empty.
pub(crate) fn electable(record: &PartitionRecord) -> impl Iterator<Item = NodeId> {
    let eligible = record.eligible_leader_replicas.iter().flatten();
    let mut clean = record.isr.iter().chain(eligible).peekable();
    let last_known = record.last_known_elr.iter().flatten();
    let last_known = last_known.take(usize::from(clean.peek().is_none()));
    clean.chain(last_known).copied().map(NodeId)
}

fn record_in<'a>(image: &'a MetadataImage, partition: &Partition) -> Option<&'a PartitionRecord> {
    let topic = image.topics().by_id(partition.record.topic_id)?;
    topic.partition(partition.record.partition_id)
}

/// For each broker, its start count, and whether its current process can still load an outdated first image.
///
/// A broker renames to `-stray` every folder that its first image does not assign to it. If it waits for a leader and then fetches a
/// snapshot, Kafka can publish that snapshot before the later records arrive (`4.4:metadata/…/loader/MetadataLoader.java`,
/// `stillNeedToCatchUp`). Real 4.4.0 brokers do publish it early, so a rehearsal assumes that every broker does.
#[derive(Clone, Debug, Default)]
struct FirstImages(BTreeMap<NodeId, (u32, bool)>);

impl FirstImages {
    /// The brokers that started without an active controller and have just fetched a snapshot, with their partitions in that snapshot.
    fn observe(&mut self, run: &Run) -> Vec<(NodeId, BTreeSet<(Uuid, i32)>)> {
        let brokers = run.world().machines().filter_map(|machine| {
            let (id, node) = (machine.id(), machine.process()?);
            let is_starting = node.broker()?.state() == BrokerState::Starting;
            let (start_count, is_at_risk) = self.0.entry(id).or_default();
            if std::mem::replace(start_count, machine.starts()) != machine.starts() {
                *is_at_risk = run.active().is_none();
            }
            let snapshot = node
                .fetched_snapshot()
                .filter(|_| *is_at_risk && is_starting)?;
            *is_at_risk = false;
            let (_, records) = checkpoint_content(machine, snapshot);
            let assigned = records
                .into_iter()
                .filter_map(|versioned| match versioned.record {
                    MetadataRecord::Partition(partition) if partition.replicas.contains(&id.0) => {
                        Some((partition.topic_id, partition.partition_id))
                    }
                    _ => None,
                });
            Some((id, assigned.collect()))
        });
        brokers.collect()
    }
}
