//! Why there is no leader, who can lead, and what each way out would lose.

mod document;
mod lost_brokers;
mod page;
mod remedy;
mod report;
mod script;

use std::path::PathBuf;

use clap::Args;
use rehearse::diagnose;
use rehearse::diagnose::{NodeFacts, Trial};

use self::remedy::{Search, findings_of};
use self::report::Report;
use super::rehearse::timings::Runner;
use super::rehearse::verdict::{Kind, Status, Verdict};
use super::rehearse::{CopiesArgs, no_result, prepare_controllers};
use crate::log_args::LogArgs;
use crate::output_args::{OutputArgs, OutputForm};
use files::json;
use terminal::{CommandError, Console, Exit};

const AFTER_HELP: &str = "\
The copies run as they are, and as they would be after each recovery procedure. A procedure is shown only if every run has a leader and \
every node that it touches is healthy; one that loses data is left out if another does not. The directories are only read: nothing of what is proposed is done to them.\n\n\
Exit status: 0 every node runs, has a leader and loses nothing; 1 something is wrong; 130 interrupted; 2 bad usage or input, such as a \
directory that does not exist.";

/// Arguments of `kraftsim diagnose`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct DiagnoseArgs {
    /// The nodes that are there, and what they run.
    #[command(flatten)]
    pub copies: CopiesArgs,
    /// Read the nodes and their release from a path file of rehearse; its steps are not run
    #[arg(long = "path", value_name = "FILE")]
    pub path_file: Option<PathBuf>,
    /// Show every recovery procedure, where each fact stands, and what Kafka's tools would print
    #[arg(short, long)]
    pub verbose: bool,
    /// What the crates of the model say.
    #[command(flatten)]
    pub log: LogArgs,
    /// How it is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub fn run(args: &DiagnoseArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let given = prepare_controllers(&args.copies, console)?;
    let _log = args.log.begin();
    let plan = &given.plans[0];
    let runner = Runner::new(&given.inventory, args.copies.jobs)?;
    let Some(runs) = runner.seeds(&given.plans, &args.copies, None) else {
        runner.finish();
        return no_result(console);
    };
    let (timings, seeds) = (
        &runs.timings[0],
        runs.fewer_seeds.unwrap_or(args.copies.seeds),
    );
    let now = Trial::of(timings);
    let mut found = diagnose::before_start(plan, &given.inventory);
    let logs_agree = found.is_empty() && given.inventory.differences().is_empty();
    let mut verdict = Verdict::of(&given, plan, timings);
    // Without a leader no run shows a loss, but a procedure that brings one back can cause it.
    if now.has_losses()
        || (!logs_agree
            && verdict.status() >= Status::Unhealthy
            && !given.inventory.is_new_cluster())
    {
        found.extend(diagnose::causes_of_loss(plan, &given.inventory));
    }
    found.splice(0..0, findings_of(timings).cloned());
    let remedies = Search {
        runner: &runner,
        given: &given,
        plan,
        now: &now,
        seeds,
        logs_agree,
    }
    .remedies(&found);

    verdict.notes.extend(runs.note());
    verdict.fails_from = Status::Unhealthy;
    verdict.add(runner.finish().then_some(Kind::Interrupted.into()));
    let facts: Vec<NodeFacts> = plan.nodes.iter().map(NodeFacts::of_planned).collect();
    let script =
        |remedy: Option<&_>| script::instructions(&given, &facts, remedy, runs.first.hash as u32);
    let scripts: Vec<_> = remedies.iter().map(|remedy| script(Some(remedy))).collect();
    let report = Report {
        remedies: remedies.into_iter().zip(scripts).collect(),
        backup: script(None),
        findings: diagnose::gathered(&found),
        tools: runs.first.phases[0].tools.clone(),
        verdict,
        facts,
        now,
    };
    match args.output.form() {
        OutputForm::Json => json::print(console, &document::document(&report))?,
        OutputForm::Text => page::print(console, &report, args.verbose)?,
    }
    Ok(report.verdict.exit())
}
