//! Tests the timing-dependent outcomes of real Kafka. Every recorded result must occur with some seed, no other result may
//! occur, and a seed must always give the same result.

use std::collections::BTreeSet;
use std::fs;

use engine::observer::EventData;
use kraftsim_tests::agree::Kraftsim;
use kraftsim_tests::cli::unpack_golden;
use kraftsim_tests::repository::root;
use kraftsim_tests::tier;
use serde::Deserialize;
use serde_json::Value;

use crate::support::{outcome_of, read_repo_file};

/// Repeated starts of a real controller on the directory `phase-2/node-1` of the recording `g-zero-scram-4.0.2`. The metadata
/// loader finds a log without metadata.version, and the process exits.
#[derive(Debug, Deserialize)]
struct RecordedStarts {
    release: String,
    #[serde(rename = "seen")]
    outcomes: Vec<Outcome>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
struct Outcome {
    /// Whether the controller began its activation before the process exited.
    activated: bool,
    /// Final size of the log, which shows whether the activation records were written.
    log_bytes: u64,
}

fn simulate_start(config: &str, release: &str, seed: u64) -> (Outcome, Vec<u8>) {
    let kraftsim = Kraftsim::in_process();
    // `--now` is close to the time of the recording. At a later date, the log would roll and the controller would survive.
    let args = format!("rehearse --now 2026-11-30 --on {release} --seed {seed} --json -c");
    let mut args: Vec<String> = args.split(' ').map(str::to_owned).collect();
    args.push(config.to_owned());
    let output = kraftsim.run(&args);
    let document: Value = serde_json::from_slice(&output.out).expect("a document is printed");
    let phase = &document["phases"][0];
    assert_eq!(phase["outcome"], "exited", "seed {seed} on {release}");
    let batches = phase["log"]["1"].as_array().into_iter().flatten();
    let outcome = Outcome {
        activated: phase["nodes"]["1"]["bootstrap_source"] != "none",
        log_bytes: batches.filter_map(|batch| batch["size"].as_u64()).sum(),
    };
    (outcome, output.out)
}

#[test]
#[cfg(feature = "full-tests")]
fn activation_races_with_the_exit_after_a_loader_fault() {
    let recorded = root().join("tests/kafka-recordings/samples/chance/loader-fault.json");
    let recorded = fs::read_to_string(recorded).expect("the fixture exists");
    let recorded: Vec<RecordedStarts> =
        serde_json::from_str(&recorded).expect("the fixture is valid");
    assert_eq!(recorded.len(), 2);
    let tmp = unpack_golden("g-zero-scram-4.0.2");
    let config = tmp.config("phase-2/node-1");
    for starts in recorded {
        let release = starts.release;
        let recorded: BTreeSet<Outcome> = starts.outcomes.into_iter().collect();
        assert_eq!(
            recorded.len(),
            3,
            "{release}: the activation is absent, started or written"
        );
        let mut simulated_outcomes = BTreeSet::new();
        for seed in 1..=64 {
            let (outcome, document) = simulate_start(&config, &release, seed);
            let second_run = simulate_start(&config, &release, seed);
            assert_eq!(
                (outcome.clone(), document),
                second_run,
                "seed {seed} on {release}"
            );
            simulated_outcomes.insert(outcome);
            if simulated_outcomes == recorded && !cfg!(feature = "long-tests") {
                break;
            }
        }
        assert_eq!(simulated_outcomes, recorded, "{release}");
    }
}

/// Repeated starts of three real controllers whose log has a committed metadata.version that their release does not support.
#[derive(Deserialize)]
struct RecordedExits {
    release: String,
    level: i16,
    /// The number of controllers that exited in each start.
    exits: Vec<usize>,
}

/// A follower survives if the leader exits before sending the new high watermark.
#[test]
fn two_or_three_controllers_exit_on_a_record_that_is_fatal_for_all() {
    let recorded = read_repo_file("tests/kafka-recordings/samples/chance/fatal-record.json");
    for RecordedExits {
        release,
        level,
        exits,
    } in serde_json::from_str::<Vec<_>>(&recorded).expect("the fixture is valid")
    {
        let simulated = (1..=tier::by_tier(2, 64, 64)).map(|seed| {
            let text = format!(
                "seed {seed}\ncontrollers 1 2 3\nformat all with {release}\nset unstable.feature.versions.enable true\nstart all on 4.4.0\n\
                 run until registered 1 2 3 within 20s\nupgrade-feature metadata.version {level}\nrun 1500ms\ncrash all\n\
                 set unstable.feature.versions.enable false\nstart all on {release}\nrun 30s\n"
            );
            let journal = outcome_of(&text).journal;
            journal.iter().filter(|entry| matches!(entry.data, EventData::Exit(Some(_)))).count()
        });
        let simulated: BTreeSet<usize> = simulated.collect();
        let recorded: BTreeSet<usize> = exits.into_iter().collect();
        assert!(simulated.is_subset(&recorded), "{release}: {simulated:?}");
        assert!(tier::IS_DEFAULT || simulated == recorded, "{release}");
    }
}
