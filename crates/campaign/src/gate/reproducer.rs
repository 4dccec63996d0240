//! Reproduces one failure: runs its shrunk scenario or upgrade path under other schedules (random delays), on either build.
//! The suspected build is the build on which the failure was observed.

use engine::ViolationFilter;
use engine::judge::{AcceptedBugs, Judgement};
use engine::playback::{Options, StopRule, no_files, run_until};
use invariants::{Skip, signature};
use node::ExitReason;
use releases::Release;
use scenario::Scenario;
use search::explore::Exploration;
use search::{InputFiles, shrink_until};
use upgrade::{Checker, UpgradePath};

use crate::campaign::Campaign;
use crate::compared_failure::ComparedFailure;

/// Each array is `[suspected build, other build]`.
pub(super) enum Reproducer<'a> {
    /// The explorations, the seed, and its shrunk scenario. The scenario is `None` if it cannot run on both builds, or is valid
    /// only under the original schedule.
    Faults([&'a Exploration; 2], u64, Option<[Scenario; 2]>),
    /// The second path is `None` if the other build lacks one of its feature levels.
    Path(Checker, Box<[Option<UpgradePath>; 2]>),
}

/// Maps the releases of the suspected build to those of the other build.
pub(super) struct ReleaseMapping {
    pub(super) releases: Vec<(Release, Release)>,
    /// The scenario's release names, mapped to the jars of the other build.
    pub(super) bindings: Vec<Release>,
}

impl<'a> Reproducer<'a> {
    /// Shrinks the example of `failure` for about `event_budget` events. `None` if the seed does not reproduce it.
    pub(super) fn from_seed(
        [suspected, other]: [&'a Campaign; 2],
        release_mapping: &ReleaseMapping,
        failure: &ComparedFailure,
        (event_budget, should_stop): (u64, &(dyn Fn() -> bool + Sync)),
    ) -> Option<Self> {
        let (seed, target) = (failure.example_seed, failure.signature.as_str());
        if let Some(paths) = suspected.upgrades() {
            let checker = paths.checker(&AcceptedBugs::All);
            let path = checker
                .shrink_to(
                    paths.verdict(seed, &AcceptedBugs::All),
                    target,
                    event_budget,
                    should_stop,
                )
                .path;
            let translated = path.on_releases(&release_mapping.releases);
            return Some(Reproducer::Path(
                checker,
                Box::new([Some(path), translated]),
            ));
        }
        let explorations = [suspected.exploration(seed)?, other.exploration(seed)?];
        let outcome = explorations[0].run_seed(seed);
        let mut faults = outcome.check_summary().logged_faults.iter();
        // The shrinker needs a violation.
        if faults.any(|fault| fault.signature == target) {
            return Some(Reproducer::Faults(explorations, seed, None));
        }
        let violation = outcome
            .violations
            .iter()
            .find(|violation| signature(violation) == target)?;
        // Skip cluster-wide violations: the scenario waits for the epochs and offsets of the original run, so under another schedule
        // a wait could time out without any bug.
        let scenarios = violation.node.and_then(|_| {
            let is_endless = violation.breach.exit_reason() == Some(ExitReason::EndlessLoop);
            let find_first = |count, fails: &(dyn Fn(usize) -> bool + Sync)| {
                (0..count).find(|index| !is_endless && !should_stop() && fails(*index))
            };
            let original = outcome.scenario();
            let shrunk = shrink_until(
                &original,
                ViolationFilter::at_signature(violation),
                &InputFiles::new(),
                &find_first,
                event_budget,
            )
            .ok()??
            .scenario;
            let translated = scenario::parse(&shrunk.to_string())
                .ok()?
                .with_jars(&release_mapping.bindings);
            // `Skip::RealNode` marks every run in which a node ran on real Kafka jars.
            let ran_real_node = run_scenario(&translated)?
                .checks()
                .skipped()
                .any(|skip| skip == Skip::RealNode);
            ran_real_node.then_some([shrunk, translated])
        });
        Some(Reproducer::Faults(explorations, seed, scenarios))
    }

    /// Runs one schedule on `build` (0 is the suspected build, 1 the other); `None` if that build cannot run the reproducer.
    pub(super) fn run(&self, build: usize, schedule: u64) -> Option<Judgement> {
        match self {
            Reproducer::Faults(_, _, Some(scenarios)) => {
                run_scenario(&scenarios[build].with_schedule(schedule))
            }
            Reproducer::Faults(explorations, seed, None) => {
                let outcome = explorations[build].run_with_schedule(*seed, schedule);
                Some(Judgement::new(
                    outcome.check_summary().clone(),
                    engine::judge::Policy::for_random_runs(AcceptedBugs::NONE),
                ))
            }
            Reproducer::Path(checker, paths) => {
                let mut path = paths[build].clone()?;
                path.seed = path.seed.wrapping_add(schedule << 32);
                Some(checker.verdict(&path).ok()?.judgement)
            }
        }
    }
}

fn run_scenario(scenario: &Scenario) -> Option<Judgement> {
    let attempt = run_until(
        scenario,
        &Options::default(),
        StopRule::InvalidCommand,
        &mut no_files,
    );
    Some(attempt.ok()?.judge())
}
