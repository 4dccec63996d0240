//! Describes the problems of brokers and partitions.

use itertools::join;
use records::NodeId;

use super::Inputs;
use crate::lists::agreeing;
use crate::{Availability, OldBroker, PlannedNode, Step, level_name};

/// The partitions that are offline or below `min.insync.replicas` during one period of a step.
#[derive(Clone, Debug, PartialEq)]
pub struct Unavailable {
    pub(super) partitions: Availability,
    pub(super) period: OutagePeriod,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum OutagePeriod {
    /// While all nodes are down, as the user requested.
    Downtime,
    BrokerIsDown,
    /// At the end of a step, if a later step or a broker that is not given can end it.
    AtEnd,
    /// At the end of the last step, so that the cluster does not work.
    Final,
}

impl Unavailable {
    pub(super) fn of(partitions: &Availability, period: OutagePeriod) -> Option<Self> {
        (*partitions != Availability::default()).then(|| Unavailable {
            partitions: partitions.clone(),
            period,
        })
    }

    #[doc(hidden)]
    pub fn partitions(&self) -> &Availability {
        &self.partitions
    }

    /// Whether the partitions are still unavailable at the end of the step.
    #[doc(hidden)]
    pub fn is_lasting(&self) -> bool {
        matches!(self.period, OutagePeriod::AtEnd | OutagePeriod::Final)
    }

    pub(super) fn headline(&self, step: usize) -> String {
        let state = if self.partitions.offline.count > 0 {
            "offline"
        } else {
            "below min.insync.replicas"
        };
        if self.is_lasting() {
            format!("partitions are {state} after step {step}")
        } else {
            format!("partitions go {state} during step {step}")
        }
    }

    pub(super) fn details(&self) -> Vec<String> {
        let period = match self.period {
            OutagePeriod::Downtime => "while all nodes are down",
            OutagePeriod::BrokerIsDown => "while a broker is down",
            OutagePeriod::AtEnd | OutagePeriod::Final => "at the end of this step",
        };
        let lists = [
            ("offline", &self.partitions.offline),
            ("below min.insync.replicas", &self.partitions.under_min_isr),
        ];
        let lists = lists.into_iter().filter(|(_, list)| list.count > 0);
        lists
            .map(|(state, list)| format!("{state} {period}: {list}"))
            .collect()
    }
}

/// Formats broker ids as `broker 11` or `brokers 11, 12`.
pub fn named_brokers(ids: &[NodeId]) -> String {
    format!("broker{} {}", agreeing(ids.len(), "", "s"), join(ids, ", "))
}

pub(super) fn fenced_headline(ids: &[NodeId], offline: usize) -> String {
    let (brokers, ending) = (named_brokers(ids), agreeing(ids.len(), "s", ""));
    match offline {
        0 => format!("{brokers} stay{ending} down"),
        1 => format!("1 partition is offline until {brokers} return{ending}"),
        _ => format!("{offline} partitions are offline until {brokers} return{ending}"),
    }
}

/// Formats one line for each sequence of adjacent brokers with the same message.
pub(super) fn group_by_message(messages: &[(NodeId, String)]) -> Vec<String> {
    let groups = messages.chunk_by(|a, b| a.1 == b.1);
    groups
        .map(|group| {
            let ids: Vec<_> = group.iter().map(|(id, _)| *id).collect();
            format!("{}: {}", named_brokers(&ids), group[0].1)
        })
        .collect()
}

pub(super) fn describe_old_brokers(feature: &str, group: &[OldBroker]) -> String {
    let ids: Vec<NodeId> = group.iter().map(|broker| broker.id).collect();
    let (verb, pronoun) = agreeing(ids.len(), ("is", "it"), ("are", "they"));
    format!(
        "{} {verb} registered with {feature} up to {}: Kafka refuses to raise it until {pronoun} {verb} upgraded or unregistered",
        named_brokers(&ids),
        level_name(feature, group[0].max_level)
    )
}

/// The indexes of the broker rolls with nothing left to do: all brokers are combined nodes, which an earlier step has upgraded.
pub(crate) fn finished_broker_rolls(inputs: &Inputs) -> Vec<usize> {
    let (plan, registered) = (&inputs.plans[0], inputs.inventory.brokers());
    let are_combined = inputs.has_broker()
        && plan.brokers().all(PlannedNode::is_controller)
        && registered.iter().all(|id| inputs.has_node(*id));
    let is_finished = |index: &usize| {
        let release = plan.steps[*index].broker_release();
        let has_release = |node| plan.starts(node).nth(*index).map(|(_, own)| own) == release;
        let restarts = |step: &Step| step.node_changes().is_some();
        are_combined
            && release.is_some()
            && plan.steps[..*index].iter().any(restarts)
            && plan.brokers().all(has_release)
    };
    (0..plan.steps.len()).filter(is_finished).collect()
}
