//! Defines [`RunReport`], which holds a scenario and the results of running it.

use std::collections::BTreeMap;

use campaign::runs_hash;
use engine::describe::{escape_unprintable, shell};
use engine::judge::{Batch, Checks, Conclusion, FailureKey, KnownBugsHit, RunKind, RunResult};
use engine::observer::{EventData, JournalEntry};
use engine::playback::{Files, Options, Refusals, ScenarioOutcome, States, convert_scenario};
use files::json::Secrets;
use files::scenarios::ScenarioText;
use releases::Release;
use scenario::old::with_version_line;
use scenario::{Problem, Scenario};

use super::insertion::FileLines;
use super::seed_measurements::SeedMeasurements;
use crate::command::outcomes::{self, Row, Tally};

pub(crate) struct RunReport {
    pub(crate) source: ScenarioText,
    /// The releases that `--jars` runs from real Kafka jars instead of the model.
    pub(crate) jars: Vec<Release>,
    pub(crate) scenario: Scenario,
    pub(crate) outcome: ScenarioOutcome,
    pub(crate) options: Options,
    pub(crate) secrets: Secrets,
    /// The files that the scenario's `load` commands read, by path.
    pub(crate) loaded: BTreeMap<String, Files>,
    /// The events that led to the first unexpected violation.
    pub(crate) causal_chain: Vec<JournalEntry>,
    /// The seed of `--seed`, or of this run of `--seeds`.
    pub(crate) seed: Option<u64>,
    pub(crate) seed_runs: Option<SeedRuns>,
    /// The line numbers of commands whose output on real nodes differs from the expected output only because of timing.
    pub(crate) timing_lines: Vec<usize>,
    /// The commands that `--insert` added to the scenario, separated by semicolons.
    pub(crate) inserted: Option<String>,
    pub(crate) lines: FileLines,
    /// `--vary` and `--accept` as printed commands repeat them.
    pub(crate) flags: String,
    /// The comparison with the `--baseline` build; `None` without that option, or if the scenario passes on both builds.
    pub(crate) change: Option<Change>,
    /// `None` without `--baseline`.
    pub(crate) likeness: Option<super::likeness::Likeness>,
    pub(crate) baseline_activity: campaign::Activity,
}

/// The runs of a scenario with other seeds.
#[derive(Default)]
pub(crate) struct SeedRuns {
    pub(crate) run_count: u64,
    /// The distinct outcomes, each with its first seed.
    pub(crate) outcomes: Tally<u64>,
    pub(super) measurements: SeedMeasurements,
    pub(crate) batch: Batch<u64>,
    /// The seeds that give exit status 1.
    pub(crate) failed: BTreeMap<u64, SeedFailure>,
    pub(super) first_passing: Option<u64>,
    /// The example of each group of failed seeds, unless a command cannot be executed, or only JSON is wanted.
    pub(crate) examples: BTreeMap<u64, RunReport>,
    /// For each fault, by its byte offset, the number of seeds in which it met nothing.
    pub(crate) missed_faults: BTreeMap<usize, u64>,
    /// A passing run for comparison, and for a report one run of each outcome that no group has.
    pub(crate) outcome_runs: Vec<RunReport>,
    pub(crate) warning_count: usize,
    /// Maps the byte offset of a command to the first seed with a warning, that warning, and the number of occurrences.
    pub(crate) warnings_by_offset: BTreeMap<usize, (u64, Problem, u64)>,
}

impl SeedRuns {
    pub(super) fn failed_runs(&self) -> impl Iterator<Item = &RunReport> {
        self.examples.values()
    }

    /// The seeds that were run once more, with all details.
    pub(crate) fn runs(&self) -> impl Iterator<Item = &RunReport> {
        self.failed_runs().chain(&self.outcome_runs)
    }
}

#[derive(Debug, serde::Serialize)]
pub(crate) struct SeedFailure {
    pub(super) seed: u64,
    #[serde(rename = "failure")]
    pub(super) message: String,
    pub(super) known_bugs: Vec<String>,
}

/// The runs of an HTML report. The page opens the first one, so the failed seeds come first, by their number.
pub(crate) fn all_runs(reports: &[RunReport]) -> Vec<&RunReport> {
    let seeds = || reports.iter().flat_map(|report| &report.seed_runs);
    let mut runs: Vec<&RunReport> = seeds().flat_map(SeedRuns::failed_runs).collect();
    runs.sort_by_key(|run| run.seed);
    // A scenario's own run can be that of a seed, and would then be compared with itself.
    let is_repeated = |report: &&RunReport| {
        report
            .seed_runs
            .iter()
            .flat_map(SeedRuns::failed_runs)
            .any(|run| run.outcome.hash == report.outcome.hash)
    };
    runs.extend(reports.iter().filter(|report| !is_repeated(report)));
    runs.extend(seeds().flat_map(|seeds| &seeds.outcome_runs));
    runs
}

/// Where a scenario fails: only on the tested build (`Introduced`), only on the baseline (`Fixed`), or on both (`Shared`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Change {
    Introduced,
    Fixed,
    Shared,
}

impl RunReport {
    /// The scenario text with its expected output replaced by the actual output, and with a `version` line.
    pub(crate) fn blessed(&self) -> String {
        with_version_line(
            &self
                .scenario
                .bless(&self.source.text, &self.outcome.printed),
        )
    }

    /// Like [`Self::blessed`], but for printing: secrets are masked as in [`Self::display_text`], and control characters are escaped.
    pub(crate) fn transcript(&self) -> String {
        let text = self
            .scenario
            .bless(&self.display_text(), &self.outcome.printed);
        text.lines()
            .flat_map(|line| [escape_unprintable(line), "\n".into()])
            .collect()
    }

    /// The scenario text to save as a new file, with `try` where the run needs it.
    pub(crate) fn file_text(&self) -> String {
        self.file_text_with(Refusals::Allowed)
    }

    pub(crate) fn file_text_with(&self, refusals: Refusals) -> String {
        let text = &self.source.text;
        as_file(text, &self.options, &self.loaded, refusals).unwrap_or_else(|| self.blessed())
    }

    /// The command that repeats this run, or that with one seed of `--seeds`.
    pub(crate) fn repeat_command(&self, seed: Option<u64>) -> String {
        format!("kraftsim run {}", self.arguments(seed))
    }

    /// The options and the file that select the run, for `run`, `step` and `shrink`.
    pub(crate) fn arguments(&self, seed: Option<u64>) -> String {
        let seed = seed.map_or_default(|seed| format!("--seed {seed}"));
        let file = shell::path(&self.source.path);
        let inserted = self.inserted.as_ref().map_or_default(|commands| {
            let redacted = itertools::join(commands.split(';').map(scenario::without_secrets), ";");
            format!(" --insert {}", shell::path(redacted))
        });
        let arguments = format!(
            "{seed}{inserted}{}{}{} {file}",
            self.flags,
            outcomes::flags(&self.options),
            crate::jars_args::binding_flags(&self.jars)
        );
        arguments.trim_start().to_owned()
    }

    /// One table row for each distinct outcome of `--seeds`.
    pub(crate) fn outcomes(&self) -> Vec<Row> {
        self.seed_runs.as_ref().map_or_default(|seeds| {
            seeds
                .outcomes
                .rows(|seed| format!("{} --transcript", self.repeat_command(Some(*seed))))
        })
    }

    /// The groups of `--observe`.
    pub(crate) fn observed(&self) -> Vec<crate::command::observe::Group> {
        let runs = self
            .seed_runs
            .iter()
            .flat_map(|seeds| seeds.outcomes.answers());
        crate::command::observe::groups(&self.options.questions, runs, |seed| {
            self.repeat_command(Some(*seed))
        })
    }

    /// What a reader should know about single lines. Unlike a warning, it never fails the run.
    pub(crate) fn notes(&self) -> Vec<scenario::Problem> {
        let phase = self.seed.zip(self.scenario.phase_wait());
        let phase = phase.map(|(seed, wait)| {
            let length = scenario::duration::print(wait.value);
            let message = format!(
                "this seed waits {length} before this line; to keep its run, declare `seed {seed}` and add `run {length}` here"
            );
            scenario::Problem::new(wait.span, message)
        });
        let of_run = self.outcome.judgement.notes().iter().cloned();
        let has_violation = self.outcome.unexpected_violations().next().is_some();
        let of_version = scenario::old::notes(&self.scenario, has_violation);
        phase.into_iter().chain(of_run).chain(of_version).collect()
    }

    /// The release of each process that has started.
    pub(super) fn started_releases(&self) -> impl Iterator<Item = Release> {
        self.outcome
            .journal
            .iter()
            .filter_map(|entry| match entry.data {
                EventData::Start(release) => Some(release),
                _ => None,
            })
    }

    /// The number of warnings in this run and in those of `--seeds`.
    pub(crate) fn warning_count(&self) -> usize {
        let seeds = self.seed_runs.as_ref();
        self.outcome.warnings.len() + seeds.map_or(0, |seeds| seeds.warning_count)
    }

    /// The scenario text, with secrets masked unless they are shown. Masking preserves byte positions.
    pub(crate) fn display_text(&self) -> String {
        if self.secrets == Secrets::Shown {
            self.source.text.clone()
        } else {
            self.source.masked_text()
        }
    }

    /// Formats the events that led to the first unexpected violation, one per line, with their simulated times.
    pub(crate) fn cause_lines(&self) -> Vec<String> {
        let line = |entry: &JournalEntry| {
            let text = match entry.data {
                EventData::Format => entry.description(),
                _ => entry.to_string(),
            };
            format!("{:>12}  {text}", entry.at.to_string())
        };
        self.causal_chain.iter().map(line).collect()
    }

    /// The result of each invariant in this run and in those of `--seeds`.
    pub(crate) fn checks(&self) -> Checks {
        let mut checks = self.outcome.judgement.checks();
        if let Some(seeds) = &self.seed_runs {
            checks.merge(seeds.outcomes.checks.clone());
        }
        checks
    }

    /// The releases that run from real Kafka jars, whether `--jars` or `--kafka` selected them.
    pub(crate) fn jar_releases(&self) -> Vec<Release> {
        let override_release = self
            .options
            .release
            .filter(|release| release.runs_on_jars());
        self.jars.iter().copied().chain(override_release).collect()
    }

    /// Whether any node ran from real Kafka jars. This is inferred from the invariant checks that were skipped for that reason.
    pub(crate) fn has_real_node(&self) -> bool {
        self.outcome
            .judgement
            .check_summary()
            .skipped
            .contains(&invariants::Skip::RealNode)
    }

    /// The verdicts of this run and of those of `--seeds`.
    pub(crate) fn batch(&self) -> Batch {
        let mut batch = Batch::from(match self.change {
            _ if self.has_denied_warnings() => RunKind::failed(FailureKey::default()),
            Some(Change::Introduced) => RunKind::failed(FailureKey::default()),
            // The patch is not to blame for a bug that the baseline has too.
            Some(Change::Shared) => RunResult::KnownBug.into(),
            _ => self.outcome.judgement.kind(),
        });
        if let Some(seeds) = &self.seed_runs {
            batch.merge(seeds.batch.without_examples());
        }
        batch
    }

    /// The worst result of this run and of those of `--seeds`.
    pub(crate) fn result(&self) -> RunResult {
        self.batch().as_one_run().result
    }

    /// The known bugs of this run and of those of `--seeds`.
    pub(crate) fn known_bugs(&self) -> KnownBugsHit {
        self.batch().known_bugs()
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.batch().conclusion() == Conclusion::Failure
    }

    pub(crate) fn has_denied_warnings(&self) -> bool {
        self.outcome.judgement.policy.denies_warnings && self.warning_count() > 0
    }

    /// Whether all expectations and invariants hold, and only the printed lines differ from the file.
    pub(crate) fn only_output_differs(&self) -> bool {
        let seeds = self.seed_runs.as_ref();
        self.outcome.expectations_hold()
            && seeds.is_none_or(|seeds| seeds.failed.is_empty() && !seeds.batch.is_incomplete)
            && !self.has_denied_warnings()
            && !self.outcome.mismatches.is_empty()
    }
}

/// The text with the prefixes and the output of its run; `None` if a command cannot be executed.
fn as_file(
    text: &str,
    options: &Options,
    loaded: &BTreeMap<String, Files>,
    refusals: Refusals,
) -> Option<String> {
    let options = Options {
        detail: world::TraceOptions::default(),
        states: States::Ignored,
        ..options.clone()
    };
    let mut load = search::file_loader(loaded);
    convert_scenario(text, &options, refusals, &mut load).ok()
}

/// The verdicts of the scenarios. Each counts once, with all its seeds.
pub(crate) fn batch_of(reports: &[RunReport]) -> Batch {
    let mut all = Batch::default();
    for batch in reports.iter().map(RunReport::batch) {
        all.add((), batch.as_one_run());
        all.is_incomplete |= batch.is_incomplete;
    }
    all
}

pub(crate) fn hash(reports: &[RunReport]) -> u64 {
    runs_hash(reports.iter().map(|report| report.outcome.hash))
}

/// Builds a scenario file that reproduces a run of `sweep` or `exhaust`. A rejected admin request fails it, because that may be the failure.
pub(crate) fn reproducer(
    text: &str,
    options: &Options,
    loaded: &BTreeMap<String, Files>,
) -> String {
    as_file(text, options, loaded, Refusals::OfRequestsFail)
        .unwrap_or_else(|| with_version_line(text))
}

/// A scenario that has no file, and loads none.
pub(crate) fn unsaved(name: &str, text: String) -> ScenarioText {
    ScenarioText {
        path: name.into(),
        name: name.to_owned(),
        text,
    }
}

pub(crate) fn with_text(source: &ScenarioText, text: &str) -> ScenarioText {
    ScenarioText {
        path: source.path.clone(),
        name: source.name.clone(),
        text: text.to_owned(),
    }
}
