//! [`ScenarioInputs`]: all that the run of a scenario depends on.

use engine::playback::{InputFiles, Options};
use releases::Release;
use scenario::action::Declaration;
use scenario::{Command, Scenario};

/// A scenario with everything else that its run depends on.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct ScenarioInputs<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) options: &'a Options,
    pub(crate) files: &'a InputFiles,
}

impl<'a> ScenarioInputs<'a> {
    /// Bundles a scenario with its options and the files that it loads.
    pub fn new(scenario: &'a Scenario, options: &'a Options, files: &'a InputFiles) -> Self {
        ScenarioInputs {
            scenario,
            options,
            files,
        }
    }

    /// The options that decide the run, without those that record it.
    pub(crate) fn plain_options(self) -> Options {
        Options {
            release: self.options.release,
            variation: self.options.variation.clone(),
            wire: self.options.wire,
            bug_overrides: self.options.bug_overrides.clone(),
            ..Options::default()
        }
    }

    pub(crate) fn has_jars(self) -> bool {
        self.scenario.has_jars() || self.options.release.is_some_and(Release::runs_on_jars)
    }

    /// The ids of the bugs and the changes of rules that the scenario or the options add.
    pub(crate) fn injected_bugs(self) -> Vec<String> {
        let declared = self
            .scenario
            .all_commands()
            .filter_map(|command| match command {
                Command::Declaration(Declaration::With(bug)) => Some(&bug.value),
                _ => None,
            });
        let overrides = &self.options.bug_overrides.with;
        declared.chain(overrides).cloned().collect()
    }
}
