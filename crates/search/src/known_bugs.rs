//! Reruns a scenario with known bugs fixed, for the attribution of its failures.

use std::collections::BTreeSet;

use determinism::Time;
use engine::playback::{Options, attempt};
use engine::run::BugOverrides;
use invariants::known_failures::KNOWN_FAILURES;
use invariants::{CheckSummary, Violation};
use releases::{KnownBug, Mutant, Release, Rules};
use scenario::Command;
use scenario::action::Declaration;
use scenario::verbs::time::Timing;

use crate::attribution::causes;
use crate::failure::Failure;
use crate::judge::ScenarioInputs;
use crate::rerunnable::{Evidence, Rerun, Rerunnable};
use crate::shrink::file_loader;

/// A scenario often ends at its failure. Reruns go on for this long, so that a fix which only delays the failure does not seem to remove it.
const DELAY_BY_A_FIX: Time = Time::from_secs(1);

struct RerunnableScenario<'a> {
    inputs: ScenarioInputs<'a>,
    summary: &'a CheckSummary,
    /// The releases that can run.
    releases: BTreeSet<Release>,
    /// The changes of the options and of the scenario. Its fixes count only if they hold in the whole run.
    bugs: BugOverrides,
    /// The justified process exits (after a disk fault, for example) whose causes the caller wants. Reruns ignore other justified exits.
    justified_exits: Vec<Failure>,
    earliest_end: Time,
}

/// For each violation of a run on the model, the known bugs or the finding that cause it. One without causes is new.
///
/// `summary` has what the run's checks have recorded. `violations` may include any [`ProcessExit`](invariants::ProcessExit).
pub(crate) fn causes_in_model(
    inputs: ScenarioInputs<'_>,
    summary: &CheckSummary,
    violations: &[Violation],
    events: u64,
) -> Vec<Vec<&'static str>> {
    let mut rerun = RerunnableScenario::new(inputs, summary);
    let last_failure = violations.iter().map(|violation| violation.at).max();
    rerun.earliest_end = last_failure.unwrap_or_default() + DELAY_BY_A_FIX;
    let justified_exit = |violation| justified_exit(summary, violation);
    let justified: Vec<_> = violations.iter().filter_map(justified_exit).collect();
    let others = (violations.iter()).filter(|violation| justified_exit(violation).is_none());
    let mut other_causes = causes(&rerun, &Evidence::of(others, events)).into_iter();
    rerun.justified_exits = justified.iter().copied().map(Failure::of).collect();
    let mut justified_causes = causes(&rerun, &Evidence::of(justified, events)).into_iter();
    let causes = violations.iter().filter_map(|violation| {
        let causes = if justified_exit(violation).is_some() {
            justified_causes.next()?
        } else {
            other_causes.next()?
        };
        Some(if causes.is_empty() {
            rerun.recorded_bug(violation).into_iter().collect()
        } else {
            causes
        })
    });
    causes.collect()
}

/// The justified exit that a violation reports, as the checks have recorded it. A rerun has it in that form.
fn justified_exit<'a>(summary: &'a CheckSummary, violation: &Violation) -> Option<&'a Violation> {
    violation.breach.exit_reason()?;
    let exits = summary.process_exits.iter();
    let mut justified = exits.filter_map(|exit| exit.justification.and(Some(&exit.violation)));
    justified.find(|exit| (exit.node, exit.at) == (violation.node, violation.at))
}

impl Rerunnable for RerunnableScenario<'_> {
    fn may_reach(&self, bug: &KnownBug) -> bool {
        self.bugs.has_bug(bug, self.releases.iter().copied())
    }

    fn mutants(&self) -> Vec<&'static str> {
        let injected = self.injected_bugs();
        injected.filter(|id| Mutant::named(id).is_some()).collect()
    }

    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Rerun> {
        let ScenarioInputs {
            scenario,
            options,
            files,
        } = self.inputs;
        let mut options = Options {
            release: options.release,
            variation: options.variation.clone(),
            wire: options.wire,
            ..Options::default().with_bug_overrides(options.bug_overrides().clone())
        };
        let fixed = &mut options.bug_overrides_mut().without;
        fixed.extend(without.iter().map(|id| (*id).to_owned()));
        let rescheduled = schedule.map(|seed| scenario.with_schedule(seed));
        let scenario = rescheduled.as_ref().unwrap_or(scenario);
        let (mut run, is_complete) = attempt(scenario, &options, &mut file_loader(files))?;
        let events = run.world().events();
        if is_complete && run.now() < self.earliest_end {
            run.run_for(self.earliest_end - run.now());
        }
        let summary = run.check_summary();
        let exits = summary.process_exits.iter().filter(|exit| {
            exit.justification.is_none()
                || self.justified_exits.contains(&Failure::of(&exit.violation))
        });
        let violations = (summary.violations().iter()).chain(exits.map(|exit| &exit.violation));
        let evidence = Evidence {
            stuck_at: (!is_complete).then(|| run.now()),
            ..Evidence::of(violations, events)
        };
        Some(Rerun::new(evidence, &summary))
    }

    fn observations(&self) -> &CheckSummary {
        self.summary
    }

    fn additions(&self) -> Vec<&'static str> {
        let changes = self.releases.iter().flat_map(|release| release.changes());
        let change_ids = changes.map(|change| change.id());
        self.injected_bugs().chain(change_ids).collect()
    }
}

impl<'a> RerunnableScenario<'a> {
    fn new(inputs: ScenarioInputs<'a>, summary: &'a CheckSummary) -> Self {
        let (scenario, options) = (inputs.scenario, inputs.options);
        let (mut with, mut without) = (inputs.injected_bugs(), Vec::new());
        let mut default = Release::V4_4_0;
        let commands = scenario.statements().map(|line| &line.command.value);
        for command in commands.take_while(|command| matches!(command, Command::Declaration(_))) {
            match command {
                Command::Declaration(Declaration::Release(release)) => default = *release,
                Command::Declaration(Declaration::Without(bug)) if !with.contains(&bug.value) => {
                    without.push(bug.value.clone());
                }
                _ => {}
            }
        }
        without.extend(options.bug_overrides().without.iter().cloned());
        with.retain(|id| !without.contains(id));
        let releases = scenario.releases().chain([default]).chain(options.release);
        RerunnableScenario {
            inputs,
            summary,
            releases: releases.collect(),
            bugs: BugOverrides { with, without },
            justified_exits: Vec::new(),
            earliest_end: Time::ZERO,
        }
    }

    /// The bug behind a violation in records that the scenario copies from real Kafka. No rerun can change those, so they must show it.
    fn recorded_bug(&self, violation: &Violation) -> Option<&'static str> {
        let mut lines = self.inputs.scenario.statements();
        if !lines.any(|line| matches!(line.command.value, Command::Timing(Timing::Write { .. }))) {
            return None;
        }
        let failure = Failure::of(violation);
        let rows = KNOWN_FAILURES
            .iter()
            .filter(|row| row.is_shown_by_records && failure.matches_known(row));
        let bug = rows.filter_map(|row| row.bug).find(|bug| {
            self.may_reach(bug) && self.releases.iter().any(|release| bug.is_in(*release))
        })?;
        self.occurs_without(&self.additions(), &failure)
            .then_some(bug.id)
    }

    fn injected_bugs(&self) -> impl Iterator<Item = &'static str> {
        let names = self.bugs.with.iter();
        names.filter_map(|name| Rules::known_bug(name).ok())
    }
}
