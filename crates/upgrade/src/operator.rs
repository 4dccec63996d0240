//! Executes upgrade steps. Each wait is recorded with the invariant that its timeout violates, so the scenario reproduces any failure.

mod early_upgrade;
mod long_pause;
mod maintenance;
mod mistakes;
mod precautions;
mod touches;
mod unsupported;

use config::ProcessRole;
use determinism::{Rng, Time};
use engine::operator::{self, Host, Moment, Pacing, Purpose, Recovery, RollOrder, VoterChange};
use engine::run::Run;
use invariants::Symptom;
use quorum_controller::request::Execution;
use records::NodeId;
use records::feature::Capability;
use releases::Release;
use scenario::action::{ClientAction, Declaration, DiskAction, Nodes, ProcessAction, UpgradeType};
use scenario::condition::{Count, Fact, PartitionState};
use scenario::{Action, Condition};

use crate::expected::ExpectedState;
use crate::fault::InjectedFault;
use crate::path::{History, UpgradePath};
use crate::precaution::Precaution;
use crate::step::{FeatureLevel, NodeList, Step, UnsupportedStep};
use crate::unsupported_step::Aftermath;
use crate::{preamble, requests};
use search::workload::{Cluster, Draw, selector, update_feature};

const TIMEOUT: Time = Pacing::UPGRADE_PATH.timeout;
/// The limit of each wait after an unsupported step. It outlasts every fault.
const PATIENCE: Time = Time::from_secs(20);
/// Isolated leaders can prevent progress for any time, so the fault ends when it has held up a wait for this long.
const MAX_ISOLATION_TIME: Time = Time::from_secs(20);

/// Executes the steps of a path.
#[derive(Clone, Debug)]
pub(crate) struct Operator<'a> {
    pub(crate) cluster: Cluster,
    pub(crate) path: &'a UpgradePath,
    /// The state that the current step must reach.
    pub(crate) goal: &'a ExpectedState,
    pub(crate) rng: Rng,
    /// Whether no fault is planned for the step. One could interrupt the tool, and leave a directory unformatted.
    pub(crate) is_without_fault: bool,
    /// The step's fault, from the moment that the step has passed without it.
    pub(crate) fault: Option<InjectedFault>,
    /// Whether [`Fault::LeaderIsolation`](crate::Fault::LeaderIsolation) is going on.
    pub(crate) isolates_leaders: bool,
    /// `Some` from an unsupported step on. A wait that runs out is then no violation.
    pub(crate) aftermath: Option<Aftermath>,
}

/// A violation or a process exit has ended the path.
pub(crate) struct PathEnded;

pub(crate) type Progress = Result<(), PathEnded>;

impl Operator<'_> {
    /// Runs the fault-free preparation of a step. A disk is erased only after the other nodes hold every committed record.
    pub(crate) fn prepare(&mut self, step: Step) -> Progress {
        if self.aftermath.is_some() {
            // Otherwise an exit at the first instant of this step would count for the previous one.
            self.cluster.run_for(Time::from_millis(1));
            return Ok(());
        }
        self.take_precautions(step)?;
        self.draw_leader(step)?;
        match step {
            Step::Unsupported(UnsupportedStep::FirstStart) => {}
            Step::Unsupported(_) => self.await_writable()?,
            Step::AddController => {
                let format = preamble::later_format(self.goal, self.newest_controller());
                self.cluster.perform(DiskAction::Format(format));
            }
            Step::ReplaceController(id) => {
                let format = preamble::later_format(self.goal, id);
                self.operator().reformat(id, format)?;
            }
            Step::Upgrade(_) | Step::Downgrade(_) | Step::Mistake(_) => {
                self.reregister_brokers()?;
            }
            _ => {}
        }
        Ok(())
    }

    /// Lets the scripted brokers support the features of the leader's release.
    fn reregister_brokers(&mut self) -> Progress {
        for registration in requests::broker_reregistrations(&self.cluster.run) {
            self.cluster.perform(registration);
        }
        self.await_responses()
    }

    pub(crate) fn execute(&mut self, step: Step) -> Progress {
        let release = self.goal.release;
        match step {
            Step::Start => self.first_start(),
            Step::Mistake(mistake) => self.make_mistake(mistake),
            Step::Roll(release, order) => self.roll(release, order, usize::MAX),
            Step::PartialRoll(release, order, nodes) => self.roll(release, order, nodes),
            Step::RollNodes(release, nodes) => self.roll_nodes(release, &nodes),
            Step::Restart(_) => {
                self.send_client_request();
                let nodes = self.goal.nodes();
                self.operator().stop_brokers_first(&nodes)?;
                self.start_all()
            }
            Step::Upgrade(update) => {
                self.take_long_pause(Some(update))?;
                self.update_with_drawn_absence(update, UpgradeType::Upgrade)
            }
            Step::Downgrade(update) => {
                self.update_with_drawn_absence(update, UpgradeType::Downgrade)
            }
            Step::UseBootstrapServers => {
                let mut controllers = self.cluster.ids();
                controllers.retain(|id| self.cluster.run.has_role(*id, ProcessRole::Controller));
                let servers = preamble::bootstrap_servers(&controllers);
                self.cluster.declare(servers);
                let key = "controller.quorum.voters".into();
                self.cluster.declare(Declaration::Unset { node: None, key });
                self.roll(release, RollOrder::LeaderLast, usize::MAX)
            }
            Step::AddController => self.start_and_add_voter(self.newest_controller()),
            Step::RetireController(id) => self.retire(id),
            Step::ReplaceController(id) => self.replace(id),
            Step::AddVoter(id) => self.change_voters(VoterChange::Add(id)),
            Step::RemoveVoter(id) => self.remove_voter(id),
            Step::Unsupported(step) => self.take_unsupported(step),
        }
    }

    /// Lets new leaders alone from now on, and heals the network.
    pub(crate) fn end_leader_isolation(&mut self) {
        if std::mem::take(&mut self.isolates_leaders) {
            // The director would also start the nodes that a step has stopped.
            let stopped = self.cluster.stopped_ids();
            self.cluster.end_faults();
            for id in stopped {
                self.cluster.director.disable_restart(id);
            }
            self.cluster.run_for(Time::from_millis(10));
        }
    }

    /// Checks that a step has succeeded: a write commits, and every node has the expected state and the metadata of the reference model.
    pub(crate) fn verify(&mut self) -> Progress {
        self.commit_probe()?;
        self.await_recovery(&self.goal.nodes())?;
        if !self.goal.setup.broker_ids().is_empty() {
            let in_sync = Fact::Partitions(PartitionState::UnderReplicated, Count::Exactly(0));
            self.wait_for([in_sync], Purpose::Brokers)?;
        }
        // The goal is then out of reach for good, and a failed wait would report that violation again, as one of liveness.
        let mut violations = self.cluster.violations().iter();
        if violations.any(|violation| violation.breach.symptom() == Symptom::UpgradedThoughRefused)
        {
            return Err(PathEnded);
        }
        self.wait_for(self.goal.facts(), Purpose::Quorum)?;
        let node = selector(*self.rng.choose(&Vec::from_iter(&self.goal.voters)));
        self.cluster.perform(ClientAction::DescribeFeatures(node));
        self.await_responses()?;
        self.cluster.audit();
        Ok(())
    }

    /// Creates the metadata, snapshots and retention that the cluster has before the upgrade.
    pub(crate) fn build_history(&mut self) -> Progress {
        let (history, nodes) = (self.goal.setup.history, self.goal.nodes());
        if history == History::None {
            return Ok(());
        }
        self.verify()?;
        for request in requests::initial_requests(self.goal, self.path.has_jars()) {
            self.commit(&request)?;
        }
        for config in &self.path.configs {
            self.alter(config, &config.key, Some(&config.value))?;
        }
        for _ in 0..if self.goal.setup.has_clients { 8 } else { 0 } {
            self.send_client_request();
            self.await_responses()?;
        }
        let has_history = |run: &Run, id: NodeId| {
            let process = run.world().machine(id).and_then(world::Machine::process);
            process.is_none_or(|node| match history {
                History::Snapshots => node.latest_snapshot().is_some_and(|id| id.offset > 0),
                History::DeletedLogStart => node.log_start_offset() > 0,
                _ => true,
            })
        };
        self.cluster.run_until(TIMEOUT + TIMEOUT, |run| {
            nodes.iter().all(|id| has_history(run, *id))
        });
        Ok(())
    }

    fn newest_controller(&self) -> NodeId {
        NodeId(self.goal.highest_controller_id as i32)
    }

    fn operator(&mut self) -> operator::Operator<'_, Self> {
        let mut pacing = Pacing::UPGRADE_PATH;
        if self.goal.setup.has_wildcard_listener {
            pacing.recovery = Recovery::InStagesWithoutAddress;
        }
        operator::Operator::new(self, pacing)
    }

    fn wait_for(&mut self, facts: impl IntoIterator<Item = Fact>, purpose: Purpose) -> Progress {
        self.wait(&Condition::all(facts), TIMEOUT, purpose)
            .map(drop)
    }

    fn await_writable(&mut self) -> Progress {
        self.wait_for([Fact::Writable], Purpose::Quorum)
    }

    fn await_responses(&mut self) -> Progress {
        self.wait_for([Fact::RequestsCompleted], Purpose::CatchUp)
    }

    fn start_all(&mut self) -> Progress {
        let release = self.goal.release;
        self.start_shuffled(|_| release);
        self.await_recovery(&self.goal.nodes())
    }

    /// Starts all nodes in a random order. `release_of` gets a node's position in that order.
    fn start_shuffled(&mut self, release_of: impl Fn(usize) -> Release) {
        let mut nodes = self.goal.nodes();
        self.rng.shuffle(&mut nodes);
        for (position, id) in nodes.iter().enumerate() {
            self.start_process(*id, release_of(position));
            if self.rng.chance(1, 2) {
                self.cluster.run_for(self.rng.millis(0..1_500));
            }
        }
    }

    fn roll(&mut self, release: Release, order: RollOrder, limit: usize) -> Progress {
        let mut nodes = self.goal.nodes();
        let must_switch = |id: &NodeId| self.cluster.director.release_of(*id) != Some(release);
        if nodes.iter().any(must_switch) {
            nodes.retain(must_switch);
        }
        // Otherwise the same nodes would always be the first on the new release.
        if self.goal.setup.has_maintenance {
            self.rng.shuffle(&mut nodes);
        }
        if order == RollOrder::Random {
            self.rng.shuffle(&mut nodes);
        }
        order.sort(&mut nodes, &self.cluster.run);
        nodes.truncate(limit);
        self.roll_in_order(nodes, release)
    }

    /// Rolls in the order of a scenario's `roll`: as written, and within a role the followers, the leader and the brokers.
    fn roll_nodes(&mut self, release: Release, list: &NodeList) -> Progress {
        let run = &self.cluster.run;
        let (members, mut nodes) = (self.goal.nodes(), Vec::new());
        for selector in list.selectors() {
            let mut ids = run.select(selector);
            ids.retain(|id| members.contains(id) && !nodes.contains(id));
            RollOrder::LeaderLast.sort(&mut ids, run);
            nodes.extend(ids);
        }
        if list.is_leader_last {
            RollOrder::LeaderLast.sort(&mut nodes, run);
        }
        self.roll_in_order(nodes, release)
    }

    fn await_recovery(&mut self, nodes: &[NodeId]) -> Progress {
        self.operator().await_recovery(nodes, None).map(drop)
    }

    fn stop(&mut self, id: NodeId) -> Progress {
        self.operator().stop(&Nodes::single(id), None).map(drop)
    }

    fn start(&mut self, id: NodeId) -> Progress {
        let release = Some(self.goal.release);
        self.operator().start(Nodes::single(id), release)?;
        self.await_recovery(&[id])
    }

    fn start_and_add_voter(&mut self, id: NodeId) -> Progress {
        self.start(id)?;
        self.change_voters(VoterChange::Add(id))
    }

    /// Brings a controller with an empty disk back. A dynamic quorum knows a voter by its directory, so it must be added again.
    fn replace(&mut self, id: NodeId) -> Progress {
        if !(self.goal.has_bootstrap_servers && self.goal.voters.contains(&id)) {
            return self.start(id);
        }
        if self.rng.chance(1, 2) {
            self.change_voters(VoterChange::Remove(id))?;
            return self.start_and_add_voter(id);
        }
        self.start(id)?;
        self.change_voters(VoterChange::Remove(id))?;
        self.change_voters(VoterChange::Add(id))
    }

    fn retire(&mut self, id: NodeId) -> Progress {
        self.remove_voter(id)?;
        self.stop(id)?;
        if self.goal.has(Capability::ControllerUnregistration) {
            let request = ClientAction::UnregisterController(selector(id));
            self.operator().request(&request)?;
        }
        Ok(())
    }

    fn change_voters(&mut self, change: VoterChange) -> Progress {
        self.send_client_request();
        self.operator().change_voters(change).map(drop)
    }

    fn update(&mut self, update: FeatureLevel, change: UpgradeType, expected: &str) -> Progress {
        let level = update.level_name();
        let is_early = change == UpgradeType::Upgrade && expected != "NONE";
        if is_early && self.holds_back(update) {
            return Ok(());
        }
        let execution = if is_early && self.takes(Precaution::DryRunFirst) {
            Execution::ValidateOnly
        } else {
            Execution::Apply
        };
        let request = update_feature(update.feature, &level, change, execution);
        let mut pending_levels: Vec<_> = self.goal.level_facts().collect();
        pending_levels.retain(|level| !self.cluster.run.holds(&level.clone().into()));
        self.send_client_request();
        self.await_healthy_partitions()?;
        self.operator()
            .update_feature(&request, expected, pending_levels)?;
        self.send_client_request();
        Ok(())
    }

    fn commit_probe(&mut self) -> Progress {
        self.await_writable()?;
        self.commit(&requests::probe_write(&self.cluster.run))
    }

    fn commit(&mut self, request: &ClientAction) -> Progress {
        self.operator().request(request)?;
        self.wait_for([Fact::Response("NONE".to_owned())], Purpose::Quorum)
    }

    /// Sends a random request without awaiting the response, so that it overlaps with the next action.
    fn send_client_request(&mut self) {
        if self.goal.setup.has_clients
            && self.aftermath.is_none()
            && let Some(request) = requests::random_request(&self.cluster.run, &mut self.rng)
        {
            self.cluster.perform(request);
            self.cluster.run_for(self.rng.millis(0..50));
        }
    }
}

impl Host for Operator<'_> {
    type Error = PathEnded;

    fn run(&self) -> &Run {
        &self.cluster.run
    }

    fn run_mut(&mut self) -> &mut Run {
        &mut self.cluster.run
    }

    fn perform(&mut self, action: Action) -> Progress {
        match action {
            Action::Process(ProcessAction::Stop(nodes, _)) => {
                self.cluster.stop(&self.cluster.run.select_all(&nodes));
            }
            Action::Process(ProcessAction::Start(nodes, Some(release))) => {
                for id in self.cluster.run.select_all(&nodes) {
                    self.start_process(id, release);
                }
            }
            other => self.cluster.perform(other),
        }
        Ok(())
    }

    fn wait(
        &mut self,
        condition: &Condition,
        timeout: Time,
        purpose: Purpose,
    ) -> Result<bool, PathEnded> {
        if self.isolates_leaders {
            if self.cluster.try_wait(condition.clone(), MAX_ISOLATION_TIME) {
                return Ok(true);
            }
            self.end_leader_isolation();
        }
        if self.aftermath.is_some() {
            let timeout = timeout.min(PATIENCE);
            return Ok(self.cluster.try_wait(condition.clone(), timeout));
        }
        let invariant = match purpose {
            Purpose::Optional => return Ok(self.cluster.try_wait(condition.clone(), timeout)),
            Purpose::Quorum | Purpose::Settling => "LIVE-1",
            Purpose::Brokers => "LIVE-2",
            Purpose::CatchUp | Purpose::Shutdown | Purpose::Response => "LIVE-3",
        };
        let holds = (self.cluster).wait_unless_exited(condition.clone(), timeout, invariant);
        holds.then_some(true).ok_or(PathEnded)
    }

    fn sleep(&mut self, length: Time) -> Progress {
        self.cluster.run_for(length);
        Ok(())
    }

    fn reach(&mut self, moment: Moment<'_>) -> Progress {
        match moment {
            Moment::BeforeRestart(_) => self.send_client_request(),
            Moment::BeforeStop(nodes) => {
                // A suspended process cannot handle the shutdown signal, so wait until it resumes.
                let is_paused = |run: &Run| {
                    let mut machines = run.world().machines();
                    machines.any(|machine| machine.is_paused() && nodes.contains(&machine.id()))
                };
                if is_paused(&self.cluster.run) {
                    self.cluster.run_until(TIMEOUT, |run| !is_paused(run));
                }
                for id in nodes {
                    self.cluster.director.disable_restart(*id);
                }
            }
            Moment::WhileDown(_) => {
                // Check that a quorum of three or more is writable while this node is down. Sometimes skip that, to cover quick restarts.
                if self.goal.voters.len() >= 3 && self.rng.chance(2, 3) {
                    self.wait(&Fact::Writable.into(), TIMEOUT, Purpose::Quorum)?;
                    self.send_client_request();
                }
                let downtime = self.rng.millis(50..400);
                self.cluster.run_for(downtime);
            }
            Moment::BeforeReformat(id) => {
                self.commit_probe()?;
                let mut others = self.goal.nodes();
                others.retain(|other| *other != id);
                self.operator().await_catch_up(&others)?;
            }
        }
        Ok(())
    }
}
