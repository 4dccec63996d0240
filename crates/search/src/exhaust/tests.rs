use determinism::Time;
use engine::playback::{Options, StopRule};
use itertools::Itertools;
use scenario::parse;

use super::{Bounds, Counterexample, ExhaustiveSearch, SearchResult, Start, StartError};
use crate::InputFiles;
use crate::shrink::trial;
use crate::tests::run_text;

const ONE_NODE: &str = "controllers 1\nstart-time 0s\nformat 1\n";
/// Both followers get the first records in the same instant.
const THREE_NODES: &str = "controllers 1 2 3\nset 1 controller.quorum.election.timeout.ms 100\nformat all\nstart all\n\
                     run until quiet within 10s\nrun until log-end at-least 14 within 1s\nrun 4ms\n";

fn bounds(crashes: u32, drops: u32) -> Bounds {
    Bounds {
        crashes,
        drops,
        ..Bounds::default()
    }
}

fn drops_within(drops: u32, window: Time) -> Bounds {
    Bounds {
        window,
        ..bounds(0, drops)
    }
}

fn try_search(text: &str, bounds: Bounds) -> Result<ExhaustiveSearch, StartError> {
    let scenario = parse(text).unwrap();
    let settings = (&Options::default(), None);
    ExhaustiveSearch::beginning_at(Start::End, &scenario, settings, &InputFiles::new(), bounds)
}

fn search(text: &str, bounds: Bounds) -> ExhaustiveSearch {
    try_search(text, bounds).unwrap()
}

fn counterexample(search: &ExhaustiveSearch, depth: u32) -> Option<Counterexample> {
    let mut all = SearchResult::default();
    (0..search.tasks()).for_each(|task| all.merge(search.search(depth, task, &|| false)));
    all.counterexample
}

#[test]
fn a_counterexample_is_a_scenario_with_the_same_hash() {
    for environment in ["ideal", "lan"] {
        assert_a_power_loss_replays(&format!("environment {environment}\n{ONE_NODE}"));
    }
}

fn assert_a_power_loss_replays(text: &str) {
    let mut bounds = bounds(0, 0);
    bounds.power_losses = 1;
    let search = search(text, bounds);
    assert_eq!(counterexample(&search, 0), None);
    let example = counterexample(&search, 1).unwrap();
    let outcome = run_text(&format!(
        "{text}{}\n",
        example.path.commands.iter().format("\n")
    ));
    assert_eq!(
        (outcome.hash, &outcome.violations[..1]),
        (example.hash, &[example.violation][..])
    );
}

#[test]
fn an_unhealed_scenario_fault_is_a_counterexample_without_deviations() {
    let window = Time::from_millis(2);
    for (fault, invariant) in [
        ("drop fetch-response 1 to 3", "LIVE-3"),
        ("isolate 1\ndrop vote-request", "LIVE-1"),
    ] {
        let bounds = drops_within(0, window);
        let search = search(&format!("{THREE_NODES}{fault}\n"), bounds);
        let example = counterexample(&search, 0);
        let example = example.map(|example| (example.violation.id, example.path.deviations.len()));
        assert_eq!(example, Some((invariant, 0)), "{fault}");
    }
}

#[test]
fn a_stalled_node_in_an_idle_cluster_is_a_counterexample() {
    let violation = |setting: &str, fault: &str, drops| {
        let text = format!(
            "environment ideal\ncontrollers 1 2 3\n{setting}\nformat all\nstart all\nrun until quiet within 20s\n{fault}\n"
        );
        let window = Time::from_millis(600);
        let search = search(&text, drops_within(drops, window));
        let example = counterexample(&search, drops);
        example.map(|example| example.violation.id)
    };
    let without_no_ops = "set metadata.max.idle.interval.ms 0";
    assert_eq!(violation(without_no_ops, "", 1), None);
    assert_eq!(
        violation(
            without_no_ops,
            "try drop any 3 to 1\ntry drop any 3 to 2\ntry drop any 1 to 3\ntry drop any 2 to 3",
            0
        ),
        Some("LIVE-3")
    );
    // With the clock set back, the timer that would retry a lost fetch does not expire.
    assert_eq!(violation("", "clock 3 back 1h", 0), None);
    assert_eq!(violation("", "clock 3 back 1h", 1), Some("LIVE-3"));
}

#[test]
fn a_path_ends_only_when_the_last_follower_has_the_records() {
    let path_length = |delay| {
        let text = format!(
            "{THREE_NODES}delay any 1 to 3 by {delay}\ncreate-acl allow User:a read topic t\n"
        );
        search(&text, bounds(0, 0)).tasks()
    };
    assert!(path_length("900ms") > path_length("1ms") + 5);
}

#[test]
fn a_fault_without_effect_keeps_the_search_from_starting() {
    let starts = |rest| try_search(&format!("{ONE_NODE}{rest}"), bounds(0, 0)).is_ok();
    assert!(starts("") && starts("try isolate all\n") && !starts("isolate all\n"));
}

#[test]
fn a_request_that_finishes_before_the_faults_is_a_warning() {
    let warnings = |prefix| {
        let text = format!(
            "version 5\nenvironment ideal\n{ONE_NODE}start 1\nrun until stable\n{prefix}alter-config cluster set log.retention.ms 9\nexpect active\n"
        );
        let bounds = drops_within(1, Time::from_millis(10));
        search(&text, bounds).warnings.len()
    };
    assert_eq!([warnings("admin "), warnings("")], [1, 0]);
}

#[test]
fn a_stopped_search_is_incomplete() {
    let result = search(ONE_NODE, bounds(1, 0)).search(1, 0, &|| true);
    assert!(result.is_incomplete && result.paths == 0);
}

#[test]
fn an_invalid_start_state_is_refused() {
    let refusal = |rest: &str| try_search(&format!("{ONE_NODE}{rest}"), Bounds::default()).err();
    assert_eq!(refusal("start 1\nrun 200ms\n"), Some(StartError::Settled));
    for rest in ["at 5s crash 1\n", "expect active\nrun 1ms\n"] {
        let is_invalid = matches!(refusal(rest), Some(StartError::Scenario(_)));
        assert!(is_invalid, "{rest}");
    }
}

#[test]
fn a_fingerprint_covers_disk_content_and_messages_in_flight() {
    let fingerprint_after = |rest: &str| {
        let scenario = parse(&format!("{THREE_NODES}{rest}")).unwrap();
        let files = InputFiles::new();
        let run = trial(&scenario, &Options::default(), &files, StopRule::End);
        let mut fingerprint = determinism::Fingerprint::default();
        run.unwrap().run.fingerprint(&mut fingerprint);
        fingerprint.value()
    };
    assert_eq!(fingerprint_after(""), fingerprint_after("quorum\n"));
    assert_ne!(
        fingerprint_after("crash 3\ncorrupt 3:meta.properties at byte 3\n"),
        fingerprint_after("crash 3\ncorrupt 3:meta.properties at byte 4\n")
    );
    assert_ne!(
        fingerprint_after("try delay any 2 to 1 by 1ms next 1\nrun 2ms\n"),
        fingerprint_after("run 2ms\n")
    );
}
