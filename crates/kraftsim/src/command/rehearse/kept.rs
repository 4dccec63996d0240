//! One run of each way to end, written to the real file system: as a scenario, or as the directories that it leaves.

use std::collections::BTreeMap;
use std::path::Path;

use disk::Disk;
use records::NodeId;
use simulator::rehearse::{Ending, Plan, PlannedNode, Rehearsal};
use simulator::run::Spanned;
use simulator::run::action::DiskAction;
use simulator::scenario::run::Left;
use simulator::scenario::{Command, Scenario, ScenarioLine, Statement};

use super::timings::Runs;
use super::words;
use crate::command::run::loader::Loader;
use crate::command::run::report::RunReport;
use crate::command::run::viewed::{PAGE_NAME, PageOptions};
use crate::command::run::{self, keep, scenarios::ScenarioText};
use crate::given::Gathered;
use crate::json::Secrets;
use crate::new_folder::{Access, NewFolder, WriteError};
use crate::{Console, Diagnosis, Style};

/// Where the directories lie that the scenarios load.
const FOUND: &str = "found";

/// What the page of a rehearsal has besides its runs.
pub(super) struct Page<'a> {
    pub(super) verdict: &'a viewer::Verdict,
    pub(super) secrets: Secrets,
    /// The command line that repeats the rehearsal.
    pub(super) typed: &'a [String],
}

impl Page<'_> {
    fn options(&self) -> PageOptions<'_> {
        PageOptions {
            verdict: Some(self.verdict),
            grids: &[],
            typed: Some(self.typed),
            secrets: self.secrets,
        }
    }
}

/// Makes a folder for copies of the nodes' files, which hold all their secrets.
fn private_folder(
    dir: &Path,
    option: &str,
    console: &mut Console,
    fill: impl FnOnce(&NewFolder) -> Result<(), Diagnosis>,
) -> Result<(), Diagnosis> {
    NewFolder::with_access(dir, option, Access::OwnerOnly, fill)?;
    Access::OwnerOnly.warn(dir, console);
    Ok(())
}

/// Refuses a target inside a directory that is read. Nothing may change there.
pub(super) fn is_outside_of_data(
    option: &str,
    target: &Path,
    gathered: &[Gathered],
    plans: &[Plan],
) -> Result<(), Diagnosis> {
    let target = std::path::absolute(target).unwrap_or_else(|_| target.to_path_buf());
    // The target does not exist yet, and perhaps its parents do not either.
    let Some(existing) = target.ancestors().find_map(|part| part.canonicalize().ok()) else {
        return Ok(());
    };
    let configured = plans.iter().flat_map(|plan| &plan.nodes);
    let configured = configured.flat_map(|node| node.config.server().all_directories());
    let gathered = gathered.iter().map(|one| one.path.clone());
    for place in configured.chain(gathered) {
        let inside = Path::new(&place).canonicalize();
        if inside.is_ok_and(|place| place.is_dir() && existing.starts_with(place)) {
            return Err(Diagnosis::new(format!(
                "{option} would write into a directory that is only read"
            ))
            .at(target.display().to_string())
            .found(format!("it lies in {place}"))
            .advice("name a folder outside of the nodes' directories"));
        }
    }
    Ok(())
}

fn endings(runs: &Runs) -> impl Iterator<Item = (usize, &Ending)> {
    let endings = runs.timings.iter().flat_map(|timings| &timings.endings);
    endings.enumerate().map(|(at, ending)| (at + 1, ending))
}

/// Writes `DIR/ending-N/node-ID` with what each node leaves.
pub(super) fn keep(
    plans: &[Plan],
    runs: &Runs,
    dir: &Path,
    console: &mut Console,
) -> Result<(), Diagnosis> {
    private_folder(dir, "--keep", console, |folder| {
        keep_in(folder, plans, runs)
    })
}

fn keep_in(folder: &NewFolder, plans: &[Plan], runs: &Runs) -> Result<(), Diagnosis> {
    for (number, ending) in endings(runs) {
        let last = ending.example.phases.last();
        for (id, node) in last.into_iter().flat_map(|phase| &phase.nodes) {
            let config = plans[0]
                .nodes
                .iter()
                .find(|one| one.config.node_id() == *id);
            let config = config
                .expect("a rehearsal has the plan's nodes")
                .config
                .server();
            let left = Left {
                node: *id,
                properties: config.lines.clone(),
                directories: config.all_directories(),
                disk: node.disk.clone(),
            };
            keep::node_left(&left, folder, &format!("ending-{number}/node-{id}"))
                .map_err(|error| error.of_option("--keep"))?;
        }
    }
    Ok(())
}

/// Writes `DIR/ending-N.scenario` for each way to end, the directories that they load below `DIR/found`,
/// and a page that shows these runs.
pub(super) fn write(
    plans: &[Plan],
    runs: &Runs,
    dir: &Path,
    page: &Page<'_>,
    console: &mut Console,
) -> Result<(), Diagnosis> {
    let failed = |error: WriteError| error.of_option("--write");
    private_folder(dir, "--write", console, |folder| {
        for (node, name, directory) in directories(&plans[0]) {
            let mut disk = node.disk.clone();
            folder.copy(&mut disk, &directory, &name).map_err(failed)?;
        }
        let reports = reports(plans, runs)?;
        for report in &reports {
            let text = report.blessed();
            folder
                .file(&report.source.name, text.as_bytes())
                .map_err(failed)?;
        }
        // The scenarios beside the page repeat its runs.
        let options = PageOptions {
            typed: None,
            ..page.options()
        };
        folder
            .file(PAGE_NAME, &options.render(&reports))
            .map_err(failed)
    })
}

/// Makes a file with a page that shows one run of each way to end.
pub(super) fn report(
    plans: &[Plan],
    runs: &Runs,
    file: &Path,
    page: &Page<'_>,
    console: &mut Console,
) -> Result<(), Diagnosis> {
    let access = page.options().save(file, &reports(plans, runs)?)?;
    access.warn(file, console);
    Ok(())
}

/// The directories of a plan's nodes, each with the name that the scenarios have for it.
fn directories(plan: &Plan) -> impl Iterator<Item = (&PlannedNode, String, String)> {
    plan.nodes.iter().flat_map(|node| {
        let id = node.config.node_id();
        let all = node.config.server().all_directories().into_iter();
        all.enumerate().map(move |(at, directory)| {
            let name = format!("{FOUND}/node-{id}/directory-{}", at + 1);
            (node, name, directory)
        })
    })
}

/// Runs one scenario for each way to end. Nothing is written: the directories are in memory.
fn reports(plans: &[Plan], runs: &Runs) -> Result<Vec<RunReport>, Diagnosis> {
    let (mut loads, mut found) = (Vec::new(), BTreeMap::new());
    for (node, name, directory) in directories(&plans[0]) {
        let files = node.disk.files_in(&directory);
        let files = files
            .map(|file| (file.name.to_owned(), file.content()))
            .collect();
        loads.push(load(node.config.node_id(), &name, &directory));
        found.insert(name, files);
    }
    let reports = endings(runs).map(|(number, ending)| {
        let name = format!("ending-{number}.scenario");
        let source = ScenarioText {
            path: name.clone().into(),
            name,
            text: as_scenario(&plans[0], &ending.example, &loads),
        };
        let mut loader = Loader::of_files(&source.path, found.clone());
        for node in &plans[0].nodes {
            loader.shared.extend(&node.disk.shared_files());
        }
        run_again(source, loader, &ending.example)
    });
    reports.collect()
}

fn load(id: NodeId, from: &str, into: &str) -> Command {
    Command::Action(
        DiskAction::Load {
            node: Spanned::made(id),
            path: Spanned::made(from.to_owned()),
            into: Some(into.to_owned()),
        }
        .into(),
    )
}

fn as_scenario(plan: &Plan, run: &Rehearsal, loads: &[Command]) -> String {
    let declared = |command: &&Command| matches!(command, Command::Declaration(_));
    let world = run.script.iter().take_while(declared).count();
    let (world, deeds) = run.script.split_at(world);
    let commands = world.iter().chain(loads).chain(deeds).cloned();
    let lines = commands.map(|command| ScenarioLine::Statement(Statement::made(command)));
    let scenario = Scenario {
        lines: lines.collect(),
    };
    let steps = std::iter::once(None).chain(plan.steps.iter().map(Some));
    let steps: Vec<String> = steps.map(|step| words::phase(plan, step)).collect();
    format!("title \"A rehearsal: {}\"\n{scenario}", steps.join("; "))
}

/// Runs the scenario: it has to go the way that the rehearsal went.
fn run_again(
    source: ScenarioText,
    loader: Loader,
    rehearsed: &Rehearsal,
) -> Result<RunReport, Diagnosis> {
    let expected = format!("hash {:016x}", rehearsed.hash);
    let defect = |why: &str| {
        Diagnosis::new(format!("a rehearsal cannot be shown as a scenario: {why}"))
            .expected(expected.clone())
            .advice("this is a defect of kraftsim: please report it with the command that you ran")
    };
    let report = run::report_with(source, &viewer::options(), loader).map_err(|problem| {
        defect("it cannot be read again").found(problem.rendered(Style::Plain))
    })?;
    if report.outcome.hash == rehearsed.hash {
        Ok(report)
    } else {
        let found = format!("hash {:016x}", report.outcome.hash);
        Err(defect("it goes another way").found(found))
    }
}
