//! Attributes the violations in a [`Judgement`] (the verdict on a run) to known Kafka bugs, by rerunning with each bug fixed.

use engine::judge::{Judgement, Status};
use engine::playback::{InputFiles, Options};
use engine::{ViolationFilter, judge_until_error};
use invariants::{CheckSummary, Skip, Violation};
use scenario::action::Declaration;
use scenario::{Command, Problem, Scenario};

use crate::known_bugs::named_causes;
use crate::real_nodes::RunOnJars;
use crate::shrink::file_loader;

/// A scenario with everything else that its run depends on.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct ScenarioInputs<'a> {
    scenario: &'a Scenario,
    options: &'a Options,
    files: &'a InputFiles,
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

    /// Runs the scenario until a command cannot be executed, and attributes its violations. Fails if the scenario is invalid.
    pub fn judge_up_to_error(self) -> Result<Judgement, Problem> {
        let (mut judgement, events) = self.run_once()?;
        self.attribute(&mut judgement, events);
        self.attribute_status(&mut judgement, Status::Expected, events);
        Ok(judgement)
    }

    /// Runs the scenario, and returns the known causes of the first violation that matches `filter`; `None` if no violation matches.
    pub fn causes_of(self, filter: ViolationFilter) -> Option<Vec<&'static str>> {
        let (judgement, events) = self.run_once().ok()?;
        let entry = judgement
            .violations()
            .find(|entry| filter.matches(&entry.violation))?;
        let violations = std::slice::from_ref(&entry.violation);
        self.causes(violations, judgement.check_summary(), events)
            .pop()
    }

    fn causes(
        self,
        violations: &[Violation],
        summary: &CheckSummary,
        events: u64,
    ) -> Vec<Vec<&'static str>> {
        let (scenario, options, files) = (self.scenario, self.options, self.files);
        if scenario.has_jars()
            || options.release.is_some_and(releases::Release::runs_on_jars)
            || summary.skipped.contains(&Skip::RealNode)
        {
            let run = RunOnJars::new(summary).of_scenario(scenario, options, files);
            return run.causes(violations);
        }
        named_causes(scenario, options, files, (violations, events))
    }

    /// Returns the verdict, without causes, and the number of simulated events.
    fn run_once(self) -> Result<(Judgement, u64), Problem> {
        judge_until_error(self.scenario, self.options, &mut file_loader(self.files))
    }

    /// Finds the known causes of the failures and unexpected exits in `judgement`. `events` is the event count of the judged run.
    pub fn attribute(self, judgement: &mut Judgement, events: u64) {
        for status in [Status::Failed, Status::Warning] {
            self.attribute_status(judgement, status, events);
        }
    }

    /// Like [`Self::attribute`], for the violations with this status.
    pub fn attribute_status(self, judgement: &mut Judgement, status: Status, events: u64) {
        if judgement.with_status(status).next().is_none() {
            return;
        }
        let statements = self.scenario.all_statements().into_iter();
        let declared_bugs = statements.filter_map(|statement| match &statement.command.value {
            Command::Declaration(Declaration::With(bug)) => Some(&bug.value),
            _ => None,
        });
        let injected: Vec<String> = declared_bugs
            .chain(&self.options.bug_overrides().with)
            .cloned()
            .collect();
        let summary = judgement.check_summary().clone();
        judgement.attribute(status, &injected, |violations| {
            self.causes(violations, &summary, events)
        });
    }
}
