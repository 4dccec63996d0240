//! Tests that the verdict, the journal, the transcript and the hash have the same violations.

use engine::observer::EventData;
use engine::playback::ScenarioOutcome;
use invariants::Symptom;

use crate::stored::{text_of, without_lines};
use crate::support::{outcome_of, read_repo_file};

#[track_caller]
fn assert_symptoms(outcome: &ScenarioOutcome, expected: &[Symptom]) {
    let judged = outcome
        .violations
        .iter()
        .map(|violation| violation.breach.symptom());
    assert_eq!(judged.collect::<Vec<_>>(), expected);
    let journaled = outcome.journal.iter().filter_map(|entry| match entry.data {
        EventData::Violation(_, symptom) => Some(symptom),
        _ => None,
    });
    assert_eq!(journaled.collect::<Vec<_>>(), expected);
}

#[test]
fn a_violation_of_the_final_state_is_in_the_journal_and_in_the_hash() {
    let text = text_of("unseen/snapshot-overdue");
    let unexpected = outcome_of(&without_lines(&text, "expect violation"));
    assert_symptoms(&unexpected, &[Symptom::SnapshotOverdue]);
    // `expect violation` compares the final state before the run ends.
    let expected = outcome_of(&text);
    assert_symptoms(&expected, &[Symptom::SnapshotOverdue]);
    assert_eq!(
        (unexpected.hash, unexpected.hash_with_files),
        (expected.hash, expected.hash_with_files)
    );
}

#[test]
fn a_hash_covers_a_violation_but_not_its_text() {
    let hash_after = |line: &str| outcome_of(&format!("controllers 1\nformat all\n{line}\n")).hash;
    let violated = hash_after("expect active else LIVE-1");
    assert_eq!(violated, hash_after("expect running 1 else LIVE-1"));
    assert_ne!(violated, hash_after("expect active else LIVE-3"));
    assert_ne!(violated, hash_after("expect active"));
}

#[test]
fn a_later_symptom_of_an_expected_violation_changes_only_the_transcript() {
    let text = read_repo_file("simulations/findings/partial-new-partitions.scenario");
    let first = without_lines(&text, "|").replace("release 4.4.0", "release 4.3.1");
    let second = "\nadmin unregister-broker 12\ntry create-partitions a 10020\nrun 1s\n";
    let outcome = outcome_of(&format!("{first}{second}"));
    assert_symptoms(
        &outcome,
        &[
            Symptom::PartitionsPartlyPlaced,
            Symptom::PartitionsPartlyCreated,
        ],
    );
    assert!(outcome.expectations_hold());
    let printed = outcome.printed.concat().join("\n");
    assert_eq!(printed.matches("VIOLATION of LIN-4").count(), 2);
}
