//! [`ScenarioInputs`]: all that the run of a scenario depends on.

use engine::playback::{InputFiles, Options};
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

    /// The ids of the bugs and the changes of rules that the scenario or the options add.
    pub(crate) fn injected_bugs(self) -> Vec<String> {
        let statements = self.scenario.all_statements().into_iter();
        let declared = statements.filter_map(|statement| match &statement.command.value {
            Command::Declaration(Declaration::With(bug)) => Some(&bug.value),
            _ => None,
        });
        let overrides = &self.options.bug_overrides.with;
        declared.chain(overrides).cloned().collect()
    }
}
