//! Parses the options of `rehearse` that are upgrade steps, and preserves their order.

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use records::NodeId;
use rehearse::StartEvent;
use rehearse::planning::{Assignments, Group, RollOrderArg, StepArg, scenario_steps};
use scenario::action::RELEASE_VERSION;
use scenario::duration;

use crate::builds::parse_release;

/// The hidden option through which the file of `--path` passes a line in scenario syntax.
pub(super) const SCENARIO_STEP: &str = "scenario-step";
/// The hidden option that carries the file and line of the following steps, for error messages.
pub(super) const STEP_LOCATION: &str = "step-place";

/// The steps of an upgrade path, in command-line order.
#[derive(Clone, Debug, Default)]
pub struct PathArgs {
    pub steps: Vec<StepArg>,
}

type StepParser = fn(&str) -> Result<StepArg, String>;

/// The name, value name, help text and parser of each option.
const OPTIONS: [(&str, &str, &str, StepParser); 17] = [
    (
        "then",
        "[ID=]RELEASE,…",
        "Stop all given nodes cleanly, and start them on these releases; a node that is not named keeps its own",
        |text| Assignments::parse(text, parse_release).map(StepArg::Then),
    ),
    (
        "roll",
        "[ID=]RELEASE,… [ORDER|every-order]",
        "Restart the controllers and combined nodes one by one on these releases: in this order of ids, in every order, or the leader last",
        parse_roll,
    ),
    (
        "roll-brokers",
        "RELEASE",
        "Restart the brokers one by one on this release: those that are given, and those that only the metadata name",
        |text| parse_release(text).map(StepArg::RollBrokers),
    ),
    (
        "then-config",
        "ID=FILE",
        "Give a node another server.properties, which it reads at the next --then or roll; without one, all nodes are \
         restarted for it",
        |text| parse_node_and_value(text).map(|(id, file)| StepArg::Config(id, file.to_owned())),
    ),
    (
        "release-version",
        "VERSION",
        "Raise all features to the levels of a release, as kafka-features upgrade --release-version does",
        |text| {
            Ok(StepArg::Upgrade(
                RELEASE_VERSION.to_owned(),
                text.to_owned(),
            ))
        },
    ),
    (
        "upgrade-feature",
        "FEATURE=LEVEL",
        "Request a higher feature level, such as metadata.version=4.0-IV3",
        |text| parse_feature_level(text).map(|(feature, level)| StepArg::Upgrade(feature, level)),
    ),
    (
        "downgrade-feature",
        "FEATURE=LEVEL",
        "Request a lower feature level; with --unsafe after it, even if metadata is lost",
        |text| parse_feature_level(text).map(|(feature, level)| StepArg::Downgrade(feature, level)),
    ),
    (
        "unsafe",
        "",
        "The downgrade before this may lose metadata",
        |_| Ok(StepArg::Unsafe),
    ),
    (
        "add-voter",
        "ID",
        "Add a running controller to the voters",
        |text| parse_node(text).map(StepArg::AddVoter),
    ),
    (
        "remove-voter",
        "ID",
        "Remove a controller from the voters",
        |text| parse_node(text).map(StepArg::RemoveVoter),
    ),
    (
        "unregister-controller",
        "ID",
        "Remove the registration of a retired controller",
        |text| parse_node(text).map(StepArg::UnregisterController),
    ),
    (
        "unregister-broker",
        "ID",
        "Remove the registration of a retired broker",
        |text| parse_node(text).map(StepArg::UnregisterBroker),
    ),
    (
        "stop",
        "ID",
        "Stop a node cleanly, and keep it down until --start",
        |text| parse_node(text).map(|id| StepArg::Stop(Group::Ids(vec![id]))),
    ),
    (
        "start",
        "ID[=RELEASE]",
        "Start a stopped node, or a new one, which is down until then; a node without files is formatted first",
        parse_start,
    ),
    (
        "kill",
        "ID",
        "Kill a node's process, as by kill -9, and start it again once the others have an active controller",
        |text| parse_node(text).map(StepArg::Kill),
    ),
    (
        "reformat",
        "ID",
        "Stop a node, empty its directories, format them again, and start it, even after --stop",
        |text| parse_node(text).map(StepArg::Reformat),
    ),
    (
        "start-order",
        "ID,+TIME,…",
        "The order and delays in which the nodes start, such as 2,3,+10s,1; it belongs to the --on or --then before it",
        |text| parse_start_order(text).map(StepArg::StartOrder),
    ),
];

pub(super) fn is_step(name: &str) -> bool {
    OPTIONS.iter().any(|(known, ..)| *known == name)
}

impl Args for PathArgs {
    fn augment_args(command: Command) -> Command {
        let option = |name: &'static str| Arg::new(name).long(name).action(ArgAction::Append);
        let hidden_option = |name| option(name).hide(true);
        let location = |text: &str| Ok::<_, String>(StepArg::Location(text.to_owned()));
        let command = command
            .arg(hidden_option(SCENARIO_STEP).value_parser(scenario_steps::parse))
            .arg(hidden_option(STEP_LOCATION).value_parser(location));
        OPTIONS
            .iter()
            .fold(command, |command, (name, value, help, parser)| {
                let arg = option(name).help(*help);
                let arg = match *name {
                    "unsafe" => arg.num_args(0).default_missing_value("unsafe"),
                    "roll" => arg.num_args(1..=2).value_name(*value),
                    _ => arg.value_name(*value),
                };
                command.arg(arg.allow_hyphen_values(false).value_parser(*parser))
            })
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for PathArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut steps = Vec::new();
        for name in OPTIONS
            .iter()
            .map(|(name, ..)| *name)
            .chain([STEP_LOCATION])
        {
            let values = matches.get_many::<StepArg>(name).into_iter().flatten();
            let indices = matches.indices_of(name).into_iter().flatten();
            steps.extend(indices.zip(values.cloned()));
        }
        let lines = matches
            .get_many::<Vec<StepArg>>(SCENARIO_STEP)
            .into_iter()
            .flatten();
        let indices = matches.indices_of(SCENARIO_STEP).into_iter().flatten();
        for (index, line) in indices.zip(lines) {
            steps.extend(line.iter().map(|step| (index, step.clone())));
        }
        steps.sort_by_key(|(index, _)| *index);
        let steps = steps.into_iter().map(|(_, step)| step).collect();
        Ok(PathArgs { steps })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

fn parse_roll(text: &str) -> Result<StepArg, String> {
    if text == "every-order" {
        return Ok(StepArg::RollOrder(RollOrderArg::Every));
    }
    let ids: Result<Vec<NodeId>, _> = text.split(',').map(parse_node).collect();
    match ids {
        Ok(ids) => Ok(StepArg::RollOrder(RollOrderArg::Explicit(ids))),
        Err(_) => Assignments::parse(text, parse_release).map(StepArg::Roll),
    }
}

fn parse_start(text: &str) -> Result<StepArg, String> {
    let (id, release) = match text.split_once('=') {
        Some((id, release)) => (id, Some(parse_release(release)?)),
        None => (text, None),
    };
    Ok(StepArg::Start(Group::Ids(vec![parse_node(id)?]), release))
}

fn parse_node(text: &str) -> Result<NodeId, String> {
    let id = text
        .parse()
        .map_err(|_| format!("`{text}` is not a node id"))?;
    Ok(NodeId(id))
}

fn parse_node_and_value(text: &str) -> Result<(NodeId, &str), String> {
    let (id, rest) = text
        .split_once('=')
        .ok_or_else(|| format!("`{text}` names no node: write ID={text}"))?;
    Ok((parse_node(id)?, rest))
}

fn parse_feature_level(text: &str) -> Result<(String, String), String> {
    let (feature, level) = text
        .split_once('=')
        .ok_or_else(|| format!("`{text}` names no level: write FEATURE=LEVEL"))?;
    Ok((feature.to_owned(), level.to_owned()))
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
