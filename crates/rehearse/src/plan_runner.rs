//! Executes a plan. A phase is the first start or one step, and ends when the cluster is quiet: its state has stopped changing.

use std::collections::{BTreeMap, BTreeSet};

use config::ProcessRole;
use determinism::Time;
use engine::observer::log_reader;
use engine::operator::VoterChange;
use engine::run::{ClusterSpec, Run};
use node::{NodeConfig, NodeView};
use records::NodeId;
use scenario::action::{ClientAction, DiskPoint, Nodes, ProcessAction};
use scenario::{Action, Command, Spanned};
use search::workload::{Cluster, Faults, Supervision, selector};
use world::{Machine, World};

use super::broker_outcome::BrokerMonitor;
use super::expectations::Expectations;
use super::facts::{has_pause, quorum_needs};
use super::loss::LogsByNode;
use super::messages::Replication;
use super::plan::{
    CrashPoint, NodeChanges, PhaseFault, Plan, PlannedNode, StartEvent, StartOrder, Step,
    update_request,
};
use super::preamble;
use super::quiet::Instability;
use super::quorum_outage::QuorumMonitor;

/// The longest time between the first node's start and the last node's, if the order is random.
const START_SPREAD: Time = Time::from_secs(3);

#[derive(Clone, Debug)]
pub(super) struct PlanRunner<'a> {
    pub(super) plan: &'a Plan,
    pub(super) cluster: Cluster,
    /// The last node restarted by a rolling restart that ended early.
    pub(super) stopped_after: Option<NodeId>,
    /// The time of the last state change, not counting no-op records, fetches and timers.
    pub(super) quiet_since: Time,
    /// Why the last wait has timed out although a controller was active.
    pub(super) instability: Option<Instability>,
    /// Whether this phase had to wait for the new endpoints of a voter that reports them only by chance.
    pub(super) has_late_voter: bool,
    /// The nodes whose shutdown in this phase left the quorum without a majority.
    pub(super) no_quorum_without: BTreeSet<NodeId>,
    /// Whether a phase has ended with an active controller. The outages before that belong to the first start.
    pub(super) has_started: bool,
    pub(super) quorum: QuorumMonitor,
    pub(super) brokers: BrokerMonitor,
    pub(super) replication: Replication,
    /// Brokers that are registered in the metadata, but must never be started from their registrations.
    pub(super) abandoned_brokers: Vec<NodeId>,
    /// Brokers that are fenced and not in the plan. They stay down until a step rolls the brokers.
    pub(super) fenced_brokers: Vec<NodeId>,
    /// The nodes that are down because the plan has stopped them or not yet started them.
    pub(super) stopped: BTreeSet<NodeId>,
    /// Brokers that look decommissioned; `None` until an active controller has loaded the registrations.
    pub(super) unused_brokers: Option<Vec<NodeId>>,
    /// The nodes that the first start has started, and the running nodes that worked until then.
    pub(super) started_beside: Option<(Vec<NodeId>, Vec<NodeId>)>,
    pub(super) expectations: Expectations,
    /// Whether a step has cut links since the last `heal`.
    pub(super) is_network_cut: bool,
    /// When the last pause with a length ends.
    pub(super) pauses_end: Time,
    /// The nodes that this phase could not stop, because they were paused.
    pub(super) paused_at_stop: BTreeSet<NodeId>,
}

impl<'a> PlanRunner<'a> {
    /// Creates the plan's nodes from their input directories, without starting them.
    pub(super) fn new(plan: &'a Plan) -> Self {
        let mut spec = ClusterSpec::default();
        let configured = plan.as_simulated();
        let declarations = preamble::declarations(&configured);
        for declaration in &declarations {
            spec.apply(declaration, &(0..0));
        }
        let mut world = World::new(plan.seed);
        for node in &configured.nodes {
            let id = node.id();
            world.add(node.config.clone(), spec.rules(node.release));
            world.set_wall_clock(id, plan.clock_ms);
            if let Some(disk) = world.disk_mut(id) {
                *disk = node.disk.clone();
            }
        }
        let run = Run::with_world(world, spec);
        let releases = configured.nodes.iter();
        let releases = releases.map(|node| (node.id(), node.release));
        let preamble = declarations.into_iter().map(Command::Declaration).collect();
        let supervision = Supervision::RestartKilled;
        PlanRunner::with_cluster(
            plan,
            Cluster::from_run(run, preamble, releases.collect(), supervision),
        )
    }

    /// Creates a runner for a cluster that the caller prepared, and whose nodes have not started.
    pub(super) fn with_cluster(plan: &'a Plan, cluster: Cluster) -> Self {
        let mut runner = PlanRunner {
            plan,
            cluster,
            stopped_after: None,
            quiet_since: Time::ZERO,
            instability: None,
            has_late_voter: false,
            no_quorum_without: BTreeSet::new(),
            has_started: false,
            quorum: QuorumMonitor::default(),
            brokers: BrokerMonitor::default(),
            replication: Replication::default(),
            abandoned_brokers: Vec::new(),
            fenced_brokers: Vec::new(),
            stopped: plan.joins_later().into_iter().collect(),
            unused_brokers: None,
            started_beside: None,
            expectations: Expectations::default(),
            is_network_cut: false,
            pauses_end: Time::ZERO,
            paused_at_stop: BTreeSet::new(),
        };
        runner.schedule_crash();
        runner
    }

    fn schedule_crash(&mut self) {
        match self.plan.crash {
            None => {}
            Some(CrashPoint::Disk { node, nth }) => {
                let point = DiskPoint { what: None, nth };
                self.cluster
                    .act(ProcessAction::CrashAt(Nodes::single(node), point));
            }
            Some(CrashPoint::Message { node, at }) => {
                let crash = ProcessAction::Crash(Nodes::single(node));
                self.cluster.director.act_at(at, crash);
            }
        }
    }

    pub(super) fn run(&self) -> &Run {
        &self.cluster.run
    }

    /// The machine of a node; `None` for a broker that is known only from its registration.
    pub(super) fn machine(&self, id: NodeId) -> Option<&Machine> {
        self.run().world().machine(id)
    }

    /// Performs an action, and the events that it causes at once.
    pub(super) fn act_now(&mut self, action: impl Into<Action>) {
        self.cluster.act(action);
        self.cluster.run_for(Time::ZERO);
    }

    /// Runs the simulation, including partition replication, until a condition holds. Returns `false` on a timeout.
    ///
    /// All time passes here, so that the requirements and the `never` lines see every event.
    pub(super) fn run_until(&mut self, within: Time, mut until: impl FnMut(&Run) -> bool) -> bool {
        let failover = self.plan.wait_limit();
        self.cluster.run_until(within, |run| {
            self.replication.observe(run);
            self.expectations.observe(run);
            if self.has_started {
                self.quorum.observe(run, failover);
                self.brokers.observe(run, self.quorum.is_in_service());
            }
            until(run)
        })
    }

    /// Executes a step, or the first start, and waits for the cluster to become quiet. Returns whether it did. A cut or a pause whose
    /// length the path gives is not prolonged, and the last step waits for the end of such a pause.
    pub(super) fn run_phase(&mut self, step: Option<&Step>, next: Option<&Step>) -> bool {
        self.stopped_after = None;
        match step {
            None => self.first_start(),
            Some(step) => self.execute_step(step),
        }
        let now = self.run().now();
        if next.is_none() && self.pauses_end > now {
            self.run_until(self.pauses_end.since(now), |run| !has_pause(run));
        }
        let is_timed = matches!((step, next), (Some(step), Some(next)) if step.is_timed(next));
        let has_settled = is_timed && self.is_under_fault()
            || next.is_some() && self.awaits_controllers() && !self.runs_controller()
            || self.settle();
        self.has_started |= self.run().active().is_some();
        has_settled
    }

    /// Whether the path starts all controllers itself, and has not yet started enough of them for a first leader.
    pub(super) fn awaits_controllers(&self) -> bool {
        let later = self.plan.joins_later();
        let ids = || self.plan.controllers().map(PlannedNode::id);
        self.run().observer().activations().is_empty()
            && ids().all(|id| later.contains(&id))
            && ids().any(|id| self.cluster.machine(id).starts() == 0)
    }

    fn runs_controller(&self) -> bool {
        self.run().processes().any(NodeView::has_controller)
    }

    fn first_start(&mut self) {
        self.apply_disk_edits();
        let (ids, late) = (self.nodes_to_start(), self.plan.late_nodes());
        let (last, first): (Vec<_>, Vec<_>) = ids.into_iter().partition(|id| late.contains(id));
        self.start_in_order(&first, &self.plan.order);
        if !last.is_empty() {
            self.settle();
            if self.run().active().is_some() {
                self.start(&last);
            }
        }
    }

    /// Resumes the running nodes, and returns the others.
    fn nodes_to_start(&mut self) -> Vec<NodeId> {
        let (mut running, mut ids) = (self.resume_running_nodes(), self.cluster.ids());
        ids.retain(|id| !running.contains(id) && !self.stopped.contains(id));
        // Without a leader, a node has not yet read all its files, and a later exit need not be due to the start.
        running.retain(|id| self.run().is_up(*id) && self.run().active().is_some());
        self.started_beside = Some((ids.clone(), running));
        ids
    }

    pub(super) fn record_quorum_loss(&mut self, ids: &[NodeId]) {
        if quorum_needs(self.run(), ids) {
            self.no_quorum_without.extend(ids);
        }
    }

    /// Starts the nodes, and waits until a controller is active.
    pub(super) fn run_until_active(&mut self) {
        let ids = self.nodes_to_start();
        self.start_in_order(&ids, &self.plan.order);
        let has_leader = |run: &Run| !run.observer().activations().is_empty();
        self.run_until(self.plan.wait_limit(), has_leader);
    }

    /// Executes a step without waiting for the cluster to become quiet.
    fn execute_step(&mut self, step: &Step) {
        match step {
            Step::Restart(changes, order) => {
                let all = self.cluster.ids();
                self.stop_brokers_first(&all);
                for id in &all {
                    self.apply_changes(*id, changes);
                }
                self.start_in_order(&all, order);
            }
            Step::Roll(changes, order) => self.roll(changes, order.clone()),
            _ if let Some(release) = step.broker_release() => {
                self.roll_brokers(&self.broker_only_nodes(), release, step.node_changes());
            }
            _ if !self.roll_absent_brokers(step) => {}
            Step::Command(step) => self.execute_commands(step),
            Step::Kill(id) => self.kill(*id),
            Step::Reformat(id) => self.reformat(*id),
            Step::Stop(id) => self.keep_stopped(*id),
            Step::Start(id, release) => self.start_stopped(*id, *release),
            Step::UnregisterBroker(id) => self.unregister_broker(*id),
            _ => self.request(step),
        }
    }

    pub(super) fn request(&mut self, step: &Step) {
        match step {
            Step::CreateTopic(name, partitions) => self.send(&ClientAction::CreateTopic {
                name: Spanned::unspanned(name.clone()),
                partitions: *partitions,
            }),
            Step::UpdateFeature {
                feature,
                level,
                change,
            } => {
                let request = update_request(feature, level.to_string(), *change);
                self.operate(self.retrying(), |operator| {
                    operator.update_feature(&request, "NONE", Vec::new())
                });
            }
            // Retry, because a controller that has just lost its leader is briefly rejected as not caught up.
            Step::AddVoter(id) => {
                self.operate(self.retrying(), |operator| {
                    operator.change_voters(VoterChange::Add(*id))
                });
            }
            Step::UnregisterController(id) => {
                self.send(&ClientAction::UnregisterController(selector(*id)));
            }
            Step::RemoveVoter(id) => {
                self.operate(self.pacing(), |operator| {
                    operator.change_voters(VoterChange::Remove(*id))
                });
            }
            _ => {}
        }
    }

    pub(super) fn stop_brokers_first(&mut self, ids: &[NodeId]) {
        self.operate(self.pacing(), |operator| operator.stop_brokers_first(ids));
    }

    /// Starts the nodes among `ids` that are down, except those that the plan keeps stopped. Returns when their ports are open.
    pub(super) fn start(&mut self, ids: &[NodeId]) {
        self.start_in_order(ids, &StartOrder::Random);
    }

    pub(super) fn start_in_order(&mut self, ids: &[NodeId], order: &StartOrder) {
        let now = self.run().now();
        let down = ids.iter().copied().filter(|id| !self.run().is_up(*id));
        let down: Vec<NodeId> = down.filter(|id| !self.stopped.contains(id)).collect();
        let (mut elapsed, mut delays) = (Time::ZERO, BTreeMap::new());
        match order {
            &StartOrder::Random if down.len() > 1 => {
                let purpose = format!("pauses between starts at {now}");
                let mut pauses = self.run().world().fork_rng(&purpose);
                let mut pause = || Time::from_micros(pauses.below(START_SPREAD.as_micros()));
                delays = down.iter().map(|id| (*id, pause())).collect();
            }
            &StartOrder::Random => {}
            StartOrder::Given(entries) => {
                for entry in entries {
                    match entry {
                        StartEvent::Start(id) => _ = delays.insert(*id, elapsed),
                        StartEvent::Wait(length) => elapsed += *length,
                    }
                }
            }
        }
        for id in down {
            let pause = delays.get(&id).copied().unwrap_or(elapsed);
            self.cluster.director.allow_restart(now + pause, id);
        }
        // This is needed even if all nodes start at once: until the starts are processed, every process appears to have exited.
        let last = delays.into_values().max().unwrap_or(elapsed);
        self.run_until(last, |_| false);
        let remaining = self.run().world().remaining_start_time();
        if remaining > Time::ZERO {
            self.run_until(remaining, |_| false);
        }
    }

    /// Stops nodes cleanly, and keeps them down.
    pub(super) fn stop(&mut self, ids: &[NodeId]) {
        let nodes = Nodes::from_ids(ids.to_vec());
        self.operate(self.pacing(), |operator| operator.stop(&nodes, None));
    }

    /// Sets the release and the configuration of the node's next process. A process that has not stopped keeps its own.
    pub(super) fn apply_changes(&mut self, id: NodeId, changes: &NodeChanges) {
        if self.paused_at_stop.contains(&id) {
            return;
        }
        if let Some(release) = changes.releases.get(&id) {
            self.cluster.director.set_next_release(id, *release);
        }
        if let Some(config) = changes.configs.get(&id) {
            self.configure(id, config);
        }
    }

    pub(super) fn configure(&mut self, id: NodeId, config: &NodeConfig) {
        let config = &self.plan.resolve_aliases(config);
        let before = self.run().spec().properties_of(id);
        for declaration in preamble::config_changes(id, &before, &config.server().lines) {
            self.cluster.record_declaration(declaration);
        }
        self.replication.configure(config.server());
        let rules = self.cluster.machine(id).rules().clone();
        self.cluster.run.world_mut().add(config.clone(), rules);
    }

    pub(super) fn is_controller(&self, id: NodeId) -> bool {
        self.run().has_role(id, ProcessRole::Controller)
    }

    pub(super) fn roll(&mut self, changes: &NodeChanges, order: Option<Vec<NodeId>>) {
        let ids = order.unwrap_or_else(|| {
            let (mut ids, leader) = (self.cluster.ids(), self.run().leader());
            ids.retain(|id| {
                self.is_controller(*id)
                    || changes.releases.contains_key(id)
                    || changes.configs.contains_key(id)
            });
            ids.sort_by_key(|id| (Some(*id) == leader, *id));
            ids
        });
        let pacing = self.pacing();
        let stopped_at =
            self.operate_with(changes, pacing, |operator| operator.roll(ids, None, None));
        self.stopped_after = stopped_at.or(self.stopped_after);
    }

    pub(super) fn send(&mut self, request: &ClientAction) {
        self.operate(self.pacing(), |operator| operator.request(request));
    }

    fn kill(&mut self, id: NodeId) {
        self.record_quorum_loss(&[id]);
        self.cluster.crash_without_restart(id);
        let has_leader = |run: &Run| !run.is_up(id) && run.active().is_some();
        self.run_until(self.plan.wait_limit(), has_leader);
        self.start(&[id]);
    }

    pub(super) fn begin_fault(&mut self, fault: &PhaseFault) {
        match fault {
            PhaseFault::Crash(node, point) => {
                let crash = ProcessAction::CrashAt(Nodes::single(*node), point.clone());
                self.cluster.act(crash);
            }
            PhaseFault::LeadersCutOff => {
                let rng = self.run().world().fork_rng("leaders cut off");
                self.cluster
                    .director
                    .begin_post_election_faults(Faults::isolating_leaders(rng));
            }
        }
    }

    /// Stops injecting a fault. Returns whether it fired. `faults_before` is the fault count at the start of the phase.
    pub(super) fn end_fault(&mut self, fault: &PhaseFault, faults_before: u64) -> bool {
        match fault {
            PhaseFault::Crash(node, _) => {
                let has_fired = self.run().unfired_faults().is_empty();
                self.cluster
                    .act(ProcessAction::Disarm(Nodes::single(*node)));
                has_fired
            }
            PhaseFault::LeadersCutOff => {
                self.cluster.director.end_faults(&self.cluster.run);
                self.cluster.director.fault_count() > faults_before
            }
        }
    }

    pub(super) fn logs(&self) -> LogsByNode {
        let machines = self.run().world().machines();
        let read_log = |machine: &Machine| (machine.id(), log_reader::log(machine));
        machines.map(read_log).collect()
    }
}
