//! Compares each response of `kraftsim drive` with the response that real Kafka classes (the oracle) gave to the same JSON command.

use std::path::PathBuf;

use cli::drive::schedule::{ScheduleLine, ScheduleSession};
use kraftsim_tests::repository;
use kraftsim_tests::schedules::{
    Recording, first_difference, is_unsupported_command, simulate_schedule,
};
use kraftsim_tests::tier::by_tier;
use rayon::prelude::*;
use releases::Release;
use serde_json::{Value, json};

/// Replays a schedule (a list of `drive` commands), and asserts that the responses match the recording. Returns the response count.
fn assert_replays(name: &str, recording: &Recording) -> usize {
    let actual = simulate_schedule(recording.release, &recording.schedule);
    let first_unsupported = actual.iter().position(is_unsupported_command);
    assert_eq!(
        first_unsupported.map(|index| &recording.schedule[index]),
        None,
        "{name}"
    );
    if let Some(difference) = first_difference(&recording.responses, &actual) {
        let command = &recording.schedule[difference.index];
        panic!("{name}, {command}\n{difference}");
    }
    actual.len()
}

#[test]
fn oracle_schedules_match_their_recorded_responses() {
    let folder = repository::root().join("oracle").join("schedules");
    let mut compared_count = 0;
    for path in repository::files(&folder.join("answers"), &[".jsonl"]) {
        let name = path.file_stem().unwrap().to_string_lossy().into_owned();
        let (schedule_name, _) = name.split_once('@').unwrap();
        let schedule_path = folder.join(format!("{schedule_name}.jsonl"));
        let recording = Recording::from_files(&schedule_path, &path).unwrap();
        compared_count += assert_replays(&name, &recording);
    }
    assert!(compared_count > 100, "{compared_count} responses compared");
}

#[test]
fn random_schedules_match_their_recorded_responses() {
    let folder: PathBuf = repository::root().join("tests/kafka-recordings/samples/schedules");
    let files = repository::files(&folder, &[".jsonl.gz"]);
    assert!(files.len() >= 10, "recordings are missing");
    // A few very long recordings take half of the time, so only the long tier replays them.
    let max_bytes = by_tier(8 << 10, 64 << 10, u64::MAX);
    let files: Vec<&PathBuf> = files
        .iter()
        .filter(|path| path.metadata().unwrap().len() <= max_bytes)
        .collect();
    files.par_iter().for_each(|path| {
        let name = path.file_name().unwrap().to_string_lossy();
        let recordings = Recording::read_all(path).unwrap();
        assert!(!recordings.is_empty(), "{name} is empty");
        for (number, recording) in (1..).zip(&recordings) {
            let name = format!("{name}, recording {number}");
            assert_eq!(assert_replays(&name, recording), recording.schedule.len());
        }
    });
}

#[test]
fn one_changed_number_is_detected() {
    let path =
        repository::root().join("tests/kafka-recordings/samples/schedules/five@4.4.0.jsonl.gz");
    let mut recording = Recording::read(&path).unwrap();
    let actual = simulate_schedule(recording.release, &recording.schedule);
    assert!(first_difference(&recording.responses, &actual).is_none());
    let has_poll_delay = |response: &&mut Value| response["next_poll_within"].as_i64() > Some(1);
    let response = recording.responses.iter_mut().find(has_poll_delay).unwrap();
    response["next_poll_within"] = Value::from(1);
    assert!(first_difference(&recording.responses, &actual).is_some());
}

#[test]
#[cfg(feature = "full-tests")]
fn the_controller_resigns_on_exactly_ten_thousand_records() {
    let path = repository::root().join("oracle/findings/ten-thousand-records.jsonl");
    let schedule = std::fs::read_to_string(path).unwrap();
    let last_epoch = |schedule: &str| {
        let mut session = ScheduleSession::new(Release::V4_4_0.rules());
        let responses = schedule
            .lines()
            .filter_map(|line| session.line(&ScheduleLine::Whole(line.to_owned())));
        responses.collect::<Vec<_>>().pop().unwrap()["nodes"][0]["epoch"].clone()
    };
    assert!(last_epoch(&schedule).as_i64() > Some(1));
    assert_eq!(last_epoch(&schedule.replace("4999", "4998")), 1);
}

#[test]
fn a_known_bug_violates_an_invariant_in_a_schedule() {
    let path = repository::root().join("oracle/schedules/kafka-20839.jsonl");
    let schedule = std::fs::read_to_string(path).unwrap();
    let violated_invariants = |release: Release| {
        let mut session = ScheduleSession::new(release.rules());
        for line in schedule.lines() {
            session.line(&ScheduleLine::Whole(line.to_owned()));
        }
        let violations = session.violations().iter();
        violations
            .map(|violation| violation.id)
            .collect::<std::collections::BTreeSet<_>>()
    };
    assert_eq!(violated_invariants(Release::V3_9_2), ["BOOT-1"].into());
    assert!(violated_invariants(Release::V4_4_0).is_empty());
}

#[test]
fn the_clock_is_bounded() {
    let init = r#"{"cmd":"init","nodes":[1],"quorum":"static"}"#;
    let invalid_commands = [
        r#"{"cmd":"advance","ms":9223372036854775807}"#,
        r#"{"cmd":"advance","ms":-9223372036854775808}"#,
        r#"{"cmd":"run","ms":1000,"step":0}"#,
        r#"{"cmd":"run","ms":1000,"step":-1}"#,
    ];
    for command in invalid_commands {
        let schedule = [init, command, r#"{"cmd":"advance","ms":1}"#]
            .map(|line| serde_json::from_str(line).expect("a command is JSON"));
        let responses = simulate_schedule(Release::V4_4_0, &schedule);
        assert_eq!(responses[1]["ok"], false, "{command}");
        assert_eq!(responses[2]["now"], 1_700_000_000_001_i64, "{command}");
    }
}

#[test]
fn the_clock_can_move_back_before_its_initial_time() {
    for release in Release::ALL {
        let mut session = ScheduleSession::new(release.rules());
        let mut send = |command: Value| session.execute(&command);
        send(
            json!({ "cmd": "init", "nodes": [1], "quorum": "static", "seed": 1, "clock": 1_600_000_000_000_i64 }),
        );
        let response = send(json!({ "cmd": "advance", "ms": -3000 }));
        assert_eq!(
            response["now"], 1_599_999_997_000_i64,
            "{release}: {response}"
        );
    }
}
