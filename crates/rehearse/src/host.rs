//! Connects a [`PlanRunner`] to the engine's operator.

use std::convert::Infallible;

use determinism::Time;
use engine::operator::{Host, Moment, Operator, Pacing, Purpose};
use engine::run::Run;
use records::NodeId;
use scenario::action::ProcessAction;
use scenario::{Action, Condition};
use world::Machine;

use crate::plan::NodeChanges;
use crate::plan_runner::PlanRunner;

/// One operation of a plan, as the host of an operator.
pub(super) struct StepHost<'r, 'a> {
    runner: &'r mut PlanRunner<'a>,
    /// What a roll changes on each node while it is down.
    changes: &'r NodeChanges,
}

impl<'a> PlanRunner<'a> {
    pub(super) fn pacing(&self) -> Pacing {
        let mut pacing = Pacing::REHEARSAL;
        pacing.timeout = self.plan.wait_limit();
        pacing
    }

    /// The pacing of the requests that the plan may repeat.
    pub(super) fn retrying(&self) -> Pacing {
        self.pacing().with_attempts(self.plan.attempts)
    }

    pub(super) fn operate<T>(
        &mut self,
        pacing: Pacing,
        operation: impl FnOnce(&mut Operator<'_, StepHost<'_, 'a>>) -> Result<T, Infallible>,
    ) -> T {
        self.operate_with(&NodeChanges::default(), pacing, operation)
    }

    pub(super) fn operate_with<T>(
        &mut self,
        changes: &NodeChanges,
        pacing: Pacing,
        operation: impl FnOnce(&mut Operator<'_, StepHost<'_, 'a>>) -> Result<T, Infallible>,
    ) -> T {
        let mut host = StepHost {
            runner: self,
            changes,
        };
        let Ok(result) = operation(&mut Operator::new(&mut host, pacing));
        result
    }
}

impl Host for StepHost<'_, '_> {
    /// A rehearsal goes on after any failure, and judges the outcome.
    type Error = Infallible;

    fn run(&self) -> &Run {
        self.runner.run()
    }

    fn run_mut(&mut self) -> &mut Run {
        &mut self.runner.cluster.run
    }

    fn perform(&mut self, action: Action) -> Result<(), Infallible> {
        match action {
            // The director starts the nodes, so that it also restarts them after a crash.
            Action::Process(ProcessAction::Start(nodes, None)) => {
                let ids = self.run().select_all(&nodes);
                self.runner.start(&ids);
            }
            // Let the request be sent, because the condition that all requests are answered holds until then.
            Action::Client(request) => self.runner.act_now(request),
            other => self.runner.cluster.act(other),
        }
        Ok(())
    }

    fn wait(
        &mut self,
        condition: &Condition,
        timeout: Time,
        purpose: Purpose,
    ) -> Result<bool, Infallible> {
        Ok(match purpose {
            Purpose::Settling => self.runner.settle(),
            _ => self.runner.run_until(timeout, |run| run.holds(condition)),
        })
    }

    fn sleep(&mut self, length: Time) -> Result<(), Infallible> {
        self.runner.run_until(length, |_| false);
        Ok(())
    }

    fn roll_node(&mut self, id: NodeId) -> Result<Option<bool>, Infallible> {
        let is_kept_stopped = self.runner.stopped.contains(&id);
        if self.runner.machine(id).is_none() {
            let (release, pacing) = (self.changes.releases.get(&id), self.runner.pacing());
            let has_restarted = self.runner.restart_registered_broker(id, release.copied());
            return Ok(Some(
                has_restarted
                    && (is_kept_stopped
                        || Operator::new(self, pacing).await_recovery(&[id], None)?),
            ));
        }
        if is_kept_stopped {
            self.runner.apply_changes(id, self.changes);
            self.runner.run_until(Time::ZERO, |_| false);
        }
        Ok(is_kept_stopped.then_some(true))
    }

    fn reach(&mut self, moment: Moment<'_>) -> Result<(), Infallible> {
        let runner = &mut *self.runner;
        match moment {
            Moment::BeforeRestart(_) => {}
            Moment::BeforeStop(ids) => {
                runner.record_quorum_loss(ids);
                for id in ids {
                    runner.cluster.director.disable_restart(*id);
                    if runner.machine(*id).is_some_and(Machine::is_paused) {
                        runner.paused_at_stop.insert(*id);
                    }
                }
            }
            Moment::WhileDown(id) => runner.apply_changes(id, self.changes),
            Moment::BeforeReformat(id) => runner.replication.record_wipe(id),
        }
        Ok(())
    }
}
