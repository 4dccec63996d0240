//! Detects data loss by comparing the leader after each phase with the inventory, which lists all data in the input directories.

use std::collections::BTreeSet;

use engine::observer::LogBatches;
use engine::run::Run;
use node::ExitReason;
use records::NodeId;
use records::feature::ELIGIBLE_LEADER_REPLICAS_VERSION;
use scenario::action::ClientAction;
use world::Machine;

use super::comparison::{compare_with_leader, lost_span};
use super::contents::{Contents, Lookup};
use super::min_isr::min_isr_broker;
use super::requested::{changes, is_lasting};
use super::{Entity, Folder, Inventory, LogStatus};
use crate::broker_outcome::{BrokerOutcome, OldBroker};
use crate::config_override::{OverrideMonitor, Overrides};
use crate::durability::{Durability, Weakening};
use crate::expectations::FailedLine;
use crate::facts::requested_levels;
use crate::leftover::LeftoverRegistration;
use crate::loss::{LogsByNode, Loss, LossCause};
use crate::messages::{Messages, Replication, UnknownReason, UnknownReplica};
use crate::plan::{Plan, Step};

/// The data loss and unavailability that a phase (the first start, or one step of a plan) causes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Audit {
    /// Whether an active controller had loaded its metadata. If not, an empty `missing` does not rule out a loss.
    pub is_compared: bool,
    /// The entities that the input holds and the active controller lacks, unless an earlier phase lost them.
    pub missing: BTreeSet<Entity>,
    /// Nodes whose shutdown in this step leaves the quorum without a majority.
    pub no_quorum_without: BTreeSet<NodeId>,
    /// Brokers whose registrations would make the controller refuse the step. The rehearsal rolls them first.
    pub old_brokers: BTreeSet<OldBroker>,
    pub brokers: BrokerOutcome,
    /// The topic messages that partition leaders lack, except those lost in an earlier phase.
    pub messages: Messages,
    /// The nodes that are down because the plan has stopped them or not yet started them.
    pub stopped: BTreeSet<NodeId>,
    /// The partition folders in `missing` that the metadata still assigns to their node, which does not load them.
    pub(crate) misplaced: BTreeSet<Entity>,
    pub(crate) missing_effect: Option<crate::effect::MissingEffect>,
    pub(crate) instability: Option<crate::quiet::Instability>,
    /// Whether the step changes configurations, and had to wait for a voter that reports its endpoints only by chance.
    pub(crate) has_late_voter: bool,
    pub(crate) harmful_start: Option<crate::running::HarmfulStart>,
    /// The status of each input log, in the first phase that ends with a leader.
    pub(crate) logs: Vec<LogStatus>,
    /// The registrations of stopped or missing nodes.
    pub(crate) leftovers: Vec<LeftoverRegistration>,
    pub(crate) unregistered_former_voters: BTreeSet<NodeId>,
    /// The settings of `min.insync.replicas` that Kafka removed on purpose when a step enabled eligible leader replicas (ELR).
    pub(crate) removed_configs: BTreeSet<Entity>,
    pub(crate) overrides: Overrides,
    pub(crate) weaker_durability: Vec<Weakening>,
    pub(crate) failed_lines: Vec<FailedLine>,
    /// Whether a fault of the path is in force, and a later step can end it.
    pub(crate) is_under_fault: bool,
    /// Whether later steps have yet to start the controllers that the first leader needs.
    pub(crate) awaits_controllers: bool,
    pub(crate) quorum_outage: Option<crate::quorum_outage::QuorumOutage>,
}

/// Compares the phases of one run with the inventory, and reports each loss once.
#[derive(Clone, Debug)]
pub(crate) struct Auditor<'a> {
    pub(crate) inventory: &'a Inventory,
    plan: &'a Plan,
    /// Entities that were reported, or that a step changed on purpose.
    reported_or_changed: BTreeSet<Entity>,
    /// The requests whose changes the next comparison will find.
    requests: Vec<ClientAction>,
    has_compared_logs: bool,
    /// Whether a step since the last comparison has requested eligible leader replicas.
    requests_elr: bool,
    overrides: OverrideMonitor,
    /// The settings at the end of the last phase that had a leader.
    durability: Option<Durability>,
}

impl<'a> Auditor<'a> {
    pub(crate) fn new(inventory: &'a Inventory, plan: &'a Plan) -> Self {
        Auditor {
            inventory,
            plan,
            reported_or_changed: BTreeSet::new(),
            requests: Vec::new(),
            has_compared_logs: false,
            requests_elr: false,
            overrides: OverrideMonitor::new(plan, inventory.min_isr_author),
            durability: None,
        }
    }

    pub(crate) fn record_step(&mut self, step: &Step) {
        for (feature, level) in requested_levels(step) {
            self.reported_or_changed
                .insert(Entity::Feature(feature.to_owned()));
            self.requests_elr |= feature == ELIGIBLE_LEADER_REPLICAS_VERSION && level > 0;
        }
        if let Step::UnregisterBroker(id) = step {
            self.reported_or_changed.insert(Entity::Broker(*id));
        }
        self.requests.extend_from_slice(step.request_items());
    }

    /// Finds the missing entities, and adds the input records that the leader lacks to `losses`.
    pub(crate) fn compare(
        &mut self,
        run: &Run,
        replicas: &Replication,
        losses: &mut Vec<Loss>,
    ) -> Audit {
        // A combined node's broker can exit the process after its controller has lost metadata, so fall back to such a former leader.
        let exited_by_broker = |machine: &&Machine| {
            use ExitReason::{PartitionFolders, TopicConfig};
            matches!(machine.exit_reason(), Some(PartitionFolders | TopicConfig))
        };
        let exited = run.world().machines().filter(exited_by_broker);
        let processes = exited.filter_map(Machine::last_process);
        let former_leaders = processes.filter(|node| node.is_active());
        let last_leader = || former_leaders.max_by_key(|node| node.epoch());
        let leader = run.active_process().or_else(last_leader);
        let Some(leader) = leader.filter(|leader| leader.has_loaded()) else {
            return Audit::default();
        };
        // Only the first leader is compared with the input logs. Later phases compare the logs before and after the phase.
        let is_first = !std::mem::replace(&mut self.has_compared_logs, true);
        let machine = run.world().machine(leader.id()).filter(|_| is_first);
        let logs = machine.map_or_else(Vec::new, |machine| self.compare_logs(machine, losses));
        let (image, lookup) = (leader.image(), Lookup::of(leader.image()));
        let entities = self.inventory.expected.iter();
        let entities = entities.filter_map(|(entity, expected)| lookup.missing(entity, expected));
        let (all_folders, world) = (&self.inventory.folders, run.world());
        let broker = |folder: &Folder| self.plan.renumbered(folder.node);
        let is_wiped = |folder: &Folder| replicas.is_wiped(broker(folder), &folder.name());
        let is_kept = |folder: &Folder| {
            let machine = world.machine(broker(folder)).filter(|_| !is_wiped(folder));
            folder.is_kept(image, machine, world, replicas)
        };
        let is_copy = |other: &Folder| !is_wiped(other) && is_kept(other);
        let is_lost = |folder: &&Folder| !is_kept(folder) && !folder.has_copy(all_folders, is_copy);
        let lost_folders: Vec<_> = all_folders.iter().filter(is_lost).collect();
        let misplaced = lost_folders
            .iter()
            .filter(|folder| !is_wiped(folder) && folder.is_assigned_in(image));
        let missing = entities.chain(lost_folders.iter().map(|folder| folder.entity()));
        let enables_elr = std::mem::take(&mut self.requests_elr)
            && image.features().level(ELIGIBLE_LEADER_REPLICAS_VERSION) > 0;
        // With ELR, Kafka sets a cluster-wide `min.insync.replicas` if there is none, and removes those of single brokers.
        let is_harmless = |entity: &Entity| {
            let is_certain = self.overrides.has_certain_value(run, leader);
            self.inventory
                .is_harmless_with_elr(entity, &lookup, is_certain)
        };
        // A given broker that was unregistered simply registers again.
        let is_back = |entity: &Entity| matches!(entity, Entity::Deletion(deleted) if matches!(**deleted, Entity::Broker(id) if world.machine(id).is_some()));
        let (removed_configs, missing) = missing
            .filter(|entity| !is_back(entity))
            .filter(|entity| self.reported_or_changed.insert(entity.clone()))
            .filter(|entity| !self.requests.iter().any(|request| changes(request, entity)))
            .filter(|entity| !(enables_elr && is_harmless(entity)))
            .partition(|entity| {
                enables_elr && min_isr_broker(entity).is_some_and(|broker| !broker.is_empty())
            });
        self.requests.retain(is_lasting);
        Audit {
            is_compared: run.active().is_some(),
            missing,
            misplaced: misplaced.map(|folder| folder.entity()).collect(),
            logs,
            removed_configs,
            overrides: self.overrides.end_phase(run, leader),
            ..Audit::default()
        }
    }

    /// The entities in lost records that the active controller lacks. The inventory has none of those that the steps have written.
    pub(crate) fn entities_in(&self, losses: &[Loss], logs: &LogsByNode, run: &Run) -> Vec<Entity> {
        let leader = run.active_process().filter(|leader| leader.has_loaded());
        let Some(leader) = leader.filter(|_| !losses.is_empty()) else {
            return Vec::new();
        };
        let mut contents = Contents::default();
        for loss in losses {
            let log = loss.held_by.first().and_then(|id| logs.get(id));
            let batches = log.into_iter().flat_map(LogBatches::without_no_ops);
            for batch in batches.filter(|batch| batch.last_offset() >= loss.offsets.0) {
                contents.replay(batch.base_offset(), std::slice::from_ref(batch));
            }
        }
        let lookup = Lookup::of(leader.image());
        let written = contents.expected(0, self.plan.clock_ms);
        written
            .filter_map(|(entity, expected)| lookup.missing(&entity, &expected))
            .collect()
    }

    /// The settings that the step of this phase has weakened. The side effects of a feature update are among the [`Overrides`].
    pub(crate) fn weaker_durability(&mut self, run: &Run, phase: usize) -> Vec<Weakening> {
        let steps = &self.plan.steps;
        let can_change =
            |step: &Step| !step.request_items().is_empty() || step.new_configs().next().is_some();
        let leader = run.active_process().filter(|leader| leader.has_loaded());
        let Some(leader) = leader.filter(|_| steps.iter().any(can_change)) else {
            return Vec::new();
        };
        let now = Durability::of(run, leader.image());
        let is_update = phase > 0 && !requested_levels(&steps[phase - 1]).is_empty();
        let before = self.durability.as_ref().filter(|_| !is_update);
        let findings = before.map(|before| now.weaker_than(before, phase + 1));
        self.durability = Some(now);
        findings.unwrap_or_default()
    }

    /// Marks as unknown the folders of topics that vanished at offsets that no input log covers. The metadata does not assign these
    /// folders, so the replica comparison misses them.
    pub(crate) fn add_unverified_folders(&self, messages: &mut Messages) {
        for folder in &self.inventory.unverified_folders {
            if let Entity::PartitionFolder { name, node } = folder {
                let mut known = messages.unknown.iter();
                let is_new = known.all(|replica| replica.partition != *name);
                messages.unchecked += usize::from(is_new);
                messages.unknown.insert(UnknownReplica {
                    partition: name.clone(),
                    node: *node,
                    reason: UnknownReason::DeletedInGap,
                });
            }
        }
    }

    fn compare_logs(&self, leader: &Machine, losses: &mut Vec<Loss>) -> Vec<LogStatus> {
        let (sources, histories) = (&self.inventory.sources, &self.inventory.histories);
        let results = compare_with_leader(sources, histories, &self.inventory.uncommitted, leader);
        for (source, result) in sources.iter().zip(&results) {
            let Some(offsets) = result.lost else {
                continue;
            };
            let is_reported =
                |loss: &Loss| loss.held_by.contains(&source.node) && loss.offsets.1 >= offsets.1;
            if losses.iter().any(is_reported) {
                continue;
            }
            let mut epochs = source.known_epochs();
            let epoch = epochs.find(|(known, _)| known.end > offsets.0);
            let epoch = epoch.map_or(source.position().0, |(_, epoch)| epoch);
            let cause = LossCause::NotOnLeader(leader.id());
            add_loss(losses, source.node, offsets, epoch, cause);
        }
        results.into_iter().map(|result| result.status).collect()
    }
}

/// The records of the logs in `before` that the leader now lacks or, without a leader, that their own node has truncated.
pub(crate) fn losses(
    before: &LogsByNode,
    run: &Run,
    leader: Option<NodeId>,
    inventory: &Inventory,
) -> Vec<Loss> {
    let logs = run.observer().invariants().logs();
    let mut losses: Vec<Loss> = Vec::new();
    for (node, batches) in before {
        let (reference, cause) = match leader {
            Some(leader) => (leader, LossCause::NotOnLeader(leader)),
            None => (*node, LossCause::Truncated),
        };
        // Within a run, the invariants check that each snapshot has the committed records below it.
        let log = logs.replica(reference);
        let Some(first) = log.and_then(|log| batches.first_missing_in(log)) else {
            continue;
        };
        let newest_first = batches.without_no_ops().rev();
        let tail = newest_first.take_while(|batch| batch.base_offset() >= first.base_offset());
        if let Some(offsets) = lost_span(tail, None, &inventory.uncommitted) {
            add_loss(&mut losses, *node, offsets, first.leader_epoch(), cause);
        }
    }
    losses
}

/// Records that `node` held lost records. A loss of the same records gets one more holder.
fn add_loss(
    losses: &mut Vec<Loss>,
    node: NodeId,
    offsets: (i64, i64),
    epoch: i32,
    cause: LossCause,
) {
    let is_same = |loss: &&mut Loss| (loss.offsets, loss.epoch) == (offsets, epoch);
    match losses.iter_mut().find(is_same) {
        Some(known) => {
            known.held_by.push(node);
            known.held_by.sort_unstable();
        }
        None => losses.push(Loss {
            held_by: vec![node],
            offsets,
            epoch,
            cause,
        }),
    }
}
