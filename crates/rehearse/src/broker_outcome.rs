//! Records how a phase (the first start, or one step of a plan) affects brokers and partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use config::ProcessRole;
use determinism::Time;
use engine::describe::counted;
use engine::run::{PartitionStates, Run};
use node::NodeView;
use records::NodeId;
use releases::Release;
use scenario::condition::PartitionState;
use serde::Serialize;
use world::{DiskState, Machine, World};

use crate::facts::{QuorumFacts, broker_ids, machines_with, partition_in, serving_brokers};
use crate::messages::electable;
use crate::stranded::{Outlooks, outlooks};

const MAX_LISTED: usize = 5;

/// The state of brokers and partitions in one phase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct BrokerOutcome {
    /// The brokers that serve no clients at the end of the phase, with the reason.
    /// Exits are listed only for brokers that are simulated from their registration in the metadata, without files of their own.
    pub not_serving: BTreeMap<NodeId, String>,
    /// Non-fatal errors that a broker logged, except those already reported for an earlier phase.
    pub warnings: BTreeSet<(NodeId, String)>,
    /// The partitions that became unavailable while a broker was down, except those that were unavailable before the phase.
    pub during: Availability,
    pub at_end: Availability,
    /// Number of partitions whose ISR lacks a replica at the end.
    pub under_replicated: usize,
    /// The release to which each [`OldBroker`] was upgraded before a feature update, although the plan has no step for that.
    pub implied_roll: Option<Release>,
    /// All partitions in `at_end.offline`.
    pub(crate) offline_at_end: Vec<String>,
    /// The number of these partitions for each set of replicas that could lead them.
    pub(crate) offline_by_candidates: BTreeMap<BTreeSet<NodeId>, usize>,
    pub(crate) stranded: Outlooks,
    /// The registered or given brokers that do not serve at the end, for whatever reason.
    pub(crate) down_at_end: Vec<NodeId>,
    pub(crate) has_serving_broker: bool,
    pub(crate) has_partitions: bool,
}

/// A broker that does not support the feature level that a step requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct OldBroker {
    /// The highest level of that feature that the broker's registration supports.
    pub max_level: i16,
    pub id: NodeId,
}

/// The partitions that clients cannot fully use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Availability {
    /// The partitions without a leader.
    pub offline: PartitionList,
    /// The partitions that have a leader but reject writes with `acks=all`.
    pub under_min_isr: PartitionList,
}

/// A number of partitions, with the names of the first ones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct PartitionList {
    pub count: usize,
    pub first: Vec<String>,
}

impl fmt::Display for PartitionList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let more = if self.count > self.first.len() {
            ", …"
        } else {
            ""
        };
        let count = counted(self.count as u64, "partition");
        write!(f, "{count} ({}{more})", self.first.join(", "))
    }
}

/// Maps a topic and partition number to `true` if the partition is offline, or `false` if it is only below `min.insync.replicas`.
type UnavailablePartitions = BTreeMap<(String, i32), bool>;

fn partitions(unavailable: &UnavailablePartitions, offline: bool) -> Vec<&(String, i32)> {
    let keys = unavailable.keys();
    keys.filter(|key| unavailable[*key] == offline).collect()
}

fn name((topic, number): &(String, i32)) -> String {
    format!("{topic}-{number}")
}

fn availability(unavailable: &UnavailablePartitions) -> Availability {
    let list = |offline: bool| {
        let mut all = partitions(unavailable, offline);
        all.sort_by_key(|(topic, _)| crate::text::is_internal(topic));
        PartitionList {
            count: all.len(),
            first: all.into_iter().take(MAX_LISTED).map(name).collect(),
        }
    };
    Availability {
        offline: list(true),
        under_min_isr: list(false),
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerMonitor {
    at_last_phase_end: UnavailablePartitions,
    during: UnavailablePartitions,
    /// The brokers that were out of service after the latest event, and whether a failover was possible.
    last_seen: (Vec<NodeId>, bool),
    /// What has become unavailable at this time. It counts once time has passed, because a fault of length zero is no outage.
    pending: Option<(Time, UnavailablePartitions)>,
    warnings: BTreeSet<(NodeId, String)>,
    pub(crate) implied_roll: Option<(Release, BTreeSet<OldBroker>)>,
    pub(crate) offline_with_isr: BTreeSet<String>,
}

impl BrokerMonitor {
    /// Records the unavailable partitions after an event. A cluster can have very many, so they are visited only when a broker or the
    /// quorum goes out of service or returns. Whatever else takes a replica out of its ISR lasts until the end of the phase.
    pub(crate) fn observe(&mut self, run: &Run, can_fail_over: bool) {
        if let Some((_, unavailable)) = self.pending.take_if(|(at, _)| *at < run.now()) {
            for (partition, is_offline) in unavailable {
                *self.during.entry(partition).or_default() |= is_offline;
            }
        }
        let Some(node) = with_newest_image(run) else {
            return;
        };
        let state = (out_of_service(run, node), can_fail_over);
        if state != self.last_seen {
            let mut unavailable = UnavailablePartitions::new();
            add_unavailable(run, node, &state.0, can_fail_over, &mut unavailable);
            (self.last_seen, self.pending) = (state, Some((run.now(), unavailable)));
        }
    }

    /// The outcome of the phase that ends now, and the brokers that had to be rolled before its feature update.
    pub(crate) fn end_phase(&mut self, run: &Run) -> (BrokerOutcome, BTreeSet<OldBroker>) {
        let mut during = std::mem::take(&mut self.during);
        during.retain(|partition, is_offline| {
            self.at_last_phase_end
                .get(partition)
                .is_none_or(|was_offline| *is_offline && !was_offline)
        });
        self.at_last_phase_end.clear();
        let under_replicated = best_informed(run).map_or(0, |node| {
            let is_down = |id: &NodeId| run.brokers().all(|broker| broker.id() != *id);
            let down: Vec<NodeId> = registered_brokers(run).filter(is_down).collect();
            add_unavailable(run, node, &down, true, &mut self.at_last_phase_end)
        });
        let fenced = run
            .brokers()
            .filter_map(|broker| Some((broker.id(), describe_fencing(run, broker)?)));
        let exited = run.registered_brokers().iter().filter_map(|(id, broker)| {
            Some((*id, format!("exited, because {}", broker.fault.as_ref()?)))
        });
        let warnings = run.brokers().flat_map(|broker| {
            let warnings = broker.warnings().iter();
            warnings.map(|text| (broker.id(), text.clone()))
        });
        let (implied_roll, old_brokers) = self.implied_roll.take().unzip();
        let (offline, serving) = (
            partitions(&self.at_last_phase_end, true),
            serving_brokers(run),
        );
        let given = machines_with(run.world(), ProcessRole::Broker).map(Machine::id);
        let brokers = registered_brokers(run).chain(given);
        let outcome = BrokerOutcome {
            not_serving: fenced.chain(exited).chain(slow_heartbeats(run)).collect(),
            warnings: warnings
                .filter(|warning| self.warnings.insert(warning.clone()))
                .collect(),
            during: availability(&during),
            at_end: availability(&self.at_last_phase_end),
            under_replicated,
            implied_roll,
            offline_by_candidates: count_by_candidates(run, &offline),
            offline_at_end: offline.into_iter().map(name).collect(),
            down_at_end: brokers.filter(|id| !serving.contains(id)).collect(),
            has_serving_broker: !serving.is_empty(),
            has_partitions: best_informed(run)
                .is_some_and(|node| !node.image().topics().is_empty()),
            stranded: run
                .active_process()
                .map_or_default(|leader| outlooks(run, leader, &mut self.offline_with_isr)),
        };
        (outcome, old_brokers.unwrap_or_default())
    }
}

/// `None` if the broker serves clients.
fn describe_fencing(run: &Run, broker: &node::Broker) -> Option<String> {
    let (id, mut why, mut state) = (broker.id(), run.why_fenced(broker)?, "fenced");
    if let Some(leader) = run.active_process() {
        if leader.image().cluster().broker(id).is_none() {
            state = "not registered";
        }
        // The controller's response has only the level, without its feature.
        if broker.refusal().is_some()
            && let Some(machine) = run.world().machine(id)
            && let Some(level) = QuorumFacts::of_node(leader).unsupported_by(machine.rules())
        {
            why = format!("the cluster has {level}");
        }
    }
    Some(format!("{state}, because {why}"))
}

fn count_by_candidates(run: &Run, offline: &[&(String, i32)]) -> BTreeMap<BTreeSet<NodeId>, usize> {
    let (node, mut counts) = (best_informed(run), BTreeMap::new());
    for (topic, number) in offline {
        let record = node.and_then(|node| partition_in(node, topic, *number));
        let candidates = record.into_iter().flat_map(electable).collect();
        *counts.entry(candidates).or_default() += 1;
    }
    counts
}

/// The active controller, or else the node with the most recent metadata image.
fn best_informed(run: &Run) -> Option<NodeView<'_>> {
    let offset = |node: &NodeView<'_>| node.loader().map(|loader| loader.offset);
    let processes = run.world().machines().filter_map(Machine::last_process);
    run.active_process()
        .or_else(|| processes.max_by_key(offset))
}

fn registered_brokers(run: &Run) -> impl Iterator<Item = NodeId> {
    let node = best_informed(run).into_iter();
    node.flat_map(|node| broker_ids(node.image()))
}

/// The node that has loaded the most metadata. That need not be the active controller, which can be paused or cut off.
fn with_newest_image(run: &Run) -> Option<NodeView<'_>> {
    let processes = run.world().machines().filter_map(Machine::last_process);
    let loaded = processes.filter(|node| node.has_loaded());
    loaded.max_by_key(|node| (node.loader().map(|loader| loader.offset), node.is_active()))
}

/// Whether a broker is cut off from most controllers, and from another broker. Brokers that only lack the controllers go on serving
/// until they are fenced.
fn is_cut_off(world: &World, id: NodeId) -> bool {
    let is_cut = |other: &&Machine| crate::facts::is_cut(world, id, other.id());
    let controllers = || machines_with(world, ProcessRole::Controller);
    2 * controllers().filter(is_cut).count() >= controllers().count()
        && machines_with(world, ProcessRole::Broker).any(|other| is_cut(&other))
}

/// Whether a broker is paused, or cannot write within its session timeout. Its heartbeats need no disk, so it may never be fenced.
fn stands_still(machine: &Machine) -> bool {
    let settings = &machine.started_config().server().quorum;
    let session = Time::from_millis(settings.broker_session_timeout_ms.unsigned_abs().into());
    machine.is_paused()
        || match machine.disk().disk_state() {
            DiskState::Healthy => false,
            DiskState::Slow(delay) => delay >= session,
            DiskState::Full | DiskState::ReadOnly => true,
        }
}

/// The registered brokers that are fenced, down or not yet back, that stand still, or that are cut off.
fn out_of_service(run: &Run, node: NodeView<'_>) -> Vec<NodeId> {
    let (world, cluster) = (run.world(), node.image().cluster());
    let serving = run.brokers().filter(|broker| {
        let (id, machine) = (broker.id(), world.machine(broker.id()));
        let record = cluster.broker(id);
        record.is_some_and(|record| !record.fenced && record.incarnation_id == broker.incarnation())
            && machine.is_none_or(|machine| !stands_still(machine) && !is_cut_off(world, id))
    });
    let serving: Vec<NodeId> = serving.map(node::Broker::id).collect();
    let registered = broker_ids(node.image());
    registered.filter(|id| !serving.contains(id)).collect()
}

/// Adds the unavailable partitions in the image of `node` to `unavailable`, and returns the number of under-replicated partitions.
/// Without `can_fail_over`, a partition whose leader is down is offline.
fn add_unavailable(
    run: &Run,
    node: NodeView<'_>,
    down: &[NodeId],
    can_fail_over: bool,
    unavailable: &mut UnavailablePartitions,
) -> usize {
    let mut under_replicated = 0;
    // This visits only the partitions that lack a replica or a leader.
    PartitionStates::of_process(run, node).visit(down, |topic, number, state| {
        under_replicated += 1;
        let leader = || partition_in(node, topic, number).map(|record| record.leader);
        let is_offline = state == PartitionState::Offline
            || !can_fail_over && leader().is_some_and(|id| down.contains(&NodeId(id)));
        if is_offline || state != PartitionState::UnderReplicated {
            *unavailable.entry((topic.to_owned(), number)).or_default() |= is_offline;
        }
    });
    under_replicated
}

/// Finds brokers whose heartbeat interval is not below the session timeout. They lose their session between any two heartbeats, although
/// a phase can end before that happens.
fn slow_heartbeats(run: &Run) -> impl Iterator<Item = (NodeId, String)> {
    let timeout = run
        .active_process()
        .map(|node| node.config().server().quorum.broker_session_timeout_ms);
    let brokers = run.processes().filter(|node| node.broker().is_some());
    brokers.filter_map(move |node| {
        let interval = node.config().server().quorum.broker_heartbeat_interval_ms;
        let timeout = timeout.filter(|timeout| *timeout <= interval)?;
        let text = format!("fenced repeatedly, because broker.heartbeat.interval.ms={interval} is not below the controller's broker.session.timeout.ms={timeout}");
        Some((node.id(), text))
    })
}
