//! SNAP-4: a snapshot contains the voter set that applies at its end offset.

use raft_log::batch::Batch;
use records::Uuid;
use records::control::{ControlRecord, VotersRecord};

use super::{Check, Fact, Promise};
use crate::{Breach, Context, Skip};

/// Compares the voter set in each new snapshot with the last voter set committed before its end offset.
#[derive(Clone, Debug, Default)]
pub(crate) struct CheckpointVoters {
    committed_sets: Vec<(i64, Members)>, // (offset, voter set)
}

/// Voters, sorted by node id and directory id.
pub(crate) type Members = Vec<(i32, Uuid)>;

impl Promise for CheckpointVoters {
    const CHECK: Check = Check {
        id: "SNAP-4",
        statement: "The voter set in a snapshot is the one that applies at the end of the snapshot.",
        details: "",
        source: "KIP-853; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/PartitionListener.java",
        input: "a new snapshot of a dynamic quorum",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let (end, voters) = match *fact {
            Fact::Committed(batch) if batch.is_control() => {
                self.committed_sets.extend(voter_sets(batch));
                return Ok(());
            }
            Fact::Snapshot { id, voters } => (id.offset, voters),
            _ => return Ok(()),
        };
        let Some(&(offset, ref expected)) = self
            .committed_sets
            .iter()
            .rfind(|(offset, _)| *offset < end)
        else {
            cx.excuse_if(voters.is_some(), Skip::UnknownVoters);
            return Ok(());
        };
        cx.coverage.mark();
        match voters.map(members) {
            Some(actual) if actual == *expected => Ok(()),
            Some(actual) => Err(Breach::SnapshotVoters {
                end,
                found: ids(&actual),
                offset,
                expected: ids(expected),
            }),
            None => Err(Breach::SnapshotWithoutVoters { end, offset }),
        }
    }
}

pub(super) fn members(record: &VotersRecord) -> Members {
    let voters = record.voters.iter();
    let mut members: Members = voters
        .map(|voter| (voter.voter_id, voter.voter_directory_id))
        .collect();
    members.sort_unstable();
    members
}

pub(crate) fn ids(members: &Members) -> Vec<i32> {
    members.iter().map(|(id, _)| *id).collect()
}

pub(crate) fn voter_sets(batch: &Batch) -> Vec<(i64, Members)> {
    let records = batch.shared_control_records().unwrap_or_default();
    let sets = (batch.base_offset()..).zip(records.iter());
    sets.filter_map(|(offset, record)| match record {
        ControlRecord::KRaftVoters(record) => Some((offset, members(record))),
        _ => None,
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use records::OffsetAndEpoch;

    use super::{CheckpointVoters, VotersRecord};
    use crate::Observed;
    use crate::test_harness::Harness;
    use crate::testing::{voters, voters_record};

    #[test]
    fn only_the_voters_at_the_end_offset_are_accepted() {
        let mut harness = Harness::<CheckpointVoters>::default();
        harness.append(1, &voters(0, 1, &[1, 2]));
        harness.append_committed(&voters(1, 1, &[1, 2, 3]));
        let mut observe = |offset, voters: Option<&VotersRecord>| {
            let id = OffsetAndEpoch { offset, epoch: 1 };
            let content = Observed::CheckpointContent {
                id,
                voters,
                records: &[],
            };
            harness.observe(1, content)
        };
        let (two, three) = (voters_record(&[2, 1]), voters_record(&[1, 2, 3]));
        assert_eq!(observe(0, None), Ok(()));
        assert_eq!(observe(1, Some(&two)), Ok(()));
        assert_eq!(observe(2, Some(&three)), Ok(()));
        assert!(observe(1, Some(&three)).is_err());
        assert!(observe(2, Some(&two)).is_err());
        assert!(observe(2, None).is_err());
    }
}
