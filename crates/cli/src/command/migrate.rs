//! `kraftsim migrate`: converts scenario files and their transcripts (expected output) to a later version of the scenario language.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use engine::describe::escape_unprintable;
use engine::playback::Options;
use engine::{migrate_scenario, with_expected_violations};
use files::scenarios;
use scenario::action::Declaration;
use scenario::{Command, LineColumn, Statement, VERSION, with_version_line};
use terminal::{CommandError, Console, Diagnosis, Exit};

use super::run::report::{RunReport, RunStatus, with_text};
use super::run::{render, run_scenario};
use crate::output::{overwrite, reject};

const AFTER_HELP: &str = "\
A scenario without a `version` line gets version 1 and, if its transcript differs, the current transcript. This happens only if all its \
expectations and invariants hold; no command is changed. Files that have that version or a later one are left alone. With --to 2, \
the transcript gets the wording of version 2, and commands without effect get `try` or `refused`. With --to 3, \
conditions also get their standard names and `all of`, and the result must pass the checks of version 3. The files are \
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

/// Runs the command.
pub fn run(args: &MigrateArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let mut exit = Exit::SUCCESS;
    for source in scenarios::find(&args.paths)? {
        match run_scenario(source, &Options::default()) {
            Ok(run) => exit = exit.max(migrate(run, args, console)?),
            Err(problem) => exit = exit.max(reject(console, &problem)?),
        }
    }
    Ok(exit)
}

fn migrate(
    mut run: RunReport,
    args: &MigrateArgs,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let reseed = args.reseed;
    let has_passed = run.status() == RunStatus::Passed;
    let name = escape_unprintable(&run.source.name).into_owned();
    if let Some(version) = run.scenario.version().filter(|version| *version >= args.to) {
        let state = if has_passed {
            ""
        } else {
            ", and fails: see `kraftsim run`"
        };
        writeln!(console.out, "{name}: has version {version} already{state}")?;
        return Ok(Exit::failed_if(u64::from(!has_passed)));
    }
    let mut message = if has_passed {
        "passes unchanged"
    } else {
        "all expectations hold; the transcript is updated"
    }
    .to_owned();
    if run.scenario.version() >= Some(2) && !run.outcome.mismatches.is_empty() {
        let advice = "; its transcript differs, and `kraftsim run --bless` renews it";
        return report_failure(&run, advice, console);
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
                "; if it depended on its seed, try --reseed"
            } else {
                ""
            };
            return report_failure(&run, advice, console);
        };
        message = format!(
            "its expectations depend on the seed, and hold with seed {seed}; the transcript is updated"
        );
        run = passing;
    }
    let text = match args.to {
        1 if run.status() == RunStatus::Passed => with_version_line(&run.source.text),
        1 => with_version_line(&run.blessed()),
        _ => return convert(&run, args, console),
    };
    write(&run, &text, &message, console)
}

fn report_failure(
    run: &RunReport,
    advice: &str,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    render::print_details(console, run)?;
    let name = escape_unprintable(&run.source.name);
    writeln!(console.out, "{name}: NOT migrated{advice}")?;
    Ok(Exit::Failed)
}

fn write(
    run: &RunReport,
    text: &str,
    message: &str,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    overwrite(&run.source, text, "migrate")?;
    writeln!(
        console.out,
        "{}: {message}",
        escape_unprintable(&run.source.name)
    )?;
    Ok(Exit::SUCCESS)
}

/// Converts to version 2 or later. The file is written only if the new text passes.
fn convert(
    old: &RunReport,
    args: &MigrateArgs,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let (mut new, version) = (convert_and_run(old, args.to)?, args.to);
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
            "; if that is intended, use --expect-violations"
        } else {
            ""
        };
        let reason = format!(", because it fails in version {version}{advice}");
        return report_failure(&new, &reason, console);
    }
    let mut lines = vec![format!("has version {version} now")];
    if !old.outcome.mismatches.is_empty() {
        lines.push("its transcript differed, and is updated".to_owned());
    }
    if (old.outcome.events, old.outcome.simulated) != (new.outcome.events, new.outcome.simulated) {
        lines.push("its run has changed, because `roll` waits for the ISRs".to_owned());
    }
    lines.extend(changed_lines(old, &new));
    write(old, &new.source.text, &lines.join("\n  "), console)
}

/// Whether only `expect` lines fail, and they pass after conversion to `version`, e.g. because `roll` waits for the ISRs in version 3.
fn is_fixed_by_conversion(version: u32, run: &RunReport) -> bool {
    let judgement = &run.outcome.judgement;
    version >= 3
        && judgement.failures().next().is_none()
        && judgement.failed_commands().next().is_none()
        && convert_and_run(run, version).is_ok_and(|new| new.status() == RunStatus::Passed)
}

fn convert_and_run(old: &RunReport, version: u32) -> Result<RunReport, Diagnosis> {
    let mut load = |path: &str| old.loaded.get(path).cloned().ok_or_else(String::new);
    let invalid = |problem: scenario::Problem| Diagnosis::new(problem.message).at(&old.source.name);
    let mut text = migrate_scenario(&old.source.text, version, &mut load).map_err(invalid)?;
    // The transcript is optional from version 2 on, so do not add one.
    if old.scenario.version() >= Some(2) && !old.scenario.has_transcript() {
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
            Command::Declaration(Declaration::Version(_))
        )
    })
}

/// One message for each line that the conversion added or changed, for example by adding `try`. The user should review these lines.
fn changed_lines(old: &RunReport, new: &RunReport) -> Vec<String> {
    let (mut old_commands, text) = (commands(old), new.display_text());
    let changed = commands(new).filter(|statement| {
        // `demand` is the outcome that the command expects, as set by a `try` or `refused` prefix.
        old_commands.next().is_none_or(|old| {
            old.expected_outcome() != statement.expected_outcome()
                || old.command.to_string() != statement.command.to_string()
        })
    });
    let lines = changed.map(|statement| {
        let outcome_prefix = &statement.demand;
        let span = outcome_prefix.span.start..statement.command.span.end;
        let line = LineColumn::from_offset(&text, span.start).line;
        format!("check line {line}: {}", escape_unprintable(&text[span]))
    });
    lines.collect()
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
