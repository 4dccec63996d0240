//! The options that make `step` and `shrink` reproduce one run of `run --seeds`.

use clap::Args;
use engine::judge::{AcceptedBugs, Policy};
use engine::playback::Options;
use files::scenarios::ScenarioText;
use releases::Release;
use scenario::action::Declaration;
use scenario::document::{ScenarioLine, Statement};
use scenario::{Command, Scenario, Spanned};
use terminal::Diagnosis;
use world::Wire;

use crate::accept::AcceptArgs;
use crate::command::run::insertion::{self, FileLines};
use crate::command::run::parse_wire;
use crate::release_args::{OverrideArgs, release_or_jars_parser};
use crate::vary::{VaryArgs, parse_checked};

/// The options that select the run.
#[derive(Clone, Debug, Args)]
pub(crate) struct RerunArgs {
    /// Use the run that `run --seeds` produces with this seed
    #[arg(long, value_name = "SEED")]
    seed: Option<u64>,
    /// Add commands, as in `run`
    #[arg(long, value_name = "[LINE:]COMMANDS")]
    insert: Option<String>,
    /// Run every process on this release or rule-set file; shrink also takes jars:DIR
    #[arg(long, value_name = "RELEASE", value_parser = release_or_jars_parser())]
    kafka: Option<Release>,
    #[command(flatten)]
    overrides: OverrideArgs,
    #[command(flatten)]
    vary: VaryArgs,
    #[command(flatten)]
    accept: AcceptArgs,
    /// Turn the wire encoding of messages on or off
    #[arg(long, value_name = "on|off", value_parser = parse_wire)]
    wire: Option<Wire>,
}

impl RerunArgs {
    /// The release of `--kafka`, if it runs real jars. The caller must pass it to the run, because scenario text cannot name jars.
    pub(crate) fn jars(&self) -> Option<Release> {
        self.kafka.filter(|release| release.runs_on_jars())
    }

    /// Writes the options into the scenario text, so that a saved copy runs without them.
    pub(crate) fn apply(
        &self,
        mut source: ScenarioText,
    ) -> Result<(ScenarioText, FileLines), Diagnosis> {
        source = self.vary.only(&source)?.source;
        let mut lines = FileLines::default();
        if let Some(commands) = &self.insert {
            lines = insertion::insert(&mut source, commands)?;
            check_with_insertions(&source, &lines)?;
        }
        let options = Options {
            wire: self.wire,
            ..self.overrides.options(self.kafka)?
        };
        let accepted = self.accept.resolve()?;
        let is_changed = accepted.is_some()
            || self.seed.is_some()
            || self.insert.is_some()
            || options != Options::default();
        // An invalid text stays as it is, so that its error points to the right line.
        if is_changed && let Ok(scenario) = parse_checked(&source.text) {
            let mut scenario = viewer::with_options(&scenario, &options);
            if let Some(seed) = self.seed {
                scenario = scenario.with_schedule(seed);
            }
            if let Some(option) = accepted {
                declare_accepted(&mut scenario, option);
            }
            let text = scenario.to_string();
            // Drop the expected output (the lines that start with `|`), which belongs to the unchanged run.
            let text: String = text
                .split_inclusive('\n')
                .filter(|line| !line.starts_with('|'))
                .collect();
            lines = lines.after_printing((&scenario, &source.text), &text);
            source.text = text;
        }
        Ok((source, lines))
    }
}

/// Fails if the scenario is invalid with the inserted commands. The error has the line number in the file.
fn check_with_insertions(source: &ScenarioText, lines: &FileLines) -> Result<(), Diagnosis> {
    let Err(problem) = parse_checked(&source.text) else {
        return Ok(());
    };
    let problem = problem.without_secrets(&source.text);
    let index = problem.position(&source.text).line - 1;
    let place = lines
        .number(index + 1)
        .map_or("--insert".to_owned(), |number| {
            format!("{}:{number}", source.name)
        });
    let masked = source.masked_text();
    let error = Diagnosis::new(problem.message)
        .at(place)
        .found(masked.lines().nth(index).unwrap_or_default());
    Err(error.advice(
        problem
            .suggestion
            .as_deref()
            .unwrap_or("correct this command"),
    ))
}

fn declaration(line: &ScenarioLine) -> Option<&Declaration> {
    match line {
        ScenarioLine::Statement(statement)
            if let Command::Declaration(declaration) = &statement.command.value =>
        {
            Some(declaration)
        }
        _ => None,
    }
}

/// Replaces the `accept` lines by one with what they and `--accept` accept together.
fn declare_accepted(scenario: &mut Scenario, option: AcceptedBugs) {
    let names = match Policy::of(scenario).accepting(Some(option)).accepted {
        AcceptedBugs::All => vec!["all".to_owned()],
        AcceptedBugs::Exactly(names) if !names.is_empty() => Vec::from_iter(names),
        _ => vec!["none".to_owned()],
    };
    let lines = &mut scenario.lines;
    lines.retain(|line| !matches!(declaration(line), Some(Declaration::Accept(_))));
    let version = lines
        .iter()
        .position(|line| matches!(declaration(line), Some(Declaration::Version(_))));
    let accept = Declaration::Accept(names.into_iter().map(Spanned::unspanned).collect());
    let line = ScenarioLine::Statement(Statement::new(Command::Declaration(accept)));
    lines.insert(version.map_or(0, |at| at + 1), line);
}
