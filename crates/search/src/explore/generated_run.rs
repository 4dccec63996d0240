use determinism::Time;
use workload::Cluster;

use super::liveness::await_catch_up;
use super::outcome::SeedOutcome;

/// A run whose generator has nothing more to do.
pub(super) struct GeneratedRun {
    pub(super) cluster: Cluster,
    pub(super) description: String,
    recovered_in: Option<Time>,
    must_catch_up: bool,
}

impl GeneratedRun {
    /// `recovered_in` is the time from the last fault to an active controller; `None` if none became active.
    pub(super) fn new(cluster: Cluster, description: String, recovered_in: Option<Time>) -> Self {
        GeneratedRun {
            cluster,
            description,
            recovered_in,
            must_catch_up: recovered_in.is_some(),
        }
    }

    /// After faults that Kafka need not survive, nothing requires the nodes to catch up.
    pub(super) fn outside_fault_model(self) -> Self {
        GeneratedRun {
            must_catch_up: false,
            ..self
        }
    }

    /// Waits until every node catches up if that is required, and returns whether they have.
    pub(super) fn catch_up(&mut self) -> bool {
        self.must_catch_up && await_catch_up(&mut self.cluster).is_some()
    }

    /// Waits until every node catches up, and returns the outcome. If they do, `on_recovered` sees the final state.
    ///
    /// If the wait adds no violation, it is excluded from the hash and the counters, which keeps the hashes of stored seeds stable, and
    /// its commands go to [`SeedOutcome::tail`].
    pub(super) fn finish(mut self, seed: u64, on_recovered: impl FnOnce(&Self)) -> SeedOutcome {
        let cluster = &self.cluster;
        let (world, violations_before) = (cluster.run.world(), cluster.violations().len());
        let (hash, command_count) = (cluster.run.hash(), cluster.command_count());
        let counters = (world.events(), world.messages_sent(), world.now());
        if self.catch_up() {
            on_recovered(&self);
        }
        let mut outcome = SeedOutcome::of(self.cluster, seed, self.description, self.recovered_in);
        if outcome.violations.len() == violations_before {
            outcome.hash = hash;
            (outcome.events, outcome.messages, outcome.simulated) = counters;
            outcome.tail = outcome.script.split_off(command_count);
        }
        outcome
    }
}
