//! Translates a command in scenario syntax to rehearsal steps.

use quorum_controller::request::Execution;
use records::NodeId;
use scenario::action::{
    ClientAction, DiskAction, Format, FormatVoters, MetadataRequest, NodeSelector, Nodes,
    ProcessAction, ReformatPolicy, UpgradeType,
};
use scenario::verbs::time::{Roll, Timing};
use scenario::{Action, Command, Spanned, parse_command};

use super::step_arg::{Group, StepArg};

/// The scenario commands that are valid steps but have no `rehearse` option of the same name.
pub const SCENARIO_VERBS: [&str; 6] = ["admin", "restart", "upgrade", "crash", "format", "wipe"];

/// The scenario commands that are also options of `rehearse`.
pub const SHARED_VERBS: [&str; 10] = [
    "roll",
    "stop",
    "start",
    "kill",
    "upgrade-feature",
    "downgrade-feature",
    "add-voter",
    "remove-voter",
    "unregister-controller",
    "unregister-broker",
];

const ONLY_IN_SCENARIOS: &str =
    "only a scenario takes this form of the command; `rehearse --write` saves a run as one";

/// Translates one line. The error says why it is not a step of a rehearsal.
pub fn parse(line: &str) -> Result<Vec<StepArg>, String> {
    let command = parse_command(line).map_err(|problem| match problem.suggestion {
        Some(advice) => format!("{}; {advice}", problem.message),
        None => problem.message,
    })?;
    let steps = match command {
        Command::Timing(Timing::Roll(Roll {
            nodes,
            release,
            is_leader_last: false,
            until: None,
        })) => Ok(vec![StepArg::RollGroup(group(&nodes)?, release)]),
        Command::Timing(Timing::Restart(nodes, release)) => {
            Ok(vec![StepArg::RestartGroup(group(&nodes)?, release)])
        }
        Command::Timing(Timing::Upgrade(nodes, release)) => {
            Ok(vec![StepArg::RestartGroup(group(&nodes)?, Some(release))])
        }
        Command::Action(Action::Process(action)) => process_steps(&action),
        Command::Action(Action::Disk(action)) => disk_step(&action).map(|step| vec![step]),
        Command::Action(Action::Client(request)) | Command::Timing(Timing::Admin(request)) => {
            request_steps(request)
        }
        _ => Err(ONLY_IN_SCENARIOS.to_owned()),
    }?;
    let mut releases = steps.iter().filter_map(StepArg::release);
    if releases.any(releases::Release::runs_on_jars) {
        let error = "a file cannot name jars; give this step as an option, such as --roll jars:DIR";
        return Err(error.to_owned());
    }
    Ok(steps)
}

fn process_steps(action: &ProcessAction) -> Result<Vec<StepArg>, String> {
    Ok(match action {
        ProcessAction::Crash(nodes) => vec![StepArg::Kill(single_node(nodes)?)],
        ProcessAction::Stop(nodes, None) => vec![StepArg::Stop(group(nodes)?)],
        ProcessAction::Start(nodes, release) => vec![StepArg::Start(group(nodes)?, *release)],
        _ => return Err(ONLY_IN_SCENARIOS.to_owned()),
    })
}

fn disk_step(action: &DiskAction) -> Result<StepArg, String> {
    let format = match action {
        DiskAction::Wipe(nodes) => return single_node(nodes).map(StepArg::Reformat),
        DiskAction::Format(format) => format,
        _ => return Err(ONLY_IN_SCENARIOS.to_owned()),
    };
    let id = single_node(&format.nodes)?;
    let voters = format
        .voters
        .filter(|voters| *voters == FormatVoters::NoInitialControllers);
    let supported = Format {
        nodes: format.nodes.clone(),
        formatted: format.formatted,
        ..Format::new([], format.release, voters)
    };
    match (*format == supported, format.formatted, format.release) {
        (true, Some(ReformatPolicy::Again), None) => Ok(StepArg::Reformat(id)),
        (true, None, release) => Ok(StepArg::Format(id, release)),
        _ => Err(ONLY_IN_SCENARIOS.to_owned()),
    }
}

fn request_steps(request: ClientAction) -> Result<Vec<StepArg>, String> {
    Ok(match request {
        ClientAction::AddVoter(node) => vec![StepArg::AddVoter(node_id(&node)?)],
        ClientAction::RemoveVoter {
            node,
            directory: None,
        } => vec![StepArg::RemoveVoter(node_id(&node)?)],
        ClientAction::UnregisterController(node) => {
            vec![StepArg::UnregisterController(node_id(&node)?)]
        }
        ClientAction::Metadata(MetadataRequest::UnregisterBroker(id)) => {
            vec![StepArg::UnregisterBroker(id)]
        }
        ClientAction::UpdateFeature {
            feature,
            level,
            change,
            execution: Execution::Apply,
        } => match change {
            UpgradeType::Upgrade => vec![StepArg::Upgrade(feature.value, level.value)],
            UpgradeType::Downgrade => vec![StepArg::Downgrade(feature.value, level.value)],
            UpgradeType::UnsafeDowngrade => vec![
                StepArg::Downgrade(feature.value, level.value),
                StepArg::Unsafe,
            ],
        },
        _ => return Err(ONLY_IN_SCENARIOS.to_owned()),
    })
}

fn group(nodes: &Nodes) -> Result<Group, String> {
    match nodes.0.as_slice() {
        [node] if node.value == NodeSelector::All => Ok(Group::All),
        [node] if node.value == NodeSelector::Controllers => Ok(Group::Controllers),
        [node] if node.value == NodeSelector::Brokers => Ok(Group::Brokers),
        selectors => selectors
            .iter()
            .map(node_id)
            .collect::<Result<_, _>>()
            .map(Group::Ids),
    }
}

/// Requires exactly one node. A kill or reformat step also restarts its node, so it cannot take several nodes down at once.
fn single_node(nodes: &Nodes) -> Result<NodeId, String> {
    match nodes.0.as_slice() {
        [node] => node_id(node),
        _ => Err("this step takes one node, which runs again before the next step".to_owned()),
    }
}

fn node_id(node: &Spanned<NodeSelector>) -> Result<NodeId, String> {
    match node.value {
        NodeSelector::Number(id) => Ok(id),
        _ => Err(format!(
            "`{node}` is not a node id; a path takes the same nodes in every seed"
        )),
    }
}
