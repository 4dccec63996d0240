//! `kraftsim live --replay`: replays the recorded inputs of a controller that ran on real sockets, and compares the outputs.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::Path;

use config::ServerConfig;
use determinism::Digest;
use engine::describe::{counted, escape_unprintable};
use engine::playback::{ExternalRun, Files, Options, ScenarioOutcome};
use engine::run::BugOverrides;
use files::new_folder::Access;
use live::recording::{MODEL_REVISION, Reader, RecordedStep, RecordingError, Start};
use live::server::{Input, Server};
use node::{NodeStart, Termination};
use output::{Block, Summary, Tone};
use scenario::Scenario;
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};
use viewer::{Recording, Report};

use super::args::LiveArgs;

const NOT_CHECKED_NOTE: &str = "Invariants are not checked: they need the state of all nodes, and a recording has only the messages of the others.";

#[derive(Default)]
struct ReplayResult {
    /// The steps before the first difference.
    matching_steps: u64,
    replayed_steps: u64,
    /// The recorded steps after the exit of the replayed node.
    remaining_steps: u64,
    hash: Digest,
    termination: Option<Termination>,
    /// The line number and content of the first step whose output differs from the recording.
    difference: Option<(u64, RecordedStep)>,
}

pub(super) fn run(
    args: &LiveArgs,
    path: &Path,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let read_error = |reason: String| {
        Diagnosis::new("the recording cannot be read")
            .at(path.display())
            .expected("a file that `kraftsim live --record` wrote")
            .found(escape_unprintable(&reason))
    };
    let corruption_error = |error: RecordingError| read_error(error.to_string());
    crate::report_file::check(args.report.as_deref())?;
    let file = disk::regular::open(path)
        .map_err(|error| read_error(error.to_string()))?
        .file;
    let (start, mut reader) = Reader::open(BufReader::new(file)).map_err(corruption_error)?;
    let files = start.files().map_err(corruption_error)?;
    let node = node_start(args, &args.overrides.overrides()?, &start).map_err(read_error)?;
    let (id, release) = (node.config.node_id(), node.rules.release);
    let mut run = ExternalRun::start(node, &files);
    let is_other_model = start.model_revision != MODEL_REVISION;
    let result = replay(&mut run, &mut reader, is_other_model, args.report.is_some())
        .map_err(corruption_error)?;
    if result.matching_steps == 0 && result.difference.is_none() {
        let reason = run
            .machine()
            .down_reason()
            .map(|down| format!(", because the node does not start: {down}"));
        return Err(read_error(format!("no step{}", reason.unwrap_or_default())).into());
    }
    let mut outcome = run.finish(
        result.termination.as_ref(),
        result.hash.value(),
        result.replayed_steps,
    );
    outcome.title = Some(format!("Live node {id} on {release}"));
    let steps = counted(result.matching_steps, "step");
    let mut summary = match &result.difference {
        None => {
            let (time, hash) = (outcome.simulated, outcome.hash);
            let text = format!("the same outputs: {steps} in {time}, hash {hash:016x}");
            Summary::new(Tone::Good, "passed", text)
        }
        Some((line, RecordedStep { at, input, .. })) => {
            let input = input.parts().0;
            let text = format!(
                "other outputs at line {line} (`{input}` at {at}), after {steps} with the same"
            );
            let advice = "To get the recorded outputs, use the release, the options and the build of kraftsim that made the recording.";
            let label = if is_other_model {
                "different"
            } else {
                "failed"
            };
            Summary::new(Tone::Bad, label, text)
                .with_all(is_other_model.then(|| describe_other_model(&start, &result)))
                .with(Block::text(advice))
        }
    };
    match (&result.termination, &result.difference) {
        (Some(exit), _) => summary.push(Block::text(format!("node {id} exits: {exit}"))),
        (None, None) => summary.push(Block::text(format!(
            "node {id} has not exited: it was killed or still runs, or the recording is truncated"
        ))),
        (None, Some(_)) => {}
    }
    summary.push(Block::note(NOT_CHECKED_NOTE));
    console.print(&summary, Detail::Brief)?;
    if let Some(report_path) = &args.report {
        write_report(report_path, path, &summary, &outcome, files)?;
        writeln!(console.err, "wrote {}", report_path.display())?;
    }
    Ok(Exit::failed_if(result.difference.is_some().into()))
}

fn describe_other_model(start: &Start, result: &ReplayResult) -> Block {
    let replayed = counted(result.replayed_steps, "step");
    let extent = match result.remaining_steps {
        0 => format!("All {replayed} were replayed"),
        rest => format!("The node exits after {replayed}, and {rest} more were recorded"),
    };
    Block::text(format!(
        "The recording has revision {} of the model, and this kraftsim has revision {MODEL_REVISION}, so a correction of the model can be \
         the cause. {extent}. From that line on, the states may not be those of the recorded node.",
        start.model_revision
    ))
}

/// Builds the node's startup parameters. Command-line options override the recorded ones.
fn node_start(
    args: &LiveArgs,
    overrides: &BugOverrides,
    start: &Start,
) -> Result<NodeStart, String> {
    let release = args
        .kafka
        .map_or_else(|| start.kafka.parse(), Ok)
        .map_err(|error| error.to_string())?;
    let merge = |recorded: &[String], added: &[String], removed: &[String]| {
        recorded
            .iter()
            .filter(|id| !removed.contains(id))
            .chain(added)
            .cloned()
            .collect()
    };
    let merged_overrides = BugOverrides {
        with: merge(&start.with, &overrides.with, &overrides.without),
        without: merge(&start.without, &overrides.without, &overrides.with),
    };
    let rules = merged_overrides
        .rules(release)
        .map_err(|error| error.to_string())?;
    let config =
        ServerConfig::parse(&rules, start.properties.clone()).map_err(|error| error.to_string())?;
    Ok(start.node(config, rules))
}

/// Replays the recorded inputs until an output differs, since the later ones react to the recorded outputs. A recording of another
/// model is replayed to its end, because a correction can change every later hash and yet no decision.
fn replay(
    run: &mut ExternalRun,
    reader: &mut Reader<impl BufRead>,
    is_other_model: bool,
    should_record_states: bool,
) -> Result<ReplayResult, RecordingError> {
    let (mut result, mut server) = (ReplayResult::default(), Server::default());
    if should_record_states {
        run.observe();
    }
    while let Some(recorded) = reader.next_step()? {
        let step = match result.termination {
            None => run.with_node(recorded.at, |node, disk| {
                server.handle(node, recorded.at, &recorded.input, disk)
            }),
            Some(_) => None,
        };
        if should_record_states && let Some(step) = &step {
            if matches!(recorded.input, Input::Run(_)) {
                run.observe();
            }
            for message in &step.traffic {
                let peer = message.peer.unwrap_or(world::ADMINISTRATOR);
                run.note_message(peer, message.kind, message.is_received);
            }
        }
        let is_same = step.as_ref().is_some_and(|step| step.hash == recorded.hash);
        if !is_same && result.difference.is_none() {
            result.difference = Some((reader.line(), recorded));
            if !is_other_model {
                break;
            }
        }
        let Some(step) = step else {
            result.remaining_steps += 1;
            continue;
        };
        result.matching_steps += u64::from(result.difference.is_none());
        result.replayed_steps += 1;
        result.hash.write_u64(step.hash);
        result.termination = step.ended;
    }
    Ok(result)
}

fn write_report(
    report_path: &Path,
    recording: &Path,
    summary: &Summary,
    outcome: &ScenarioOutcome,
    files: Files,
) -> Result<(), Diagnosis> {
    let name = recording.display().to_string();
    let command_line = format!(
        "kraftsim live --replay {}",
        engine::describe::shell::path(recording)
    );
    let run = Recording {
        file: &name,
        text: "# This is the recording of a live node. It has no scenario.\n",
        scenario: &Scenario { lines: Vec::new() },
        outcome,
        options: &Options::default(),
        // Pass the node's files as `loaded`: the report then redacts secrets and limits its own size.
        loaded: &BTreeMap::from([(name.clone(), files)]),
    };
    let report = Report {
        summary: Some(summary),
        made_by: Some(&command_line),
        ..Report::default()
    };
    crate::report_file::save(report_path, Access::Umask, |out| report.write(out, &[run]))
}
