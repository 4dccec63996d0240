//! `kraftsim diagnose`: explains why a quorum has no leader, and which data each recovery procedure would lose.

mod answer;
mod details;
mod script;

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use engine::describe::counted;
use output::Block;
use records::NodeId;
use rehearse::input::given::InputNode;
use rehearse::recovery::{Deployment, Diagnosis, Setting, Syntax};
use rehearse::verdict::ProblemKind;
use rehearse::{ClientSettings, Workers as _};
use serde_json::json;
use terminal::{CommandError, Console, Exit};

use super::rehearse::path_file::{PathFile, read_text};
use super::rehearse::runner::Runner;
use super::rehearse::settings::cluster_options;
use super::rehearse::{CopiesArgs, cluster, report_interruption};
use crate::log_args::LogArgs;
use crate::printing::joined;
use crate::verdict::{CommandOutcome, VerdictArgs, exit_status};

const AFTER_HELP: &str = "\
The copies run as they are, and as they would be after each recovery procedure. A procedure is shown only if all given nodes are \
healthy after it in every run; one that loses data is left out if another does not. The directories are only read: nothing of what \
is proposed is done to them.\n\n\
Exit status: 0 nothing is wrong that you have not accepted; 1 something is wrong; 130 interrupted; 2 no verdict, because an unconfirmed \
assumption decides the answer, --with or --rule changed no run, or the usage or the input is bad.";

/// Arguments of `kraftsim diagnose`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag().help(
    "Show every cause, limit and procedure with its commands, the logs of the nodes, and what Kafka's tools would print"
))]
pub struct DiagnoseArgs {
    /// The available nodes and their releases.
    #[command(flatten)]
    pub copies: CopiesArgs,
    /// Read the nodes and their release from a path file of rehearse; its steps are not run
    #[arg(long, value_name = "FILE")]
    pub path: Vec<PathBuf>,
    /// Print the commands of the recovery procedure with this number; 0 is the backup alone
    #[arg(long, value_name = "N", conflicts_with_all = ["json", "junit", "markdown", "verbose"])]
    pub procedure: Option<usize>,
    /// Logging of the model crates.
    #[command(flatten)]
    pub log: LogArgs,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
}

/// Runs the command.
pub fn run(args: &DiagnoseArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let copies = with_path_files(args, console)?;
    if copies.on.iter().any(|entry| entry.release.runs_on_jars()) {
        let error = terminal::Diagnosis::new(
            "diagnose needs the model, whose exits tell it the cause and the recovery procedure",
        );
        let advice = "name a modelled release; `kraftsim rehearse` takes jars";
        return Err(error.advice(advice).into());
    }
    let cluster =
        cluster::with_warnings(console, |warnings| cluster::read(&copies, &[], warnings))?;
    let (inputs, _log_guard) = (&cluster.inputs, args.log.begin());
    let runner = Runner::new(copies.jobs)?;
    let ran = runner.run_all(inputs, &copies.run_settings(), Vec::new());
    // Some runs of the search, such as those that find the cause of a violation, use this thread.
    let diagnosed = ran.as_ref().and_then(|(runs, _)| {
        let files = NodeFiles(&cluster.sources);
        let diagnose = || Diagnosis::of(inputs, &runs.per_plan[0], &files, &runner);
        Some((runs, runner.run_here(diagnose)?))
    });
    let Some((runs, mut diagnosis)) = diagnosed else {
        runner.finish();
        return report_interruption("diagnose", &args.output, console);
    };
    diagnosis.verdict.notes.extend(runs.reduced_seeds_note());
    let was_interrupted = runner.finish();
    if was_interrupted {
        diagnosis.verdict.add([ProblemKind::Interrupted.into()]);
        // The search is incomplete and may have missed the safest procedure, so recommend none.
        diagnosis.procedures.clear();
    }
    let batch = diagnosis.verdict.batch();
    if let Some(number) = args.procedure
        && (number == 0 || batch.result().is_some())
    {
        console.print_blocks(&[commands(&diagnosis, number)?])?;
        return Ok(exit_status(&batch));
    }
    let mut summary = answer::summary(&cluster, &diagnosis);
    cluster::add_client_settings(&mut summary, &ClientSettings::of(diagnosis.verdict.plan));
    let verdict = CommandOutcome::new("diagnose", &batch, &summary);
    let document = || joined([json!(diagnosis), cluster::when_copied(&cluster)]);
    args.output.give(console, &verdict, document)
}

/// The nodes and the runs, with what the path files say about them. A note names the lines that say anything else.
fn with_path_files(args: &DiagnoseArgs, console: &mut Console) -> Result<CopiesArgs, CommandError> {
    let (mut copies, mut settings, mut ignored) = (args.copies.clone(), Vec::new(), Vec::new());
    for file in &args.path {
        let file = PathFile::parse(&read_text(file)?, file)?;
        settings.extend(file.settings);
        ignored.extend(file.names);
    }
    for earlier in settings.into_iter().rev() {
        copies.merge(earlier.copies);
    }
    let mut seen = BTreeSet::from_iter(cluster_options());
    ignored.retain(|name| seen.insert(name.clone()));
    if !ignored.is_empty() {
        console.notify(&format!(
            "note: diagnose examines the nodes as they are, and ignores these lines of the path: {}",
            ignored.join(", ")
        ))?;
    }
    copies.check()?;
    Ok(copies)
}

/// The commands of the procedure `number`, counted from 1. Number 0 is the backup alone.
fn commands(diagnosis: &Diagnosis, number: usize) -> Result<Block, terminal::Diagnosis> {
    match number.checked_sub(1).map(|at| diagnosis.procedures.get(at)) {
        None => Ok(script::of_backup(diagnosis)),
        Some(Some(procedure)) => Ok(script::of_procedure(diagnosis, procedure)),
        Some(None) => Err(
            terminal::Diagnosis::new(format!("there is no procedure {number}"))
                .at("--procedure")
                .found(counted(diagnosis.procedures.len() as u64, "procedure"))
                .advice("without this option, diagnose lists them; 0 is the backup alone"),
        ),
    }
}

/// Maps settings and paths to the user's files, for the commands of a recovery procedure.
struct NodeFiles<'a>(&'a [InputNode]);

impl NodeFiles<'_> {
    fn input_node(&self, node: NodeId) -> Option<&InputNode> {
        self.0.iter().find(|input| input.node() == node)
    }
}

impl Deployment for NodeFiles<'_> {
    fn setting(&self, node: NodeId, key: &str) -> Option<Setting> {
        let input = self.input_node(node)?;
        let setting = input.setting(key);
        let syntax = if !setting.is_property() {
            Syntax::Other
        } else if input.has_continuations(&setting) {
            Syntax::PropertiesWithContinuations
        } else {
            Syntax::Properties
        };
        Some(Setting::new(
            &setting.name,
            &setting.file,
            setting.to_string(),
            syntax,
        ))
    }

    fn host_path(&self, node: NodeId, path: &str) -> String {
        self.input_node(node)
            .map_or_else(|| path.to_owned(), |input| input.host_path(path))
    }
}
