//! Runs and shrinks the upgrade paths that `explore --from … --to …` generates.

use std::collections::BTreeSet;

use engine::judge::{AcceptedBugs, RunResult};
use engine::run::BugOverrides;
use releases::Release;
use upgrade::{Checker, Generator, Outcome, Precaution, UpgradePath, Verdict};

use crate::path_result::{PathEvent, PathFailure, PathOutcome, PathResult};
use crate::replay::Replay;
use crate::result::{CoveragePoint, SeedResult, to_strings};

#[derive(Clone, Debug)]
pub(crate) struct GeneratedPaths {
    pub(crate) generator: Generator,
    pub(crate) bug_overrides: BugOverrides,
    pub(crate) releases: BTreeSet<Release>,
}

struct PathRuns {
    first: Verdict,
    retry: Option<Verdict>,
}

impl PathRuns {
    /// The worse run, and the other one. Both count.
    fn by_rank(self) -> (Verdict, Option<Verdict>) {
        let rank = |verdict: &Verdict| {
            let mut failures = verdict.judgement.failures();
            let is_new = failures.any(|entry| verdict.judgement.causes_of(entry).is_empty());
            (
                is_new,
                verdict.result() == RunResult::Failed,
                !verdict.judgement.passed(),
            )
        };
        match self.retry {
            Some(retry) if rank(&retry) > rank(&self.first) => (retry, Some(self.first)),
            retry => (self.first, retry),
        }
    }
}

impl GeneratedPaths {
    pub(crate) fn checker(&self, accepted: &AcceptedBugs) -> Checker {
        Checker::of(accepted.clone(), self.bug_overrides.clone())
    }

    /// Runs the path of a seed. If it hits a hazard of the checklist, it runs again with the precautions.
    fn runs(&self, seed: u64, accepted: &AcceptedBugs) -> PathRuns {
        let check = |path: &UpgradePath| {
            let verdict = self.checker(accepted).verdict(path);
            verdict.expect("the campaign has validated its arguments")
        };
        let path = self.generator.generate(seed);
        let path = path.expect("the campaign has validated its arguments");
        let first = check(&path);
        let has_jars = path.releases().into_iter().any(Release::runs_on_jars);
        let is_retried =
            !has_jars && !path.has_precautions() && avoidable_hazards(&first).next().is_some();
        let precautions = Precaution::ALL.map(|(precaution, _)| precaution);
        let retry = is_retried.then(|| check(&path.with_precautions(precautions)));
        PathRuns { first, retry }
    }

    /// The run that decides the result of a seed.
    pub(crate) fn verdict(&self, seed: u64, accepted: &AcceptedBugs) -> Verdict {
        self.runs(seed, accepted).by_rank().0
    }

    pub(crate) fn shrink(
        &self,
        (seed, signature): (u64, Option<&str>),
        accepted: &AcceptedBugs,
        event_budget: u64,
        should_stop: &dyn Fn() -> bool,
    ) -> Replay {
        let (checker, verdict) = (self.checker(accepted), self.verdict(seed, accepted));
        let verdict = match signature {
            Some(signature) => checker.shrink_to(verdict, signature, event_budget, should_stop),
            None => checker.shrink(verdict, event_budget, should_stop),
        };
        let violations = verdict.judgement.violations();
        let early_upgrade = verdict
            .path
            .setup()
            .early_upgrade
            .map(|(release, moment)| format!("upgrade to {release} {moment}"));
        let precautions =
            (verdict.path.has_precautions()).then(|| "take the precautions".to_owned());
        let steps = verdict.path.describe_steps();
        Replay {
            seed,
            hash: verdict.hash,
            scenario: verdict.scenario(),
            violations: violations.map(|entry| entry.violation.clone()).collect(),
            repeats: Vec::new(),
            decisive: verdict
                .decisive_violation()
                .map(|entry| entry.violation.clone()),
            description: format!("{verdict}\n"),
            steps: precautions
                .into_iter()
                .chain(early_upgrade)
                .chain(steps)
                .collect(),
        }
    }

    pub(crate) fn result(&self, seed: u64, accepted: &AcceptedBugs) -> SeedResult {
        let runs = self.runs(seed, accepted);
        let events = self.events(&runs);
        let (verdict, other) = runs.by_rank();
        let (judgement, decisive) = (&verdict.judgement, verdict.decisive_violation());
        let causes = to_strings(decisive.map_or_default(|entry| judgement.causes_of(entry)));
        let end = match decisive {
            None if verdict.result() == RunResult::AsExpected => PathOutcome::Documented,
            None => PathOutcome::Completed,
            Some(_) if causes.is_empty() => PathOutcome::Unknown,
            Some(_) => PathOutcome::KnownCause,
        };
        let points = verdict.steps.iter().map(|report| {
            let fired_fault = report.fault.filter(|fault| fault.has_fired);
            CoveragePoint::of_step(
                &report.step.kind(),
                fired_fault.map(|fault| fault.kind.name()),
            )
        });
        let mut result = SeedResult {
            seed,
            hash: verdict.hash,
            description: verdict.path.to_string(),
            reached: points.collect::<BTreeSet<_>>().into_iter().collect(),
            path: Some(PathResult {
                end,
                is_rejected: end == PathOutcome::KnownCause && !judgement.passed(),
                new_failure: decisive
                    .filter(|_| end == PathOutcome::Unknown)
                    .map(|entry| PathFailure::of_violation(&entry.violation)),
                causes,
                classification: verdict.unsupported.map(|(operation, state)| {
                    (Some(operation.name().to_owned()), state.name().to_owned())
                }),
                transitions: Vec::new(),
                outcome: format!("{verdict}\n"),
                events,
            }),
            events: verdict.events,
            messages: verdict.messages,
            simulated_us: verdict.duration.as_micros() as u64,
            ..SeedResult::of(judgement)
        };
        if let Some(other) = other {
            result.add_run(&other.judgement, other.hash);
        }
        result.mark_injected(&self.bug_overrides.with);
        result.record_jar_violations(judgement, &verdict.path.releases(), accepted);
        result
    }

    fn events(
        &self,
        PathRuns {
            first: verdict,
            retry,
        }: &PathRuns,
    ) -> Vec<PathEvent> {
        let hazards = (retry.iter().chain([verdict]))
            .flat_map(Verdict::hazards)
            .map(|hazard| hazard.name.to_owned());
        let mut once_per_path: BTreeSet<_> = hazards
            .filter(|name| !self.bug_overrides.with.contains(name))
            .map(PathEvent::Hazard)
            .collect();
        let (mut events, mut all_passed) = (Vec::new(), true);
        for report in &verdict.steps {
            match report.fault {
                Some(fault) if fault.has_fired => events.push(PathEvent::FaultFired),
                Some(_) => events.push(PathEvent::FaultUnfired),
                None => {}
            }
            // Each invariant reports only its first violation, so a rollback that passes after a failed step is not counted.
            if all_passed || report.outcome != Outcome::Passed {
                // The table of rollbacks is the same whatever is accepted.
                let outcome = match report.result {
                    RunResult::KnownBug => Outcome::KnownHazard,
                    _ => report.outcome,
                };
                let rollback = |stage| PathEvent::rollback(stage, Some(outcome));
                events.extend(report.rolls_back.map(rollback));
            }
            all_passed &= report.outcome == Outcome::Passed;
            if let Some(stage) = report.prevents_rollback {
                once_per_path.insert(PathEvent::rollback(stage, None));
            }
            if report.format_prevents_rollback {
                once_per_path.insert(PathEvent::NewerFormat);
            }
            if report.makes_quorum_dynamic && report.outcome == Outcome::Passed {
                once_per_path.insert(PathEvent::MadeDynamic);
            }
        }
        if verdict.path.setup().early_upgrade.is_some() {
            events.push(PathEvent::EarlyUpgrade);
        }
        events.extend(once_per_path);
        if let Some(retry) = retry {
            events.extend(avoidable_hazards(verdict).map(PathEvent::Retried));
            events.extend(avoidable_hazards(retry).map(PathEvent::Remains));
        }
        events
    }
}

/// The names of the hazards of a run against which there is a precaution.
fn avoidable_hazards(verdict: &Verdict) -> impl Iterator<Item = String> {
    let made_dynamic = verdict
        .steps
        .iter()
        .any(|step| step.makes_quorum_dynamic && step.outcome == Outcome::Passed);
    let names = verdict
        .hazards()
        .into_iter()
        .map(|hazard| hazard.name)
        .chain(made_dynamic.then_some(Precaution::MADE_DYNAMIC));
    names
        .filter(|name| Precaution::against(name).is_some())
        .map(str::to_owned)
}
