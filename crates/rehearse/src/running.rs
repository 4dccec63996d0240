//! Lets the nodes that were running when they were copied continue with their sessions and leaderships, instead of restarting them.

use std::fmt;

use disk::{Disk as _, path};
use engine::describe::nodes;
use engine::run::Run;
use node::RunningState;
use raft_log::offset_checkpoint::{CLEAN_SHUTDOWN_FILE, clean_shutdown_marker};
use records::NodeId;

use crate::plan::{Plan, PlannedNode, StartOrder};
use crate::plan_runner::PlanRunner;

impl PlannedNode {
    pub(crate) fn running_state(&self) -> Option<RunningState> {
        RunningState::parse(&self.disk.peek(&RunningState::path(self.server()))?)
    }

    pub(crate) fn set_running_state(&mut self, state: RunningState) {
        let file = RunningState::path(self.server());
        self.disk.put(&file, state.to_bytes());
        self.disk.sync_all();
    }

    /// Leaves the disk of a running node as a clean stop would.
    pub(crate) fn stop(&mut self) {
        let Some(state) = self.running_state() else {
            return;
        };
        let _ = self.disk.remove(&RunningState::path(self.config.server()));
        if let Some((_, epoch)) = state.session {
            self.mark_clean_shutdown(epoch);
        }
        self.disk.sync_all();
    }

    pub(crate) fn mark_clean_shutdown(&mut self, broker_epoch: i64) {
        for dir in &self.config.server().log_dirs {
            let file = path::join(dir, CLEAN_SHUTDOWN_FILE);
            self.disk.put(&file, clean_shutdown_marker(broker_epoch));
        }
    }
}

impl Plan {
    /// The nodes that run already when the plan begins. The first start leaves them alone.
    pub fn running_nodes(&self) -> Vec<NodeId> {
        let nodes = self.nodes.iter();
        let running = nodes.filter(|node| node.running_state().is_some());
        running.map(PlannedNode::id).collect()
    }

    /// Takes back the stop of these nodes, which a procedure has applied to `original`.
    pub(crate) fn keep_running(&mut self, original: &Plan, ids: &[NodeId]) {
        for (node, original) in self.nodes.iter_mut().zip(&original.nodes) {
            if ids.contains(&node.id()) {
                node.disk = original.disk.clone();
            }
        }
    }
}

impl PlanRunner<'_> {
    /// Brings up the running nodes, and returns them. Before any other node starts, they have noticed that it is down.
    pub(super) fn resume_running_nodes(&mut self) -> Vec<NodeId> {
        let (running, mut stopped) = (self.plan.running_nodes(), self.cluster.ids());
        if running.is_empty() {
            return running;
        }
        self.start_in_order(&running, &StartOrder::Given(Vec::new()));
        stopped.retain(|id| !running.contains(id));
        let has_leader = |run: &Run| run.active().is_some();
        if !stopped.is_empty() && self.run_until(self.plan.wait_limit(), has_leader) {
            self.settle();
            let are_fenced = |run: &Run| {
                run.active_process().is_none_or(|active| {
                    let cluster = active.image().cluster();
                    let mut brokers = stopped.iter().filter_map(|id| cluster.broker(*id));
                    brokers.all(|broker| broker.fenced)
                })
            };
            self.run_until(self.fencing_time(), are_fenced);
        }
        running
    }

    pub(super) fn harmful_start(&mut self) -> Option<HarmfulStart> {
        let (started, mut exited) = self.started_beside.take()?;
        exited.retain(|id| !self.run().is_up(*id));
        (!started.is_empty() && !exited.is_empty()).then_some(HarmfulStart { started, exited })
    }
}

/// The running nodes that exit once the others have started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct HarmfulStart {
    pub started: Vec<NodeId>,
    pub exited: Vec<NodeId>,
}

impl fmt::Display for HarmfulStart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (started, exited) = (nodes(&self.started), nodes(&self.exited));
        write!(
            f,
            "do not start {started}: the running {exited} can then crash"
        )
    }
}
