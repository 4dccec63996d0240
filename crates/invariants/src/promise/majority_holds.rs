//! LOG-3: a majority of the voters has every committed record.

use records::NodeId;

use super::{Fact, Promise};
use crate::observation::Voters;
use crate::{Breach, Context};

/// Checks that a majority of the current voters has the records that a leader treats as committed.
#[derive(Clone, Debug, Default)]
pub struct MajorityHolds;

impl Promise for MajorityHolds {
    const ID: &str = "LOG-3";
    const STATEMENT: &str = "A majority of the current voters has all records below the high watermark, and a leader \
        commits no record before one of its own epoch.";
    const SOURCE: &str =
        "Raft §5.3; KIP-595; Kafka's raft simulation: MajorityReachedHighWatermark";
    const EXERCISED_BY: &str = "a leader with a high watermark";

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::LeaderCommitted { offset, voters } => check_majority(cx, offset, voters),
            Fact::LeaderCommittedIn { offset, epoch } => check_epoch(cx, offset, epoch),
            _ => Ok(()),
        }
    }
}

fn check_majority(cx: &mut Context<'_>, offset: i64, voters: Voters<'_>) -> Result<(), Breach> {
    cx.coverage.mark();
    let has_offset = |id: &&NodeId| {
        cx.logs
            .replica(**id)
            .is_some_and(|log| log.end_offset() >= offset)
    };
    let replica_count = voters.intact().iter().filter(has_offset).count();
    if replica_count > voters.count / 2 {
        return Ok(());
    }
    Err(Breach::NoMajority {
        offset,
        holding: replica_count,
        voters: voters.count,
    })
}

/// Checks that the last record below a leader's high watermark is of the leader's epoch. A record of an earlier epoch can still be
/// overwritten, even if a majority has it (Raft §5.4.2).
fn check_epoch(cx: &mut Context<'_>, offset: i64, epoch: i32) -> Result<(), Breach> {
    let last = cx
        .logs
        .replica(cx.node)
        .and_then(|log| log.batch_at(offset - 1));
    cx.coverage.mark_if(last.is_some());
    match last.map(|last| last.batch.leader_epoch()) {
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
    use crate::testing::{Harness, data, no_op};

    #[test]
    fn a_leader_commits_no_earlier_epoch_before_its_own() {
        let mut harness = Harness::<MajorityHolds>::default();
        for batch in [data(0, 1, &[no_op()]), data(1, 2, &[no_op()])] {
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
        let batch = data(0, 1, &[no_op()]);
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
