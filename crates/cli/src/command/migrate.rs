//! `kraftsim migrate`: converts scenario files and their transcripts (expected output) to a later version of the scenario language.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use engine::describe::counted;
use engine::judge::Acceptance;
use engine::playback::Options;
use engine::{migrate_scenario, with_accepted_bugs, with_expected_violations};
use files::scenarios;
use scenario::action::{Action, Declaration, DiskAction};
use scenario::verbs::time::Timing;
use scenario::{Command, LineColumn, Statement, VERSION, VersionDefault, with_version_line};
use summary::{Block, Summary, Tone, whole};
use terminal::{CommandError, Console, Detail, Diagnosis, Exit};

use super::run::report::{RunReport, RunStatus, with_text};
use super::run::{answer, findings, run_scenario};
use crate::output::{overwrite, reject};
use crate::problems::sentence;

const AFTER_HELP: &str = "\
A scenario without a `version` line gets version 1 and, if its transcript differs, the current transcript. This happens only if all its \
expectations and invariants hold; no command is changed. Files that have that version or a later one are left alone. With --to 2, \
the transcript gets the wording of version 2, and commands without effect get `try` or `refused`. With --to 3, \
conditions also get their standard names and `all of`, and the result must pass the checks of version 3. With --to 4, \
a file keeps its run: it gets `environment ideal`, an `accept` line for the known bugs that it has tolerated, and equivalents of the \
commands whose meaning has changed. The files are \
rewritten in place, so keep them under version control and read the diff.\n\n\
Exit status: 0 all scenarios have the version; 1 some need your decision; 2 a scenario cannot be read.";

const MAX_SEED_TO_TRY: u64 = 100;

/// Arguments of `kraftsim migrate`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[non_exhaustive]
pub struct MigrateArgs {
    /// Scenario files, or directories of them
    #[arg(value_name = "FILE|DIR", required = true)]
    pub paths: Vec<PathBuf>,
    /// If an expectation fails and no invariant does, look for a seed under which it holds. A seed of version 0 now gives a different
    /// run, so a scenario that depended on its seed can need this
    #[arg(long)]
    pub reseed: bool,
    /// The version to convert to
    #[arg(long, value_name = "VERSION", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=i64::from(VERSION)))]
    pub to: u32,
    /// Add `expect violation` for the exits and violations that only the new version reports, instead of leaving the file alone
    #[arg(long)]
    pub expect_violations: bool,
}

/// What has happened to one file.
enum Migration {
    Written(Summary),
    Unchanged(Summary),
    NeedsDecision(Summary),
}

/// Runs the command.
pub fn run(args: &MigrateArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let (mut exit, mut migrations) = (Exit::SUCCESS, Vec::new());
    let sources = scenarios::find(&args.paths)?;
    let total = sources.len();
    let result = sources.into_iter().try_for_each(|source| {
        match run_scenario(source, &Options::default()) {
            Ok(run) => migrations.push(migrate(run, args)?),
            Err(problem) => exit = reject(console, &problem)?,
        }
        Ok::<_, CommandError>(())
    });
    // The files that were written before an error are reported too.
    let is_empty = migrations.is_empty();
    let (summary, failed_count) = summary(migrations, total, args.to);
    if !is_empty {
        console.print(&summary, Detail::Verbose)?;
    }
    result.map(|()| exit.max(Exit::failed_if(failed_count as u64)))
}

/// The summary, and the number of files that need a decision.
fn summary(migrations: Vec<Migration>, total: usize, version: u32) -> (Summary, usize) {
    let skipped_count = total - migrations.len();
    let (mut failed, mut written, mut unchanged) = (Vec::new(), Vec::new(), Vec::new());
    for migration in migrations {
        match migration {
            Migration::NeedsDecision(file) => failed.push(file),
            Migration::Written(file) => written.push(file),
            Migration::Unchanged(file) => unchanged.push(file),
        }
    }
    let (tone, label) = match (skipped_count, failed.len()) {
        (0, 0) => (Tone::Good, "done"),
        (0, _) => (Tone::Bad, "failed"),
        _ => (Tone::Bad, "incomplete"),
    };
    let total = counted(total as u64, "scenario");
    let mut parts = vec![format!(
        "{} of {total} converted to version {version}",
        written.len()
    )];
    for (count, state) in [
        (failed.len(), "left for you to correct"),
        (unchanged.len(), "up to date"),
        (skipped_count, "skipped after an error"),
    ] {
        parts.extend((count > 0).then(|| format!("{count} {state}")));
    }
    let failed_count = failed.len();
    let files = failed.into_iter().chain(written).chain(unchanged);
    (
        Summary::new(tone, label, parts.join(", ")).with_all(files),
        failed_count,
    )
}

fn migrate(mut run: RunReport, args: &MigrateArgs) -> Result<Migration, Diagnosis> {
    let reseed = args.reseed;
    let has_passed = run.status() == RunStatus::Passed;
    if let Some(version) = run.scenario.version().filter(|version| *version >= args.to) {
        if !has_passed {
            let advice = format!("It has version {version} already, and fails.");
            return Ok(failure(&run, &advice));
        }
        let text = format!("{} has version {version} already", whole(&run.source.name));
        return Ok(Migration::Unchanged(Summary::new(
            Tone::Good,
            "unchanged",
            text,
        )));
    }
    let mut message = if has_passed {
        "passes unchanged"
    } else {
        "all expectations hold; the transcript is updated"
    }
    .to_owned();
    if run.scenario.has_default(VersionDefault::OptionalTranscript)
        && !run.outcome.mismatches.is_empty()
    {
        let advice = "Its transcript differs, and `kraftsim run --bless` renews it.";
        return Ok(failure(&run, advice));
    }
    if !run.outcome.expectations_hold() && !is_fixed_by_conversion(args.to, &run) {
        // Another seed would only hide a violation.
        let may_reseed = run.outcome.unexpected_violations().next().is_none();
        let Some((seed, passing)) = (reseed && may_reseed)
            .then(|| find_passing_seed(&run))
            .flatten()
        else {
            run.outcome.ignore_transcript();
            let advice = if may_reseed && !reseed {
                "It fails as it is. If it depended on its seed, try --reseed."
            } else {
                "It fails as it is. Correct it, and migrate it again."
            };
            return Ok(failure(&run, advice));
        };
        message = format!(
            "its expectations depend on the seed, and hold with seed {seed}; the transcript is updated"
        );
        run = passing;
    }
    let text = match args.to {
        1 if run.status() == RunStatus::Passed => with_version_line(&run.source.text),
        1 => with_version_line(&run.blessed()),
        _ => return convert(&run, args),
    };
    write(&run, &text, [Block::text(sentence(&message))])
}

/// Shows the worst problem of a scenario that keeps its text.
fn failure(run: &RunReport, advice: &str) -> Migration {
    let mut findings = findings::of(run, |_| None).into_iter();
    let worst = findings.next().map(|mut finding| {
        finding
            .summary
            .blocks
            .retain(|block| !matches!(block, Block::Details(_)));
        finding.summary
    });
    let more =
        (findings.len() > 0).then(|| Block::command("all problems", run.repeat_command(None)));
    let summary = Summary::new(Tone::Bad, "not migrated", whole(&run.source.name))
        .with(Block::text(advice))
        .with_all(worst)
        .with_all(answer::warnings(run))
        .with_all(more);
    Migration::NeedsDecision(summary)
}

fn write(
    run: &RunReport,
    text: &str,
    changes: impl IntoIterator<Item = Block>,
) -> Result<Migration, Diagnosis> {
    overwrite(&run.source, text, "migrate")?;
    let summary = Summary::new(Tone::Good, "migrated", whole(&run.source.name));
    Ok(Migration::Written(summary.with_all(changes)))
}

/// Converts to version 2 or later. The file is written only if the new text passes.
fn convert(old: &RunReport, args: &MigrateArgs) -> Result<Migration, Diagnosis> {
    let (mut new, version) = (convert_and_run(old, args.to)?, args.to);
    if VersionDefault::NothingAccepted.applies_to(version) {
        new = accept_known_bugs(old, new)?;
    }
    let violated: BTreeSet<&str> = new
        .outcome
        .unexpected_violations()
        .map(|violation| violation.id)
        .collect();
    if args.expect_violations && !violated.is_empty() {
        new = rerun(old, &with_expected_violations(&new.source.text, &violated))?;
    }
    if new.status() != RunStatus::Passed {
        let advice = if new.outcome.failures.is_empty() {
            " If that is intended, use --expect-violations."
        } else {
            ""
        };
        return Ok(failure(
            &new,
            &format!("It fails in version {version}.{advice}"),
        ));
    }
    let mut lines = Vec::new();
    if !old.outcome.mismatches.is_empty() {
        lines.push(Block::text("Its transcript differed, and is updated."));
    }
    let is_as_long =
        (old.outcome.events, old.outcome.simulated) == (new.outcome.events, new.outcome.simulated);
    if VersionDefault::Lan.applies_to(version) && old.outcome.hash != new.outcome.hash {
        // The hash covers violations too, and older versions check less.
        if !is_as_long || old.outcome.violations == new.outcome.violations {
            let advice = format!(
                "Its run would change in version {version}: a `roll`, `resolve` or `back-up` has no equivalent there. \
                 Keep the file as it is, or change its version yourself and check the result."
            );
            return Ok(failure(old, &advice));
        }
        lines.push(Block::text(
            "Its hash has changed, because more invariants are checked.",
        ));
    } else if !is_as_long {
        lines.push(Block::text(
            "Its run has changed, because `roll` waits for the ISRs.",
        ));
    }
    lines.extend(changed_lines(old, &new));
    write(old, &new.source.text, lines)
}

/// Declares the known bugs that fail the converted scenario. The old one has passed with them.
fn accept_known_bugs(old: &RunReport, new: RunReport) -> Result<RunReport, Diagnosis> {
    let bugs = new.known_bugs();
    let names: Vec<&str> = bugs
        .iter()
        .filter_map(|(name, acceptance)| (acceptance == Acceptance::NotAccepted).then_some(name))
        .collect();
    if names.is_empty() {
        return Ok(new);
    }
    let text = with_accepted_bugs(&new.source.text, &names)
        .map_err(|problem| Diagnosis::new(problem.message).at(&old.source.name))?;
    rerun(old, &text)
}

/// Whether only `expect` lines fail, and they pass after conversion to `version`, e.g. because `roll` waits for the ISRs in version 3.
fn is_fixed_by_conversion(version: u32, run: &RunReport) -> bool {
    let judgement = &run.outcome.judgement;
    VersionDefault::RollWaitsForIsrs.applies_to(version)
        && judgement.failures().next().is_none()
        && judgement.failed_commands().next().is_none()
        && convert_and_run(run, version).is_ok_and(|new| new.status() == RunStatus::Passed)
}

fn convert_and_run(old: &RunReport, version: u32) -> Result<RunReport, Diagnosis> {
    let mut load = search::file_loader(&old.loaded);
    let invalid = |problem: scenario::Problem| Diagnosis::new(problem.message).at(&old.source.name);
    let mut text = migrate_scenario(&old.source.text, version, &mut load).map_err(invalid)?;
    // The transcript is optional from version 2 on, so do not add one.
    if old.scenario.has_default(VersionDefault::OptionalTranscript)
        && !old.scenario.has_transcript()
    {
        let scenario = scenario::parse(&text).map_err(invalid)?;
        text = scenario.bless(&text, &vec![Vec::new(); scenario.statements().count()]);
    }
    rerun(old, &text)
}

fn rerun(old: &RunReport, text: &str) -> Result<RunReport, Diagnosis> {
    let source = with_text(&old.source, text);
    run_scenario(source, &Options::default()).map_err(|problem| {
        Diagnosis::new("the converted scenario cannot run, so the file is unchanged")
            .at(&old.source.name)
            .found(problem.render(terminal::Style::Plain))
    })
}

fn commands(run: &RunReport) -> impl Iterator<Item = &Statement> {
    let all = run.scenario.all_statements().into_iter();
    all.filter(|statement| {
        !matches!(
            statement.command.value,
            Command::Declaration(Declaration::Version(_) | Declaration::Environment(_))
        )
    })
}

/// One message for each line that the conversion added or changed, for example by adding `try`. The user should review these lines.
fn changed_lines(old: &RunReport, new: &RunReport) -> Vec<Block> {
    let (mut old_commands, text) = (commands(old), new.display_text());
    let mut blocks = Vec::new();
    for statement in commands(new) {
        let command = &statement.command.value;
        let is_added = matches!(command, Command::Declaration(Declaration::Accept(_)))
            && commands(old).all(|old| old.command.value != *command);
        let before = (!is_added).then(|| old_commands.next()).flatten();
        let is_rewritten = before.is_some_and(|old| old.command.to_string() != command.to_string());
        if is_rewritten
            || before.is_none_or(|old| old.expected_outcome() != statement.expected_outcome())
        {
            // `demand` is the `try` or `refused` prefix.
            let span = statement.demand.span.start..statement.command.span.end;
            let line = LineColumn::from_offset(&text, span.start).line;
            blocks.push(Block::text(format!("check line {line}: {}", &text[span])));
            let reason = reason_for_rewriting(command).filter(|_| is_rewritten);
            blocks.extend(reason.map(|reason| Block::step("why", reason)));
        }
    }
    blocks
}

/// What version 4 would do differently with the original command.
fn reason_for_rewriting(command: &Command) -> Option<&'static str> {
    Some(match command {
        Command::Action(Action::Disk(DiskAction::Format(_))) => {
            "Before version 4, the quotes around a value of `scram` were part of the user's name, and this line keeps that name. \
             If you did not mean that, write the value as it was, which version 4 reads without its quotes."
        }
        Command::Timing(Timing::Roll(..)) => {
            "Version 4 rolls the nodes in the written order, and this line keeps the order that they had."
        }
        _ => return command.deferred().and_then(reason_for_rewriting),
    })
}

fn find_passing_seed(run: &RunReport) -> Option<(u64, RunReport)> {
    (0..=MAX_SEED_TO_TRY).find_map(|seed| {
        let text = run
            .scenario
            .with_declaration(&run.source.text, &Declaration::Seed(seed));
        let other = rerun(run, &text).ok()?;
        other.outcome.expectations_hold().then_some((seed, other))
    })
}
