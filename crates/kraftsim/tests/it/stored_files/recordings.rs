//! Recordings of scenarios and of live nodes are replayed to their ends.

use super::{files_of, releases_since};
use crate::workdir::assert_contains;

#[test]
#[cfg(feature = "full-tests")]
fn a_recording_has_the_events_of_its_scenario() {
    let line = "replay simulations/museum/KAFKA-20839.scenario --recorded recording.json";
    for release in releases_since("0.1.0") {
        let files = files_of(release);
        files.expect(line, 0, &[]);

        let recorded = files.read("recording.json");
        for (old, new) in [
            ("node 2 leads epoch 3", "node 2 leads epoch 4"),
            ("of BOOT-1", "of BOOT-2"),
        ] {
            files.write("recording.json", recorded.replace(old, new));
            files.expect(line, 1, &[new]);
        }
    }
    let line = "replay simulations/kip-1170/state-4-dynamic-on-4.4.0.scenario --recorded recording-lan.json";
    let reason = "An earlier release made this recording";
    files_of("0.1.5").expect(line, 1, &["after 21 events in common", reason]);
}

#[test]
fn a_live_recording_without_brokers_has_the_same_outputs() {
    for release in releases_since("0.1.1") {
        let files = files_of(release);
        for node in 1..=3 {
            let name = format!("live/{node}.jsonl");
            let steps = files.read(&name).matches('\n').count() - 1;
            let summary = format!("the same outputs: {steps} steps");
            files.expect(&format!("live --replay {name}"), 0, &[&summary]);
        }
    }
}

/// The rack in a registration record was corrected, which changes the checksum of its batch.
#[test]
fn a_live_recording_agrees_up_to_a_registration_and_is_replayed_to_its_end() {
    let files = files_of("0.1.5");
    let steps = files.read("live/broker.jsonl").matches('\n').count() - 1;
    let (_, text) = files.output("live --replay live/broker.jsonl --report page.html");
    assert_contains(&text, &format!(" {steps} steps"));
    assert_contains(&text, "node 1 exits: stopped");
    assert_contains(&files.read("page.html"), &format!(" {steps} steps"));
}

#[test]
fn only_a_live_recording_of_another_model_is_replayed_past_a_difference() {
    let files = files_of("0.1.5");
    let old = files
        .read("live/1.jsonl")
        .replacen("\"wall_clock_ms\":1", "\"wall_clock_ms\":2", 1);
    let revision = format!("{{\"model_revision\":{},", live::recording::MODEL_REVISION);
    let to_the_end = format!("All {} steps were replayed", old.matches('\n').count() - 1);
    for (recording, is_old) in [(old.replacen('{', &revision, 1), false), (old, true)] {
        files.write("edited.jsonl", recording);
        let text = files.expect("live --replay edited.jsonl", 1, &["other outputs at line"]);
        let is_replayed = crate::common::unwrapped(&text).contains(&to_the_end);
        assert_eq!(is_replayed, is_old, "{text}");
    }
}
