//! What a broker's start does to each replica. The simulated broker has no segments, so it cannot show these effects itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use disk::path;
use records::{NodeId, Uuid};

use super::batch_headers::SuspectHeader;
use super::log_configs::{Downtime, Retention, TopicSettings};
use super::partition::{Folder, Origin, Partition, ReplicaFiles};
use super::partitions::Partitions;
use super::placement::Placement;
use super::{MessageLoss, UnknownReason, UnreadFolder};

/// What happens to a replica, other than that its log is loaded as it is.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Effect {
    /// It lacks older segments that another replica has. A follower fetches only from its end.
    KeepsHole,
    /// It has lost its segments, cannot be elected, and fetches everything from an intact replica.
    FetchesAgain,
    /// Its folder has no readable topic id, and is renamed to `-stray`.
    SetAside,
    /// This setting deletes its records, and those of the other replicas once it leads.
    Deletes(Retention),
    /// The broker's file compacts it. No cleaner has read its closed segments, so that setting is new.
    Compacts,
    /// Its log start contradicts its segments, in a way that a crash explains.
    OutdatedLogStart,
    /// The broker may exit on it, or delete its records.
    Damaged(UnknownReason),
    /// Like `Damaged`, because of a batch header.
    DamagedHeader,
    /// Its broker was killed, so it leaves the ISR when that registers again.
    LeavesIsr,
    /// The broker no longer has the directory to which the metadata assigns it.
    CannotLead,
}

/// The effects of the start of `broker` on its replica of `partition`, each with the index of the folder in `Partition::on_disk`.
fn effects(
    input: &Partitions,
    partition: &Partition,
    broker: NodeId,
    placement: &Placement,
    downtime: Downtime,
) -> Vec<(Effect, Option<usize>)> {
    let Some((node, dirs)) = placement.brokers.get(&broker) else {
        return Vec::new();
    };
    let slot = partition.replicas().position(|id| id == broker);
    let mut effects = Vec::new();
    for (index, files) in partition.on_disk.iter().enumerate() {
        if files.node == *node {
            let of_folder =
                folder_effects(partition, files, slot.is_some(), dirs.contains(&files.dir));
            effects.extend(of_folder.map(|effect| (effect, Some(index))));
        }
    }
    let Some((slot, settings)) = slot.zip(input.settings(&partition.topic, broker, placement))
    else {
        return effects;
    };
    // A replica that is empty or outside the ISR catches up first, so its broker's settings apply to the log of one inside.
    let is_electable = partition.is_electable(broker);
    let sources = [broker].into_iter().chain(partition.replicas());
    let sources = sources.filter(|id| partition.is_electable(*id));
    let mut logs = sources.map(|id| input.origin(partition, id, placement));
    let log = logs.find(|log| partition.files(*log).is_some());
    let (log, downtime) = if let Some(log) = log {
        (log, downtime)
    } else {
        // Its own log stands in for those that are not given. It may be stale, so it is judged at the time of its last record.
        let own = input.origin(partition, broker, placement);
        let timestamps = partition.files(own).and_then(|files| files.timestamps);
        let from_ms = timestamps.map_or(downtime.from_ms, |(_, newest)| newest);
        let to_ms = from_ms;
        (own, Downtime { from_ms, to_ms })
    };
    let files = partition.files(log);
    let mut retention = files.and_then(|files| settings.deleting_retention(Some(files), downtime));
    let mut origins = input.origins(partition, placement);
    if retention.is_none()
        && !partition.log(log).has_records()
        && origins.any(|(_, origin)| origin == Origin::Unknown)
    {
        // It fetches from a replica that is not given. The age of those records is unknown, so the length of the stop does not count.
        let (from_ms, to_ms) = (input.downtime.from_ms, input.downtime.from_ms);
        retention = settings.deleting_retention(None, Downtime { from_ms, to_ms });
    }
    let is_newly_compacted = files.is_some_and(|files| {
        files.cleaned == 0 && files.later_segment_bytes > Some(0) && settings.is_compacted_by_file()
    });
    let is_killed = input.shutdown(*node).is_unclean() && partition.has_files_on(*node);
    let assigned = partition.record.directories.get(slot);
    let lacks_directory = assigned
        .zip(input.directory_ids.get(node))
        .is_some_and(|(id, own)| !id.is_reserved() && !own.contains(id));
    let of_replica = [
        retention.map(Effect::Deletes),
        is_newly_compacted.then_some(Effect::Compacts),
        (is_electable && is_killed).then_some(Effect::LeavesIsr),
        (is_electable && lacks_directory).then_some(Effect::CannotLead),
    ];
    effects.extend(
        of_replica
            .into_iter()
            .flatten()
            .map(|effect| (effect, None)),
    );
    effects
}

fn folder_effects(
    partition: &Partition,
    files: &ReplicaFiles,
    is_assigned: bool,
    is_in_log_dirs: bool,
) -> impl Iterator<Item = Effect> + use<> {
    let log = &files.log;
    let damage = match log.ensure_known() {
        // The files of a running broker can contradict each other without any damage.
        Err(UnknownReason::WrongLogStart) if log.is_live_copy => None,
        Err(UnknownReason::WrongLogStart) if !log.starts_after_its_end() => {
            Some(Effect::OutdatedLogStart)
        }
        Err(
            reason @ (UnknownReason::WrongLogStart
            | UnknownReason::Unread(UnreadFolder::WrongChecksum)),
        ) => Some(Effect::Damaged(reason)),
        _ => None,
    };
    let has_copy = |hole| partition.logs().any(|other| other.holds(&hole));
    let effects = [
        (is_assigned && log.holes().any(has_copy)).then_some(Effect::KeepsHole),
        partition
            .fetches_everything(files)
            .then_some(Effect::FetchesAgain),
        (is_assigned && files.folder == Folder::WithoutTopicId).then_some(Effect::SetAside),
        damage.filter(|_| is_in_log_dirs),
        (is_in_log_dirs && log.has_damaged_header()).then_some(Effect::DamagedHeader),
    ];
    effects.into_iter().flatten()
}

/// A replica on which a start has an effect.
#[derive(Clone, Copy)]
pub(crate) struct Replica<'a> {
    partition: &'a Partition,
    files: Option<&'a ReplicaFiles>,
}

impl<'a> Replica<'a> {
    pub(crate) fn name(self) -> String {
        self.partition.name()
    }

    /// The path of its folder, or its name if the effect concerns no folder.
    pub(crate) fn folder(self) -> String {
        path::join(self.files.map_or("", |files| &files.dir), &self.name())
    }

    pub(crate) fn topic_id(self) -> Uuid {
        self.partition.record.topic_id
    }

    pub(crate) fn suspect_header(self) -> Option<&'a SuspectHeader> {
        self.files?.suspect_header.as_ref()
    }
}

/// The indexes of a partition in `Partitions::all`, and of a folder in its `on_disk`.
type ReplicaIndex = (usize, Option<usize>);

/// The effects of a start of all given brokers.
#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerStart {
    input: Arc<Partitions>,
    /// The sorted replicas, by effect and by the id of their node in the input.
    replicas: BTreeMap<(Effect, NodeId), Vec<ReplicaIndex>>,
}

impl BrokerStart {
    /// The brokers start at `start_ms`, or else as planned.
    pub(crate) fn of(
        input: &Arc<Partitions>,
        placement: &Placement,
        start_ms: Option<i64>,
    ) -> Self {
        let downtime = Downtime {
            to_ms: start_ms.unwrap_or(input.downtime.to_ms),
            ..input.downtime
        };
        let mut replicas = BTreeMap::<_, Vec<_>>::new();
        for (index, partition) in input.all.iter().enumerate() {
            for (broker, (node, _)) in &placement.brokers {
                for (effect, folder) in effects(input, partition, *broker, placement, downtime) {
                    replicas
                        .entry((effect, *node))
                        .or_default()
                        .push((index, folder));
                }
            }
        }
        let input = Arc::clone(input);
        BrokerStart { input, replicas }
    }

    /// Each effect, with a node and those of its replicas that it concerns.
    pub(crate) fn iter(
        &self,
    ) -> impl Iterator<Item = (&Effect, NodeId, impl Iterator<Item = Replica<'_>> + Clone)> {
        let replica = |(index, folder): &ReplicaIndex| {
            let partition = &self.input.all[*index];
            let files = folder.map(|folder| &partition.on_disk[folder]);
            Replica { partition, files }
        };
        let all = self.replicas.iter();
        all.map(move |((effect, node), indexes)| (effect, *node, indexes.iter().map(replica)))
    }

    /// The nodes that may exit while they load their files.
    pub(crate) fn uncertain_brokers(&self) -> BTreeSet<NodeId> {
        let damaged = self.replicas.keys().filter(|(effect, _)| {
            matches!(
                effect,
                Effect::OutdatedLogStart | Effect::Damaged(_) | Effect::DamagedHeader
            )
        });
        let anomalies = &self.input.anomalies;
        let files = anomalies.damaged.iter().map(|(id, ..)| *id);
        let tails = anomalies.invalid_tails.iter().map(|(id, ..)| *id);
        damaged
            .map(|(_, id)| *id)
            .chain(files)
            .chain(tails)
            .collect()
    }

    /// The partitions that stay offline if a broker that is `down`, or cannot lead, is the last to leave the ISR. The registrations
    /// of killed brokers race for that, and the simulation rarely hits the window.
    pub(crate) fn may_stay_offline<'a>(
        &'a self,
        down: &'a [NodeId],
    ) -> impl Iterator<Item = String> {
        let all = self.input.all.iter().enumerate();
        all.filter_map(move |(index, partition)| {
            let has = |effect, id| {
                let replicas = self.replicas.get(&(effect, id));
                replicas.is_some_and(|all| all.binary_search(&(index, None)).is_ok())
            };
            let cannot_lead = |id| down.contains(&id) || has(Effect::CannotLead, id);
            let mut isr = partition.record.isr.iter().copied().map(NodeId);
            (isr.clone().any(cannot_lead)
                && isr.all(|id| cannot_lead(id) || has(Effect::LeavesIsr, id)))
            .then(|| partition.name())
        })
    }

    /// The messages that the selected retention settings delete soon after the start.
    pub(crate) fn deleted(
        &self,
        is_selected: impl Fn(&Retention) -> bool,
    ) -> BTreeSet<MessageLoss> {
        let is_deleting =
            |effect: &Effect| matches!(effect, Effect::Deletes(setting) if is_selected(setting));
        let deleting = self.iter().filter(|(effect, ..)| is_deleting(effect));
        let losses = deleting.flat_map(|(_, node, replicas)| {
            replicas
                .map(move |replica| MessageLoss::new(replica.partition, vec![node], None, false))
        });
        losses.collect()
    }
}

impl Partitions {
    /// `None` if the broker is not given.
    fn settings<'a>(
        &'a self,
        topic: &'a str,
        broker: NodeId,
        placement: &'a Placement,
    ) -> Option<TopicSettings<'a>> {
        Some(TopicSettings {
            configs: &self.configs,
            topic,
            broker,
            file: placement.retention.get(&placement.original_id(broker))?,
        })
    }

    /// The input nodes whose files give topics a retention of less than a minute, each with that setting.
    pub(crate) fn short_retentions(
        &self,
        placement: &Placement,
    ) -> impl Iterator<Item = (NodeId, Retention)> {
        placement.brokers.iter().filter_map(|(broker, (node, _))| {
            // No topic has this name, so no topic config applies.
            Some((
                *node,
                self.settings("", *broker, placement)?.short_retention()?,
            ))
        })
    }

    /// Whether retention or compaction can remove records of this log soon after the start of `broker`.
    pub(super) fn may_remove_records(
        &self,
        partition: &Partition,
        log: Origin,
        broker: NodeId,
        placement: &Placement,
    ) -> bool {
        let settings = self.settings(&partition.topic, broker, placement);
        partition
            .files(log)
            .zip(settings)
            .is_some_and(|(files, settings)| {
                settings
                    .deleting_retention(Some(files), self.downtime)
                    .is_some()
                    || settings.may_be_cleaned(files, self.downtime)
            })
    }
}
