//! Executes the steps of a procedure in the simulator.

use std::collections::BTreeMap;

use config::ServerConfig;
use engine::run::Run;
use quorum_controller::request::ElectionKind;
use records::NodeId;
use releases::Release;
use scenario::action::{ClientAction, MetadataRequest};

use super::schedule::Schedule;
use super::step::{Condition, ProcedureStep};
use crate::configs::{Lines, node_config, set_line};
use crate::diagnose::{RecoveryProcedure, Trial};
use crate::facts::{has_running_leader, partition_in, serving_brokers};
use crate::messages::Placement;
use crate::plan::{Edit, Plan, StartEvent, StartOrder};
use crate::plan_runner::PlanRunner;
use crate::run::run_phases;
use crate::stored::snapshot_end_in;
use crate::verdict::Inputs;
use crate::{Inventory, Rehearsal, RunResults};

struct Execution<'a, 'b> {
    runner: &'a mut PlanRunner<'b>,
    plan: &'b Plan,
    /// The properties of each node, including the edits so far.
    lines: BTreeMap<NodeId, Lines>,
    /// The plan's start order, which applies only to the first start.
    order: StartOrder,
    /// The partitions for which an election step has run since the last wait step.
    elected: Vec<(String, i32)>,
    /// The end offset of each node's newest snapshot at the time of the last request.
    snapshot_ends: BTreeMap<NodeId, i64>,
}

/// One run of a procedure, beside the nodes `running`.
pub(super) fn run_once(
    inventory: &Inventory,
    schedule: &Schedule,
    plan: &Plan,
    running: &[NodeId],
) -> Rehearsal {
    let operator = |runner: &mut PlanRunner<'_>| execute(runner, running, &schedule.steps);
    run_phases(
        PlanRunner::new(plan),
        inventory,
        schedule.placement.clone(),
        Some(&operator),
    )
}

/// Brings up the running nodes of the plan and `running`, and executes the steps until one fails. Returns whether all succeeded.
fn execute(runner: &mut PlanRunner<'_>, running: &[NodeId], steps: &[ProcedureStep]) -> bool {
    let plan = runner.plan;
    let mut others = running.to_vec();
    let resumed = runner.resume_running_nodes();
    others.retain(|id| !resumed.contains(id));
    if !running.is_empty() || !resumed.is_empty() {
        runner.start(&others);
        runner.settle();
    }
    let servers = plan.servers();
    let properties = servers.map(|server| (server.node_id, server.lines.clone()));
    let mut execution = Execution {
        runner,
        plan,
        lines: properties.collect(),
        order: plan.order.clone(),
        elected: Vec::new(),
        snapshot_ends: BTreeMap::new(),
    };
    steps.iter().all(|step| execution.execute_step(step))
}

impl Execution<'_, '_> {
    fn renumbered(&self, ids: &[NodeId]) -> Vec<NodeId> {
        ids.iter().map(|id| self.plan.renumbered(*id)).collect()
    }

    fn execute_step(&mut self, step: &ProcedureStep) -> bool {
        match step {
            ProcedureStep::Stop(ids) => self.runner.stop_brokers_first(&self.renumbered(ids)),
            // The plan already contains the created nodes and their disks.
            ProcedureStep::Backup(..) | ProcedureStep::Create(_) => {}
            ProcedureStep::GiveUp(ids) => self.runner.abandoned_brokers.extend(ids),
            ProcedureStep::Edit(Edit::Set { node, key, value }) => {
                set_line(self.lines.entry(*node).or_default(), key, value.as_ref());
            }
            ProcedureStep::Edit(edit) => self.runner.apply(edit),
            ProcedureStep::Start(releases) => return self.start(releases).is_some(),
            ProcedureStep::StartAgain(id) => {
                let (id, limit) = (self.plan.renumbered(*id), self.plan.wait_limit());
                self.runner.run_until(limit, |run| !run.is_up(id));
                self.runner.start(&[id]);
            }
            ProcedureStep::Wait(condition, ids) => {
                return self.wait(*condition, &self.renumbered(ids));
            }
            ProcedureStep::Elect(partitions) => self.elect(partitions),
            ProcedureStep::Request(step) => {
                let run = self.runner.run();
                let ids = self.runner.cluster.ids().into_iter();
                self.snapshot_ends = ids.map(|id| (id, snapshot_end(run, id))).collect();
                self.runner.request(step);
                let succeeded = self.runner.run().last_request_succeeded();
                self.runner.settle();
                return succeeded;
            }
        }
        true
    }

    /// Starts the nodes. Returns `None` if a release rejects an edited configuration.
    fn start(&mut self, releases: &BTreeMap<NodeId, Release>) -> Option<()> {
        let mut ids = Vec::new();
        for (original_id, release) in releases {
            let (id, edited) = (self.plan.renumbered(*original_id), &self.lines[original_id]);
            if self.runner.cluster.machine(id).config().server().lines != *edited {
                let rules = self.plan.bug_overrides.rules(*release).ok()?;
                let server = ServerConfig::parse(&rules, edited.clone()).ok()?;
                self.runner.configure(id, &node_config(server));
            }
            self.runner.cluster.director.set_next_release(id, *release);
            ids.push(id);
        }
        let mut order = std::mem::take(&mut self.order);
        // Append the nodes that the start order omits, so that the step also waits for them to start.
        if let StartOrder::Given(events) = &mut order {
            let mut unlisted = Vec::from_iter(ids.iter().copied().map(StartEvent::Start));
            unlisted.retain(|event| !events.contains(event));
            events.extend(unlisted);
        }
        self.runner.start_in_order(&ids, &order);
        Some(())
    }

    fn elect(&mut self, partitions: &[(String, i32)]) {
        let mut leaderless = partitions.to_vec();
        leaderless.retain(|partition| !has_leader(self.runner.run(), partition));
        let mut requests = leaderless.into_iter().map(|(topic, partition)| {
            ClientAction::Metadata(MetadataRequest::ElectLeader {
                topic,
                partition,
                kind: ElectionKind::Unclean,
            })
        });
        if let Some(last) = requests.next_back() {
            requests.for_each(|request| self.runner.cluster.act(request));
            self.runner.send(&last);
        }
        self.elected.extend_from_slice(partitions);
    }

    fn wait(&mut self, condition: Condition, ids: &[NodeId]) -> bool {
        let (elected, old_snapshot_ends) = (std::mem::take(&mut self.elected), &self.snapshot_ends);
        let holds = |run: &Run| {
            let Some(image) = run.active_process().map(node::NodeView::image) else {
                return false;
            };
            let is_met = |id: &NodeId| match condition {
                Condition::Leader => run
                    .processes()
                    .any(|node| node.id() == *id && has_running_leader(run.world(), node)),
                Condition::Unfenced => serving_brokers(run).contains(id),
                Condition::Fenced => image
                    .cluster()
                    .broker(*id)
                    .is_none_or(|broker| broker.fenced),
                Condition::Checkpoint => old_snapshot_ends
                    .get(id)
                    .is_some_and(|old| snapshot_end(run, *id) > *old),
                Condition::PartitionLeaders => true,
            };
            ids.iter().all(is_met) && elected.iter().all(|partition| has_leader(run, partition))
        };
        if matches!(condition, Condition::Leader | Condition::Unfenced) {
            self.runner.settle();
            // Odd seeds simulate a slow operator, so that the controller fences the brokers that are still down.
            if condition == Condition::Leader && self.plan.seed % 2 == 1 {
                self.runner.run_until(self.runner.fencing_time(), |_| false);
                self.runner.settle();
            }
            return holds(self.runner.run());
        }
        let limit = self.plan.wait_limit() + self.runner.fencing_time();
        self.runner.run_until(limit, holds)
    }
}

fn has_leader(run: &Run, (topic, partition): &(String, i32)) -> bool {
    let active = run.active_process();
    let record = active.and_then(|node| partition_in(node, topic, *partition));
    record.is_some_and(|record| record.leader >= 0)
}

fn snapshot_end(run: &Run, id: NodeId) -> i64 {
    let machine = run.world().machine(id);
    machine.map_or(0, |machine| {
        snapshot_end_in(machine.disk(), machine.partition_dir())
    })
}

/// Executes the steps with each seed until one step fails. The inputs need not be those from which the procedure was derived. A node
/// that no step starts is running from the beginning.
///
/// # Panics
/// If a step refers to a node that is neither in the input nor created by a step.
pub fn replay(inputs: &Inputs, steps: &[ProcedureStep], seed_count: u64) -> Trial {
    let (mut procedure, mut abandoned_brokers) =
        (RecoveryProcedure::default(), Vec::<NodeId>::new());
    let mut running: Vec<NodeId> = inputs.plans[0].node_ids().collect();
    for step in steps {
        match step {
            ProcedureStep::Edit(edit) => procedure.edits.push(edit.clone()),
            ProcedureStep::Create(node) => procedure.created.push(node.clone()),
            ProcedureStep::Request(request) => procedure.steps.push(request.clone()),
            ProcedureStep::GiveUp(ids) => abandoned_brokers.extend(ids),
            ProcedureStep::Start(releases) => running.retain(|id| !releases.contains_key(id)),
            _ => {}
        }
    }
    let mut plan = procedure.applied_to(&inputs.plans[0]);
    plan.keep_running(&inputs.plans[0], &running);
    let mut placement = Placement::of(&plan);
    placement.emptied.extend(abandoned_brokers);
    placement.has_start_order = steps
        .iter()
        .any(|step| matches!(step, ProcedureStep::Wait(Condition::Fenced, _)));
    let operator = |runner: &mut PlanRunner<'_>| execute(runner, &running, steps);
    Trial::of(&RunResults::of((0..seed_count).map(|index| {
        let plan = plan.with_seed(plan.seed.wrapping_add(index));
        run_phases(
            PlanRunner::new(&plan),
            &inputs.inventory,
            placement.clone(),
            Some(&operator),
        )
    })))
}
