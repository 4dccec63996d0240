//! Runs a scenario once for each fault injection point, and groups the results.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use campaign::jobs::Jobs;
use engine::describe::shell;
use engine::judge::{Batch, Doubt, FailureKey, RunKind, RunResult};
use files::scenarios::ScenarioText;
use itertools::Itertools;
use output::Block;
use scenario::{Problem, Scenario, Span};
use search::{ScenarioInputs, Sweep, SweepOutcome, SweepPoint, SweepTrial};
use terminal::progress_bar;

use super::args::SweepArgs;
use crate::command::findings::{Finding, Findings, Trigger};
use crate::command::outcomes::{self, Tally};
use crate::printing::{insertion_line, line_at};
use crate::problems::FailedLine;
use crate::vary::Variant;

/// The number of runs per worker thread in each chunk of fault injection points.
const RUNS_PER_JOB: usize = 8;

/// The runs with the same result and the same `causes`, which are ids of known Kafka bugs.
pub(super) struct Group<'a> {
    pub(super) batch: Batch,
    /// The first violation of the first run, even if it is accepted or expected.
    violation: Option<String>,
    pub(super) first_fault: &'a SweepPoint,
    /// The first run of the group. Its `outcome` field is cleared to save memory.
    pub(super) trial: SweepTrial,
    pub(super) causes: Vec<&'static str>,
    /// The line numbers of the requests that lost their responses in any of the runs.
    pub(super) lost_requests: BTreeSet<usize>,
    /// For each line that depends on such a request, the number of runs in which its failure was excused.
    pub(super) unjudged_lines: BTreeMap<usize, usize>,
}

impl Group<'_> {
    pub(super) fn has_failed(&self) -> bool {
        self.trial.run.outcome.is_failure()
    }

    pub(super) fn is_unacknowledged(&self) -> bool {
        self.trial.run.outcome == SweepOutcome::Unacknowledged
    }

    pub(super) fn result(&self) -> RunResult {
        self.batch.as_one_run().result
    }

    pub(super) fn count(&self) -> u64 {
        self.batch.results().total()
    }

    fn merge(&mut self, run: &Self) {
        self.batch.merge(run.batch.clone());
        self.lost_requests.extend(&run.lost_requests);
        for line in run.unjudged_lines.keys() {
            *self.unjudged_lines.entry(*line).or_default() += 1;
        }
    }

    /// The result, and its reason.
    pub(super) fn description(&self) -> String {
        let (result, text) = (self.result(), &self.trial.run.text);
        match &self.violation {
            _ if self.has_failed() && result == RunResult::Failed => text.clone(),
            _ if self.has_failed() => format!("{result}: {text}"),
            Some(violation) if self.is_unacknowledged() => {
                format!("{result}, and {text}: {violation}")
            }
            Some(violation) => format!("{result}: {violation}"),
            None if self.is_unacknowledged() => text.clone(),
            None => result.to_string(),
        }
    }
}

pub(super) struct Results<'a> {
    pub(super) source: &'a ScenarioText,
    pub(super) scenario: &'a Scenario,
    pub(super) sweep: &'a Sweep<'a>,
    /// The passing groups and then the failing groups, each in descending order of size.
    pub(super) groups: Vec<Group<'a>>,
    /// The verdicts of all runs. The one without a fault is not counted.
    pub(super) batch: Batch,
    /// The flags of printed commands, besides those for the options.
    flags: String,
    /// The ids of the changed rules and injected bugs that affect no run.
    pub(super) unused_rules: Vec<String>,
    /// Whether each bug and rule set that the lines name affects a run.
    pub(super) effects: search::ChangeEffects,
    pub(super) findings: Findings,
    pub(super) outcomes: Tally<SweepTrial>,
    /// The first warning that each scenario command produced in any run, keyed by the command's byte offset.
    pub(super) warnings: BTreeMap<usize, Problem>,
    /// The number of runs that pass only because they wait for the recovery after a `stable` or an `admin`.
    pub(super) waiting_runs: usize,
    /// How many of these also repeat a refused `admin`.
    pub(super) retrying_runs: usize,
    /// The number of planned runs. If Ctrl-C interrupts the sweep, fewer are counted.
    pub(super) planned: u64,
    /// How many of the planned runs have a crash.
    pub(super) crash_count: u64,
}

impl<'a> Results<'a> {
    /// Runs the scenario with a fault at each point, until Ctrl-C.
    pub(super) fn compute(
        args: &SweepArgs,
        variant: &'a Variant,
        scenario: &'a Scenario,
        sweep: &'a Sweep<'a>,
        points: &[&'a SweepPoint],
        jobs: &Jobs,
    ) -> Self {
        let source = &variant.source;
        let crashes = points
            .iter()
            .filter(|point| matches!(point, SweepPoint::Crash { .. }));
        let mut results = Results {
            source,
            scenario,
            sweep,
            groups: Vec::new(),
            batch: Batch::default(),
            flags: variant.flags()
                + &args.accept.flag()
                + &crate::jars_args::binding_flags(&args.jars.bound),
            unused_rules: Vec::new(),
            effects: search::ChangeEffects::new(),
            findings: Findings::default(),
            outcomes: Tally::default(),
            warnings: BTreeMap::new(),
            waiting_runs: 0,
            retrying_runs: 0,
            planned: points.len() as u64,
            crash_count: crashes.count() as u64,
        };
        results.record_run_without_faults();
        let template = "{bar:30} {pos}/{len} runs, {per_sec}, {eta} left";
        let progress = progress_bar(points.len() as u64, template);
        let mut groups = BTreeMap::<_, Group<'a>>::new();
        for chunk in points.chunks(RUNS_PER_JOB * jobs.count()) {
            let trials = jobs.map(chunk.to_vec(), |point| sweep.judge(point));
            for (point, trial) in chunk.iter().zip(trials) {
                let Some(trial) = trial else { continue };
                let group = results.record_trial(point, trial);
                let added = &group.trial.insertions;
                if !added.is_empty() && !group.has_failed() {
                    results.waiting_runs += 1;
                    results.retrying_runs +=
                        usize::from(added.iter().any(|(_, command)| command.is_request()));
                }
                let bugs = group.batch.known_bugs();
                let bugs = Vec::from_iter(bugs.iter().map(|(name, _)| name.to_owned()));
                let outcome = group.trial.run.outcome.clone();
                let entry = groups.entry((outcome, group.causes.clone(), group.result(), bugs));
                entry
                    .and_modify(|known| known.merge(&group))
                    .or_insert(group);
            }
            progress.inc(chunk.len() as u64);
        }
        progress.finish_and_clear();
        results.batch.is_incomplete = results.batch.results().total() < results.planned;
        let rank = |group: &Group<'_>| {
            (
                group.has_failed(),
                group.is_unacknowledged(),
                Reverse(group.count()),
            )
        };
        results.groups = groups.into_values().sorted_by_key(rank).collect();
        results
    }

    fn record_run_without_faults(&mut self) {
        let (sweep, source) = (self.sweep, self.source);
        self.batch.add_many((), sweep.judgement.kind(), 0);
        if self.planned == 0 {
            self.batch.doubts.insert(Doubt::Unchecked);
        }
        self.outcomes.checks = sweep.judgement.checks();
        let own = Finding::all_of(&sweep.judgement, source);
        let (file, options) = (shell::path(&source.path), outcomes::flags(sweep.options()));
        let inputs = ScenarioInputs::new(self.scenario, sweep.options(), sweep.files());
        self.findings.add(own, 0, |finding| {
            finding.try_remedies(inputs);
            Trigger {
                faults: Vec::new(),
                diagnosis: Vec::new(),
                repeat_command: format!("kraftsim run {file}{options}{}", self.flags),
            }
        });
    }

    /// Records a run's outcome and warnings. Returns a group that has only this run.
    fn record_trial(&mut self, point: &'a SweepPoint, mut trial: SweepTrial) -> Group<'a> {
        let mut causes = Vec::new();
        let (mut kind, mut violation) = (RunKind::failed(FailureKey::default()), None);
        let found = match &trial.outcome {
            Some(outcome) => Finding::all_of(&outcome.judgement, self.source),
            None => vec![Finding::unplaced(
                "a command cannot be executed",
                &trial.run.text,
            )],
        };
        let mut findings = std::mem::take(&mut self.findings);
        findings.add(found, 1, |finding| {
            let (options, files) = (self.sweep.options(), self.sweep.files());
            finding.try_remedies(ScenarioInputs::new(&trial.scenario, options, files));
            Trigger {
                faults: vec![point.to_string()],
                diagnosis: self.diagnosis(&trial).unwrap_or_default(),
                repeat_command: self.repeat_command(&trial),
            }
        });
        self.findings = findings;
        if let Some(outcome) = trial.outcome.take() {
            self.outcomes.add(&outcome, trial.clone());
            let judgement = outcome.judgement;
            for warning in judgement.warnings() {
                self.warnings
                    .entry(warning.span.start)
                    .or_insert_with(|| warning.clone());
            }
            causes.extend(judgement.causes());
            kind = judgement.kind();
            let result = kind.result;
            let mut entries = judgement.violations();
            violation = entries
                .find(|entry| result != RunResult::Passed && judgement.result_of(entry) == result)
                .map(|entry| entry.violation.to_string());
        }
        self.batch.add((), kind.clone());
        let line = |span: &Span| line_at(&self.source.text, span.start);
        Group {
            batch: kind.into(),
            violation,
            first_fault: point,
            causes,
            lost_requests: trial.lost.requests.iter().map(line).collect(),
            unjudged_lines: trial
                .lost
                .unjudged
                .iter()
                .map(|span| (line(span), 1))
                .collect(),
            trial,
        }
    }

    /// The groups whose first run is in the HTML report: all whose commands could be executed. The page opens the first one, so those
    /// that fail come first.
    pub(super) fn reported_groups(&self) -> impl Iterator<Item = &Group<'a>> {
        self.groups
            .iter()
            .filter(|group| !matches!(group.trial.run.outcome, SweepOutcome::Stuck(_)))
            .sorted_by_key(|group| !group.has_failed())
    }

    pub(super) fn outcome_rows(&self) -> Vec<outcomes::Row> {
        self.outcomes.rows(|trial| self.repeat_command(trial))
    }

    pub(super) fn observed(&self) -> Vec<crate::command::observe::Group> {
        let questions = &self.sweep.options().questions;
        crate::command::observe::groups(questions, self.outcomes.answers(), |trial| {
            self.repeat_command(trial)
        })
    }

    pub(super) fn repeat_command(&self, trial: &SweepTrial) -> String {
        let text = &self.source.text;
        let before = |offset| Some(insertion_line(text, offset));
        let mut insertions = vec![(before(Some(self.sweep.position())), &trial.fault[..])];
        for (offset, command) in &trial.insertions {
            insertions.push((before(*offset), std::slice::from_ref(command)));
        }
        insertions.push((before(trial.recovery_position), &trial.recovery));
        outcomes::insert_command(self.source, self.sweep.options(), &insertions) + &self.flags
    }

    /// Why the first failed line of a run fails.
    fn diagnosis(&self, trial: &SweepTrial) -> Option<Vec<Block>> {
        let outcome = trial.outcome.as_ref()?;
        let line = FailedLine {
            scenario: &trial.scenario,
            options: self.sweep.options(),
            files: self.sweep.files(),
            outcome,
            span: &outcome.judgement.failed_lines().next()?.span,
        };
        Some(line.steps())
    }
}
