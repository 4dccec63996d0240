use std::collections::BTreeSet;

use determinism::Time;
use engine::judge::{AcceptedBugs, Judgement, Policy};
use invariants::{CheckSummary, Violation};
use scenario::Command;
use scenario::document::Scenario;

use super::coverage::{self, CoverageEvent};
use crate::judge::generated_verdict;
use crate::workload::Cluster;

/// The result of one seed: its violations, random parameters, counters and hash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeedOutcome {
    pub seed: u64,
    /// A description of the seed's random parameters: the quorum, the releases and the kinds of faults.
    pub drawn: String,
    /// Every violation, in order.
    pub violations: Vec<Violation>,
    /// The run as commands: the declarations, then every action with its time.
    pub script: Vec<Command>,
    /// The number of injected faults.
    pub faults: u64,
    /// The time from the last fault to an active controller; `None` if none became active.
    pub recovered_in: Option<Time>,
    /// The coverage points that the run reached.
    pub reached: BTreeSet<CoverageEvent>,
    /// A hash of the run's events, which is equal whenever the run is repeated.
    pub hash: u64,
    pub events: u64,
    pub messages: u64,
    pub simulated: Time,
    /// The results of the checks: every violation, the process exits and the skipped checks.
    check_summary: CheckSummary,
    /// The known bugs that the profile has fixed in this run, so that they hide no others.
    pub switched_off: BTreeSet<&'static str>,
}

impl SeedOutcome {
    pub fn check_summary(&self) -> &CheckSummary {
        &self.check_summary
    }

    pub(super) fn of(
        cluster: Cluster,
        seed: u64,
        description: String,
        recovered_in: Option<Time>,
    ) -> Self {
        let (run, world) = (&cluster.run, cluster.run.world());
        let check_summary = run.check_summary();
        SeedOutcome {
            seed,
            drawn: description,
            violations: check_summary.violations().to_vec(),
            faults: cluster.director.fault_count(),
            recovered_in,
            reached: coverage::reached_points(&cluster),
            hash: run.hash_with(&check_summary),
            events: world.events(),
            messages: world.messages_sent(),
            simulated: world.now(),
            check_summary,
            switched_off: BTreeSet::new(),
            script: cluster.director.script,
        }
    }

    /// The run as a scenario with the same events, hash and violations. It has the seed's description as a comment, and no expected output.
    pub fn scenario(&self) -> Scenario {
        let accept = Policy::for_random_runs(AcceptedBugs::NONE).accept_line(&self.check_summary);
        let commands: Vec<Command> = accept.into_iter().chain(self.script.clone()).collect();
        Scenario::from_commands(&self.drawn, &commands)
    }

    /// The verdict that `kraftsim run` gives for [`Self::scenario`].
    pub fn verdict(&self, accepted: AcceptedBugs) -> Judgement {
        let policy = Policy::for_random_runs(accepted);
        let judgement = Judgement::new(self.check_summary.clone(), policy);
        generated_verdict(judgement, self.events, || self.scenario())
    }
}
