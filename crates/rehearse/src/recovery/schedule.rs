//! Turns the changes that a finding proposes into steps. Brokers start in an order that keeps lagging replicas from leading.

use std::collections::{BTreeMap, BTreeSet};

use config::{ProcessRole, ServerConfig};
use engine::describe::{counted, nodes};
use records::NodeId;
use records::feature::METADATA_VERSION;
use releases::Release;

use super::step::{Condition, ProcedureStep};
use crate::diagnose::{Finding, NodeFacts, ProcedureKind, RecoveryProcedure};
use crate::messages::{Placement, Stage};
use crate::plan::{Edit, NodeChanges, Plan, Step};
use crate::verdict::{Inputs, named_brokers};

/// Keeps the partition list of one election short enough for a command line.
const MAX_PARTITIONS_PER_ELECTION: usize = 500;

/// How a combined node (broker and controller) waits until its broker may start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BrokerDelay {
    Stopped,
    /// It runs as a controller only, because the quorum needs its vote or its log.
    AsController,
}

/// What happens to the running nodes whose files a procedure does not need.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RunningNodes {
    Kept,
    Stopped,
}

/// The steps of a procedure, without the initial stop and backup.
#[derive(Clone, Debug)]
pub(super) struct Schedule {
    /// The plan, including the edits and the created nodes.
    pub(super) plan: Plan,
    pub(super) placement: Placement,
    pub(super) steps: Vec<ProcedureStep>,
    /// The groups of brokers that start one after the other, each followed by its elections. Empty if the order does not matter.
    pub(super) stages: Vec<Stage>,
    pub(super) kept_running: Vec<NodeId>,
    /// The other running nodes.
    pub(super) stopped: Vec<NodeId>,
    pub(super) started_twice: Vec<NodeId>,
    abandoned_brokers: Vec<NodeId>,
    /// The configurations after the edits.
    servers: BTreeMap<NodeId, ServerConfig>,
    releases: BTreeMap<NodeId, Release>,
}

impl Schedule {
    /// Returns `None` if the procedure contradicts itself, leaves an input node stopped, or has no node to which the variant applies.
    pub(super) fn of(
        inputs: &Inputs,
        procedure: &RecoveryProcedure,
        delay: BrokerDelay,
        running: RunningNodes,
    ) -> Option<Self> {
        let original_plan = &inputs.plans[0];
        let keeps_stopped = procedure
            .edits
            .iter()
            .any(|edit| matches!(edit, Edit::KeepStopped(_)));
        if keeps_stopped || !procedure.is_possible_on(original_plan) {
            return None;
        }
        let plan = procedure.applied_to(original_plan);
        let (mut placement, abandoned_brokers) =
            (Placement::of(&plan), abandoned_brokers(inputs, procedure));
        placement.emptied.extend(&abandoned_brokers);
        let partitions = &inputs.inventory.partitions;
        let (mut stages, partitions_on_new_disks) = match procedure.kind() {
            ProcedureKind::Reformat => Default::default(),
            _ => (
                partitions.stages(&placement),
                partitions.partitions_on_new_disks(&placement),
            ),
        };
        placement.has_start_order = !stages.is_empty();
        for id in stages.iter_mut().flat_map(|stage| &mut stage.brokers) {
            *id = placement.original_id(*id);
        }
        let (mut servers, mut releases) = (BTreeMap::new(), BTreeMap::new());
        for node in &plan.nodes {
            let id = node.id();
            servers.insert(id, plan.edited_config(node)?.server().clone());
            releases.insert(id, node.release);
        }
        let mut schedule = Schedule {
            plan,
            placement,
            steps: Vec::new(),
            stages,
            kept_running: Vec::new(),
            stopped: original_plan.running_nodes(),
            started_twice: Vec::new(),
            abandoned_brokers,
            servers,
            releases,
        };
        schedule.add_edits(procedure);
        schedule.start_all(inputs, procedure, delay)?;
        for step in &procedure.steps {
            schedule.add_request(procedure, step);
        }
        schedule.add_final_steps(&partitions_on_new_disks);
        if running == RunningNodes::Kept {
            schedule.keep_running(original_plan)?;
        }
        Some(schedule)
    }

    /// Leaves the unaffected nodes running. `None` if none runs, or if an election calls for a backup of all nodes.
    fn keep_running(&mut self, original_plan: &Plan) -> Option<()> {
        let affected = self.affected_nodes(original_plan);
        let kept: Vec<_> = (self.stopped.extract_if(.., |id| !affected.contains(id))).collect();
        if kept.is_empty() || self.has_election() {
            return None;
        }
        self.plan.keep_running(original_plan, &kept);
        self.steps.retain_mut(|step| {
            let ProcedureStep::Start(releases) = step else {
                return true;
            };
            releases.retain(|id, _| !kept.contains(id));
            !releases.is_empty()
        });
        self.kept_running = kept;
        Some(())
    }

    /// Starts these nodes again after their first start. They have the ids with which they run.
    pub(super) fn start_twice(&mut self, ids: &[NodeId]) {
        let originals = self.servers.keys().copied();
        for id in originals.filter(|id| ids.contains(&self.plan.renumbered(*id))) {
            let is_start = |step: &ProcedureStep| matches!(step, ProcedureStep::Start(nodes) if nodes.contains_key(&id));
            if let Some(index) = self.steps.iter().position(is_start) {
                self.steps.insert(index + 1, ProcedureStep::StartAgain(id));
                self.started_twice.push(id);
            }
        }
    }

    pub(super) fn describe_second_start(&self) -> Option<String> {
        let ids = nodes(&crate::lists::non_empty(self.started_twice.clone())?);
        Some(format!("start {ids} twice, because the first start exits"))
    }

    fn has_election(&self) -> bool {
        self.steps
            .iter()
            .any(|step| matches!(step, ProcedureStep::Elect(_)))
    }

    /// Whether some replica must be kept from leading.
    pub(super) fn has_stages(&self) -> bool {
        !self.stages.is_empty()
    }

    /// Describes the elections and the start order of the brokers. Returns `None` if there is no election and no broker is delayed.
    pub(super) fn describe_elections(&self) -> Option<String> {
        let count: usize = self.stages.iter().map(|stage| stage.elect.len()).sum();
        let (partitions, delayed) = (counted(count as u64, "partition"), self.delayed_brokers(0));
        Some(match (count, delayed.is_empty()) {
            (0, true) if self.has_election() => {
                "elect leaders for the partitions that begin empty".to_owned()
            }
            (0, true) => return None,
            (0, false) => format!("start {} after the others", named_brokers(&delayed)),
            (_, true) => format!("elect the best replicas of {partitions}"),
            (_, false) => format!(
                "elect the best replicas of {partitions} before starting {}",
                named_brokers(&delayed)
            ),
        })
    }

    /// The brokers that must still wait during `stage`.
    pub(super) fn delayed_brokers(&self, stage: usize) -> Vec<NodeId> {
        let later = self.stages.iter().skip(stage + 1);
        later.flat_map(|stage| stage.brokers.clone()).collect()
    }

    /// The ids of all nodes before the edits, in ascending order.
    fn ids(&self) -> impl Iterator<Item = NodeId> {
        self.servers.keys().copied()
    }

    fn has_role(&self, id: NodeId, role: ProcessRole) -> bool {
        self.servers
            .get(&id)
            .is_some_and(|server| server.has_role(role))
    }

    fn add_edits(&mut self, procedure: &RecoveryProcedure) {
        if !self.abandoned_brokers.is_empty() {
            self.steps
                .push(ProcedureStep::GiveUp(self.abandoned_brokers.clone()));
        }
        self.steps
            .extend(procedure.created.iter().cloned().map(ProcedureStep::Create));
        // Property edits come first, because `kafka-storage format` reads the configuration.
        let mut edits = procedure.edits.clone();
        edits.retain(|edit| !matches!(edit, Edit::StartLast(_)));
        edits.sort_by_key(|edit| !matches!(edit, Edit::Set { .. }));
        self.steps
            .extend(edits.into_iter().map(ProcedureStep::Edit));
    }

    /// The brokers that must not start before the quorum has a leader: with an empty metadata log, they could rename their partitions
    /// as stray. Empty if every node is in the input, because the simulation then shows whether that happens.
    fn brokers_that_need_a_leader(&self, inputs: &Inputs) -> Vec<NodeId> {
        let inventory = &inputs.inventory;
        let is_at_risk = |id: &NodeId| {
            let gets_log = |edit: &Edit| matches!(edit, Edit::CopyLog { to, .. } if to == id);
            !self.has_role(*id, ProcessRole::Controller)
                && inventory.log_of(*id).is_none_or(|log| log.end <= 0)
                && !inventory.partition_dirs(*id).is_empty()
                && !self.plan.edits.iter().any(gets_log)
        };
        let lacks_node = || {
            let plan = self.plan.with_edited_configs();
            let voters = plan
                .nodes
                .iter()
                .flat_map(|node| NodeFacts::of_planned(node).voter_ids());
            voters
                .chain(inventory.brokers())
                .any(|id| self.servers.values().all(|server| server.node_id != id))
        };
        self.ids()
            .filter(|id| is_at_risk(id) && lacks_node())
            .collect()
    }

    /// Adds the starts, waits and elections of all stages. `None` if `delay` is `AsController` but no delayed broker is a controller.
    fn start_all(
        &mut self,
        inputs: &Inputs,
        procedure: &RecoveryProcedure,
        delay: BrokerDelay,
    ) -> Option<()> {
        let late = self.brokers_that_need_a_leader(inputs);
        // Nodes that share an old voter set could elect a leader of their own if they started together.
        let is_one_by_one = inputs.check.faults.iter().any(Finding::allows_two_quorums);
        let waiting = self.delayed_brokers(0);
        let is_last =
            |id: &NodeId| late.contains(id) || procedure.edits.contains(&Edit::StartLast(*id));
        // The delayed brokers that run as controllers only, until their stage begins.
        let mut voting = waiting.clone();
        voting.retain(|id| {
            delay == BrokerDelay::AsController
                && self.has_role(*id, ProcessRole::Controller)
                && !is_last(id)
        });
        if delay == BrokerDelay::AsController && voting.is_empty() {
            return None;
        }
        for id in &voting {
            self.set_roles(*id, false);
        }
        let early = self
            .ids()
            .filter(|id| !waiting.contains(id) || voting.contains(id));
        let (last, first): (Vec<NodeId>, Vec<NodeId>) = early.partition(is_last);
        self.start(first);
        for ids in last.chunks(if is_one_by_one { 1 } else { usize::MAX }) {
            self.start(ids.to_vec());
        }
        for (index, stage) in self.stages.clone().into_iter().enumerate() {
            if index > 0 {
                for id in stage.brokers.iter().filter(|id| voting.contains(id)) {
                    self.steps.push(ProcedureStep::Stop(vec![*id]));
                    self.set_roles(*id, true);
                    self.start(vec![*id]);
                }
                let stopped = stage.brokers.iter().filter(|id| !voting.contains(id));
                self.start(stopped.copied().collect());
            }
            let absent = [self.delayed_brokers(index), self.abandoned_brokers.clone()].concat();
            if !absent.is_empty() {
                self.wait_for_brokers(stage.brokers);
                self.steps
                    .push(ProcedureStep::Wait(Condition::Fenced, absent));
            }
            self.elect(&stage.elect);
        }
        Some(())
    }

    fn start(&mut self, ids: Vec<NodeId>) {
        if !ids.is_empty() {
            let releases = ids.iter().map(|id| (*id, self.releases[id])).collect();
            self.steps.extend([
                ProcedureStep::Start(releases),
                ProcedureStep::Wait(Condition::Leader, ids),
            ]);
        }
    }

    /// Adds a wait for unfenced brokers. That implies a leader, so a preceding wait for a leader is dropped.
    fn wait_for_brokers(&mut self, brokers: Vec<NodeId>) {
        if !brokers.is_empty() {
            let is_implied = |ids: &[NodeId]| ids.iter().all(|id| brokers.contains(id));
            self.steps.pop_if(|step| match step {
                ProcedureStep::Wait(Condition::Leader, ids) => is_implied(ids),
                _ => false,
            });
            self.steps
                .push(ProcedureStep::Wait(Condition::Unfenced, brokers));
        }
    }

    fn add_final_steps(&mut self, leaderless: &[(String, i32)]) {
        let last_step = self.steps.last();
        let awaits_leader = matches!(last_step, Some(ProcedureStep::Wait(Condition::Leader, _)));
        if !leaderless.is_empty() || awaits_leader {
            let brokers = self
                .ids()
                .filter(|id| self.has_role(*id, ProcessRole::Broker));
            self.wait_for_brokers(brokers.collect());
        }
        self.elect(leaderless);
    }

    fn elect(&mut self, partitions: &[(String, i32)]) {
        let lists = partitions.chunks(MAX_PARTITIONS_PER_ELECTION);
        self.steps
            .extend(lists.map(|list| ProcedureStep::Elect(list.to_vec())));
        if !partitions.is_empty() {
            self.steps
                .push(ProcedureStep::Wait(Condition::PartitionLeaders, Vec::new()));
        }
    }

    /// Removes the broker role and its listeners from a combined node, or restores them.
    fn set_roles(&mut self, node: NodeId, with_broker: bool) {
        let server = &self.servers[&node];
        let is_controller_listener = |listener: &&str| {
            let mut names = server.controller_listener_names.iter();
            let parts = listener.split_once("://");
            parts.is_some_and(|(name, _)| names.any(|known| known.eq_ignore_ascii_case(name)))
        };
        for key in ["process.roles", "listeners", "advertised.listeners"] {
            let Some(old) = server.lines.get(key) else {
                continue;
            };
            let entries = old.split(',').map(str::trim);
            let kept =
                entries.filter(|entry| *entry == "controller" || is_controller_listener(entry));
            let value = if with_broker {
                old.clone()
            } else {
                itertools::join(kept, ",")
            };
            let edit = Edit::set(node, key, Some(value).filter(|value| !value.is_empty()));
            self.steps.push(ProcedureStep::Edit(edit));
        }
    }

    fn add_request(&mut self, procedure: &RecoveryProcedure, step: &Step) {
        if let Step::Restart(changes, _) = step {
            return self.restart(procedure, changes);
        }
        self.steps.push(ProcedureStep::Request(step.clone()));
        if matches!(step, Step::UpdateFeature { feature, .. } if feature == METADATA_VERSION) {
            let all = self.ids().collect();
            self.steps
                .push(ProcedureStep::Wait(Condition::Checkpoint, all));
        }
    }

    /// Adds a restart of all nodes, which reverts the settings that the procedure needed only temporarily.
    fn restart(&mut self, procedure: &RecoveryProcedure, changes: &NodeChanges) {
        let all: Vec<NodeId> = self.ids().collect();
        self.steps.push(ProcedureStep::Stop(all.clone()));
        for edit in &procedure.edits {
            if let Edit::Set { node, key, value } = edit
                && let Some(config) = changes.configs.get(node)
                && config.server().lines.get(key) != value.as_ref()
            {
                let edit = Edit::set(*node, key, config.server().lines.get(key).cloned());
                self.steps.push(ProcedureStep::Edit(edit));
            }
        }
        self.releases.extend(&changes.releases);
        self.start(all);
    }

    /// The input nodes that must not run while the procedure changes or copies their files, or that it starts in a certain order.
    pub(super) fn affected_nodes(&self, original_plan: &Plan) -> BTreeSet<NodeId> {
        let mut affected = BTreeSet::new();
        for edit in &self.plan.edits {
            affected.extend(edit.nodes());
            if let Edit::CopyLog { from, .. } = edit {
                affected.insert(*from);
            }
        }
        affected.extend(self.delayed_brokers(0));
        let mut steps = self.plan.steps.iter();
        let is_restarted = steps.any(|step| matches!(step, Step::Restart(..)));
        let nodes = original_plan.nodes.iter().zip(&self.plan.nodes);
        let nodes = nodes.filter(|(old, new)| {
            is_restarted || old.release != new.release || affected.contains(&old.id())
        });
        nodes.map(|(node, _)| node.id()).collect()
    }
}

/// The combined nodes (voter and broker) that are not in the input, if the procedure shrinks the quorum and so drops them.
fn abandoned_brokers(inputs: &Inputs, procedure: &RecoveryProcedure) -> Vec<NodeId> {
    let servers = || inputs.plans[0].servers();
    let mut brokers = inputs.inventory.brokers();
    brokers.retain(|id| {
        procedure.kind() == ProcedureKind::ShrinkQuorum
            && !inputs.has_node(*id)
            && servers().any(|server| server.quorum_voter(*id).is_some())
    });
    brokers
}
