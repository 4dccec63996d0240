//! What has to be shown before the metadata counts as kept.

use std::collections::BTreeSet;
use std::fmt;

use records::NodeId;

use super::comparison::{Proof, image_after, log_after};
use super::contents::Contents;
use super::{Entity, Inventory, Source};
use crate::{Plan, Timings};

/// One part of the metadata, and what is known of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Obligation {
    pub(crate) subject: Subject,
    pub(crate) standing: Standing,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    /// A given log, with its index in the inventory.
    Log {
        node: NodeId,
        folder: String,
        index: usize,
    },
    /// The log of a node that is not given.
    Absent(NodeId),
    /// The entities of all logs and bootstrap files, which the active controller must have loaded.
    Image,
    /// The input or the runs as a whole.
    Cluster,
}

/// From the best to the worst. The entities are those in which the snapshots of a log differ from the leader's.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    Kept(Proof),
    Unknown(Doubt, BTreeSet<Entity>),
    Lost(Proof, BTreeSet<Entity>),
}

/// Why an obligation is unknown, from the mildest reason to the most serious.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Doubt {
    BrokerNotGiven,
    VoterNotGiven,
    /// Deleted logs look like those of a new cluster.
    NoContent,
    NoOrigin,
    Gap,
    AllLogsTorn,
    OtherElection,
    NotSimulated,
    NotCompared,
}

impl Default for Standing {
    fn default() -> Self {
        Standing::Unknown(Doubt::NotCompared, BTreeSet::new())
    }
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Doubt::BrokerNotGiven => "a registered broker is not given",
            Doubt::VoterNotGiven => "a voter is not given",
            Doubt::NoContent => "no given log has content",
            Doubt::NoOrigin => "the leader has deleted the given records before the comparison",
            Doubt::Gap => "a gap prevents the comparison of the logs",
            Doubt::AllLogsTorn => "no log is complete",
            Doubt::OtherElection => "another election can end differently",
            Doubt::NotSimulated => "a run or a part of the deployment was not simulated",
            Doubt::NotCompared => "no active controller has loaded its metadata at the end",
        })
    }
}

impl Obligation {
    pub(crate) fn unknown(subject: Subject, doubt: Doubt) -> Self {
        let standing = Standing::Unknown(doubt, BTreeSet::new());
        Obligation { subject, standing }
    }

    pub(crate) fn node(&self) -> Option<NodeId> {
        match self.subject {
            Subject::Log { node, .. } | Subject::Absent(node) => Some(node),
            Subject::Image | Subject::Cluster => None,
        }
    }

    pub(crate) fn doubt(&self) -> Option<Doubt> {
        match self.standing {
            Standing::Unknown(doubt, _) => Some(doubt),
            Standing::Kept(_) | Standing::Lost(..) => None,
        }
    }
}

/// The voters that the configurations and the logs name, or the bootstrap files if no log has `contents`.
pub(super) fn voters(plan: &Plan, sources: &[Source], contents: &[Contents]) -> BTreeSet<NodeId> {
    let listed = plan
        .nodes
        .iter()
        .flat_map(|node| &node.config.server().quorum_voters);
    let mut voters: BTreeSet<NodeId> = listed.map(|(id, _)| *id).collect();
    voters.extend(contents.iter().flat_map(|held| held.voters.keys()));
    let files = sources.iter().flat_map(|log| &log.bootstrap);
    for file in files.filter(|_| contents.is_empty()) {
        let mut formatted = Contents::default();
        formatted.replay(0, &file.batches);
        voters.extend(formatted.voters.into_keys());
    }
    voters
}

impl Inventory {
    /// Lists the obligations from the input alone. All are unknown.
    pub(super) fn list_obligations(
        &self,
        plan: &Plan,
        voters: &BTreeSet<NodeId>,
    ) -> Vec<Obligation> {
        let logs = self
            .sources
            .iter()
            .enumerate()
            .map(|(index, log)| Subject::Log {
                node: log.node,
                folder: log.folder(),
                index,
            });
        let given = logs
            .chain([Subject::Image])
            .map(|subject| Obligation::unknown(subject, Doubt::NotCompared));
        let configs = || plan.nodes.iter().map(|node| node.config.server());
        // After a restore of all controllers, only the brokers have the later records.
        let brokers = self.brokers().into_iter().filter(|id| !voters.contains(id));
        let absent = voters
            .iter()
            .map(|id| (*id, Doubt::VoterNotGiven))
            .chain(brokers.map(|id| (id, Doubt::BrokerNotGiven)))
            .filter(|(id, _)| configs().all(|server| server.node_id != *id))
            .map(|(id, doubt)| Obligation::unknown(Subject::Absent(id), doubt));
        let empty = self
            .is_new_cluster()
            .then(|| Obligation::unknown(Subject::Cluster, Doubt::NoContent));
        given.chain(absent).chain(empty).collect()
    }

    /// Each obligation with its worst standing in these runs.
    pub(crate) fn obligations_after(&self, results: &Timings) -> Vec<Obligation> {
        let mut obligations = self.obligations.clone();
        for obligation in &mut obligations {
            let runs = results.endings.iter().map(|ending| &ending.example);
            let standings = runs.filter_map(|run| match obligation.subject {
                Subject::Log { index, .. } => Some(log_after(run, index, &self.sources[index])),
                Subject::Image => Some(image_after(run)),
                Subject::Absent(_) | Subject::Cluster => None,
            });
            if let Some(worst) = standings.max() {
                obligation.standing = worst;
            }
        }
        obligations
    }
}
