//! Exports one example run per distinct rehearsal outcome: as a scenario, a report or final directories. Outcome N is saved as `ending-N`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use disk::{Disk as _, SharedFiles};
use engine::playback::FinalNodeState;
use files::json::Secrets;
use files::loader::Loader;
use files::new_folder::{Access, NewFolder, WriteError, check_different, check_new_folder};
use files::scenarios::ScenarioText;
use output::{Block, Summary};
use records::NodeId;
use rehearse::Runs;
use rehearse::input::given::{DataLocation, InputNode};
use rehearse::{Plan, PlannedNode, Rehearsal};
use scenario::action::DiskAction;
use scenario::{Command, Scenario, Spanned, moment};
use terminal::{CommandError, Console, Diagnosis};

use super::phases;
use super::prepared::Prepared;
use crate::command::run;
use crate::command::run::html::{HtmlOptions, REPORT_FILE};
use crate::command::run::keep;
use crate::command::run::report::RunReport;

/// The output subfolder with copies of the nodes' initial directories, which the exported scenarios load.
const INPUT_DIR: &str = "found";

/// Validates the options early, so that an error does not appear only after all runs.
pub(super) fn check(Prepared { args, cluster, .. }: &Prepared) -> Result<(), Diagnosis> {
    check_different(&[
        ("--write", &args.write),
        ("--keep", &args.keep),
        ("--report", &args.report),
    ])?;
    let (data, plans) = (&args.copies.nodes.data, cluster.inputs.plans());
    for (option, target) in [("--write", &args.write), ("--keep", &args.keep)] {
        if let Some(target) = target {
            check_outside_data(option, target, data, plans)?;
            check_new_folder(target, option)?;
        }
    }
    if let Some(file) = &args.report {
        check_outside_data("--report", file, data, plans)?;
        crate::report_file::check(Some(file))?;
    }
    Ok(())
}

/// Writes what `--write`, `--report` and `--keep` ask for. One that fails does not prevent the others.
pub(super) fn write(
    prepared: &Prepared,
    runs: &Runs,
    summary: &Summary,
    console: &mut Console,
) -> Result<(), CommandError> {
    let (args, plans) = (&prepared.args, prepared.cluster.inputs.plans());
    let mut command_line = console.typed.clone();
    if args.copies.nodes.now.is_none() {
        command_line.extend(["--now".to_owned(), moment::format(plans[0].clock_ms)]);
    }
    let write_result = args.write.as_deref().map_or(Ok(()), |dir| {
        // The report needs no command line, because the scenarios next to it reproduce its runs.
        let (reports, options) = replay_outcomes(prepared, runs, summary, console);
        write_scenarios(&plans[0], &reports, &options, dir, console)
    });
    if args.write.is_some() && write_result.is_ok() {
        prepared.builds.print_rerun_hint(console)?;
    }
    let report_result = args.report.as_deref().map_or(Ok(()), |file| {
        let (reports, mut options) = replay_outcomes(prepared, runs, summary, console);
        options.command_line = Some(&command_line);
        options.save(file, &reports)?.warn(file, console);
        Ok(())
    });
    let keep_result = args.keep.as_deref().map_or(Ok(()), |dir| {
        if prepared.cluster.sources.iter().any(InputNode::is_masked) {
            // A closed standard error must not keep the result from being printed.
            let _ = console.notify("warning: the secrets in the files of --keep are masked: never copy them to a Kafka host");
        }
        save_final_directories(plans, runs, dir, console)
    });
    Ok(write_result.and(report_result).and(keep_result)?)
}

/// Creates an owner-only folder, because the nodes' files can contain secrets.
fn create_private_folder(
    dir: &Path,
    option: &str,
    console: &mut Console,
    fill: impl FnOnce(&NewFolder) -> Result<(), Diagnosis>,
) -> Result<(), Diagnosis> {
    NewFolder::with_access(dir, option, Access::OwnerOnly, fill)?;
    Access::OwnerOnly.warn(dir, console);
    Ok(())
}

/// Rejects an output path inside a node's data directory, which must stay unmodified.
fn check_outside_data(
    option: &str,
    target: &Path,
    data_dirs: &[DataLocation],
    plans: &[Plan],
) -> Result<(), Diagnosis> {
    let target = std::path::absolute(target).unwrap_or_else(|_| target.to_path_buf());
    // The target does not exist yet, and perhaps its parents do not either.
    let Some(existing) = target.ancestors().find_map(|part| part.canonicalize().ok()) else {
        return Ok(());
    };
    let configured = plans.iter().flat_map(|plan| &plan.nodes);
    let configured = configured.flat_map(|node| node.config.server().all_directories());
    let data_dirs = data_dirs.iter().map(|data| data.path.clone());
    for location in configured.chain(data_dirs) {
        let canonical = Path::new(&location).canonicalize();
        if canonical.is_ok_and(|location| location.is_dir() && existing.starts_with(location)) {
            return Err(Diagnosis::new(format!(
                "{option} would write into a directory that is only read"
            ))
            .at(target.display())
            .found(format!("it is inside {location}"))
            .advice("name a folder outside of the nodes' directories"));
        }
    }
    Ok(())
}

/// Writes the final directories of each node to `DIR/ending-N/node-ID`.
fn save_final_directories(
    plans: &[Plan],
    runs: &Runs,
    dir: &Path,
    console: &mut Console,
) -> Result<(), Diagnosis> {
    create_private_folder(dir, "--keep", console, |folder| {
        for (number, (plan, group)) in (1..).zip(runs.groups(plans)) {
            let last = group.example.phases.last();
            for (id, node) in last.into_iter().flat_map(|phase| &phase.nodes) {
                let mut configs = plan.nodes.iter().map(|planned| &planned.config);
                let config = configs.find(|config| config.node_id() == *id);
                let config = config.expect("a rehearsal has the plan's nodes").server();
                let state = FinalNodeState {
                    node: *id,
                    properties: config.lines.clone(),
                    directories: config.all_directories(),
                    disk: node.disk.clone(),
                };
                keep::write_node(&state, folder, &format!("ending-{number}/node-{id}"))
                    .map_err(|error| error.to_diagnosis("--keep"))?;
            }
        }
        Ok(())
    })
}

/// Writes `DIR/ending-N.scenario` for each outcome, the input directories below `DIR/found`, and an HTML report.
fn write_scenarios(
    plan: &Plan,
    reports: &[RunReport],
    options: &HtmlOptions<'_>,
    dir: &Path,
    console: &mut Console,
) -> Result<(), Diagnosis> {
    let write_error = |error: WriteError| error.to_diagnosis("--write");
    create_private_folder(dir, "--write", console, |folder| {
        for (node, name, directory) in directories(plan) {
            let mut disk = node.disk.clone();
            // The directories of an unformatted node need not exist.
            let result = if disk.list(&directory).is_ok() {
                folder.copy(&mut disk, &directory, &name)
            } else {
                folder.folder(&name)
            };
            result.map_err(write_error)?;
        }
        for report in reports {
            let text = report.file_text();
            folder
                .file(&report.source.name, text.as_bytes())
                .map_err(write_error)?;
        }
        folder
            .file(REPORT_FILE, &options.render(reports))
            .map_err(write_error)
    })
}

/// Yields `(node, path in the output folder, configured path)` for each directory of each node.
fn directories(plan: &Plan) -> impl Iterator<Item = (&PlannedNode, String, String)> {
    plan.nodes.iter().flat_map(|node| {
        let id = node.config.node_id();
        let all = node.config.server().all_directories().into_iter();
        all.enumerate().map(move |(at, directory)| {
            let name = format!("{INPUT_DIR}/node-{id}/directory-{}", at + 1);
            (node, name, directory)
        })
    })
}

/// Converts each outcome's example run to a scenario, and runs it on in-memory copies of the nodes' directories.
/// A scenario that fails to reproduce its run is omitted, with a warning in the summary of the returned options.
fn replay_outcomes(
    prepared: &Prepared,
    runs: &Runs,
    summary: &Summary,
    console: &mut Console,
) -> (Vec<RunReport>, HtmlOptions<'static>) {
    let (plans, jars) = (prepared.cluster.inputs.plans(), prepared.builds.releases());
    let mut shared = SharedFiles::default();
    let (mut loads, mut input_files) = (Vec::new(), BTreeMap::new());
    for (node, name, directory) in directories(&plans[0]) {
        let files = node.disk.files_in(&directory);
        let files = files
            .map(|file| (file.name.to_owned(), file.content()))
            .collect();
        loads.push(load_command(node.config.node_id(), &name, &directory));
        input_files.insert(name, files);
        shared.extend(&node.disk.shared_files());
    }
    let (mut reports, mut options) = (Vec::new(), HtmlOptions::answering(summary));
    options.secrets = Secrets::shown_if(prepared.args.show_secrets);
    for (number, (plan, group)) in (1..).zip(runs.groups(plans)) {
        let name = format!("ending-{number}.scenario");
        let replay = |text| {
            let source = ScenarioText {
                path: name.clone().into(),
                name: name.clone(),
                text,
            };
            let mut loader = Loader::with_files(&source.path, input_files.clone());
            loader.shared = shared.clone();
            run::run_with_loader(source, jars, &viewer::options(), loader)
        };
        let report = replay(as_scenario(plan, &group.example, &loads)).and_then(|report| {
            // A scenario fails for more than a rehearsal, such as an exit by design. It expects that, so that both have one verdict.
            let unexpected = report.outcome.unexpected_violations();
            let mut added: BTreeSet<&str> = unexpected.map(|violation| violation.id).collect();
            for violation in &group.example.violations {
                added.remove(violation.id);
            }
            if added.is_empty() {
                return Ok(report);
            }
            replay(engine::with_expected_violations(
                &report.source.text,
                &added,
            ))
        });
        let reason = match report {
                Ok(report) if report.outcome.events_hash == group.example.events_hash => {
                    reports.push(report);
                    continue;
                }
                Ok(_) => "it depends on input that scenarios leave out, such \
                 as a password, an empty directory, or the order of the nodes (give the controllers first)"
                    .to_owned(),
                Err(problem) => problem.render(terminal::Style::Plain),
            };
        let note = format!("outcome {number} cannot be shown as a scenario: {reason}");
        // A closed standard error must not keep the result from being printed.
        let _ = console.notify(&format!("warning: {note}"));
        options.summary.push(Block::warning(note));
    }
    (reports, options)
}

fn load_command(id: NodeId, from: &str, into: &str) -> Command {
    let action = DiskAction::Load {
        node: id.into(),
        path: Spanned::unspanned(from.to_owned()),
        into: Some(into.to_owned()),
    };
    Command::Action(action.into())
}

fn as_scenario(plan: &Plan, run: &Rehearsal, loads: &[Command]) -> String {
    let is_declaration = |command: &&Command| matches!(command, Command::Declaration(_));
    let declaration_count = run.script.iter().take_while(is_declaration).count();
    let (declarations, actions) = run.script.split_at(declaration_count);
    let scenario = Scenario::from_commands("", &[declarations, loads, actions].concat());
    let steps = (0..=plan.steps.len()).map(|index| phases::describe(plan, index));
    let title = format!("A rehearsal: {}", itertools::join(steps, "; "));
    let title = scenario::action::Declaration::Title(title);
    format!("{title}\n{scenario}")
}
