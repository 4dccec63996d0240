//! The table of Kafka's known failures. A failure that matches no row is new.
//!
//! The row of a known bug matches a failure only if the failure disappears when the model runs with the bug fixed. Any other row matches
//! if its preconditions held, one of which observes the mechanism of the failure itself. A finding is a failure that kraftsim has discovered in Kafka.

mod bugs;
mod consequences;
mod findings;
mod occasion;
mod row;

use std::collections::BTreeSet;

use node::ExitReason;
use protocol::controller::ControllerRequest;
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, KRAFT_VERSION};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::KnownBug;
use releases::admin::TWO_PHASE_COMMIT;

use self::bugs::BUG_ROWS;
use self::findings::FINDING_ROWS;
pub use self::findings::MIN_ISR_OVERRIDDEN;
pub use self::occasion::Occasion;
pub use self::row::{KnownFailure, Precondition};
use crate::breach::Symptom;
use crate::content::{CommittedBatch, level_in};

/// All known failures: the findings, and then the known bugs.
pub const KNOWN_FAILURES: &[KnownFailure] = &{
    let mut all = [FINDING_ROWS[0]; FINDING_ROWS.len() + BUG_ROWS.len()];
    let (findings, bugs) = all.split_at_mut(FINDING_ROWS.len());
    findings.copy_from_slice(FINDING_ROWS);
    bugs.copy_from_slice(BUG_ROWS);
    all
};

impl KnownFailure {
    /// The row of a known bug.
    pub fn of(bug: &KnownBug) -> Option<&'static KnownFailure> {
        KNOWN_FAILURES.iter().find(|row| row.bug == Some(bug))
    }

    /// The finding without a fix that has this symptom or exit, and all of whose preconditions are among those that `held`.
    #[doc(hidden)]
    pub fn observed(
        symptom: Symptom,
        exit: Option<ExitReason>,
        held: &BTreeSet<Precondition>,
    ) -> Option<&'static KnownFailure> {
        KNOWN_FAILURES.iter().find(|row| {
            row.bug.is_none()
                && row.matches(symptom, exit)
                && row.needs.iter().all(|needed| held.contains(needed))
        })
    }

    /// The row of a known bug, or of the finding with this name.
    pub fn named(name: &str) -> Option<&'static KnownFailure> {
        KNOWN_FAILURES.iter().find(|row| row.is_named(name))
    }

    fn is_named(&self, name: &str) -> bool {
        let finding = self.finding.map(|(name, _)| name);
        let mut names = self.bug.iter().map(|bug| bug.id).chain(finding);
        names.any(|known| known.eq_ignore_ascii_case(name))
    }
}

impl Occasion {
    /// The occasion of the known bug, finding or side effect with this name.
    pub fn of(name: &str) -> Self {
        let side_effect = Some(&MIN_ISR_OVERRIDDEN).filter(|row| row.is_named(name));
        let row = side_effect.or_else(|| KnownFailure::named(name));
        row.map_or(Occasion::Operation, |row| row.occasion)
    }
}

/// The names and descriptions of the findings.
pub fn findings() -> impl Iterator<Item = (&'static str, &'static str)> {
    KNOWN_FAILURES.iter().filter_map(|row| row.finding)
}

/// Whether a batch other than the bootstrap records sets kraft.version with a metadata record, which raft ignores.
pub(crate) fn is_ineffective_kraft_upgrade(
    batch: &CommittedBatch,
    earlier: &[CommittedBatch],
) -> bool {
    let sets_kraft_version = |record| level_in(record, KRAFT_VERSION).is_some();
    batch.metadata().iter().any(sets_kraft_version)
        && (!batch.sets_metadata_version()
            || earlier.iter().any(CommittedBatch::sets_metadata_version))
}

/// The precondition that holds from the commit of this record on.
pub(crate) fn precondition_of(record: &VersionedRecord) -> Option<Precondition> {
    match &record.record {
        MetadataRecord::AccessControlEntry(acl) if acl.operation == TWO_PHASE_COMMIT => {
            Some(Precondition::TwoPhaseCommitAcl)
        }
        // A record has only the fields that change.
        MetadataRecord::PartitionChange(change)
            if change.leader >= 0 && change.leader_recovery_state == 0 =>
        {
            Some(Precondition::ElectionEndsRecovery)
        }
        _ => (level_in(record, ELIGIBLE_LEADER_REPLICAS_VERSION) == Some(0))
            .then_some(Precondition::DisabledElr),
    }
}

/// Whether a batch at index `first` or later clears the ELRs of all topics after a topic deletion.
pub(crate) fn clears_elr_after_deletion(log: &[CommittedBatch], first: usize) -> bool {
    let records = |from: usize| {
        log[from..]
            .iter()
            .flat_map(CommittedBatch::metadata)
            .map(|record| &record.record)
    };
    let clears_all = |record: &MetadataRecord| match record {
        MetadataRecord::ClearElr(clear) => clear.topic_name.is_empty(),
        _ => false,
    };
    records(first).any(clears_all)
        && records(0)
            .skip_while(|record| !matches!(record, MetadataRecord::RemoveTopic(_)))
            .any(clears_all)
}

/// Whether this is a quota request that names an entity twice.
pub(crate) fn repeats_quota_entity(request: &ControllerRequest) -> bool {
    let ControllerRequest::AlterClientQuotas(request) = request else {
        return false;
    };
    let mut entities = BTreeSet::new();
    !request
        .entries
        .iter()
        .all(|(entity, _)| entities.insert(entity))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_bug_has_one_row_and_each_row_needs_a_fix_or_a_precondition() {
        for row in KNOWN_FAILURES {
            match row.bug {
                Some(bug) => assert_eq!(KnownFailure::of(bug), Some(row)),
                None => assert!(
                    !row.needs.is_empty()
                        || row.symptoms.len() + row.groups.len() + row.exits.len() == 0,
                    "{row:?}"
                ),
            }
        }
    }
}
