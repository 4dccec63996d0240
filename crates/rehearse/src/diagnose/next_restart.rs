//! Warns of replay hazards: the metadata errors that known Kafka bugs cause when a node replays its log at the next restart.

use std::collections::{BTreeMap, BTreeSet};

use image::parts::configs::TOPIC;
use records::NodeId;
use releases::topic_configs::TopicConfig;
use releases::{KnownBug, Release};
use scenario::action::{ClientAction, MetadataRequest};

use super::{Cause, Finding};
use crate::inventory::replay_hazards::{
    CONFIG_BUG, REPLAY_BUG, Replay, ReplayHazards, SCRAM_BUG, snapshot_differences,
};
use crate::inventory::{Entity, Inventory, StoredLog};
use crate::lists::{grouped, non_empty};
use crate::plan::{Plan, Step};
use crate::text::truncated_list;

const SNAPSHOT_ADVICE: &str =
    "let the node write a snapshot before it stops, which takes up to an hour";

/// The findings about known Kafka bugs that a replay of the input logs triggers, on any release that the plans start.
#[derive(Clone, Debug, Default)]
pub(crate) struct NextRestart {
    pub(crate) faults: Vec<Finding>,
    pub(crate) warnings: Vec<Finding>,
    /// The bugs that these findings already cover, so that the runs need not report them as invariant violations.
    pub(crate) reported_bugs: BTreeSet<&'static str>,
    /// The nodes whose logs cannot be replayed even without these bugs.
    pub(crate) unchecked: BTreeSet<NodeId>,
}

fn config_list(configs: &BTreeSet<(String, String)>) -> String {
    truncated_list(
        configs
            .iter()
            .map(|(topic, key)| format!("{key} of {topic}")),
    )
}

fn steps(plans: &[Plan]) -> impl Iterator<Item = &Step> {
    plans.iter().flat_map(|plan| &plan.steps)
}

fn start_releases(plans: &[Plan], is_selected: impl Fn(NodeId) -> bool) -> BTreeSet<Release> {
    let starts = plans.iter().flat_map(|plan| {
        let nodes = plan.nodes.iter().filter(|node| is_selected(node.id()));
        nodes.flat_map(|node| plan.starts(node))
    });
    starts.map(|(_, release)| release.base()).collect()
}

fn creates_topic(step: &Step, topic: &str) -> bool {
    matches!(step, Step::CreateTopic(name, _) if name == topic)
        || step.request_items().iter().any(|item| match item {
            ClientAction::CreateTopic { name, .. } => name.value == topic,
            ClientAction::Metadata(MetadataRequest::CreateTopic { name, .. }) => name == topic,
            _ => false,
        })
}

/// The hazards on one release, or `None` if the log cannot be replayed. A topic that a step recreates inherits its orphaned configs.
fn hazards(plans: &[Plan], replay: &Replay<'_>, release: Release) -> Option<ReplayHazards> {
    let mut hazards = replay.hazards(&plans[0].bug_overrides.rules(release).ok()?)?;
    let recreated = hazards.orphaned.extract_if(.., |(topic, _)| {
        steps(plans).any(|step| creates_topic(step, topic))
    });
    hazards.inherited.extend(recreated);
    Some(hazards)
}

/// Warns about the nodes that are not in the input. Each node writes its own snapshots, so those of other nodes prove nothing about it.
fn absent_nodes_warning(
    plans: &[Plan],
    inventory: &Inventory,
    newest: &StoredLog,
) -> Option<Finding> {
    let absent = non_empty(inventory.absent_nodes())?;
    let replay = Replay::of_absent_node(newest)?;
    let mut releases = start_releases(plans, |_| true);
    releases.extend(steps(plans).filter_map(|step| Some(step.broker_release()?.base())));
    let bug = releases.into_iter().find_map(|release| {
        let hazards = hazards(plans, &replay, release)?;
        let bugs = [
            (!hazards.inherited.is_empty(), CONFIG_BUG),
            (!hazards.lost_users.is_empty(), SCRAM_BUG),
            (hazards.replay_fails, REPLAY_BUG),
        ];
        bugs.into_iter()
            .find_map(|(applies, bug)| applies.then_some(bug))
    })?;
    let nodes = engine::describe::nodes(&absent);
    let description = format!(
        "a recent deletion can trigger {bug} at a restart of {nodes}: give those files too"
    );
    let headline = "a restart may be unsafe for a node that is not given";
    Some(Finding::new(Cause::UnsafeRestart, description).with_headline(headline))
}

/// Reports a snapshot with wrong metadata from an earlier restart. A simulated run shows only that it differs from the log.
fn damaged_snapshot_finding(log: &StoredLog) -> Option<Finding> {
    // The release of the earlier restart is unknown, so assume 4.4.0, which has `CONFIG_BUG` and `SCRAM_BUG`.
    let hazards = Replay::of_whole_log(log)?.hazards(&Release::V4_4_0.rules())?;
    let damage = hazards.in_snapshot_of(log);
    let fact = if !damage.inherited.is_empty() {
        let configs = config_list(&damage.inherited);
        format!(
            "already has {configs} back from a deleted topic ({CONFIG_BUG}): set each such key to its intended value now"
        )
    } else if !damage.lost_users.is_empty() {
        let users = truncated_list(damage.lost_users);
        format!("has already lost the credentials of {users} ({SCRAM_BUG}): set them again")
    } else {
        return None;
    };
    let headline = "an earlier restart has left wrong metadata in a snapshot";
    Some(node_finding(log.node, headline, &fact))
}

/// Explains differing snapshots when retention has deleted the records that would show which one is right.
fn snapshot_diff_finding(log: &StoredLog, reference: &StoredLog) -> Option<Finding> {
    let fact = format!(
        "differs from node {} only in {}, probably because of an earlier restart ({CONFIG_BUG} or {SCRAM_BUG}): set each to its intended value now",
        reference.node,
        crate::entity_list(&snapshot_differences(log, reference)?)
    );
    let headline = "the snapshots of two nodes differ";
    Some(node_finding(log.node, headline, &fact))
}

/// Warns of the controllers that forget a record if they win and lose an election before another record is committed. Few seeds show that.
fn forgetful_controllers_warning(inventory: &Inventory, newest: &StoredLog) -> Option<Finding> {
    let logs = inventory.logs_in_use().filter(|log| {
        log.is_controller && log.snapshot_end() > 0 && newest.has_last_record_at(log.snapshot_end())
    });
    let nodes = engine::describe::nodes(&non_empty(logs.map(|log| log.node))?);
    let bug = KnownBug::RECORD_AFTER_CHECKPOINT.id;
    let description = format!(
        "exactly one record follows the snapshot of {nodes} ({bug}): restart a controller that loses the leadership right after its start"
    );
    let headline = "a controller can forget the record after its snapshot";
    let finding = Finding::new(Cause::UnsafeRestart, description).with_known_bug(bug);
    Some(finding.with_headline(headline))
}

fn node_finding(node: NodeId, headline: &'static str, fact: &str) -> Finding {
    Finding::for_node(Cause::UnsafeRestart, node, fact)
        .with_tag(headline)
        .with_headline(headline)
}

impl NextRestart {
    pub(crate) fn of(plans: &[Plan], inventory: &Inventory) -> Self {
        let mut result = NextRestart::default();
        let Some(newest) = inventory
            .logs_in_use()
            .max_by_key(|log| (log.position(), log.is_controller))
        else {
            return result;
        };
        let newest_release = start_releases(plans, |_| true).pop_last();
        if let Some(release) = newest_release {
            result.warnings = removed_config_warnings(inventory, release);
        }
        for log in inventory.logs_in_use() {
            result.faults.extend(damaged_snapshot_finding(log));
            let Some(replay) = Replay::of(log, newest) else {
                continue;
            };
            for release in start_releases(plans, |id| id == log.node) {
                match hazards(plans, &replay, release) {
                    Some(hazards) => result.add(log.node, release, hazards),
                    None => _ = result.unchecked.insert(log.node),
                }
            }
        }
        if let Some(warning) = forgetful_controllers_warning(inventory, newest) {
            result.reported_bugs.extend(warning.known_bug());
            result.warnings.push(warning);
        }
        if result.faults.is_empty() {
            for log in inventory.logs_in_use() {
                result.faults.extend(snapshot_diff_finding(log, newest));
            }
            let warning = absent_nodes_warning(plans, inventory, newest);
            result.warnings.extend(warning);
        }
        result
    }

    fn add(&mut self, node: NodeId, release: Release, hazards: ReplayHazards) {
        let finding =
            |bug, headline, fact: String| node_finding(node, headline, &fact).with_known_bug(bug);
        if !hazards.inherited.is_empty() {
            let configs = config_list(&hazards.inherited);
            self.reported_bugs.insert(CONFIG_BUG);
            let mut keys = hazards.inherited.iter().map(|(_, key)| key);
            let headline = if keys.any(|key| key.contains("retention") || key == "cleanup.policy") {
                "a restart gives a recreated topic the config of the deleted one, which can delete its messages"
            } else {
                "a restart gives a recreated topic the config of the deleted one"
            };
            self.faults.push(finding(
                CONFIG_BUG,
                headline,
                format!(
                    "can get {configs} back from a deleted topic at a restart, if it has not yet ({CONFIG_BUG}): first set each such \
            key to its intended value with `{}`",
releases::KafkaCommand::SetTopicConfig
                ),
            ));
        }
        if !hazards.orphaned.is_empty() {
            let configs = config_list(&hazards.orphaned);
            self.reported_bugs.insert(CONFIG_BUG);
            self.warnings.push(finding(
                CONFIG_BUG,
                "a restart brings back the config of a deleted topic",
                format!("can get {configs} back at a restart, for the next topic of that name ({CONFIG_BUG}): \
                     set each such key when you create that topic"),
            ));
        }
        if !hazards.lost_users.is_empty() {
            let users = truncated_list(hazards.lost_users);
            self.reported_bugs.insert(SCRAM_BUG);
            self.faults.push(finding(
                SCRAM_BUG,
                "a restart loses SCRAM users",
                format!(
                    "can lose the credentials of {users} at a restart ({SCRAM_BUG}): set them again, and then {SNAPSHOT_ADVICE}"
                ),
            ));
        }
        if hazards.replay_fails {
            self.faults.push(finding(
                REPLAY_BUG,
                "a restart cannot replay the metadata log",
                format!("cannot replay the log on {release} ({REPLAY_BUG}): start on 4.2 or later, or {SNAPSHOT_ADVICE}"),
            ));
        }
    }
}

/// One warning for each stored topic config that was removed in or before `release` (KAFKA-19851).
fn removed_config_warnings(inventory: &Inventory, release: Release) -> Vec<Finding> {
    let mut removed_in = BTreeMap::new();
    for pair in Release::ALL.windows(2).filter(|pair| pair[1] <= release) {
        let configs = TopicConfig::of_release(pair[0]).map(|config| config.name);
        let removed = configs.filter(|name| TopicConfig::named_in(release, name).is_none());
        removed_in.extend(removed.map(|name| (name, pair[1])));
    }
    let stored = inventory
        .present_entities()
        .filter_map(|entity| match entity {
            Entity::Config {
                resource_type: TOPIC,
                resource,
                key,
            } if removed_in.contains_key(key.as_str()) => Some((key.as_str(), resource)),
            _ => None,
        });
    let topics_by_key: BTreeMap<_, Vec<_>> = grouped(stored);
    let findings = topics_by_key.into_iter().map(|(key, topics)| {
        let description = format!(
            "Kafka {} has removed the topic config {key}, which is set for {}; it then blocks other changes of these topics' configs, \
             or is dropped (KAFKA-19851): delete or replace it with kafka-configs.sh before the upgrade",
            removed_in[key],
            truncated_list(&topics)
        );
        Finding::new(Cause::Configuration, description)
            .with_known_bug(KnownBug::KAFKA_19851.id)
            .with_headline("a topic has a config that was removed")
    });
    findings.collect()
}
