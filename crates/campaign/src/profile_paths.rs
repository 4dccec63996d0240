//! Runs and shrinks the upgrade paths of the `upgrade` profile.
//!
//! A path may be run a second time with an audit, which sends random admin requests to check the upgraded cluster.

use std::collections::BTreeSet;

use engine::judge::{AcceptedBugs, Status};
use engine::run::BugOverrides;
use invariants::Skip;
use releases::Release;
use upgrade::Checker;
use upgrade::profile::{BrokerPath, JudgedOutcome, Outcome, Path, Scope, Topology, run_with};

use crate::replay::Replay;
use crate::result::{
    CoveragePoint, PathEvent, PathFailure, PathOutcome, PathResult, SeedResult, Transition,
    to_strings,
};
use crate::stored_checks::StoredChecks;

/// The estimated number of events in one audited run, charged to the shrinking budget because path runs report no event count.
const EVENTS_PER_PATH: u64 = 20_000;
const SEEDS_PER_CANDIDATE: u64 = 4;

#[derive(Clone, Debug)]
pub(crate) struct ProfilePaths {
    pub(crate) releases: Vec<Release>,
    pub(crate) scope: Scope,
    pub(crate) bug_overrides: BugOverrides,
    pub(crate) with_brokers: bool,
}

impl ProfilePaths {
    fn path(&self, seed: u64) -> Path {
        Path::generate_with(seed, self.scope, &self.releases)
    }

    fn run(&self, path: &Path, seed: u64) -> Outcome {
        if self.with_brokers {
            BrokerPath::new(path.clone(), Topology::generate(seed)).run(seed, &self.bug_overrides)
        } else {
            run_with(path, seed, &self.bug_overrides)
        }
    }

    fn judge(&self, path: &Path, seed: u64, accepted: &AcceptedBugs) -> JudgedOutcome {
        JudgedOutcome::of(
            self.run(path, seed),
            &Checker::of(accepted.clone(), self.bug_overrides.clone()),
        )
    }

    pub(crate) fn run_and_hash(&self, seed: u64) -> u64 {
        self.run(&self.path(seed), seed).rehearsal.hash
    }

    pub(crate) fn shrink(
        &self,
        seed: u64,
        mut event_budget: u64,
        should_stop: &dyn Fn() -> bool,
    ) -> Replay {
        let identity = |judged: &JudgedOutcome| {
            (
                judged.judgement.passed(),
                judged.causes.clone(),
                PathFailure::of(judged),
            )
        };
        let mut smallest = self.judge(&self.path(seed), seed, &AcceptedBugs::All);
        let path = self.path(seed).shrink(|path| {
            // Removing a step changes the audit's random requests, on which the failure may depend, so try several seeds.
            (0..SEEDS_PER_CANDIDATE).any(|attempt| {
                event_budget = event_budget.saturating_sub(EVENTS_PER_PATH);
                let judged = (event_budget > 0 && !should_stop())
                    .then(|| self.judge(path, seed.wrapping_add(attempt), &AcceptedBugs::All));
                let same_failure = judged
                    .filter(|judged| identity(judged) == identity(&smallest) && !should_stop());
                same_failure.map(|judged| smallest = judged).is_some()
            })
        });
        let (outcome, judgement) = (smallest.deciding_outcome(), &smallest.judgement);
        let decisive = judgement.first_failure().or(judgement.violations().next());
        // The judgement also has a violation that only stands for an unexpected outcome.
        let decisive = outcome
            .all_violations()
            .find(|violation| decisive.is_some_and(|entry| entry.violation == **violation));
        Replay {
            decisive: decisive.cloned(),
            seed,
            hash: outcome.rehearsal.hash,
            scenario: outcome.scenario(),
            violations: outcome.all_violations().cloned().collect(),
            description: outcome.to_string(),
            steps: path
                .steps()
                .iter()
                .map(|entry| entry.step.to_string())
                .collect(),
        }
    }

    /// Runs a seed. The hash, the classification and the transitions come from the unaudited run, even if only the audited run fails.
    pub(crate) fn result(&self, seed: u64, accepted: &AcceptedBugs) -> SeedResult {
        let judged = self.judge(&self.path(seed), seed, accepted);
        let JudgedOutcome {
            outcome,
            causes,
            judgement,
            ..
        } = &judged;
        let has_no_violation = judgement.violations().next().is_none();
        let end = match has_no_violation {
            true if outcome.is_as_requested() => PathOutcome::Completed,
            true => PathOutcome::Documented,
            false if causes.is_empty() => PathOutcome::Unknown,
            false => PathOutcome::KnownCause,
        };
        let is_accepted = judgement.with_status(Status::Accepted).next().is_some()
            && judgement.first_failure().is_none();
        let transitions = outcome
            .transitions()
            .into_iter()
            .map(|transition| Transition {
                from: transition.from.to_string(),
                to: transition.to.to_string(),
                step: transition.step.to_owned(),
                fault: transition.trouble, // `trouble` names the injected fault.
            });
        let transitions: Vec<Transition> = transitions.collect();
        let points = transitions.iter().map(|transition| {
            CoveragePoint::of_step(&transition.step, transition.fault.as_deref())
        });
        let fired_faults = outcome
            .rehearsal
            .phases
            .iter()
            .filter(|phase| phase.fault_fired())
            .map(|_| PathEvent::FaultFired);
        let unfired_faults = vec![PathEvent::FaultUnfired; outcome.unfired_faults().len()];
        let unsupported_step = outcome
            .unsupported_operation()
            .map(|step| step.name().to_owned());
        let mut result = SeedResult {
            seed,
            hash: outcome.rehearsal.hash,
            description: format!("{}{}", outcome.topology, outcome.path),
            reached: points.collect::<BTreeSet<_>>().into_iter().collect(),
            path: Some(PathResult {
                end,
                is_rejected: end == PathOutcome::KnownCause && !is_accepted,
                new_failure: (end == PathOutcome::Unknown).then(|| PathFailure::of(&judged)),
                causes: to_strings(causes.iter().copied()),
                classification: (unsupported_step.is_none() || has_no_violation)
                    .then(|| (unsupported_step, outcome.kind().name().to_owned())),
                transitions,
                outcome: judged.deciding_outcome().to_string(),
                events: fired_faults.chain(unfired_faults).collect(),
            }),
            excused: to_strings(causes.iter().copied().filter(|_| is_accepted)),
            skipped: to_strings(judged.audited.is_none().then_some(Skip::Audit.name())),
            checks: StoredChecks::of(&judgement.checks()),
            ..SeedResult::default()
        };
        result.mark_injected(&self.bug_overrides.with);
        result
    }
}
