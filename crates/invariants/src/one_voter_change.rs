//!

use std::collections::BTreeMap;

use raft_log::batch::Batch;
use records::control::ControlRecord;
use records::{NodeId, Uuid};

use super::logs::Logs;
use super::{Breach, Checker, Compared, Observation, Observed};

/// A leader must not change the members of a voter set before the previous set is committed. Then any two majorities
/// overlap. A new leader can write the same members again immediately, with new addresses for itself.
#[derive(Clone, Debug, Default)]
pub struct OneVoterChange {
    /// The epoch in which each node leads.
    leads: BTreeMap<NodeId, i32>,
    /// The voter sets in the logs of the nodes, in order: the last offset of the batch, and the members.
    sets: BTreeMap<NodeId, Vec<(i64, Members)>>,
}

/// Voters, sorted by node id and directory id.
type Members = Vec<(i32, Uuid)>;

impl Checker for OneVoterChange {
    const ID: &str = "Q-1";
    const SENTENCE: &str = "A change adds or removes one voter, and a leader starts it only after the previous voter set is committed.";
    const SOURCE: &str = "KIP-853; Raft dissertation §4.1; 4.4:raft/src/main/java/org/apache/kafka/raft/internals/AddVoterHandler.java";
    const INPUT: &str = "a change of the voter set";

    #[inline]
    fn check(
        &mut self,
        logs: &Logs,
        seen: &Observation<'_>,
        compared: &mut Compared,
    ) -> Result<(), Breach> {
        let sets = self.sets.entry(seen.node).or_default();
        match seen.what {
            Observed::Started | Observed::DiskReplaced => {
                sets.clear();
                self.leads.remove(&seen.node);
            }
            Observed::Leads(epoch) => {
                self.leads.insert(seen.node, epoch);
            }
            // The log begins again at a snapshot. The voter sets before it are in no batch of this log.
            Observed::LogStart(_) => sets.clear(),
            Observed::Truncated(end) => sets.retain(|(offset, _)| *offset < end),
            Observed::Appended(batch) if batch.is_control() => {
                if let Some(members) = members(batch) {
                    let own = self.leads.get(&seen.node) == Some(&batch.leader_epoch());
                    let result = match sets.last().filter(|_| own) {
                        Some((at, before)) => {
                            compared.mark();
                            check_change(logs, (*at, before), (batch.last_offset(), &members))
                        }
                        None => Ok(()),
                    };
                    sets.push((batch.last_offset(), members));
                    return result;
                }
            }
            _ => {}
        }
        Ok(())
    }
}

/// Checks whether one voter set can follow another.
fn check_change(
    logs: &Logs,
    before: (i64, &Members),
    after: (i64, &Members),
) -> Result<(), Breach> {
    let gone = before
        .1
        .iter()
        .filter(|voter| !after.1.contains(voter))
        .count();
    let new = after
        .1
        .iter()
        .filter(|voter| !before.1.contains(voter))
        .count();
    let (at, was_at) = (after.0, before.0);
    if gone + new > 1 {
        return Err(Breach::SeveralVoterChanges {
            offset: at,
            before: was_at,
            new,
            gone,
        });
    }
    if gone + new > 0 && was_at >= logs.committed_end() {
        return Err(Breach::VoterChangeTooEarly {
            offset: at,
            before: was_at,
        });
    }
    Ok(())
}

/// The members of the voter set in a batch, if there is one.
fn members(batch: &Batch) -> Option<Members> {
    let records = batch.shared_control_records().unwrap_or_default();
    let mut sets = records.iter().filter_map(|record| match record {
        ControlRecord::KRaftVoters(set) => Some(&set.voters),
        _ => None,
    });
    let voters = sets.next()?.iter();
    let mut members: Members = voters
        .map(|voter| (voter.voter_id, voter.voter_directory_id))
        .collect();
    members.sort_unstable();
    Some(members)
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Bench, voters};
    use super::{Observed, OneVoterChange};

    /// Between the two sets, a snapshot replaced the log, with changes that no batch of this log shows.
    #[test]
    fn voter_sets_before_and_after_a_snapshot() {
        let after = |what: Option<Observed<'_>>| {
            let mut bench = Bench::<OneVoterChange>::new();
            bench
                .see(1, Observed::Appended(&voters(0, 1, &[1, 2, 3])))
                .unwrap();
            if let Some(what) = what {
                bench.see(1, what).unwrap();
            }
            bench.see(1, Observed::Leads(3)).unwrap();
            bench.see(1, Observed::Appended(&voters(9, 3, &[1])))
        };
        assert!(after(None).is_err());
        assert_eq!(after(Some(Observed::LogStart(9))), Ok(()));
    }

    #[test]
    fn two_uncommitted_voter_sets() {
        let mut bench = Bench::<OneVoterChange>::new();
        assert_eq!(bench.see(1, Observed::Leads(3)), Ok(()));
        assert_eq!(
            bench.see(1, Observed::Appended(&voters(0, 3, &[1, 2]))),
            Ok(())
        );
        assert_eq!(
            bench.see(2, Observed::Appended(&voters(0, 3, &[1, 2]))),
            Ok(())
        );
        assert_eq!(
            bench.see(2, Observed::Appended(&voters(1, 3, &[1, 2, 3]))),
            Ok(()),
            "a follower copies"
        );
        let mut other = Bench::<OneVoterChange>::new();
        assert_eq!(other.see(1, Observed::Leads(3)), Ok(()));
        assert_eq!(
            other.see(1, Observed::Appended(&voters(0, 3, &[1, 2]))),
            Ok(())
        );
        assert_eq!(other.see(1, Observed::HighWatermark(1)), Ok(()));
        assert_eq!(
            other.see(1, Observed::Appended(&voters(1, 3, &[1, 2, 3]))),
            Ok(())
        );
        assert!(
            bench
                .see(1, Observed::Appended(&voters(1, 3, &[1, 2, 3])))
                .is_err()
        );
        assert!(
            other
                .see(1, Observed::Appended(&voters(2, 3, &[4])))
                .is_err(),
            "three changes at once"
        );
        let mut same = Bench::<OneVoterChange>::new();
        assert_eq!(same.see(1, Observed::Leads(3)), Ok(()));
        assert_eq!(same.see(1, Observed::Appended(&voters(0, 3, &[1]))), Ok(()));
        assert_eq!(
            same.see(1, Observed::Appended(&voters(1, 3, &[1]))),
            Ok(()),
            "no change"
        );
    }
}
