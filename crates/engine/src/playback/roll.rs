//! Executes `roll`, a rolling restart that waits for each node to recover.

use determinism::Time;
use records::NodeId;
use releases::Release;
use scenario::action::Nodes;
use scenario::condition::Fact;
use scenario::verbs::time::Timing;
use scenario::{Condition, Problem, Span, VersionDefault};

use super::executor::Executor;
use crate::run::RollingRestart;

const ROLL_TIMEOUT: Time = Time::from_secs(60);

impl Executor<'_, '_> {
    /// Restarts the followers, the leader, and then the broker-only nodes. Stops at the first node that does not recover.
    /// If `until` is given, the roll waits for it after each node, instead of waiting for the ISRs.
    pub(super) fn roll(
        &mut self,
        nodes: &Nodes,
        release: Option<Release>,
        until: Option<&Condition>,
        span: &Span,
    ) -> Result<(), Problem> {
        // Expand groups to ids, so that each node that is down gets reported. Otherwise it would silently keep its old release.
        let selected = self.run.select_all(nodes);
        let targets = if selected.is_empty() {
            nodes.clone()
        } else {
            Nodes::from_ids(selected)
        };
        let ids = self.run.select_running(&targets, span);
        self.agent.print_output(&mut self.run);
        let restart = |executor: &mut Self, id| {
            if until.is_none() && !executor.wait_for_isrs(id, span)? {
                return Ok(false);
            }
            executor.stop(&Nodes::single(id), None, span)?;
            executor
                .start(&Nodes::single(id), release, span)
                .map(|()| true)
        };
        let wait = |executor: &mut Self, id| {
            executor.wait_in_roll(id, &executor.recovery_condition(id, until), span)
        };
        let roll = RollingRestart::leader_last(&self.run, ids).controllers_first(&self.run);
        roll.run(self, restart, wait).map(drop)
    }

    fn waits_for_isrs(&self) -> bool {
        self.run
            .spec()
            .has_default(VersionDefault::RollWaitsForIsrs)
    }

    /// Waits until the other brokers are in sync; returns false after a timeout. Scenario versions 1 and 2 warn instead of waiting.
    fn wait_for_isrs(&mut self, id: NodeId, span: &Span) -> Result<bool, Problem> {
        let Some(in_sync) = RollingRestart::pending_isr_condition(&self.run, id) else {
            return Ok(true);
        };
        if self.waits_for_isrs() {
            return self.wait_in_roll(id, &in_sync, span);
        }
        if self.agent.warnings.iter().all(|other| other.span != *span) {
            let message = format!(
                "this roll stops broker {id} while another one is out of sync ({}); from version 3 on, it waits for the ISRs",
                self.run.explain(&in_sync)
            );
            self.agent
                .warnings
                .push(Problem::new(span.clone(), message));
        }
        Ok(true)
    }

    fn recovery_condition(&self, id: NodeId, until: Option<&Condition>) -> Condition {
        let mut facts = vec![Fact::CaughtUp(Nodes::single(id)), Fact::READY];
        facts.extend(RollingRestart::broker_recovery_facts(&self.run, id));
        if until.is_some() || !self.waits_for_isrs() {
            facts.retain(|fact| !matches!(fact, Fact::InIsr(_)));
        }
        let mut condition = Condition::all(facts);
        condition
            .clauses
            .extend(until.into_iter().flat_map(|until| until.clauses.clone()));
        condition
    }

    /// Waits for a condition. Returns false, and fails the scenario, after a timeout.
    fn wait_in_roll(
        &mut self,
        id: NodeId,
        condition: &Condition,
        span: &Span,
    ) -> Result<bool, Problem> {
        self.check_time(&Timing::RunFor(ROLL_TIMEOUT), span)?;
        let Err(message) = self
            .run
            .wait(condition, ROLL_TIMEOUT, None, &mut self.agent)?
        else {
            return Ok(true);
        };
        let message = format!("the roll stops at node {id}: {message}");
        self.finish_wait(Err(message), condition, &None, span);
        Ok(false)
    }
}
