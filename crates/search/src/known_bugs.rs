//! Attributes the failures of a scenario to known bugs.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use determinism::Time;
use engine::observer::JournalEvent;
use engine::playback::{Options, attempt};
use engine::run::Run;
use invariants::known_failures::{KNOWN_FAILURES, Precondition};
use invariants::{CheckSummary, Violation};
use releases::{KnownBug, Mutant, Release, Rules};
use scenario::action::Declaration;
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario};

use super::attribution::{attribute, causes};
use super::failure::Failure;
use super::rerunnable::{Evidence, Rerun, Rerunnable};
use super::shrink::file_loader;
use crate::InputFiles;

struct RerunnableScenario<'a> {
    scenario: &'a Scenario,
    options: &'a Options,
    files: &'a InputFiles,
    /// Computed on first use, by repeating the run.
    original: OnceCell<OriginalRun>,
    /// The justified process exits (after a disk fault, for example) whose causes the caller wants. Reruns ignore other justified exits.
    justified_exits: Vec<Failure>,
}

#[derive(Default)]
struct OriginalRun {
    summary: CheckSummary,
    /// The releases on which processes have started.
    releases: BTreeSet<Release>,
}

/// For each violation of a run, the known bugs that cause it. A violation without a cause is new.
///
/// `events` is the number of events of the run. A cause must match the bug's [`Signature`](super::Signature), and the violation
/// must disappear when just this bug is removed, and not by coincidence.
pub fn known_causes(
    scenario: &Scenario,
    options: &Options,
    files: &InputFiles,
    (violations, events): (&[Violation], u64),
) -> Vec<Vec<&'static KnownBug>> {
    if violations.is_empty() {
        return Vec::new();
    }
    let rerun = RerunnableScenario::new(scenario, options, files);
    attribute(&rerun, &evidence(violations, events))
}

/// Like [`known_causes`], but returns names: the ids of bugs, and the names of findings (Kafka problems that have no fix to rerun with).
/// `violations` may include any [`ProcessExit`](invariants::ProcessExit) of the run. A run on real Kafka jars gets no causes.
pub fn named_causes(
    scenario: &Scenario,
    options: &Options,
    files: &InputFiles,
    (violations, events): (&[Violation], u64),
) -> Vec<Vec<&'static str>> {
    let mut rerun = RerunnableScenario::new(scenario, options, files);
    if rerun.has_jars() {
        return vec![Vec::new(); violations.len()];
    }
    let (justified, others): (Vec<_>, Vec<_>) = violations
        .iter()
        .partition(|violation| rerun.is_justified_exit(violation));
    let mut other_causes = causes(&rerun, &evidence(others, events)).into_iter();
    rerun.justified_exits = justified.iter().copied().map(Failure::of).collect();
    let mut justified_causes = causes(&rerun, &evidence(justified, events)).into_iter();
    let causes = violations.iter().filter_map(|violation| {
        let causes = if rerun.is_justified_exit(violation) {
            justified_causes.next()?
        } else {
            other_causes.next()?
        };
        Some(if !rerun.reproduces(violation) {
            Vec::new()
        } else if causes.is_empty() {
            rerun.recorded_bug(violation).into_iter().collect()
        } else {
            causes
        })
    });
    causes.collect()
}

/// Runs a scenario, and returns each failure with the known bugs that cause it.
pub fn triage(scenario: &Scenario, files: &InputFiles) -> Vec<(Failure, Vec<&'static KnownBug>)> {
    let options = &Options::default();
    let rerun = RerunnableScenario::new(scenario, options, files);
    let Some((run, _)) = rerun.run_without(&[], None) else {
        return Vec::new();
    };
    let original = evidence(
        run.observer().invariants().violations(),
        run.world().events(),
    );
    let causes = attribute(&rerun, &original);
    original
        .failures
        .into_iter()
        .map(|(failure, _)| failure)
        .zip(causes)
        .collect()
}

/// Runs a scenario, and returns the [causes](named_causes) of the violation of invariant `id`; `None` if it is not violated.
pub fn causes_of_violation(
    scenario: &Scenario,
    id: &str,
    files: &InputFiles,
) -> Option<Vec<&'static str>> {
    let options = &Options::default();
    let rerun = RerunnableScenario::new(scenario, options, files);
    let (run, _) = rerun.run_without(&[], None)?;
    let violation = run
        .observer()
        .invariants()
        .violations()
        .iter()
        .find(|violation| violation.id == id)?;
    causes(&rerun, &evidence([violation], run.world().events())).pop()
}

/// The known bugs that cause one failure of a scenario: see [`known_causes`].
pub fn known_bugs(
    scenario: &Scenario,
    failure: &Failure,
    files: &InputFiles,
) -> Vec<&'static KnownBug> {
    let entry = triage(scenario, files)
        .into_iter()
        .find(|(known, _)| known == failure);
    entry.map(|(_, bugs)| bugs).unwrap_or_default()
}

/// What the violations of a run with this number of events show.
pub fn evidence<'a>(violations: impl IntoIterator<Item = &'a Violation>, events: u64) -> Evidence {
    Evidence {
        failures: violations
            .into_iter()
            .map(|violation| (Failure::of(violation), violation.at))
            .collect(),
        events: Some(events),
        stuck_at: None,
    }
}

impl Rerunnable for RerunnableScenario<'_> {
    fn has_jars(&self) -> bool {
        self.options.release.is_some_and(Release::runs_on_jars) || self.scenario.has_jars()
    }

    fn may_reach(&self, bug: &KnownBug) -> bool {
        let is_the_bug = |id: &String| Rules::known_bug(id) == Ok(bug.id);
        (!bug.affects.is_empty() || self.injected_bugs().any(|id| id == bug.id))
            && !self.options.bug_overrides().without.iter().any(is_the_bug)
    }

    fn loses_unsynced_tail(&self) -> bool {
        let preconditions = self.check_summary().preconditions();
        preconditions.contains(&Precondition::LostUnsyncedTail)
    }

    fn mutants(&self) -> Vec<&'static str> {
        self.injected_bugs()
            .filter(|id| Mutant::named(id).is_some())
            .collect()
    }

    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Evidence> {
        Some(self.observed_rerun(without, schedule)?.evidence)
    }

    fn observed_rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Rerun> {
        let (run, is_complete) = self.run_without(without, schedule)?;
        let summary = run.check_summary();
        let exits = summary.process_exits.iter().filter(|exit| {
            exit.justification.is_none()
                || self.justified_exits.contains(&Failure::of(&exit.violation))
        });
        let exits = exits.map(|exit| &exit.violation);
        let evidence = Evidence {
            stuck_at: (!is_complete).then(|| run.now()),
            ..evidence(
                summary.violations().iter().chain(exits),
                run.world().events(),
            )
        };
        Some(Rerun::new(evidence, &summary))
    }

    fn preconditions_of(&self, failure: &Failure, at: Time) -> BTreeSet<Precondition> {
        self.check_summary().preconditions_at(at, failure.exit)
    }

    fn additions(&self) -> Vec<&'static str> {
        let releases = self.original().releases.iter();
        let changes = releases.flat_map(|release| release.changes());
        let change_ids = changes.map(|change| change.id());
        self.injected_bugs().chain(change_ids).collect()
    }

    fn as_released(&self) -> Option<Evidence> {
        let injected_bugs: Vec<&str> = self.injected_bugs().collect();
        (!injected_bugs.is_empty()).then(|| {
            self.rerun(&injected_bugs, None)
                .unwrap_or_else(|| evidence([], 0))
        })
    }
}

impl<'a> RerunnableScenario<'a> {
    fn new(scenario: &'a Scenario, options: &'a Options, files: &'a InputFiles) -> Self {
        RerunnableScenario {
            scenario,
            options,
            files,
            original: OnceCell::new(),
            justified_exits: Vec::new(),
        }
    }

    fn original(&self) -> &OriginalRun {
        self.original.get_or_init(|| {
            let Some((run, _)) = self.run_without(&[], None) else {
                return OriginalRun::default();
            };
            let journal = run.observer().journal().iter();
            let releases = journal.filter_map(|entry| match &entry.what {
                JournalEvent::Started(release) => release.parse().ok(),
                _ => None,
            });
            OriginalRun {
                releases: releases.collect(),
                summary: run.check_summary(),
            }
        })
    }

    fn check_summary(&self) -> &CheckSummary {
        &self.original().summary
    }

    /// Whether a rerun without any fix has this violation. If not, every fix would seem to remove it.
    fn reproduces(&self, violation: &Violation) -> bool {
        let summary = self.check_summary();
        let exits = summary.process_exits.iter().map(|exit| &exit.violation);
        let mut all = summary.violations().iter().chain(exits);
        all.any(|other| Failure::of(other) == Failure::of(violation))
    }

    /// The bug behind a violation in records that the scenario copies from real Kafka. No rerun can change those, so they must show it.
    fn recorded_bug(&self, violation: &Violation) -> Option<&'static str> {
        let mut commands = self
            .scenario
            .statements()
            .map(|statement| &statement.command.value);
        if !commands.any(|command| matches!(command, Command::Timing(Timing::Write { .. }))) {
            return None;
        }
        let failure = Failure::of(violation);
        let rows = KNOWN_FAILURES
            .iter()
            .filter(|row| row.is_shown_by_records && failure.matches_known(row));
        let releases = &self.original().releases;
        let bug = rows.filter_map(|row| row.bug).find(|bug| {
            self.may_reach(bug) && releases.iter().any(|release| bug.is_in(*release))
        })?;
        self.as_released()
            .is_none_or(|run| run.has(&failure))
            .then_some(bug.id)
    }

    fn is_justified_exit(&self, violation: &Violation) -> bool {
        violation.breach.exit_reason().is_some()
            && self.check_summary().process_exits.iter().any(|exit| {
                exit.justification.is_some()
                    && (exit.violation.node, exit.violation.at) == (violation.node, violation.at)
            })
    }

    /// The known bugs and mutants (artificial bugs) that the options or the scenario add.
    fn injected_bugs(&self) -> impl Iterator<Item = &'static str> {
        let declared =
            self.scenario
                .statements()
                .filter_map(|statement| match &statement.command.value {
                    Command::Declaration(Declaration::With(name)) => Some(&name.value),
                    _ => None,
                });
        let names = self.options.bug_overrides().with.iter().chain(declared);
        names.filter_map(|name| Rules::known_bug(name).ok())
    }

    /// Runs with the bugs in `without` fixed. Returns the run and whether it executed every command; `None` if it cannot run.
    fn run_without(&self, without: &[&str], schedule: Option<u64>) -> Option<(Run, bool)> {
        let mut options = Options {
            release: self.options.release,
            variation: self.options.variation.clone(),
            wire: self.options.wire,
            ..Options::default().with_bug_overrides(self.options.bug_overrides().clone())
        };
        let fixed = &mut options.bug_overrides_mut().without;
        fixed.extend(without.iter().map(|id| (*id).to_owned()));
        let rescheduled = schedule.map(|seed| self.scenario.with_schedule(seed));
        let scenario = rescheduled.as_ref().unwrap_or(self.scenario);
        attempt(scenario, &options, &mut file_loader(self.files))
    }
}
