//! Finds the steps that ask for weaker durability: a lower `min.insync.replicas`, or unclean leader elections.

use std::collections::{BTreeMap, BTreeSet};

use config::{MIN_ISR, ProcessRole};
use engine::describe::nodes;
use engine::run::Run;
use image::MetadataImage;
use image::parts::configs::{BROKER, TOPIC};
use image::parts::topics::TopicImage;
use records::NodeId;

use crate::facts::broker_ids;
use crate::lists::{agreeing, non_empty};
use crate::messages::{UNCLEAN_ELECTION, is_true};
use crate::text::truncated_list;

/// The settings that decide whether an acknowledged message survives, at the end of a phase.
#[derive(Clone, Debug)]
pub(crate) struct Durability {
    /// The minimum ISR that is in force on each broker, as far as it is known.
    brokers: BTreeMap<NodeId, i32>,
    /// The minimum ISR of each topic: its own, or else the lowest of the brokers.
    topics: BTreeMap<String, Option<i32>>,
    /// The nodes whose files allow unclean elections, unless the cluster has a dynamic value.
    unclean_nodes: BTreeSet<NodeId>,
    /// The dynamic value of the cluster.
    is_cluster_unclean: Option<bool>,
    /// Whether each topic allows them.
    unclean_topics: BTreeMap<String, bool>,
}

/// A setting that a step has made weaker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Weakening {
    /// If not, unclean elections are enabled.
    pub(crate) is_of_min_isr: bool,
    pub(crate) headline: String,
    pub(crate) text: String,
}

impl Durability {
    pub(crate) fn of(run: &Run, image: &MetadataImage) -> Self {
        let config = |kind, name: &str, key| image.configs().get(kind, name, key);
        let min_isr = |kind, name: &str| config(kind, name, MIN_ISR)?.trim().parse::<i32>().ok();
        let unclean = |kind, name: &str| Some(is_true(Some(config(kind, name, UNCLEAN_ELECTION)?)));
        let server = |machine| world::Machine::config(machine).server();
        let servers = || run.world().machines().map(server);
        let mut files: BTreeMap<_, _> = broker_ids(image).map(|id| (id, None)).collect();
        let given = servers().filter(|server| server.has_role(ProcessRole::Broker));
        files.extend(given.map(|server| (server.node_id, Some(server.min_insync_replicas))));
        let in_force = files.into_iter().filter_map(|(id, in_file)| {
            let dynamic = min_isr(BROKER, &id.to_string()).or(min_isr(BROKER, ""));
            Some((id, dynamic.or(in_file)?))
        });
        let brokers: BTreeMap<NodeId, i32> = in_force.collect();
        let lowest = brokers.values().copied().min();
        let is_cluster_unclean = unclean(BROKER, "");
        let unclean_nodes: BTreeSet<NodeId> = servers()
            .filter(|server| {
                is_cluster_unclean.is_none() && is_true(server.lines.get(UNCLEAN_ELECTION))
            })
            .map(|server| server.node_id)
            .collect();
        let is_controller = |id: &NodeId| run.has_role(*id, ProcessRole::Controller);
        let by_default = is_cluster_unclean.unwrap_or(unclean_nodes.iter().any(is_controller));
        let names = || image.topics().iter().map(TopicImage::name);
        Durability {
            topics: names()
                .map(|name| (name.to_owned(), min_isr(TOPIC, name).or(lowest)))
                .collect(),
            unclean_topics: names()
                .map(|name| (name.to_owned(), unclean(TOPIC, name).unwrap_or(by_default)))
                .collect(),
            brokers,
            unclean_nodes,
            is_cluster_unclean,
        }
    }

    /// What is weaker than `before`. `step` is the printed number of the step in between.
    pub(crate) fn weaker_than(&self, before: &Durability, step: usize) -> Vec<Weakening> {
        let lower = self.lower_min_isr(before).map(|(whose, from, to)| {
            let text = format!(
                "{MIN_ISR} of {whose} falls from {from} to {to}, so fewer replicas can acknowledge a write with acks=all"
            );
            let headline = format!("step {step} lowers {MIN_ISR} from {from} to {to}");
            Weakening { is_of_min_isr: true, headline, text }
        });
        let unclean = self.newly_unclean(before).map(|whose| {
            let text = format!(
                "{UNCLEAN_ELECTION} becomes true for {whose}: a controller with this setting elects replicas that lack committed messages"
            );
            let headline = format!("step {step} enables unclean leader elections");
            Weakening { is_of_min_isr: false, headline, text }
        });
        lower.into_iter().chain(unclean).collect()
    }

    /// The brokers, or else the topics, whose value falls furthest, with the old and the new value.
    fn lower_min_isr(&self, before: &Durability) -> Option<(String, i32, i32)> {
        let brokers = self.brokers.iter();
        let brokers = brokers.filter_map(|(id, to)| Some((*id, *before.brokers.get(id)?, *to)));
        let topics = self.topics.iter();
        let topics = topics
            .filter_map(|(name, to)| Some((name.clone(), (*before.topics.get(name)?)?, (*to)?)));
        let of_brokers = worst_fall(brokers).map(|(ids, from, to)| (nodes(&ids), from, to));
        of_brokers.or(worst_fall(topics).map(|(names, from, to)| (topic_list(&names), from, to)))
    }

    fn newly_unclean(&self, before: &Durability) -> Option<String> {
        let was_unclean = before.is_cluster_unclean == Some(true);
        if self.is_cluster_unclean == Some(true) && !was_unclean {
            return Some("the cluster".to_owned());
        }
        let ids = Vec::from_iter(&self.unclean_nodes - &before.unclean_nodes);
        if !ids.is_empty() && !was_unclean {
            return Some(nodes(&ids));
        }
        let topics = self.unclean_topics.iter();
        let topics = topics.filter(|(name, is_unclean)| {
            **is_unclean && before.unclean_topics.get(*name) == Some(&false)
        });
        Some(topic_list(&non_empty(
            topics.map(|(name, _)| name.clone()),
        )?))
    }
}

/// Takes each owner with its old and its new value, and returns those that fall to the lowest.
fn worst_fall<T>(changes: impl Iterator<Item = (T, i32, i32)>) -> Option<(Vec<T>, i32, i32)> {
    let falls: Vec<_> = changes.filter(|(_, from, to)| to < from).collect();
    let (to, from) = falls.iter().map(|(_, from, to)| (*to, *from)).min()?;
    let same = falls
        .into_iter()
        .filter(|fall| (fall.1, fall.2) == (from, to));
    Some((same.map(|(owner, ..)| owner).collect(), from, to))
}

fn topic_list(names: &[String]) -> String {
    let plural = agreeing(names.len(), "", "s");
    format!("topic{plural} {}", truncated_list(names))
}
