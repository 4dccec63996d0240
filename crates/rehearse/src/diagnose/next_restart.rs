//! Warns of the bugs that the next restart of a node triggers.

use std::collections::BTreeSet;

use records::NodeId;
use releases::Release;

use super::{Cause, Finding};
use crate::inventory::Inventory;
use crate::inventory::replay_hazards::{
    FAILED_REPLAY, LOST_USERS, RETURNING_CONFIG, Replay, ReplayHazards,
};
use crate::plan::Plan;
use crate::text::first_of;

const SNAPSHOT: &str = "let the node write a snapshot first, which takes up to an hour";

/// The findings about the given logs, on any release on which their nodes start.
#[derive(Clone, Debug, Default)]
pub(crate) struct NextRestart {
    pub(crate) faults: Vec<Finding>,
    pub(crate) warnings: Vec<Finding>,
    /// The bugs that they report in full, so that the runs need not fail for them.
    pub(crate) reported_bugs: BTreeSet<&'static str>,
}

fn listed(configs: &BTreeSet<(String, String)>) -> String {
    let each = configs
        .iter()
        .map(|(topic, key)| format!("{key} of {topic}"));
    first_of(&each.collect::<Vec<_>>())
}

impl NextRestart {
    pub(crate) fn of(plans: &[Plan], inventory: &Inventory) -> Self {
        let mut found = NextRestart::default();
        for log in inventory.configured() {
            let Some(replay) = Replay::of(log) else {
                continue;
            };
            let starts = plans.iter().flat_map(|plan| {
                let node = plan
                    .nodes
                    .iter()
                    .filter(|node| node.config.node_id() == log.node);
                node.flat_map(|node| plan.starts(node))
            });
            for release in starts
                .map(|(_, release)| release.base())
                .collect::<BTreeSet<_>>()
            {
                let rules = plans[0].quirks.rules(release).ok();
                if let Some(hazards) = rules.and_then(|rules| replay.hazards(&rules)) {
                    found.add(log.node, release, hazards);
                }
            }
        }
        found
    }

    fn add(&mut self, node: NodeId, release: Release, hazards: ReplayHazards) {
        let finding = |headline: &'static str, fact: String| {
            Finding::of(Cause::UnsafeRestart, node, &fact)
                .about(Some(node), headline)
                .with_headline(headline.to_owned())
        };
        if !hazards.inherited.is_empty() {
            let configs = listed(&hazards.inherited);
            self.reported_bugs.insert(RETURNING_CONFIG);
            self.faults.push(finding(
                "a restart gives a recreated topic the config of the deleted one, which can delete its messages",
                format!(
                    "can get {configs} back from a deleted topic at a restart ({RETURNING_CONFIG}): \
                     first set each such key to its intended value with kafka-configs.sh --add-config"
                ),
            ));
        }
        if !hazards.orphaned.is_empty() {
            let configs = listed(&hazards.orphaned);
            self.reported_bugs.insert(RETURNING_CONFIG);
            self.warnings.push(finding(
                "a restart brings back the config of a deleted topic",
                format!("can get {configs} back at a restart, for the next topic of that name ({RETURNING_CONFIG}): {SNAPSHOT}"),
            ));
        }
        if !hazards.lost_users.is_empty() {
            let users = first_of(&Vec::from_iter(hazards.lost_users));
            self.reported_bugs.insert(LOST_USERS);
            self.faults.push(finding(
                "a restart loses SCRAM users",
                format!(
                    "can lose the credentials of {users} at a restart ({LOST_USERS}): {SNAPSHOT}"
                ),
            ));
        }
        if hazards.fails {
            self.faults.push(finding(
                "a restart cannot replay the metadata log",
                format!("cannot replay the log on {release} ({FAILED_REPLAY}): start on 4.2 or later, or {SNAPSHOT}"),
            ));
        }
    }
}
