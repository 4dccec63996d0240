//! Executes upgrade steps. Each wait is recorded with the invariant that its timeout violates, so the scenario reproduces any failure.

use std::convert::Infallible;

use config::ProcessRole;
use determinism::{Rng, Time};
use engine::run::{RollingRestart, Run};
use quorum_controller::request::Execution;
use records::NodeId;
use records::feature::Capability;
use releases::Release;
use scenario::action::{
    ClientAction, Declaration, DiskAction, FormatVoters, Nodes, ReformatPolicy, UpgradeType,
};
use scenario::condition::{Count, Fact, PartitionState};
use scenario::{Condition, Spanned};

use crate::expected::ExpectedState;
use crate::path::History;
use crate::step::{FeatureLevel, RollOrder, Step};
use crate::{preamble, workload};
use ::workload::{Cluster, add_voter, remove_voter, selector, update_feature};

/// The time limit of each wait: the time allowed for recovery, plus the duration of the longest fault.
const TIMEOUT: Time = Time::from_secs(70);
const QUORUM_LIVENESS: &str = "LIVE-1";
const BROKER_LIVENESS: &str = "LIVE-2";
const CATCH_UP_LIVENESS: &str = "LIVE-3";
/// The backoff in milliseconds before each retry of a request. A leader rejects kraft.version 1 for some seconds after its election.
const BACKOFFS_MS: [u64; 7] = [250, 500, 1_000, 2_000, 4_000, 8_000, 16_000];

/// Executes the steps of a path. Methods return `None` if a violation or a process exit ends the path.
#[derive(Clone, Debug)]
pub(crate) struct Operator<'a> {
    pub(crate) cluster: Cluster,
    /// The state that the current step must reach.
    pub(crate) goal: &'a ExpectedState,
    pub(crate) rng: Rng,
}

fn response_is(code: &str) -> Fact {
    Fact::Response(code.to_owned())
}

impl Operator<'_> {
    /// Runs the fault-free preparation of a step. A disk is erased only after the other nodes hold every committed record.
    pub(crate) fn prepare(&mut self, step: Step) -> Option<()> {
        match step {
            Step::AddController => self.format(self.newest_controller(), None),
            Step::ReplaceController(id) => {
                self.stop(&[id])?;
                self.commit_probe()?;
                let mut others = self.goal.nodes();
                others.retain(|other| *other != id);
                self.await_catch_up(&others)?;
                self.format(id, Some(ReformatPolicy::Again));
            }
            Step::Upgrade(_) | Step::Downgrade(_) | Step::RefusedUpdate(_) => {
                for registration in workload::broker_reregistrations(&self.cluster.run) {
                    self.cluster.perform(registration);
                }
                self.wait([Fact::REQUESTS_COMPLETED], CATCH_UP_LIVENESS)?;
            }
            _ => {}
        }
        Some(())
    }

    pub(crate) fn execute(&mut self, step: Step) -> Option<()> {
        let release = self.goal.release;
        match step {
            Step::Start => self.start_all(),
            Step::Roll(release, order) => self.roll(release, order, usize::MAX),
            Step::PartialRoll(release, order, nodes) => self.roll(release, order, nodes),
            Step::Restart(_) => {
                self.send_client_request();
                // Stop the brokers first, because their controlled shutdown needs the quorum.
                let (controllers, brokers): (Vec<_>, Vec<_>) = self
                    .goal
                    .nodes()
                    .into_iter()
                    .partition(|id| self.goal.voters.contains(id));
                self.stop(&brokers)?;
                self.stop(&controllers)?;
                self.start_all()
            }
            Step::Upgrade(update) => self.update(update, UpgradeType::Upgrade, "NONE"),
            Step::Downgrade(update) => self.update(update, UpgradeType::Downgrade, "NONE"),
            Step::RefusedUpdate(update) => {
                let is_lower = update.level < self.goal.level(update.feature);
                let change = if is_lower {
                    UpgradeType::Downgrade
                } else {
                    UpgradeType::Upgrade
                };
                self.update(update, change, "INVALID_UPDATE_VERSION")
            }
            Step::UseBootstrapServers => {
                let controllers = self
                    .cluster
                    .ids()
                    .into_iter()
                    .filter(|id| self.cluster.run.has_role(*id, ProcessRole::Controller));
                let servers = preamble::bootstrap_servers(controllers);
                self.cluster.declare(servers);
                let key = Spanned::unspanned("controller.quorum.voters".to_owned());
                self.cluster.declare(Declaration::Unset { node: None, key });
                self.roll(release, RollOrder::LeaderLast, usize::MAX)
            }
            Step::AddController => self.start_and_add_voter(self.newest_controller()),
            Step::RetireController(id) => self.retire(id),
            Step::ReplaceController(id) if self.goal.has_bootstrap_servers => {
                self.change_voters(&remove_voter(id), Fact::NonVoter(Spanned::unspanned(id)))?;
                self.start_and_add_voter(id)
            }
            Step::ReplaceController(id) => {
                self.cluster.start(id, release);
                self.await_recovery(&[id])
            }
        }
    }

    /// Checks that a step has succeeded: a write commits, and every node has the expected state and the metadata of the reference model.
    pub(crate) fn verify(&mut self) -> Option<()> {
        self.commit_probe()?;
        self.await_recovery(&self.goal.nodes())?;
        if !self.goal.setup.broker_ids().is_empty() {
            let in_sync = Fact::Partitions(PartitionState::UnderReplicated, Count::Exactly(0));
            self.wait([in_sync], BROKER_LIVENESS)?;
        }
        self.wait(self.feature_level_facts(), QUORUM_LIVENESS)?;
        let voters = &self.goal.voters;
        let membership = (1..=self.newest_controller().0).map(NodeId).map(|id| {
            if voters.contains(&id) {
                Fact::Voter(Spanned::unspanned(id))
            } else {
                Fact::NonVoter(Spanned::unspanned(id))
            }
        });
        self.wait(membership, QUORUM_LIVENESS)?;
        let voter = self.rng.pick(&Vec::from_iter(voters)).map(|id| **id);
        let node = selector(voter.expect("a quorum has a voter"));
        self.cluster.perform(ClientAction::DescribeFeatures(node));
        self.wait([Fact::REQUESTS_COMPLETED], CATCH_UP_LIVENESS)?;
        self.cluster.audit();
        Some(())
    }

    /// Creates the metadata, snapshots and retention that the cluster has before the upgrade.
    pub(crate) fn build_history(&mut self, has_jars: bool) -> Option<()> {
        let (history, nodes) = (self.goal.setup.history, self.goal.nodes());
        if history == History::None {
            return Some(());
        }
        self.verify()?;
        for request in workload::initial_requests(self.goal, has_jars) {
            self.commit(&request)?;
        }
        for _ in 0..if self.goal.setup.has_clients { 8 } else { 0 } {
            self.send_client_request();
            self.wait([Fact::REQUESTS_COMPLETED], CATCH_UP_LIVENESS)?;
        }
        let has_history = |run: &Run, id: NodeId| {
            let process = run.world().machine(id).and_then(world::Machine::process);
            process.is_none_or(|node| match history {
                History::Snapshots => node
                    .latest_snapshot()
                    .is_some_and(|snapshot| snapshot.offset > 0),
                History::DeletedLogStart => node.log_start_offset() > 0,
                _ => true,
            })
        };
        self.cluster.run_until(TIMEOUT + TIMEOUT, |run| {
            nodes.iter().all(|id| has_history(run, *id))
        });
        Some(())
    }

    fn newest_controller(&self) -> NodeId {
        NodeId(self.goal.highest_controller_id as i32)
    }

    fn feature_level_facts(&self) -> Vec<Fact> {
        self.goal
            .levels
            .iter()
            .map(|(feature, level)| Fact::Feature((*feature).to_owned(), *level, None))
            .collect()
    }

    fn wait(&mut self, facts: impl IntoIterator<Item = Fact>, invariant: &str) -> Option<()> {
        self.cluster
            .wait_unless_exited(Condition::all(facts), TIMEOUT, invariant)
            .then_some(())
    }

    fn format(&mut self, id: NodeId, reformat_policy: Option<ReformatPolicy>) {
        let voters = Some(FormatVoters::NoInitialControllers);
        let mut format = preamble::format(self.goal, vec![id], voters);
        format.formatted = reformat_policy;
        self.cluster.perform(DiskAction::Format(format));
    }

    fn stop(&mut self, nodes: &[NodeId]) -> Option<()> {
        // A suspended process cannot handle the shutdown signal, so wait until it resumes.
        let is_paused = |run: &Run| {
            run.world()
                .machines()
                .any(|machine| machine.is_paused() && nodes.contains(&machine.id()))
        };
        if is_paused(&self.cluster.run) {
            self.cluster.run_until(TIMEOUT, |run| !is_paused(run));
        }
        self.cluster.stop(nodes);
        if nodes.iter().any(|id| self.cluster.run.is_up(*id)) {
            self.wait(
                [Fact::Down(Nodes::from_ids(nodes.to_vec()))],
                CATCH_UP_LIVENESS,
            )?;
        }
        Some(())
    }

    fn start_all(&mut self) -> Option<()> {
        let mut nodes = self.goal.nodes();
        self.rng.shuffle(&mut nodes);
        for id in &nodes {
            self.cluster.start(*id, self.goal.release);
            if self.rng.chance(1, 2) {
                self.cluster
                    .run_for(Time::from_millis(self.rng.below(1_500)));
            }
        }
        self.await_recovery(&self.goal.nodes())
    }

    fn roll(&mut self, release: Release, order: RollOrder, limit: usize) -> Option<()> {
        let mut nodes = self.goal.nodes();
        let must_switch = |id: &NodeId| self.cluster.director.release_of(*id) != Some(release);
        if nodes.iter().any(must_switch) {
            nodes.retain(must_switch);
        }
        let leader = self.cluster.run.leader();
        let is_controller = |id: &NodeId| self.goal.voters.contains(id);
        match order {
            RollOrder::LeaderLast => {
                nodes.sort_by_key(|id| (!is_controller(id), Some(*id) == leader));
            }
            RollOrder::LeaderFirst => nodes.sort_by_key(|id| Some(*id) != leader),
            RollOrder::BrokersFirst => {
                nodes.sort_by_key(|id| (is_controller(id), Some(*id) == leader));
            }
            RollOrder::Random => self.rng.shuffle(&mut nodes),
        }
        nodes.truncate(limit);
        let Ok(stopped_at) = RollingRestart::in_order(nodes).run::<_, Infallible>(
            self,
            |operator, id| Ok(operator.restart(id, release).is_some()),
            |operator, id| Ok(operator.await_recovery(&[id]).is_some()),
        );
        stopped_at.is_none().then_some(())
    }

    fn restart(&mut self, id: NodeId, release: Release) -> Option<()> {
        if let Some(in_sync) = RollingRestart::pending_isr_condition(&self.cluster.run, id) {
            self.cluster
                .wait_unless_exited(in_sync, TIMEOUT, BROKER_LIVENESS)
                .then_some(())?;
        }
        self.send_client_request();
        self.stop(&[id])?;
        // Check that a quorum of three or more is writable while this node is down. Sometimes skip that, to cover quick restarts.
        if self.goal.voters.len() >= 3 && self.rng.chance(2, 3) {
            self.wait([Fact::Writable], QUORUM_LIVENESS)?;
            self.send_client_request();
        }
        self.cluster
            .run_for(Time::from_millis(self.rng.range(50, 400)));
        self.cluster.start(id, release);
        Some(())
    }

    fn await_recovery(&mut self, nodes: &[NodeId]) -> Option<()> {
        self.wait([Fact::Writable], QUORUM_LIVENESS)?;
        self.await_catch_up(nodes)?;
        let brokers: Vec<Fact> = nodes
            .iter()
            .flat_map(|id| RollingRestart::broker_recovery_facts(&self.cluster.run, *id))
            .collect();
        if brokers.is_empty() {
            Some(())
        } else {
            self.wait(brokers, BROKER_LIVENESS)
        }
    }

    fn await_catch_up(&mut self, nodes: &[NodeId]) -> Option<()> {
        let offset = Count::AtLeast(self.cluster.run.high_watermark());
        let committed = nodes
            .iter()
            .map(|id| Fact::Committed(offset, Some(selector(*id))));
        // A wildcard listener always registers a wrong address (KAFKA-20380), so only wait until the cluster is idle.
        let ready_fact = if self.goal.setup.has_wildcard_listener {
            Fact::QUIESCENT
        } else {
            Fact::CaughtUp(Nodes::from_ids(nodes.to_vec()))
        };
        self.wait(committed.chain([ready_fact]), CATCH_UP_LIVENESS)
    }

    fn start_and_add_voter(&mut self, id: NodeId) -> Option<()> {
        self.cluster.start(id, self.goal.release);
        self.await_recovery(&[id])?;
        self.change_voters(&add_voter(id), Fact::Voter(Spanned::unspanned(id)))
    }

    fn retire(&mut self, id: NodeId) -> Option<()> {
        self.change_voters(&remove_voter(id), Fact::NonVoter(Spanned::unspanned(id)))?;
        self.stop(&[id])?;
        if self.goal.has(Capability::ControllerUnregistration) {
            self.send_with_retries(
                &ClientAction::UnregisterController(selector(id)),
                &response_is("NONE").into(),
            )?;
        }
        Some(())
    }

    fn change_voters(&mut self, request: &ClientAction, membership: Fact) -> Option<()> {
        self.send_client_request();
        self.send_with_retries(request, &membership.clone().into())?;
        self.wait([membership], QUORUM_LIVENESS)
    }

    fn update(&mut self, update: FeatureLevel, change: UpgradeType, expected: &str) -> Option<()> {
        let level = update.level_name();
        let request = update_feature(update.feature, &level, change, Execution::Apply);
        let mut pending_levels = self.feature_level_facts();
        pending_levels.retain(|level| !self.cluster.run.holds(&level.clone().into()));
        self.send_client_request();
        self.send_with_retries(&request, &response_is(expected).into())?;
        self.wait(
            [response_is(expected)].into_iter().chain(pending_levels),
            QUORUM_LIVENESS,
        )?;
        self.send_client_request();
        Some(())
    }

    fn commit_probe(&mut self) -> Option<()> {
        self.wait([Fact::Writable], QUORUM_LIVENESS)?;
        self.commit(&workload::probe_write(&self.cluster.run))
    }

    fn commit(&mut self, request: &ClientAction) -> Option<()> {
        self.send_with_retries(request, &response_is("NONE").into())?;
        self.wait([response_is("NONE")], QUORUM_LIVENESS)
    }

    /// Sends a request until it succeeds or `done` holds, at most once per backoff. The caller checks the result.
    fn send_with_retries(&mut self, request: &ClientAction, done: &Condition) -> Option<()> {
        for backoff in BACKOFFS_MS {
            if !self.cluster.run.holds(&Fact::Writable.into()) {
                self.wait([Fact::Writable], QUORUM_LIVENESS)?;
            }
            self.cluster.perform(request.clone());
            self.wait([Fact::REQUESTS_COMPLETED], CATCH_UP_LIVENESS)?;
            if self.cluster.run.holds(done) || self.cluster.run.holds(&response_is("NONE").into()) {
                break;
            }
            self.cluster.run_for(Time::from_millis(backoff));
        }
        Some(())
    }

    /// Sends a random request without awaiting the response, so that it overlaps with the next action.
    fn send_client_request(&mut self) {
        if self.goal.setup.has_clients
            && let Some(request) = workload::random_request(&self.cluster.run, &mut self.rng)
        {
            self.cluster.perform(request);
            self.cluster.run_for(Time::from_millis(self.rng.below(50)));
        }
    }
}
