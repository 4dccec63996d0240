//! Lets `sweep` and `exhaust` add faults and waits between the lines of a scenario.

use determinism::Time;
use records::NodeId;
use scenario::{Action, Command, Condition, Problem, Span, Statement};
use world::TraceOptions;

use super::scenario_agent::Trigger;
use super::sim::Sim;
use super::supervisor::{InstantActivity, Recording, Restart, Supervisor};

impl Sim {
    /// Whether an assertion or a wait has failed so far.
    pub fn has_failed_line(&self) -> bool {
        let judgement = self.agent.judge(&self.run, &[]);
        judgement.failed_lines().next().is_some()
    }

    /// Whether a request has got no definite response so far.
    pub fn has_unacknowledged_request(&self) -> bool {
        self.run.world().pending_admin_requests() > 0
            || !self.agent.requirements.unacknowledged.is_empty()
    }

    /// Stops checking the `never` assertions at the selected source positions.
    pub fn stop_watching(&mut self, is_selected: impl Fn(&Span) -> bool) {
        self.agent.finish_never_where(&self.run, is_selected);
    }

    /// Allows the commands without a source position, which a search has added, to have no effect.
    pub fn excuse_added_commands(&mut self) {
        self.agent.requirements.allow_unspanned();
    }

    /// Executes a statement, and returns whether Kafka has refused it although it should succeed. With `allows_refusal`, that does not
    /// fail the run.
    pub fn attempt(
        &mut self,
        statement: &Statement,
        allows_refusal: bool,
    ) -> Result<bool, Problem> {
        let old_count = self.agent.requirements.unmet.len();
        self.execute(statement)?;
        let unmet = &mut self.agent.requirements.unmet;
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
        self.advance(within, Some(condition))
    }

    /// Fails the run for a command that cannot be executed.
    pub fn fail(&mut self, problem: &Problem) {
        let Sim { run, agent, .. } = self;
        agent.fail(run, &problem.span, &problem.message);
    }

    fn supervisor(&mut self) -> &mut Supervisor {
        self.agent.supervisor.get_or_insert_default()
    }

    /// Performs a fault at a time, or else now. If it kills a process, that starts again after `downtime`.
    pub fn inject(
        &mut self,
        at: Option<Time>,
        fault: &Action,
        downtime: Time,
    ) -> Result<(), Problem> {
        let Sim { run, agent, .. } = self;
        let supervisor = agent.supervisor.get_or_insert_default();
        supervisor.expect_kill(run, fault, at.unwrap_or(run.now()), downtime);
        let command = Command::Action(fault.clone());
        match at {
            Some(at) => agent.defer(Trigger::At(at), &command, &(0..0)),
            None => _ = self.execute(&Statement::new(command))?,
        }
        Ok(())
    }

    /// The nodes that [`Self::inject`] has killed, and that wait for their restart.
    pub fn killed_nodes(&self) -> Vec<NodeId> {
        let supervisor = self.agent.supervisor.iter();
        let pending = supervisor.flat_map(|supervisor| &supervisor.pending);
        pending.map(|restart| restart.node).collect()
    }

    /// The commands that repeat the restarts after [`Self::inject`].
    pub fn restarts(&mut self) -> Vec<Command> {
        let Supervisor { done, pending, .. } = self.supervisor();
        let timed = |restart: &Restart| restart.command().at(restart.at);
        done.iter().chain(&*pending).map(timed).collect()
    }

    /// The number of points in time at which something has happened, since a search has taken over.
    pub fn instant_count(&mut self) -> u64 {
        self.supervisor().instants.0
    }

    /// Records the activity of the nodes from now on, and their messages in the journal.
    pub fn record_activity(&mut self) {
        self.run.record_trace(TraceOptions {
            messages: true,
            ..TraceOptions::default()
        });
        self.supervisor().recording = Some(Recording::new(&self.run));
    }

    /// Separates the activity from now on from the earlier activity of this instant, if it is recorded.
    pub fn mark_activity(&mut self, mark: usize) {
        let Sim { run, agent, .. } = self;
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
