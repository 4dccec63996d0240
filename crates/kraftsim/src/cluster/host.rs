//! Connects a [`Cluster`] to the engine's operator.

use std::time::Duration;

use determinism::Time;
use engine::operator::{Host, Operator, Pacing, Purpose};
use engine::run::Run;
use releases::Release;
use scenario::{Action, Condition, Problem};

use super::Cluster;

impl Cluster {
    /// Performs a rolling restart onto `release`, with the leader last. After each restart, waits until the node has registered and
    /// caught up, and a restarted broker has rejoined its ISRs. On success, the value is always `true`.
    ///
    /// # Errors
    /// If a node does not come back within 60 seconds.
    pub fn roll(&mut self, release: Release) -> Result<bool, Problem> {
        self.bind(release)?;
        let mut node_ids = self.nodes();
        let leader = self.leader();
        node_ids.sort_by_key(|id| (Some(*id) == leader, *id));
        let stopped_at = Operator::new(&mut Script::new(self), Pacing::LIBRARY).roll(
            node_ids,
            Some(release),
            None,
        )?;
        Ok(stopped_at.is_none())
    }
}

/// Executes each action and each wait as a command, so that [`Cluster::scenario`] repeats them.
pub(super) struct Script<'c> {
    cluster: &'c mut Cluster,
    /// What the actions have printed.
    pub(super) output: Vec<String>,
}

impl<'c> Script<'c> {
    pub(super) fn new(cluster: &'c mut Cluster) -> Self {
        let output = Vec::new();
        Script { cluster, output }
    }
}

fn duration(time: Time) -> Duration {
    Duration::from_micros(time.as_micros())
}

impl Host for Script<'_> {
    type Error = Problem;

    fn run(&self) -> &Run {
        &self.cluster.sim.run
    }

    fn run_mut(&mut self) -> &mut Run {
        &mut self.cluster.sim.run
    }

    fn perform(&mut self, action: Action) -> Result<(), Problem> {
        self.output
            .extend(self.cluster.execute(&action.to_string())?);
        Ok(())
    }

    fn wait(
        &mut self,
        condition: &Condition,
        timeout: Time,
        purpose: Purpose,
    ) -> Result<bool, Problem> {
        match purpose {
            // The command `stop` has waited.
            Purpose::Shutdown => Ok(self.run().holds(condition)),
            Purpose::Optional => self
                .cluster
                .try_run_until(&condition.to_string(), duration(timeout)),
            _ => self
                .cluster
                .run_until(&condition.to_string(), duration(timeout)),
        }
    }

    fn sleep(&mut self, length: Time) -> Result<(), Problem> {
        self.cluster.run_for(duration(length))
    }
}
