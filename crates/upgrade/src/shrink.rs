//! Shrinks a failed path by steps, then by faults and nodes.

use engine::operator::RollOrder;
use itertools::Itertools;
use records::NodeId;
use releases::Release;
use scenario::action::{EnvironmentKind, QuorumKind};

use crate::checker::Checker;
use crate::error::Error;
use crate::execution::Execution;
use crate::expected::ExpectedState;
use crate::format::{EarlyUpgrade, FormatOptions};
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::step::{Mistake, Step};
use crate::verdict::Verdict;
use search::DEFAULT_EVENT_BUDGET;
use search::Failure;

/// The number of other seeds with which a simpler path is tried, for a failure that depends on the timing.
const OTHER_SEEDS: u64 = 8;
/// While a path has more steps than this, further seeds are tried until the budget is spent.
const TARGET_STEPS: usize = 5;

const SETUP_SIMPLIFICATIONS: [fn(&mut Setup); 13] = [
    |setup| setup.observers = 0,
    |setup| setup.voters = 1,
    |setup| setup.voters = setup.voters.min(3),
    |setup| setup.has_clients = false,
    |setup| setup.history = History::None,
    |setup| setup.history = setup.history.min(History::Metadata),
    |setup| setup.history = setup.history.min(History::Snapshots),
    |setup| setup.has_wildcard_listener = false,
    |setup| setup.metadata_version = Setup::new(setup.release).metadata_version,
    |setup| setup.touches_records = false,
    |setup| setup.has_maintenance = false,
    |setup| setup.zone_latency = None,
    |setup| setup.start_time = None,
];

const FORMAT_SIMPLIFICATIONS: [fn(&mut FormatOptions); 7] = [
    |format| *format = FormatOptions::default(),
    |format| format.leftover = None,
    |format| format.release = None,
    |format| format.feature = None,
    |format| format.scram_users = format.scram_users.saturating_sub(1),
    |format| format.has_default_version = false,
    |format| format.is_standalone = false,
];

impl UpgradePath {
    /// Replaces releases according to these `(old, new)` pairs; `None` if the resulting path is not supported.
    #[doc(hidden)]
    pub fn on_releases(&self, pairs: &[(Release, Release)]) -> Option<UpgradePath> {
        let mut path = self.clone();
        for release in path.releases_mut() {
            if let Some((_, new)) = pairs.iter().find(|(old, _)| old == release) {
                *release = *new;
            }
        }
        ExpectedState::after_each_step(&path).ok()?;
        Some(path)
    }

    /// Returns the valid paths that differ by one simplification: fewer steps, then fewer faults, then a smaller cluster.
    pub fn simpler(&self) -> Vec<UpgradePath> {
        let mut paths: Vec<UpgradePath> = Vec::new();
        let mut add = |change: &dyn Fn(&mut UpgradePath)| {
            let mut path = self.clone();
            change(&mut path);
            if path != *self
                && !paths.contains(&path)
                && ExpectedState::after_each_step(&path).is_ok()
            {
                paths.push(path);
            }
        };
        let count = self.steps.len();
        (1..count).for_each(|kept| add(&|path| path.steps.truncate(kept)));
        for length in [3, 2, 1] {
            (1..=count.saturating_sub(length))
                .for_each(|first| add(&|path| drop(path.steps.drain(first..first + length))));
        }
        // A roll in two parts becomes one. Neither part can go alone, if a step between them needs both releases.
        let rolls = (self.steps.iter()).positions(|planned| planned.step.release().is_some());
        for (first, second) in rolls.tuple_windows() {
            if let Step::PartialRoll(..) | Step::RollNodes(..) = self.steps[first].step {
                add(&|path| {
                    path.steps.remove(second);
                    let planned_steps = path.steps[first..second].iter_mut();
                    planned_steps.for_each(|planned| planned.step = simplify_step(planned.step));
                });
            }
        }
        // If the quorum starts as dynamic, the steps that migrate from a static quorum can be removed.
        if self.steps().contains(&Step::UseBootstrapServers) {
            add(&|path| {
                path.setup.quorum = QuorumKind::Dynamic;
                path.steps
                    .retain(|planned| planned.step != Step::UseBootstrapServers);
            });
        }
        add(&|path| (0..count).for_each(|number| path.steps[number].fault = None));
        (0..count).for_each(|number| add(&|path| path.steps[number].fault = None));
        for number in 1..count {
            add(&|path| path.steps[number].step = simplify_step(path.steps[number].step));
        }
        add(&|path| path.setup.brokers = Brokers::None);
        if let Brokers::Separate(_) = self.setup.brokers {
            add(&|path| path.setup.brokers = Brokers::Separate(1));
        }
        for simplify in SETUP_SIMPLIFICATIONS {
            add(&|path| simplify(&mut path.setup));
        }
        if self.setup.environment != EnvironmentKind::Ideal {
            add(&|path| {
                (path.setup.environment, path.setup.start_time) = (EnvironmentKind::Ideal, None);
            });
            add(&|path| path.setup.environment = EnvironmentKind::LAN);
        }
        add(&|path| path.configs.clear());
        (0..self.configs.len()).for_each(|index| add(&|path| drop(path.configs.remove(index))));
        add(&|path| path.setup.early_upgrade = None);
        add(&|path| {
            let upgrade = path.setup.early_upgrade.iter_mut();
            upgrade.for_each(|(_, moment)| *moment = EarlyUpgrade::BeforeStart);
        });
        for simplify in FORMAT_SIMPLIFICATIONS {
            add(&|path| simplify(&mut path.setup.format));
            add(&|path| simplify(&mut path.setup.later_format));
        }
        paths
    }
}

/// Returns a variant of `step` that is also valid in a smaller cluster.
fn simplify_step(step: Step) -> Step {
    match step {
        Step::Roll(release, _)
        | Step::PartialRoll(release, ..)
        | Step::RollNodes(release, _)
        | Step::Restart(release) => Step::Roll(release, RollOrder::LeaderLast),
        Step::RetireController(_) => Step::RetireController(NodeId(1)),
        Step::ReplaceController(_) => Step::ReplaceController(NodeId(1)),
        Step::Mistake(Mistake::UpgradeWhileOldNodeIsDown(level)) => {
            Step::Mistake(Mistake::Upgrade(level))
        }
        _ => step,
    }
}

fn failure_and_causes(verdict: &Verdict) -> Option<(Failure, Option<Vec<&'static str>>)> {
    let entry = verdict.decisive_violation()?;
    Some((Failure::of(&entry.violation), entry.causes.clone()))
}

impl Checker {
    /// Like [`Self::check`], but shrinks a failed path, and reports the verdict of the simplest path with the same failure.
    pub fn check_and_shrink(&self, path: &UpgradePath) -> Result<Verdict, Error> {
        match self.check(path) {
            Err(Error::Failed(verdict)) => {
                let simplest = self.shrink(*verdict, DEFAULT_EVENT_BUDGET, &|| false);
                Err(Error::Failed(Box::new(simplest)))
            }
            other => other,
        }
    }

    /// Shrinks until nothing simpler fails, `event_budget` events were simulated, or `should_stop` returns true.
    #[doc(hidden)]
    pub fn shrink(
        &self,
        verdict: Verdict,
        event_budget: u64,
        should_stop: &dyn Fn() -> bool,
    ) -> Verdict {
        let Some(target) = failure_and_causes(&verdict) else {
            return verdict;
        };
        // A shorter path could have only the bugs that are accepted.
        let outcome = verdict.outcome();
        self.minimize(verdict, event_budget, should_stop, |execution| {
            let unattributed = execution.judge(self.policy());
            let mut violations = unattributed.violations();
            let has_target = violations.any(|entry| Failure::of(&entry.violation) == target.0);
            let verdict = has_target.then(|| self.judge(&execution));
            verdict.filter(|verdict| {
                verdict.outcome() == outcome
                    && failure_and_causes(verdict).as_ref() == Some(&target)
            })
        })
    }

    /// Like [`Self::shrink`], but only preserves a violation whose [`invariants::signature`] is `target`.
    #[doc(hidden)]
    pub fn shrink_to(
        &self,
        verdict: Verdict,
        target: &str,
        event_budget: u64,
        should_stop: &dyn Fn() -> bool,
    ) -> Verdict {
        self.minimize(verdict, event_budget, should_stop, |execution| {
            Some(self.judge(&execution)).filter(|verdict| {
                let mut faults = verdict.judgement.logged_faults().iter();
                let mut violations = verdict.judgement.violations();
                violations.any(|entry| invariants::signature(&entry.violation) == target)
                    || faults.any(|fault| fault.signature == target)
            })
        })
    }

    fn minimize(
        &self,
        mut best: Verdict,
        mut event_budget: u64,
        should_stop: &dyn Fn() -> bool,
        reproduce: impl Fn(Execution<'_>) -> Option<Verdict>,
    ) -> Verdict {
        let mut seed_offset = 0;
        'search: while seed_offset <= OTHER_SEEDS || best.path.steps().len() > TARGET_STEPS {
            let mut candidates = best.path.simpler();
            candidates.retain(|path| {
                seed_offset <= OTHER_SEEDS || path.steps.len() < best.path.steps.len()
            });
            for mut path in candidates {
                if event_budget == 0 || should_stop() {
                    break 'search;
                }
                path.seed = path.seed.wrapping_add(seed_offset);
                let execution = self
                    .execute(&path)
                    .expect("the arguments were valid for the longer path");
                event_budget = event_budget.saturating_sub(execution.events().max(1));
                if let Some(simpler) = reproduce(execution).filter(|_| !should_stop()) {
                    (best, seed_offset) = (simpler, 0);
                    continue 'search;
                }
            }
            seed_offset += 1;
        }
        best
    }
}
