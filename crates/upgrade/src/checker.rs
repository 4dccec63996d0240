//! [`Checker`]: runs an upgrade path, and decides whether it passed.

use std::sync::Arc;

use engine::judge::{AcceptedBugs, Policy};
use engine::run::BugOverrides;
use invariants::known_failures::KnownFailure;
use invariants::{CustomInvariant, Symptom};
use node::ExitReason;
use releases::Rules;

use crate::error::Error;
use crate::execution::Execution;
use crate::hazard::Hazard;
use crate::path::UpgradePath;
use crate::verdict::Verdict;
use scenario::Scenario;
use search::generated_verdict;

/// Runs upgrade paths with all built-in invariants, and audits the metadata after each step. Invalid arguments of the builder methods are
/// reported by [`Self::check`].
#[derive(Clone, Debug)]
#[non_exhaustive]
#[must_use]
pub struct Checker {
    accepted: AcceptedBugs,
    accepted_signatures: Vec<String>,
    bugs: BugOverrides,
    invariants: Vec<Arc<dyn CustomInvariant>>,
    error: Option<Error>,
}

impl Checker {
    /// Creates a checker that fails on any violation, even one that a known Kafka bug causes, like `explore`.
    pub fn strict() -> Self {
        Checker::of(AcceptedBugs::NONE, BugOverrides::default())
    }

    /// Creates a checker that fails only on new or injected bugs, like `explore --accept all`.
    pub fn accepting_known_hazards() -> Self {
        Checker::of(AcceptedBugs::All, BugOverrides::default())
    }

    /// Creates a checker without validating the bug names in `accepted` and `bugs`.
    #[doc(hidden)]
    pub fn of(accepted: AcceptedBugs, bugs: BugOverrides) -> Self {
        Checker {
            accepted,
            accepted_signatures: Vec::new(),
            bugs,
            invariants: Vec::new(),
            error: None,
        }
    }

    /// Also accepts the known bug of this name, such as `first-level-too-old`.
    pub fn accept(mut self, hazard: &str) -> Self {
        match (Hazard::named(hazard), &mut self.accepted) {
            (Some(known), AcceptedBugs::Exactly(names)) => {
                names.extend([known.name.to_owned()]);
            }
            (Some(_), _) => {}
            (None, _) => self.record_error(format!(
                "`{hazard}` is no known bug; `kraftsim explain` lists them"
            )),
        }
        self
    }

    /// Also accepts the violations with this [`invariants::signature`] if a node runs real Kafka jars, where causes are unknown.
    pub fn accept_signature(mut self, signature: &str) -> Self {
        self.accepted_signatures.push(signature.to_owned());
        self
    }

    /// Injects a known bug or a mutant (an artificial bug) into every release. A failure that it causes is never accepted.
    pub fn with_bug(mut self, bug: &str) -> Self {
        let id = self.resolve_bug(bug);
        self.bugs.with.extend(id);
        self
    }

    /// Fixes a known bug in every release.
    pub fn without_bug(mut self, bug: &str) -> Self {
        let id = self.resolve_bug(bug);
        self.bugs.without.extend(id);
        self
    }

    /// Checks a fresh copy of this invariant on each path. Its violation is never accepted.
    pub fn with_invariant(mut self, invariant: impl CustomInvariant + 'static) -> Self {
        let id = invariant.id();
        if invariants::Invariants::required_input(id).is_some() {
            let message = format!("{id} is a built-in invariant; give yours another id");
            self.record_error(message);
        }
        self.invariants.push(Arc::new(invariant));
        self
    }

    /// Runs a path. The result is [`Error::Failed`] unless it has passed, or hit only known bugs that are accepted.
    pub fn check(&self, path: &UpgradePath) -> Result<Verdict, Error> {
        let mut verdict = self.verdict(path)?;
        if let Some(reason) = verdict.judgement.driver_failure() {
            Err(Error::DriverFailed(reason.to_owned()))
        } else if verdict.judgement.passed() {
            let has_no_effect = |id: &&String| {
                let mut others = self.clone();
                others.bugs.with.retain(|other| other != *id);
                others
                    .execute(path)
                    .is_ok_and(|rerun| rerun.cluster.run.hash() == verdict.hash)
            };
            let without_effect = self.bugs.with.iter().filter(has_no_effect);
            verdict.without_effect = without_effect.cloned().collect();
            Ok(verdict)
        } else {
            Err(Error::Failed(Box::new(verdict)))
        }
    }

    /// Like [`Self::check`], but returns the verdict of a failed path as `Ok`.
    #[doc(hidden)]
    pub fn verdict(&self, path: &UpgradePath) -> Result<Verdict, Error> {
        Ok(self.judge(&self.execute(path)?))
    }

    /// The injected and fixed bugs, or the first invalid argument.
    #[doc(hidden)]
    pub fn bugs(&self) -> Result<&BugOverrides, Error> {
        self.error.clone().map_or(Ok(&self.bugs), Err)
    }

    /// The caller's invariants.
    #[doc(hidden)]
    pub fn invariants(&self) -> Vec<&dyn CustomInvariant> {
        self.invariants.iter().map(Arc::as_ref).collect()
    }

    /// The policy that decides whether a path fails: that of `kraftsim run`, plus the accepted known bugs and findings.
    pub fn policy(&self) -> Policy {
        let mut policy = Policy::default();
        policy.accepted = self.accepted.clone();
        policy.accepting_stops()
    }

    pub(crate) fn execute<'a>(&'a self, path: &'a UpgradePath) -> Result<Execution<'a>, Error> {
        self.validate(path.releases())?;
        Ok(Execution::of(path, &self.bugs, &self.invariants()))
    }

    /// Checks that the injected bugs and rule overrides (`rule=value`) can be applied to each of these releases.
    #[doc(hidden)]
    pub fn validate(
        &self,
        releases: impl IntoIterator<Item = releases::Release>,
    ) -> Result<(), Error> {
        let bugs = self.bugs()?;
        let refuses_configuration = |known: &KnownFailure| {
            known.matches(Symptom::ProcessExits, Some(ExitReason::Configuration))
        };
        if let Some(id) = bugs.with.iter().find(|id| {
            id.starts_with("config.") || KnownFailure::named(id).is_some_and(refuses_configuration)
        }) {
            let message = format!(
                "{id} in every release makes the configurations invalid; upgrade to a release or a rule set that has it"
            );
            return Err(Error::InvalidArgument(message));
        }
        for release in releases {
            if release.runs_on_jars() && !bugs.is_empty() {
                let message =
                    format!("known bugs and rules cannot be switched in the jars of {release}");
                return Err(Error::InvalidArgument(message));
            }
            let rules = bugs.rules(release).map_err(Error::invalid)?;
            if bugs.with.iter().any(|id| id.contains('=')) {
                rules.check().map_err(Error::invalid)?;
            }
        }
        Ok(())
    }

    pub(crate) fn judge(&self, execution: &Execution<'_>) -> Verdict {
        let mut policy = self.policy();
        if execution.cluster.run.has_real_node() {
            policy
                .accepted_signatures
                .clone_from(&self.accepted_signatures);
        }
        let script = execution.script(&policy);
        let scenario = || Scenario::from_commands("", &script);
        let judgement = generated_verdict(execution.judge(policy), execution.events(), scenario);
        Verdict::of(execution, judgement, script)
    }

    fn resolve_bug(&mut self, name: &str) -> Option<String> {
        let message = match Rules::known_bug(name).map(str::to_owned) {
            Ok(id) if self.bugs.with.contains(&id) || self.bugs.without.contains(&id) => {
                format!("{id} is named twice; either inject it or fix it")
            }
            Ok(id) => return Some(id),
            Err(_) if Hazard::named(name).is_some() => {
                format!("{name} is a known bug that cannot be injected or fixed")
            }
            Err(error) => match error.hint() {
                Some(hint) => format!("{error}; {hint}"),
                None => error.to_string(),
            },
        };
        self.record_error(message);
        None
    }

    fn record_error(&mut self, message: String) {
        self.error.get_or_insert(Error::InvalidArgument(message));
    }
}
