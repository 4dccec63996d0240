//! The search for a shorter scenario on several threads, for `shrink` and `explore`.

use std::time::Instant;

use campaign::jobs::Jobs;
use engine::ViolationFilter;
use engine::playback::Options;
use invariants::Violation;
use scenario::{Problem, Scenario};
use search::{
    Failure, FindFirst, InputFiles, ScenarioInputs, ShrunkScenario, find_sequentially, shrink_until,
};
use terminal::{catch_interrupt, with_progress};

/// The filter that selects `target` among the `violations` of its run, of which several can be of one invariant.
pub(crate) fn filter_for<'a>(
    target: &Violation,
    violations: impl IntoIterator<Item = &'a Violation>,
) -> ViolationFilter {
    let filter = ViolationFilter::at(target);
    let first = violations
        .into_iter()
        .find(|violation| filter.matches(violation));
    match first {
        Some(first) if Failure::of(first) != Failure::of(target) => {
            ViolationFilter::at_signature(target)
        }
        Some(first) if target.breach.exit_reason().is_none() && first != target => {
            ViolationFilter::at_matter(target)
        }
        _ => filter,
    }
}

/// A search for a shorter scenario. It stops after `max_events` simulated events, at Ctrl-C, or at `deadline`.
pub(crate) struct Shrinker<'a> {
    pub(crate) jobs: &'a Jobs,
    pub(crate) max_events: u64,
    pub(crate) deadline: Option<Instant>,
    /// The progress message, shown if standard error is a terminal.
    pub(crate) message: String,
}

impl Shrinker<'_> {
    pub(crate) fn should_stop(&self) -> bool {
        self.jobs.interrupted()
            || self
                .deadline
                .is_some_and(|deadline| Instant::now() >= deadline)
    }

    /// Runs `search` with a progress bar, and passes it a function that finds the first failing candidate, testing in parallel.
    pub(super) fn with_progress<T>(&self, search: impl FnOnce(&FindFirst<'_>) -> T) -> T {
        with_progress(self.message.clone(), || {
            search(&|count, fails| {
                self.jobs
                    .find_first(count, &|index| !self.should_stop() && fails(index))
            })
        })
    }

    /// Shrinks `scenario` while preserving the violation `target`. Returns the original if the shrunk one's causes differ from `bugs`.
    /// That comparison takes many runs, so Ctrl-C skips it.
    pub(crate) fn run(
        &self,
        scenario: &Scenario,
        loaded: &InputFiles,
        (target, bugs): (ViolationFilter, &[&str]),
    ) -> Result<Option<ShrunkScenario>, Problem> {
        let shrunk = self.with_progress(|find_first| {
            shrink_until(scenario, target, loaded, find_first, self.max_events)
        });
        let has_same_cause = |shrunk: &ShrunkScenario| {
            let options = Options::default();
            let inputs = ScenarioInputs::new(&shrunk.scenario, &options, loaded);
            let causes = with_progress("confirming the cause", || {
                catch_interrupt(|| inputs.causes_of(target))
            });
            let is_same = |causes: Vec<&str>| {
                causes.len() == bugs.len() && causes.iter().all(|bug| bugs.contains(bug))
            };
            causes.is_none_or(|causes| causes.is_some_and(is_same))
        };
        match shrunk? {
            // `is_given` means that nothing shorter was found. A budget of 0 events returns the original scenario.
            Some(shrunk) if !shrunk.is_given && !has_same_cause(&shrunk) => {
                let original = shrink_until(scenario, target, loaded, &find_sequentially, 0)?;
                // A larger budget would not help.
                Ok(original.map(|original| ShrunkScenario {
                    is_cut_short: false,
                    ..original
                }))
            }
            shrunk => Ok(shrunk),
        }
    }
}
