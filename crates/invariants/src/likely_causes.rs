//! Suggests known bugs as causes of a violation on real Kafka nodes. The suggestion is unconfirmed, so the run still fails.

use node::ExitReason;
use raft::Assertion;
use releases::{KnownBug, Release};

use crate::breach::Symptom;
use crate::check_summary::CheckSummary;
use crate::known_failures::{KNOWN_FAILURES, KnownFailure, Precondition};
use crate::signature::signature;
use crate::violation::Violation;

/// Kafka's throwing methods, each with the model's matching assertion (`4.4:raft/src/main/java/org/apache/kafka/raft`, also 3.9).
const THROWING_METHODS: [(&str, Assertion); 7] = [
    ("QuorumState.followerStateOrThrow", Assertion::IsFollower),
    ("QuorumState.transitionToCandidate", Assertion::IsNotLeader),
    ("CandidateState.<init>", Assertion::IsVoter),
    (
        "QuorumState.transitionToFollower",
        Assertion::LeaderHasEndpoints,
    ),
    (
        "KafkaRaftClient.maybeTransition",
        Assertion::LeaderIsConsistent,
    ),
    ("LeaderState.ensureValidVoter", Assertion::ResponderIsVoter),
    (
        "KafkaRaftClient.maybeHandleCommonResponse",
        Assertion::RequestIsValid,
    ),
];

/// Maps a [`signature`] prefix to the bugs whose first violation has it. [`KNOWN_FAILURES`] is too broad for this purpose: it also
/// lists follow-up symptoms, which most new bugs have too.
const INITIAL_SIGNATURES: &[(&str, &[&str])] = &[
    (
        "DUR-3/voters-not-stored",
        &["VOTERS-AFTER-TRUNCATION", "VOTERS-AFTER-CHECKPOINT"],
    ),
    ("FEAT-1/features-differ", &["KAFKA-18979"]),
    ("FEAT-1/features-guessed", &["KAFKA-19964"]),
    (
        "LIVE-1/feature-change-pending/kraft.version/1",
        &["REFUSED-UPGRADE"],
    ),
    (
        "SNAP-4/snapshot-voters",
        &["VOTERS-AFTER-TRUNCATION", "VOTERS-AFTER-CHECKPOINT"],
    ),
    ("DUR-3/epochs-incomplete", &["MISSING-EPOCHS"]),
    (
        "EXIT-2/unexpected-error/NumberFormatException-in-ReplicationControlManager.getTopicEffectiveMinIsr",
        &["KAFKA-13503", "KAFKA-20532"],
    ),
    (
        "EXIT-2/unexpected-error/RuntimeException-in-ConfigRecord.addSize",
        &["KAFKA-18907"],
    ),
    (
        "EXIT-2/unexpected-error/IllegalArgumentException-in-KafkaRaftClient.append",
        &["KAFKA-21129"],
    ),
    ("EXIT-1/process-exits/TopicDelta.replay", &["KAFKA-19497"]),
    (
        "SNAP-3/image-differs/UserScramCredentialRecord-ConfigRecord",
        &["CONFIG-OF-A-DELETED-TOPIC", "LOST-SCRAM-USERS"],
    ),
    (
        "EXIT-2/unexpected-error/RuntimeException-in-ReplicationControlManager.generateLeaderAndIsrUpdates",
        &["STALE-ELR-INDEX", "STALE-DIRECTORY-INDEX"],
    ),
    ("LIVE-4/slow-handover", &["KAFKA-20895"]),
    ("LIVE-4/fetch-waits", &["KAFKA-20914"]),
    ("LIN-3/other-replication-factor", &["KAFKA-21252"]),
    ("LIVE-5/raft-spins", &["KAFKA-21657"]),
];

/// Rows of signature prefix, required precondition and bug. The first matching row applies.
#[rustfmt::skip]
const CONDITIONAL_SIGNATURES: &[(&str, Precondition, &str)] = &[
    ("LIVE-3/node-behind", Precondition::RemovedLeader, "TIMED-OUT-REMOVAL"),
    ("LIVE-3/node-behind", Precondition::UnregisteredController, "KAFKA-20247"),
    ("EXIT-1/process-exits/replay", Precondition::ClearedElrAfterDeletion, "KAFKA-19497"),
    ("SNAP-3/snapshot-differs/Partition-Partition", Precondition::DisabledElr, "ELR-NOT-IN-SNAPSHOT"),
    ("SNAP-3/image-differs/PartitionRecord-PartitionRecord", Precondition::DisabledElr, "ELR-NOT-IN-SNAPSHOT"),
];

/// Bugs that affect one kind of metadata: the bug's name, the signature suffix of its first violation, and a substring of later ones.
const ENTITY_BUGS: [(&str, &str, &str); 3] = [
    (
        "CONFIG-OF-A-DELETED-TOPIC",
        "SNAP-3/image-differs/ConfigRecord-not-exist",
        "/config",
    ),
    (
        "LOST-SCRAM-USERS",
        "SNAP-3/image-differs/UserScramCredentialRecord-missing",
        "credential",
    ),
    (
        "standby-refuses-deletion",
        "/delete-topic/UNKNOWN_TOPIC_OR_PARTITION",
        "/delete-topic/unknown",
    ),
];

/// The names of the bugs that occur only on real Kafka nodes, because the model does not have them.
pub fn bugs_of_real_nodes() -> impl Iterator<Item = &'static str> + Clone {
    ENTITY_BUGS
        .into_iter()
        .map(|(name, ..)| name)
        .filter(|name| KnownBug::named(name).is_err())
}

/// Whether `violation` is a known consequence of the bug or finding `cause`.
pub fn is_known_consequence(cause: &str, violation: &Violation) -> bool {
    let actual_signature = signature(violation).to_lowercase();
    let exit = violation.breach.exit_reason();
    match ENTITY_BUGS.iter().find(|(name, ..)| *name == cause) {
        Some((.., follow_up)) => {
            actual_signature.contains(follow_up)
                || KnownFailure::named(cause).is_some()
                    && violation.breach.symptom() == Symptom::BrokerImageDiffers
        }
        None => KnownFailure::named(cause)
            .is_some_and(|row| row.matches(violation.breach.symptom(), exit)),
    }
}

/// The known bugs and findings that probably cause a violation in a run of these releases.
pub fn likely_causes(
    violation: &Violation,
    summary: &CheckSummary,
    releases: &[Release],
) -> Vec<&'static str> {
    let is_in_tested_release = |name: &&str| {
        KnownBug::named(name)
            .ok()
            .is_none_or(|bug| releases.iter().any(|release| bug.is_in(release.base())))
    };
    let actual_signature = signature(violation);
    if let Some((_, names)) = INITIAL_SIGNATURES
        .iter()
        .find(|(pattern, _)| actual_signature.starts_with(pattern))
    {
        return names.iter().copied().filter(is_in_tested_release).collect();
    }
    if let Some((name, ..)) = ENTITY_BUGS
        .iter()
        .find(|(_, pattern, _)| actual_signature.ends_with(pattern))
    {
        return vec![name];
    }
    let exit = violation.breach.exit_reason();
    let preconditions = summary.preconditions_at(violation.at, exit);
    // No modelled release has KAFKA-20247, so `is_in_tested_release` does not apply. Its precondition already checks the release.
    if let Some((.., name)) = CONDITIONAL_SIGNATURES
        .iter()
        .find(|(pattern, precondition, name)| {
            actual_signature.starts_with(pattern)
                && preconditions.contains(precondition)
                && (*precondition == Precondition::UnregisteredController
                    || is_in_tested_release(name))
        })
    {
        return vec![name];
    }
    let throw_site = THROWING_METHODS
        .iter()
        .find(|(method, _)| exit == Some(ExitReason::Thrown(method)));
    let exit = throw_site
        .map(|(_, assertion)| ExitReason::Assertion(*assertion))
        .or(exit);
    // Kafka throws from the same method whether a level is too old or too new.
    let is_too_old = exit == Some(ExitReason::LevelTooNew)
        && preconditions.contains(&Precondition::OldFirstLevel);
    let exit = if is_too_old {
        Some(ExitReason::LevelTooOld)
    } else {
        exit
    };
    let is_match = |row: &&KnownFailure| {
        row.matches(violation.breach.symptom(), exit)
            && (row.finding.is_some() || !row.needs.is_empty())
            && row.needs.iter().all(|need| preconditions.contains(need))
    };
    let names = KNOWN_FAILURES.iter().filter(is_match).flat_map(|row| {
        let finding = row.finding.filter(|_| row.bugs.is_empty());
        row.bugs
            .iter()
            .copied()
            .chain(finding.map(|(name, _)| name))
    });
    names.filter(is_in_tested_release).collect()
}

#[cfg(test)]
mod tests {
    use determinism::Time;

    use super::*;
    use crate::breach::Breach;

    #[test]
    fn a_difference_in_two_records_points_to_both_bugs() {
        let causes = |extra: &str| {
            let difference = format!(
                "UserScramCredentialRecord {{name: a}} is missing, and the node has {extra} {{name: b}}"
            );
            let breach = Breach::RecordDiffers {
                offset: 1,
                difference,
            };
            let violation = Violation::new(Time::ZERO, None, ("SNAP-3", "", ""), breach);
            likely_causes(&violation, &CheckSummary::default(), &[Release::V4_4_0])
        };
        assert_eq!(
            causes("ConfigRecord"),
            ["CONFIG-OF-A-DELETED-TOPIC", "LOST-SCRAM-USERS"]
        );
        assert!(causes("TopicRecord").is_empty());
    }
}
