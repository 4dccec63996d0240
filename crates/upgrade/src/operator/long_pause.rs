//! Makes a snapshot cross between releases: a node is paused until the voters have deleted the records that it needs.

use determinism::Time;
use engine::operator::Purpose;
use engine::run::Run;
use quorum_controller::request::Execution;
use records::NodeId;
use releases::Release;
use scenario::action::{Nodes, ProcessAction};
use scenario::condition::Fact;
use search::workload::{Fault, upgrade_request};

use super::{Operator, Progress, TIMEOUT};
use crate::step::FeatureLevel;

/// Long enough for the leader to answer the last fetch of the paused node.
const LAST_FETCH_TIME: Time = Time::from_secs(1);

impl Operator<'_> {
    fn is_long_pause_due(&self) -> bool {
        let fault = self.fault.filter(|_| self.aftermath.is_none());
        fault.is_some_and(|fault| fault.kind == Fault::LongPause && fault.node().is_none())
    }

    /// Restarts these nodes in this order. A long pause comes while some of them are on the other release.
    pub(super) fn roll_in_order(&mut self, mut nodes: Vec<NodeId>, release: Release) -> Progress {
        if self.is_long_pause_due() {
            let is_moved = |id: &NodeId| self.cluster.director.release_of(*id) == Some(release);
            let least = u64::from(!self.goal.nodes().iter().any(is_moved));
            let count = self.rng.range(least, nodes.len() as u64) as usize;
            let first = nodes.drain(..count.min(nodes.len())).collect();
            self.operator().roll(first, Some(release), None)?;
            // A roll leaves the leadership with a node that it has not reached, so most snapshots would cross in one direction.
            if self.rng.chance(1, 2) {
                self.restart_leaders_until(|_, leading| leading == release)?;
            }
            self.take_long_pause(None)?;
        }
        self.operator().roll(nodes, Some(release), None).map(drop)
    }

    /// Takes the step's long pause, unless it has none, has had it, or can spare no node. The node misses the `upgrade`.
    pub(crate) fn take_long_pause(&mut self, upgrade: Option<FeatureLevel>) -> Progress {
        if !self.is_long_pause_due() {
            return Ok(());
        }
        self.await_writable()?;
        let Some(id) = self.draw_lagging_node() else {
            return Ok(());
        };
        let start = self.cluster.run.now();
        self.cluster
            .perform(ProcessAction::Pause(Nodes::single(id), None));
        self.cluster.run_for(LAST_FETCH_TIME);
        if let Some(update) = upgrade {
            self.await_healthy_partitions()?;
            let request = upgrade_request(update.feature, &update.level_name(), Execution::Apply);
            self.cluster.perform(request);
            self.wait_for([Fact::RequestsCompleted], Purpose::Response)?;
        }
        let offset = self.cluster.run.high_watermark();
        for _ in 0..4 {
            self.send_client_request();
        }
        // Any other voter may lead afterwards, because the node can start an election when it resumes.
        let voters = self.goal.voters.iter().filter(|voter| **voter != id);
        self.cluster.run_until(TIMEOUT + TIMEOUT, |run: &Run| {
            let machines = voters.clone().filter_map(|id| run.world().machine(*id));
            let mut processes = machines.filter_map(world::Machine::process);
            processes.all(|node| node.log_start_offset() > offset)
        });
        if let Some(fault) = &mut self.fault {
            fault.record_long_pause(&self.cluster, id, start);
        }
        self.cluster
            .perform(ProcessAction::Resume(Nodes::single(id)));
        self.await_recovery(&[id])
    }

    /// A node that the quorum can spare, if possible on another release than the leader.
    fn draw_lagging_node(&mut self) -> Option<NodeId> {
        let (leader, mut nodes) = (self.cluster.run.leader()?, self.goal.spare_nodes());
        nodes.retain(|id| *id != leader);
        let release_of = |id| self.cluster.director.release_of(id);
        let is_other = |id: &NodeId| release_of(*id) != release_of(leader);
        if nodes.iter().any(is_other) {
            nodes.retain(is_other);
        }
        self.rng.pick(&nodes).copied()
    }
}
