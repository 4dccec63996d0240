//! Turns a path of the search into a command or a scenario that repeats it.

use std::path::Path;

use engine::describe::shell;
use engine::playback::Options;
use files::scenarios::{self, ScenarioText};
use scenario::{Command, Scenario};
use search::InputFiles;
use search::exhaust::{Counterexample, PathExample, SearchResult};
use terminal::Diagnosis;

use crate::command::outcomes;
use crate::command::run::report::{reproducer, with_text};
use crate::command::run::{insertion, run_scenario_without_causes};
use crate::printing::{insertion_line, strings};

/// A command, and the line before which it is added; `None` for the end.
type Insertion = (Option<usize>, Command);

/// Leaves out each line number that repeats the previous one, which `--insert` assumes.
fn by_line(insertions: &[Insertion]) -> Vec<(Option<usize>, &[Command])> {
    let mut previous = None;
    insertions
        .iter()
        .map(|(line, command)| {
            let is_new = std::mem::replace(&mut previous, *line) != *line;
            (line.filter(|_| is_new), std::slice::from_ref(command))
        })
        .collect()
}

pub(super) struct Reproducer<'a> {
    pub(super) source: &'a ScenarioText,
    pub(super) options: &'a Options,
    /// The files that the scenario loads.
    pub(super) inputs: &'a InputFiles,
    /// The flags of printed commands, besides those for the options.
    pub(super) flags: String,
    /// The first of the `expect` lines that end the scenario.
    pub(super) expect_line: Option<usize>,
}

impl Reproducer<'_> {
    fn all_flags(&self) -> String {
        outcomes::flags(self.options) + &self.flags
    }

    /// The command that runs the scenario as it is.
    pub(super) fn plain_command(&self) -> String {
        self.command_of(&self.source.path)
    }

    fn command_of(&self, file: &Path) -> String {
        format!("kraftsim run {}{}", shell::path(file), self.all_flags())
    }

    /// The command that repeats a path. Without a script, the path's commands precede `expect_line`.
    pub(super) fn command(&self, path: &PathExample) -> String {
        self.command_for(self.insertions(path).as_deref())
    }

    /// Like [`Self::command`], but without the last waits for the recovery, if a run without them has the same violations.
    pub(super) fn short_command(&self, path: &PathExample) -> String {
        let all = self.insertions(path);
        self.command_for(all.as_deref().map(|all| self.shortest_prefix(all)))
    }

    fn shortest_prefix<'i>(&self, all: &'i [Insertion]) -> &'i [Insertion] {
        let problems = |insertions: &[Insertion]| {
            let mut source = with_text(self.source, &self.source.text);
            insertion::insert(
                &mut source,
                &outcomes::insert_argument(&by_line(insertions)),
            )
            .ok()?;
            let outcome = run_scenario_without_causes(source, &[], self.options)
                .ok()?
                .outcome;
            let violations = outcome
                .judgement
                .violations()
                .map(|entry| entry.violation.clone());
            let lines = outcome.failures.iter().chain(&outcome.warnings);
            let messages = strings(lines.map(|line| &line.message));
            Some((
                violations.collect::<Vec<_>>(),
                messages,
                outcome.bootstrap.clone(),
            ))
        };
        // Without its waits, a line could fail alike only because it comes too early. So only a violation is evidence.
        let Some(wanted) = problems(all).filter(|(violations, ..)| !violations.is_empty()) else {
            return all;
        };
        let last_fault = all
            .iter()
            .rposition(|(_, command)| command.deferred().is_some());
        (last_fault.unwrap_or(0) + 1..all.len())
            .map(|length| &all[..length])
            .find(|prefix| problems(prefix).as_ref() == Some(&wanted))
            .unwrap_or(all)
    }

    /// `None` if the path adds a command to one round of a `repeat`.
    fn insertions(&self, path: &PathExample) -> Option<Vec<Insertion>> {
        let Some(script) = &path.script else {
            let before_expect = |command: &Command| (self.expect_line, command.clone());
            return Some(path.commands.iter().map(before_expect).collect());
        };
        let located = |(offset, command): &(_, Command)| {
            (
                Some(insertion_line(&self.source.text, *offset)),
                command.clone(),
            )
        };
        Some(script.insertions.as_ref()?.iter().map(located).collect())
    }

    fn command_for(&self, insertions: Option<&[Insertion]>) -> String {
        let Some(insertions) = insertions else {
            return "# --insert cannot add to one round of a `repeat`; --write saves a path that fails".to_owned();
        };
        outcomes::insert_command(self.source, self.options, &by_line(insertions)) + &self.flags
    }

    /// The scenario of the counterexample, or else of a path on which a line fails; `None` if there is neither.
    pub(super) fn failing_text(&self, results: &SearchResult) -> Result<Option<String>, Diagnosis> {
        if let Some(example) = &results.counterexample {
            return self.counterexample_text(example).map(Some);
        }
        let Some((_, path)) = results
            .outcomes
            .iter()
            .find(|(end, _)| !end.failed_lines.is_empty())
        else {
            return Ok(None);
        };
        if let Some(script) = &path.script {
            return Ok(Some(format!("{}\n{}", self.heading(), script.scenario)));
        }
        Ok(Some(self.text_with(&path.commands)))
    }

    /// The scenario's text, with `commands` before `expect_line`.
    fn text_with(&self, commands: &[Command]) -> String {
        let mut lines: Vec<String> = self.source.text.lines().map(str::to_owned).collect();
        let at = self.expect_line.map_or(lines.len(), |line| line - 1);
        lines.splice(at..at, strings(commands));
        lines.join("\n") + "\n"
    }

    /// The scenario that repeats a path.
    pub(super) fn scenario(&self, path: &PathExample) -> Option<Scenario> {
        match &path.script {
            Some(script) => Some(script.scenario.clone()),
            None => scenario::parse(&self.text_with(&path.commands)).ok(),
        }
    }

    fn heading(&self) -> String {
        format!(
            "# Found by `kraftsim exhaust`. To repeat it: kraftsim run FILE{}",
            self.all_flags()
        )
    }

    /// Also checks that the scenario repeats the counterexample.
    fn counterexample_text(&self, example: &Counterexample) -> Result<String, Diagnosis> {
        let (heading, commands) = (self.heading(), strings(&example.path.commands));
        let text = if let Some(script) = &example.path.script {
            format!("{heading}\n{}", script.scenario)
        } else {
            // Omit the final `expect` lines: the counterexample stops at its violation, before they apply.
            let prefix: Vec<&str> = self
                .source
                .text
                .lines()
                .take(self.expect_line.map_or(usize::MAX, |line| line - 1))
                .collect();
            format!(
                "{}\n\n{heading}\n{}\n",
                prefix.join("\n").trim_end(),
                commands.join("\n")
            )
        };
        let is_repeated =
            match run_scenario_without_causes(with_text(self.source, &text), &[], self.options) {
                Ok(report) => report.outcome.hash == example.hash,
                Err(_) => example
                    .path
                    .script
                    .as_ref()
                    .is_some_and(|script| script.is_stuck),
            };
        is_repeated.then_some(text).ok_or_else(|| {
            Diagnosis::new(format!(
                "the search found a path that does not repeat as a scenario: {}",
                example.violation
            ))
            .found(commands.join("; "))
            .advice("this is a bug in kraftsim: please report it with the command that you ran")
        })
    }

    /// Writes a failing path, and returns the command that runs it. The `--rule` overrides are written into the file, so that it runs
    /// without that option.
    pub(super) fn write(&self, file: &Path, text: &str) -> Result<String, Diagnosis> {
        let (options, inputs) = (self.options, self.inputs);
        let has_changed_rules =
            !outcomes::changed_rules(options.release, &options.bug_overrides).is_empty();
        let text = match scenario::parse(text) {
            Ok(parsed) if has_changed_rules => {
                let changed = viewer::with_options(&parsed, options);
                reproducer(&changed.to_string(), &Options::default(), inputs)
            }
            _ => reproducer(text, options, inputs),
        };
        let text = scenarios::rebase_paths(&text, &self.source.path, file)?;
        scenarios::write_new(file, &text, "--write")?;
        Ok(self.command_of(file))
    }
}
