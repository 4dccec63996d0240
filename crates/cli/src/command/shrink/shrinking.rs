//! The search for a shorter scenario on several threads, for `shrink` and `explore`.

use std::time::Instant;

use campaign::jobs::Jobs;
use engine::TrialEnd;
use engine::playback::Options;
use scenario::{Problem, Scenario};
use search::{FirstOf, Given, Repeatable, Shrunk, one_by_one, shrink_until};
use terminal::progress_bar;

/// A search for a shorter scenario. It stops after `effort` simulated events, at Ctrl-C, or at `until`.
pub(crate) struct Shrinking<'a> {
    pub(crate) jobs: &'a Jobs,
    pub(crate) effort: u64,
    pub(crate) until: Option<Instant>,
    /// The progress message, shown if standard error is a terminal.
    pub(crate) what: String,
}

impl Shrinking<'_> {
    pub(crate) fn is_over(&self) -> bool {
        self.jobs.interrupted() || self.until.is_some_and(|until| Instant::now() >= until)
    }

    /// Runs `search` with a progress bar, and gives it a function that tests candidates in parallel.
    pub(super) fn with_progress<T>(&self, search: impl FnOnce(&FirstOf<'_>) -> T) -> T {
        let progress = progress_bar(0, "{msg}, {elapsed}");
        progress.set_message(self.what.clone());
        let result = search(&|count, fails| {
            progress.tick();
            self.jobs
                .first_of(count, &|at| !self.is_over() && fails(at))
        });
        progress.finish_and_clear();
        result
    }

    /// Shrinks the violation `end`, which `bugs` cause. Returns the original scenario if the shrunk one has different causes.
    pub(crate) fn run(
        &self,
        scenario: &Scenario,
        loaded: &Given,
        (end, bugs): (TrialEnd, &[&str]),
    ) -> Result<Option<Shrunk>, Problem> {
        let shrunk = self
            .with_progress(|first_of| shrink_until(scenario, end, loaded, first_of, self.effort));
        let has_same_cause = |shrunk: &Shrunk| {
            let found =
                Repeatable::new(&shrunk.scenario, &Options::default(), loaded).causes_of(end);
            found.is_some_and(|found| {
                found.len() == bugs.len() && found.iter().all(|bug| bugs.contains(bug))
            })
        };
        match shrunk? {
            Some(shrunk) if !shrunk.is_given && !has_same_cause(&shrunk) => {
                shrink_until(scenario, end, loaded, &one_by_one, 0)
            }
            shrunk => Ok(shrunk),
        }
    }
}
