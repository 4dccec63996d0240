//! A parsed [`Scenario`]. This module also prints scenarios.

use std::fmt;

use determinism::Digest;
use releases::Release;

use super::command::Command;
use super::verbs::time::Timing;
use crate::Spanned;
use crate::action::{Declaration, EnvironmentKind};
use crate::limits::VERSION;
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
        Self::at(0, command)
    }

    /// A statement that is not in the source text, and would be written at this byte offset.
    pub(crate) fn at(position: usize, command: Command) -> Self {
        Statement {
            command: Spanned::new(command, position..position),
            comment: None,
            expected: Spanned::new(Vec::new(), position..position),
            demand: Spanned::new(ExpectedOutcome::Effect, position..position),
        }
    }
}

impl Scenario {
    /// The scenario that repeats a generated run, with a header comment. Its commands may have no effect.
    ///
    /// A generated run is in `ideal` unless its commands declare an environment.
    pub fn from_commands(comment: &str, commands: &[Command]) -> Self {
        let comment = (comment.lines()).map(|line| ScenarioLine::Comment(format!(" {line}")));
        let is_environment = |command: &Command| {
            matches!(command, Command::Declaration(Declaration::Environment(_)))
        };
        let ideal = (!commands.iter().any(is_environment))
            .then_some(Declaration::Environment(EnvironmentKind::Ideal));
        let header = [Declaration::Version(VERSION)].into_iter().chain(ideal);
        let commands = header.map(Command::from).chain(commands.iter().cloned());
        let lines = comment.chain(commands.map(ScenarioLine::from)).collect();
        Scenario { lines }.with_outcomes_unchecked()
    }

    /// The declared environment, or else `lan`.
    pub fn environment(&self) -> EnvironmentKind {
        let declared = self.declarations().find_map(|line| match line {
            Declaration::Environment(kind) => Some(*kind),
            _ => None,
        });
        declared.unwrap_or(EnvironmentKind::LAN)
    }

    /// A copy of the scenario in which each of these real Kafka builds replaces the modelled release of the same name.
    #[doc(hidden)]
    #[must_use]
    pub fn with_jars(&self, jar_releases: &[Release]) -> Self {
        // Each `release` line also changes the default release, so the header ends with one that restores the default.
        let default_release = jar_releases.first().map(|_| &Release::V4_4_0);
        let releases = jar_releases.iter().chain(default_release);
        let header = releases.map(|release| Declaration::Release(*release).into());
        Scenario {
            lines: header.chain(self.lines.iter().cloned()).collect(),
        }
    }

    /// The releases that the scenario names.
    pub fn releases(&self) -> impl Iterator<Item = Release> {
        self.all_commands().filter_map(Command::release)
    }

    /// Whether the scenario names a release that runs real Kafka jars.
    #[doc(hidden)]
    pub fn has_jars(&self) -> bool {
        self.releases().any(Release::runs_on_jars)
    }

    /// Returns a copy with `try` before every command that allows it, so that commands may be rejected or have no effect.
    #[must_use]
    pub fn with_outcomes_unchecked(&self) -> Self {
        self.with_outcomes(|statement| {
            let command = &statement.command.value;
            command.allows_try().then_some(ExpectedOutcome::Any)
        })
    }

    /// Like [`Self::with_outcomes_unchecked`], but admin requests keep their expected outcome.
    #[must_use]
    pub fn with_only_requests_checked(&self) -> Self {
        self.with_outcomes(|statement| {
            let command = &statement.command.value;
            (command.allows_try() && !command.is_request()).then_some(ExpectedOutcome::Any)
        })
    }

    /// Returns a copy in which each statement for which `outcome` gives a value has that prefix.
    #[must_use]
    pub fn with_outcomes(&self, outcome: impl Fn(&Statement) -> Option<ExpectedOutcome>) -> Self {
        let mut scenario = self.clone();
        set_outcomes(&mut scenario.lines, &outcome);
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

    /// All commands, including those in `repeat`.
    pub fn all_commands(&self) -> impl Iterator<Item = &Command> {
        let statements = self.all_statements().into_iter();
        statements.map(|statement| &statement.command.value)
    }

    /// The declarations at the top level in order.
    pub fn declarations(&self) -> impl Iterator<Item = &Declaration> {
        self.statements()
            .filter_map(|statement| statement.command.value.as_declaration())
    }

    /// A hash of the commands. Ignores `version`, `try` and `refused`, comments and expected output.
    pub fn digest(&self) -> u64 {
        let mut digest = Digest::new();
        digest_lines(&self.lines, &mut digest);
        digest.value()
    }
}

/// The statements in a list of lines.
pub fn statements(lines: &[ScenarioLine]) -> impl Iterator<Item = &Statement> {
    lines.iter().filter_map(ScenarioLine::as_statement)
}

fn digest_lines(lines: &[ScenarioLine], digest: &mut Digest) {
    for command in statements(lines).map(|statement| &statement.command.value) {
        if !matches!(command, Command::Declaration(Declaration::Version(_))) {
            digest.write_bytes(command.to_string().as_bytes());
        }
        if let Command::Timing(Timing::Repeat(_, body)) = command {
            digest_lines(body, digest);
            digest.write_bytes(b"end");
        }
    }
}

impl<T: Into<Command>> From<T> for ScenarioLine {
    fn from(command: T) -> Self {
        ScenarioLine::Statement(Statement::new(command.into()))
    }
}

impl ScenarioLine {
    /// The statement; `None` for a comment or a blank line.
    pub fn as_statement(&self) -> Option<&Statement> {
        match self {
            ScenarioLine::Statement(statement) => Some(statement),
            ScenarioLine::Blank | ScenarioLine::Comment(_) => None,
        }
    }

    /// The command; `None` for a comment or a blank line.
    pub fn command(&self) -> Option<&Command> {
        Some(&self.as_statement()?.command.value)
    }
}

fn set_outcomes(
    lines: &mut [ScenarioLine],
    outcome: &impl Fn(&Statement) -> Option<ExpectedOutcome>,
) {
    for line in lines {
        if let ScenarioLine::Statement(statement) = line {
            if let Command::Timing(Timing::Repeat(_, body)) = &mut statement.command.value {
                set_outcomes(body, outcome);
            } else if let Some(outcome) = outcome(statement) {
                statement.demand.value = outcome;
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
pub(crate) fn output_line(line: &str) -> String {
    let line = line.trim_end();
    if line.is_empty() {
        "|".to_owned()
    } else {
        format!("| {line}")
    }
}

/// Prints the scenario in the current version of the language. The expected output of another version is left out.
impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_current = !(self.declarations())
            .any(|line| matches!(line, Declaration::Version(version) if *version != VERSION));
        print(f, &self.lines, 0, is_current)
    }
}

fn print(
    f: &mut fmt::Formatter<'_>,
    lines: &[ScenarioLine],
    depth: usize,
    has_output: bool,
) -> fmt::Result {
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
                    print(f, body, depth + 1, has_output)?;
                    writeln!(f, "{indent}end")?;
                }
                for line in statement.expected.value.iter().filter(|_| has_output) {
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
                .digest()
        });
        assert_eq!(std::collections::BTreeSet::from(digests).len(), 5);
    }
}
