//! Checks whether the outcome of a path is expected, and if not, which known bugs or findings (`docs/findings`) explain it.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::iter::zip;

use determinism::Time;
use engine::observer::ResponseCode;
use invariants::known_failures::{FORMATTED_IN_OUTAGE, Precondition};
use invariants::{Symptom, Violation};
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use releases::{KnownBug, Mutant, Rules};
use search::{Evidence, Failure, Rerun, Rerunnable, causes};

use super::finding::{failures_of, timed};
use super::outcome::{Outcome, OutcomeKind, run_in};
use super::unsupported::UnsupportedOperation;
use rehearse::{PhaseVerdict, Step};

/// The maximum number of reruns in a chain, each of which fixes a known bug to reveal a failure that the bug was hiding.
const MAX_DEPTH: usize = 3;

fn is_known_bug(cause: &str) -> bool {
    KnownBug::named(cause).is_ok_and(|bug| bug.id == cause)
}

fn evidence_of(failures: Vec<(Failure, Time)>) -> Evidence {
    Evidence {
        failures,
        events: None,
        stuck_at: None,
    }
}

impl Outcome {
    /// Whether the cluster ended in the requested state, or in one that an unsupported step [allows](UnsupportedOperation::allows).
    /// In the second case, the cluster must have been healthy before the first such step, and such steps must explain every process exit.
    /// This omits the audit, a second run that checks the metadata against a model: see [`Path::verify`](super::Path::verify).
    pub fn is_expected(&self) -> bool {
        self.failures().is_empty()
    }

    /// The violations, process exits and unexpected final states that no unsupported step excuses, each with its time.
    fn failures(&self) -> Vec<(Failure, Time)> {
        if self.topology.is_audited {
            return self.violations().iter().map(timed).collect();
        }
        if self.is_as_requested() {
            return Vec::new();
        }
        let mut unsupported = self.path.unsupported_operations();
        // Kafka refuses voter changes in a static quorum, so also collect the steps that are unsupported without those changes.
        let (mut without_static_changes, mut phase) = (self.path.clone(), 0);
        without_static_changes.steps_mut().retain(|_| {
            phase += 1;
            !unsupported.contains(&(phase, UnsupportedOperation::StaticVoters))
        });
        unsupported.extend(without_static_changes.unsupported_operations());
        let phases = &self.rehearsal.phases;
        let was_healthy_before = unsupported
            .first()
            .is_some_and(|(first, _)| self.is_healthy_before(*first));
        let excusing_operations = || {
            unsupported
                .iter()
                .map(|(_, operation)| *operation)
                .filter(|_| was_healthy_before)
        };
        // An unsupported step excuses only the harm that it does without the injected bugs.
        let baseline = was_healthy_before
            .then(|| self.without_injected_bugs())
            .flatten();
        let baseline = baseline.as_ref().unwrap_or(self);
        let baseline_failures = failures_of(&baseline.rehearsal);
        let mut failures = failures_of(&self.rehearsal);
        failures.retain(|(failure, _)| {
            failure.exit.is_none_or(|reason| {
                !excusing_operations().any(|operation| operation.allows_exit(reason))
                    || baseline_failures
                        .iter()
                        .all(|(failure, _)| failure.exit != Some(reason))
            })
        });
        let is_allowed = excusing_operations().any(|operation| operation.allows(self.kind()))
            && (self.kind() == baseline.kind()
                || self.kind() < baseline.kind().min(OutcomeKind::NodesDown))
            && !self.has_ineffective_update();
        if failures.is_empty() && !is_allowed {
            let final_facts = phases.last().and_then(|phase| phase.facts.as_ref());
            let symptom = match final_facts {
                _ if self.kind() == OutcomeKind::NoLeader => Symptom::NoActiveController,
                Some(facts) if facts.voters != self.path.expected_state().0.facts.voters => {
                    Symptom::VoterChangePending
                }
                Some(_) => Symptom::FeatureChangePending,
                None => Symptom::NoProgress,
            };
            let failure = Failure::unlabelled(Failure::UNEXPECTED_OUTCOME, symptom, None);
            failures.push((failure, Time::MAX));
        }
        failures
    }

    /// Whether a successful feature update had no effect. kraft.version is exempt, because releases before 4.1 ignore its upgrade.
    fn has_ineffective_update(&self) -> bool {
        zip(self.path.steps(), &self.rehearsal.phases[1..]).any(|(entry, phase)| {
            let (Step::UpdateFeature { feature, level, .. }, Some(facts)) =
                (&entry.step, &phase.facts)
            else {
                return false;
            };
            let actual = if feature == METADATA_VERSION {
                facts.metadata_version.unwrap_or(0)
            } else {
                facts.level(feature)
            };
            feature != KRAFT_VERSION
                && phase.codes.last() == Some(&ResponseCode::NONE)
                && actual != *level
        })
    }

    fn is_healthy_before(&self, phase: usize) -> bool {
        let previous = self.rehearsal.phases.iter().take(phase).next_back();
        previous.is_none_or(|phase| {
            phase.verdict == PhaseVerdict::Active
                && phase.nodes.values().all(|node| node.exit.is_none())
        })
    }

    /// Attributes `failure` to a node that was reformatted during an outage, and adds the causes of that outage. `None` if there is no
    /// such step, if the outage has no known cause, or if a rerun without injected bugs (`as_released`) lacks the failure. If the path
    /// fails in the same way without reformatting, the causes are those of that path.
    fn causes_before_reformat_during_outage(
        &self,
        failure: &Failure,
        remaining_depth: usize,
    ) -> Option<Vec<&'static str>> {
        let unsupported = self.path.unsupported_operations();
        let reformat_index = (1..).zip(self.path.steps()).position(|(phase, entry)| {
            // A leader may count an acknowledgement that was in flight when the majority was erased.
            let erases_majority = failure.symptom == Symptom::NoMajority
                && unsupported.contains(&(phase, UnsupportedOperation::MajorityLost));
            matches!(entry.step, Step::Reformat(_))
                && (erases_majority || !self.is_healthy_before(phase))
        })?;
        let remaining_depth = remaining_depth.checked_sub(1)?;
        let mut path = self.path.clone();
        let later_steps = path.steps_mut().split_off(reformat_index).into_iter();
        path.steps_mut()
            .extend(later_steps.filter(|entry| !matches!(entry.step, Step::Reformat(_))));
        if path.check().is_ok() {
            let without_reformats = self.rerun_in(&path, self.topology);
            if without_reformats.evidence().has(failure) {
                let causes = without_reformats.find_causes(remaining_depth);
                return causes.filter(|causes| !causes.is_empty());
            }
        }
        path.steps_mut().truncate(reformat_index);
        let prefix_run = self.rerun_in(&path, self.topology);
        let mut causes = prefix_run.find_causes(remaining_depth)?;
        causes.push(FORMATTED_IN_OUTAGE);
        self.as_released()
            .is_none_or(|run| run.has(failure))
            .then_some(causes)
    }

    /// The known bugs among [`Self::causes`].
    pub fn known_bugs(&self) -> Vec<&'static str> {
        let mut causes = self.causes();
        causes.retain(|cause| is_known_bug(cause));
        causes
    }

    /// Why the outcome is not the expected one, as ids of known bugs and names of findings. The list is empty if any violation, any exit
    /// or the outcome has no known cause.
    ///
    /// A bug counts if its [`Signature`](search::Signature) matches, and the failure disappears when only this bug is fixed. The path
    /// must then have an expected outcome, or fail for known causes. A finding counts if its mechanism was observed at that
    /// failure, and the releases fail in the same way without the injected bugs.
    ///
    /// A bug that the caller has injected is listed too, so a known cause does not mean that the path passes. For a verdict, use
    /// [`Path::verify`](super::Path::verify).
    pub fn causes(&self) -> Vec<&'static str> {
        // The runs that look for a cause lack the caller's invariants, so any change would seem to fix their violation.
        if self.custom_violations().next().is_some() {
            return Vec::new();
        }
        self.find_causes(MAX_DEPTH).unwrap_or_default()
    }

    /// The known causes of all failures; `None` if any failure has none.
    fn find_causes(&self, remaining_depth: usize) -> Option<Vec<&'static str>> {
        let evidence = evidence_of(self.failures());
        let mut all = Vec::new();
        for ((failure, _), mut ids) in evidence.failures.iter().zip(causes(self, &evidence)) {
            // Accept these bugs as the cause only if a rerun with them fixed passes, or fails for other known causes.
            let is_rest_explained = |bugs: &[&str]| {
                remaining_depth > 0
                    && self
                        .rerun_without(bugs, self.rehearsal.seed)
                        .find_causes(remaining_depth - 1)
                        .is_some()
            };
            let bugs: Vec<_> = ids.iter().copied().filter(|id| is_known_bug(id)).collect();
            if !bugs.is_empty() && !is_rest_explained(&bugs) {
                ids.clear();
            }
            if ids.is_empty() {
                ids = self.causes_before_reformat_during_outage(failure, remaining_depth)?;
            }
            ids.retain(|cause| !all.contains(cause));
            all.extend(ids);
        }
        Some(all)
    }

    /// The causes of `violations`, some of which may have ended the path.
    pub(super) fn causes_of(
        &self,
        violations: &[Violation],
        has_ended_path: impl Fn(&Violation) -> bool,
    ) -> Vec<Vec<&'static str>> {
        let others = violations
            .iter()
            .filter(|violation| !has_ended_path(violation));
        let mut of_others = causes(self, &evidence_of(others.map(timed).collect())).into_iter();
        let of_outcome = LazyCell::new(|| self.causes());
        let causes = violations.iter().map(|violation| {
            if has_ended_path(violation) {
                return of_outcome.clone();
            }
            let own = of_others.next().filter(|causes| !causes.is_empty());
            // A disk that is erased during an outage also causes later symptoms. Reruns cannot tell that for the caller's invariants.
            let after_outage = || {
                let is_built_in = self.custom_violations().next().is_none();
                let failure = is_built_in.then(|| timed(violation).0)?;
                self.causes_before_reformat_during_outage(&failure, MAX_DEPTH)
            };
            own.or_else(after_outage).unwrap_or_default()
        });
        causes.collect()
    }

    fn evidence(&self) -> Evidence {
        let violations = self.rehearsal.check_summary.violations().iter();
        let mut failures = self.failures();
        failures.extend(violations.map(timed));
        evidence_of(failures)
    }

    /// The same path without the injected bugs; `None` if there are none.
    fn without_injected_bugs(&self) -> Option<Outcome> {
        let mut overrides = self.bug_overrides().clone();
        overrides.with.drain(..).next()?;
        let seed = self.rehearsal.seed;
        Some(run_in(&self.path, self.topology, seed, &overrides, &[]))
    }

    fn rerun_without(&self, bugs: &[&str], seed: u64) -> Outcome {
        let mut overrides = self.bug_overrides().clone();
        let fixed = bugs.iter().map(|id| (*id).to_owned());
        overrides.without.extend(fixed);
        run_in(&self.path, self.topology, seed, &overrides, &[])
    }
}

impl Rerunnable for Outcome {
    fn may_reach(&self, bug: &KnownBug) -> bool {
        self.bug_overrides().has_bug(bug, self.path.releases())
    }

    /// Always `false`, because upgrade paths inject no power loss.
    fn loses_unsynced_tail(&self) -> bool {
        false
    }

    fn mutants(&self) -> Vec<&'static str> {
        let added = self.bug_overrides().with.iter();
        let mutants = added.filter_map(|id| Mutant::named(id));
        mutants.map(Mutant::name).collect()
    }

    fn rerun(&self, fixed_bugs: &[&str], schedule: Option<u64>) -> Option<Evidence> {
        Some(self.observed_rerun(fixed_bugs, schedule)?.evidence)
    }

    fn observed_rerun(&self, fixed_bugs: &[&str], schedule: Option<u64>) -> Option<Rerun> {
        let seed = self.rehearsal.seed.wrapping_add(schedule.unwrap_or(0));
        let rerun = self.rerun_without(fixed_bugs, seed);
        Some(Rerun::new(rerun.evidence(), &rerun.rehearsal.check_summary))
    }

    fn circumstances(&self) -> BTreeSet<Precondition> {
        self.rehearsal.check_summary.preconditions().clone()
    }

    fn preconditions_of(&self, failure: &Failure, at: Time) -> BTreeSet<Precondition> {
        let summary = &self.rehearsal.check_summary;
        let mut held = summary.preconditions_at(at, failure.exit);
        // The end of a path is no wait of the engine, which observes this otherwise.
        if failure.id == Failure::UNEXPECTED_OUTCOME {
            held.insert(Precondition::LostVoterBlocks);
        }
        held
    }

    /// The ids of the injected bugs and of the rules that the path's releases override.
    fn additions(&self) -> Vec<&'static str> {
        let ids = self.bug_overrides().with.iter();
        let added = ids.filter_map(|id| Rules::known_bug(id).ok());
        let path_releases = self.path.releases().into_iter();
        let changes = path_releases.flat_map(releases::Release::changes);
        added.chain(changes.map(|change| change.id())).collect()
    }

    fn as_released(&self) -> Option<Evidence> {
        Some(self.without_injected_bugs()?.evidence())
    }

    fn is_changed_by(&self, bug: &KnownBug, _: &Evidence) -> bool {
        let fixed = self.rerun_without(&[bug.id], self.rehearsal.seed);
        fixed.rehearsal.hash != self.rehearsal.hash
    }
}
