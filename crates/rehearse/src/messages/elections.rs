//! Keeps a replica that lacks records from becoming leader. The metadata can still list it as in sync, and the others would then
//! truncate their logs.

use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;

use super::log::{Log, UNKNOWN};
use super::partition::{Origin, Partition};
use super::partitions::Partitions;
use super::placement::Placement;
use super::shutdown::Shutdown;
use crate::lists::grouped;

/// One stage of a start order: the brokers to start, and the partitions whose leaders are elected before the next stage.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stage {
    pub(crate) brokers: Vec<NodeId>,
    pub(crate) elect: Vec<(String, i32)>,
}

/// The reason why a replica qualifies for a clean leader election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Candidacy {
    InSync,
    /// The replica is among the eligible leader replicas (ELR).
    Eligible,
    /// The replica is in the ELR, but stays there only after a clean shutdown, which the input does not show.
    EligibleIfClean,
}

/// A replica that could be elected at its broker's start, although its log is damaged or its end is unknown.
#[derive(Clone, Debug)]
pub(crate) struct UnsafeStart {
    pub(crate) node: NodeId,
    pub(crate) partition: String,
    /// Whether the segments were read. If not, another copy of the files can show that the start is safe.
    pub(crate) is_damaged: bool,
}

/// A partition in which a replica that lacks records can be elected without an unclean election.
struct PartitionAtRisk<'a> {
    partition: &'a Partition,
    /// The replicas that lack records of the most complete replica, or may, each with whether committed records are known to be missing.
    behind: BTreeMap<NodeId, bool>,
}

impl PartitionAtRisk<'_> {
    /// Whether an unclean election, which picks the first running replica in assignment order, picks one with all records.
    fn elects_best_replica(&self, started: impl Fn(NodeId) -> bool) -> bool {
        let elected = self.partition.replicas().find(|id| started(*id));
        elected.is_some_and(|id| !self.behind.contains_key(&id))
    }

    /// Whether this broker would lead the partition without having all records, or keep a better replica from being elected.
    fn is_harmed_by(&self, broker: NodeId) -> bool {
        let is_candidate = |id| id == broker || !self.behind.contains_key(&id);
        self.behind.contains_key(&broker)
            && (self.partition.can_be_elected_cleanly(broker)
                || !self.elects_best_replica(is_candidate))
    }
}

impl Partitions {
    /// The brokers that start with a replica which is known to have every committed record of the partition.
    pub(super) fn intact_replicas(
        &self,
        partition: &Partition,
        placement: &Placement,
    ) -> impl Iterator<Item = NodeId> {
        let is_intact = move |id: &NodeId| {
            let origin = self.origin(partition, *id, placement);
            partition.is_electable(*id) && partition.log(origin).is_intact()
        };
        partition.replicas().filter(is_intact)
    }

    /// The replicas that must not start in this order, because no intact replica has become the leader by then. The simulation
    /// may not show the harm, since it does not know what Kafka's log recovery leaves of an unreadable log.
    pub(crate) fn unsafe_starts(
        &self,
        placement: &Placement,
        stages: &[Stage],
    ) -> Vec<UnsafeStart> {
        let mut starts = Vec::new();
        for partition in &self.all {
            for broker in partition.replicas() {
                let Some((node, _)) = placement.brokers.get(&broker) else {
                    continue;
                };
                let origin = self.origin(partition, broker, placement);
                let log = partition.log(origin);
                let is_unread = match origin {
                    Origin::Unknown => self.not_copied.contains(node),
                    _ => !log.has_segment_offsets(),
                };
                let starts_after_election = || {
                    let is_earlier = |stage: &&Stage| !stage.brokers.contains(node);
                    let mut earlier = stages.iter().take_while(is_earlier);
                    earlier.any(|stage| stage.elect.contains(&partition.key()))
                };
                let has_intact_leader = || {
                    starts_after_election()
                        && self.intact_replicas(partition, placement).next().is_some()
                };
                let is_unsafe = if log.is_unreadable() {
                    !has_intact_leader()
                } else if is_unread {
                    // Without a sign of damage, only the records of another replica are in danger.
                    partition.record.replicas.len() > 1
                        && (origin == Origin::Unknown || partition.shows_records())
                        && !has_intact_leader()
                } else {
                    // The end is known, so the elected replica has more, or no replica does.
                    log.has_lost_records()
                        && partition.has_more_than(log)
                        && !starts_after_election()
                };
                if is_unsafe && partition.can_be_elected_cleanly(broker) {
                    starts.push(UnsafeStart {
                        node: *node,
                        partition: partition.name(),
                        is_damaged: log.is_unreadable() || !is_unread,
                    });
                }
            }
        }
        starts
    }

    fn at_risk<'a>(&'a self, placement: &Placement) -> Vec<PartitionAtRisk<'a>> {
        let risk_of = |partition: &'a Partition| {
            let origins = self.origins(partition, placement);
            // A replica that is not in the input may be the best one, but only a replica that starts empty is surely behind it.
            let has_empty = origins.clone().any(|(_, origin)| origin == Origin::Empty);
            let origins = origins.filter(|(_, origin)| has_empty || *origin != Origin::Unknown);
            let logs = origins.clone().map(|(_, origin)| partition.log(origin));
            // An unreadable log may end anywhere, so an intact one is always the better leader.
            let has_intact = self.intact_replicas(partition, placement).next().is_some();
            let is_suspect = |log: &Log| has_intact && log.is_unreadable();
            let best = logs
                .filter(|log| !is_suspect(log))
                .max_by_key(|log| log.position())?;
            let behind = origins.filter_map(|(id, origin)| {
                if placement.emptied.contains(&id) {
                    return Some((id, false));
                }
                let missing = best.missing_from(partition.log(origin));
                match missing.iter().find(|offsets| best.holds(offsets)) {
                    Some(first) => Some((id, first.start < best.high_watermark)),
                    None if is_suspect(partition.log(origin)) => Some((id, false)),
                    // The follower of an empty partition has a folder without epochs, and is not behind.
                    None => (origin == Origin::Empty && best.is_end_unknown())
                        .then(|| (id, *best == UNKNOWN)),
                }
            });
            let risk = PartitionAtRisk {
                partition,
                behind: behind.collect(),
            };
            risk.behind
                .keys()
                .any(|id| partition.can_be_elected_cleanly(*id))
                .then_some(risk)
        };
        self.all.iter().filter_map(risk_of).collect()
    }

    /// For each broker, the partitions that it can lead although it lacks committed records of another replica.
    pub(crate) fn wrongly_electable(
        &self,
        placement: &Placement,
    ) -> BTreeMap<(NodeId, Candidacy), Vec<String>> {
        let mut names = Vec::new();
        for PartitionAtRisk { partition, behind } in self.at_risk(placement) {
            for (id, is_committed) in behind {
                let candidacy = match self.shutdown(id) {
                    _ if !is_committed || !partition.is_electable(id) => continue,
                    _ if !partition.is_in_elr(id) => Candidacy::InSync,
                    Shutdown::Clean => Candidacy::Eligible,
                    Shutdown::Unknown(_) => Candidacy::EligibleIfClean,
                    Shutdown::BeforeNewDirectory | Shutdown::Unclean | Shutdown::Earlier => {
                        continue;
                    }
                };
                names.push(((id, candidacy), partition.name()));
            }
        }
        grouped(names)
    }

    /// The partitions without records that have a replica on a new disk. Kafka elects no leader if that replica's broker is
    /// unfenced before it has assigned the replica to its new directory, as in `tests/kafka-recordings/incidents`.
    pub(crate) fn partitions_on_new_disks(&self, placement: &Placement) -> Vec<(String, i32)> {
        let empty = self.empty_brokers(placement);
        let is_new = |partition: &&Partition| {
            let is_started = |id| placement.brokers.contains_key(&id);
            let log = |id| partition.log(self.origin(partition, id, placement));
            // If only one of a broker's disks was replaced, not even a checkpoint file names its partitions.
            let is_on_new_disk = |id| {
                empty.contains(&id)
                    || self.origin(partition, id, placement) == Origin::Empty
                        && !partition.has_files_on(placement.original_id(id))
            };
            // A running member of the ISR keeps the partition online.
            let can_lead = |id: NodeId| {
                partition.record.isr.contains(&id.0)
                    && is_started(id)
                    && self.was_running(id)
                    && !is_on_new_disk(id)
            };
            partition.replicas().any(is_on_new_disk)
                && !partition.replicas().any(can_lead)
                && partition
                    .replicas()
                    .all(|id| is_on_new_disk(id) || log(id).is_empty())
                && partition.replicas().any(is_started)
        };
        let all = self.all.iter().filter(is_new);
        all.map(Partition::key).collect()
    }

    /// An order in which the brokers can start; empty if any order will do. If every order harms some partition, it is the best
    /// that a greedy choice finds, and the simulation shows what it loses.
    pub(crate) fn stages(&self, placement: &Placement) -> Vec<Stage> {
        let (mut unresolved, mut stages) = (self.at_risk(placement), Vec::new());
        let mut waiting: BTreeSet<NodeId> = placement.brokers.keys().copied().collect();
        if unresolved.is_empty() {
            return stages;
        }
        // The start of a broker that is not in the input cannot be delayed.
        let replicas = unresolved.iter().flat_map(|risk| risk.partition.replicas());
        let absent: BTreeSet<NodeId> = replicas
            .filter(|id| !waiting.contains(id) && !placement.emptied.contains(id))
            .collect();
        let (mut absent, mut started) = (Vec::from_iter(absent), BTreeSet::new());
        loop {
            let harmed_count = |id: &NodeId| {
                let risks = unresolved.iter();
                risks.filter(|risk| risk.is_harmed_by(*id)).count()
            };
            let mut brokers = Vec::from_iter(waiting.iter().copied());
            brokers.retain(|id| harmed_count(id) == 0);
            brokers.append(&mut absent);
            if brokers.is_empty() {
                brokers.extend(waiting.iter().copied().min_by_key(harmed_count));
                if brokers.is_empty() {
                    return stages;
                }
                unresolved.retain(|risk| !risk.is_harmed_by(brokers[0]));
            }
            waiting.retain(|id| !brokers.contains(id));
            started.extend(brokers.iter().copied());
            let elect = unresolved.extract_if(.., |risk| {
                risk.elects_best_replica(|id| started.contains(&id))
            });
            let elect = elect.map(|risk| risk.partition.key()).collect();
            stages.push(Stage { brokers, elect });
        }
    }
}
