//! The seeds of the profile `upgrade`.

use std::collections::BTreeSet;

use engine::judge::{Accepted, Status};
use engine::run::BugOverrides;
use invariants::Skip;
use rehearse::upgrade::{BrokerPath, JudgedOutcome, Outcome, Path, Scope, Topology, run_with};
use releases::Release;
use search::upgrade::Checker;

use crate::result::{
    PathEnd, PathEvent, PathFailure, PathResult, Point, Replay, SeedResult, Transition, owned,
};
use crate::stored_checks::StoredChecks;

/// The estimated events of one audited path. Rehearsals do not count theirs.
const EVENTS_PER_PATH: u64 = 20_000;
const SEEDS_PER_CANDIDATE: u64 = 4;

#[derive(Clone, Debug)]
pub(crate) struct ProfilePaths {
    pub(crate) releases: Vec<Release>,
    pub(crate) scope: Scope,
    pub(crate) quirks: BugOverrides,
    pub(crate) with_brokers: bool,
}

impl ProfilePaths {
    fn path(&self, seed: u64) -> Path {
        Path::generate_with(seed, self.scope, &self.releases)
    }

    fn run(&self, path: &Path, seed: u64) -> Outcome {
        if self.with_brokers {
            BrokerPath::new(path.clone(), Topology::generate(seed)).run(seed, &self.quirks)
        } else {
            run_with(path, seed, &self.quirks)
        }
    }

    fn judge(&self, path: &Path, seed: u64, accepted: &Accepted) -> JudgedOutcome {
        JudgedOutcome::of(
            self.run(path, seed),
            &Checker::of(accepted.clone(), self.quirks.clone()),
        )
    }

    pub(crate) fn hash_of(&self, seed: u64) -> u64 {
        self.run(&self.path(seed), seed).rehearsal.hash
    }

    pub(crate) fn shrunk(&self, seed: u64, mut effort: u64, is_over: &dyn Fn() -> bool) -> Replay {
        let signature = |judged: &JudgedOutcome| {
            (
                judged.judgement.passed(),
                judged.causes.clone(),
                PathFailure::of(judged.decisive()),
            )
        };
        let mut best = self.judge(&self.path(seed), seed, &Accepted::All);
        let path = self.path(seed).shrink(|path| {
            // Removing a step changes the audit's random requests, on which the failure may depend, so try several seeds.
            (0..SEEDS_PER_CANDIDATE).any(|attempt| {
                effort = effort.saturating_sub(EVENTS_PER_PATH);
                let judged = (effort > 0 && !is_over())
                    .then(|| self.judge(path, seed.wrapping_add(attempt), &Accepted::All));
                let same =
                    judged.filter(|judged| signature(judged) == signature(&best) && !is_over());
                same.map(|judged| best = judged).is_some()
            })
        });
        let outcome = best.decisive();
        Replay {
            seed,
            hash: outcome.rehearsal.hash,
            scenario: outcome.scenario(),
            violations: outcome.violations().to_vec(),
            description: outcome.to_string(),
            steps: path.legs.iter().map(|leg| leg.step.to_string()).collect(),
        }
    }

    /// The hash, the outcome and the transitions come from the run without an audit, even if only the audited run fails.
    pub(crate) fn result(&self, seed: u64, accepted: &Accepted) -> SeedResult {
        let judged = self.judge(&self.path(seed), seed, accepted);
        let JudgedOutcome {
            outcome,
            causes,
            judgement,
            ..
        } = &judged;
        let is_expected = judgement.violations().next().is_none();
        let end = match is_expected {
            true if outcome.is_as_requested() => PathEnd::AsAsked,
            true => PathEnd::Stated,
            false if causes.is_empty() => PathEnd::Unknown,
            false => PathEnd::KnownCause,
        };
        let is_excused = judgement.with_status(Status::Accepted).next().is_some();
        let transitions = outcome
            .transitions()
            .into_iter()
            .map(|transition| Transition {
                from: transition.from.to_string(),
                to: transition.to.to_string(),
                step: transition.step.to_owned(),
                fault: transition.trouble,
            });
        let transitions: Vec<Transition> = transitions.collect();
        let points = transitions
            .iter()
            .map(|transition| Point::of_step(&transition.step, transition.fault.as_deref()));
        let fired = outcome
            .rehearsal
            .phases
            .iter()
            .filter(|phase| phase.troubled)
            .map(|_| PathEvent::FaultFired);
        let unsupported = outcome.beyond.map(|step| step.name().to_owned());
        SeedResult {
            seed,
            hash: outcome.rehearsal.hash,
            drawn: format!("{}{}", outcome.topology, outcome.path),
            reached: points.collect::<BTreeSet<_>>().into_iter().collect(),
            path: Some(PathResult {
                end,
                is_rejected: end == PathEnd::KnownCause && !is_excused,
                new_failure: (end == PathEnd::Unknown).then(|| PathFailure::of(judged.decisive())),
                causes: owned(causes.iter().copied()),
                ending: (unsupported.is_none() || is_expected)
                    .then(|| (unsupported, outcome.ending.name().to_owned())),
                transitions,
                outcome: judged.decisive().to_string(),
                events: fired
                    .chain(
                        outcome
                            .unfired_faults()
                            .iter()
                            .map(|_| PathEvent::FaultUnfired),
                    )
                    .collect(),
            }),
            excused: owned(causes.iter().copied().filter(|_| is_excused)),
            skipped: owned(judged.audited.is_none().then_some(Skip::Audit.name())),
            checks: StoredChecks::of(&judgement.checks()),
            ..SeedResult::default()
        }
    }
}
