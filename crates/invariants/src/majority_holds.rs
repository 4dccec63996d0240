//! LOG-3.

use records::NodeId;

use super::inspection::Inspection;
use super::logs::Logs;
use super::{Breach, Checker, Compared, Observation, Observed};

/// Records that a leader treats as committed must be in the logs of a majority of the current voters. DUR-1 checks
/// that they were durable there.
#[derive(Clone, Debug, Default)]
pub struct MajorityHolds;

impl Checker for MajorityHolds {
    const ID: &str = "LOG-3";
    const SENTENCE: &str =
        "A majority of the current voters has all records below the high watermark.";
    const SOURCE: &str =
        "Raft §5.3; KIP-595; Kafka's raft simulation: MajorityReachedHighWatermark";
    const INPUT: &str = "a leader with a high watermark";

    #[inline]
    fn check(
        &mut self,
        logs: &Logs,
        seen: &Observation<'_>,
        compared: &mut Compared,
    ) -> Result<(), Breach> {
        let Observed::Commits { offset, voters } = seen.what else {
            return Ok(());
        };
        compared.mark();
        let holds = |id: &&NodeId| logs.of(**id).is_some_and(|log| log.end_offset() >= offset);
        let holding = voters.at_home.iter().filter(holds).count();
        if holding > voters.count / 2 {
            return Ok(());
        }
        Err(Breach::NoMajority {
            offset,
            holding,
            voters: voters.count,
        })
    }

    /// A later leader can still overwrite records of earlier epochs that a majority has (Raft §5.4.2).
    #[inline]
    fn inspect(
        &mut self,
        logs: &Logs,
        id: NodeId,
        seen: &Inspection<'_>,
        compared: &mut Compared,
    ) -> Result<(), Breach> {
        let Inspection::Committed { offset, epoch } = *seen else {
            return Ok(());
        };
        let last = logs.of(id).and_then(|log| log.batch_at(offset - 1));
        compared.mark_if(last.is_some());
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
        let mut harness = Harness::<MajorityHolds>::new();
        for batch in [data(0, 1, &[no_op()]), data(1, 2, &[no_op()])] {
            harness.append(1, &batch);
        }
        let check = |offset| {
            MajorityHolds.inspect(
                &harness.logs,
                NodeId(1),
                &Inspection::Committed { offset, epoch: 2 },
                &mut crate::Compared::default(),
            )
        };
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
    fn a_minority_is_not_enough() {
        let mut harness = Harness::<MajorityHolds>::new();
        let batch = data(0, 1, &[no_op()]);
        let ids = [NodeId(1), NodeId(2), NodeId(3)];
        let commits = |offset, at_home| Observed::Commits {
            offset,
            voters: Voters { count: 3, at_home },
        };
        harness.append(1, &batch);
        harness.reject(1, commits(1, &ids));
        harness.append(3, &batch);
        harness.accept(1, commits(1, &ids));
        assert!(harness.see(1, commits(2, &ids)).is_err(), "one offset more");
        assert!(
            harness.see(1, commits(1, &ids[..2])).is_err(),
            "the third has another disk now"
        );
    }
}
