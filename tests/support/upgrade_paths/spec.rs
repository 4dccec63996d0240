//! Converts an upgrade path to and from the format of the oracle, the tool that records real Kafka (`oracle/README.md`,
//! "Cluster histories"), so that recordings stay readable when the generator changes.

use std::collections::BTreeMap;

use records::NodeId;
use records::feature::{FeatureTable, METADATA_VERSION, MetadataVersion};
use rehearse::{Step, level_name};
use releases::Release;
use scenario::action::{QuorumKind, UpgradeType};
use serde_json::{Value, json};

use super::generator::{CONTROLLERS, restart_step, roll_step};
use super::path::Path;
use crate::histories::Recording;
use crate::histories::tools::flag_value;
use crate::recorded::histories::{Nodes, Operation, RecordedAction, StartNodes, StopNodes, Tool};

/// Makes Kafka's tools time out if there is no leader.
const ADMIN_TIMEOUTS: &str = "default.api.timeout.ms=40000\nrequest.timeout.ms=15000\n";
/// Several times Kafka's defaults, so that a busy host does not cause elections.
const RAFT_TIMEOUTS_MS: [(&str, u32); 3] = [
    ("controller.quorum.election.timeout.ms", 3_000),
    ("controller.quorum.fetch.timeout.ms", 8_000),
    ("controller.quorum.request.timeout.ms", 8_000),
];
const LEADER_WAIT_SECS: u32 = 240;
const ADMIN_CONFIG_ARGS: [&str; 2] = ["--command-config", "@FILES@/admin.properties"];
/// The number of actions at the end of a recording that query the quorum and the finalized features.
const FINAL_QUERIES: usize = 2;

/// The specification for the oracle. In an action, `quiet` is the number of seconds for which the log must then be idle.
pub fn spec(id: &str, path: &Path) -> Value {
    let quorum = match path.quorum {
        QuorumKind::Static => "static",
        QuorumKind::Dynamic => "initial-controllers",
    };
    let mut format = json!({"format": "all"});
    if let Some(version) = path.metadata_version {
        format["release_version"] = level_name(METADATA_VERSION, version.0).into();
    }
    let mut actions = vec![format, start("controllers", Some(path.start))];
    let mut directories = DirectoryGenerations::default();
    for step in &path.steps {
        actions.extend(actions_of(step, path.quorum, &mut directories));
    }
    actions.extend([
        tool("features", &["describe"]),
        tool("metadata-quorum", &["describe", "--status"]),
    ]);
    json!({
        "id": id,
        "title": path.to_string(),
        "version": path.tool.name(),
        "driver": Release::V4_4_0.name(),
        "controllers": CONTROLLERS.len(),
        "brokers": 0,
        "quorum": quorum,
        "config": BTreeMap::from(RAFT_TIMEOUTS_MS),
        "actions": actions,
    })
}

/// Counts the directory ids of each node from 1; every reformat creates a new one. Each entry is (generation on the disk, generation in
/// the voter set or `None` for a non-voter).
#[derive(Default)]
struct DirectoryGenerations(BTreeMap<NodeId, (u32, Option<u32>)>);

impl DirectoryGenerations {
    fn entry(&mut self, id: NodeId) -> &mut (u32, Option<u32>) {
        self.0.entry(id).or_insert((1, Some(1)))
    }
}

fn actions_of(
    step: &Step,
    quorum: QuorumKind,
    directories: &mut DirectoryGenerations,
) -> Vec<Value> {
    match step {
        Step::Restart(changes, _) => vec![
            json!({"stop": "controllers", "how": "term", "elect": false}),
            start("controllers", changes.releases.values().next().copied()),
        ],
        Step::Roll(changes, _) => {
            let releases = changes.releases.iter();
            releases
                .flat_map(|(id, release)| [stop(*id, "term"), start(vec![id.0], Some(*release))])
                .collect()
        }
        Step::Kill(id) => vec![stop(*id, "kill9"), start(vec![id.0], None)],
        Step::Reformat(id) => {
            directories.entry(*id).0 += 1;
            let quorum_option = match quorum {
                QuorumKind::Static => "static",
                QuorumKind::Dynamic => "no-initial-controllers",
            };
            vec![
                stop(*id, "term"),
                json!({"wipe": [id.0]}),
                json!({"format": [id.0], "quorum": quorum_option}),
                start(vec![id.0], None),
            ]
        }
        Step::UpdateFeature {
            feature,
            level,
            change,
        } => {
            let feature_level = format!("{feature}={level}");
            let mut args = match change {
                UpgradeType::Upgrade => vec!["upgrade"],
                UpgradeType::Downgrade => vec!["downgrade"],
                UpgradeType::UnsafeDowngrade => vec!["downgrade", "--unsafe"],
            };
            args.extend(["--feature", &feature_level]);
            vec![tool("features", &args)]
        }
        Step::AddVoter(id) => {
            let (on_disk, in_voter_set) = directories.entry(*id);
            in_voter_set.get_or_insert(*on_disk);
            let config = format!("@WORK@/node-{id}/server.properties");
            let args = ["--command-config", &config, "add-controller"];
            vec![json!({"tool": "metadata-quorum", "args": args, "to": "controllers", "quiet": 2})]
        }
        Step::RemoveVoter(id) => {
            let (on_disk, in_voter_set) = directories.entry(*id);
            let directory = format!("@DIR-{id}.{}@", in_voter_set.take().unwrap_or(*on_disk));
            let args = [
                "remove-controller",
                "--controller-id",
                &id.to_string(),
                "--controller-directory-id",
                &directory,
            ];
            vec![tool("metadata-quorum", &args)]
        }
        Step::RollBrokers(_) | Step::CreateTopic(..) => unreachable!("these paths have no brokers"),
        Step::Command(_) => unreachable!("these paths are not written as text"),
        Step::Stop(_)
        | Step::Start(..)
        | Step::UnregisterController(_)
        | Step::UnregisterBroker(_) => unreachable!("these paths keep their nodes"),
    }
}

fn stop(id: NodeId, signal: &str) -> Value {
    json!({"stop": [id.0], "how": signal})
}

fn start(nodes: impl Into<Value>, release: Option<Release>) -> Value {
    let mut action =
        json!({"start": nodes.into(), "may_fail": true, "quiet": 2, "timeout": LEADER_WAIT_SECS});
    if let Some(release) = release {
        action["version"] = release.name().into();
    }
    action
}

fn tool(name: &str, args: &[&str]) -> Value {
    let args = [&ADMIN_CONFIG_ARGS, args].concat();
    json!({"tool": name, "args": args, "to": "controllers", "quiet": 2, "files": {"admin.properties": ADMIN_TIMEOUTS}})
}

/// The path of a recording, and its actions grouped by phase: the first start, each step, and the final queries.
pub(super) fn parse_path(recording: &Recording) -> Option<(Path, Vec<&[RecordedAction]>)> {
    let actions = recording.actions();
    let (setup, mut rest) = actions.split_at_checked(2)?;
    let [Operation::Format(format), Operation::Start(first_start)] =
        [&setup[0].action.operation, &setup[1].action.operation]
    else {
        return None;
    };
    let (mut steps, mut phases) = (Vec::new(), vec![setup]);
    while rest.len() > FINAL_QUERIES {
        let (step, length) = parse_step(rest)?;
        let (phase, later) = rest.split_at(length);
        steps.push(step);
        phases.push(phase);
        rest = later;
    }
    phases.push(rest);
    let tool_release: Release = recording.version().parse().ok()?;
    let quorum = match recording.spec.quorum.as_str() {
        "static" => QuorumKind::Static,
        _ => QuorumKind::Dynamic,
    };
    let path = Path {
        voters: recording.voters().len(),
        metadata_version: match &format.release_version {
            Some(name) => Some(parse_metadata_version(name, tool_release)?),
            None => None,
        },
        steps,
        ..Path::new(quorum, tool_release, release_of(first_start)?)
    };
    Some((path, phases))
}

/// Parses the step at the start of `actions`. Returns it with the number of actions that it spans, or `None` if no step matches.
fn parse_step(actions: &[RecordedAction]) -> Option<(Step, usize)> {
    let operation_at = |index: usize| actions.get(index).map(|entry| &entry.action.operation);
    Some(match (operation_at(0)?, operation_at(1)) {
        (Operation::Stop(stopped), Some(Operation::Wipe(_))) => {
            (Step::Reformat(stopped_node(stopped)?), 4)
        }
        (Operation::Stop(stopped), Some(Operation::Start(started))) => {
            let step = match (stopped_node(stopped), started.version.is_some()) {
                (None, _) => restart_step(release_of(started)?),
                (Some(id), true) => roll_step(id, release_of(started)?),
                (Some(id), false) => Step::Kill(id),
            };
            (step, 2)
        }
        (Operation::Tool(tool), _) => (parse_tool_step(tool)?, 1),
        _ => return None,
    })
}

fn stopped_node(stop: &StopNodes) -> Option<NodeId> {
    match &stop.stop {
        Nodes::Ids(ids) => ids.first().copied().map(NodeId),
        Nodes::Named(_) => None,
    }
}

fn release_of(start: &StartNodes) -> Option<Release> {
    start.version.as_ref()?.parse().ok()
}

fn parse_metadata_version(name: &str, release: Release) -> Option<MetadataVersion> {
    let table = FeatureTable::for_line(release.rule_set().line());
    Some(table.metadata_version_named(name)?.version)
}

fn parse_tool_step(tool: &Tool) -> Option<Step> {
    let args: Vec<&str> = tool.args.iter().map(String::as_str).collect();
    let has_arg = |word: &str| args.contains(&word);
    if has_arg("add-controller") {
        let config = flag_value(&args, "--command-config")?;
        let id = config.strip_prefix("@WORK@/node-")?.split('/').next()?;
        return Some(Step::AddVoter(NodeId(id.parse().ok()?)));
    }
    if has_arg("remove-controller") {
        let id = flag_value(&args, "--controller-id")?.parse().ok()?;
        return Some(Step::RemoveVoter(NodeId(id)));
    }
    let (feature, level) = flag_value(&args, "--feature")?.split_once('=')?;
    Some(Step::UpdateFeature {
        feature: feature.to_owned(),
        level: level.parse().ok()?,
        change: match (has_arg("upgrade"), has_arg("--unsafe")) {
            (true, _) => UpgradeType::Upgrade,
            (false, true) => UpgradeType::UnsafeDowngrade,
            (false, false) => UpgradeType::Downgrade,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::super::generator::generate_path;
    use super::*;

    #[test]
    fn a_path_round_trips_through_its_spec() {
        for number in 0..200 {
            let path = generate_path(number);
            let spec = spec("x", &path);
            let entry = |(n, action): (usize, &Value)| json!({"n": n + 1, "action": action, "ok": true, "leader": 1});
            let actions = spec["actions"].as_array().into_iter().flatten();
            let actions: Vec<Value> = actions.enumerate().map(entry).collect();
            let file = json!({"actions": actions, "volatile": {"ids": {}, "ports": {}}});
            let recording = Recording {
                folder: "x".into(),
                spec: serde_json::from_value(spec.clone()).unwrap(),
                outcome: serde_json::from_value(file.clone()).unwrap(),
                file,
            };
            let (parsed, phases) = parse_path(&recording).unwrap();
            assert_eq!(parsed, path);
            assert_eq!(phases.len(), path.steps.len() + 2);
            let kills = path
                .steps
                .iter()
                .filter(|step| matches!(step, Step::Kill(_)));
            assert_eq!(kills.count(), 1, "{path}");
        }
    }
}
