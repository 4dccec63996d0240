//! Explains the commands of scenarios, from the tables of `docs/scenarios.md`.

use itertools::Itertools as _;
use output::{Block, Summary, Table};
use serde::Serialize;

use super::parts::{combined, titled};
use crate::problems::sentence;

/// A link to the manual's page. `cargo package` includes only the files within the crate, and follows links.
const MANUAL: &str = include_str!("scenarios.manual");

/// The headings of the tables that do not list commands.
const OTHER_TABLES: [&str; 2] = ["| role |", "| condition |"];

/// The section, the syntax and the effect of the commands that the manual describes outside of its tables.
#[rustfmt::skip]
const IN_PROSE: [[&str; 3]; 6] = [
    ["Admin requests", "`admin REQUEST`", "sends a request, waits for the result, and fails if that is an error. It is a patient operator, who \
        retries more than Kafka's client: it waits for an active controller, and retries for 60 s, also after `REQUEST_TIMED_OUT`. \
        Without `admin`, a request goes once to the current leader, and the next line does not wait"],
    ["Admin requests", "`write PATH [uncommitted]`", "makes the active controller write the records of a cluster history, and waits for their \
        commit, or only for their append"],
    ["Effects", "`try COMMAND`", "allows the command to succeed, to be refused or to have no effect"],
    ["Effects", "`refused COMMAND`", "requires that the command is refused. A timeout or a lost leadership is not a refusal"],
    ["Declarations", "`version 6`", "says in which version of the language the file is written, so that it keeps its run in later releases"],
    ["Time", "`end`", "ends the commands of a `repeat`"],
];

/// The words that can precede another command.
const PREFIXES: [&str; 3] = ["admin", "try", "refused"];

/// One row of the manual.
#[derive(Clone, Serialize)]
pub(super) struct Command {
    /// The forms of the command, each between backticks.
    syntax: &'static str,
    effect: String,
    section: &'static str,
}

impl Command {
    fn forms(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.syntax.split('`').skip(1).step_by(2)
    }

    fn keywords(&self) -> impl Iterator<Item = &'static str> + use<> {
        let words = self.forms().filter_map(|form| form.split(' ').next());
        words.filter(|word| word.starts_with(char::is_alphabetic))
    }
}

pub(super) fn all() -> Vec<Command> {
    let (mut commands, mut section) = (Vec::new(), "");
    for paragraph in MANUAL.split("\n\n").map(str::trim_start) {
        if let Some(heading) = paragraph.strip_prefix("## ") {
            section = heading.lines().next().unwrap_or(heading);
        }
        if OTHER_TABLES
            .iter()
            .any(|start| paragraph.starts_with(start))
        {
            continue;
        }
        let rows = paragraph
            .lines()
            .filter(|line| line.starts_with("| `"))
            .filter_map(|row| row[2..].strip_suffix(" |")?.split_once(" | "));
        commands.extend(rows.map(|(syntax, effect)| Command {
            syntax,
            effect: plain(effect),
            section,
        }));
    }
    for [section, syntax, effect] in IN_PROSE {
        if commands.iter().all(|command| command.syntax != syntax) {
            let effect = effect.to_owned();
            commands.push(Command {
                syntax,
                effect,
                section,
            });
        }
    }
    commands
}

/// Removes the links and the escapes of Markdown.
fn plain(markdown: &str) -> String {
    let mut text = markdown.replace("\\|", "|");
    while let Some((before, rest)) = text.split_once("](")
        && let Some((start, label)) = before.rsplit_once('[')
        && let Some((_, after)) = rest.split_once(')')
    {
        text = format!("{start}{label}{after}");
    }
    text
}

fn keywords_of<'a>(commands: impl IntoIterator<Item = &'a Command>) -> Vec<&'static str> {
    let names = commands.into_iter().flat_map(Command::keywords);
    names.sorted().dedup().collect()
}

pub(super) fn names() -> Vec<&'static str> {
    keywords_of(&all())
}

/// The commands with a form that begins with these words, such as `run until`.
pub(super) fn named(words: &str) -> Option<Vec<Command>> {
    let start = format!(
        "{} ",
        scenario::old::current_keyword(words).unwrap_or(words)
    );
    let mut commands = all();
    commands.retain(|command| {
        command
            .forms()
            .any(|form| format!("{form} ").starts_with(&start))
    });
    (!commands.is_empty()).then_some(commands)
}

/// Looks up a command by its first words, or by a whole line of a scenario.
pub(super) fn find(query: &str) -> Option<Vec<Command>> {
    let words: Vec<&str> = query.split_whitespace().collect();
    if let [prefix, rest @ ..] = &words[..]
        && PREFIXES.contains(prefix)
        && let Some(commands) = find(&rest.join(" "))
    {
        return Some(commands);
    }
    // Other sentences can begin with a keyword too, so only a valid command may have words beyond those of a form.
    let fewest = if scenario::parse_command(query).is_ok() {
        1
    } else {
        words.len().max(1)
    };
    (fewest..=words.len())
        .rev()
        .find_map(|count| named(&words[..count].join(" ")))
}

pub(super) fn page(commands: &[Command]) -> Summary {
    let pages = commands.iter().map(|command| {
        let syntax = plain(command.syntax).replace('`', "");
        titled("command", syntax).with(Block::text(sentence(&command.effect)))
    });
    let section = commands[0].section;
    let related = keywords_of(all().iter().filter(|command| command.section == section));
    combined(pages).with_all([
        Block::step("related", related.join(", ")),
        Block::step(
            "manual",
            format!("docs/scenarios.md, section \"{section}\""),
        ),
    ])
}

/// The keywords of each section.
pub(super) fn overview() -> Table {
    let mut commands = all();
    commands.sort_by_key(|command| MANUAL.find(&format!("\n## {}\n", command.section)));
    let sections = commands.chunk_by(|a, b| a.section == b.section);
    Table::of_rows(sections.map(|rows| [rows[0].section.to_owned(), keywords_of(rows).join(", ")]))
}
