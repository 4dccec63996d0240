//! LOG-3: a majority of the voters has every committed record.

use records::NodeId;

use super::inspection::Inspection;
use super::{Breach, Checker, Context, Observed};

/// Checks that a majority of the current voters has the records that a leader treats as committed.
#[derive(Clone, Debug, Default)]
pub struct MajorityHolds;

impl Checker for MajorityHolds {
    const ID: &str = "LOG-3";
    const STATEMENT: &str =
        "A majority of the current voters has all records below the high watermark.";
    const SOURCE: &str =
        "Raft §5.3; KIP-595; Kafka's raft simulation: MajorityReachedHighWatermark";
    const EXERCISED_BY: &str = "a leader with a high watermark";

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, event: &Observed<'_>) -> Result<(), Breach> {
        // `Commits` is a change of a leader's high watermark.
        let Observed::Commits { offset, voters } = *event else {
            return Ok(());
        };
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
    #[inline]
    fn inspect(&mut self, cx: &mut Context<'_>, event: &Inspection<'_>) -> Result<(), Breach> {
        let Inspection::Committed { offset, epoch } = *event else {
            return Ok(());
        };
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
}

#[cfg(test)]
mod tests {
    use records::NodeId;

    use super::super::observation::Voters;
    use super::{Breach, Checker as _, Inspection, MajorityHolds, Observed};
    use crate::testing::{Harness, data, no_op};

    #[test]
    fn a_leader_commits_no_earlier_epoch_before_its_own() {
        let mut harness = Harness::<MajorityHolds>::default();
        for batch in [data(0, 1, &[no_op()]), data(1, 2, &[no_op()])] {
            harness.append(1, &batch);
        }
        let coverage = &mut crate::Coverage::default();
        let mut cx = super::Context::new(&harness.logs, NodeId(1), coverage);
        let mut check =
            |offset| MajorityHolds.inspect(&mut cx, &Inspection::Committed { offset, epoch: 2 });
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
