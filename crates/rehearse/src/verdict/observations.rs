//! What the given files show without any simulation: what the metadata records, and which copies agree.

use engine::describe::counted;
use itertools::{Itertools as _, join};
use records::NodeId;
use serde::Serialize;

use super::inputs::Inputs;
use crate::lists::agreeing;
use crate::messages::Agreement;
use crate::serial;

/// What the newest metadata log records.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Now {
    as_of: Option<String>,
    #[serde(serialize_with = "serial::optional_id")]
    node: Option<NodeId>,
    offset: i64,
    #[serde(serialize_with = "serial::ids")]
    fenced_brokers: Vec<NodeId>,
    leaderless_partitions: Vec<String>,
    #[serde(serialize_with = "serial::ids")]
    missing_voters: Vec<NodeId>,
    /// Fenced brokers and offline partitions are normal if the given brokers were stopped.
    #[serde(skip)]
    pub(super) is_unexpected: bool,
}

/// Which of the given copies agree.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Compared {
    /// The nodes whose undamaged metadata logs are prefixes of the newest undamaged one, if there are several.
    #[serde(serialize_with = "serial::ids")]
    agreeing_logs: Vec<NodeId>,
    /// The other nodes with a metadata log.
    #[serde(serialize_with = "serial::ids")]
    other_logs: Vec<NodeId>,
    agreeing_partitions: Vec<String>,
    differing_partitions: Vec<String>,
    /// The partitions with only one given replica, or with an unreadable or missing one.
    uncompared_partitions: Vec<String>,
}

impl Now {
    pub(super) fn of(inputs: &Inputs) -> Self {
        let recorded = &inputs.inventory.recorded;
        let is_stopped = |id: &NodeId| inputs.has_node(*id) && !inputs.is_live_copy(*id);
        Now {
            as_of: recorded
                .dates
                .time_ms
                .map(|ms| scenario::moment::format(ms - ms % 1000)),
            node: recorded.end.map(|(node, _)| node),
            offset: recorded.end.map_or(0, |(_, offset)| offset),
            fenced_brokers: recorded.fenced.iter().copied().collect(),
            leaderless_partitions: recorded.leaderless.clone(),
            missing_voters: recorded.missing_voters.clone(),
            is_unexpected: !recorded.missing_voters.is_empty()
                || !recorded.fenced.iter().all(is_stopped)
                || inputs.is_live && !recorded.leaderless.is_empty(),
        }
    }

    pub(super) fn text(&self) -> String {
        let (fenced, voters) = (&self.fenced_brokers, &self.missing_voters);
        let missing = (!voters.is_empty()).then(|| {
            let verb = agreeing(voters.len(), "is", "are");
            format!("{} {verb} not given", listed("voter", voters))
        });
        let partitions = match self.leaderless_partitions.len() {
            0 => "no partition lacks a leader".to_owned(),
            1 => "1 partition has no leader".to_owned(),
            count => format!("{count} partitions have no leader"),
        };
        let brokers = match fenced.len() {
            0 => "no broker is fenced".to_owned(),
            count => format!(
                "{} {} fenced",
                listed("broker", fenced),
                agreeing(count, "is", "are")
            ),
        };
        let offset = format!("offset {}", self.offset);
        let time = self.as_of.as_ref().unwrap_or(&offset);
        let state = match self.node {
            Some(_) => format!("as of {time}, {brokers}, and {partitions}"),
            None => "no given metadata log has a record".to_owned(),
        };
        [state].into_iter().chain(missing).join("; ")
    }
}

/// Names a few nodes, and counts more.
fn listed(noun: &str, ids: &[NodeId]) -> String {
    match ids.len() {
        1 => format!("{noun} {}", ids[0]),
        ..=6 => format!("{noun}s {}", join(ids, ", ")),
        count => counted(count as u64, noun),
    }
}

impl Compared {
    pub(super) fn has_difference(&self) -> bool {
        let log_count = self.other_logs.len() + self.agreeing_logs.len();
        !self.differing_partitions.is_empty() || log_count > 1 && !self.other_logs.is_empty()
    }

    pub(super) fn of(inputs: &Inputs) -> Self {
        let (agreeing_logs, other_logs) = inputs.inventory.agreeing_logs();
        let mut compared = Compared {
            agreeing_logs,
            other_logs,
            ..Compared::default()
        };
        for (name, agreement) in inputs.inventory.partitions.agreement() {
            match agreement {
                Agreement::Agree => compared.agreeing_partitions.push(name),
                Agreement::Differ => compared.differing_partitions.push(name),
                Agreement::NotCompared => compared.uncompared_partitions.push(name),
            }
        }
        compared
    }

    pub(super) fn text(&self) -> String {
        let logs = match (self.agreeing_logs.as_slice(), self.other_logs.as_slice()) {
            ([], [] | [_]) => "no metadata logs could be compared".to_owned(),
            ([], _) => "no two metadata logs are known to agree".to_owned(),
            (ids, []) => format!("the metadata logs of {} agree", listed("node", ids)),
            (ids, others) => format!(
                "the metadata logs of {} agree, which is not shown for {}",
                listed("node", ids),
                listed("node", others)
            ),
        };
        let count = |names: &[String]| counted(names.len() as u64, "partition");
        let mut partitions = Vec::new();
        if !self.differing_partitions.is_empty() {
            partitions.push(format!(
                "the replicas of {} differ",
                crate::text::partition_list(&self.differing_partitions)
            ));
        }
        match self.agreeing_partitions.len() {
            0 => {}
            _ if partitions.is_empty() => partitions.push(format!(
                "the replicas of {} agree with each other",
                count(&self.agreeing_partitions)
            )),
            count => partitions.push(format!("those of {count} agree")),
        }
        match self.uncompared_partitions.len() {
            _ if partitions.is_empty() => {
                partitions.push("no replicas could be compared".to_owned());
            }
            0 => {}
            count => partitions.push(format!("{count} could not be compared")),
        }
        format!("{logs}; {}", partitions.join(", "))
    }
}
