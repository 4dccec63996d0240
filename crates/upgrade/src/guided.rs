//! Guided searches of an upgrade: the clusters in the middle of its paths are continued with random faults and requests.

use std::ops::Range;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use determinism::Rng;
use engine::judge::{Judgement, Policy, Status};
use engine::run::BugOverrides;
use releases::Release;
use search::explore::{ClusterSource, Exploration, Guide, GuidedRun};
use workload::Cluster;

use crate::checker::Checker;
use crate::error::{Error, FailedContinuation};
use crate::execution::Execution;
use crate::generator::Generator;

/// The cluster of a path after some of its steps.
#[derive(Debug)]
struct PathPrefixes {
    generator: Generator,
    /// Each run checks its own copies of the custom invariants.
    checker: AssertUnwindSafe<Checker>,
}

impl ClusterSource for PathPrefixes {
    fn cluster(
        &self,
        seed: u64,
        bugs: &BugOverrides,
        schedule: Option<u64>,
    ) -> (Cluster, String, Release) {
        let mut path = self
            .generator
            .generate(seed)
            .expect("the generator is validated");
        path.seed = path.seed.wrapping_add(schedule.unwrap_or(0) << 32);
        let mut rng = Rng::from_seed(seed).fork("prefix");
        let count = rng.range(1, path.steps.len() as u64) as usize;
        let cluster = Execution::run_steps(count, &path, bugs, &self.checker.invariants()).cluster;
        // A continuation may finish the next roll, but must not skip a release that the path goes through.
        let next_roll = path.steps[count..]
            .iter()
            .take(1)
            .filter_map(|planned| planned.step.release());
        let releases = cluster
            .machines()
            .map(|machine| machine.rules().release)
            .chain(next_roll);
        let newest = releases
            .max_by_key(|release| release.base())
            .unwrap_or(path.setup.release);
        path.steps.truncate(count);
        let description = path
            .to_string()
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        (cluster, description, newest)
    }
}

impl Checker {
    /// Makes one run for each seed, like `explore --guided --from … --to …`: a path of `generator`, or the continuation of one.
    /// Returns the number of abstract states that they have reached, or else the first failure.
    pub fn check_guided(&self, generator: &Generator, seeds: Range<u64>) -> Result<usize, Error> {
        let exploration = self.continuations(generator)?;
        if exploration.releases().any(Release::runs_on_jars) {
            return Err(Error::InvalidArgument(
                "a guided search clones its runs, which jars do not allow; use `check`".to_owned(),
            ));
        }
        let mut guide = Guide::new(seeds.clone(), Guide::DEFAULT_MAX_BYTES);
        for seed in seeds {
            let mut plan = guide.take(seed).expect("all earlier seeds have run");
            match plan.run_continuation(&exploration) {
                Some(run) => self.check_continuation(&run, &exploration)?,
                None => plan.add_events(self.check(&generator.generate(seed)?)?.events),
            }
            guide.learn(plan);
        }
        Ok(guide.state_count())
    }

    fn check_continuation(&self, run: &GuidedRun, search: &Exploration) -> Result<(), Error> {
        if !run.has_new_violation {
            return Ok(());
        }
        let outcome = &run.outcome;
        let policy = Policy::for_random_runs(self.policy().accepted);
        let mut judgement =
            Judgement::of(&outcome.violations, outcome.check_summary().clone(), policy);
        judgement.attribute(Status::Failed, &self.bugs()?.with, |_| {
            run.exploration(search).causes(outcome)
        });
        if judgement.passed() {
            return Ok(());
        }
        Err(Error::ContinuationFailed(Box::new(FailedContinuation {
            seed: outcome.seed,
            judgement,
            scenario: outcome.scenario_with_all_violations(),
        })))
    }

    /// The runs that continue the paths of `generator`.
    #[doc(hidden)]
    pub fn continuations(&self, generator: &Generator) -> Result<Exploration, Error> {
        let mut releases: Vec<Release> = generator
            .pairs()?
            .into_iter()
            .flat_map(<[Release; 2]>::from)
            .collect();
        releases.sort_unstable();
        releases.dedup();
        self.validate(releases.clone())?;
        let source = PathPrefixes {
            generator: generator.clone(),
            checker: AssertUnwindSafe(self.clone()),
        };
        Exploration::from_clusters(Arc::new(source), &releases, self.bugs()?.clone())
            .map_err(|error| Error::InvalidArgument(error.to_string()))
    }
}
