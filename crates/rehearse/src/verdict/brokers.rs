//! Describes the problems of brokers and partitions.

use records::NodeId;

use crate::{Availability, OldBroker, level_name, sequence};

/// Partitions that clients cannot fully use.
#[derive(Clone, Debug, PartialEq)]
pub struct Unavailable {
    pub(super) partitions: Availability,
    pub(super) when: When,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum When {
    /// While all nodes are down, as the user requested.
    Downtime,
    BrokerIsDown,
    AtEnd,
}

impl Unavailable {
    pub(super) fn of(partitions: &Availability, when: When) -> Option<Self> {
        (*partitions != Availability::default()).then(|| Unavailable {
            partitions: partitions.clone(),
            when,
        })
    }

    pub(super) fn headline(&self, step: usize) -> String {
        let what = if self.partitions.offline.count > 0 {
            "offline"
        } else {
            "below min.insync.replicas"
        };
        match self.when {
            When::AtEnd => format!("partitions are {what} after step {step}"),
            When::Downtime | When::BrokerIsDown => {
                format!("partitions go {what} during step {step}")
            }
        }
    }

    pub(super) fn details(&self) -> Vec<String> {
        let when = match self.when {
            When::Downtime => "while all nodes are down",
            When::BrokerIsDown => "while a broker is down",
            When::AtEnd => "at the end of this step",
        };
        let lists = [
            ("offline", &self.partitions.offline),
            ("below min.insync.replicas", &self.partitions.under_min_isr),
        ];
        let lists = lists.into_iter().filter(|(_, list)| list.count > 0);
        lists
            .map(|(what, list)| format!("{what} {when}: {list}"))
            .collect()
    }
}

/// Formats broker ids as `broker 11` or `brokers 11, 12`.
pub fn named(ids: &[NodeId]) -> String {
    let plural = if ids.len() == 1 { "" } else { "s" };
    format!("broker{plural} {}", sequence(ids))
}

/// Formats one line for each group of brokers with the same text.
pub(super) fn by_text(all: &[(NodeId, String)]) -> Vec<String> {
    let groups = all.chunk_by(|a, b| a.1 == b.1);
    groups
        .map(|group| {
            let ids: Vec<_> = group.iter().map(|(id, _)| *id).collect();
            format!("{}: {}", named(&ids), group[0].1)
        })
        .collect()
}

pub(super) fn old_brokers(feature: &str, group: &[OldBroker]) -> String {
    let ids: Vec<NodeId> = group.iter().map(|broker| broker.id).collect();
    let (verb, pronoun) = if ids.len() == 1 {
        ("is", "it")
    } else {
        ("are", "they")
    };
    format!(
        "{} {verb} registered with {feature} up to {}: Kafka refuses to raise it until {pronoun} {verb} upgraded or unregistered",
        named(&ids),
        level_name(feature, group[0].max_level)
    )
}
