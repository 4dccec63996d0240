//! Runs one test of the plan.

use std::collections::BTreeSet;

use campaign::jobs::Jobs;
use engine::judge::{AcceptedBugs, Batch, Doubt, FailureKey, RunKind, RunResult};
use engine::playback::{self, Options, ScenarioOutcome};
use output::{Block, Summary, Tone};
use scenario::Scenario;
use search::{InputFiles, ScenarioInputs, Sweep, SweepPoint, file_loader};
use terminal::catch_interrupt;

use super::cases::{Case, Part, Search};
use crate::problems::{ProblemDescription, sentence};

pub(super) const SEEDS: u64 = 20;

/// The number of runs per job in each chunk. Those after a failure are wasted.
const RUNS_PER_JOB: usize = 2;

const WITHOUT_FAULT: &str = "the one without an added fault";

/// The outcome of a run, or the reason why a command could not be executed.
type Outcome = Result<ScenarioOutcome, String>;

pub(super) struct Runner {
    pub(super) jobs: Jobs,
    pub(super) accepted: Option<AcceptedBugs>,
}

/// A test with its results.
pub(super) struct Row<'a> {
    pub(super) case: &'a Case,
    pub(super) batch: Batch,
    /// The number of runs if none fails.
    pub(super) planned: u64,
    /// The files from which the runs have committed bootstrap records.
    pub(super) sources: BTreeSet<&'static str>,
    /// The hashes of the runs, which show whether a rule has changed one.
    pub(super) hashes: Vec<u64>,
    /// What went wrong in the first run that has failed.
    pub(super) failure: Option<Summary>,
}

impl Runner {
    pub(super) fn run<'a>(&self, case: &'a Case, options: &Options) -> Row<'a> {
        let mut row = Row {
            case,
            batch: Batch::default(),
            planned: 0,
            sources: BTreeSet::new(),
            hashes: Vec::new(),
            failure: None,
        };
        let result = scenario::parse(&case.text).and_then(|scenario| match case.search {
            Search::Seeds => {
                self.run_seeds(&scenario, options, &mut row);
                Ok(())
            }
            Search::CrashPoints => self.run_crash_points(&scenario, options, &mut row),
        });
        if let Err(problem) = result {
            row.add(WITHOUT_FAULT, Err(problem.message));
        }
        row.batch.is_incomplete = self.jobs.interrupted();
        row
    }

    fn accepted_in(&self, case: &Case) -> Option<AcceptedBugs> {
        self.accepted
            .clone()
            .filter(|_| case.part != Part::Controls)
    }

    fn run_seeds(&self, scenario: &Scenario, options: &Options, row: &mut Row<'_>) {
        let (files, accepted) = (InputFiles::new(), self.accepted_in(row.case));
        let seeds: Vec<u64> = (1..=SEEDS).collect();
        self.run_until_failure(
            row,
            &seeds,
            |seed| format!("seed {seed}"),
            |seed| {
                let scenario = scenario.with_schedule(*seed);
                let mut outcome = playback::run(&scenario, options, &mut file_loader(&files))
                    .map_err(|problem| problem.message)?;
                outcome.ignore_transcript();
                outcome.set_policy(outcome.judgement.policy.clone().accepting(accepted.clone()));
                ScenarioInputs::new(&scenario, options, &files).attribute_outcome(&mut outcome);
                Ok(outcome)
            },
        );
    }

    fn run_crash_points(
        &self,
        scenario: &Scenario,
        options: &Options,
        row: &mut Row<'_>,
    ) -> Result<(), scenario::Problem> {
        let (files, accepted) = (InputFiles::new(), self.accepted_in(row.case));
        let sweep = catch_interrupt(|| Sweep::accepting(scenario, &files, options, accepted));
        let Some(sweep) = sweep.transpose()? else {
            return Ok(());
        };
        row.batch.add_many((), sweep.judgement.kind(), 0);
        row.note_failure(WITHOUT_FAULT, &sweep.judgement);
        let mut points = sweep.points.clone();
        points.retain(|point| matches!(point, SweepPoint::Crash { .. }));
        // If the cluster does not work without a fault, no run shows a recovery.
        let is_unchecked = points.is_empty() || sweep.unmet_liveness_property().is_some();
        row.batch
            .doubts
            .extend(is_unchecked.then_some(Doubt::Unchecked));
        self.run_until_failure(row, &points, SweepPoint::to_string, |point| {
            let trial = sweep.judge(point);
            trial.outcome.ok_or(trial.run.text)
        });
        Ok(())
    }

    /// A failure needs many reruns to find its cause, so a test stops at its first one.
    fn run_until_failure<T: Sync>(
        &self,
        row: &mut Row<'_>,
        variants: &[T],
        name: impl Fn(&T) -> String,
        run: impl Fn(&T) -> Outcome + Sync + Send,
    ) {
        row.planned = variants.len() as u64;
        for chunk in variants.chunks(RUNS_PER_JOB * self.jobs.count()) {
            if row.failure.is_some() {
                return;
            }
            let outcomes = self.jobs.map(chunk.iter().collect(), &run);
            for (variant, outcome) in chunk.iter().zip(outcomes) {
                if let Some(outcome) = outcome.filter(|_| row.failure.is_none()) {
                    row.add(&name(variant), outcome);
                }
            }
        }
    }
}

impl Row<'_> {
    fn add(&mut self, run: &str, outcome: Outcome) {
        match outcome {
            Ok(outcome) => {
                self.batch.add((), outcome.judgement.kind());
                self.sources
                    .extend(outcome.bootstrap.source.map(invariants::SourceKind::name));
                self.hashes.push(outcome.hash_with_files);
                self.note_failure(run, &outcome.judgement);
            }
            Err(message) => {
                self.batch.add((), RunKind::failed(FailureKey::default()));
                self.failure
                    .get_or_insert_with(|| failed_line(run, &message));
            }
        }
    }

    fn note_failure(&mut self, run: &str, judgement: &engine::judge::Judgement) {
        if self.failure.is_none() {
            let problem = ProblemDescription::all_of(judgement)
                .into_iter()
                .find(|problem| !problem.is_accepted);
            self.failure = match problem {
                Some(problem) => Some(problem.summary().with(Block::step("run", sentence(run)))),
                None => judgement
                    .failed_lines()
                    .next()
                    .map(|line| failed_line(run, &line.message)),
            };
        }
    }

    /// The invariants that the runs violate, accepted or not.
    pub(super) fn violated(&self) -> BTreeSet<String> {
        self.batch
            .as_one_run()
            .failures
            .into_iter()
            .filter_map(|key| key.invariant)
            .collect()
    }

    /// What the row adds to the verdict. A control that violates no invariant shows that the tests could miss its defect.
    pub(super) fn verdict(&self) -> Batch {
        if self.case.part != Part::Controls {
            return self.batch.clone();
        }
        let mut batch = Batch::default();
        batch.is_incomplete = self.batch.is_incomplete;
        if self.violated().is_empty() {
            batch.doubts.insert(Doubt::Unchecked);
        } else {
            batch.add_many((), RunResult::Passed.into(), 0);
        }
        batch
    }
}

fn failed_line(run: &str, message: &str) -> Summary {
    let steps = [("seen", message), ("run", run)];
    Summary::new(Tone::Bad, "failed", "a line of the scenario fails")
        .with_all(steps.map(|(label, text)| Block::step(label, sentence(text))))
}
