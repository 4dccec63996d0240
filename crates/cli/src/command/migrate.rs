//! `kraftsim migrate`: rewrites scenario files of earlier versions, and their transcripts, in the current language.

mod path_files;

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use engine::describe::counted;
use engine::judge::RunResult;
use engine::playback::old::with_version_to_reseed;
use engine::playback::{Options, Refusals};
use engine::with_expected_violations;
use files::loader::Loader;
use files::problems::LocatedProblem;
use files::scenarios::{self, ScenarioText};
use output::{Block, Summary, Tone, whole};
use scenario::action::Declaration;
use scenario::{Scenario, Statement, VERSION, old};
use terminal::{CommandError, Console, Detail, Exit};

use super::run::report::{RunReport, with_text};
use super::run::{findings, run_scenario};
use crate::printing::{line_at, nonzero, overwrite, reject};

const AFTER_HELP: &str = "\
Every command reads older files as they are, so converting them is optional. A converted file has the same run and the same result, \
also if it fails, and its transcript gets the current wording. One from before version 5 in `environment lan` can have another run, and its transcript is renewed. The files are rewritten in place, so keep them under version control and read the diff.\n\n\
Exit status: 0 all scenarios have the current version; 2 a scenario cannot be read or run.";

const MAX_SEED_TO_TRY: u64 = 100;

/// Arguments of `kraftsim migrate`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[non_exhaustive]
pub struct MigrateArgs {
    /// Scenario files, path files, or directories of them. A path file gets the `version` line that it lacks
    #[arg(value_name = "FILE|DIR", required = true)]
    pub paths: Vec<PathBuf>,
    /// Renew a transcript that differs. If an expectation fails and no invariant does, look for a seed under which it holds. A file
    /// of version 0 needs this, because its seed gives another run
    #[arg(long)]
    pub reseed: bool,
    /// Add `expect violation` for each violation and exit that fails a file, and `accept` for each check that it stops
    #[arg(long)]
    pub expect_violations: bool,
}

/// A converted scenario, and what to tell about it.
struct Migration {
    text: String,
    /// `None` for a scenario that needs jars.
    run: Option<RunReport>,
    changes: Vec<Block>,
}

/// Runs the command.
pub fn run(args: &MigrateArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let [scenarios, path_files] = path_files::split(&args.paths)?;
    let exit = migrate_scenarios(&scenarios, args, console)?;
    if exit != Exit::Interrupted {
        path_files::migrate(&path_files, console)?;
    }
    Ok(exit)
}

fn migrate_scenarios(
    paths: &[PathBuf],
    args: &MigrateArgs,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let sources = scenarios::find(paths)?;
    let (mut written, mut failing_count, mut current_count) = (Vec::new(), 0, 0);
    // Ctrl-C takes effect between two files, so that it leaves no temporary one.
    let interrupt = terminal::Interrupt::install();
    let mut remaining = sources.iter().take_while(|_| !interrupt.is_received());
    let result = remaining.try_for_each(|source| {
        match migrate(source, args) {
            Ok(Some(migration)) => {
                overwrite(source, &migration.text, "migrate")?;
                failing_count += usize::from(migration.failing_run().is_some());
                written.push(migration.summary(&source.name, args));
            }
            Ok(None) => current_count += 1,
            Err(problem) => _ = reject(console, &problem)?,
        }
        Ok::<_, CommandError>(())
    });
    // The files that were written before an error are reported too.
    let skipped_count = sources.len() - written.len() - current_count;
    let total = counted(sources.len() as u64, "scenario");
    let mut parts = vec![format!(
        "{} of {total} converted to version {VERSION}",
        written.len()
    )];
    let reason = if interrupt.is_received() {
        "not reached"
    } else {
        "skipped after an error"
    };
    parts.extend(nonzero([
        (failing_count, "of them failing"),
        (current_count, "up to date"),
        (skipped_count, reason),
    ]));
    let (tone, label) = match (skipped_count, failing_count) {
        (0, 0) => (Tone::Good, "done"),
        (0, _) => (Tone::Warning, "done"),
        _ => (Tone::Bad, "incomplete"),
    };
    if skipped_count < sources.len() {
        let summary = Summary::new(tone, label, parts.join(", ")).with_all(written);
        console.print(&summary, Detail::Verbose)?;
    }
    result.map(|()| match skipped_count {
        1.. if interrupt.is_received() => Exit::Interrupted,
        count => Exit::bad_input_if(count as u64),
    })
}

/// Converts a scenario; `None` if it has the current version, and no option changes it.
fn migrate(source: &ScenarioText, args: &MigrateArgs) -> Result<Option<Migration>, LocatedProblem> {
    let parse = |text: &str| {
        scenario::parse(text)
            .map_err(|problem| LocatedProblem::new(&with_text(source, text), problem))
    };
    let written = parse(&source.text)?;
    let is_current = !old::lacks_version(&written) && old::earlier_version(&written).is_none();
    if is_current && !args.reseed && !args.expect_violations {
        return Ok(None);
    }
    if written.has_jars() && !written.has_transcript() {
        let text = old::with_version_line(&source.text);
        let text = parse(&text)?.rewrite(&text, &[]);
        let changes = vec![Block::text("It needs jars, so it has not run.")];
        return Ok((text != source.text).then_some(Migration {
            text,
            run: None,
            changes,
        }));
    }
    let run_text = |text: &str| run_scenario(with_text(source, text), &[], &Options::default());
    let mut loader = Loader::for_scenario(&source.path);
    let mut before = run_text(&if args.reseed {
        with_version_to_reseed(&source.text, &mut |path| loader.load(path))
    } else {
        old::with_version_line(&source.text)
    })?;
    let mut changes = Vec::new();
    let renews_transcript = args.reseed || old::has_earlier_lan(&written);
    if renews_transcript && !before.outcome.mismatches.is_empty() {
        changes.push(Block::text("Its transcript differed, and is renewed."));
    }
    if args.reseed && !before.outcome.expectations_hold() && may_depend_on_seed(&before) {
        let passing = (0..=MAX_SEED_TO_TRY).find_map(|seed| {
            let text =
                (before.scenario).with_declaration(&before.source.text, &Declaration::Seed(seed));
            let other = run_text(&text).ok()?;
            other.outcome.expectations_hold().then_some((seed, other))
        });
        if let Some((seed, other)) = passing {
            changes.push(Block::text(format!(
                "Its expectations hold with seed {seed}."
            )));
            before = other;
        }
    }
    let mut stopped = Vec::new();
    if args.expect_violations {
        // A line covers one cause, so an invariant can need several.
        let mut count = usize::MAX;
        while (1..count).contains(&before.outcome.unexpected_violations().count()) {
            count = before.outcome.unexpected_violations().count();
            let unexpected = before.outcome.unexpected_violations();
            let expected: BTreeSet<&str> = unexpected.map(|violation| violation.id).collect();
            before = run_text(&with_expected_violations(&before.source.text, &expected))?;
            let change = |id| Block::text(format!("It expects a violation of {id}."));
            changes.extend(expected.iter().map(change));
        }
        stopped.extend(before.outcome.judgement.stopped_checks());
    }
    if is_current && before.source.text == source.text && stopped.is_empty() {
        return Ok(None);
    }
    let mut text = before.file_text_with(Refusals::AsWritten);
    if !written.has_transcript() {
        text = parse(&text)?.bless(&text, &[]);
    } else if !renews_transcript {
        let new = parse(&text)?;
        text = new.bless(&text, &keeping_differences(&before, &new));
    }
    let mut run = run_text(&text)?;
    changes.extend(lines_to_review(&before, &run));
    for line in stopped.iter().map(|skip| format!("accept {}", skip.name())) {
        changes.push(Block::text(format!("It has the line `{line}`.")));
        text = after_version(&text, &line);
        run = run_text(&text)?;
    }
    let run = Some(run);
    Ok(Some(Migration { text, run, changes }))
}

fn after_version(text: &str, declaration: &str) -> String {
    let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
    let version = lines.iter().position(|line| line.starts_with("version "));
    let line = declaration.to_owned() + scenario::line_ending(text);
    lines.insert(version.map_or(0, |index| index + 1), &line);
    lines.concat()
}

/// The transcript of `new`, but with the old lines wherever they have failed, so that they still do.
fn keeping_differences(before: &RunReport, new: &Scenario) -> Vec<Vec<String>> {
    let pairs = before.scenario.statements().zip(new.statements());
    let output = |(old, new): (&Statement, &Statement)| {
        let mut mismatches = before.outcome.mismatches.iter();
        let differs = mismatches.any(|mismatch| mismatch.span == old.command.span);
        if differs { old } else { new }.expected.value.clone()
    };
    pairs.map(output).collect()
}

/// Another seed would only hide a violation.
fn may_depend_on_seed(run: &RunReport) -> bool {
    run.outcome.judgement.result() == RunResult::Failed
        && run.outcome.unexpected_violations().next().is_none()
}

impl Migration {
    fn failing_run(&self) -> Option<&RunReport> {
        self.run
            .as_ref()
            .filter(|run| !run.outcome.judgement.passed())
    }

    fn summary(&self, name: &str, args: &MigrateArgs) -> Summary {
        let Some(run) = self.failing_run() else {
            return Summary::new(Tone::Good, "migrated", whole(name))
                .with_all(self.changes.clone());
        };
        let worst = findings::worst(run);
        let advice = match (may_depend_on_seed(run), args.reseed) {
            (true, false) => Some("If it depended on its seed, try --reseed."),
            (true, true) => None,
            (false, _) => Some("If that is what the file shall show, use --expect-violations."),
        };
        Summary::new(Tone::Warning, "migrated, and fails", whole(name))
            .with_all(self.changes.clone())
            .with_all(worst)
            .with_all(advice.map(Block::text))
            .with(Block::command("all problems", run.repeat_command(None)))
    }
}

/// The lines that have got `try` or other arguments. They keep the run, but may not say what their author meant.
fn lines_to_review(before: &RunReport, after: &RunReport) -> Vec<Block> {
    let text = after.display_text();
    let pairs = before
        .scenario
        .all_statements()
        .into_iter()
        .zip(after.scenario.all_statements());
    let is_changed = |(old, new): &(&Statement, &Statement)| {
        let as_written = scenario::parse_command(&before.source.text[old.command.span.clone()]);
        old::has_implied_try(old) && new.expected_outcome() == old.expected_outcome()
            || as_written.is_ok_and(|command| command.to_string() != old.command.to_string())
    };
    let describe = |(_, new): (_, &Statement)| {
        let span = new.demand.span.start..new.command.span.end;
        let line = line_at(&text, span.start);
        Block::text(format!("check line {line}: {}", &text[span]))
    };
    pairs.filter(is_changed).map(describe).collect()
}
