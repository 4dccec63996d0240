//! Rare situations that random runs have met. Correct behaviour must raise no alarm, and a known bug must be named as the cause.
//! Each test shows that its scenario reaches the situation, by the scenario's `expect` lines or by the journal.

use determinism::Time;
use engine::observer::JournalEvent;
use engine::playback::ScenarioOutcome;
use invariants::Symptom;
use kraftsim::EventData;
use records::NodeId;

use crate::stored::{
    causes_of, checkers_after, partition_changes, replay, replay_text, text_of, without_lines,
};
use crate::support::outcome_of;

/// The journal has the high watermarks only if the scenario asks for a timeline.
#[track_caller]
fn replay_with_timeline(name: &str) -> ScenarioOutcome {
    replay_text(&format!("{}timeline\n", text_of(name)))
}

fn events_of(outcome: &ScenarioOutcome, id: i32) -> impl Iterator<Item = (Time, &JournalEvent)> {
    let entries = outcome.journal.iter();
    entries
        .filter(move |entry| entry.node == Some(NodeId(id)))
        .map(|entry| (entry.at, &entry.what))
}

/// The scenario passes, and needs the fix of its `without` line for that.
#[track_caller]
fn assert_fix_prevents(name: &str, invariant: &str) {
    _ = replay(name);
    let unfixed = outcome_of(&without_lines(&text_of(name), "without"));
    let violated: Vec<_> = unfixed
        .violations
        .iter()
        .map(|violation| violation.id)
        .collect();
    assert_eq!(violated, [invariant]);
}

#[test]
fn a_controller_that_is_unregistered_before_the_response_to_its_registration_is_caught_up() {
    _ = replay("rare/unregistered-before-the-response");
}

#[test]
fn a_controller_may_renounce_before_its_own_abort_is_committed() {
    let outcome = replay_with_timeline("rare/renounces-after-its-own-abort");
    let abort = outcome.journal.iter().find(|entry| {
        matches!(&entry.data, EventData::Activation(it) if it.aborted_transaction.is_some())
    });
    let abort = abort.unwrap();
    let next = events_of(&outcome, abort.node.unwrap().0).find(|(at, event)| {
        *at > abort.at
            && matches!(
                event,
                JournalEvent::HighWatermark(_) | JournalEvent::Renounced(_)
            )
    });
    assert!(
        matches!(next, Some((_, JournalEvent::Renounced(_)))),
        "{next:?}"
    );
}

#[test]
fn the_fix_of_late_registration_covers_two_registrations_at_a_paused_controller() {
    assert_fix_prevents("rare/two-registrations-at-a-paused-controller", "LIVE-2");
}

#[test]
fn the_fix_of_refused_upgrade_covers_a_release_version() {
    let name = "rare/refused-update-names-kraft-version";
    _ = replay(name);
    let unfixed = without_lines(&text_of(name), "without");
    let unfixed = outcome_of(&unfixed.replace("kraft.version=0", "kraft.version=1"));
    assert_eq!(unfixed.failures, []);
}

#[test]
fn the_fix_of_old_leader_address_lets_a_voter_catch_up() {
    assert_fix_prevents("rare/leader-has-moved", "LIVE-3");
}

#[test]
fn a_pause_does_not_count_as_time_for_an_activation() {
    _ = replay("rare/leader-paused-before-its-activation");
}

#[test]
fn other_epochs_may_take_the_offsets_of_an_activation() {
    let name = "rare/activation-never-appended";
    let outcome = replay_with_timeline(name);
    let has = |expected: fn(&JournalEvent) -> bool| {
        events_of(&outcome, 3).any(|(_, event)| expected(event))
    };
    assert!(has(|event| matches!(event, JournalEvent::Active(1, _))));
    assert!(!has(|event| matches!(
        event,
        JournalEvent::Truncated { .. }
    )));
    // The activation has three records, from offset 1 on.
    assert!(has(|event| *event == JournalEvent::HighWatermark(4)));
    let checkers = checkers_after(&text_of(name));
    let first_batches = &checkers.logs().committed()[..4];
    assert!(
        first_batches
            .iter()
            .all(|batch| batch.metadata().is_empty())
    );
}

#[test]
fn a_leader_may_count_fetches_from_before_its_pause() {
    _ = replay("rare/fetches-from-before-a-pause");
}

#[test]
fn a_power_loss_may_remove_the_voter_set_that_committed_a_record() {
    let outcome = replay_with_timeline("rare/power-loss-before-a-voter-set-is-synced");
    assert!(events_of(&outcome, 1).any(|(_, event)| *event == JournalEvent::HighWatermark(17)));
}

#[test]
fn a_deposed_controller_may_refuse_a_request() {
    _ = replay("rare/deposed-leader-refuses");
}

#[test]
fn a_deposed_controller_may_accept_a_dry_run() {
    _ = replay("rare/deposed-leader-accepts-a-dry-run");
}

#[test]
fn a_deposed_leader_need_not_resign_when_its_successor_removes_it() {
    _ = replay("rare/deposed-leader-is-removed");
}

#[test]
fn an_assignment_that_moves_nothing_is_the_cause_of_an_emptied_elr() {
    let name = "causes/assignment-moves-nothing";
    assert_eq!(
        causes_of(name),
        [(Symptom::ElrMemberDropped, vec!["ELR-CLEARED-BY-ASSIGNMENT"])]
    );
    let last = partition_changes(&text_of(name)).concat().pop().unwrap();
    assert_eq!(
        (last.directories, last.eligible_leader_replicas),
        (None, Some(Vec::new()))
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_rare_symptom_is_attributed_to_its_bug() {
    for (name, symptom, bug) in [
        (
            "KAFKA-19354-no-progress",
            Symptom::NoProgress,
            "KAFKA-19354",
        ),
        (
            "RECORD-AFTER-CHECKPOINT-exit",
            Symptom::ProcessExits,
            "RECORD-AFTER-CHECKPOINT",
        ),
        (
            "MISSING-EPOCHS-after-a-disk-error",
            Symptom::EpochsIncomplete,
            "MISSING-EPOCHS",
        ),
        (
            "VOTERS-AFTER-TRUNCATION-lost-records",
            Symptom::LeaderIncomplete,
            "VOTERS-AFTER-TRUNCATION",
        ),
        (
            "REFUSED-UPGRADE-wrong-result",
            Symptom::WrongResult,
            "REFUSED-UPGRADE",
        ),
        (
            "loser-of-an-election-restarts",
            Symptom::ProcessExits,
            "vote-left-by-4.x",
        ),
        (
            "static-voter-hears-of-a-new-leader",
            Symptom::ProcessExits,
            "leader-outside-the-voter-set",
        ),
    ] {
        let causes = causes_of(&format!("causes/{name}"));
        assert!(
            causes.iter().any(|(other, _)| *other == symptom)
                && causes.iter().all(|(_, bugs)| *bugs == [bug]),
            "{name}: {causes:?}"
        );
    }
}
