//! Reads the lines of a path file.

use std::path::Path;

use itertools::join;
use rehearse::input::rehearsal::of_problem;
use rehearse::planning::{Entry, PathLine, PathStep, Setup};
use scenario::rule_file::{is_rule_file, release_words};
use scenario::verbs::time::Timing;
use scenario::{Command, nearest};
use terminal::Diagnosis;

use super::super::args::RehearseArgs;
use super::super::settings::{SettingParser, resolve_files};
use super::super::steps::{self, Steps, is_step, step_names};
use super::version::MissingVersion;

/// The most commands of a file. Those in a `repeat` count once for each repetition.
const MAX_COMMANDS: usize = 1_000;

/// The content of a path file.
#[derive(Debug, Default)]
pub(crate) struct PathFile {
    /// The options, each as the arguments that have only it.
    pub(crate) settings: Vec<RehearseArgs>,
    pub(crate) lines: Vec<PathLine>,
    /// The first word of each line.
    pub(crate) names: Vec<String>,
    pub(crate) missing_version: Option<MissingVersion>,
}

pub(super) fn name_and_rest(line: &str) -> (&str, &str) {
    let (name, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    (name, rest.trim())
}

/// A `#` inside a word begins no comment, as in `compose.yml#kafka`.
pub(super) fn without_comment(value: &str) -> &str {
    let mut marks = value.match_indices('#').map(|(at, _)| at);
    let comment = marks.find(|at| *at == 0 || value[..*at].ends_with(char::is_whitespace));
    comment.map_or(value, |at| value[..at].trim_end())
}

pub(super) struct Reader<'a> {
    pub(super) folder: &'a Path,
    pub(super) parser: SettingParser,
    pub(super) file: PathFile,
    pub(super) steps: Steps,
    /// For each open `repeat`: its count, the index of its first line, and its location.
    pub(super) repeats: Vec<(u32, usize, Option<String>)>,
}

impl Reader<'_> {
    /// `value` is what follows the first word, if the line is an option.
    pub(super) fn read_line(&mut self, line: &str, value: &str) -> Result<(), Diagnosis> {
        let (name, _) = name_and_rest(line);
        if self.read_other_than_step(name, value)? {
            return Ok(());
        }
        if name == "then-config" {
            let value = resolve_files(name, value, self.folder);
            let entry = steps::config(&value, false).map_err(Diagnosis::new)?;
            self.steps.push(entry);
            return Ok(());
        }
        let step = self.parse_step(line);
        let step = step.map_err(|error| match as_commands(name, value) {
            Some(commands) => {
                Diagnosis::new("this is an option, and the steps of a path are scenario commands")
                    .advice(format!("write {commands}"))
            }
            None => error,
        })?;
        self.steps.push(step);
        Ok(())
    }

    /// Reads a line that is an option or belongs to the structure of the file. Returns whether it is one.
    pub(super) fn read_other_than_step(
        &mut self,
        name: &str,
        value: &str,
    ) -> Result<bool, Diagnosis> {
        let mut parts = value.split(|c: char| c.is_whitespace() || ",=".contains(c));
        if parts.any(|part| part.starts_with(crate::jars_args::PREFIX)) {
            return Err(jars_error());
        }
        let has_started = !self.steps.lines.iter().all(Setup::can_precede_start);
        match (name, &value.split_whitespace().collect::<Vec<_>>()[..]) {
            ("version" | "title" | "shows", _) => return Ok(true),
            ("release", [release]) if !has_started => {
                return self.read_other_than_step("on", release);
            }
            ("start", ["all", "on", release]) if !has_started => {
                self.read_other_than_step("on", release)?;
                self.steps.push(self.parse_step("start all")?);
                return Ok(true);
            }
            ("start", ["all"]) if !has_started => self.steps.push(self.parse_step("start all")?),
            ("every-order", []) => self.steps.push(Entry::EveryOrder),
            ("start-order", _) => self
                .steps
                .push_option(name, value)
                .map_err(Diagnosis::new)?,
            ("repeat", _) => self.begin_repeat(value)?,
            ("end", []) => self.end_repeat()?,
            // The scenario command `log` has the name of the option `--log`, whose value has a `=`.
            ("log", _) if !value.contains('=') => return Ok(false),
            _ if self.parser.names.iter().any(|known| known == name) => {
                let value = resolve_files(name, value, self.folder);
                self.file.settings.push(self.parser.parse(name, &value)?);
            }
            _ if self.steps.lines.len() >= MAX_COMMANDS => return Err(too_many_commands()),
            _ => {
                self.file.names.push(name.to_owned());
                return Ok(false);
            }
        }
        self.file.names.push(name.to_owned());
        Ok(true)
    }

    fn begin_repeat(&mut self, value: &str) -> Result<(), Diagnosis> {
        let scenario = scenario::parse(&format!("repeat {value}\nend")).map_err(of_problem)?;
        for statement in scenario.statements() {
            if let Command::Timing(Timing::Repeat(count, _)) = statement.command.value {
                let (first, location) = (self.steps.lines.len(), self.steps.location.clone());
                self.repeats.push((count, first, location));
            }
        }
        Ok(())
    }

    fn end_repeat(&mut self) -> Result<(), Diagnosis> {
        let repeat = self.repeats.pop();
        let (count, first, _) =
            repeat.ok_or_else(|| Diagnosis::new("this `end` has no `repeat`"))?;
        let body = self.steps.lines.split_off(first);
        let length = body.len().saturating_mul(count as usize);
        if first.saturating_add(length) > MAX_COMMANDS {
            return Err(too_many_commands());
        }
        self.steps
            .extend(body.iter().cycle().take(length).cloned().collect());
        Ok(())
    }

    /// Parses a scenario command. It may name rule-set files as releases, but no jars.
    pub(super) fn parse_step(&self, line: &str) -> Result<PathStep, Diagnosis> {
        let mut text = line.to_owned();
        for word in release_words(line).into_iter().rev() {
            if is_rule_file(&word.value) {
                let file = self.folder.join(&word.value).display().to_string();
                let release = files::rule_files::release(&file).map_err(Diagnosis::new)?;
                text.replace_range(word.span, release.name());
            }
        }
        let step = PathStep::parse(&text, &self.steps.lines).map_err(|problem| {
            let (name, _) = name_and_rest(line);
            let options = self.parser.names.iter().map(String::as_str);
            let option = nearest(name, options.chain(step_names().map(|step| step as &str)));
            match option.filter(|option| problem.span == (0..name.len()) && *option != name) {
                Some(option) => {
                    Diagnosis::new(format!("`{name}` is neither an option nor a command"))
                        .advice(format!("did you mean `{option}`?"))
                }
                None => of_problem(problem),
            }
        })?;
        let (entry, location) = (step.clone().into(), None);
        let releases = PathLine { entry, location }.releases();
        if releases.iter().any(|release| release.runs_on_jars()) {
            return Err(jars_error());
        }
        Ok(step)
    }
}

/// The commands that a valid option stands for, in quotes. `None` if it is no such option, or if no command says the same.
fn as_commands(name: &str, value: &str) -> Option<String> {
    let mut steps = is_step(name).then_some(Steps::default())?;
    for word in value.split_whitespace() {
        steps.push_option(name, word).ok()?;
    }
    let commands = steps.lines.iter().map(|line| {
        let step = line.step().filter(|step| step.releases.is_empty())?;
        Some(format!("`{}`", step.command))
    });
    let commands = commands.collect::<Option<Vec<_>>>()?;
    (!commands.is_empty()).then(|| join(commands, ", then "))
}

fn jars_error() -> Diagnosis {
    Diagnosis::new("a file cannot name jars, because it must not choose code to execute")
        .advice("give this step on the command line, as in --roll jars:DIR")
}

fn too_many_commands() -> Diagnosis {
    Diagnosis::new(format!("a path has at most {MAX_COMMANDS} commands"))
        .advice("repeat less, or make two files")
}
