//! [`SearchResult`]: what the paths of a search have shown.

use std::collections::{BTreeMap, BTreeSet};

use engine::judge::{Batch, Checks, Judgement, RunResult};
use engine::observer::BootstrapOutcome;
use engine::playback::ScenarioOutcome;
use engine::run::Answer;
use invariants::Violation;
use scenario::{Command, Condition, Problem, Scenario, Span, Spanned};

/// A path of a search that begins before the end of its scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PathScript {
    /// The scenario that repeats the path.
    pub scenario: Scenario,
    /// The added commands, each with the source position before which it is inserted, or `None` for the end. The whole value is `None`
    /// if a command belongs into a single round of a `repeat`.
    pub insertions: Option<Vec<(Option<usize>, Command)>>,
    /// Whether the last line of [`Self::scenario`] cannot be executed on this path.
    pub is_stuck: bool,
}

/// The paths on which a fault has cost a request without `admin` its response.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct LostResponses {
    pub paths: u64,
    /// The source positions of the requests.
    pub requests: BTreeSet<usize>,
    /// The source positions of the lines that depend on the requests, and are not judged.
    pub unjudged: BTreeSet<usize>,
}

impl LostResponses {
    pub(super) fn add_path(&mut self, requests: &[Span], unjudged: &[Span]) {
        self.paths += u64::from(!requests.is_empty());
        self.requests.extend(requests.iter().map(|span| span.start));
        self.unjudged.extend(unjudged.iter().map(|span| span.start));
    }

    fn merge(&mut self, other: LostResponses) {
        self.paths += other.paths;
        self.requests.extend(other.requests);
        self.unjudged.extend(other.unjudged);
    }
}

/// A path that violates an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counterexample {
    pub violation: Violation,
    /// The known bugs that cause the violation.
    pub causes: Vec<&'static str>,
    pub hash: u64,
    /// The path. Its count is 0, because [`SearchResult::examples`] counts it already.
    pub path: PathExample,
}

/// The first of several paths that end in the same way.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PathExample {
    /// The number of such paths.
    pub count: u64,
    /// The verdict on the path.
    pub judgement: Judgement,
    /// The commands that inject the deviations, each with its time.
    pub deviations: Vec<Command>,
    /// The commands that the path adds to the input scenario. Unless there is a [`Self::script`], they follow its last command.
    pub commands: Vec<Command>,
    /// The whole path, if the search begins before the end of the scenario.
    pub script: Option<PathScript>,
}

/// The deviations, the commands and the script of a path.
type Description = (Vec<Command>, Vec<Command>, Option<PathScript>);

impl PathExample {
    fn new(judgement: &Judgement, (deviations, commands, script): Description) -> Self {
        PathExample {
            count: 0,
            judgement: judgement.clone(),
            deviations,
            commands,
            script,
        }
    }
}

/// Keeps the earlier example of each key, and adds up the counts.
fn merge_examples<K: Ord>(
    examples: &mut BTreeMap<K, PathExample>,
    later: BTreeMap<K, PathExample>,
) {
    for (key, example) in later {
        examples
            .entry(key)
            .and_modify(|known| known.count += example.count)
            .or_insert(example);
    }
}

/// How a path ended. [`SearchResult::outcomes`] groups paths by this value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct PathEnd {
    pub outcome: BootstrapOutcome,
    /// The [expectations](super::ExhaustiveSearch::expectations) that are not true at the end, by index.
    pub unmet: Vec<usize>,
    /// The source range of each failed scenario line: an unmet expectation, a `never`, or a refused request.
    pub failed_lines: BTreeSet<(usize, usize)>,
    /// The first invariant that the path violates.
    pub violated: Option<&'static str>,
    /// One for each question of the options.
    pub answers: Vec<Answer>,
}

/// The result of a part of a search.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SearchResult {
    /// Number of visited states. A state lies between two instants of simulated time.
    pub states: u64,
    /// Number of paths that ran to their end.
    pub paths: u64,
    /// Number of paths that a reduction pruned.
    pub pruned: u64,
    /// The counterexample with the earliest violation.
    pub counterexample: Option<Counterexample>,
    /// Whether a limit ended the search.
    pub is_incomplete: bool,
    /// The fingerprints of the states in which paths ended, if they were requested.
    pub ends: BTreeSet<u128>,
    /// The first path of each outcome.
    pub outcomes: BTreeMap<PathEnd, PathExample>,
    /// The result of each invariant on all paths.
    pub checks: Checks,
    /// The first warning of each scenario line on any path, by its source offset.
    pub warnings: BTreeMap<usize, Problem>,
    /// The sum of the hashes of all paths.
    pub hash: u64,
    /// The verdicts of the paths.
    pub batch: Batch,
    /// The lost responses on paths that do not fail.
    pub unacknowledged: LostResponses,
    /// The lost responses on paths that fail an expectation.
    pub failed_unacknowledged: LostResponses,
    /// Number of paths on which a line of the scenario has waited for the recovery from a fault.
    pub waiting_paths: u64,
    /// An example for each outcome and each set of known bugs.
    #[doc(hidden)]
    pub examples: BTreeMap<(PathEnd, Vec<String>), PathExample>,
}

impl SearchResult {
    /// The result of a search whose only path is this run of its scenario.
    pub fn of_only_run(outcome: &ScenarioOutcome) -> Self {
        let (mut result, judgement) = (SearchResult::default(), &outcome.judgement);
        let end = PathEnd::of(
            judgement,
            (&outcome.bootstrap, outcome.answers.clone()),
            &[],
        );
        let verdict = (judgement, judgement.result());
        result.add_path(
            verdict,
            (end, outcome.hash_with_files),
            Description::default,
        );
        result.add_failure(judgement, || (outcome.hash, Description::default()));
        result
    }

    /// Merges the result of a later part of the search.
    pub fn merge(&mut self, other: SearchResult) {
        self.states += other.states;
        self.paths += other.paths;
        self.pruned += other.pruned;
        self.is_incomplete |= other.is_incomplete;
        self.checks.merge(other.checks);
        for (position, warning) in other.warnings {
            self.warnings.entry(position).or_insert(warning);
        }
        self.ends.extend(other.ends);
        self.hash = self.hash.wrapping_add(other.hash);
        merge_examples(&mut self.outcomes, other.outcomes);
        merge_examples(&mut self.examples, other.examples);
        self.batch.merge(other.batch);
        self.unacknowledged.merge(other.unacknowledged);
        self.failed_unacknowledged
            .merge(other.failed_unacknowledged);
        self.waiting_paths += other.waiting_paths;
        if let Some(example) = other.counterexample {
            self.add_counterexample(example);
        }
    }

    fn add_counterexample(&mut self, example: Counterexample) {
        let candidates = self.counterexample.take().into_iter().chain([example]);
        self.counterexample = candidates.min_by_key(|example| example.violation.at);
    }

    /// Adds a path as a counterexample, if it has a failure. `describe` also returns its hash.
    pub(super) fn add_failure(
        &mut self,
        judgement: &Judgement,
        describe: impl FnOnce() -> (u64, Description),
    ) {
        if let Some(failure) = judgement.first_failure() {
            let (hash, description) = describe();
            self.add_counterexample(Counterexample {
                violation: failure.violation.clone(),
                causes: failure.causes.clone().unwrap_or_default(),
                hash,
                path: PathExample::new(judgement, description),
            });
        }
    }

    /// Adds a finished path. `describe` is called only if the path becomes an example.
    pub(super) fn add_path(
        &mut self,
        (judgement, result): (&Judgement, RunResult),
        (end, hash): (PathEnd, u64),
        describe: impl FnOnce() -> Description,
    ) {
        self.checks.merge(judgement.checks());
        for warning in judgement.warnings() {
            self.warnings
                .entry(warning.span.start)
                .or_insert_with(|| warning.clone());
        }
        let mut kind = judgement.kind();
        kind.result = result;
        self.batch.add((), kind);
        let bugs = judgement.known_bugs();
        let names = bugs.iter().map(|(name, _)| name.to_owned()).collect();
        let entry = self.examples.entry((end.clone(), names));
        let example = entry.or_insert_with(|| PathExample::new(judgement, describe()));
        // The first path of an outcome is also the first of its example, whose count is still 0.
        self.outcomes
            .entry(end)
            .or_insert_with(|| example.clone())
            .count += 1;
        example.count += 1;
        self.hash = self.hash.wrapping_add(hash);
        self.paths += 1;
    }
}

impl PathEnd {
    pub(super) fn of(
        judgement: &Judgement,
        (outcome, answers): (&BootstrapOutcome, Vec<Answer>),
        expectations: &[Spanned<Condition>],
    ) -> Self {
        let violated = judgement.first_failure().map(|entry| entry.violation.id);
        // A violation ends the path before its expectations are due.
        let failed_lines: BTreeSet<_> = judgement
            .failed_lines()
            .filter(|_| violated.is_none())
            .map(|line| (line.span.start, line.span.end))
            .collect();
        let is_unmet = |index: &usize| {
            let span = &expectations[*index].span;
            failed_lines.contains(&(span.start, span.end))
        };
        PathEnd {
            outcome: outcome.clone(),
            unmet: (0..expectations.len()).filter(is_unmet).collect(),
            failed_lines,
            violated,
            answers,
        }
    }
}
