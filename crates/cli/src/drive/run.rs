use node::Node;
use quorum_controller::Controller;
use records::NodeId;
use serde_json::{Value, json};

use super::driver_node::ProcessStatus;
use super::exception::Exception;
use super::in_flight::DropFilter;
use super::state_machine::Drive;
use crate::printing::without_empty;

/// Maximum number of deliveries, drops, polls and clock advances in one run. A run with more is assumed not to terminate.
const MAX_STEPS: usize = 1_000_000;

/// The parameters of a `run` command, which delivers messages in id order and polls nodes until all are idle, then advances the
/// clock, and repeats.
pub(super) struct RunPlan {
    /// The duration of the run, in simulated ms.
    pub ms: i64,
    /// The amount by which each step advances the clock, in ms.
    pub step_ms: i64,
    /// Messages that are dropped instead of delivered.
    pub drop: Vec<DropFilter>,
    /// A condition that ends the run before `ms` has elapsed.
    pub until: Option<StopCondition>,
}

/// A stop condition: some node matches every field that is set.
pub(super) struct StopCondition {
    pub node: Option<NodeId>,
    pub role: Option<&'static str>,
    pub min_epoch: Option<i32>,
    /// Minimum high watermark.
    pub high_watermark: Option<i64>,
    /// Whether the node is the active controller.
    pub active: Option<bool>,
}

impl Drive {
    /// Delivers messages, polls nodes and advances the clock until `plan.ms` has elapsed or the stop condition is met.
    pub(super) fn run(&mut self, plan: &RunPlan) -> Result<Value, Exception> {
        if plan.ms > 0 && plan.step_ms <= 0 {
            let step_ms = plan.step_ms;
            return Err(Exception::illegal_argument(format!(
                "run by steps of {step_ms} ms would never end: expected at least 1"
            )));
        }
        let clock_advances = plan.ms / plan.step_ms.max(1);
        if clock_advances > MAX_STEPS as i64 {
            return Err(Exception::illegal_argument(format!(
                "run would move the clock {clock_advances} times: at most {MAX_STEPS} are taken"
            )));
        }
        let end_ms = self.now_ms.saturating_add(plan.ms);
        let mut steps = Vec::new();
        let condition_met = loop {
            let condition_met = self.run_until_idle(plan, &mut steps)?;
            if condition_met || self.now_ms >= end_ms {
                break condition_met;
            }
            let step_ms = plan.step_ms.min(end_ms - self.now_ms);
            self.advance(step_ms)?;
            steps.push(format!("advance {step_ms}"));
        };
        let reached = plan.until.is_some().then_some(condition_met);
        let result = json!({ "did": steps, "reached": reached });
        Ok(without_empty(result, &["reached"]))
    }

    /// Returns whether the stop condition was met.
    fn run_until_idle(
        &mut self,
        plan: &RunPlan,
        steps: &mut Vec<String>,
    ) -> Result<bool, Exception> {
        let mut is_first_round = true;
        loop {
            let step_count = steps.len();
            if step_count > MAX_STEPS {
                return Err(Exception::non_terminating(format!(
                    "{step_count} steps of a run, the clock shows {} ms",
                    self.now_ms
                )));
            }
            let ids: Vec<u64> = self.in_flight_messages.keys().copied().collect();
            for id in ids {
                let message = &self.in_flight_messages[&id];
                if plan.drop.iter().any(|filter| filter.matches(message)) {
                    self.take_in_flight(id)?;
                    steps.push(format!("drop {id}"));
                } else {
                    self.deliver(id, None)?;
                    steps.push(format!("deliver {id}"));
                }
            }
            for node in self.node_ids() {
                let mut needs_first_poll = is_first_round;
                while let Ok(driver_node) = self.running_node(node) {
                    let has_message = !driver_node.inbox.is_empty();
                    let replica = self.process(node).map(Node::replica);
                    let woken = replica.is_some_and(|replica| replica.wait_state().woken);
                    let has_work = needs_first_poll || woken || has_message;
                    // A replica that has shut down never reads its inbox. The Java harness would poll it forever.
                    let has_shut_down = replica.is_some_and(|replica| !replica.is_running());
                    if !has_work || (has_shut_down && !needs_first_poll) {
                        break;
                    }
                    needs_first_poll = false;
                    self.poll(node)?;
                    steps.push(format!("poll {node}"));
                    if plan.until.as_ref().is_some_and(|until| self.is_met(until)) {
                        return Ok(true);
                    }
                }
            }
            is_first_round = false;
            if steps.len() == step_count {
                return Ok(false);
            }
        }
    }

    fn is_met(&self, until: &StopCondition) -> bool {
        self.nodes.iter().any(|(node, driver_node)| {
            let is_healthy = driver_node.status != ProcessStatus::Failed;
            let Some(process) = self.process(*node).filter(|_| is_healthy) else {
                return false;
            };
            let (replica, role) = (process.replica(), until.role);
            let active = process.controller().map(Controller::is_active);
            until.node.is_none_or(|expected| expected == *node)
                && role.is_none_or(|role| role == replica.role().name())
                && until.min_epoch.is_none_or(|min| min <= replica.epoch())
                && until
                    .high_watermark
                    .is_none_or(|min| min <= replica.high_watermark().unwrap_or(-1))
                && until.active.is_none_or(|expected| active == Some(expected))
        })
    }
}
