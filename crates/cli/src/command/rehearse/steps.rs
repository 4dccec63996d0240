//! The options of `rehearse` that are steps, and the scenario commands that they stand for.

use std::path::PathBuf;

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use records::NodeId;
use rehearse::StartEvent;
use rehearse::planning::{Assignments, Entry, PathLine, PathStep};
use releases::Release;
use scenario::action::{ClientAction, Nodes, UpgradeType};
use scenario::verbs::time::Timing;
use scenario::{Action, duration};

use crate::builds::parse_release;

pub(super) const PATH: &str = "path";

/// The steps and the path files, in the order of the command line.
#[derive(Clone, Debug, Default)]
pub struct PathArgs {
    pub(super) sources: Vec<Source>,
}

#[derive(Clone, Debug)]
pub(super) enum Source {
    /// The name of an option, and one of its values.
    Option(&'static str, String),
    File(PathBuf),
}

/// The name, the value name and the help text of each option.
const OPTIONS: [(&str, &str, &str); 17] = [
    (
        "then",
        "[ID=]RELEASE,…",
        "Stop all given nodes cleanly, and start them on these releases; a node that is not named keeps its own",
    ),
    (
        "roll",
        "[ID=]RELEASE,… [ORDER|every-order]",
        "Restart the controllers and combined nodes one by one on these releases: in this order of ids, in every order, or the leader last",
    ),
    (
        "roll-brokers",
        "RELEASE",
        "Restart the brokers one by one on this release: those that are given, and those that only the metadata name",
    ),
    (
        "then-config",
        "ID=FILE",
        "Give a node another server.properties, which it reads at its next start; without a --then or a roll, all nodes are \
         restarted for it",
    ),
    (
        "release-version",
        "VERSION",
        "Raise all features to the levels of a release, as kafka-features upgrade --release-version does",
    ),
    (
        "upgrade-feature",
        "FEATURE=LEVEL",
        "Request a higher feature level, such as metadata.version=4.0-IV3",
    ),
    (
        "downgrade-feature",
        "FEATURE=LEVEL",
        "Request a lower feature level; with --unsafe after it, even if metadata is lost",
    ),
    ("unsafe", "", "The downgrade before this may lose metadata"),
    ("add-voter", "ID", "Add a running controller to the voters"),
    ("remove-voter", "ID", "Remove a controller from the voters"),
    (
        "unregister-controller",
        "ID",
        "Remove the registration of a retired controller",
    ),
    (
        "unregister-broker",
        "ID",
        "Remove the registration of a retired broker",
    ),
    (
        "stop",
        "ID",
        "Stop a node cleanly, and keep it down until --start",
    ),
    (
        "start",
        "ID[=RELEASE]",
        "Start a stopped node, or a new one, which is down until then; a node without files is formatted first",
    ),
    (
        "kill",
        "ID",
        "Kill a node's process, as by kill -9, and start it again once the others have an active controller",
    ),
    (
        "reformat",
        "ID",
        "Stop a node, empty its directories, format them again, and start it, even after --stop",
    ),
    (
        "start-order",
        "ID,+TIME,…",
        "The order and delays in which the nodes start, such as 2,3,+10s,1; it belongs to the --on or --then before it",
    ),
];

pub(super) fn step_names() -> impl Iterator<Item = &'static str> {
    OPTIONS.iter().map(|(name, ..)| *name)
}

pub(super) fn is_step(name: &str) -> bool {
    step_names().any(|known| known == name)
}

impl Args for PathArgs {
    fn augment_args(command: Command) -> Command {
        let option = |name: &'static str| Arg::new(name).long(name).action(ArgAction::Append);
        let command = OPTIONS
            .iter()
            .fold(command, |command, (name, value, help)| {
                let arg = option(name).help(*help);
                command.arg(match *name {
                    "unsafe" => arg.num_args(0).default_missing_value(""),
                    "roll" => arg.num_args(1..=2).value_name(*value),
                    _ => arg.value_name(*value),
                })
            });
        let help = "Read options and steps from a path file (docs/rehearsal.md); an option of the command line replaces that of the file, or adds to it if it can be repeated";
        let path = option(PATH).value_name("FILE").help(help);
        command.arg(path.value_parser(value_parser!(PathBuf)))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for PathArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let indices = |name| matches.indices_of(name).into_iter().flatten();
        let files = matches.get_many::<PathBuf>(PATH).into_iter().flatten();
        let mut sources: Vec<_> = indices(PATH)
            .zip(files.cloned().map(Source::File))
            .collect();
        for name in step_names() {
            let values = matches.get_many::<String>(name).into_iter().flatten();
            let options = values.map(|value| Source::Option(name, value.clone()));
            sources.extend(indices(name).zip(options));
        }
        sources.sort_by_key(|(index, _)| *index);
        let sources = sources.into_iter().map(|(_, source)| source).collect();
        Ok(PathArgs { sources })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

/// The lines of a path so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Steps {
    pub(super) lines: Vec<PathLine>,
    /// The location of the lines that are added.
    pub(super) location: Option<String>,
    /// Whether the last line is the option `roll`, which can still get an order.
    awaits_order: bool,
}

impl Steps {
    pub(super) fn push(&mut self, entry: impl Into<Entry>) {
        self.awaits_order = false;
        let (entry, location) = (entry.into(), self.location.clone());
        self.lines.push(PathLine { entry, location });
    }

    pub(super) fn extend(&mut self, lines: Vec<PathLine>) {
        self.awaits_order = false;
        self.lines.extend(lines);
    }

    /// Adds the commands that one value of an option stands for. If it fails, it adds nothing.
    pub(super) fn push_option(&mut self, name: &str, value: &str) -> Result<(), String> {
        match name {
            "then" => self.push(with_releases("restart all", value)?),
            "roll" => return self.push_roll(value),
            "roll-brokers" => self.push(PathStep {
                skips_controllers: true,
                ..command("roll brokers", Some(parse_release(value)?))?
            }),
            "then-config" => self.push(config(value, true)?),
            "release-version" => {
                let text = format!("upgrade-feature release-version {}", word(value)?);
                self.push(command(&text, None)?);
            }
            "upgrade-feature" | "downgrade-feature" => {
                let (feature, level) = value
                    .split_once('=')
                    .ok_or_else(|| format!("`{value}` names no level: write FEATURE=LEVEL"))?;
                let text = format!("{name} {} {}", word(feature)?, word(level)?);
                self.push(command(&text, None)?);
            }
            "unsafe" if value.is_empty() => return self.make_downgrade_unsafe(),
            "start" | "kill" | "reformat" => {
                let (id, release) = match value.split_once('=') {
                    Some((id, release)) if name == "start" => (id, Some(parse_release(release)?)),
                    _ => (value, None),
                };
                let id = parse_node(id)?;
                let first = match name {
                    "start" => format!("format {id} ignore-formatted"),
                    "kill" => format!("crash {id}"),
                    _ => format!("format {id} again"),
                };
                let start = command(&format!("start {id}"), release)?;
                self.push(command(&first, None)?);
                self.push(start);
            }
            "start-order" => self.push(Entry::StartOrder(parse_start_order(value)?)),
            _ => self.push(command(&format!("{name} {}", parse_node(value)?), None)?),
        }
        Ok(())
    }

    fn push_roll(&mut self, value: &str) -> Result<(), String> {
        let order: Result<Vec<NodeId>, _> = value.split(',').map(parse_node).collect();
        if order.is_err() && value != "every-order" {
            self.push(with_releases("roll controllers", value)?);
            self.awaits_order = true;
            return Ok(());
        }
        let awaits_order = std::mem::take(&mut self.awaits_order);
        let Some(scenario::Command::Timing(Timing::Roll(roll))) =
            self.last_command().filter(|_| awaits_order)
        else {
            return Err(
                "this order of nodes must follow a release, as in --roll 4.4.0 2,3,1".to_owned(),
            );
        };
        match order {
            Ok(ids) => roll.nodes = Nodes::from_ids(ids),
            Err(_) => self.push(Entry::EveryOrder),
        }
        Ok(())
    }

    fn make_downgrade_unsafe(&mut self) -> Result<(), String> {
        if let Some(
            scenario::Command::Action(Action::Client(request))
            | scenario::Command::Timing(Timing::Admin(request)),
        ) = self.last_command()
            && let ClientAction::UpdateFeature { change, .. } = request
            && *change == UpgradeType::Downgrade
        {
            *change = UpgradeType::UnsafeDowngrade;
            return Ok(());
        }
        Err("--unsafe must follow a downgrade".to_owned())
    }

    fn last_command(&mut self) -> Option<&mut scenario::Command> {
        match &mut self.lines.last_mut()?.entry {
            Entry::Step(step) => Some(&mut step.command),
            _ => None,
        }
    }
}

/// The release is set afterwards, because no text can name the class path of jars.
fn command(text: &str, release: Option<Release>) -> Result<PathStep, String> {
    let mut step = PathStep::parse(text, &[]).map_err(|problem| problem.to_string())?;
    step.set_release(release);
    Ok(step)
}

fn with_releases(text: &str, value: &str) -> Result<PathStep, String> {
    let releases = Assignments::parse(value, parse_release)?.0;
    match releases.as_slice() {
        [only] if only.node.is_none() => command(text, Some(only.release)),
        _ => Ok(PathStep {
            releases,
            ..command(text, None)?
        }),
    }
}

/// Reads `ID=FILE`.
pub(super) fn config(value: &str, implies_restart: bool) -> Result<Entry, String> {
    let (id, file) = value
        .split_once('=')
        .ok_or_else(|| format!("`{value}` names no node: write ID={value}"))?;
    Ok(Entry::Config {
        node: parse_node(id)?,
        file: file.to_owned(),
        implies_restart,
    })
}

/// Keeps a value from being read as further words of a command.
fn word(value: &str) -> Result<&str, String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    (!value.is_empty() && value.chars().all(is_allowed))
        .then_some(value)
        .ok_or_else(|| format!("`{}` is neither a name nor a level", value.escape_debug()))
}

fn parse_node(text: &str) -> Result<NodeId, String> {
    let id = text.parse().map(NodeId);
    id.map_err(|_| format!("`{text}` is not a node id"))
}

fn parse_start_order(text: &str) -> Result<Vec<StartEvent>, String> {
    let parse_entry = |word: &str| match word.strip_prefix('+') {
        Some(time) => duration::parse(time)
            .map(StartEvent::Wait)
            .map_err(|problem| problem.to_string()),
        None => parse_node(word).map(StartEvent::Start),
    };
    text.split(',').map(parse_entry).collect()
}
