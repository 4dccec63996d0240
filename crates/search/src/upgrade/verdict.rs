//! [`Verdict`]: the result of one path.

use std::collections::BTreeSet;
use std::fmt;

use determinism::Time;
use engine::judge::{JudgedViolation, Judgement, Status, describe_causes};
use records::feature::KRAFT_VERSION;
use scenario::action::RELEASE_VERSION;
use scenario::{Command, Scenario};

use super::execution::Execution;
use super::fault::InjectedFault;
use super::hazard::Hazard;
use super::path::UpgradePath;
use super::stage::Stage;
use super::step::Step;

/// The result of a path or of one step, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Outcome {
    /// It had the promised effect, no process exited, and no invariant was violated.
    Passed,
    /// It went wrong, but only for known causes that the checker accepts.
    KnownHazard,
    /// It went wrong for another cause.
    Failed,
}

impl Outcome {
    /// The name in text and JSON.
    pub fn name(self) -> &'static str {
        match self {
            Outcome::Passed => "passed",
            Outcome::KnownHazard => "known hazard",
            Outcome::Failed => "failed",
        }
    }
}

/// What happened in one step.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StepReport {
    /// What the operator did.
    pub step: Step,
    /// Its result. An invariant is reported only in the step that violates it first.
    pub outcome: Outcome,
    /// Its fault. There is none if the step cannot be completed even without it.
    pub fault: Option<InjectedFault>,
    /// If it returns to the first release: how far the upgrade had come.
    pub rolls_back: Option<Stage>,
    /// If it is an upgrade after which a level is too new for the first release: the stage that it reaches.
    pub prevents_rollback: Option<Stage>,
    /// Whether it is an `upgrade --release-version` that makes a static quorum dynamic for good (KAFKA-21426).
    pub makes_quorum_dynamic: bool,
}

/// The result of one path. `Display` prints its steps, and what went wrong.
#[derive(Clone)]
#[non_exhaustive]
pub struct Verdict {
    /// The path that has run.
    pub path: UpgradePath,
    /// The violations with their causes, and the result of each invariant.
    pub judgement: Judgement,
    /// The steps that were begun, from the first start on. A path ends at a step that cannot be completed.
    pub steps: Vec<StepReport>,
    /// The determinism hash of the run.
    pub hash: u64,
    /// The number of simulated events.
    pub events: u64,
    /// The number of messages between nodes.
    pub messages: u64,
    /// The simulated time.
    pub duration: std::time::Duration,
    script: Vec<Command>,
}

fn worst(judgement: &Judgement, is_included: impl Fn(Time) -> bool) -> Outcome {
    let included = judgement
        .violations()
        .filter(|judged| is_included(judged.violation.at));
    match included.map(|judged| judgement.status(judged)).max() {
        None => Outcome::Passed,
        Some(Status::Accepted) => Outcome::KnownHazard,
        Some(_) => Outcome::Failed,
    }
}

impl Verdict {
    pub(super) fn of(execution: Execution<'_>, judgement: Judgement) -> Self {
        let Execution {
            path,
            states,
            executed,
            ..
        } = &execution;
        let steps = executed.iter().enumerate().map(|(number, (_, fault))| {
            let step = path.steps[number].step;
            let upgrade = match step {
                Step::Upgrade(update) => Some(update),
                _ => None,
            };
            let (before, after) = (&states[number.saturating_sub(1)], &states[number]);
            StepReport {
                step,
                outcome: worst(&judgement, |at| {
                    executed.iter().position(|(end, _)| at <= *end) == Some(number)
                }),
                fault: *fault,
                rolls_back: before.stage.filter(|_| after.stage.is_none()),
                prevents_rollback: upgrade
                    .filter(|_| after.has_newer_levels())
                    .map(|update| before.stage_of(update)),
                makes_quorum_dynamic: upgrade
                    .is_some_and(|update| update.feature == RELEASE_VERSION)
                    && before.level(KRAFT_VERSION) < after.level(KRAFT_VERSION),
            }
        });
        Verdict {
            path: (*path).clone(),
            steps: steps.collect(),
            judgement,
            hash: execution.cluster.run.hash(),
            events: execution.events(),
            messages: execution.cluster.run.world().messages_sent(),
            duration: std::time::Duration::from_micros(execution.cluster.run.now().as_micros()),
            script: execution.cluster.into_script().0,
        }
    }

    /// The worst result of any step.
    pub fn outcome(&self) -> Outcome {
        worst(&self.judgement, |_| true)
    }

    /// The known bugs and findings that the path has hit, accepted or not.
    pub fn hazards(&self) -> Vec<Hazard> {
        let names: BTreeSet<_> = self
            .judgement
            .violations()
            .flat_map(|judged| judged.causes.iter().flatten())
            .collect();
        names
            .into_iter()
            .filter_map(|name| Hazard::named(name))
            .collect()
    }

    /// The earliest of the worst violations: a new one if there is one, and an accepted one only if there is no other.
    pub fn decisive_violation(&self) -> Option<&JudgedViolation> {
        self.judgement.violations().min_by_key(|judged| {
            let is_known = judged
                .causes
                .as_ref()
                .is_some_and(|causes| !causes.is_empty());
            (
                self.judgement.status(judged) != Status::Failed,
                is_known,
                judged.violation.at,
            )
        })
    }

    /// The run as a scenario for `kraftsim run` and `kraftsim step`, with the same hash. It lacks the caller's invariants.
    pub fn scenario(&self) -> Scenario {
        Scenario::made(&self.path.to_string(), &self.script).in_version(scenario::VERSION)
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.outcome().name(), self.path.setup)?;
        for (number, planned) in self.path.steps.iter().enumerate() {
            let report = self.steps.get(number);
            let fault = report
                .and_then(|report| report.fault)
                .map(|fault| format!("; {fault}"));
            let outcome = match report.map(|report| report.outcome) {
                Some(Outcome::Passed) if number == 0 && fault.is_none() => continue,
                Some(Outcome::Passed) => String::new(),
                outcome => format!("  <- {}", outcome.map_or("not reached", Outcome::name)),
            };
            write!(
                f,
                "\n  {number}. {}{}{outcome}",
                planned.step,
                fault.unwrap_or_default()
            )?;
        }
        for judged in self.judgement.violations() {
            write!(f, "\n  {}", judged.violation)?;
            if !self.path.has_jars() {
                write!(
                    f,
                    "; {}",
                    describe_causes(judged.causes.as_deref().unwrap_or_default())
                )?;
            } else if let likely @ [_, ..] = &self
                .judgement
                .likely_causes(&judged.violation, &self.path.releases())[..]
            {
                write!(f, "; probably {}", likely.join(" or "))?;
            }
        }
        Ok(())
    }
}

impl fmt::Debug for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
