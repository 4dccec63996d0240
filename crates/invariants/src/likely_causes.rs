//! Suggests known bugs as causes of a violation on real Kafka nodes. The suggestion is unconfirmed, so the run still fails.

use node::ExitReason;
use raft::Assertion;
use releases::{KnownBug, Release};

use crate::breach::Symptom;
use crate::check_summary::CheckSummary;
use crate::known_failures::{KNOWN_FAILURES, KnownFailure, Precondition, SignaturePattern};
use crate::signature::general_signature;
use crate::violation::Violation;

/// Kafka's throwing methods, each with the model's matching assertion (`4.4:raft/src/main/java/org/apache/kafka/raft`, also 3.9).
const THROWING_METHODS: [(&str, Assertion); 8] = [
    ("QuorumState.followerStateOrThrow", Assertion::IsFollower),
    ("QuorumState.transitionToCandidate", Assertion::IsNotLeader),
    ("CandidateState.<init>", Assertion::IsVoter),
    (
        "QuorumState.transitionToFollower",
        Assertion::LeaderHasEndpoints,
    ),
    (
        "KafkaRaftClient.transitionToFollower",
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

/// A bug that only real nodes have: its name, the suffix of its signature, and a substring of the signatures that follow from it.
const STANDBY_REFUSES_DELETION: (&str, &str, &str) = (
    "standby-refuses-deletion",
    "/delete-topic/UNKNOWN_TOPIC_OR_PARTITION",
    "/delete-topic/unknown",
);

/// The names of the bugs that occur only on real Kafka nodes, because the model does not have them.
pub fn bugs_of_real_nodes() -> impl Iterator<Item = &'static str> + Clone {
    std::iter::once(STANDBY_REFUSES_DELETION.0)
}

/// Whether `violation` is a known consequence of the bug or finding `cause`.
pub fn is_known_consequence(cause: &str, violation: &Violation) -> bool {
    let actual_signature = general_signature(violation).to_lowercase();
    let Some(row) = KnownFailure::named(cause) else {
        let (name, _, later) = STANDBY_REFUSES_DELETION;
        return cause == name && actual_signature.contains(later);
    };
    let symptom = violation.breach.symptom();
    let entity = row.signatures.iter().find_map(|pattern| match pattern {
        SignaturePattern::Entity { later, .. } => Some(later),
        _ => None,
    });
    match entity {
        Some(later) => actual_signature.contains(later) || symptom == Symptom::BrokerImageDiffers,
        None => row.matches(symptom, violation.breach.exit_reason()),
    }
}

/// The known bugs with a signature pattern that satisfies `is_match`.
fn bugs_with_pattern(is_match: impl Fn(SignaturePattern) -> bool) -> Vec<&'static KnownBug> {
    let rows = KNOWN_FAILURES.iter();
    let matching = rows.filter(|row| row.signatures.iter().copied().any(&is_match));
    matching.filter_map(|row| row.bug).collect()
}

/// The known bugs and findings that probably cause a violation in a run of these releases.
pub fn likely_causes(
    violation: &Violation,
    summary: &CheckSummary,
    releases: &[Release],
) -> Vec<&'static str> {
    if let Some(bug) = summary.overlooked_bug(violation) {
        return vec![bug.id];
    }
    let is_in_tested_release =
        |bug: &&KnownBug| releases.iter().any(|release| bug.is_in(release.base()));
    let actual_signature = general_signature(violation);
    let bugs = bugs_with_pattern(|pattern| match pattern {
        SignaturePattern::Prefix(prefix) => actual_signature.starts_with(prefix),
        SignaturePattern::Entity { first, .. } => actual_signature.ends_with(first),
        SignaturePattern::PrefixIf(..) => false,
    });
    if !bugs.is_empty() {
        return bugs
            .into_iter()
            .filter(is_in_tested_release)
            .map(|bug| bug.id)
            .collect();
    }
    if actual_signature.ends_with(STANDBY_REFUSES_DELETION.1) {
        return vec![STANDBY_REFUSES_DELETION.0];
    }
    let exit = violation.breach.exit_reason();
    let preconditions = summary.preconditions_at(violation.at, exit);
    let bugs = bugs_with_pattern(|pattern| {
        matches!(pattern, SignaturePattern::PrefixIf(prefix, precondition)
            if actual_signature.starts_with(prefix) && preconditions.contains(&precondition))
    });
    // If no modelled release has the bug, its precondition checks the release instead.
    if let Some(bug) = bugs
        .into_iter()
        .find(|bug| bug.affects.is_empty() || is_in_tested_release(bug))
    {
        return vec![bug.id];
    }
    let throw_site = THROWING_METHODS
        .iter()
        .find(|(method, _)| exit == Some(ExitReason::Thrown(method)));
    let exit = match (throw_site, exit) {
        (Some((_, assertion)), _) => Some(ExitReason::Assertion(*assertion)),
        (_, Some(ExitReason::Thrown("RecordBatchTooLargeException"))) => {
            Some(ExitReason::BatchTooLarge)
        }
        _ => exit,
    };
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
    let name = |row: &KnownFailure| match row.bug {
        Some(bug) => is_in_tested_release(&bug).then_some(bug.id),
        None => row.finding.map(|(name, _)| name),
    };
    KNOWN_FAILURES
        .iter()
        .filter(is_match)
        .filter_map(name)
        .collect()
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
