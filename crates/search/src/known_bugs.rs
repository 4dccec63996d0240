//! The attribution for scenarios.

use releases::{Mutant, Quirk, Rules};

use super::attribution::{Evidence, Subject, attribute};
use super::failure::Failure;
use super::shrink::files_of;
use crate::Given;
use engine::playback::{Options, attempt};
use engine::run::Run;
use invariants::Violation;
use scenario::action::Declaration;
use scenario::{Command, Scenario};

/// Runs a seed again without some bugs, and returns its violations and the number of its events.
type Redraw<'a> = &'a dyn Fn(&[&str]) -> (Vec<Violation>, u64);

/// A scenario with everything that its run depends on.
struct Rerun<'a> {
    scenario: &'a Scenario,
    options: &'a Options,
    given: &'a Given,
    redraw: Option<Redraw<'a>>,
}

/// For each violation of a run, the known bugs that cause it. A violation without any is new.
///
/// `events` is the number of events of the run. A cause must match the bug's [`Signature`](super::Signature), and the violation must disappear
/// when just this bug is removed, and not by luck.
pub fn known_causes(
    scenario: &Scenario,
    options: &Options,
    given: &Given,
    (violations, events): (&[Violation], u64),
) -> Vec<Vec<&'static Quirk>> {
    if violations.is_empty() {
        return Vec::new();
    }
    let subject = Rerun {
        scenario,
        options,
        given,
        redraw: None,
    };
    attribute(&subject, &evidence(violations, events))
}

/// The same for the scenario of a seed. It waits for the epochs and offsets of its own run, so after a fix that changes the run,
/// such a wait fails for no reason. The seed itself decides then.
pub(crate) fn known_causes_of_seed(
    scenario: &Scenario,
    (violations, events): (&[Violation], u64),
    redraw: Redraw<'_>,
) -> Vec<Vec<&'static Quirk>> {
    let subject = Rerun {
        scenario,
        options: &Options::default(),
        given: &Given::new(),
        redraw: Some(redraw),
    };
    attribute(&subject, &evidence(violations, events))
}

/// Runs a scenario, and returns each failure with the known bugs that cause it.
pub fn triage(scenario: &Scenario, given: &Given) -> Vec<(Failure, Vec<&'static Quirk>)> {
    let options = &Options::default();
    let subject = Rerun {
        scenario,
        options,
        given,
        redraw: None,
    };
    let Some(run) = subject.rerun(&[], None) else {
        return Vec::new();
    };
    let causes = attribute(&subject, &run);
    run.failures
        .into_iter()
        .map(|(failure, _)| failure)
        .zip(causes)
        .collect()
}

/// The known bugs that cause one failure of a scenario: see [`known_causes`].
pub fn known_bugs(scenario: &Scenario, failure: &Failure, given: &Given) -> Vec<&'static Quirk> {
    let found = triage(scenario, given)
        .into_iter()
        .find(|(one, _)| one == failure);
    found.map(|(_, bugs)| bugs).unwrap_or_default()
}

fn evidence(violations: &[Violation], events: u64) -> Evidence {
    Evidence {
        failures: violations
            .iter()
            .map(|one| (Failure::of(one), one.at))
            .collect(),
        events: Some(events),
        stuck_at: None,
    }
}

impl Subject for Rerun<'_> {
    fn may_reach(&self, bug: &Quirk) -> bool {
        !bug.affects.is_empty() || self.added().any(|id| id == bug.id)
    }

    fn loses_unsynced_tail(&self) -> bool {
        self.attempt(&[], None)
            .is_some_and(|(run, _)| run.world().has_lost_unsynced_tail())
    }

    fn mutants(&self) -> Vec<&'static str> {
        self.added()
            .filter(|id| Mutant::named(id).is_some())
            .collect()
    }

    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Evidence> {
        let (run, is_complete) = self.attempt(without, schedule)?;
        let violations = run.observer().invariants().violations();
        let has_failed_wait = violations.iter().any(|one| one.node.is_none());
        if let (Some(redraw), None, true) = (self.redraw, schedule, has_failed_wait) {
            let (mut all, events) = redraw(without);
            all.extend(violations.iter().filter(|one| one.node.is_some()).cloned());
            return Some(evidence(&all, events));
        }
        Some(Evidence {
            stuck_at: (!is_complete).then(|| run.now()),
            ..evidence(violations, run.world().events())
        })
    }
}

impl Rerun<'_> {
    /// The bugs and mutants that the options or the scenario add.
    fn added(&self) -> impl Iterator<Item = &'static str> {
        let declared = self
            .scenario
            .statements()
            .filter_map(|one| match &one.command.value {
                Command::Declaration(Declaration::With(name)) => Some(&name.value),
                _ => None,
            });
        let names = self.options.quirks.with.iter().chain(declared);
        names.filter_map(|name| Rules::known_bug(name).ok())
    }

    fn attempt(&self, without: &[&str], schedule: Option<u64>) -> Option<(Run, bool)> {
        let mut options = Options {
            release: self.options.release,
            quirks: self.options.quirks.clone(),
            variation: self.options.variation.clone(),
            wire: self.options.wire,
            ..Options::default()
        };
        options
            .quirks
            .without
            .extend(without.iter().map(|id| (*id).to_owned()));
        let other = schedule.map(|seed| self.scenario.with_schedule(seed));
        attempt(
            other.as_ref().unwrap_or(self.scenario),
            &options,
            &mut files_of(self.given),
        )
    }
}
