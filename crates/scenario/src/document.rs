//! A parsed [`Scenario`]. This module also prints scenarios and updates ("blesses") their expected output.

use std::fmt;

use determinism::Digest;
use releases::Release;

use super::command::Command;
use super::token::word_or_quoted;
use super::verbs::time::Timing;
use crate::Spanned;
use crate::action::{Action, Declaration, DiskAction, ProcessAction};
pub use crate::verbs::syntax::{ExpectedOutcome, ScenarioLine, Statement};

/// A whole scenario, including comments and blank lines.
///
/// Comparison ignores positions in the text. If a scenario is printed and [parsed](super::parse()) again, the result
/// is equal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scenario {
    /// The lines in order. The body of a `repeat` is part of its statement.
    pub lines: Vec<ScenarioLine>,
}

impl Statement {
    /// Creates a statement without a source position. Its expected outcome (`demand`) is that the command takes effect.
    pub fn new(command: Command) -> Self {
        Statement {
            command: Spanned::unspanned(command),
            comment: None,
            expected: Spanned::unspanned(Vec::new()),
            demand: Spanned::unspanned(ExpectedOutcome::Effect),
        }
    }
}

impl Scenario {
    /// Creates a scenario from commands and a header comment. Uses format version 1, in which a command without effect is no error.
    pub fn from_commands(comment: &str, commands: &[Command]) -> Self {
        let comment = comment
            .split('\n')
            .map(|line| ScenarioLine::Comment(format!(" {line}")));
        let version = Command::Declaration(Declaration::Version(1));
        let commands = [&version].into_iter().chain(commands).cloned();
        Scenario {
            lines: comment.chain(commands.map(statement_line)).collect(),
        }
    }

    /// Returns a copy in format version 2, with [unchecked outcomes](Self::with_outcomes_unchecked).
    /// Unlike version 1, it also reports documented process exits as violations.
    #[must_use]
    pub fn reporting_all_exits(&self) -> Self {
        self.in_version(2)
    }

    /// Returns a copy in another format version, with [unchecked outcomes](Self::with_outcomes_unchecked).
    #[doc(hidden)]
    #[must_use]
    pub fn in_version(&self, new_version: u32) -> Self {
        let mut scenario = self.with_outcomes_unchecked();
        for line in &mut scenario.lines {
            if let ScenarioLine::Statement(statement) = line
                && let Command::Declaration(Declaration::Version(version)) =
                    &mut statement.command.value
            {
                *version = new_version;
            }
        }
        scenario
    }

    /// A copy of the scenario in which each of these real Kafka builds replaces the modelled release of the same name.
    #[doc(hidden)]
    #[must_use]
    pub fn with_jars(&self, jar_releases: &[Release]) -> Self {
        // Each `release` line also changes the default release, so the header ends with one that restores the default.
        let default_release = jar_releases.first().map(|_| &Release::V4_4_0);
        let header = jar_releases
            .iter()
            .chain(default_release)
            .map(|release| Command::Declaration(Declaration::Release(*release)));
        let header = header.map(statement_line);
        Scenario {
            lines: header.chain(self.lines.iter().cloned()).collect(),
        }
    }

    /// Whether the scenario declares or starts a release that runs real Kafka jars.
    #[doc(hidden)]
    pub fn has_jars(&self) -> bool {
        self.all_statements()
            .iter()
            .any(|statement| uses_jars(&statement.command.value))
    }

    /// Returns a copy with `try` before every command that allows it, so that commands may be rejected or have no effect.
    #[must_use]
    pub fn with_outcomes_unchecked(&self) -> Self {
        let mut scenario = self.clone();
        allow_any_outcome(&mut scenario.lines, |_| true);
        scenario
    }

    /// Like [`Self::with_outcomes_unchecked`], but admin requests keep their expected outcome.
    #[must_use]
    pub fn with_only_requests_checked(&self) -> Self {
        let mut scenario = self.clone();
        allow_any_outcome(&mut scenario.lines, |command| !command.is_request());
        scenario
    }

    /// Whether any top-level command has expected output.
    pub fn has_transcript(&self) -> bool {
        self.statements()
            .any(|statement| !statement.expected.value.is_empty())
    }

    /// The statements at the top level in order.
    pub fn statements(&self) -> impl Iterator<Item = &Statement> {
        statements(&self.lines)
    }

    /// All statements, including those in `repeat`.
    pub fn all_statements(&self) -> Vec<&Statement> {
        let mut all = Vec::new();
        collect_statements(&self.lines, &mut all);
        all
    }

    /// A hash of the commands. Ignores `version`, `try` and `refused`, comments and expected output.
    pub fn full_digest(&self) -> u64 {
        let mut digest = Digest::new();
        digest_lines(&self.lines, true, &mut digest);
        digest.value()
    }

    /// Like [`Self::full_digest`], but also ignores the body of each `repeat`. Recordings up to kraftsim 0.1.3 have this one.
    pub fn digest(&self) -> u64 {
        let mut digest = Digest::new();
        digest_lines(&self.lines, false, &mut digest);
        digest.value()
    }

    /// Returns `text`, the scenario's source, with `map_path` applied to the path of each `load` command.
    pub fn with_paths(&self, text: &str, map_path: impl Fn(&str) -> String) -> String {
        let mut out = String::with_capacity(text.len());
        let mut copied_up_to = 0;
        for statement in self.all_statements() {
            let command = &statement.command.value;
            let Command::Action(Action::Disk(DiskAction::Load { path, .. })) =
                command.deferred().unwrap_or(command)
            else {
                continue;
            };
            out.push_str(&text[copied_up_to..path.span.start]);
            out.push_str(&word_or_quoted(&map_path(&path.value)));
            copied_up_to = path.span.end;
        }
        out + &text[copied_up_to..]
    }

    /// Returns `text`, the scenario's source, with the actual output in place of the expected output.
    ///
    /// `printed` has the output lines of each statement, in the order of [`Scenario::statements`]. The rest of the text does not change.
    pub fn bless(&self, text: &str, printed: &[Vec<String>]) -> String {
        let mut out = String::with_capacity(text.len());
        let mut copied_up_to = 0;
        for (statement, lines) in self.statements().zip(printed) {
            let span = &statement.expected.span;
            out.push_str(&text[copied_up_to..span.start]);
            if !out.is_empty() && !out.ends_with('\n') && !lines.is_empty() {
                out.push('\n');
            }
            for line in lines {
                out.push_str(&output_line(line));
                out.push('\n');
            }
            copied_up_to = span.end;
        }
        out.push_str(&text[copied_up_to..]);
        out
    }
}

/// The statements in a list of lines.
pub fn statements(lines: &[ScenarioLine]) -> impl Iterator<Item = &Statement> {
    lines.iter().filter_map(|line| match line {
        ScenarioLine::Statement(statement) => Some(statement),
        ScenarioLine::Blank | ScenarioLine::Comment(_) => None,
    })
}

fn digest_lines(lines: &[ScenarioLine], includes_bodies: bool, digest: &mut Digest) {
    for command in statements(lines).map(|statement| &statement.command.value) {
        if !matches!(command, Command::Declaration(Declaration::Version(_))) {
            digest.write_bytes(command.to_string().as_bytes());
        }
        if includes_bodies && let Command::Timing(Timing::Repeat(_, body)) = command {
            digest_lines(body, includes_bodies, digest);
            digest.write_bytes(b"end");
        }
    }
}

fn statement_line(command: Command) -> ScenarioLine {
    ScenarioLine::Statement(Statement::new(command))
}

fn uses_jars(command: &Command) -> bool {
    match command {
        Command::Declaration(Declaration::Release(release))
        | Command::Action(Action::Process(ProcessAction::Start(_, Some(release)))) => {
            release.runs_on_jars()
        }
        _ => command.deferred().is_some_and(uses_jars),
    }
}

fn allow_any_outcome(lines: &mut [ScenarioLine], is_selected: fn(&Command) -> bool) {
    for line in lines {
        if let ScenarioLine::Statement(statement) = line {
            match &mut statement.command.value {
                Command::Timing(Timing::Repeat(_, body)) => allow_any_outcome(body, is_selected),
                command if command.allows_try() && is_selected(command) => {
                    let expected_outcome = &mut statement.demand.value;
                    *expected_outcome = ExpectedOutcome::Any;
                }
                _ => {}
            }
        }
    }
}

fn collect_statements<'a>(lines: &'a [ScenarioLine], into: &mut Vec<&'a Statement>) {
    for statement in statements(lines) {
        into.push(statement);
        if let Command::Timing(Timing::Repeat(_, body)) = &statement.command.value {
            collect_statements(body, into);
        }
    }
}

/// Adds the `|` prefix that marks expected output in a scenario file.
fn output_line(line: &str) -> String {
    let line = line.trim_end();
    if line.is_empty() {
        "|".to_owned()
    } else {
        format!("| {line}")
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        print(f, &self.lines, 0)
    }
}

fn print(f: &mut fmt::Formatter<'_>, lines: &[ScenarioLine], depth: usize) -> fmt::Result {
    let indent = "  ".repeat(depth);
    for line in lines {
        match line {
            ScenarioLine::Blank => writeln!(f)?,
            ScenarioLine::Comment(comment) => writeln!(f, "{indent}#{comment}")?,
            ScenarioLine::Statement(statement) => {
                let prefix = statement.expected_outcome().prefix();
                write!(f, "{indent}{prefix}{}", statement.command)?;
                match &statement.comment {
                    Some(comment) => writeln!(f, "  #{comment}")?,
                    None => writeln!(f)?,
                }
                if let Command::Timing(Timing::Repeat(_, body)) = &statement.command.value {
                    print(f, body, depth + 1)?;
                    writeln!(f, "{indent}end")?;
                }
                for line in &statement.expected.value {
                    writeln!(f, "{indent}{}", output_line(line))?;
                }
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_digest_covers_the_body_of_a_repeat_and_its_end() {
        let digests = [
            "repeat 2\nrun 1s\nend\nrun 2s",
            "repeat 2\nrun 3s\nend\nrun 2s",
            "repeat 2\nrun 1s\nrun 2s\nend",
            "repeat 2\nrepeat 2\nrun 1s\nend\nend\nrun 2s",
            "repeat 2\nrepeat 2\nrun 3s\nend\nend\nrun 2s",
        ]
        .map(|lines| {
            crate::parse(&format!("controllers 1\n{lines}\n"))
                .unwrap()
                .full_digest()
        });
        assert_eq!(std::collections::BTreeSet::from(digests).len(), 5);
    }

    #[test]
    fn the_path_of_a_scheduled_load_is_rewritten() {
        let text = "controllers 1\nat 1s load 1 from old\n";
        let rewritten = crate::parse(text)
            .unwrap()
            .with_paths(text, |_| "new".to_owned());
        assert_eq!(rewritten, text.replace("old", "new"));
    }
}
