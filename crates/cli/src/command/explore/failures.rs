//! Writes a folder for each group of related failures, with the shortest scenario that reproduces it and files for debugging.

use std::path::{Path, PathBuf};
use std::time::Instant;

use campaign::{Campaign, DistinctFailure, Runner, Summary, ViolationRecord};
use engine::describe::{counted, shell};
use files::format_version;
use files::limits::MAX_CONFIG_BYTES;
use files::new_folder::{NewFolder, WriteError};
use output::Block;
use search::{InputFiles, ShrunkScenario};
use serde::Serialize;
use serde_json::{Value, json};
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use super::as_scenario;
use super::changed_lines::ExecutedMethods;
use crate::command::checks::skip_blocks;
use crate::command::run::html::REPORT_FILE;
use crate::command::run::kafka_logs::KafkaLogs;
use crate::command::run::report::RunReport;
use crate::command::shrink::{Shrinker, run_shrunk_scenario};
use crate::printing::without_empty;
use crate::problems::ProblemDescription;
use crate::verdict::headline;

const SUMMARY_FILE: &str = "failure.json";
pub(super) const SHRUNK_NAME: &str = "shrunk.scenario";

pub(super) struct FailureFolder {
    failures: Vec<DistinctFailure>,
    /// For each element of `failures`, the separate folder that an earlier invocation wrote for it, if any.
    existing_folders: Vec<Option<PathBuf>>,
    /// The path of the folder; `None` if the failure was not saved.
    folder: Option<PathBuf>,
    /// The result of writing the folder; `None` if this invocation of `explore` did not write it.
    written: Option<WrittenFailure>,
    /// What the scenario in the folder executes of the patch; `None` without a baseline, or if that is unknown.
    changed_methods: Option<ExecutedMethods>,
}

struct WrittenFailure {
    command_count: u64,
    /// Whether Ctrl-C or `--for` ended the search for a shorter scenario.
    is_interrupted: bool,
    /// The run of the shortest scenario, if `--report` needs it.
    run: Option<RunReport>,
}

/// Shrinks the worst failure of each group, unexplained ones first, and writes it to a folder. After Ctrl-C, only those that
/// are new or on jars are written, unshrunk. After the `--for` deadline, the remaining failures are skipped, provided that at least one was written.
pub(super) fn write_all(
    args: &ExploreArgs,
    campaign: &Campaign,
    summary: &Summary,
    runner: &Runner,
) -> Result<Vec<FailureFolder>, Diagnosis> {
    let mut folders: Vec<FailureFolder> = Vec::new();
    let groups = summary.groups();
    let count = groups.len();
    for (at, group) in groups.into_iter().enumerate() {
        let failure = group.worst;
        let (mut folder, mut written, mut changed_methods) = (None, None, None);
        // Check the deadline first, because writing a failure needs several reruns.
        let is_out_of_time = runner.deadline.is_some_and(|end| Instant::now() >= end)
            && folders.iter().any(|folder| folder.written.is_some());
        if args.writes_failures() && !is_out_of_time {
            let (name, exists) = folder_for(args, failure, &folders)?;
            if exists {
                changed_methods = args.executed_methods_in(&args.failures.join(&name));
            } else {
                let message = format!(
                    "failure {} of {count}, {}: looking for a shorter scenario",
                    at + 1,
                    failure.violation.id
                );
                let shrinker = shrinker_for(args, runner, failure, message, count - at);
                let write = || write(args, campaign, failure, &name, &shrinker);
                let is_known = !failure.violation.known_bugs.is_empty();
                let result = unless_interrupted(args, runner, is_known, write);
                if let Some((result, methods)) = result.transpose()? {
                    (written, changed_methods) = (Some(result), methods);
                }
            }
            folder = (exists || written.is_some()).then(|| args.failures.join(name));
        }
        let existing_folders = group
            .failures
            .iter()
            .map(|member| {
                if folder.is_none() || *member == failure {
                    return None;
                }
                let (name, exists) = folder_for(args, member, &folders).ok()?;
                exists.then(|| args.failures.join(name))
            })
            .collect();
        folders.push(FailureFolder {
            existing_folders,
            failures: group.failures.into_iter().cloned().collect(),
            folder,
            written,
            changed_methods,
        });
    }
    Ok(folders)
}

/// Writes a failure's folder. That takes several reruns, so Ctrl-C skips it for a known bug of the model, which its seed repeats at any time.
pub(super) fn unless_interrupted<R>(
    args: &ExploreArgs,
    runner: &Runner,
    is_known: bool,
    write: impl FnOnce() -> R,
) -> Option<R> {
    if args.has_jars() || !is_known {
        Some(write())
    } else if runner.jobs.interrupted() {
        None
    } else {
        terminal::catch_interrupt(write)
    }
}

/// Configures the shrinking of one failure. The time left is split equally among the `remaining` failures, including this one.
fn shrinker_for<'a>(
    args: &ExploreArgs,
    runner: &'a Runner,
    failure: &DistinctFailure,
    message: String,
    remaining: usize,
) -> Shrinker<'a> {
    // An injected bug gets the full budget, because users inject a bug to get its shortest reproducer.
    let causes = &failure.violation.known_bugs;
    let injected_bugs = &args.overrides.injected_bugs;
    let is_injected = causes.iter().any(|id| injected_bugs.contains(&id.as_str()));
    let budget = args.shrink_budget(args.has_jars() || !causes.is_empty() && !is_injected);
    // A hang is not shrunk, because every attempt would wait for the JVM watchdog.
    let is_hang = args.has_jars()
        && failure.violation.exit == Some(node::ExitReason::EndlessLoop.stored_name());
    Shrinker {
        jobs: &runner.jobs,
        max_events: if is_hang { 0 } else { budget },
        deadline: runner.next_deadline(remaining),
        message,
    }
}

/// The name of a failure's folder, and whether an earlier invocation wrote it. A folder is reused only for the same failure and cause.
fn folder_for(
    args: &ExploreArgs,
    failure: &DistinctFailure,
    folders: &[FailureFolder],
) -> Result<(String, bool), Diagnosis> {
    let (violation, seed) = (&failure.violation, failure.earliest);
    let stem = folder_name(violation);
    let names = [stem.clone(), format!("{stem}-{seed}")].into_iter();
    for name in names.chain((2..u32::MAX).map(|number| format!("{stem}-{seed}-{number}"))) {
        let folder = args.failures.join(&name);
        if folder.symlink_metadata().is_err() {
            return Ok((name, false));
        }
        let is_taken = |other: &FailureFolder| other.folder.as_ref() == Some(&folder);
        if !folders.iter().any(is_taken) && contains_failure(&folder, failure)? {
            return Ok((name, true));
        }
    }
    Err(Diagnosis::new("there is no free name for a failure").at(args.failures.display()))
}

fn contains_failure(folder: &Path, failure: &DistinctFailure) -> Result<bool, Diagnosis> {
    let file = folder.join(SUMMARY_FILE);
    let bytes = disk::regular::read(&file, MAX_CONFIG_BYTES).unwrap_or_default();
    let Ok(stored) = serde_json::from_slice::<Value>(&bytes) else {
        return Ok(false);
    };
    format_version::check_json(&stored).map_err(|newer| newer.at(&file))?;
    let symptom = stored["violation"]["symptom"].as_str();
    Ok(folder.join(SHRUNK_NAME).is_file()
        && stored["known_bugs"] == Value::from(&failure.violation.known_bugs[..])
        && stored["signature"]
            .as_str()
            .is_none_or(|stored| stored == failure.violation.signature)
        && symptom.is_none_or(|name| name == failure.violation.symptom))
}

/// Names a folder after the invariant and the last word of the exit reason or symptom, such as `EXIT-1-LevelTooOld`.
fn folder_name(violation: &ViolationRecord) -> String {
    let detail = violation.exit.as_ref().unwrap_or(&violation.symptom);
    let mut words = detail.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
    let last = words.rfind(|word| !word.is_empty()).unwrap_or_default();
    format!("{}-{last}", violation.id)
}

/// Shrinks a failure. Returns the original run, the shrunk scenario, and the run of the shrunk scenario. A logged fault is not shrunk,
/// because the shrinker needs a violation.
fn shrink_failure(
    args: &ExploreArgs,
    campaign: &Campaign,
    failure: &DistinctFailure,
    shrinker: &Shrinker<'_>,
) -> Result<(RunReport, Option<ShrunkScenario>, RunReport), Diagnosis> {
    let replay = &campaign.replay(failure.earliest);
    let bugs: Vec<&str> = failure
        .violation
        .known_bugs
        .iter()
        .map(String::as_str)
        .collect();
    let original = as_scenario::run_without_causes(args, replay)?;
    if failure.violation.is_logged_fault() {
        return Ok((original, None, as_scenario::run_as_scenario(args, replay)?));
    }
    let matching = (replay.violations.iter().chain(&replay.repeats)).filter(|violation| {
        let exit_reason = violation.breach.exit_reason();
        violation.id == failure.violation.id
            && violation.breach.symptom().name() == failure.violation.symptom
            && exit_reason.map(node::ExitReason::stored_name) == failure.violation.exit
            && (!args.has_jars() || invariants::signature(violation) == failure.violation.signature)
    });
    let violation =
        matching.min_by_key(|violation| violation.at.as_micros() != failure.violation.at_us);
    let shrunk = violation.and_then(|violation| {
        let stop_at = if args.has_jars() {
            engine::ViolationFilter::at_signature(violation)
        } else {
            crate::command::shrink::filter_for(violation, &replay.violations)
        };
        let shrunk = shrinker.run(&replay.scenario, &InputFiles::new(), (stop_at, &bugs));
        shrunk.ok()?
    });
    let shrunk = shrunk.ok_or_else(|| {
        Diagnosis::new(format!("seed {} does not fail as a scenario", replay.seed))
            .advice("this is a bug in kraftsim: please report it with the command that you ran")
    })?;
    let report = run_shrunk_scenario(&shrunk, &original)?;
    Ok((original, Some(shrunk), report))
}

/// The runs for the HTML report: the shortest scenario of each group of failures, or else the last seed.
pub(super) fn runs_to_show(
    args: &ExploreArgs,
    campaign: &Campaign,
    summary: &Summary,
    folders: Vec<FailureFolder>,
    runner: &Runner,
) -> Result<Vec<RunReport>, Diagnosis> {
    if summary.distinct.is_empty() {
        return summary
            .last_seed()
            .into_iter()
            .map(|seed| as_scenario::run_as_scenario(args, &campaign.replay(seed)))
            .collect();
    }
    // `write_all` returns the folders in the order of `summary.groups()`.
    let mut cached_runs = folders.into_iter().map(|folder| folder.written?.run);
    let groups = summary.groups();
    let runs = groups.iter().enumerate().map(|(at, group)| {
        let (failure, remaining) = (group.worst, groups.len() - at);
        let (id, seed) = (&failure.violation.id, failure.earliest);
        let message = format!("{id}: looking for a shorter scenario");
        let shrinker = shrinker_for(args, runner, failure, message, remaining);
        let mut run = match cached_runs.next().flatten() {
            Some(run) => run,
            None => shrink_failure(args, campaign, failure, &shrinker)?.2,
        };
        let count = counted(failure.count, "seed");
        run.outcome.title = Some(format!(
            "{id} is violated in {count}, for example seed {seed}"
        ));
        run.source.name = format!("{id}-{seed}.scenario");
        Ok(run)
    });
    runs.collect()
}

fn write(
    args: &ExploreArgs,
    campaign: &Campaign,
    failure: &DistinctFailure,
    name: &str,
    shrinker: &Shrinker<'_>,
) -> Result<(WrittenFailure, Option<ExecutedMethods>), Diagnosis> {
    let (original, shrunk, mut report) = shrink_failure(args, campaign, failure, shrinker)?;
    SHRUNK_NAME.clone_into(&mut report.source.name);
    let is_interrupted = shrinker.should_stop();
    let (shrunk, violation) = (shrunk.as_ref(), &failure.violation);
    let unshrunk_count = original.scenario.statements().count();
    let summary = FailureFile {
        violation: shrunk.map(|shrunk| files::json::violation(&shrunk.violation)),
        known_bugs: violation.known_bugs.clone(),
        failing_seeds: failure.count,
        seeds: failure.seeds.clone(),
        original_seed: failure.earliest,
        commands_before: shrunk.map_or(unshrunk_count, |shrunk| shrunk.commands_before),
        commands: shrunk.map_or(unshrunk_count, |shrunk| shrunk.commands),
        repeat_commands: vec![run_command(args, &args.failures.join(name))],
        signature: args.has_jars().then(|| violation.signature.clone()),
        likely_causes: args.has_jars().then(|| violation.likely_causes.clone()),
        changed_methods: args.executed_methods(scenario_text(&report)),
        ..FailureFile::of(args)
    };
    write_folder(args, name, (&original, &report), &summary)?;
    let written = WrittenFailure {
        command_count: summary.commands as u64,
        is_interrupted,
        run: args.report.is_some().then_some(report),
    };
    Ok((written, summary.changed_methods))
}

pub(super) fn write_folder(
    args: &ExploreArgs,
    name: &str,
    (original, shrunk): (&RunReport, &RunReport),
    summary: &FailureFile,
) -> Result<(), Diagnosis> {
    let problems = ProblemDescription::all_of(&shrunk.outcome.judgement);
    let answer = headline(
        &shrunk.batch(),
        format!("{name}, shrunk from seed {}", summary.original_seed),
    )
    .with_all(problems.iter().map(ProblemDescription::summary))
    .with_all(args.patch_step(summary.changed_methods.as_ref()))
    .with_all(
        summary
            .repeat_commands
            .iter()
            .map(|command| Block::command("repeat", command)),
    )
    .with_all(skip_blocks(&shrunk.checks()));
    let summary = serde_json::to_string_pretty(summary).expect("all keys are strings");
    let logs = KafkaLogs::capture(shrunk)?.files();
    let events: String = shrunk
        .cause_lines()
        .into_iter()
        .map(|line| line + "\n")
        .collect();
    create_folder(&args.failures, name, |folder| {
        for (name, text) in &logs {
            folder.file(name, text.as_bytes())?;
        }
        folder.file("original.scenario", scenario_text(original).as_bytes())?;
        folder.file(SHRUNK_NAME, scenario_text(shrunk).as_bytes())?;
        folder.file("events.txt", events.as_bytes())?;
        folder.file(
            REPORT_FILE,
            &as_scenario::only_run(&answer).render(std::slice::from_ref(shrunk)),
        )?;
        folder.file(SUMMARY_FILE, format!("{summary}\n").as_bytes())
    })
}

pub(super) fn create_folder(
    parent: &Path,
    name: &str,
    fill: impl FnOnce(&NewFolder) -> Result<(), WriteError>,
) -> Result<(), Diagnosis> {
    NewFolder::create_filled(parent, name, fill).map_err(|error| {
        Diagnosis::new("a failure cannot be written")
            .at(parent.display())
            .found(error)
            .advice("name another folder with --failures, or write none with --no-failures")
    })
}

/// The text of a scenario file. With real jars, the expected output (the `|` lines) is omitted, because a fixed build would not match it.
pub(super) fn scenario_text(report: &RunReport) -> String {
    let text = report.file_text();
    text.split_inclusive('\n')
        .filter(|line| report.jars.is_empty() || !line.starts_with('|'))
        .collect()
}

/// The content of `failure.json`. Only upgrade paths set `steps`; only fault runs on real jars set `signature` and `likely_causes`.
#[derive(Default, Serialize)]
pub(super) struct FailureFile {
    pub(super) version: u64,
    pub(super) violation: Option<Value>,
    pub(super) known_bugs: Vec<String>,
    pub(super) profile: String,
    pub(super) revision: u32,
    pub(super) kafka: String,
    pub(super) failing_seeds: u64,
    pub(super) seeds: Vec<u64>,
    pub(super) original_seed: u64,
    pub(super) commands_before: usize,
    pub(super) commands: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) steps: Option<Vec<String>>,
    #[serde(rename = "again")]
    pub(super) repeat_commands: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) signature: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "probably")]
    pub(super) likely_causes: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) changed_methods: Option<ExecutedMethods>,
}

impl FailureFile {
    /// The keys that all failures of a campaign share.
    pub(super) fn of(args: &ExploreArgs) -> Self {
        FailureFile {
            version: format_version::CURRENT,
            profile: args.profile.name().to_owned(),
            revision: campaign::REVISION,
            kafka: args.kafka_argument(),
            ..FailureFile::default()
        }
    }
}

impl FailureFolder {
    /// The JSON entry for `failure`; `None` if it does not belong to this folder's group of failures.
    pub(super) fn document(&self, failure: &DistinctFailure) -> Option<Value> {
        let position = self.failures.iter().position(|member| member == failure)?;
        let earlier = self.existing_folders[position].as_ref();
        let own = earlier.is_none().then_some(self);
        let written = own.and_then(|own| own.written.as_ref());
        let entry = json!({
            "id": failure.violation.id,
            "place": failure.violation.normalized_message,
            "seeds": failure.count,
            "symptom": failure.violation.symptom,
            "first_seeds": failure.seeds,
            "folder": earlier.or(self.folder.as_ref()).map(|folder| folder.display().to_string()),
            "existed": self.folder.is_some() && written.is_none(),
            "commands": written.map(|written| written.command_count),
            "known_bugs": failure.violation.known_bugs,
            "grouped_with": (position > 0).then(|| &self.failures[0].violation.id),
            "changed_methods": own.map(|own| &own.changed_methods),
        });
        Some(without_empty(entry, &["changed_methods"]))
    }

    pub(super) fn has_folder(&self) -> bool {
        self.folder.is_some()
    }

    /// The command that reproduces the failure from its folder, and what it executes of a patch; `None` without a folder.
    pub(super) fn blocks(&self, args: &ExploreArgs) -> Option<Vec<Block>> {
        let folder = self.folder.as_ref()?;
        let note = match &self.written {
            None => "this folder exists already and was not changed".to_owned(),
            Some(written) if written.is_interrupted => {
                "shrinking was cut short; `kraftsim shrink` continues it".to_owned()
            }
            Some(written) => counted(written.command_count, "command"),
        };
        let repeat = Block::command("repeat", format!("{}  # {note}", run_command(args, folder)));
        Some(
            args.patch_step(self.changed_methods.as_ref())
                .into_iter()
                .chain([repeat])
                .collect(),
        )
    }
}

/// The shell command that runs the shrunk scenario in a failure's folder.
pub(super) fn run_command(args: &ExploreArgs, folder: &Path) -> String {
    let file = shell::path(folder.join(SHRUNK_NAME));
    let jars = crate::jars_args::binding_flags(&args.jars());
    let baseline = args
        .baseline_option()
        .map_or_default(|option| format!(" {option}"));
    format!("kraftsim run {file}{jars}{baseline}")
}
