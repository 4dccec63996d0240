//! Tests `explore --guided`.

use std::collections::BTreeSet;

use kraftsim::Release::{V4_3_1, V4_4_0};
use kraftsim::property::{Checker, Error, Generator};
use kraftsim::simulator::search::explore::{BugOverrides, Exploration, Guide, GuidedRun, Profile};
use kraftsim_tests::cli::{run_cli, run_line};
use kraftsim_tests::repository::root;
use serde_json::Value;

use crate::support::outcome_of;

/// Enough seeds for feedback to matter, because it reaches only the plans after the window.
const SEEDS: std::ops::Range<u64> = 1..3 * Guide::WINDOW as u64;

fn report(options: &str) -> Value {
    run_line(&format!("explore --no-failures --json {options}")).json()
}

fn search(max_bytes: usize) -> (Exploration, Vec<GuidedRun>) {
    let exploration =
        Exploration::new(Profile::Bootstrap, &[V4_4_0], BugOverrides::default()).unwrap();
    let mut guide = Guide::new(SEEDS, max_bytes);
    let runs = SEEDS.map(|seed| {
        let mut plan = guide.take(seed).unwrap();
        let run = plan.run(&exploration);
        guide.learn(plan);
        run
    });
    let runs = runs.collect();
    (exploration, runs)
}

/// Runs a printed command again.
fn repeat(command: &Value) -> Value {
    report(
        command
            .as_str()
            .unwrap()
            .strip_prefix("kraftsim explore ")
            .unwrap(),
    )
}

#[test]
fn neither_jobs_nor_memory_change_the_runs() {
    let [one, three] = [1, 3].map(|jobs| {
        report(&format!(
            "--guided --profile tiny --seeds 1..90 --jobs {jobs}"
        ))
    });
    assert!(one["guided"]["continuations"].as_u64() > Some(10));
    assert_eq!(one, three);
    let hashes = |max_bytes| {
        search(max_bytes)
            .1
            .iter()
            .map(|run| run.outcome.hash)
            .collect::<Vec<_>>()
    };
    assert_eq!(hashes(0), hashes(Guide::DEFAULT_MAX_BYTES));
}

#[test]
fn every_continuation_is_a_scenario_within_the_fault_model() {
    let (exploration, runs) = search(Guide::DEFAULT_MAX_BYTES);
    let mut power_losses = 0;
    for run in runs.iter().filter(|run| run.lineage.is_some()) {
        let (seed, text) = (run.outcome.seed, run.outcome.scenario().to_string());
        assert_eq!(
            run.exploration(&exploration).run_seed(seed).hash,
            run.outcome.hash,
            "{seed}"
        );
        assert_eq!(outcome_of(&text).hash, run.outcome.hash, "{text}");
        let nodes = |is_fault: &dyn Fn(&[&str]) -> bool| -> BTreeSet<&str> {
            let lines = text
                .lines()
                .map(|line| line.split(' ').skip(2).collect::<Vec<_>>());
            lines
                .filter(|words| is_fault(words))
                .map(|words| words[1])
                .collect()
        };
        let lose_power = nodes(&|words| words.first() == Some(&"lose-unsynced"));
        let crash_before_sync = nodes(&|words| matches!(words, ["crash", _, "at", ..]));
        assert!(lose_power.is_disjoint(&crash_before_sync), "{text}");
        power_losses += lose_power.len();
    }
    assert!(power_losses > 0);
}

#[test]
fn guidance_finds_what_the_same_seeds_miss_and_prints_how_to_repeat_it() {
    let options = "--profile latest --new-only --with KAFKA-19130 --seeds 301..365";
    assert_eq!(report(options)["failed"], 0);
    let folder = tempfile::tempdir().unwrap();
    let found = run_line(&format!(
        "explore --guided {options} --json --effort 20000 --failures {}",
        folder.path().display()
    ));
    found.assert_code(1);
    let found = found.json();
    assert_eq!(found["distinct"][0]["known_bugs"][0], "KAFKA-19130");
    let failure = &found["failures"][0];
    assert_eq!(repeat(&failure["command"])["failures"][0], *failure);
    let shrunk = format!(
        "{}/shrunk.scenario",
        found["distinct"][0]["folder"].as_str().unwrap()
    );
    run_cli(&["run", &shrunk]).assert_out(1, "KAFKA-19130");
}

#[test]
fn merged_shards_can_repeat_their_continuations() {
    let folder = tempfile::tempdir().unwrap();
    let files = [1, 2].map(|index| {
        let file = folder
            .path()
            .join(format!("{index}.json"))
            .display()
            .to_string();
        let options = "--guided --profile tiny --with MUTANT-VOTE-NOT-STORED --seeds 1..13";
        run_line(&format!("explore {options} --shard {index}/2 --out {file}")).assert_code(1);
        file
    });
    let merged = run_line(&format!("merge {} --no-failures --json", files.join(" "))).json();
    let mut failures = merged["failures"].as_array().unwrap().iter();
    let continued = failures
        .rfind(|failure| failure["command"].as_str().unwrap().contains("--continue"))
        .unwrap();
    assert_eq!(
        repeat(&continued["command"])["failures"][0]["hash"],
        continued["hash"]
    );
}

#[test]
fn the_library_and_the_program_continue_the_same_upgrade_paths() {
    let generator = Generator::new([V4_3_1], [V4_4_0]).latest();
    let checker = Checker::accepting_known_hazards();
    let states = checker.check_guided(&generator, 1..9).unwrap();
    let program = report("--guided --from 4.3.1 --to 4.4.0 --seeds 1..9");
    assert!(states > 0 && program["passed"] == true);
    assert_eq!(program["guided"]["states"], states);
    let failed = checker
        .with_bug("MUTANT-VOTE-NOT-STORED")
        .check_guided(&generator, 1..9);
    assert!(matches!(
        failed,
        Err(Error::Failed(_) | Error::ContinuationFailed(_))
    ));
}

#[test]
fn bad_options_are_refused() {
    for options in [
        "--guided --profile upgrade",
        "--guided --resume",
        "--guided --max-memory 10MB",
        "--guided --max-memory lots",
        "--max-memory 1GB",
        "--continue 17",
        "--continue start-1 --profile upgrade",
    ] {
        run_line(&format!("explore --no-failures {options}")).assert_code(2);
    }
}

#[test]
fn guidance_knows_no_bug() {
    let folder = root().join("crates/search/src/explore");
    for file in [
        "guide",
        "corpus",
        "plan",
        "continuation/abstraction",
        "continuation/metadata_abstraction",
        "continuation/step",
    ] {
        let source = std::fs::read_to_string(folder.join(format!("{file}.rs"))).unwrap();
        for name in [
            "KnownBug",
            "KNOWN_",
            "Mutant",
            "known_failures",
            "Precondition",
        ] {
            assert!(!source.contains(name), "{file} uses {name}");
        }
    }
}
