//! `kraftsim replay`: reruns a scenario with another Kafka release, set of known bugs or kraftsim build, and shows the first difference.

mod old;
mod trace;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Args;
use disk::regular;
use engine::describe::counted;
use engine::playback::Options;
use files::json::Secrets;
use files::limits::MAX_RECORDED_RUN_BYTES;
use files::loader::Loader;
use files::scenarios;
use output::{Block, Summary, Tone};
use releases::Release;
use scenario::secrets::{is_same_output, output_without_secrets};
use serde::{Deserialize, Serialize};
use serde_json::error::Category;
use terminal::{CommandError, Console, Diagnosis, Exit};
use world::TraceOptions;

use self::trace::{LineMessage, RunTrace, TraceEvent};
use super::run;
use super::run::document::{FORMAT_VERSION, Include, document};
use super::run::insertion::FileLines;
use super::run::report::{RunReport, with_text};
use crate::output_args::OutputArgs;
use crate::printing::reject;
use crate::release_args::{OverrideArgs, release_parser};

const AFTER_HELP: &str = "\
To compare two builds, save a run with the first one, and give it to the second one:\n  \
kraftsim run --trace --json FILE > run.json\n  kraftsim replay FILE --recorded run.json\n\n\
Exit status: 0 the events of both runs are the same; 1 they differ; 2 the scenario or the recording cannot be read.";

const EVENTS_SHOWN_BEFORE_DIFFERENCE: usize = 3;

/// Arguments of `kraftsim replay`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag())]
pub struct ReplayArgs {
    /// The scenario of both runs
    #[arg(value_name = "FILE")]
    pub scenario: PathBuf,
    /// Compare with this run, the output of `kraftsim run --trace --json`, instead of a run of the scenario as it is
    #[arg(long, value_name = "RUN.json")]
    pub recorded: Option<PathBuf>,
    /// Run every process on this release in the second run
    #[arg(long, value_name = "RELEASE", value_parser = release_parser())]
    pub kafka: Option<Release>,
    /// The known bugs of the second run.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
    /// Show the passwords in commands
    #[arg(long)]
    show_secrets: bool,
}

/// The output of `kraftsim run --trace --json`.
#[derive(Deserialize)]
struct Recording {
    scenarios: Vec<RunTrace>,
}

#[derive(Deserialize)]
struct VersionHeader {
    version: Option<u64>,
}

/// Runs the command.
pub fn run(args: &ReplayArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let secrets = Secrets::shown_if(args.show_secrets);
    let detail = TraceOptions {
        progress: true,
        ..TraceOptions::default()
    };
    let original = Options {
        detail,
        ..Options::default()
    };
    let changed = Options {
        release: args.kafka,
        bug_overrides: args.overrides.overrides()?,
        ..original.clone()
    };
    let source = scenarios::find_one(&args.scenario)?;
    if args.recorded.is_none() && changed == original {
        let message = "nothing is different in the second run";
        let advice = "say what differs with --kafka, --with, --without or --recorded";
        return Err(Diagnosis::new(message).advice(advice).into());
    }
    let run = |options: &Options| {
        let input = (
            with_text(&source, &source.text),
            FileLines::default(),
            &[][..],
        );
        let mut loader = Loader::for_scenario(&source.path);
        run::run_once(input, options, &mut loader, None, secrets).map(RunTrace::new)
    };
    let runs = if let Some(path) = &args.recorded {
        let mut first = read_recording(path)?;
        if secrets == Secrets::Redacted {
            for event in &mut first.trace {
                event.message = output_without_secrets(&event.message);
            }
        }
        let detail = first.trace_options();
        run(&Options { detail, ..changed }).map(|second| (first, second))
    } else {
        run(&original).and_then(|first| Ok((first, run(&changed)?)))
    };
    let (mut first, mut second) = match runs {
        Ok(runs) => runs,
        Err(problem) => return reject(console, &problem),
    };
    if first.is_old {
        old::make_comparable(&mut first, &mut second);
    } else if let Some(path) = &args.recorded
        && first.scenario != second.scenario
    {
        let message = "this is a recording of another scenario, or the scenario was changed since";
        let error = Diagnosis::new(message).at(path.display());
        let advice = "record it again with `kraftsim run --trace --json`";
        return Err(error.advice(advice).into());
    }
    compare(&first, &second, args, console)
}

impl RunTrace {
    /// Infers the `--trace` detail with which the run was recorded.
    fn trace_options(&self) -> TraceOptions {
        let has = |kind: &str| self.trace.iter().any(|event| event.kind == kind);
        TraceOptions {
            messages: has("message"),
            disk: has("disk"),
            progress: true,
        }
    }

    /// Converts a report through the JSON that `run --trace --json` prints, so that it is comparable with a recorded run.
    fn new(report: RunReport) -> Self {
        let include = Include {
            trace: true,
            transcript: false,
        };
        let document = serde_json::json!(document(&[report], 0, Vec::new(), include));
        RunTrace::deserialize(&document["scenarios"][0]).expect("a report has what is compared")
    }
}

fn read_recording(path: &Path) -> Result<RunTrace, Diagnosis> {
    let read_error = |reason: String| {
        Diagnosis::new("the recorded run cannot be read")
            .at(path.display())
            .expected("the output of `kraftsim run --trace --json` for one scenario")
            .found(reason)
    };
    let bytes = regular::read(path, MAX_RECORDED_RUN_BYTES)
        .map_err(|error| read_error(error.to_string()))?;
    let header = serde_json::from_slice::<VersionHeader>(&bytes).ok();
    let version = header.and_then(|header| header.version).unwrap_or(1);
    if version > FORMAT_VERSION {
        let message = format!(
            "this file has version {version}, and this kraftsim reads version {FORMAT_VERSION}; use a newer kraftsim"
        );
        return Err(Diagnosis::new(message).at(path.display()));
    }
    let recorded: Recording = serde_json::from_slice(&bytes).map_err(|error| {
        let (line, column) = (error.line(), error.column());
        read_error(match error.classify() {
            Category::Data => "JSON of another kind; was the run made without --trace?".to_owned(),
            _ => format!("text that is not JSON, at line {line}, column {column}"),
        })
    })?;
    let [mut run] = <[RunTrace; 1]>::try_from(recorded.scenarios)
        .map_err(|runs| read_error(format!("{} scenarios", runs.len())))?;
    if version < FORMAT_VERSION {
        old::complete(&mut run);
    }
    Ok(run)
}

#[derive(Serialize)]
struct Comparison<'a> {
    identical: bool,
    #[serde(rename = "same_events")]
    common_event_count: usize,
    #[serde(rename = "other_releases")]
    release_differences: Vec<String>,
    difference: Option<[Option<&'a TraceEvent>; 2]>,
    without_effect: Vec<LineMessage>,
    failures: Vec<LineMessage>,
}

fn compare(
    first: &RunTrace,
    second: &RunTrace,
    args: &ReplayArgs,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let events = first.trace.iter().zip(&second.trace);
    let common = events
        .take_while(|(left, right)| left.matches(right))
        .count();
    let (left, right) = (first.trace.get(common), second.trace.get(common));
    let identical =
        (first.is_old || first.hash == second.hash) && left.is_none() && right.is_none();
    let added = |first: &[LineMessage], second: &[LineMessage]| {
        let mut added = second.to_vec();
        added.retain(|new| {
            !first
                .iter()
                .any(|old| old.line == new.line && is_same_output(&old.message, &new.message))
        });
        added
    };
    let comparison = Comparison {
        identical,
        common_event_count: common,
        release_differences: release_differences(&first.trace[..common], &second.trace[..common]),
        difference: (!identical).then_some([left, right]),
        without_effect: added(&first.warnings, &second.warnings),
        failures: added(&first.failures, &second.failures),
    };
    args.output
        .print(console, &comparison.summary(first, args), &comparison)?;
    Ok(Exit::failed_if(u64::from(!identical)))
}
const EARLIER_RECORDING: &str = "An earlier release made this recording. If it ran in `lan`, it did not model connections: record it again.";

impl Comparison<'_> {
    fn summary(&self, first: &RunTrace, args: &ReplayArgs) -> Summary {
        let common = self.common_event_count;
        let events = counted(common as u64, "event");
        let Some([left, right]) = self.difference else {
            let headline = if first.is_old {
                format!("{events} in both runs; the hash of an older recording is not compared")
            } else {
                format!("{events} in both runs, hash {}", first.hash)
            };
            let pairs = self.release_differences.join(", ");
            let note = (!pairs.is_empty()).then(|| format!("only the releases differ: {pairs}"));
            return Summary::new(Tone::Good, "identical", headline).with_all(note.map(Block::text));
        };
        let headline = match (left, right) {
            (Some(left), Some(right)) => {
                let difference = left.describe_difference(right);
                format!("after {events} in common, the next one {difference}")
            }
            (None, None) => "the same events, but messages or files differ".to_owned(),
            _ => format!("one run has only {events}"),
        };
        let original = if args.recorded.is_some() {
            "recorded"
        } else {
            "original"
        };
        let next = [(original, left), ("replayed", right)].map(|(name, event)| {
            Block::step(
                name,
                event.map_or("no more events".to_owned(), TraceEvent::with_time),
            )
        });
        let problems = self.failures.iter().chain(&self.without_effect).map(
            |LineMessage { line, message }| {
                Block::step(
                    "effect",
                    format!("Only in the replayed run, line {line}: {message}"),
                )
            },
        );
        let before = &first.trace[common.saturating_sub(EVENTS_SHOWN_BEFORE_DIFFERENCE)..common];
        let before = before.iter().map(|event| Block::text(event.with_time()));
        let releases = self
            .release_differences
            .iter()
            .map(|pair| Block::step("releases", pair));
        let advice = "A difference need not be a failure. `kraftsim run` with the same options judges the replayed run.";
        Summary::new(Tone::Bad, "different", headline)
            .with_all(next)
            .with_all(releases)
            .with_all(first.is_old.then(|| Block::step("note", EARLIER_RECORDING)))
            .with(Block::step("next", advice))
            .with_all(problems)
            .with(Summary::section("Before that, in both runs").with_all(before))
    }
}

/// Lists the distinct pairs of releases for nodes that start on different releases in the two runs.
fn release_differences(first: &[TraceEvent], second: &[TraceEvent]) -> Vec<String> {
    let pairs: BTreeSet<_> = first
        .iter()
        .zip(second)
        .filter(|(left, right)| left.message != right.message)
        .filter_map(|(left, right)| Some((left.release.as_ref()?, right.release.as_ref()?)))
        .collect();
    let describe = |(left, right)| format!("{left} in the first run, {right} in the second");
    pairs.into_iter().map(describe).collect()
}
