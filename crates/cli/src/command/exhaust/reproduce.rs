//! Turns a path of the search into a command or a scenario that repeats it.

use std::path::Path;

use engine::describe::shell;
use engine::playback::Options;
use files::scenarios::{self, ScenarioText};
use scenario::{Command, LineColumn, Scenario};
use search::InputFiles;
use search::exhaust::{Counterexample, PathScript, SearchResult};
use terminal::Diagnosis;

use crate::command::outcomes;
use crate::command::run::report::{reproducer, with_text};
use crate::command::run::run_scenario_without_causes;
use crate::output::strings;

pub(super) struct Reproducer<'a> {
    pub(super) source: &'a ScenarioText,
    pub(super) scenario: &'a Scenario,
    pub(super) options: &'a Options,
    /// The flags of printed commands, besides those for the options.
    pub(super) flags: String,
}

impl Reproducer<'_> {
    fn all_flags(&self) -> String {
        outcomes::flags(self.options) + &self.flags
    }

    /// The command that runs the scenario as it is.
    pub(super) fn plain_command(&self) -> String {
        format!(
            "kraftsim run {}{}",
            shell::path(&self.source.path),
            self.all_flags()
        )
    }

    /// The command that repeats a path. Without a `script`, the path's commands precede `expect_line`.
    pub(super) fn command(
        &self,
        script: Option<&PathScript>,
        (expect_line, commands): (Option<usize>, &[Command]),
    ) -> String {
        let text = &self.source.text;
        let line_at = |position: Option<usize>| {
            Some(position.map_or(text.lines().count() + 1, |position| {
                LineColumn::from_offset(text, position).line
            }))
        };
        let insertions = match script.map(|script| &script.insertions) {
            None => vec![(expect_line, commands.to_vec())],
            Some(Some(insertions)) => {
                let groups = insertions.chunk_by(|(a, _), (b, _)| a == b);
                let commands = |group: &[(_, Command)]| group.iter().map(|(_, command)| command.clone()).collect();
                groups.map(|group| (line_at(group[0].0), commands(group))).collect()
            }
            Some(None) => return "# --insert cannot add to one round of a `repeat`; --write saves a path that fails".to_owned(),
        };
        let insertions: Vec<_> = insertions
            .iter()
            .map(|(line, commands)| (*line, &commands[..]))
            .collect();
        outcomes::insert_command((self.source, self.scenario), self.options, &insertions)
            + &self.flags
    }

    /// The scenario of the counterexample, or else of a path on which a line fails; `None` if there is neither.
    pub(super) fn failing_text(
        &self,
        results: &SearchResult,
        expect_line: Option<usize>,
    ) -> Result<Option<String>, Diagnosis> {
        if let Some(example) = &results.counterexample {
            return self.counterexample_text(example, expect_line).map(Some);
        }
        let mut outcomes = results.outcomes.iter();
        let Some((end, (_, commands))) = outcomes.find(|(end, _)| !end.failed_lines.is_empty())
        else {
            return Ok(None);
        };
        if let Some(script) = results.scripts.get(end) {
            return Ok(Some(format!("{}\n{}", self.heading(), script.scenario)));
        }
        let mut lines: Vec<String> = self.source.text.lines().map(str::to_owned).collect();
        let at = expect_line.map_or(lines.len(), |line| line - 1);
        lines.splice(at..at, strings(commands));
        Ok(Some(lines.join("\n") + "\n"))
    }

    fn heading(&self) -> String {
        format!(
            "# Found by `kraftsim exhaust`. To repeat it: kraftsim run FILE{}",
            self.all_flags()
        )
    }

    /// Also checks that the scenario repeats the counterexample.
    fn counterexample_text(
        &self,
        example: &Counterexample,
        expect_line: Option<usize>,
    ) -> Result<String, Diagnosis> {
        let (heading, commands) = (self.heading(), strings(&example.commands));
        let text = if let Some(script) = &example.script {
            format!("{heading}\n{}", script.scenario)
        } else {
            // Omit the final `expect` lines: the counterexample stops at its violation, before they apply.
            let lines = self.source.text.lines();
            let prefix: Vec<&str> = lines
                .take(expect_line.map_or(usize::MAX, |line| line - 1))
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
    pub(super) fn write(
        &self,
        file: &Path,
        text: &str,
        inputs: &InputFiles,
    ) -> Result<String, Diagnosis> {
        let options = self.options;
        let has_changed_rules =
            !outcomes::changed_rules(options.release, options.bug_overrides()).is_empty();
        let text = match scenario::parse(text) {
            Ok(parsed) if has_changed_rules => {
                let changed = viewer::with_options(&parsed, options);
                reproducer(&changed, &changed.to_string(), &Options::default(), inputs)
            }
            Ok(parsed) => reproducer(&parsed, text, options, inputs),
            Err(_) => scenario::with_version_line(text),
        };
        let text = scenarios::rebase_paths(&text, &self.source.path, file)?;
        scenarios::write_new(file, &text, "--write")?;
        Ok(format!(
            "kraftsim run {}{}",
            shell::path(file),
            self.all_flags()
        ))
    }
}
