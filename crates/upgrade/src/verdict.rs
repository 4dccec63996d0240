//! [`Verdict`]: the result of running one upgrade path.

use std::fmt;

use determinism::Time;
use engine::describe::shell;
use engine::judge::{JudgedViolation, Judgement, RunResult, Status, describe_causes_of};
use engine::run::BugOverrides;
use itertools::Itertools;
use records::feature::KRAFT_VERSION;
use scenario::action::RELEASE_VERSION;
use scenario::{Command, Scenario};

use crate::execution::Execution;
use crate::fault::InjectedFault;
use crate::hazard::Hazard;
use crate::path::UpgradePath;
use crate::stage::Stage;
use crate::step::Step;
use crate::unsupported_step::{ClusterState, UnsupportedOperation};

/// Whether a path or one step is acceptable, from the best to the worst. [`Verdict::result`] does not depend on what is accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Outcome {
    /// The expected state was reached, no process exited unexpectedly, and no invariant was violated.
    Passed,
    /// Every violation has a known cause that the checker accepts.
    KnownHazard,
    /// At least one violation is not accepted.
    Failed,
}

impl Outcome {
    /// The name in JSON and in stored files.
    pub fn name(self) -> &'static str {
        match self {
            Outcome::Passed => "passed",
            Outcome::KnownHazard => "known hazard",
            Outcome::Failed => "failed",
        }
    }
}

fn label(outcome: Outcome, result: RunResult) -> String {
    match (outcome, result) {
        (Outcome::Failed, RunResult::KnownBug) => format!("{result}, not accepted"),
        _ => result.to_string(),
    }
}

/// What happened in one step.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StepReport {
    pub step: Step,
    /// Whether the step is acceptable. An invariant is reported only in the step that violates it first.
    pub outcome: Outcome,
    /// The step's result, whatever the checker accepts.
    pub result: RunResult,
    /// The injected fault; `None` if none was planned, or if the step fails even without a fault.
    pub fault: Option<InjectedFault>,
    /// For a rollback to the initial release, the stage that the upgrade had reached.
    pub rolls_back: Option<Stage>,
    /// For a feature upgrade that leaves a level too new for the initial release, the stage that the step reaches.
    pub prevents_rollback: Option<Stage>,
    /// Whether the step is an `upgrade --release-version` that makes a static quorum dynamic permanently (KAFKA-21426).
    pub makes_quorum_dynamic: bool,
    /// Whether the step formats a directory that the initial release cannot use, which ends the rollbacks that the levels still allow.
    pub format_prevents_rollback: bool,
}

/// The result of one path. `Display` prints its steps, and what went wrong.
#[derive(Clone)]
#[non_exhaustive]
pub struct Verdict {
    pub path: UpgradePath,
    /// The violations with their causes, and the result of each invariant.
    pub judgement: Judgement,
    /// The steps that were begun, from the first start on. A path ends at a step that cannot be completed.
    pub steps: Vec<StepReport>,
    /// The path's unsupported step, and the worst state of the cluster from it on; `None` unless the path has completed such a step.
    pub unsupported: Option<(UnsupportedOperation, ClusterState)>,
    /// The determinism hash of the run.
    pub hash: u64,
    pub events: u64,
    pub messages: u64,
    /// The simulated time.
    pub duration: std::time::Duration,
    /// The injected bugs without which the run is the same, so that it says nothing about them. Only [`crate::Checker::check`] fills this.
    pub without_effect: Vec<String>,
    script: Vec<Command>,
    bugs: BugOverrides,
}

/// The worst outcome and the worst result of the violations at some times.
fn worst(judgement: &Judgement, is_included: impl Fn(Time) -> bool) -> (Outcome, RunResult) {
    let mut included: Vec<_> = judgement.violations().collect();
    included.retain(|entry| is_included(entry.violation.at));
    let outcome = match included.iter().map(|entry| judgement.status(entry)).max() {
        None => Outcome::Passed,
        Some(Status::Accepted) => Outcome::KnownHazard,
        Some(_) => Outcome::Failed,
    };
    let results = included.iter().map(|entry| judgement.result_of(entry));
    (outcome, results.max().unwrap_or(RunResult::Passed))
}

impl Verdict {
    pub(crate) fn of(
        execution: &Execution<'_>,
        judgement: Judgement,
        script: Vec<Command>,
    ) -> Self {
        let (path, states, executed) = (execution.path, &execution.states, &execution.executed);
        let steps = executed.iter().enumerate().map(|(number, (_, fault))| {
            let step = path.steps[number].step;
            let upgrade = match step {
                Step::Upgrade(update) => Some(update),
                _ => None,
            };
            let (before, after) = (&states[number.saturating_sub(1)], &states[number]);
            let is_of_step = |at| executed.iter().position(|(end, _)| at <= *end) == Some(number);
            let (outcome, result) = worst(&judgement, is_of_step);
            StepReport {
                step,
                outcome,
                result,
                fault: *fault,
                rolls_back: (before.stage)
                    .filter(|_| after.stage.is_none() && after.unsupported.is_none()),
                prevents_rollback: upgrade
                    .filter(|_| after.has_newer_levels())
                    .map(|update| before.stage_of(update)),
                format_prevents_rollback: matches!(
                    step,
                    Step::AddController | Step::ReplaceController(_)
                ) && after.has_newer_format()
                    && !before.has_newer_format(),
                makes_quorum_dynamic: upgrade
                    .is_some_and(|update| update.feature == RELEASE_VERSION)
                    && before.level(KRAFT_VERSION) < after.level(KRAFT_VERSION),
            }
        });
        let operation = states.last().and_then(|state| state.unsupported);
        let aftermath = execution.aftermath.as_ref();
        Verdict {
            path: path.clone(),
            unsupported: operation.zip(aftermath.and_then(|aftermath| aftermath.state)),
            steps: steps.collect(),
            judgement,
            hash: execution.cluster.run.hash(),
            events: execution.events(),
            messages: execution.cluster.run.world().messages_sent(),
            duration: std::time::Duration::from_micros(execution.cluster.run.now().as_micros()),
            without_effect: Vec::new(),
            bugs: execution.bugs.clone(),
            script,
        }
    }

    /// Whether the path has passed, hit a known bug, or failed, whatever the checker accepts. It is "as expected" if an unsupported step
    /// has not ended as requested, but in a way that the step allows.
    pub fn result(&self) -> RunResult {
        match self.unsupported {
            None | Some((_, ClusterState::AsRequested)) => self.judgement.result(),
            Some(_) => self.judgement.result().max(RunResult::AsExpected),
        }
    }

    /// The worst outcome of any step.
    pub fn outcome(&self) -> Outcome {
        worst(&self.judgement, |_| true).0
    }

    /// The known Kafka problems that the path has hit, accepted or not.
    pub fn hazards(&self) -> Vec<Hazard> {
        let violations = self.judgement.violations();
        let names = violations.flat_map(|entry| entry.causes.iter().flatten().copied());
        names.sorted().dedup().filter_map(Hazard::named).collect()
    }

    /// The violation that decides the outcome. Failures rank before accepted violations, new before known, and then earlier before later.
    pub fn decisive_violation(&self) -> Option<&JudgedViolation> {
        self.judgement.violations().min_by_key(|entry| {
            let is_known = entry.causes.iter().flatten().next().is_some();
            let is_accepted = self.judgement.status(entry) != Status::Failed;
            (is_accepted, is_known, entry.violation.at)
        })
    }

    /// The command that repeats this run, and fails for every violation; `None` for a path on jars, which the command could not find.
    /// It does not check custom invariants.
    pub fn command(&self) -> Option<String> {
        let releases = self.path.releases();
        let (newest, text) = (releases.last()?, self.path.to_text());
        let [from, to, text] =
            [self.path.setup.release.name(), newest.name(), &text].map(shell::path);
        let flags = [("with", &self.bugs.with), ("without", &self.bugs.without)].into_iter();
        let flags = flags.flat_map(|(flag, ids)| {
            ids.iter()
                .map(move |id| format!(" --{flag} {}", shell::path(id)))
        });
        let (seed, flags) = (self.path.seed, flags.collect::<String>());
        (!self.path.has_jars()).then(|| {
            format!("kraftsim explore --from {from} --to {to} --seed {seed}{flags} --steps {text}")
        })
    }

    /// The seed of the path, and how to repeat its run.
    pub(crate) fn describe_repetition(&self) -> String {
        let seed = self.path.seed;
        let is_custom = |entry: &JudgedViolation| {
            invariants::Invariants::required_input(entry.violation.id).is_none()
        };
        match self
            .command()
            .filter(|_| !self.judgement.failures().all(is_custom))
        {
            Some(command) => format!("seed {seed}; again: {command}"),
            None => format!(
                "seed {seed}; again: checker.check(&UpgradePath::parse({seed}, {:?})?)",
                self.path.to_text()
            ),
        }
    }

    /// The run as a scenario for `kraftsim run` and `kraftsim step`, with the same hash. It does not check custom invariants.
    pub fn scenario(&self) -> Scenario {
        Scenario::from_commands(&self.path.to_string(), &self.script)
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let result = label(self.outcome(), self.result());
        write!(f, "{result}: {}", self.path.describe_cluster())?;
        if self.path.has_precautions() {
            write!(f, "; with the precautions")?;
        }
        if !self.without_effect.is_empty() {
            write!(f, "; {} changed no run", self.without_effect.join(" and "))?;
        }
        for (number, planned) in self.path.steps.iter().enumerate() {
            let report = self.steps.get(number);
            let fault = report.and_then(|report| Some(format!("; {}", report.fault?)));
            let outcome = match report.map(|report| (report.outcome, report.result)) {
                Some((Outcome::Passed, _)) if planned.step == Step::Start && fault.is_none() => {
                    continue;
                }
                Some((Outcome::Passed, _)) => String::new(),
                Some((outcome, result)) => format!("  <- {}", label(outcome, result)),
                None => "  <- not reached".to_owned(),
            };
            let (step, fault) = (planned.step, fault.unwrap_or_default());
            write!(f, "\n  {number}. {step}{fault}{outcome}")?;
        }
        if let Some((_, state)) = self.unsupported {
            write!(f, "\n  outcome: {}", state.name())?;
        }
        for entry in self.judgement.violations() {
            write!(f, "\n  {}", entry.violation)?;
            let causes = entry.causes.as_deref().unwrap_or_default();
            if !self.path.has_jars() || !causes.is_empty() {
                write!(f, "; {}", describe_causes_of(&entry.violation, causes))?;
            } else if let likely @ [_, ..] = &self
                .judgement
                .likely_causes(&entry.violation, &self.path.releases())[..]
            {
                write!(f, "; probably {}", likely.join(" or "))?;
            }
        }
        let mut faults = self.judgement.logged_faults().iter();
        faults.try_for_each(|fault| write!(f, "\n  warning: {fault}"))
    }
}

impl fmt::Debug for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
