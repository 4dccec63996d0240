//! Observes how a violation came about. A finding has no fix to rerun with, so only its mechanism tells it from another bug with the
//! same symptom. The engine observes the mechanisms of exits.

use std::collections::{BTreeMap, BTreeSet};

use image::Dialect;
use protocol::controller::ControllerRequest;
use records::NodeId;
use records::control::ControlRecord;
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, KRAFT_VERSION};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::admin::TWO_PHASE_COMMIT;
use releases::replication::SessionTracking;
use releases::{Release, Rules, SupportedConfigs};

use crate::breach::{Breach, Symptom};
use crate::committed_history::ImageReplay;
use crate::content::{level_in, sets_metadata_version};
use crate::entries::Key;
use crate::inspection::Inspection;
use crate::known_failures::Precondition;
use crate::logs::Logs;
use crate::mechanisms::{Checked, Replay};
use crate::metadata_facts::{MIN_ISR, elr};
use crate::observation::{Observation, Observed};
use crate::record_difference::{DifferingRecord, differing_records};
use crate::violation::Violation;

/// The earlier steps of the mechanisms that take several.
#[derive(Clone, Default)]
pub(crate) struct FindingMechanisms {
    /// The servers before 4.4 that have found bootstrap records in their zero checkpoint.
    pub(crate) older_servers: BTreeSet<NodeId>,
    /// Whether one of them has become active on a log without metadata.version, and has written none.
    pub(crate) is_bootstrap_skipped: bool,
    /// Whether one of them has written other bootstrap records than those of its zero checkpoint.
    pub(crate) is_bootstrap_replaced: bool,
    /// Whether a feature level of a zero checkpoint has got into a node's metadata, from where snapshots spread it.
    has_unlogged_levels: bool,
    /// How many processes have ended other than by a clean stop.
    pub(crate) unclean_exits: u64,
    /// The end of the committed records when a check last found some of them lost.
    pub(crate) end_at_last_loss: Option<i64>,
    /// The size of all committed batches.
    pub(crate) committed_bytes: usize,
    /// The numbers of the requests that delete ACLs, and have no response yet.
    acl_deletions: BTreeSet<u32>,
    /// For each node that was formatted again, the end of the committed records at that time.
    pub(crate) erased_logs: BTreeMap<NodeId, i64>,
}

impl FindingMechanisms {
    #[inline]
    pub(crate) fn observe(&mut self, logs: &Logs, observation: &Observation<'_>) {
        match observation.what {
            Observed::DiskReplaced => _ = self.older_servers.remove(&observation.node),
            Observed::Activated(activation)
                if self.older_servers.contains(&observation.node)
                    && !logs.has_metadata_version() =>
            {
                if activation.written.iter().any(sets_metadata_version) {
                    self.is_bootstrap_replaced = true;
                } else {
                    self.is_bootstrap_skipped = true;
                }
            }
            _ => {}
        }
    }

    /// See [`Precondition::ErasedMajority`]. The voters are those of the last committed election.
    pub(crate) fn is_of_erased_majority(&self, logs: &Logs, violation: &Violation) -> bool {
        let lacks_records = |node: &NodeId| logs.end_on(*node) < logs.committed_end();
        let shows_election = matches!(
            violation.breach.symptom(),
            Symptom::LeaderIncomplete
                | Symptom::TwoLeaders
                | Symptom::LogsDiffer
                | Symptom::CommittedReplaced
        );
        let shows_loss = matches!(
            violation.breach.symptom(),
            Symptom::NoMajority | Symptom::CommittedNowhere
        );
        if !(shows_loss || shows_election && violation.node.as_ref().is_some_and(lacks_records)) {
            return false;
        }
        let batches = logs.committed().iter().filter(|batch| batch.is_control());
        let mut records = batches.flat_map(|batch| batch.control_records().unwrap_or_default());
        let is_election = |record: &ControlRecord| matches!(record, ControlRecord::LeaderChange(_));
        let Some(ControlRecord::LeaderChange(election)) = records.rfind(is_election) else {
            return false;
        };
        let voters = election.voters.iter().map(|voter| NodeId(voter.voter_id));
        let lacking: Vec<NodeId> = voters.filter(lacks_records).collect();
        let is_erased = |node: &NodeId| {
            (self.erased_logs.get(node)).is_some_and(|end| logs.end_on(*node) < *end)
        };
        2 * lacking.len() > election.voters.len() && lacking.iter().any(is_erased)
    }

    /// Follows an inspection, after its checks.
    #[inline]
    pub(crate) fn inspect(&mut self, event: &Inspection<'_>) {
        match *event {
            Inspection::Sent {
                number,
                request: Some(ControllerRequest::DeleteAcls(_)),
            } => _ = self.acl_deletions.insert(number),
            Inspection::Received { number, .. } => _ = self.acl_deletions.remove(&number),
            _ => {}
        }
    }

    /// The mechanism of a violation that has just been found. `release` is that of its node.
    pub(crate) fn mechanism_of(
        &mut self,
        violation: &Violation,
        release: Option<Release>,
        logs: &Logs,
        checked: &Checked<'_>,
    ) -> Option<Precondition> {
        let is_older_server = violation
            .node
            .is_some_and(|node| self.older_servers.contains(&node));
        let (mechanism, holds) = match &violation.breach {
            breach if breach.is_of_wrong_metadata() => {
                return self.mechanism_of_difference(logs, checked);
            }
            breach if breach.is_of_missing_version() => (
                Precondition::MisreadZeroCheckpoint,
                self.is_bootstrap_skipped,
            ),
            // Nodes have registered before the bootstrap, which does not ask what they support.
            Breach::LevelNotSupported { offset, .. } => (
                Precondition::MisreadZeroCheckpoint,
                self.is_bootstrap_skipped
                    && !logs
                        .committed_records()
                        .any(|(at, record)| at < *offset && sets_metadata_version(record)),
            ),
            Breach::FormattedRecordLost { .. } => {
                (Precondition::MisreadZeroCheckpoint, is_older_server)
            }
            Breach::FeaturesDiffer { .. } => (
                Precondition::MisreadZeroCheckpoint,
                self.has_unlogged_levels || is_older_server && logs.replays.has_local_records,
            ),
            Breach::OtherResponse { .. } | Breach::RefusedWithEffect { .. } => {
                (Precondition::MisreadAcl, !self.acl_deletions.is_empty())
            }
            // These two checks look at nothing but the ELRs that are left while the feature is disabled.
            Breach::StaleElrWhileDisabled { .. } | Breach::CandidatesLostWhileDisabled { .. } => {
                (Precondition::StaleElr, true)
            }
            Breach::OfflineBeforeElr { .. } => (Precondition::OfflineWithoutElr, true),
            Breach::LevelNotOfVoter { .. } => (Precondition::UnregisteredVoter, true),
            Breach::FencedWhileWaiting { .. } => (
                Precondition::LateSessionRenewal,
                release?.rules().replication.session_tracking == SessionTracking::UnfencedBrokers,
            ),
            Breach::IneligibleReplicaInElr { offset, .. } => {
                (Precondition::StaleElr, has_stale_elr(logs, *offset)?)
            }
            Breach::PartitionState {
                partition, offset, ..
            } => (
                Precondition::ElectedAsRecovered,
                is_elected_as_recovered(logs, partition, *offset)?,
            ),
            _ => return None,
        };
        holds.then_some(mechanism)
    }

    /// The mechanism that accounts for every record in which an image or a snapshot differs from the log.
    fn mechanism_of_difference(
        &mut self,
        logs: &Logs,
        checked: &Checked<'_>,
    ) -> Option<Precondition> {
        let records = differences(logs, checked).filter(|records| !records.is_empty())?;
        let is_kraft_version = |record: &DifferingRecord| matches!(&record.key, Key::Feature(name) if &**name == KRAFT_VERSION);
        let is_unknown_acl = |record: &DifferingRecord| {
            logs.committed_records().any(|(_, entry)| {
                matches!(&entry.record, MetadataRecord::AccessControlEntry(acl)
                    if acl.operation == TWO_PHASE_COMMIT && record.key == Key::Acl(acl.id))
            })
        };
        let is_unlogged_bootstrap_record = |record: &DifferingRecord| {
            !record.is_missing
                && match &record.key {
                    Key::Feature(_) | Key::Credential(..) => true,
                    Key::Config(_, _, name) => &**name == MIN_ISR,
                    _ => false,
                }
        };
        if records.iter().all(is_kraft_version)
            && logs
                .committed_records()
                .any(|(_, record)| level_in(record, KRAFT_VERSION).is_some())
        {
            Some(Precondition::MisreadKRaftVersion)
        } else if records.iter().all(is_unknown_acl) {
            Some(Precondition::MisreadAcl)
        } else if !self.older_servers.is_empty() && records.iter().all(is_unlogged_bootstrap_record)
        {
            self.has_unlogged_levels |= records
                .iter()
                .any(|record| matches!(record.key, Key::Feature(_)));
            Some(Precondition::MisreadZeroCheckpoint)
        } else {
            None
        }
    }
}

/// The rules with which to read records whose reader is not known.
fn newest_rules() -> Rules {
    let [.., newest] = Release::ALL;
    newest.published().rules()
}

/// The records in which an image or a snapshot differs from the log, except those that some releases leave out by design.
fn differences(logs: &Logs, checked: &Checked<'_>) -> Option<Vec<DifferingRecord>> {
    let newest = newest_rules();
    let (offset, actual, rules) = match checked {
        Checked::Image(view) | Checked::Stable(view) => {
            (view.offset, view.image.clone(), view.rules)
        }
        Checked::Snapshot(end, records) => {
            let replay = ImageReplay::from_snapshot(*end, records, &Dialect::from_rules(&newest));
            (end - 1, replay.initial_image, &newest)
        }
        _ => return None,
    };
    let expected = Replay::new(logs, rules)?.image_at(offset);
    let mut records = differing_records(&expected, &actual, &Dialect::from_rules(rules));
    records.retain(|record| match &record.key {
        Key::Config(kind, _, name) => SupportedConfigs::in_every_release(*kind, name),
        Key::Other(_) => false,
        _ => true,
    });
    Some(records)
}

/// Whether the partition that the record at `offset` changes had an ELR already when the feature was last enabled.
fn has_stale_elr(logs: &Logs, offset: i64) -> Option<bool> {
    let enables_elr = |(at, entry): &(i64, &VersionedRecord)| {
        *at < offset && level_in(entry, ELIGIBLE_LEADER_REPLICAS_VERSION) > Some(0)
    };
    let (_, entry) = logs.committed_records().find(|(at, _)| *at == offset)?;
    let MetadataRecord::PartitionChange(change) = &entry.record else {
        return None;
    };
    let (enabled_at, _) = logs.committed_records().filter(enables_elr).last()?;
    let image = Replay::new(logs, &newest_rules())?.image_at(enabled_at);
    let topic = image.topics().by_id(change.topic_id)?;
    Some(!elr(topic.partition(change.partition_id)?).is_empty())
}

/// See [`Precondition::ElectedAsRecovered`]. A record has only the fields that change.
fn is_elected_as_recovered(logs: &Logs, partition: &str, offset: i64) -> Option<bool> {
    let image = Replay::new(logs, &newest_rules())?.image_at(offset);
    let changes = logs
        .committed_records()
        .filter_map(|(at, entry)| match &entry.record {
            MetadataRecord::PartitionChange(change) if at <= offset => {
                let topic = image.topics().by_id(change.topic_id)?.name();
                (format!("{topic}-{}", change.partition_id) == partition).then_some(change)
            }
            _ => None,
        });
    let last = changes.last()?;
    Some(last.leader >= 0 && last.leader_recovery_state == 0)
}
