//! Converts scenarios of an earlier kraftsim to the current version.

use std::path::PathBuf;

use clap::Args;
use engine::describe::counted;
use engine::describe::visible;
use engine::playback::{Options, Refusals, converted};
use scenario::action::Declaration;
use scenario::{VERSION, versioned};

use super::run::report::{RunReport, RunStatus};
use super::run::{page, report};
use files::new_folder::replace_file;
use files::scenarios;
use files::scenarios::ScenarioText;
use terminal::{CommandError, Console, Diagnosis, Exit};

const AFTER_HELP: &str = "\
A scenario without a `version` line gets version 1 and, if its transcript differs, the current transcript. This happens only if all its \
expectations and invariants hold; no command is changed. Files that have that version or a later one are left alone. With --to 2, \
the transcript gets the wording of version 2, and commands without effect get `try` or `refused`. The files are \
rewritten in place, so keep them under version control and read the diff.\n\n\
Exit status: 0 all scenarios have the version; 1 some need your decision; 2 a scenario cannot be read.";

/// The seeds that `--reseed` tries.
const MAX_SEED: u64 = 100;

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
}

/// Runs the command.
pub fn run(args: &MigrateArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let mut exit = Exit::Held;
    for source in scenarios::find(&args.paths)? {
        match report(source, &Options::default()) {
            Ok(run) => exit = exit.max(migrate(run, args, console)?),
            Err(problem) => {
                write!(console.err, "{}", problem.rendered(console.style))?;
                exit = exit.max(Exit::BadInput);
            }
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
    let name = visible(&run.source.name).into_owned();
    if let Some(version) = run.scenario.version().filter(|version| *version >= args.to) {
        let state = if run.status() == RunStatus::Passed {
            ""
        } else {
            ", and fails: see `kraftsim run`"
        };
        writeln!(console.out, "{name}: has version {version} already{state}")?;
        return Ok(Exit::failed_if(u64::from(
            run.status() != RunStatus::Passed,
        )));
    }
    let mut done = if run.status() == RunStatus::Passed {
        "passes unchanged"
    } else {
        "all expectations hold; the transcript is updated"
    }
    .to_owned();
    if !run.outcome.expectations_hold() {
        // Another seed would only hide a violation.
        let may_reseed = run.outcome.unexpected_violations().next().is_none();
        let Some((seed, passing)) = (reseed && may_reseed).then(|| reseeded(&run)).flatten() else {
            run.outcome.mismatches.clear();
            page::details(console, &run)?;
            let advice = if may_reseed && !reseed {
                "; if it depended on its seed, try --reseed"
            } else {
                ""
            };
            writeln!(console.out, "{name}: NOT migrated{advice}")?;
            return Ok(Exit::Failed);
        };
        done = format!(
            "its expectations depend on the seed, and hold with seed {seed}; the transcript is updated"
        );
        run = passing;
    }
    let text = match args.to {
        1 if run.status() == RunStatus::Passed => versioned(&run.source.text),
        1 => versioned(&run.blessed()),
        _ => to_current(&run, &mut done)?,
    };
    replace_file(
        &run.source.path,
        &files::rule_files::with_file_names(&text, &run.source.path),
    )
    .map_err(|error| {
        Diagnosis::new(format!("the scenario cannot be written: {error}"))
            .at(&run.source.name)
            .advice("migrate needs the right to write to this file and to its folder")
    })?;
    writeln!(console.out, "{name}: {done}")?;
    Ok(Exit::Held)
}

/// The converted text. `done` gets the number of commands that the user should review.
fn to_current(run: &RunReport, done: &mut String) -> Result<String, Diagnosis> {
    let mut load = |path: &str| run.loaded.get(path).cloned().ok_or_else(String::new);
    let text = converted(
        &run.source.text,
        &Options::default(),
        Refusals::Expected,
        &mut load,
    )
    .map_err(|problem| Diagnosis::new(problem.message).at(&run.source.name))?;
    *done = match run.outcome.ineffective.len() {
        0 => format!("has version {VERSION} now"),
        count => format!(
            "has version {VERSION} now; check the {} with `try` or `refused`",
            counted(count as u64, "command")
        ),
    };
    Ok(text)
}

fn reseeded(run: &RunReport) -> Option<(u64, RunReport)> {
    (0..=MAX_SEED).find_map(|seed| {
        let source = ScenarioText {
            path: run.source.path.clone(),
            name: run.source.name.clone(),
            text: run
                .scenario
                .with_declaration(&run.source.text, &Declaration::Seed(seed)),
        };
        let other = report(source, &Options::default()).ok()?;
        other.outcome.expectations_hold().then_some((seed, other))
    })
}
