//! Plans, completes and cancels partition reassignments (`4.4:…/controller/PartitionReassignmentReplicas.java`,
//! `PartitionReassignmentRevert.java`).

use std::collections::BTreeSet;

use records::metadata::PartitionRecord;
use releases::replication::ReassignmentEnd;

/// The replicas of a partition, with those that are being added and removed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reassignment<'a> {
    pub(crate) replicas: &'a [i32],
    pub(crate) removing: &'a [i32],
    pub(crate) adding: &'a [i32],
}

pub(crate) fn is_in_progress(partition: &PartitionRecord) -> bool {
    !partition.removing_replicas.is_empty() || !partition.adding_replicas.is_empty()
}

fn without(replicas: &[i32], removed: &[i32]) -> Vec<i32> {
    let kept = replicas.iter().filter(|replica| !removed.contains(replica));
    kept.copied().collect()
}

pub(crate) fn is_subset(replicas: &[i32], superset: &[i32]) -> bool {
    replicas.iter().all(|replica| superset.contains(replica))
}

impl Reassignment<'_> {
    /// Returns the final (replicas, ISR) if the reassignment is complete; `None` if it is incomplete or there is none.
    pub(crate) fn try_complete(
        &self,
        isr: &[i32],
        rule: ReassignmentEnd,
    ) -> Option<(Vec<i32>, Vec<i32>)> {
        if self.removing.is_empty() && self.adding.is_empty() {
            return None;
        }
        let isr = without(isr, self.removing);
        let replicas = without(self.replicas, self.removing);
        if !self.removing.is_empty() && (isr.is_empty() || replicas.is_empty()) {
            return None;
        }
        let is_complete = match rule {
            ReassignmentEnd::AllInSync => is_subset(&replicas, &isr),
            ReassignmentEnd::OnlyAddedInSync => is_subset(self.adding, &isr),
            ReassignmentEnd::AddedInSync => {
                let reduces_replica_count = self.adding.len() < self.removing.len();
                is_subset(self.adding, &isr)
                    && (!reduces_replica_count || is_subset(&replicas, &isr))
            }
        };
        is_complete.then_some((replicas, isr))
    }
}

/// The replica lists with which a reassignment starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReassignmentPlan {
    pub(crate) replicas: Vec<i32>,
    pub(crate) removing: Vec<i32>,
    pub(crate) adding: Vec<i32>,
}

impl ReassignmentPlan {
    pub(crate) fn between(current: &[i32], target: &[i32]) -> Self {
        let difference = |left: &[i32], right: &[i32]| -> Vec<i32> {
            let difference: BTreeSet<i32> = without(left, right).into_iter().collect();
            difference.into_iter().collect()
        };
        let removing = difference(current, target);
        ReassignmentPlan {
            replicas: [target, &removing].concat(),
            adding: difference(target, current),
            removing,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RevertedReassignment {
    pub(crate) replicas: Vec<i32>,
    pub(crate) isr: Vec<i32>,
    /// Whether no in-sync replica remains, so that `isr` holds an out-of-sync replica instead.
    pub(crate) is_unclean: bool,
}

impl RevertedReassignment {
    /// Computes the state after the cancellation; `None` if no replica would remain.
    pub(crate) fn new(partition: &PartitionRecord) -> Option<Self> {
        let replicas = without(&partition.replicas, &partition.adding_replicas);
        let mut isr = without(&partition.isr, &partition.adding_replicas);
        let is_unclean = isr.is_empty();
        if is_unclean {
            isr.push(*replicas.first()?);
        }
        Some(RevertedReassignment {
            replicas,
            isr,
            is_unclean,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn completes_when_the_added_replicas_are_in_sync() {
        let reassignment = Reassignment {
            replicas: &[2, 3, 4, 5, 0, 1],
            removing: &[0, 1],
            adding: &[5],
        };
        let complete = |isr: &[i32], rule| reassignment.try_complete(isr, rule);
        assert_eq!(complete(&[0, 1, 5], ReassignmentEnd::AddedInSync), None);
        let expected = Some((vec![2, 3, 4, 5], vec![2, 3, 4, 5]));
        let isr = [0, 1, 2, 3, 4, 5];
        assert_eq!(complete(&isr, ReassignmentEnd::AddedInSync), expected);
        assert_eq!(complete(&isr, ReassignmentEnd::AllInSync), expected);
        let same_factor = Reassignment {
            replicas: &[2, 3, 1],
            removing: &[1],
            adding: &[3],
        };
        let isr = [1, 3];
        assert_eq!(
            same_factor.try_complete(&isr, ReassignmentEnd::AddedInSync),
            Some((vec![2, 3], vec![3]))
        );
        assert_eq!(
            same_factor.try_complete(&isr, ReassignmentEnd::AllInSync),
            None
        );
    }

    #[test]
    fn a_reassignment_is_planned_and_reverted() {
        let plan = ReassignmentPlan::between(&[1, 2, 3], &[4, 3]);
        assert_eq!(
            (plan.replicas, plan.removing, plan.adding),
            (vec![4, 3, 1, 2], vec![1, 2], vec![4])
        );
        let partition = PartitionRecord {
            replicas: vec![4, 3, 1, 2],
            isr: vec![4],
            adding_replicas: vec![4],
            ..Default::default()
        };
        let revert = RevertedReassignment::new(&partition).unwrap();
        assert_eq!(
            (revert.replicas, revert.isr, revert.is_unclean),
            (vec![3, 1, 2], vec![3], true)
        );
    }
}
