//! [`PausedRun`]: a scenario between two of its lines, from which a search runs the other lines many times.

use determinism::Time;
use records::NodeId;
use scenario::{Action, Command, Condition, Problem, Scenario, Statement};
use world::TraceOptions;

use super::continued::Continuation;
use super::executor::{Executor, LoadFiles, Options};
use super::finish::StatementOutput;
use super::outcome::ScenarioOutcome;
use super::scenario_agent::{ScenarioAgent, Trigger};
use super::supervisor::{InstantActivity, Recording, Restart, Supervisor};
use crate::judge::Policy;
use crate::run::Run;

/// A run between two statements. A clone continues exactly like the original.
#[derive(Clone, Debug)]
pub struct PausedRun {
    run: Run,
    agent: ScenarioAgent,
    in_preamble: bool,
}

impl PausedRun {
    /// Runs the first `statement_count` statements of a scenario.
    ///
    /// # Errors
    ///
    /// If the scenario is invalid, or a command cannot be executed.
    pub fn after(
        scenario: &Scenario,
        (options, policy): (&Options, &Policy),
        load: &mut LoadFiles<'_>,
        statement_count: usize,
    ) -> Result<Self, Problem> {
        let mut executor = Executor::checked(scenario, (options, policy), load)?;
        for statement in scenario.statements().take(statement_count) {
            executor.execute(statement)?;
            executor.agent.take_printed();
        }
        Ok(Self::of(executor))
    }

    fn of(executor: Executor<'_, '_>) -> Self {
        PausedRun {
            run: executor.run,
            agent: executor.agent,
            in_preamble: executor.in_preamble,
        }
    }

    pub fn run(&self) -> &Run {
        &self.run
    }

    /// Replaces the policy by which the run is judged.
    pub fn set_policy(&mut self, policy: Policy) {
        self.agent.policy = policy;
    }

    /// Continues with the commands that `commands` executes, and pauses again.
    pub fn resume<R>(
        self,
        load: &mut LoadFiles<'_>,
        commands: impl FnOnce(&mut Continuation<'_, '_, '_>) -> R,
    ) -> (Self, R) {
        let mut executor = Executor {
            run: self.run,
            agent: self.agent,
            load,
            in_preamble: self.in_preamble,
            fails_at_once: false,
        };
        let result = commands(&mut Continuation::new(&mut executor));
        executor.agent.take_printed();
        (Self::of(executor), result)
    }

    /// Ends the run as `kraftsim run` does, but compares no transcript. Commands without a source position need not have an effect.
    pub fn finish(mut self, scenario: &Scenario, options: &Options) -> ScenarioOutcome {
        self.agent.requirements.allow_unspanned();
        let output = StatementOutput::default();
        self.agent.finish(self.run, scenario, options, output)
    }
}

impl Continuation<'_, '_, '_> {
    /// Executes a statement, and returns whether Kafka has refused it although it should succeed. With `allows_refusal`, that does not
    /// fail the run.
    pub fn execute_statement(
        &mut self,
        statement: &Statement,
        allows_refusal: bool,
    ) -> Result<bool, Problem> {
        let old_count = self.executor.agent.requirements.unmet.len();
        self.executor.execute(statement)?;
        let unmet = &mut self.executor.agent.requirements.unmet;
        let refusal = (old_count..unmet.len()).find(|index| {
            let command = &unmet[*index];
            command.is_definite_refusal() && command.problem.span == statement.command.span
        });
        if allows_refusal && let Some(index) = refusal {
            unmet.remove(index);
        }
        Ok(refusal.is_some())
    }

    /// Waits for a condition, and returns whether it holds. A timeout is no failure.
    pub fn try_wait(&mut self, condition: &Condition, within: Time) -> Result<bool, Problem> {
        self.executor.advance(within, Some(condition))
    }

    /// Fails the run for a command that cannot be executed.
    pub fn fail(&mut self, problem: &Problem) {
        let Executor { run, agent, .. } = &mut *self.executor;
        agent.fail(run, &problem.span, &problem.message);
    }

    fn supervisor(&mut self) -> &mut Supervisor {
        self.executor.agent.supervisor.get_or_insert_default()
    }

    /// Performs a fault at a time, or else now. If it kills a process, that starts again after `downtime`.
    pub fn inject(
        &mut self,
        at: Option<Time>,
        fault: &Action,
        downtime: Time,
    ) -> Result<(), Problem> {
        let Executor { run, agent, .. } = &mut *self.executor;
        let supervisor = agent.supervisor.get_or_insert_default();
        supervisor.expect_kill(run, fault, at.unwrap_or(run.now()), downtime);
        let command = Command::Action(fault.clone());
        match at {
            Some(at) => agent.defer(Trigger::At(at), &command, &(0..0)),
            None => self.executor.execute(&Statement::new(command))?,
        }
        Ok(())
    }

    /// The nodes that [`Self::inject`] has killed, and that wait for their restart.
    pub fn killed_nodes(&self) -> Vec<NodeId> {
        let supervisor = self.executor.agent.supervisor.iter();
        let pending = supervisor.flat_map(|supervisor| &supervisor.pending);
        pending.map(|restart| restart.node).collect()
    }

    /// The commands that repeat the restarts after [`Self::inject`].
    pub fn restarts(&mut self) -> Vec<Command> {
        let Supervisor { done, pending, .. } = self.supervisor();
        let timed = |restart: &Restart| restart.command().at(restart.at);
        done.iter().chain(&*pending).map(timed).collect()
    }

    /// The number of points in time at which something has happened, since the run was first resumed.
    pub fn instant_count(&mut self) -> u64 {
        self.supervisor().instants.0
    }

    /// Records the activity of the nodes from now on, and their messages in the journal.
    pub fn record_activity(&mut self) {
        self.executor.run.record_trace(TraceOptions {
            messages: true,
            ..TraceOptions::default()
        });
        self.supervisor().recording = Some(Recording::new(self.run()));
    }

    /// Separates the activity from now on from the earlier activity of this instant, if it is recorded.
    pub fn mark_activity(&mut self, mark: usize) {
        let Executor { run, agent, .. } = &mut *self.executor;
        if let Some(recording) = &mut agent.supervisor.get_or_insert_default().recording {
            recording.begin(run, Some(mark));
        }
    }

    /// Ends [`Self::record_activity`], and returns the activity.
    pub fn take_activity(&mut self) -> Vec<InstantActivity> {
        let recording = self.supervisor().recording.take();
        recording.map_or_default(|recording| recording.instants)
    }
}
