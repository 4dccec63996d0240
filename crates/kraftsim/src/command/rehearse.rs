//! Real controller directories in, activation out.

mod args;
mod arguments;
mod document;
mod junit;
mod kept;
mod logs;
mod markdown;
mod page;
pub(crate) mod path_file;
mod plan;
mod steps;
mod summary;
mod text;
pub(super) mod timings;
pub(super) mod tool_outputs;
pub(super) mod words;

use records::NodeId;
use releases::Rules;
use simulator::rehearse::{PhaseVerdict, Plan, Rehearsal};
use simulator::run::moment;

use self::args::{ReportForm, Requirement};
use self::steps::TypedStep;
use self::summary::Summary;
use self::timings::Runs;
use crate::console::Tone;
use crate::given::{Subject, no_such_node};
use crate::json::Secrets;
use crate::new_folder::{check_different, check_new_file, check_new_folder};
use crate::{CommandError, Console, Diagnosis, Exit, json};

pub use self::args::{CopiesArgs, RehearseArgs};

/// Runs the command.
pub fn run(args: &RehearseArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let (subjects, plans) = prepare(&args.copies, &args.path.steps, console)?;
    let leader = args.leader.map(NodeId);
    let nodes: Vec<NodeId> = subjects.iter().map(Subject::node).collect();
    if let Some(stranger) = leader.filter(|id| !nodes.contains(id)) {
        return Err(no_such_node(&nodes, stranger).into());
    }
    let folders = [("--write", &args.write), ("--keep", &args.keep)];
    check_different(&[folders[0], folders[1], ("--report", &args.report)])?;
    for (option, target) in folders {
        if let Some(target) = target {
            kept::is_outside_of_data(option, target, &args.copies.nodes.data, &plans)?;
            check_new_folder(target, option)?;
        }
    }
    if let Some(file) = &args.report {
        kept::is_outside_of_data("--report", file, &args.copies.nodes.data, &plans)?;
        check_new_file(file, "--report")?;
    }
    let _log = args.log.begin();
    let runs = if args.crash_each {
        timings::crashes(&plans[0])
    } else {
        timings::seeds(&plans, args.copies.seeds, leader)
    };
    // If something cannot be written, the results are printed first.
    let mut typed = console.typed.clone();
    if args.copies.nodes.now.is_none() {
        typed.extend(["--now".to_owned(), moment::shown(plans[0].clock_ms)]);
    }
    let harmed = |run: &Rehearsal| run.has_losses() || !run.violations.is_empty();
    let unmet = args.require.iter().filter(|one| !is_met(**one, &runs));
    let exit = Exit::failed_if((runs.count_where(harmed) + unmet.count()) as u64);
    let page = kept::Page {
        verdict: &page_verdict(&subjects, &plans, &runs, exit)?,
        secrets: Secrets::shown_if(args.show_secrets),
        typed: &typed,
    };
    let write = |dir| kept::write(&plans, &runs, dir, &page, console);
    let written = args.write.as_deref().map_or(Ok(()), write);
    let report = |file| kept::report(&plans, &runs, file, &page, console);
    let reported = args.report.as_deref().map_or(Ok(()), report);
    let keep = |dir| kept::keep(&plans, &runs, dir, console);
    let kept = args.keep.as_deref().map_or(Ok(()), keep);
    print(args, console, &subjects, &plans, &runs)?;
    written.and(reported).and(kept)?;
    Ok(exit)
}

/// The first screen, for the top of a page.
fn page_verdict(
    subjects: &[Subject],
    plans: &[Plan],
    runs: &Runs,
    exit: Exit,
) -> std::io::Result<viewer::Verdict> {
    let (mut out, mut err, mut is_good) = (Vec::new(), Vec::new(), true);
    for (plan, timings) in plans.iter().zip(&runs.timings) {
        let summary = Summary::of(subjects, plan, timings, runs);
        is_good &= summary.headline.tone == Tone::Good;
        text::print(
            &mut Console::new(&mut out, &mut err, crate::Style::Plain),
            &summary,
        )?;
    }
    let status = match exit {
        Exit::Held if is_good => viewer::Status::Passed,
        Exit::Held => viewer::Status::Warning,
        _ => viewer::Status::Failed,
    };
    let text = String::from_utf8_lossy(&out);
    let mut lines = text.lines().map(str::to_owned);
    Ok(viewer::Verdict::new(status, lines.next().unwrap_or_default()).details(lines))
}

fn print(
    args: &RehearseArgs,
    console: &mut Console,
    subjects: &[Subject],
    plans: &[Plan],
    runs: &Runs,
) -> Result<(), CommandError> {
    let form = args.output.form();
    if form == ReportForm::Json {
        let secrets = Secrets::shown_if(args.show_secrets);
        return json::print(console, &document::document(subjects, plans, runs, secrets));
    }
    for (plan, timings) in plans.iter().zip(&runs.timings) {
        let summary = Summary::of(subjects, plan, timings, runs);
        match form {
            ReportForm::JUnit => junit::print(console, &summary)?,
            ReportForm::Markdown => markdown::print(console, &summary)?,
            ReportForm::Text | ReportForm::Json => text::print(console, &summary)?,
        }
    }
    if form == ReportForm::Text {
        if args.verbose {
            page::print(console, subjects, &runs.first)?;
        }
        if let Some(plan) = plans.first() {
            let clock = format!("clock {}", moment::shown(plan.clock_ms));
            writeln!(console.out, "{}", console.paint(Tone::Faint, &clock))?;
        }
        let hash = format!("hash {:016x}", runs.first.hash);
        writeln!(console.out, "{}", console.paint(Tone::Faint, &hash))?;
    }
    Ok(())
}

/// Whether something holds in every run.
fn is_met(what: Requirement, runs: &Runs) -> bool {
    let active = |run: &Rehearsal| {
        let mut phases = run.phases.iter();
        phases.all(|phase| phase.verdict == PhaseVerdict::Active && phase.stopped_after.is_none())
    };
    match what {
        Requirement::Active => runs.count_where(|run| !active(run)) == 0,
        Requirement::NoLoss => runs.count_where(Rehearsal::has_losses) == 0,
        Requirement::WayBack => {
            let mut ways = runs.first.phases.iter().flat_map(|phase| &phase.way_back);
            ways.all(|way| way.barred_by.is_none())
        }
    }
}

/// Reads the nodes, and makes the plans of their first start and these steps.
pub(super) fn prepare(
    copies: &CopiesArgs,
    steps: &[TypedStep],
    console: &mut Console,
) -> Result<(Vec<Subject>, Vec<Plan>), CommandError> {
    let releases = rules_named(copies, steps)?;
    let subjects = copies.nodes.read(&releases, console)?;
    let plans = plan::plans(copies, steps, &subjects, &releases)?;
    Ok((subjects, plans))
}

/// The rules of every release that is named, in that order.
fn rules_named(copies: &CopiesArgs, steps: &[TypedStep]) -> Result<Vec<Rules>, Diagnosis> {
    let quirks = copies.quirks.quirks()?;
    let later = steps.iter().flat_map(|step| match step {
        TypedStep::Then(releases) | TypedStep::Roll(releases) => releases.0.as_slice(),
        _ => &[],
    });
    let rules = copies
        .on
        .iter()
        .chain(later)
        .map(|named| quirks.rules(named.release));
    rules
        .collect::<Result<_, _>>()
        .map_err(|error| Diagnosis::new(error.to_string()))
}
