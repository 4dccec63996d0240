//! Takes an unsupported step, and finds out in which state it has left the cluster.

use determinism::Time;
use engine::operator::Purpose;
use engine::run::Run;
use invariants::{ExitJustification, ProcessExit};
use quorum_controller::request::Execution;
use records::NodeId;
use records::feature::KRAFT_VERSION;
use scenario::action::{ClientAction, DiskAction, Format, Nodes, ReformatPolicy};
use scenario::condition::Fact;
use scenario::verbs::assertion::Assertion;
use search::workload::{crash, remove_voter, upgrade_request};

use super::{Operator, PathEnded, Progress};
use crate::expected::ExpectedState;
use crate::preamble;
use crate::step::{Step, UnsupportedStep};
use crate::unsupported_step::{Aftermath, ClusterState, UnsupportedOperation};

/// Long enough for every node to replay what it has fetched, and to exit over it.
const SETTLING_TIME: Time = Time::from_secs(3);
/// Long enough for a few elections.
const ELECTION_TIME: Time = Time::from_secs(8);

fn violation_count(run: &Run) -> usize {
    run.observer().invariants().results().violations().len()
}

impl Operator<'_> {
    pub(super) fn take_unsupported(&mut self, step: UnsupportedStep) -> Progress {
        self.aftermath = Some(Aftermath::default());
        match step {
            UnsupportedStep::FirstStart => self.start_all(),
            UnsupportedStep::Roll(release, order) => self.roll(release, order, usize::MAX),
            UnsupportedStep::Restart(release) => self.execute(Step::Restart(release)),
            UnsupportedStep::UpgradeKRaftVersion => {
                self.reregister_brokers()?;
                self.try_request(upgrade_request(KRAFT_VERSION, "1", Execution::Apply))
            }
            UnsupportedStep::RemoveLastVoter => {
                self.try_request(remove_voter(self.cluster.run.leader().ok_or(PathEnded)?))
            }
            UnsupportedStep::ReformatMajority => self.reformat_majority(),
            UnsupportedStep::ReformatLeader => {
                let leader = self.cluster.run.leader().ok_or(PathEnded)?;
                self.cluster.director.disable_restart(leader);
                self.cluster.perform(crash(leader));
                self.erase(&[leader]);
                self.start_until_violation(&[leader])
            }
        }
    }

    fn try_request(&mut self, request: ClientAction) -> Progress {
        self.send_alone(request)?;
        self.aftermath.get_or_insert_default().was_refused =
            !self.cluster.run.last_request_succeeded();
        Ok(())
    }

    /// In half of the runs, the other voters are down too, and return later.
    fn reformat_majority(&mut self) -> Progress {
        let mut voters: Vec<_> = self.goal.voters.iter().copied().collect();
        self.rng.shuffle(&mut voters);
        let majority = voters.len() / 2 + 1;
        if self.rng.chance(1, 2) {
            voters.truncate(majority);
        }
        let stopped = Nodes::from_ids(voters.clone());
        self.operator().stop(&stopped, None)?;
        let (erased, others) = voters.split_at(majority);
        self.erase(erased);
        self.start_until_violation(erased)?;
        self.start_until_violation(others)
    }

    fn erase(&mut self, ids: &[NodeId]) {
        for id in ids {
            self.cluster.perform(DiskAction::Format(Format {
                formatted: Some(ReformatPolicy::Again),
                ..preamble::later_format(self.goal, *id)
            }));
        }
    }

    /// The path ends at the first violation: once committed records are gone, almost every other check fails too.
    fn start_until_violation(&mut self, ids: &[NodeId]) -> Progress {
        let before = violation_count(&self.cluster.run);
        for id in ids {
            self.cluster.start(*id, self.goal.release);
        }
        let is_violated = |run: &Run| violation_count(run) > before;
        (ids.is_empty() || !self.cluster.run_until(ELECTION_TIME, is_violated)).ok_or(PathEnded)
    }

    /// Ends a step from the unsupported one on. `before` is the state that a refusal must keep. `released` is the aftermath of the run
    /// without injected bugs, because the step excuses only the harm that it does by itself.
    pub(crate) fn assess(
        &mut self,
        operation: UnsupportedOperation,
        before: &ExpectedState,
        released: Option<&Aftermath>,
    ) -> Progress {
        let was_refused = self.aftermath.get_or_insert_default().was_refused;
        let (wanted, healthy) = if was_refused {
            (before, ClusterState::Refused)
        } else {
            (self.goal, ClusterState::AsRequested)
        };
        let mut state = self.classify(wanted).unwrap_or(healthy);
        self.excuse_exits(|exit| {
            let reason = exit.violation.breach.exit_reason();
            let has_exit = |run: &Aftermath| run.exits.iter().any(|exit| Some(*exit) == reason);
            operation.allows_exit(exit) && released.is_none_or(has_exit)
        })?;
        if !(operation.allows(state) && released.is_none_or(|run| run.covers(state))) {
            // Without the aftermath, a wait that runs out is a violation, so the scenario of the path fails too.
            let aftermath = self.aftermath.take();
            let recovery = self.await_recovery(&wanted.nodes());
            let recovery = recovery.and_then(|()| self.wait_for(wanted.facts(), Purpose::Quorum));
            self.aftermath = aftermath;
            recovery?;
            state = healthy;
        }
        let aftermath = self.aftermath.get_or_insert_default();
        aftermath.state = aftermath.state.max(Some(state));
        Ok(())
    }

    /// `None` if the cluster is healthy, and in the `wanted` state.
    fn classify(&mut self, wanted: &ExpectedState) -> Option<ClusterState> {
        let nodes = wanted.nodes();
        let running = |run: &Run| nodes.iter().filter(|id| run.is_up(**id)).count();
        self.cluster.try_wait(Fact::Writable, ELECTION_TIME);
        self.cluster.run_for(SETTLING_TIME);
        let is_writable = self.cluster.try_wait(Fact::Writable, SETTLING_TIME);
        let is_as_wanted = is_writable
            && running(&self.cluster.run) == nodes.len()
            && matches!(self.operator().await_catch_up(&nodes), Ok(true))
            && (self.cluster).try_wait(scenario::Condition::all(wanted.facts()), SETTLING_TIME);
        match running(&self.cluster.run) {
            0 => Some(ClusterState::AllDown),
            _ if !is_writable => Some(ClusterState::NoLeader),
            count if count < nodes.len() => Some(ClusterState::NodesDown),
            _ => (!is_as_wanted).then_some(ClusterState::NotAsRequested),
        }
    }

    /// Records the exits that `is_excused`, also as expectations of the scenario. Any other exit ends the path.
    fn excuse_exits(&mut self, is_excused: impl Fn(&ProcessExit) -> bool) -> Progress {
        let aftermath = self.aftermath.get_or_insert_default();
        let exits = self.cluster.run.observer().invariants().process_exits();
        let new_exits = exits[aftermath.exits.len()..].to_vec();
        for exit in &new_exits {
            let (node, reason) = (exit.violation.node)
                .zip(exit.violation.breach.exit_reason())
                .ok_or(PathEnded)?;
            // A fault of this step or an earlier one has caused it, and the node was restarted.
            if exit.justification == Some(ExitJustification::DiskFault) {
                aftermath.exits.push(reason);
                continue;
            }
            if !is_excused(exit) {
                // A start that Kafka refuses by design is no failure by itself.
                if exit.is_refused_start && exit.justification.is_some() {
                    let is_running = Fact::Running(Nodes::single(node));
                    self.cluster.expect(is_running, "LIVE-3");
                }
                return Err(PathEnded);
            }
            aftermath.exits.push(reason);
            if !self.cluster.run.is_up(node) {
                let has_exited = Fact::Exited(Nodes::single(node), None).into();
                self.cluster.record(Assertion::Expect(has_exited, None));
            }
        }
        Ok(())
    }
}
