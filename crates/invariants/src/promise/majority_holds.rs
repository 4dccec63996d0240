//! LOG-3: a majority of the voters has every committed record.

use std::collections::{BTreeMap, BTreeSet};

use raft_log::batch::Batch;
use records::NodeId;

use super::{Check, Fact, Promise};
use crate::logs::Logs;
use crate::observation::Voters;
use crate::{Breach, Context, Unhashed};

/// Checks that a majority of the current voters has the records that a leader treats as committed.
#[derive(Clone, Debug, Default)]
pub(crate) struct MajorityHolds(Unhashed<LastCommit>);

/// The logs and the disks already tell these states apart.
#[derive(Clone, Default)]
struct LastCommit {
    /// The highest high watermark of a leader.
    committed_end: i64,
    /// The size of that leader's voter set, and its members that had their listed directories.
    voter_count: usize,
    intact_voters: Vec<NodeId>,
    /// The nodes whose disks were changed from outside since then. A power loss is not to blame for what they lack.
    replaced_disks: BTreeSet<NodeId>,
    /// The log end offsets of the nodes that have not started since a power loss. [`Logs`] follows only running processes.
    ends_after_power_loss: BTreeMap<NodeId, i64>,
}

impl Promise for MajorityHolds {
    const CHECK: Check = Check {
        id: "LOG-3",
        statement: "A majority of the current voters has all records below the high watermark, even after a power loss, and a leader \
            commits no record before one of its own epoch.",
        details: "The disks are examined at each commit, and at each power loss. One that a command has changed since the last \
            commit counts as having the records. That a leader commits no record before one of its own epoch is a strict \
            property.",
        source: "Raft §5.3; KIP-595; Kafka's raft simulation: MajorityReachedHighWatermark",
        input: "a leader with a high watermark",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::LeaderCommitted { offset, voters } => {
                return self.0.on_commit(cx, offset, voters);
            }
            Fact::LeaderCommittedIn { offset, epoch } => return check_epoch(cx, offset, epoch),
            Fact::PowerLoss { end } => {
                self.0.ends_after_power_loss.insert(cx.node, end);
                return self.0.check_disks(cx.logs);
            }
            Fact::Started => _ = self.0.ends_after_power_loss.remove(&cx.node),
            Fact::DiskReplaced => _ = self.0.replaced_disks.insert(cx.node),
            _ => {}
        }
        Ok(())
    }
}

impl LastCommit {
    fn on_commit(
        &mut self,
        cx: &mut Context<'_>,
        offset: i64,
        voters: Voters<'_>,
    ) -> Result<(), Breach> {
        cx.coverage.mark();
        if offset >= self.committed_end {
            (self.committed_end, self.voter_count) = (offset, voters.count);
            voters.intact.clone_into(&mut self.intact_voters);
            self.replaced_disks.clear();
        }
        // An acknowledgement can still be on its way when its sender loses power, so this takes the logs of the last processes.
        let has_offset = |id: &&NodeId| {
            cx.logs
                .replica(**id)
                .is_some_and(|log| log.end_offset() >= offset)
        };
        let replica_count = voters.intact.iter().filter(has_offset).count();
        if replica_count > voters.count / 2 {
            return self.check_disks(cx.logs);
        }
        Err(Breach::NoMajority {
            offset,
            holding: replica_count,
            voters: voters.count,
        })
    }

    /// Checks that the power losses have not taken the majority from the last committed record. Log matching implies the earlier ones.
    fn check_disks(&self, logs: &Logs) -> Result<(), Breach> {
        if self.ends_after_power_loss.is_empty() {
            return Ok(());
        }
        let offset = self.committed_end - 1;
        let epoch = logs.committed_at(offset).map(Batch::leader_epoch);
        let had_record = |id: &&NodeId| {
            self.replaced_disks.contains(id)
                || logs.replica(**id).is_some_and(|log| {
                    let stored = logs.epoch_on(**id, offset);
                    log.end_offset() > offset && stored.zip(epoch).is_none_or(|(a, b)| a == b)
                })
        };
        let has_kept_it = |id: &&NodeId| {
            self.replaced_disks.contains(id)
                || (self.ends_after_power_loss.get(id)).is_none_or(|end| *end > offset)
        };
        let before = self.intact_voters.iter().filter(had_record);
        let holding = before.clone().filter(has_kept_it).count();
        if holding == before.count() || holding > self.voter_count / 2 {
            return Ok(());
        }
        Err(Breach::MajorityLost {
            offset,
            holding,
            voters: self.voter_count,
        })
    }
}

/// Checks that the last record below a leader's high watermark is of the leader's epoch. A record of an earlier epoch can still be
/// overwritten, even if a majority has it (Raft §5.4.2).
fn check_epoch(cx: &mut Context<'_>, offset: i64, epoch: i32) -> Result<(), Breach> {
    let last_epoch = cx.logs.epoch_on(cx.node, offset - 1);
    cx.coverage.mark_if(last_epoch.is_some());
    match last_epoch {
        Some(found) if found < epoch => Err(Breach::EarlierEpochCommitted {
            offset,
            epoch,
            found,
        }),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use records::NodeId;

    use super::{Breach, MajorityHolds, check_epoch};
    use crate::Observed;
    use crate::observation::Voters;
    use crate::test_harness::Harness;
    use crate::testing::no_op_batch;

    #[test]
    fn a_leader_commits_no_earlier_epoch_before_its_own() {
        let mut harness = Harness::<MajorityHolds>::default();
        for batch in [no_op_batch(0, 1), no_op_batch(1, 2)] {
            harness.append(1, &batch);
        }
        let coverage = &mut crate::Coverage::default();
        let mut cx = super::Context::new(&harness.logs, NodeId(1), coverage);
        let mut check = |offset| check_epoch(&mut cx, offset, 2);
        assert_eq!(
            check(1),
            Err(Breach::EarlierEpochCommitted {
                offset: 1,
                epoch: 2,
                found: 1
            })
        );
        assert_eq!(check(2), Ok(()));
    }

    #[test]
    fn committing_without_a_majority_is_a_violation() {
        let mut harness = Harness::<MajorityHolds>::default();
        let batch = no_op_batch(0, 1);
        let ids = [NodeId(1), NodeId(2), NodeId(3)];
        let commits = |offset, intact| Observed::Commits {
            offset,
            voters: Voters::new(3, intact),
        };
        harness.append(1, &batch);
        harness.reject(1, commits(1, &ids));
        harness.append(3, &batch);
        harness.accept(1, commits(1, &ids));
        harness.reject(1, commits(2, &ids)); // no voter has the offset
        harness.reject(1, commits(1, &ids[..2])); // voter 3 has a new directory id
    }
}
