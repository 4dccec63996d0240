//! Reruns a scenario with known bugs fixed, for the attribution of its failures.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use determinism::Time;
use engine::playback::{Options, Sim, StopRule};
use engine::run::BugOverrides;
use invariants::known_failures::KNOWN_FAILURES;
use invariants::{CheckSummary, Violation};
use releases::Release;
use scenario::action::Declaration;
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario};

use crate::failure::Failure;
use crate::inputs::ScenarioInputs;
use crate::model_run::ModelRun;
use crate::rerunnable::{Evidence, Rerun, Rerunnable};
use crate::shrink::trial;

/// A scenario often ends at its failure. Reruns go on for this long, so that a fix which only delays the failure does not seem to remove it.
const DELAY_BY_A_FIX: Time = Time::from_secs(1);

/// For each violation of a run on the model, the known bugs or the finding that cause it. One without causes is new.
///
/// `summary` has what the run's checks have recorded. `violations` may include any [`ProcessExit`](invariants::ProcessExit).
pub(crate) fn causes_in_model(
    inputs: ScenarioInputs<'_>,
    summary: &CheckSummary,
    violations: &[Violation],
    events: u64,
) -> Vec<Vec<&'static str>> {
    let last_failure = violations.iter().map(|violation| violation.at).max();
    let original = OriginalRun::new(inputs, last_failure.unwrap_or_default() + DELAY_BY_A_FIX);
    let (releases, bugs) = releases_and_changes(inputs);
    // Reruns ignore the justified exits, such as those after a disk fault, unless their causes are wanted.
    let find = |wanted: &[&Violation], justified: &[&Violation]| {
        let justified: Vec<_> = justified.iter().copied().map(Failure::of).collect();
        let run = ModelRun {
            summary,
            releases: &releases,
            bugs: &bugs,
            rerun: &|without, schedule| original.rerun(without, schedule, &justified),
        };
        let mut causes = run.causes(wanted.iter().copied(), events);
        for (causes, violation) in causes.iter_mut().zip(wanted) {
            if causes.is_empty() {
                causes.extend(recorded_bug(inputs, &run, violation));
            }
        }
        causes.into_iter()
    };
    let justified_exit = |violation| justified_exit(summary, violation);
    let justified: Vec<_> = violations.iter().filter_map(justified_exit).collect();
    let others = (violations.iter()).filter(|violation| justified_exit(violation).is_none());
    let mut other_causes = find(&others.collect::<Vec<_>>(), &[]);
    let mut justified_causes = find(&justified, &justified);
    let causes = violations
        .iter()
        .filter_map(|violation| match justified_exit(violation) {
            Some(_) => justified_causes.next(),
            None => other_causes.next(),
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

/// A run of which attribution makes variants.
pub(crate) struct OriginalRun<'a> {
    inputs: ScenarioInputs<'a>,
    earliest_end: Time,
    /// The times of the `at` commands that it has missed. Finding them takes a run, which most variants do not need.
    missed_times: OnceCell<Option<BTreeSet<Time>>>,
}

impl<'a> OriginalRun<'a> {
    pub(crate) fn new(inputs: ScenarioInputs<'a>, earliest_end: Time) -> Self {
        OriginalRun {
            inputs,
            earliest_end,
            missed_times: OnceCell::new(),
        }
    }

    /// Runs a variant. A wait that takes longer in it must not cost it the faults that follow, or a failure that needs them would seem
    /// to be fixed. So it misses only the times of `at` commands that the original has missed too.
    pub(crate) fn with_all_faults(&self, scenario: &Scenario, mut options: Options) -> Option<Sim> {
        let (inputs, stop) = (self.inputs, StopRule::Stuck(self.earliest_end));
        let run = |scenario, options: &Options| trial(scenario, options, inputs.files, stop).ok();
        let variant = run(scenario, &options)?;
        if variant.missed_times().is_empty() {
            return Some(variant);
        }
        let find_missed = || {
            Some(
                run(inputs.scenario, &inputs.plain_options())?
                    .missed_times()
                    .clone(),
            )
        };
        let missed = self.missed_times.get_or_init(find_missed).as_ref()?;
        if variant.missed_times().is_subset(missed) {
            return Some(variant);
        }
        options.may_miss = Some(missed.clone());
        run(scenario, &options)
    }

    fn rerun(
        &self,
        without: &[&str],
        schedule: Option<u64>,
        justified_exits: &[Failure],
    ) -> Option<Rerun> {
        let mut options = self.inputs.plain_options();
        let fixed = &mut options.bug_overrides.without;
        fixed.extend(without.iter().map(|id| (*id).to_owned()));
        let rescheduled = schedule.map(|seed| self.inputs.scenario.with_schedule(seed));
        let scenario = rescheduled.as_ref().unwrap_or(self.inputs.scenario);
        let mut trial = self.with_all_faults(scenario, options)?;
        let events = trial.run.world().events();
        trial.continue_until(self.earliest_end);
        let summary = trial.run.check_summary();
        let exits = summary.process_exits.iter().filter(|exit| {
            exit.justification.is_none() || justified_exits.contains(&Failure::of(&exit.violation))
        });
        let violations = summary
            .violations_and_repeats()
            .chain(exits.map(|exit| &exit.violation));
        let evidence = Evidence {
            stuck_at: (!trial.is_complete).then(|| trial.run.now()),
            ..Evidence::of(violations, events)
        };
        Some(Rerun::new(evidence, &summary))
    }
}

/// The releases that can run, and the changes of the options and of the scenario. Its fixes count only if they hold in the whole run.
fn releases_and_changes(inputs: ScenarioInputs<'_>) -> (BTreeSet<Release>, BugOverrides) {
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
    without.extend(options.bug_overrides.without.iter().cloned());
    with.retain(|id| !without.contains(id));
    let releases = scenario.releases().chain([default]).chain(options.release);
    (releases.collect(), BugOverrides { with, without })
}

/// The bug behind a violation in records that the scenario copies from real Kafka. No rerun can change those, so they must show it.
fn recorded_bug(
    inputs: ScenarioInputs<'_>,
    run: &ModelRun<'_>,
    violation: &Violation,
) -> Option<&'static str> {
    let mut lines = inputs.scenario.statements();
    if !lines.any(|line| matches!(line.command.value, Command::Timing(Timing::Write { .. }))) {
        return None;
    }
    let failure = Failure::of(violation);
    let rows = KNOWN_FAILURES
        .iter()
        .filter(|row| row.is_shown_by_records && failure.matches_known(row));
    let bug = rows
        .filter_map(|row| row.bug)
        .find(|bug| run.may_reach(bug) && run.releases.iter().any(|release| bug.is_in(*release)))?;
    run.occurs_without(&run.additions(), &failure)
        .then_some(bug.id)
}
