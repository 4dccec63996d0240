//! Recognises the mechanisms of known bugs in what a run has observed. No bug can be switched off in Kafka's jars, so there a rerun
//! cannot confirm a cause.
//!
//! [`Mechanisms`] notes the callbacks and file changes that can trigger a bug. When a check fails, it works out what each bug would have
//! done with them. A bug is a cause only if that is what the check has found.

mod checked;
mod metadata;
mod raft_state;

use std::collections::{BTreeMap, BTreeSet};

use node::{Callback, ExitReason, Listener};
use raft::message::Errors;
use records::NodeId;
use records::metadata::MetadataRecord;
use releases::{KnownBug, Release};

pub(crate) use self::checked::Checked;
use self::metadata::Deliveries;
pub(crate) use self::metadata::Replay;
use self::raft_state::RaftHistory;
use crate::breach::Breach;
use crate::content::sets_metadata_version;
use crate::explanation::Explanation;
use crate::logs::Logs;
use crate::observation::{Observation, Observed};

/// A bug that only real nodes have: a controller that is not active calls an existing topic unknown.
pub(crate) const STANDBY_REFUSES_DELETION: &str = "standby-refuses-deletion";

#[derive(Clone, Default)]
pub(crate) struct Mechanisms {
    /// The release of each node's latest process.
    releases: BTreeMap<NodeId, Release>,
    deliveries: Deliveries,
    raft: BTreeMap<NodeId, RaftHistory>,
    /// The nodes whose controller has been told that it leads.
    active: BTreeSet<NodeId>,
    /// The requests that were sent to any other real node.
    sent_to_standby: BTreeSet<(NodeId, u32)>,
}

impl Mechanisms {
    pub(crate) fn on_start(&mut self, node: NodeId, release: Release) {
        self.releases.insert(node, release);
        self.deliveries.on_start(node);
        self.raft.entry(node).or_default().on_start();
        self.active.remove(&node);
        self.sent_to_standby.retain(|(target, _)| *target != node);
    }

    pub(crate) fn on_callback(
        &mut self,
        logs: &Logs,
        node: NodeId,
        listener: Listener,
        callback: Callback,
    ) {
        if let (Listener::Controller, Callback::LeaderChange(change)) = (listener, callback) {
            self.active.remove(&node);
            self.active.extend(change.is_leader(node).then_some(node));
        }
        if let Some(release) = self.releases.get(&node) {
            self.deliveries
                .on_callback(logs, node, *release, listener, callback);
        }
    }

    pub(crate) fn release_of(&self, node: NodeId) -> Option<Release> {
        self.releases.get(&node).copied()
    }

    fn is_real_standby(&self, node: NodeId) -> bool {
        let release = self.releases.get(&node);
        release.is_some_and(|release| release.runs_on_jars()) && !self.active.contains(&node)
    }

    /// Notes an observation. `logs` must not have it yet.
    #[inline]
    pub(crate) fn observe(&mut self, logs: &Logs, observation: &Observation<'_>) {
        let node = observation.node;
        match observation.what {
            Observed::Requested { number, .. } if self.is_real_standby(node) => {
                self.sent_to_standby.insert((node, number));
            }
            Observed::DiskReplaced => _ = self.raft.remove(&node),
            Observed::Appended(batch) if !batch.is_control() => {}
            Observed::Appended(_)
            | Observed::Truncated(_)
            | Observed::Checkpoint { .. }
            | Observed::LogBegins(_) => {
                if let Some(log) = logs.replica(node) {
                    let history = self.raft.entry(node).or_default();
                    history.observe(log, &observation.what);
                }
            }
            _ => {}
        }
    }

    /// Explains a breach on `node`; `None` if no observed mechanism has a part in it.
    pub(crate) fn explain(
        &self,
        logs: &Logs,
        node: NodeId,
        breach: &Breach,
        checked: &Checked<'_>,
    ) -> Option<Explanation> {
        let release = *self.releases.get(&node)?;
        let bug = match (breach, checked) {
            _ if breach.is_of_wrong_metadata() => {
                return self.deliveries.explain(logs, node, release, checked);
            }
            (Breach::WrongResponse { request, found, .. }, Checked::Response(number)) => {
                let is_observed = *found == Errors::UNKNOWN_TOPIC_OR_PARTITION
                    && crate::signature::operation(request) == "delete-topic"
                    && (self.sent_to_standby.contains(&(node, *number))
                        || self.is_real_standby(node));
                return is_observed.then(|| Explanation::Complete(vec![STANDBY_REFUSES_DELETION]));
            }
            (Breach::EpochsIncomplete { offset, .. }, Checked::Epochs(process)) => {
                let (history, log) = (self.raft.get(&node)?, logs.replica(node)?);
                history
                    .has_forgotten_epoch(log, *offset, *process)
                    .then_some(KnownBug::MISSING_EPOCHS)?
            }
            _ if release.runs_on_jars() && lacks_version(breach) => {
                has_aborted_version(logs).then_some(KnownBug::PARTIAL_BOOTSTRAP)?
            }
            // These checks report the mechanism of one bug under a symptom of its own, apart from all other ways to break their invariant.
            (Breach::CancelledOutOfSync { .. }, _) => KnownBug::UNMARKED_UNCLEAN_CANCEL,
            (Breach::PartitionsPartlyPlaced { .. }, _) => KnownBug::PARTIAL_NEW_PARTITIONS,
            (Breach::ElectedWhileGoingOffline { .. }, _) => KnownBug::OFFLINE_REPLICA_ELECTED,
            (Breach::RemovedReplicaIsEligible { .. }, _) => KnownBug::REMOVED_REPLICA_IN_ELR,
            _ => self.raft.get(&node)?.cause_of_wrong_voters(breach)?,
        };
        bug.is_in(release.base())
            .then(|| Explanation::Complete(vec![bug.id]))
    }
}

fn lacks_version(breach: &Breach) -> bool {
    breach.is_of_missing_version() || breach.exit_reason() == Some(ExitReason::NoMetadataVersion)
}

/// Whether the last metadata.version of the committed log is in a transaction that was aborted.
fn has_aborted_version(logs: &Logs) -> bool {
    let (mut is_pending, mut is_aborted) = (false, false);
    for (_, record) in logs.committed_records() {
        match record.record {
            MetadataRecord::AbortTransaction(_) => is_aborted |= std::mem::take(&mut is_pending),
            MetadataRecord::EndTransaction(_) => is_pending = false,
            _ if sets_metadata_version(record) => (is_pending, is_aborted) = (true, false),
            _ => {}
        }
    }
    is_aborted
}
