//! the voter set changes by one voter at a time.

use std::collections::BTreeMap;

use raft_log::batch::Batch;
use records::NodeId;
use records::control::ControlRecord;
use records::feature::KRAFT_VERSION;

use super::checkpoint_voters::{Members, voter_sets};
use super::{Fact, Promise};
use crate::logs::Logs;
use crate::{Breach, Context, Skip};

/// Checks that each change adds or removes one voter, and starts only after the previous voter set is committed, so that the majorities
/// of the old and the new set overlap. Rewriting the same members with new endpoints is always allowed.
#[derive(Clone, Debug, Default)]
pub struct OneVoterChange {
    leader_epochs: BTreeMap<NodeId, i32>,
    /// The voter sets in the logs of the nodes, in order: the last offset of the batch, and the members.
    voter_history: BTreeMap<NodeId, Vec<(i64, Members)>>,
}

impl Promise for OneVoterChange {
    const ID: &str = "Q-1";
    const STATEMENT: &str = "A change adds or removes one voter, and a leader starts it only after the previous voter set is committed. \
        kraft.version 1 is committed together with a voter set.";
    const SOURCE: &str = "KIP-853; Raft dissertation §4.1; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/AddVoterHandler.java";
    const EXERCISED_BY: &str = "a change of the voter set";

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        let voter_history = self.voter_history.entry(cx.node).or_default();
        match *fact {
            Fact::Started | Fact::DiskReplaced => {
                voter_history.clear();
                self.leader_epochs.remove(&cx.node);
            }
            Fact::Leads(epoch) => {
                self.leader_epochs.insert(cx.node, epoch);
            }
            // A snapshot replaces the start of the log, and may contain voter changes that this node never appended.
            Fact::LogStart => voter_history.clear(),
            Fact::Truncated(end) => voter_history.retain(|(offset, _)| *offset < end),
            Fact::Appended(batch) if batch.is_control() => {
                if let Some((_, members)) = voter_sets(batch).into_iter().next() {
                    let is_leader_append =
                        self.leader_epochs.get(&cx.node) == Some(&batch.leader_epoch());
                    let last = voter_history.last().filter(|_| is_leader_append);
                    // The batch that sets kraft.version has the first voter set.
                    let is_unknown =
                        last.is_none() && is_leader_append && kraft_version(batch).is_none();
                    cx.excuse_if(is_unknown, Skip::UnknownVoters);
                    let result = last.map_or(Ok(()), |(offset, before)| {
                        cx.coverage.mark();
                        check_change(cx.logs, (*offset, before), (batch.last_offset(), &members))
                    });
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
    let removed_count = before.iter().filter(|voter| !after.contains(voter)).count();
    let added_count = after.iter().filter(|voter| !before.contains(voter)).count();
    if removed_count + added_count > 1 {
        return Err(Breach::SeveralVoterChanges {
            offset,
            before: previous_offset,
            new: added_count,
            gone: removed_count,
        });
    }
    if removed_count + added_count > 0 && previous_offset >= logs.committed_end() {
        return Err(Breach::VoterChangeTooEarly {
            offset,
            before: previous_offset,
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::OneVoterChange;
    use crate::Observed;
    use crate::testing::{Harness, voters};

    #[test]
    fn voter_sets_are_not_compared_across_a_snapshot() {
        let change_voters_after = |event: Option<Observed<'_>>| {
            let mut harness = Harness::<OneVoterChange>::default();
            harness.append(1, &voters(0, 1, &[1, 2, 3]));
            if let Some(event) = event {
                harness.accept(1, event);
            }
            harness.accept(1, Observed::Leads(3));
            harness.observe(1, Observed::Appended(&voters(9, 3, &[1])))
        };
        assert!(change_voters_after(None).is_err());
        assert_eq!(change_voters_after(Some(Observed::LogStart(9))), Ok(()));
    }

    #[test]
    fn a_change_requires_the_previous_voter_set_to_be_committed() {
        let mut harness = Harness::<OneVoterChange>::default();
        harness.accept(1, Observed::Leads(3));
        harness.append(1, &voters(0, 3, &[1, 2]));
        harness.append(2, &voters(0, 3, &[1, 2]));
        harness.accept(2, Observed::Appended(&voters(1, 3, &[1, 2, 3]))); // a follower only replicates
        let mut committed = Harness::<OneVoterChange>::default();
        committed.accept(1, Observed::Leads(3));
        committed.append(1, &voters(0, 3, &[1, 2]));
        committed.accept(1, Observed::HighWatermark(1));
        committed.append(1, &voters(1, 3, &[1, 2, 3]));
        harness.reject(1, Observed::Appended(&voters(1, 3, &[1, 2, 3])));
        committed.reject(1, Observed::Appended(&voters(2, 3, &[4]))); // three changes at once
        let mut unchanged = Harness::<OneVoterChange>::default();
        unchanged.accept(1, Observed::Leads(3));
        unchanged.append(1, &voters(0, 3, &[1]));
        unchanged.accept(1, Observed::Appended(&voters(1, 3, &[1]))); // no change
    }
}
