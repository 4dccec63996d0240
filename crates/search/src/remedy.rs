//! Tries the workaround of a known bug on a run that has hit it.
//!
//! The run is cut at its violation, and repeated twice: with the remedy, and with a control that only changes the timing. A remedy
//! helps if the failure is gone with it, and remains with the control.

mod edit;
mod table;

use std::collections::BTreeSet;

use determinism::Time;
use engine::ViolationFilter;
use engine::playback::{Options, StopRule};
use engine::run::Run;
use invariants::Violation;
use releases::Release;
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario, parse_command};

use self::edit::{Moment, TimedScript};
use crate::script::Script;
use crate::shrink::trial;
use crate::{Failure, ScenarioInputs};

/// How long a rerun goes on, so that a remedy which only delays the failure does not seem to remove it.
const AFTERMATH: Time = Time::from_secs(10);
/// Ends the faults that would keep any repair from working.
const END_OF_FAULTS: [&str; 4] = ["heal", "resume all", "disk all works", "disarm all"];

/// The steps that apply a workaround to a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Remedy {
    /// Commands after the failure, and the condition that must then hold. `NODE` stands for the node that has failed.
    Repair(&'static [&'static str], &'static str),
    /// A line of `server.properties` for every node.
    Set(&'static str, &'static str),
    /// A wait before each command with this word.
    WaitBefore(&'static str, Time),
    /// A wait after each command with this word.
    WaitAfter(&'static str, Time),
    /// A snapshot of every node after each request with this word.
    SnapshotAfter(&'static str),
    /// Every node runs this release, or the newest one of the scenario if that is later.
    Upgrade(Release),
}

/// What a rerun has shown about a remedy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum RemedyEffect {
    /// It cannot be applied to this run, or the failure is also gone in the control.
    #[default]
    Unknown,
    Helps,
    /// The failure remains, or another one comes.
    Fails,
}

impl ScenarioInputs<'_> {
    /// Reruns the scenario up to this violation of its run, with the remedy and with a control.
    pub fn try_remedy(self, remedy: Remedy, violation: &Violation) -> RemedyEffect {
        if self.has_jars() {
            return RemedyEffect::Unknown;
        }
        self.effect(remedy, violation).unwrap_or_default()
    }

    fn effect(self, remedy: Remedy, violation: &Violation) -> Option<RemedyEffect> {
        let (script, mut options) = (Script::of(self.scenario), self.plain_options());
        let stop = StopRule::Violation(ViolationFilter::Nothing, u64::MAX);
        let whole = trial(&script.scenario(), &options, self.files, stop).ok()?;
        let cut = TimedScript::until(&script.commands, whole.began(), violation.at);
        let instant = Time::from_millis(1);
        let (treated, control) = match remedy {
            Remedy::Repair(commands, goal) => return self.repair(&cut, violation, commands, goal),
            Remedy::Set(key, value) => (cut.clone().with_setting(key, value), cut),
            Remedy::WaitBefore(word, length) => (
                cut.paused(Moment::Before, word, length)?,
                cut.paused(Moment::Before, word, instant)?,
            ),
            Remedy::WaitAfter(word, length) => (
                cut.paused(Moment::After, word, length)?,
                cut.paused(Moment::After, word, instant)?,
            ),
            Remedy::SnapshotAfter(word) => {
                let paused = cut.paused(Moment::After, word, Time::from_secs(4))?;
                let key = "metadata.log.max.snapshot.interval.ms";
                (paused.clone().with_setting(key, "1000"), paused)
            }
            Remedy::Upgrade(release) => {
                let releases = self.scenario.releases().chain(options.release);
                options.release = releases
                    .chain([release])
                    .max_by_key(|release| release.base());
                (cut.clone(), cut)
            }
        };
        let ending = [Timing::RunFor(AFTERMATH).into()];
        let before =
            failures(&self.run_with(&control.followed_by(&ending), &self.plain_options())?);
        let after = failures(&self.run_with(&treated.followed_by(&ending), &options)?);
        let (failure, known) = (Failure::of(violation), &before | &failures(&whole.run));
        let summary = whole.run.check_summary();
        let is_repeat = summary.repeats().contains(violation);
        Some(
            match (before.contains(&failure), after.contains(&failure)) {
                (false, false) => RemedyEffect::Unknown,
                // An earlier cause has the same symptom.
                (_, true) if is_repeat => RemedyEffect::Unknown,
                (true, false) if after.is_subset(&known) => RemedyEffect::Helps,
                // The setting that forces the snapshots is no part of the workaround, and can be what fails.
                (true, false) if matches!(remedy, Remedy::SnapshotAfter(_)) => {
                    RemedyEffect::Unknown
                }
                _ => RemedyEffect::Fails,
            },
        )
    }

    fn repair(
        self,
        cut: &TimedScript,
        violation: &Violation,
        commands: &[&str],
        goal: &str,
    ) -> Option<RemedyEffect> {
        let node = violation.node.map(|node| node.to_string());
        let parse = |line: &str| match &node {
            Some(node) => parse_command(&line.replace("NODE", node)).ok(),
            None => parse_command(line).ok(),
        };
        let (cut, options) = (cut.ending_at(violation.at), self.plain_options());
        let outcome = |commands: &[&str]| {
            let lines = END_OF_FAULTS.iter().chain(commands).chain(&["run 30s"]);
            let lines: Vec<Command> = lines.map(|line| parse(line)).collect::<Option<_>>()?;
            let run = self.run_with(&cut.followed_by(&lines), &options)?;
            let goal = parse(&format!("expect {goal}"))?;
            Some((run.holds(goal.condition()?), failures(&run)))
        };
        let ((holds_anyway, before), (holds, after)) = (outcome(&[])?, outcome(commands)?);
        Some(match (holds_anyway, holds && after.is_subset(&before)) {
            (true, _) => RemedyEffect::Unknown,
            (false, true) => RemedyEffect::Helps,
            (false, false) => RemedyEffect::Fails,
        })
    }

    /// `None` if a command cannot be executed.
    fn run_with(self, scenario: &Scenario, options: &Options) -> Option<Run> {
        let trial = trial(scenario, options, self.files, StopRule::Stuck(Time::MAX)).ok()?;
        trial.is_complete.then_some(trial.run)
    }
}

/// The violations and the exits of a run.
fn failures(run: &Run) -> BTreeSet<Failure> {
    let summary = run.check_summary();
    let exits = summary.process_exits.iter().map(|exit| &exit.violation);
    let violations = summary.violations().iter().chain(exits);
    violations.map(Failure::of).collect()
}
