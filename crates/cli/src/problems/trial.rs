//! Tries advice about a failed line, by running the beginning of its scenario with other lines at the end.

use std::collections::BTreeSet;

use determinism::Time;
use engine::observer::JournalEntry;
use engine::playback::{self, InputFiles, Options, ScenarioOutcome};
use releases::Release;
use scenario::{Command, Scenario, ScenarioLine, Span, Statement, parse_command};

/// A run in which the line at `span` has failed.
pub(crate) struct FailedLine<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) options: &'a Options,
    pub(crate) files: &'a InputFiles,
    pub(crate) outcome: &'a ScenarioOutcome,
    pub(crate) span: &'a Span,
}

pub(super) enum Trial {
    /// The goal was reached, this long after the kept lines, and nothing else has gone wrong. It has the events of the run.
    Succeeds(Time, Vec<JournalEntry>),
    Fails,
    /// The scenario cannot be run again, or a line cannot be executed.
    Impossible,
}

impl Trial {
    pub(super) fn is_success(&self) -> bool {
        matches!(self, Trial::Succeeds(..))
    }
}

impl FailedLine<'_> {
    fn beginning(&self, kept: usize) -> Scenario {
        let statements = self.scenario.statements().take(kept).cloned();
        Scenario {
            lines: statements.map(ScenarioLine::Statement).collect(),
        }
    }

    fn rerun(&self, scenario: &Scenario) -> Option<ScenarioOutcome> {
        let has_real_nodes =
            scenario.has_jars() || self.options.release.is_some_and(Release::runs_on_jars);
        let mut load = search::file_loader(self.files);
        (!has_real_nodes).then(|| playback::run(scenario, self.options, &mut load).ok())?
    }

    /// The time at which the statement with this index began.
    pub(super) fn time_of(&self, index: usize) -> Option<Time> {
        Some(self.rerun(&self.beginning(index))?.simulated)
    }

    /// Runs the first `kept` statements, then `commands`, and then `goal`.
    pub(super) fn trial(&self, kept: usize, commands: &[String], goal: &Command) -> Trial {
        let Some(began) = self.time_of(kept) else {
            return Trial::Impossible;
        };
        let mut scenario = self.beginning(kept);
        let added = commands.iter().filter_map(|text| parse_command(text).ok());
        for command in added.chain([goal.clone()]) {
            let mut statement = Statement::new(command);
            statement.command.span = self.span.clone();
            scenario.lines.push(ScenarioLine::Statement(statement));
        }
        let Some(after) = self.rerun(&scenario) else {
            return Trial::Impossible;
        };
        let has_failed = after
            .failures
            .iter()
            .any(|line| line.span.start == self.span.start);
        let known = violated(self.outcome);
        // Without commands, there is no remedy that could have brought a violation.
        if has_failed || !commands.is_empty() && !violated(&after).is_subset(&known) {
            return Trial::Fails;
        }
        Trial::Succeeds(after.simulated.since(began), after.journal)
    }
}

fn violated(outcome: &ScenarioOutcome) -> BTreeSet<&'static str> {
    outcome
        .violations
        .iter()
        .map(|violation| violation.id)
        .collect()
}
