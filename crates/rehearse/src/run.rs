//! Runs a plan and records the outcome of each phase.

use std::collections::BTreeSet;
use std::mem::take;

use determinism::Time;
use engine::observer;
use engine::observer::{EventData, JournalEvent};
use node::NodeView;
use records::metadata::{MetadataRecord, VersionedRecord};
use records::{NodeId, Uuid};
use scenario::Action;
use search::workload::Cluster;
use world::{DownReason, Machine, SimDisk, World};

use super::diagnose::{
    Finding, findings, resignation_finding, short_fetch_timeout, timeouts_without_leader,
};
use super::effect::MissingEffect;
use super::facts::{
    QuorumFacts, has_running_leader, is_kept_from_leader, level_name, replaced_voters,
};
use super::inventory::{Audit, Auditor, Inventory, losses};
use super::loss::LogsByNode;
use super::messages::{Placement, Replication};
use super::outcome::{
    ActivationOutcome, NodeOutcome, PhaseEnd, PhaseOutcome, PhaseVerdict, Rehearsal,
};
use super::plan::{PhaseFault, Plan, RollbackCheck, Step, update_request};
use super::plan_runner::PlanRunner;
use super::quiet::Instability;
use super::rollback::{PastReleases, rollbacks};
use super::tools;

/// Runs the plan with its seed. The first start and each step are one phase, which ends when the cluster's state stops changing.
pub fn rehearse(plan: &Plan) -> Rehearsal {
    rehearse_against(plan, &Inventory::cached(plan))
}

/// Like [`rehearse`], but reuses an `inventory` of the directories, so that many runs read them only once.
pub fn rehearse_against(plan: &Plan, inventory: &Inventory) -> Rehearsal {
    run_phases(PlanRunner::new(plan), inventory, Placement::of(plan), None)
}

/// Runs the plan's steps in a cluster that the caller prepared. The plan's nodes are ignored.
pub fn rehearse_in(cluster: Cluster, plan: &Plan) -> Rehearsal {
    let runner = PlanRunner::with_cluster(plan, cluster);
    run_phases(runner, &Inventory::default(), Placement::of(plan), None)
}

/// A callback that runs instead of the plan's edits, first start and steps. It returns whether it completed.
type Operator<'a> = &'a dyn Fn(&mut PlanRunner<'_>) -> bool;

pub(crate) fn run_phases(
    mut runner: PlanRunner<'_>,
    inventory: &Inventory,
    placement: Placement,
    operator: Option<Operator<'_>>,
) -> Rehearsal {
    let plan = runner.plan;
    let mut auditor = Auditor::new(inventory, plan);
    runner.replication = Replication::new(inventory.partitions.clone(), placement);
    runner.brokers.offline_with_isr = inventory.partitions.offline_with_isr();
    runner.fenced_brokers = inventory.fenced_absent_brokers();
    let observer = runner.cluster.run.observer_mut();
    observer.check_images_from(inventory.first_checked_image);
    let mut past_releases = PastReleases::default();
    let log_end = |runner: &PlanRunner<'_>| {
        let logs = runner.logs();
        let last_batches = logs.values().filter_map(|log| log.last());
        let ends = last_batches.map(raft_log::batch::Batch::next_offset);
        ends.max().unwrap_or(0)
    };
    let initial_end = log_end(&runner);
    let last_phase = operator.map_or(plan.steps.len(), |_| 0);
    let initial_state =
        (plan.rollback_check == RollbackCheck::Tried).then(|| (runner.clone(), auditor.clone()));
    let phases = (0..=last_phase).map(|phase| {
        let mut outcome = run_phase(&mut runner, &mut auditor, phase, operator);
        if let Some(initial_state) = &initial_state {
            past_releases.record(runner.run());
            let copy = || copy_after(phase, &runner, initial_state, operator);
            let (run, is_under_fault) = (runner.run(), outcome.audit.is_under_fault);
            outcome.rollbacks = rollbacks(run, copy, &past_releases, &auditor, is_under_fault);
            outcome.tools = tools::outputs(copy());
        }
        outcome
    });
    let phases = phases.collect();
    let check_summary = runner.run().check_summary();

    Rehearsal {
        seed: plan.seed,
        crash: plan.crash,
        phases,
        violations: check_summary.violations().to_vec(),
        causes: BTreeSet::new(),
        hash: runner.run().hash_with(&check_summary),
        check_summary,
        events_hash: runner.cluster.run.world().hash(),
        written_records: (log_end(&runner) - initial_end).max(0).unsigned_abs(),
        script: runner.cluster.into_script(),
    }
}

/// A copy of the cluster after `last_phase`. A node on real Kafka jars cannot be cloned, so the phases are then rerun from `initial_state`.
fn copy_after<'a>(
    last_phase: usize,
    runner: &PlanRunner<'a>,
    initial_state: &(PlanRunner<'a>, Auditor<'_>),
    operator: Option<Operator<'_>>,
) -> PlanRunner<'a> {
    if !runner.run().has_real_node() {
        return runner.clone();
    }
    let (mut copy, mut auditor) = initial_state.clone();
    for phase in 0..=last_phase {
        run_phase(&mut copy, &mut auditor, phase, operator);
    }
    copy.run().require_same_as(runner.run());
    copy
}

/// The winner of the first election with the plan's seed, or `None` if there is none within one phase.
pub fn first_leader(plan: &Plan) -> Option<NodeId> {
    let mut runner = PlanRunner::new(plan);
    runner.run_until_active();
    let mut activations = runner.run().observer().activations().iter();
    activations.next().map(|first| first.node)
}

struct PhaseStart {
    time: Time,
    logs: LogsByNode,
    journal_len: usize,
}

/// Runs one phase. Phase 0 is the first start, and phase 1 is the first step.
fn run_phase(
    runner: &mut PlanRunner<'_>,
    auditor: &mut Auditor<'_>,
    phase: usize,
    operator: Option<Operator<'_>>,
) -> PhaseOutcome {
    let before = PhaseStart {
        time: runner.run().now(),
        logs: runner.logs(),
        journal_len: runner.run().observer().journal().len(),
    };
    let fault = runner.plan.faults.get(&phase);
    let step = runner.plan.step_of(phase);
    if let Some(fault) = fault {
        runner.begin_fault(fault);
    }
    let faults_before = runner.cluster.director.fault_count();
    let crashes_before = runner.run().observer().crashes_at_disk();
    if let Some(step) = step {
        auditor.record_step(step);
    }
    let mut has_settled = match operator {
        None => runner.run_phase(step, runner.plan.steps.get(phase)),
        Some(operator) => {
            for step in &runner.plan.steps {
                auditor.record_step(step);
            }
            let is_done = operator(runner);
            // Any node id marks the procedure as incomplete.
            runner.stopped_after = runner.cluster.ids().pop().filter(|_| !is_done);
            is_done && runner.settle()
        }
    };
    let has_fired = fault.is_some_and(|fault| runner.end_fault(fault, faults_before));
    if has_fired {
        has_settled = runner.settle();
    }
    let mut outcome = observe_phase(runner, &before, has_settled, auditor.inventory);
    insert_level_name(step, &mut outcome);
    // Replacing a disk disarms a pending crash, so a crash is confirmed by the crash count.
    let is_crash = matches!(fault, Some(PhaseFault::Crash(..)));
    outcome.fault_fired =
        has_fired && (!is_crash || runner.run().observer().crashes_at_disk() > crashes_before);
    let (brokers, old_brokers) = runner.brokers.end_phase(&runner.cluster.run);
    let is_last = phase == runner.plan.steps.len();
    if is_last {
        runner.expectations.finish();
    }
    let paused = take(&mut runner.paused_at_stop).pop_first();
    outcome.audit = Audit {
        brokers,
        no_quorum_without: take(&mut runner.no_quorum_without),
        old_brokers,
        stopped: runner.stopped.clone(),
        missing_effect: paused
            .map(MissingEffect::Paused)
            .or_else(|| runner.missing_effect(phase)),
        has_late_voter: take(&mut runner.has_late_voter)
            && step.is_some_and(|step| step.new_configs().next().is_some()),
        harmful_start: runner.harmful_start(),
        unregistered_former_voters: runner.unregistered_former_voters(),
        leftovers: runner.leftovers(step),
        failed_lines: take(&mut runner.expectations.failed),
        is_under_fault: !is_last && runner.is_under_fault(),
        awaits_controllers: !is_last && runner.awaits_controllers(),
        quorum_outage: runner.quorum.end_phase(&runner.cluster.run),
        weaker_durability: auditor.weaker_durability(runner.run(), phase),
        messages: runner.replication.compare(&runner.cluster.run),
        ..auditor.compare(runner.run(), &runner.replication, &mut outcome.losses)
    };
    if phase == 0 && operator.is_none() {
        defer_exits(runner.plan, &mut outcome);
    } else if phase > 0 {
        let lost = auditor.entities_in(&outcome.losses, &before.logs, runner.run());
        outcome.audit.missing.extend(lost);
    }
    auditor.add_unverified_folders(&mut outcome.audit.messages);
    add_findings(runner, &mut outcome);
    outcome
}

/// The request of a feature update has the number of the level, and the report shows its name.
fn insert_level_name(step: Option<&Step>, outcome: &mut PhaseOutcome) {
    let Some(Step::UpdateFeature {
        feature,
        level,
        change,
    }) = step
    else {
        return;
    };
    let [sent, shown] = [level.to_string(), level_name(feature, *level)]
        .map(|level| Action::Client(update_request(feature, level, *change)).to_string());
    for (request, _) in &mut outcome.answers {
        if *request == sent {
            request.clone_from(&shown);
        }
    }
}

/// A running node that exits before any other node has started shows only that it could not start again.
fn defer_exits(plan: &Plan, first_phase: &mut PhaseOutcome) {
    let harmed = first_phase.audit.harmful_start.as_ref();
    for id in plan.running_nodes() {
        let has_exited = first_phase
            .nodes
            .get(&id)
            .is_some_and(|outcome| outcome.refusal.is_some());
        if has_exited && harmed.is_none_or(|harm| !harm.exited.contains(&id)) {
            let own = first_phase
                .findings
                .iter_mut()
                .filter(|violation| violation.node == Some(id));
            own.for_each(Finding::defer_to_next_start);
        }
    }
}

/// Adds the findings that depend on the outcome of the phase.
fn add_findings(runner: &mut PlanRunner<'_>, outcome: &mut PhaseOutcome) {
    let (instability, world) = (runner.instability.take(), runner.run().world());
    if outcome.leader.is_none() || !outcome.audit.brokers.not_serving.is_empty() {
        outcome.findings.extend(resignation_finding(world));
    }
    if outcome.leader.is_none() && outcome.findings.is_empty() {
        outcome.findings = timeouts_without_leader(world);
    }
    if let Some(instability) = instability {
        // A node that is down, or a finding, explains already why the cluster has not settled. But an exit, which the user may
        // accept, does not explain why the other nodes keep changing their leader.
        let is_beside_exit = instability == Instability::LeaderChanges
            && outcome.nodes.values().any(NodeOutcome::is_down);
        let is_explained = outcome.leader.is_none()
            || !is_beside_exit
                && (outcome.unhealthy().next().is_some() || !outcome.findings.is_empty());
        outcome.audit.instability = (!is_explained).then_some(instability);
        outcome.findings.extend(short_fetch_timeout(world));
    }
}

/// Removes the directory id after a replica id, as in `2@…`, because it is random and differs between runs.
fn without_directory_ids(text: &str) -> String {
    let mut parts = text.split('@');
    let mut stripped = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let is_id_char = |c: &char| c.is_ascii_alphanumeric() || "-_".contains(*c);
        let length = part.chars().take_while(is_id_char).count();
        if length == Uuid::ZERO.to_string().len() {
            stripped.push_str(&part[length..]);
        } else {
            stripped.push('@');
            stripped.push_str(part);
        }
    }
    stripped
}

fn observe_phase(
    runner: &PlanRunner<'_>,
    before: &PhaseStart,
    has_settled: bool,
    inventory: &Inventory,
) -> PhaseOutcome {
    let run = runner.run();
    let (world, leader) = (run.world(), run.active());
    let is_alive = |machine: &Machine| {
        machine.process().is_some() || machine.down_reason().is_some_and(DownReason::hangs)
    };
    let is_any_alive = world.machines().any(is_alive);
    let responses = run.observer().journal()[before.journal_len..].iter();
    let responses = responses.filter_map(|entry| match (&entry.what, &entry.data) {
        (JournalEvent::Answered { command, outcome }, EventData::Response(_, code)) => {
            Some(((command.clone(), without_directory_ids(outcome)), *code))
        }
        _ => None,
    });
    let (responses, codes) = responses.unzip();
    PhaseOutcome {
        verdict: match (leader, is_any_alive) {
            (Some(_), _) => PhaseVerdict::Active,
            (None, true) => PhaseVerdict::NoLeader,
            (None, false) => PhaseVerdict::Exited,
        },
        leader,
        end: if has_settled {
            PhaseEnd::Quiet
        } else {
            PhaseEnd::TimeLimit
        },
        took: run.now().since(before.time),
        hash: run.hash_with(run.observer().invariants().results()),
        findings: findings(world),
        facts: QuorumFacts::of(run),
        replaced: replaced_voters(run),
        losses: losses(&before.logs, run, leader, inventory),
        answers: responses,
        codes,
        stopped_after: runner.stopped_after,
        audit: Audit::default(),
        rollbacks: Vec::new(),
        tools: Vec::new(),
        fault_fired: false,
        nodes: world
            .machines()
            .map(|machine| node_outcome(world, machine))
            .collect(),
    }
}

fn node_outcome(world: &World, machine: &Machine) -> (NodeId, NodeOutcome) {
    let process = machine.last_process();
    let activations = process.map_or(&[][..], NodeView::activations);
    let warnings = process.map_or(&[][..], NodeView::warnings);
    let down = |is_kind: fn(&DownReason) -> bool| {
        let reason = machine.down_reason().filter(|down| is_kind(down));
        reason.map(ToString::to_string)
    };
    let outcome = NodeOutcome {
        release: machine.rules().release,
        refusal: down(DownReason::is_error_exit),
        exit: machine.exit_reason(),
        exception: machine.exit_exception(),
        leader: machine
            .process()
            .filter(|node| has_running_leader(world, *node) && !is_kept_from_leader(world, *node))
            .and_then(|node| node.leader_and_epoch().leader),
        hangs: down(DownReason::hangs),
        warnings: warnings.to_vec(),
        activations: activations.iter().map(activation).collect(),
        disk: recovered_disk(machine),
    };
    (machine.id(), outcome)
}

fn activation(activation: &quorum_controller::Activation) -> ActivationOutcome {
    let is_transaction_marker = |record: &&VersionedRecord| {
        matches!(
            record.record,
            MetadataRecord::AbortTransaction(_) | MetadataRecord::BeginTransaction(_)
        )
    };
    let records = activation.records.iter().skip_while(is_transaction_marker);
    ActivationOutcome {
        epoch: activation.epoch,
        source: observer::source(activation),
        records: records
            .take(activation.bootstrap_records)
            .cloned()
            .collect(),
        text: activation.message.clone(),
    }
}

/// The disk as the next process would find it.
fn recovered_disk(machine: &Machine) -> SimDisk {
    let mut disk = machine.disk().clone();
    disk.disarm();
    disk.recover();
    disk
}

#[cfg(test)]
mod tests {
    use super::without_directory_ids;

    #[test]
    fn directory_ids_are_removed_from_responses() {
        for (response, stripped) in [
            (
                "2@pNeJbCeRQlGQ0mtC-0B31A is not caught up",
                "2 is not caught up",
            ),
            (
                "at user@host, 3@pNeJbCeRQlGQ0mtC_0B31A.",
                "at user@host, 3.",
            ),
            ("none", "none"),
        ] {
            assert_eq!(without_directory_ids(response), stripped);
        }
    }
}
