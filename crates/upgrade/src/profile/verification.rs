//! Decides whether an upgrade path passes, for `kraftsim explore --profile upgrade` and for the library.

use crate::{Checker, Error};
use determinism::Time;
use engine::judge::{Checks, Exits, Judgement, Status};

use super::broker_path::BrokerPath;
use super::outcome::{Outcome, run_with_invariants};
use super::path::Path;

/// The normal run of a path, its audited rerun (which changes metadata and checks it against a model), and the verdict on both.
#[derive(Clone, Debug)]
#[doc(hidden)]
#[non_exhaustive]
pub struct JudgedOutcome {
    pub outcome: Outcome,
    pub audited: Option<Outcome>,
    pub causes: Vec<&'static str>,
    pub judgement: Judgement,
}

impl JudgedOutcome {
    /// Judges `outcome`: reruns it with the audit, and looks for the known bugs and findings that explain a failure.
    pub fn of(outcome: Outcome, checker: &Checker) -> Self {
        let audited = outcome.audited();
        // The two runs have different schedules, so each can have violations that the other lacks.
        let judgements = [Some(&outcome), audited.as_ref()].into_iter().flatten();
        let judgements: Vec<_> = judgements.map(|run| judge(run, checker)).collect();
        let mut causes = Vec::new();
        for entry in judgements.iter().flat_map(Judgement::violations) {
            let own = entry.causes.as_deref().unwrap_or_default();
            if own.is_empty() {
                causes.clear();
                break;
            }
            for cause in own {
                if !causes.contains(cause) {
                    causes.push(*cause);
                }
            }
        }
        let worst = judgements
            .into_iter()
            .max_by_key(|judgement| (judgement.result(), !judgement.passed()));
        JudgedOutcome {
            outcome,
            audited,
            causes,
            judgement: worst.unwrap_or_default(),
        }
    }

    /// The audited run if it has failed, and otherwise the normal run.
    pub fn deciding_outcome(&self) -> &Outcome {
        // A violation that the hash omits does not change how a run ends.
        let has_failure = |run: &Outcome| {
            let failure = self.judgement.first_failure();
            failure.is_some_and(|entry| run.all_violations().any(|it| *it == entry.violation))
        };
        self.audited
            .as_ref()
            .filter(|audited| {
                !audited.is_expected() || has_failure(audited) && !has_failure(&self.outcome)
            })
            .unwrap_or(&self.outcome)
    }

    fn into_result(self) -> Result<Checks, Error> {
        if let Some(why) = self.judgement.driver_failure() {
            Err(Error::DriverFailed(why.to_owned()))
        } else if self.judgement.passed() {
            Ok(self.judgement.checks())
        } else {
            Err(Error::ProfilePathFailed(Box::new(self.judgement)))
        }
    }
}

/// Judges the violations of one run, and its outcome.
fn judge(outcome: &Outcome, checker: &Checker) -> Judgement {
    let mut summary = outcome.rehearsal.check_summary.clone();
    let mut at_end = outcome.violations().to_vec();
    if at_end.is_empty() && !outcome.is_expected() {
        let phases = outcome.rehearsal.phases.iter();
        let end = phases.fold(Time::ZERO, |sum, phase| sum + phase.took);
        let unmet = format!(
            "the path ends with the outcome `{}`",
            outcome.kind().label()
        );
        at_end.extend(summary.report_unexpected_outcome(end, unmet));
    }
    let mut policy = checker.policy();
    // An exit that is no violation counts through the outcome, for which an unsupported step can excuse it.
    policy.exits = Exits::Violations;
    let mut judgement = Judgement::new(summary, policy);
    judgement.attribute(
        Status::Failed,
        &outcome.bug_overrides().with,
        |violations| outcome.causes_of(violations, |violation| at_end.contains(violation)),
    );
    judgement
}

impl Path {
    /// Runs the path, and returns the verdict of `kraftsim explore --profile upgrade`. Unlike [`run`](super::run), it includes the
    /// audit, and never excuses an injected bug.
    pub fn verify(&self, seed: u64, checker: &Checker) -> Result<Checks, Error> {
        self.check()
            .map_err(|error| Error::InvalidArgument(error.to_string()))?;
        let outcome = run_with_invariants(self, seed, checker.bugs()?, &checker.invariants());
        JudgedOutcome::of(outcome, checker).into_result()
    }
}

impl BrokerPath {
    /// Like [`Path::verify`].
    pub fn verify(&self, seed: u64, checker: &Checker) -> Result<Checks, Error> {
        self.path
            .check()
            .map_err(|error| Error::InvalidArgument(error.to_string()))?;
        let outcome = self.run_with_invariants(seed, checker.bugs()?, &checker.invariants());
        JudgedOutcome::of(outcome, checker).into_result()
    }
}
