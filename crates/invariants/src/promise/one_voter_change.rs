//! the voter set changes by one voter at a time.

use std::collections::BTreeMap;

use raft_log::batch::Batch;
use records::NodeId;
use records::control::{ControlRecord, VotersRecord};
use records::feature::KRAFT_VERSION;

use super::checkpoint_voters::{Members, members, voter_sets};
use super::{Check, Fact, Promise};
use crate::logs::{Logs, ReplicaLog};
use crate::{Breach, Context, Skip};

/// Checks that each change adds or removes one voter, and starts only after the previous voter set is committed, so that the majorities
/// of the old and the new set overlap. Rewriting the same members with new endpoints is always allowed.
#[derive(Clone, Debug, Default)]
pub(crate) struct OneVoterChange {
    leader_epochs: BTreeMap<NodeId, i32>,
    /// The voter sets in the logs of the nodes, in order: the last offset of the batch, and the members.
    voter_history: BTreeMap<NodeId, Vec<(i64, Members)>>,
    /// The latest snapshot of each node: its last offset, and its voter set, if it has one.
    snapshots: BTreeMap<NodeId, (i64, Option<Members>)>,
}

impl OneVoterChange {
    /// Notes a snapshot on the disk of `node`, which ends before offset `end`.
    pub(crate) fn on_snapshot(&mut self, node: NodeId, end: i64, voters: Option<&VotersRecord>) {
        let last_offset = end.saturating_sub(1);
        let latest = self.snapshots.get(&node);
        if latest.is_none_or(|(latest, _)| *latest <= last_offset) {
            self.snapshots
                .insert(node, (last_offset, voters.map(members)));
        }
    }

    /// The last voter set of a node, and an offset at which it applies: from its log, or else from its snapshot.
    fn last_voters(&self, cx: &Context<'_>) -> Option<(i64, &Members)> {
        if let Some((offset, members)) = self.voter_history.get(&cx.node)?.last() {
            return Some((*offset, members));
        }
        let (offset, members) = self.snapshots.get(&cx.node)?;
        // A change can hide in a gap between the snapshot and the log.
        let has_no_gap = log_start(cx) <= offset + 1;
        has_no_gap.then_some((*offset, members.as_ref()?))
    }

    fn check_append(
        &self,
        cx: &mut Context<'_>,
        batch: &Batch,
        members: &Members,
    ) -> Result<(), Breach> {
        // The batch that sets kraft.version has the first voter set of the log.
        let is_first = kraft_version(batch).is_some()
            && self.voter_history.get(&cx.node).is_none_or(Vec::is_empty);
        if is_first || self.leader_epochs.get(&cx.node) != Some(&batch.leader_epoch()) {
            return Ok(());
        }
        let Some(before) = self.last_voters(cx) else {
            cx.coverage.excuse(Skip::UnknownVoters);
            return Ok(());
        };
        cx.coverage.mark();
        check_change(cx.logs, before, (batch.last_offset(), members))
    }
}

fn log_start(cx: &Context<'_>) -> i64 {
    cx.logs.replica(cx.node).map_or(0, ReplicaLog::start_offset)
}

impl Promise for OneVoterChange {
    const CHECK: Check = Check {
        id: "Q-1",
        statement: "A change adds or removes one voter, and a leader starts it only after the previous voter set is committed. \
            kraft.version 1 is committed together with a voter set.",
        details: "",
        source: "KIP-853; Raft dissertation §4.1; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/AddVoterHandler.java",
        input: "a change of the voter set",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let voter_history = self.voter_history.entry(cx.node).or_default();
        match *fact {
            Fact::Started | Fact::DiskReplaced => {
                voter_history.clear();
                self.leader_epochs.remove(&cx.node);
                self.snapshots.remove(&cx.node);
            }
            Fact::Leads(epoch) => {
                self.leader_epochs.insert(cx.node, epoch);
            }
            // A snapshot replaces the start of the log, and may contain voter changes that this node never appended.
            Fact::LogStart => voter_history.retain(|(offset, _)| *offset >= log_start(cx)),
            Fact::Snapshot { id, voters } => self.on_snapshot(cx.node, id.offset, voters),
            Fact::Truncated(end) => voter_history.retain(|(offset, _)| *offset < end),
            Fact::Appended(batch) if batch.is_control() => {
                if let Some((_, members)) = voter_sets(batch).into_iter().next() {
                    let result = self.check_append(cx, batch, &members);
                    let voter_history = self.voter_history.entry(cx.node).or_default();
                    voter_history.push((batch.last_offset(), members));
                    return result;
                }
            }
            Fact::Committed(batch) if batch.is_control() => return check_first_voters(batch),
            _ => {}
        }
        Ok(())
    }
}

fn kraft_version(batch: &Batch) -> Option<i16> {
    let records = batch.shared_control_records().unwrap_or_default();
    records.iter().find_map(|record| match record {
        ControlRecord::KRaftVersion(record) => Some(record.kraft_version),
        _ => None,
    })
}

/// From kraft.version 1 on, replicas no longer take the voters from their configuration.
fn check_first_voters(batch: &Batch) -> Result<(), Breach> {
    match kraft_version(batch) {
        Some(version @ 1..) if voter_sets(batch).is_empty() => Err(Breach::VersionWithoutVoters {
            subject: format!("{KRAFT_VERSION} {version}"),
            offset: batch.last_offset(),
        }),
        _ => Ok(()),
    }
}

fn check_change(
    logs: &Logs,
    (previous_offset, before): (i64, &Members),
    (offset, after): (i64, &Members),
) -> Result<(), Breach> {
    let gone = before.iter().filter(|voter| !after.contains(voter)).count();
    let new = after.iter().filter(|voter| !before.contains(voter)).count();
    if gone + new > 1 {
        return Err(Breach::SeveralVoterChanges {
            offset,
            before: previous_offset,
            new,
            gone,
        });
    }
    if gone + new > 0 && previous_offset >= logs.committed_end() {
        return Err(Breach::VoterChangeTooEarly {
            offset,
            before: previous_offset,
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use records::OffsetAndEpoch;

    use super::OneVoterChange;
    use crate::Observed;
    use crate::test_harness::Harness;
    use crate::testing::{voters, voters_record};

    /// Node 1 appends the voters 1, 2 and 3, and gets snapshots. Returns whether it may then change to `after`, with a log from `start`.
    fn allows(snapshots: &[(i64, &[i32])], start: i64, after: &[i32]) -> bool {
        let mut harness = Harness::<OneVoterChange>::default();
        harness.append(1, &voters(2, 1, &[1, 2, 3]));
        for &(offset, ids) in snapshots {
            let content = Observed::CheckpointContent {
                id: OffsetAndEpoch { offset, epoch: 1 },
                voters: Some(&voters_record(ids)),
                records: &[],
            };
            harness.accept(1, content);
        }
        harness.accept(1, Observed::LogStart(start));
        harness.accept(1, Observed::Leads(3));
        harness.accept(1, Observed::HighWatermark(9));
        let result = harness.observe(1, Observed::Appended(&voters(9, 3, after)));
        result.is_ok()
    }

    #[test]
    fn a_change_is_compared_with_the_latest_snapshot() {
        let (old, new) = ((5, &[1, 2, 3][..]), (9, &[1, 2][..]));
        for snapshots in [[old, new], [new, old]] {
            assert!(allows(&snapshots, 9, &[1]));
            assert!(!allows(&snapshots, 9, &[1, 2, 3, 4]));
        }
    }

    #[test]
    fn a_voter_set_counts_while_it_is_in_the_log() {
        assert!(allows(&[], 2, &[1, 2]));
        assert!(!allows(&[], 2, &[1]));
    }

    #[test]
    fn voter_sets_are_not_compared_across_a_gap() {
        assert!(allows(&[], 9, &[1]));
        assert!(allows(&[(8, &[1, 2, 3])], 9, &[1]));
    }

    #[test]
    fn a_change_requires_the_previous_voter_set_to_be_committed() {
        let leader_of = |ids| {
            let mut harness = Harness::<OneVoterChange>::default();
            harness.accept(1, Observed::Leads(3));
            harness.append(1, &voters(0, 3, ids));
            harness
        };
        let mut harness = leader_of(&[1, 2]);
        harness.append(2, &voters(0, 3, &[1, 2]));
        harness.append(2, &voters(1, 3, &[1, 2, 3])); // a follower only replicates
        let mut committed = leader_of(&[1, 2]);
        committed.accept(1, Observed::HighWatermark(1));
        committed.append(1, &voters(1, 3, &[1, 2, 3]));
        harness.reject(1, Observed::Appended(&voters(1, 3, &[1, 2, 3])));
        committed.reject(1, Observed::Appended(&voters(2, 3, &[4]))); // three changes at once
        leader_of(&[1]).append(1, &voters(1, 3, &[1])); // no change
    }
}
