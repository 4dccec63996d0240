use std::collections::BTreeSet;

use determinism::Time;
use invariants::{CheckSummary, Violation};
use scenario::document::Scenario;
use scenario::verbs::assertion::Assertion;
use scenario::{Command, Spanned};

use super::coverage::{self, CoverageEvent};
use workload::Cluster;

const EXIT: &str = "EXIT-1";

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
    pub remarks: CheckSummary,
    /// The known bugs that the profile has fixed in this run, so that they hide no others.
    pub switched_off: BTreeSet<&'static str>,
}

impl SeedOutcome {
    pub fn check_summary(&self) -> &CheckSummary {
        &self.remarks
    }

    pub(super) fn of(
        cluster: Cluster,
        seed: u64,
        description: String,
        recovered_in: Option<Time>,
    ) -> Self {
        let (run, world) = (&cluster.run, cluster.run.world());
        let (simulated, check_summary) = (world.now(), run.check_summary());
        let violations = check_summary.violations().to_vec();
        let hash = run.hash_with(&check_summary);
        let (events, messages) = (world.events(), world.messages_sent());
        let reached = coverage::reached_points(&cluster);
        let (script, faults) = cluster.into_script();
        SeedOutcome {
            seed,
            drawn: description,
            violations,
            script,
            faults,
            recovered_in,
            reached,
            hash,
            events,
            messages,
            simulated,
            remarks: check_summary,
            switched_off: BTreeSet::new(),
        }
    }

    /// The run as a scenario with the same events, hash and violations. It has the seed's description as a comment, and no expected output.
    pub fn scenario(&self) -> Scenario {
        let expectation = self
            .has_only_justified_exits()
            .then(|| Assertion::Violation(Spanned::unspanned(EXIT.to_owned())).into());
        let commands: Vec<Command> = self.script.iter().cloned().chain(expectation).collect();
        Scenario::from_commands(&self.drawn, &commands)
    }

    /// Whether the run has exits that a random run permits and a scenario must expect, and none that is a failure.
    fn has_only_justified_exits(&self) -> bool {
        let summary = self.check_summary();
        engine::judge::has_exit_to_expect(summary)
            && summary
                .violations()
                .iter()
                .all(|violation| violation.id != EXIT)
    }
}
