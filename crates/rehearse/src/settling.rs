//! Waits until the cluster of a rehearsal has settled, and records why it has not.

use determinism::Time;
use engine::run::Run;
use node::NodeView;
use records::NodeId;
use scenario::condition::Fact;

use crate::facts::{has_running_leader, unused_brokers};
use crate::plan_runner::PlanRunner;
use crate::quiet::{Instability, QuiescenceDetector, brokers_to_start, time_to_register};

/// Long enough to see several elections, if the leader does not last.
const MIN_TIME_TO_REPORT: Time = Time::from_secs(6);
/// Bounds the cost of a configuration with a huge fetch timeout.
const MAX_TIME_TO_REPORT: Time = Time::from_secs(300);
/// A voter of 3.9 or 4.0 tries to report new endpoints once in three fetch timeouts, and gives up if a fetch is in flight
/// (`pollFollowerAsVoter` in `4.0:raft/…/KafkaRaftClient.java`). An idle voter usually needs minutes, and no limit is certain.
const MAX_TIME_FOR_LATE_VOTERS: Time = Time::from_secs(3600);

impl PlanRunner<'_> {
    /// Runs the simulation until the cluster has settled or the phase times out. Returns whether it has settled.
    pub(super) fn settle(&mut self) -> bool {
        let mut quiet = QuiescenceDetector::new(self.plan.extra_linger());
        let (limit, activations_before) = (self.plan.wait_limit(), self.activation_count());
        let planned_ids = self.plan.node_ids();
        let excluded: Vec<NodeId> = planned_ids.chain(self.abandoned_brokers.clone()).collect();
        let staying_down = [&excluded[..], &self.fenced_brokers].concat();
        let mut is_quiet = false;
        // The registered brokers that are not in the plan can be started only once an active controller has loaded the metadata.
        self.run_until(limit, |run| {
            is_quiet = quiet.observe_and_check_quiet(run);
            is_quiet || !brokers_to_start(run, &staying_down).is_empty()
        });
        let absent = brokers_to_start(self.run(), &excluded);
        if !absent.is_empty() && self.unused_brokers.is_none() {
            self.unused_brokers = Some(unused_brokers(self.run(), &absent));
        }
        let unstarted = brokers_to_start(self.run(), &staying_down);
        if !unstarted.is_empty() {
            self.start_registered_brokers(unstarted);
            quiet = QuiescenceDetector::new(self.plan.extra_linger());
            is_quiet = self.run_until(limit, |run| quiet.observe_and_check_quiet(run));
        }
        if let Some(extra_time) = time_to_register(self.run()).filter(|_| !is_quiet) {
            is_quiet = self.run_until(extra_time, |run| quiet.observe_and_check_quiet(run));
        }
        self.instability = None;
        let has_leaders =
            self.run().active().is_some() || self.activation_count() > activations_before + 2;
        if !is_quiet && has_leaders {
            is_quiet = self.await_reports(&mut quiet);
        }
        self.quiet_since = quiet.since;
        is_quiet
    }

    /// Gives the nodes the time to report to the leader. Returns whether the cluster has settled, and otherwise records why not.
    fn await_reports(&mut self, quiet: &mut QuiescenceDetector) -> bool {
        if self.run().has_late_voter() {
            self.has_late_voter = true;
            self.run_until(MAX_TIME_FOR_LATE_VOTERS, |run| !run.has_late_voter());
        }
        let (before, limit) = (self.activation_count(), time_to_report(self.run()));
        if self.run_until(limit, |run| quiet.observe_and_check_quiet(run)) {
            return true;
        }
        let stable = Fact::Stable.into();
        self.instability = Some(if self.activation_count() > before + 1 {
            // End between two elections, so that the phase has a leader to compare with the input.
            self.run_until(limit, has_followed_leader);
            Instability::LeaderChanges
        } else if self.run().holds(&stable) {
            Instability::MetadataChanges
        } else {
            Instability::Pending(self.run().explain(&stable))
        });
        false
    }

    /// How long the controller can need to fence a broker that is down.
    pub(super) fn fencing_time(&self) -> Time {
        time_to_register(self.run()).unwrap_or(Time::ZERO)
    }

    fn activation_count(&self) -> usize {
        self.run().observer().activations().len()
    }
}

fn has_followed_leader(run: &Run) -> bool {
    let mut nodes = run.processes();
    run.active_process().is_some_and(NodeView::has_loaded)
        && nodes.all(|node| has_running_leader(run.world(), node))
}

/// Four fetch timeouts. A voter can need one to find the leader, and another before it reports its endpoints and levels.
fn time_to_report(run: &Run) -> Time {
    let machines = run.world().machines();
    let timeouts = machines.map(|machine| machine.config().server().quorum.fetch_timeout_ms);
    let longest_ms = u64::from(timeouts.max().unwrap_or(0).unsigned_abs());
    Time::from_millis(4 * longest_ms).clamp(MIN_TIME_TO_REPORT, MAX_TIME_TO_REPORT)
}
