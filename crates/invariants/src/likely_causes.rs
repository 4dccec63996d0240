//! Compares a violation on real Kafka nodes with the model's, and with the known bugs. A resemblance alone confirms no cause, so the run
//! still fails.

use node::ExitReason;
use raft::Assertion;
use releases::{KNOWN_BUGS, KnownBug, Release};

use crate::breach::{Breach, Symptom};
use crate::check_summary::CheckSummary;
use crate::explanation::Explanation;
use crate::known_failures::{KNOWN_FAILURES, KnownFailure, Precondition, findings};
use crate::mechanisms::STANDBY_REFUSES_DELETION;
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

/// The names of the bugs that occur only on real Kafka nodes, because the model does not have them.
pub fn bugs_of_real_nodes() -> impl Iterator<Item = &'static str> + Clone {
    std::iter::once(STANDBY_REFUSES_DELETION)
}

/// The names of all known bugs: those of releases, the findings, and the bugs of real nodes.
pub fn bug_names() -> impl Iterator<Item = &'static str> {
    let bugs = KNOWN_BUGS.iter().map(|bug| bug.id);
    bugs.chain(findings().map(|(name, _)| name))
        .chain(bugs_of_real_nodes())
}

/// Whether `violation` is a known consequence of the bug or finding `cause`.
pub fn is_known_consequence(cause: &str, violation: &Violation) -> bool {
    let breach = &violation.breach;
    KnownFailure::named(cause)
        .is_some_and(|row| row.matches(breach.symptom(), breach.exit_reason()))
}

/// The reason with which the model exits where a real node has; `None` unless `violation` is an exit.
#[doc(hidden)]
pub fn modelled_exit(violation: &Violation, summary: &CheckSummary) -> Option<ExitReason> {
    let exit = violation.breach.exit_reason()?;
    let has_old_first_level = || {
        let preconditions = summary.preconditions_at(violation.at, Some(exit));
        preconditions.contains(&Precondition::OldFirstLevel)
    };
    Some(match exit {
        ExitReason::Thrown("RecordBatchTooLargeException") => ExitReason::BatchTooLarge,
        ExitReason::Thrown("KafkaRaftClient.handleFetchSnapshotResponse") => ExitReason::Raft,
        ExitReason::Thrown(method) => {
            let site = THROWING_METHODS.iter().find(|(name, _)| *name == method);
            site.map_or(exit, |(_, assertion)| ExitReason::Assertion(*assertion))
        }
        // Kafka throws from the same method whether a level is too old or too new.
        ExitReason::LevelTooNew if has_old_first_level() => ExitReason::LevelTooOld,
        _ => exit,
    })
}

/// Whether two violations with one symptom are about the same record, entity or request. The offset at which a check has noticed that
/// depends on timing. If a violation names nothing else, all its values must be equal.
#[doc(hidden)]
pub fn has_same_subject(first: &Violation, second: &Violation) -> bool {
    fn subject(violation: &Violation) -> Option<[&str; 2]> {
        let detail = violation.difference.as_deref();
        Some(match &violation.breach {
            Breach::RecordDiffers { difference, .. } => [difference, ""],
            Breach::ImageDiffers { .. }
            | Breach::BrokerImageDiffers { .. }
            | Breach::FeaturesDiffer { .. } => [detail?, ""],
            Breach::ReplayDiffers { difference, .. }
            | Breach::SnapshotDiffers { difference, .. } => [difference, detail.unwrap_or("")],
            Breach::PartitionState {
                partition, what, ..
            } => [partition, what],
            breach => [breach.subject()?, detail.unwrap_or("")],
        })
    }
    match (subject(first), subject(second)) {
        (None, None) => (&first.breach, &first.difference) == (&second.breach, &second.difference),
        (first, second) => first == second,
    }
}

/// The known bugs that have the signature of `violation`, in any release.
#[doc(hidden)]
pub fn bugs_with_signature(
    violation: &Violation,
    summary: &CheckSummary,
) -> Vec<&'static KnownBug> {
    let actual = general_signature(violation);
    let preconditions = summary.preconditions_at(violation.at, violation.breach.exit_reason());
    let is_match = |row: &&KnownFailure| {
        row.signature
            .is_some_and(|prefix| actual.starts_with(prefix))
            || row.signature_if.is_some_and(|(prefix, needed)| {
                actual.starts_with(prefix) && preconditions.contains(&needed)
            })
    };
    let matching = KNOWN_FAILURES.iter().filter(is_match);
    matching.filter_map(|row| row.bug).collect()
}

/// The known bugs and findings that probably cause a violation in a run of these releases.
pub fn likely_causes(
    violation: &Violation,
    summary: &CheckSummary,
    releases: &[Release],
) -> Vec<&'static str> {
    match summary.explanation(violation) {
        Some(Explanation::Complete(causes)) => return causes.clone(),
        Some(Explanation::Partial) => return Vec::new(),
        None => {}
    }
    let is_in_tested_release =
        |bug: &KnownBug| releases.iter().any(|release| bug.is_in(release.base()));
    let mut bugs = bugs_with_signature(violation, summary);
    // If no modelled release has the bug, its precondition checks the release instead.
    bugs.retain(|bug| is_in_tested_release(bug) || bug.id == KnownBug::KAFKA_20247.id);
    if !bugs.is_empty() {
        return bugs.iter().map(|bug| bug.id).collect();
    }
    let (breach, exit) = (&violation.breach, modelled_exit(violation, summary));
    let preconditions = summary.preconditions_at(violation.at, breach.exit_reason());
    // Most new bugs have a broad symptom too, such as a lost record, so that alone points to no known one.
    let is_specific = breach.subject().is_some()
        || matches!(
            breach.symptom(),
            Symptom::DynamicFormatRefused | Symptom::AddressNotReported | Symptom::SlowRetry
        );
    let is_match = |row: &&KnownFailure| {
        row.matches(breach.symptom(), exit)
            && (is_specific || row.finding.is_some() || !row.needs.is_empty())
            && row.needs.iter().all(|need| preconditions.contains(need))
    };
    let name = |row: &KnownFailure| match row.bug {
        Some(bug) => is_in_tested_release(bug).then_some(bug.id),
        None => row.finding.map(|(name, _)| name),
    };
    let rows = KNOWN_FAILURES.iter();
    rows.filter(is_match).filter_map(name).collect()
}
