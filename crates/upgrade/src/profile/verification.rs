//! Decides whether an upgrade path passes, for `kraftsim explore --profile upgrade` and for the library.

use crate::{Checker, Error};
use determinism::Time;
use engine::judge::{Checks, Judgement, Status};
use invariants::{Breach, LIVENESS_PROPERTIES, Violation};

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
        let mut result = JudgedOutcome {
            audited: outcome.audited(),
            outcome,
            causes: Vec::new(),
            judgement: Judgement::default(),
        };
        let decisive = result.deciding_outcome();
        let mut violations = decisive.violations().to_vec();
        if !decisive.is_expected() {
            violations.extend(violations.is_empty().then(|| unexpected_outcome(decisive)));
            result.causes = decisive.causes();
        }
        let last_run = result.audited.as_ref().unwrap_or(&result.outcome);
        let mut summary = last_run.rehearsal.check_summary.clone();
        // An unsupported step can excuse process exits. `is_expected` has judged them already, so they must not count again.
        summary.exits = last_run.unhashed_violations().cloned().collect();
        summary.process_exits.clear();
        let unhashed: Vec<_> = last_run
            .unhashed_violations()
            .map(|violation| (violation, last_run.causes_of_unhashed(violation)))
            .collect();
        let hashed_causes = result.causes.clone();
        let is_explained = (violations.is_empty() || !hashed_causes.is_empty())
            && unhashed.iter().all(|(_, causes)| !causes.is_empty());
        if is_explained {
            let causes = unhashed.iter().flat_map(|(_, causes)| causes);
            for cause in causes {
                if !result.causes.contains(cause) {
                    result.causes.push(cause);
                }
            }
        } else {
            result.causes.clear();
        }
        result.judgement = Judgement::of(&violations, summary, checker.policy());
        let bugs = &result.outcome.bug_overrides().with;
        result.judgement.attribute(Status::Failed, bugs, |failed| {
            let causes = failed.iter().map(|violation| {
                let entry = unhashed.iter().find(|(other, _)| *other == violation);
                entry.map_or(&hashed_causes, |(_, causes)| causes).clone()
            });
            causes.collect()
        });
        result
    }

    /// The audited run if it has failed, and otherwise the normal run.
    pub fn deciding_outcome(&self) -> &Outcome {
        self.audited
            .as_ref()
            .filter(|audited| !audited.is_expected())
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

fn unexpected_outcome(outcome: &Outcome) -> Violation {
    let property = LIVENESS_PROPERTIES
        .iter()
        .find(|property| property.id == "LIVE-1")
        .expect("it is built in");
    let what = format!(
        "the path ends with the outcome `{}`",
        outcome.kind().label()
    );
    let phases = outcome.rehearsal.phases.iter();
    Violation {
        id: property.id,
        at: phases.fold(Time::ZERO, |sum, phase| sum + phase.took),
        node: None,
        breach: Breach::NoProgress {
            unmet: what.clone(),
        },
        what,
        sentence: property.sentence,
        source: property.source,
    }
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
