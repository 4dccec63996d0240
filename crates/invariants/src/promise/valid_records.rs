//! META-1 to META-3: each committed record makes sense in the metadata before it.

use image::parts::configs::TOPIC;
use records::metadata::{MetadataRecord, PartitionRecord};

use super::{Check, Promise, describe, judge_change};
use crate::metadata_facts::{Change, NO_LEADER};
use crate::{Breach, Context, Coverage, Skip};

/// The codes for `UNKNOWN` and `ANY` in the fields of an ACL, which only a filter may use.
const FILTER_CODES: [i8; 2] = [0, 1];
/// The pattern type `MATCH`, which only a filter may use.
const MATCH_PATTERN: i8 = 2;
const SCRAM_ITERATIONS: std::ops::RangeInclusive<i32> = 4096..=16384;

#[derive(Clone, Debug, Default)]
pub(crate) struct RecordsApply;

impl Promise for RecordsApply {
    const CHECK: Check = Check {
        id: "META-1",
        statement: "A record changes or removes only what exists, and creates only what does not: a topic with a new name and id, \
            the next partition of a topic, an ACL, or the next producer ids.",
        details: "If a controller that has been active has other metadata than the committed log, its wrong decisions are \
            skipped until it restarts.",
        source: "KIP-516; KIP-631; KIP-730; KIP-801",
        input: "a committed metadata record",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        cx.coverage.mark();
        let (subject, offset) = (|| describe(change.record), change.offset);
        if !change.is_applied || refers_to_nothing(change) {
            Err(Breach::RecordWithoutSubject {
                subject: subject(),
                offset,
            })
        } else if creates_again(change) {
            Err(Breach::CreatedTwice {
                subject: subject(),
                offset,
            })
        } else {
            Ok(())
        }
    }
}

/// Finds the records that can be applied although their subject is missing.
fn refers_to_nothing(change: &Change<'_>) -> bool {
    let before = change.before;
    match change.record {
        MetadataRecord::Config(config) => {
            config.resource_type == TOPIC && before.topic(&config.resource_name).is_none()
        }
        MetadataRecord::Partition(new) => {
            new.partition_id > 0
                && before
                    .partition(new.topic_id, new.partition_id - 1)
                    .is_none()
        }
        MetadataRecord::UnregisterBroker(record) => before
            .broker(record.broker_id)
            .is_none_or(|broker| broker.broker_epoch != record.broker_epoch),
        MetadataRecord::UnregisterController(record) => {
            !before.controllers.contains_key(&record.controller_id)
        }
        MetadataRecord::RemoveUserScramCredential(record) => {
            before.credential(record.mechanism, &record.name).is_none()
        }
        _ => false,
    }
}

fn creates_again(change: &Change<'_>) -> bool {
    let before = change.before;
    match change.record {
        MetadataRecord::Topic(topic) => {
            before.topic(&topic.name).is_some() || before.topics.contains_key(&topic.topic_id)
        }
        MetadataRecord::Partition(new) => {
            before.partition(new.topic_id, new.partition_id).is_some()
        }
        MetadataRecord::AccessControlEntry(acl) => before.acls.contains_key(&acl.id),
        MetadataRecord::ProducerIds(ids) => before.next_producer_id >= Some(ids.next_producer_id),
        _ => false,
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct RecordsAreValid;

impl Promise for RecordsAreValid {
    const CHECK: Check = Check {
        id: "META-2",
        statement: "A new partition has a leader. A stored ACL has a principal of the form type:name and no wildcard code, a quota \
            is positive, and a credential that an administrator sets has 4096 to 16384 iterations.",
        details: "",
        source: "KIP-11; KIP-140; KIP-546; KIP-554",
        input: "a new partition, ACL, quota or credential",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        judge_change(cx.coverage, change, check_record)
    }
}

fn check_record(coverage: &mut Coverage, change: &Change<'_>) -> Result<(), Breach> {
    let is_valid = match change.record {
        MetadataRecord::Partition(partition) => {
            partition.leader != NO_LEADER && partition.isr.contains(&partition.leader)
        }
        MetadataRecord::AccessControlEntry(acl) => {
            let codes = [
                acl.resource_type,
                acl.pattern_type,
                acl.operation,
                acl.permission_type,
            ];
            acl.principal.contains(':')
                && acl.pattern_type != MATCH_PATTERN
                && !codes.iter().any(|code| FILTER_CODES.contains(code))
        }
        MetadataRecord::ClientQuota(quota) => {
            quota.remove
                || quota.value.get() > 0.0
                || coverage.excuse_if(quota.value.get().is_nan(), Skip::NotANumber)
        }
        // The storage tool has its own limits for the bootstrap credentials.
        MetadataRecord::UserScramCredential(credential)
            if !change.may_come_with(|record| record.metadata_version().is_some()) =>
        {
            SCRAM_ITERATIONS.contains(&credential.iterations)
        }
        _ => return Ok(()),
    };
    coverage.mark();
    if is_valid {
        Ok(())
    } else {
        Err(Breach::InvalidRecord {
            subject: describe(change.record),
            offset: change.offset,
        })
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ChangesAreNeeded;

impl Promise for ChangesAreNeeded {
    const CHECK: Check = Check {
        id: "META-3",
        statement: "A change of a partition changes more than its epochs.",
        details: "It needs `pedantic`.",
        source: "KIP-631",
        input: "`pedantic`, and a change of a partition",
    };

    fn on_change(&mut self, cx: &mut Context<'_>, change: &Change<'_>) -> Result<(), Breach> {
        let Some((old, new)) = change.partition() else {
            return Ok(());
        };
        cx.coverage.mark();
        let is_unchanged = |old: &PartitionRecord| {
            let same_epochs = PartitionRecord {
                leader_epoch: old.leader_epoch,
                partition_epoch: old.partition_epoch,
                ..new.clone()
            };
            same_epochs == *old
        };
        if !is_unchanged(old)
            || cx.excuse_if(
                !change.earlier_states(old).all(is_unchanged),
                Skip::EarlierState,
            )
            || cx.excuse_if(change.may_be_split, Skip::SplitOperation)
        {
            return Ok(());
        }
        Err(Breach::NeedlessChange {
            subject: change.after.describe(new),
            offset: change.offset,
        })
    }
}
