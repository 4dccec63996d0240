//! The promises: what Kafka's documentation or a KIP guarantees, on every release.
//!
//! A promise receives only [`Fact`]s, so it cannot expect a release's bugs.

pub(crate) mod acknowledged_is_durable;
pub(crate) mod bootstrap_records;
pub(crate) mod callback_contract;
pub(crate) mod causes;
pub mod check_quorum;
pub(crate) mod checkpoint_voters;
pub(crate) mod checkpoints;
pub(crate) mod committed_is_kept;
pub(crate) mod directories;
pub(crate) mod elections;
pub(crate) mod eligible_leaders;
pub(crate) mod exits;
pub(crate) mod feature_levels;
pub(crate) mod format_commands;
pub(crate) mod formatted_files;
pub(crate) mod inactive_brokers;
mod kraft_upgrade;
pub(crate) mod log_matching;
pub(crate) mod log_start;
pub(crate) mod majority_holds;
pub(crate) mod memory_is_stored;
pub(crate) mod metadata_version_first;
pub(crate) mod monotonic_epoch;
pub(crate) mod one_voter_change;
pub(crate) mod partitions;
pub(crate) mod pedantic;
pub(crate) mod process;
pub(crate) mod raft_requests;
pub(crate) mod reassignments;
pub(crate) mod refusals;
pub(crate) mod registration;
pub(crate) mod reported_features;
pub(crate) mod responses;
pub(crate) mod responses_match_log;
pub(crate) mod sessions;
pub(crate) mod single_leader;
pub(crate) mod snapshots;
pub(crate) mod valid_records;
mod waiting_heartbeats;

use records::metadata::MetadataRecord;

use crate::fact::{Fact, Process};
use crate::invariant::{Check, Promise};
use crate::metadata_facts::{Change, EarlierPartitions};
use crate::{Breach, Coverage, Skip};

/// Runs `check` on a record. A [`Change`] gives the benefit of two doubts: about other batches of its operation, and about the state from
/// which it was computed. If the record passes only because of one of them, that is counted.
fn judge_change(
    coverage: &mut Coverage,
    change: &Change<'_>,
    check: impl Fn(&mut Coverage, &Change<'_>) -> Result<(), Breach>,
) -> Result<(), Breach> {
    check(coverage, change)?;
    let fails = |change: Change<'_>| check(&mut Coverage::default(), &change).is_err();
    if change.may_be_split {
        let whole = Change {
            may_be_split: false,
            ..*change
        };
        coverage.excuse_if(fails(whole), Skip::SplitOperation);
    }
    if change.has_earlier_state() {
        let earlier = &EarlierPartitions::default();
        coverage.excuse_if(fails(Change { earlier, ..*change }), Skip::EarlierState);
    }
    Ok(())
}

/// Names a record by its type and its subject. It leaves out all values, because they can be secrets.
fn describe(record: &MetadataRecord) -> String {
    let subject = match record {
        MetadataRecord::FeatureLevel(feature) => {
            format!("{} {}", feature.name, feature.feature_level)
        }
        MetadataRecord::Config(config) => format!("{} of `{}`", config.name, config.resource_name),
        MetadataRecord::Topic(topic) => topic.name.clone(),
        MetadataRecord::Partition(partition) => format!(
            "partition {} of topic {}",
            partition.partition_id, partition.topic_id
        ),
        MetadataRecord::PartitionChange(change) => format!(
            "partition {} of topic {}",
            change.partition_id, change.topic_id
        ),
        MetadataRecord::AccessControlEntry(acl)
            if releases::secrets::token_id_field(record).is_some() =>
        {
            format!("{} on a delegation token", acl.principal)
        }
        MetadataRecord::AccessControlEntry(acl) => {
            format!("{} on {}", acl.principal, acl.resource_name)
        }
        MetadataRecord::UserScramCredential(credential) => credential.name.clone(),
        MetadataRecord::RemoveUserScramCredential(credential) => credential.name.clone(),
        MetadataRecord::ClientQuota(quota) => quota.key.clone(),
        _ => return record.name().to_owned(),
    };
    format!("{} for {subject}", record.name())
}
