use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use engine::judge::{Batch, Checks, Doubt, ResultCounts, RunResult};
use files::limits::MAX_FAILURES_KEPT;
use invariants::Skip;
use serde::{Deserialize, Serialize};

use crate::activity::Activity;
use crate::changed_lines::ChangedLines;
use crate::compared_failure::ComparedFailure;
use crate::counts::Counts;
use crate::differences::Differences;
use crate::path_result::{PathEvent, PathFailure, PathOutcome, Transition};
use crate::result::{CoveragePoint, SeedResult, ViolationRecord};
use crate::runs_hash::runs_hash;
use crate::stored_checks::StoredChecks;

const MAX_LISTED_SEEDS: usize = 10;

/// The results of a set of seeds of one campaign.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Summary {
    /// The run hashes of each seed range, keyed by its first seed. All are kept, because the digest is order-dependent.
    hashes: BTreeMap<u64, Vec<u64>>,
    /// The verdicts of the seeds. The shards of earlier releases have only the totals that follow.
    #[serde(default)]
    pub(crate) batch: Batch<u64>,
    /// Number of seeds with each [result](SeedResult::result).
    #[serde(default)]
    pub results: ResultCounts,
    /// Whether `results` may count seeds that passed as known bugs, because a shard of an earlier release did not tell them apart.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_estimated_results: bool,
    /// Number of seeds that [fail the campaign](SeedResult::has_failed).
    pub failed: u64,
    /// Number of seeds with a [new](SeedResult::is_new) failure: one without a known cause.
    pub new: u64,
    /// Number of seeds with [hidden](SeedResult::has_hidden) violations, which were omitted because their cause is accepted.
    pub hidden: u64,
    /// The lowest failing seeds, the new failures first; at most [`MAX_FAILURES_KEPT`].
    pub failures: Vec<SeedResult>,
    /// The distinct failures, new ones first.
    pub distinct: Vec<DistinctFailure>,
    /// The [faults](SeedResult::logged_faults) that real nodes have logged, by signature.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub logged_faults: BTreeMap<String, DistinctFailure>,
    pub by_invariant: Counts<String>,
    pub coverage: Counts<CoveragePoint>,
    pub events: u64,
    pub messages: u64,
    pub faults: u64,
    pub simulated_us: u64,
    /// The longest recovery in µs, and its seed.
    pub slowest: Option<(u64, u64)>,
    /// The upgrade paths by outcome. `causes`, `classifications` and `transitions` count those [`PathResult`](crate::PathResult) fields.
    pub ends: Counts<PathOutcome>,
    pub causes: Counts<String>,
    #[serde(rename = "endings")]
    pub classifications: Counts<(Option<String>, String)>,
    pub transitions: Counts<Transition>,
    /// The number of upgrade paths with each new failure.
    #[serde(default)]
    pub new_paths: Counts<PathFailure>,
    #[serde(default)]
    pub path_events: Counts<PathEvent>,
    /// The number of failed seeds for each combination of known causes.
    #[serde(default)]
    pub failed_for: Counts<Vec<String>>,
    /// The number of seeds with each accepted known cause.
    #[serde(default)]
    pub excused: Counts<String>,
    /// The number of seeds in which the profile has fixed each known bug.
    #[serde(default, skip_serializing_if = "Counts::is_empty")]
    pub switched_off: Counts<String>,
    /// The number of seeds that skipped each check.
    #[serde(default)]
    pub skipped: Counts<String>,
    #[serde(default)]
    pub(crate) checks: StoredChecks,
    #[serde(default, skip_serializing_if = "Activity::is_empty")]
    pub(crate) activity: Activity,
    /// The same for the compared seeds on the baseline.
    #[serde(default, skip_serializing_if = "Activity::is_empty")]
    pub(crate) baseline_activity: Activity,
    /// The seeds whose verdict [awaits](SeedResult::is_pending) the comparison with the baseline (unpatched) build of Kafka, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pending: Vec<SeedResult>,
    /// The seeds that passed on the patched build, and have not run on the baseline.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) uncompared: BTreeSet<u64>,
    /// Number of [compared](Self::compared_seed_count) seeds whose run has a different hash on the baseline.
    #[serde(default)]
    pub diverged: u64,
    /// The lowest of those seeds.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) diverged_seeds: BTreeSet<u64>,
    /// The [kinds of outputs](invariants::outputs::Outputs::kinds) of the runs on a build with a baseline.
    #[serde(default, skip_serializing_if = "Counts::is_empty")]
    pub(crate) output_kinds: Counts<String>,
    /// How the outputs differ from the baseline's. They are compared after shards are merged.
    #[serde(skip)]
    pub differences: Differences,
    /// The injected bugs and changed rules that made no difference to any seed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_effect: Vec<String>,
    /// The Java classes that the patch changes, each mapped to whether any run has loaded it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub changed_classes: BTreeMap<String, bool>,
    /// The lines that the patch changes, and which of them the seeds have executed.
    #[serde(default, skip_serializing_if = "ChangedLines::is_empty")]
    pub changed_lines: ChangedLines,
    /// The failures classified against the baseline. Like `shared` and `fixed`, they are computed after shards are merged.
    #[serde(skip)]
    pub compared: Vec<ComparedFailure>,
    /// The failures that also occur on the baseline. `fixed` counts those that occur only there.
    #[serde(skip)]
    pub shared: Counts<String>,
    #[serde(skip)]
    pub fixed: Counts<String>,
}

/// One failure, identified by its invariant, symptom, exit reason, signature and known causes, and the seeds in which it occurs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DistinctFailure {
    pub count: u64,
    /// The lowest seeds with this failure; at most `MAX_LISTED_SEEDS`.
    pub seeds: Vec<u64>,
    /// The seed that fails earliest, so its run is the shortest.
    pub earliest: u64,
    /// The violation in the run of `earliest`.
    pub violation: ViolationRecord,
    /// The key of the failure that [preceded](SeedResult::predecessor_of) `violation`; `None` if this one came first in some run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) follows: Option<String>,
}

/// Two summaries have a seed in common, which a merge would count twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("seed {0} is in both summaries")]
#[non_exhaustive]
pub struct Overlap(pub u64);

impl Summary {
    /// The summary of one seed.
    pub fn of(result: &SeedResult) -> Self {
        let mut summary = if result.is_pending() {
            let mut checks = result.checks.clone();
            checks.accept_all_except([]);
            let pending = vec![without_details(result)];
            Summary {
                checks,
                pending,
                ..Summary::default()
            }
        } else {
            Summary::from_final_result(result)
        };
        for fault in &result.logged_faults {
            let failure = DistinctFailure::of(result.seed, fault);
            summary
                .logged_faults
                .insert(fault.signature.clone(), failure);
        }
        summary.without_effect.clone_from(&result.without_effect);
        summary.hashes.insert(result.seed, vec![result.hash]);
        summary.coverage = Counts::of(result.seed, result.reached.iter().cloned());
        summary.activity.clone_from(&result.activity);
        if let Some(run) = &result.baseline {
            summary.baseline_activity.clone_from(&run.activity);
        }
        if result.has_diverged() {
            summary.add_diverged(result.seed);
        }
        if result.baseline.is_some() || result.is_uncompared {
            let kinds = result.outputs.iter().flat_map(|outputs| outputs.kinds());
            summary.output_kinds = Counts::of(result.seed, kinds);
        }
        if result.is_uncompared {
            summary.uncompared.insert(result.seed);
        }
        summary
    }

    /// Adds the pending seeds, after `judge` has given each its verdict.
    pub(crate) fn resolve_pending(&mut self, judge: impl Fn(&mut SeedResult)) {
        for mut result in std::mem::take(&mut self.pending) {
            judge(&mut result);
            result.baseline = None;
            // What remains is the patch's, even if it is a known bug.
            result.has_injected_cause |= result.has_failed();
            self.merge(Summary::from_final_result(&result))
                .expect("a verdict has no hashes");
        }
    }

    /// The verdicts of the seeds, with the doubt about a comparison that lacks the evidence for a pass.
    pub fn batch(&self) -> Batch<u64> {
        let mut batch = self.batch.clone();
        batch
            .doubts
            .extend(self.has_no_verdict().then_some(Doubt::Unchecked));
        let builds = self.builds_never_active().into_iter();
        batch.doubts.extend(builds.map(Doubt::NeverActive));
        batch
    }

    /// The worst result of any seed; `None` if none ran, or if there is [no verdict](Self::has_no_verdict).
    pub fn result(&self) -> Option<RunResult> {
        self.results.worst().filter(|_| !self.has_no_verdict())
    }

    /// Whether the patch went untested: it changes classes, and no run has loaded any of them.
    pub fn is_patch_untested(&self) -> bool {
        self.changed_classes.values().max() == Some(&false)
    }

    /// Whether nothing has failed, but the runs on jars lack the evidence for a pass.
    pub fn has_no_verdict(&self) -> bool {
        self.failed == 0
            && (self.is_patch_untested()
                || !self.builds_never_active().is_empty()
                || self
                    .compared
                    .iter()
                    .any(ComparedFailure::is_possible_regression))
    }

    /// Summarizes a seed whose verdict is final, except for its hash and its coverage.
    fn from_final_result(result: &SeedResult) -> Self {
        let (seed, path) = (result.seed, result.path.as_ref());
        let mut distinct: Vec<_> = result
            .violations
            .iter()
            .filter(|_| path.is_none())
            .map(|violation| DistinctFailure {
                follows: result.predecessor_of(violation).map(ViolationRecord::key),
                ..DistinctFailure::of(seed, violation)
            })
            .collect();
        distinct.sort_by(|a, b| a.violation.identity().cmp(&b.violation.identity()));
        let kind = result.kind();
        let mut batch = Batch::default();
        batch.add(seed, kind.clone());
        let (failed_for, by_invariant) = crate::counts::failed_counts(&batch, path.is_some());
        Summary {
            batch,
            results: [kind.result].into_iter().collect(),
            failed: result.has_failed().into(),
            new: result.is_new().into(),
            hidden: result.has_hidden.into(),
            failures: Vec::from_iter(result.has_failed().then(|| without_details(result))),
            distinct,
            by_invariant,
            events: result.events,
            messages: result.messages,
            faults: result.faults,
            simulated_us: result.simulated_us,
            slowest: result.recovery_us.map(|duration| (duration, seed)),
            ends: Counts::of(seed, path.map(|path| path.end)),
            causes: Counts::of(seed, path.iter().flat_map(|path| path.causes.clone())),
            classifications: Counts::of(seed, path.and_then(|path| path.classification.clone())),
            transitions: Counts::of(seed, path.iter().flat_map(|path| path.transitions.clone())),
            new_paths: Counts::of(seed, result.new_path_failures()),
            path_events: Counts::of(seed, path.iter().flat_map(|path| path.events.clone())),
            failed_for,
            excused: Counts::of(seed, result.excused.iter().cloned()),
            switched_off: Counts::of(seed, result.switched_off.iter().cloned()),
            skipped: Counts::of(seed, result.skipped.iter().cloned()),
            checks: result.checks.clone(),
            shared: Counts::of(seed, result.shared.iter().cloned()),
            fixed: Counts::of(seed, result.fixed.iter().cloned()),
            ..Summary::default()
        }
    }

    /// Adds other seeds of the same campaign. Merging is associative and commutative. On an error, the summary is unchanged.
    pub fn merge(&mut self, other: Summary) -> Result<(), Overlap> {
        self.check_disjoint(&other)?;
        if self.hashes.is_empty() {
            self.without_effect = other.without_effect;
        } else if !other.hashes.is_empty() {
            self.without_effect
                .retain(|id| other.without_effect.contains(id));
        }
        for (from, hashes) in other.hashes {
            self.add_hashes(from, hashes);
        }
        self.batch.merge(other.batch);
        self.results.merge(other.results);
        self.has_estimated_results |= other.has_estimated_results;
        self.failed += other.failed;
        self.new += other.new;
        self.hidden += other.hidden;
        for failure in other.failures {
            let rank = |result: &SeedResult| (!result.is_new(), result.seed);
            let index = self
                .failures
                .partition_point(|kept| rank(kept) < rank(&failure));
            self.failures.insert(index, failure);
            self.failures.truncate(MAX_FAILURES_KEPT);
        }
        for failure in other.distinct {
            match self.search_distinct(&failure.violation) {
                Ok(index) => self.distinct[index].merge(failure),
                Err(index) => self.distinct.insert(index, failure),
            }
        }
        for (signature, fault) in other.logged_faults {
            match self.logged_faults.get_mut(&signature) {
                Some(known) => known.merge(fault),
                None => _ = self.logged_faults.insert(signature, fault),
            }
        }
        self.by_invariant.merge(other.by_invariant);
        self.coverage.merge(other.coverage);
        self.events += other.events;
        self.messages += other.messages;
        self.faults += other.faults;
        self.simulated_us += other.simulated_us;
        self.slowest = self
            .slowest
            .into_iter()
            .chain(other.slowest)
            .max_by_key(|(duration, seed)| (*duration, Reverse(*seed)));
        self.ends.merge(other.ends);
        self.causes.merge(other.causes);
        self.classifications.merge(other.classifications);
        self.transitions.merge(other.transitions);
        self.new_paths.merge(other.new_paths);
        self.path_events.merge(other.path_events);
        self.failed_for.merge(other.failed_for);
        self.excused.merge(other.excused);
        self.switched_off.merge(other.switched_off);
        self.checks.merge(other.checks);
        self.activity.merge(&other.activity);
        self.baseline_activity.merge(&other.baseline_activity);
        self.diverged += other.diverged;
        self.add_diverged_seeds(other.diverged_seeds);
        self.output_kinds.merge(other.output_kinds);
        self.uncompared.extend(other.uncompared);
        for result in other.pending {
            self.add_pending(result);
        }
        for (class, is_loaded) in other.changed_classes {
            *self.changed_classes.entry(class).or_default() |= is_loaded;
        }
        self.changed_lines.merge(other.changed_lines);
        self.shared.merge(other.shared);
        self.fixed.merge(other.fixed);
        self.skipped.merge(other.skipped);
        Ok(())
    }

    pub(crate) fn add_pending(&mut self, result: SeedResult) {
        let index = self
            .pending
            .partition_point(|known| known.seed < result.seed);
        self.pending.insert(index, result);
    }

    fn check_disjoint(&self, other: &Summary) -> Result<(), Overlap> {
        for (from, hashes) in &other.hashes {
            let previous = self.hashes.range(..from + hashes.len() as u64).next_back();
            if let Some((start, _)) =
                previous.filter(|(start, existing)| *start + existing.len() as u64 > *from)
            {
                return Err(Overlap(*start.max(from)));
            }
        }
        Ok(())
    }

    /// Adds the hashes of the seeds that start at `from`. Adjacent ranges are joined, so that equal sets of seeds compare equal.
    fn add_hashes(&mut self, from: u64, mut hashes: Vec<u64>) {
        let end = from + hashes.len() as u64;
        hashes.extend(self.hashes.remove(&end).unwrap_or_default());
        match self.hashes.range_mut(..from).next_back() {
            Some((start, range)) if start + range.len() as u64 == from => range.extend(hashes),
            _ => drop(self.hashes.insert(from, hashes)),
        }
    }

    pub(crate) fn search_distinct(&self, violation: &ViolationRecord) -> Result<usize, usize> {
        self.distinct
            .binary_search_by(|failure| failure.violation.identity().cmp(&violation.identity()))
    }

    /// Whether the summary contains a failure with the same identity as `violation`.
    pub fn contains_failure(&self, violation: &ViolationRecord) -> bool {
        self.search_distinct(violation).is_ok()
    }

    /// The result of each invariant in all seeds.
    pub fn checks(&self) -> Checks {
        let violations = self.distinct.iter().map(|failure| &failure.violation);
        let failed = violations.map(|violation| (&violation.id, &violation.known_bugs));
        let is_skipped = |skip: Skip| self.skipped.times(&skip.name().to_owned()) > 0;
        self.checks.to_checks(failed, is_skipped)
    }

    pub fn seed_count(&self) -> u64 {
        self.hashes.values().map(|hashes| hashes.len() as u64).sum()
    }

    pub(crate) fn seed_count_up_to(&self, seed: u64) -> u64 {
        let ranges = self.hashes.range(..=seed);
        ranges
            .map(|(from, hashes)| (seed - from + 1).min(hashes.len() as u64))
            .sum()
    }

    /// Each range of consecutive seeds, as its first seed, its length, and the hash of its first run.
    pub(crate) fn ranges(&self) -> impl Iterator<Item = (u64, u64, Option<u64>)> {
        self.hashes
            .iter()
            .map(|(from, hashes)| (*from, hashes.len() as u64, hashes.first().copied()))
    }

    pub fn last_seed(&self) -> Option<u64> {
        let (from, hashes) = self.hashes.last_key_value()?;
        Some(from + hashes.len() as u64 - 1)
    }

    /// Each seed with the hash of its run, in seed order.
    pub fn hashes(&self) -> impl Iterator<Item = (u64, u64)> {
        self.hashes
            .iter()
            .flat_map(|(from, hashes)| (*from..=u64::MAX).zip(hashes.iter().copied()))
    }

    /// A digest of the hashes of all runs, in seed order; for a single run, its own hash.
    pub fn hash(&self) -> u64 {
        runs_hash(self.hashes.values().flatten().copied())
    }
}

impl DistinctFailure {
    fn of(seed: u64, violation: &ViolationRecord) -> Self {
        DistinctFailure {
            count: 1,
            seeds: vec![seed],
            earliest: seed,
            violation: violation.clone(),
            follows: None,
        }
    }

    fn merge(&mut self, other: DistinctFailure) {
        self.count += other.count;
        self.seeds.extend(other.seeds);
        self.seeds.sort_unstable();
        self.seeds.truncate(MAX_LISTED_SEEDS);
        let always_follows = self.follows.is_some() && other.follows.is_some();
        if (other.violation.at_us, other.earliest) < (self.violation.at_us, self.earliest) {
            (self.earliest, self.violation, self.follows) =
                (other.earliest, other.violation, other.follows);
        }
        self.follows.take_if(|_| !always_follows);
    }
}

/// A copy without the coverage, the checks and the logged faults, which the summary aggregates separately.
fn without_details(result: &SeedResult) -> SeedResult {
    SeedResult {
        reached: Vec::new(),
        without_effect: Vec::new(),
        logged_faults: Vec::new(),
        outputs: None,
        checks: StoredChecks::default(),
        activity: Activity::default(),
        ..result.clone()
    }
}
