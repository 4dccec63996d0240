//! Tests when `explore` uses the profile `latest`, and what it accepts then.
//!
//! Its seeds change between releases, so no test relies on what one of them does.
#![cfg(feature = "full-tests")]

use campaign::{AcceptedBugs, Campaign, LATEST_REVISION};
use kraftsim::Release;
use kraftsim_tests::cli::run_line;
use kraftsim_tests::repository::{files, root};
use search::explore::{BugOverrides, Exploration, Profile, keeps_frozen_run};
use serde_json::{Value, json};

use crate::support::elements;

fn report(options: &str) -> Value {
    run_line(&format!("explore --no-failures --jobs 1 --json {options}")).json()
}

#[test]
fn only_a_time_limit_without_seeds_and_profile_selects_latest() {
    for (options, profile) in [
        ("--for 1ms", "latest"),
        ("--for 1ms --from 4.3.1", "latest"),
        ("--for 1ms --seeds 1..3", "all"),
        ("--for 1ms --seeds 1..3 --from 4.3.1", "upgrade"),
        ("--for 1ms --profile all", "all"),
        ("--seeds 1..3", "bootstrap"),
    ] {
        let report = report(options);
        assert_eq!(report["profile"], profile, "{options}");
        assert_eq!(
            report["revision"].is_u64(),
            profile == "latest",
            "{options}"
        );
    }
    assert_eq!(run_line("explore --from 4.3.1 --profile all").code, 2);
}

#[test]
fn some_seeds_keep_their_run_of_all() {
    let is_same = |seed: u64| {
        let [latest, all] = ["latest", "all"]
            .map(|profile| report(&format!("--profile {profile} --seeds {seed}"))["hash"].clone());
        latest == all
    };
    let frozen: Vec<u64> = (1..)
        .filter(|seed| keeps_frozen_run(*seed))
        .take(3)
        .collect();
    assert!(frozen.into_iter().all(is_same));
    assert!(!(1..6).all(is_same));
}

#[test]
fn as_a_default_it_fails_for_known_bugs_only_in_the_runs_of_the_earlier_default() {
    let failing_seeds = |is_default: bool, injected: &[&str]| -> Vec<u64> {
        let with = injected.iter().map(|id| (*id).to_owned()).collect();
        let bugs = BugOverrides {
            with,
            without: Vec::new(),
        };
        // On 4.3.1, many seeds with clients show KAFKA-19964. Both kinds of seeds get this frozen generator.
        let runs = Exploration::new(Profile::Admin, &[Release::V4_3_1], bugs).unwrap();
        let campaign = Campaign::from_latest_profiles(
            vec![("new", runs.clone(), 1)],
            vec![("old", runs, 1)],
            false,
        );
        let campaign = campaign.accepting(AcceptedBugs::DocumentedExits);
        let campaign = if is_default {
            campaign.accepting_latest_causes()
        } else {
            campaign
        };
        let [frozen, others] = [true, false].map(|is_frozen| {
            (1..)
                .filter(move |seed| keeps_frozen_run(*seed) == is_frozen)
                .take(4)
        });
        frozen
            .chain(others)
            .filter(|seed| campaign.run_seed(*seed, &[]).has_failed())
            .collect()
    };
    let (frozen, others): (Vec<u64>, Vec<u64>) = failing_seeds(false, &[])
        .into_iter()
        .partition(|seed| keeps_frozen_run(*seed));
    assert!(!frozen.is_empty() && !others.is_empty());
    assert_eq!(failing_seeds(true, &[]), frozen);
    assert!(
        !failing_seeds(true, &["KAFKA-19964"])
            .into_iter()
            .all(keeps_frozen_run)
    );
}

#[test]
fn a_resumed_search_keeps_its_profile() {
    for (first_options, profile) in [
        ("--profile all --seeds 1..3", "all"),
        ("--for 1ms", "latest"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let line = format!(
            "explore --resume --new-only --json --failures {}",
            folder.path().display()
        );
        assert_eq!(run_line(&format!("{line} {first_options}")).code, 0);
        assert_eq!(
            run_line(&format!("{line} --for 1ms")).json()["profile"],
            profile
        );
    }
}

#[test]
fn shards_of_another_revision_are_not_merged() {
    let folder = tempfile::tempdir().unwrap();
    for (number, options) in ["--new-only", "--from 4.3.1"].into_iter().enumerate() {
        let file = folder.path().join(format!("{number}.json"));
        let shard = format!(
            "explore --profile latest --seeds 1..3 {options} --shard 1/1 --out {}",
            file.display()
        );
        assert_eq!(run_line(&shard).code, 0);
        let merge = format!("merge --no-failures --json {}", file.display());
        let direct = report(&format!("--profile latest --seeds 1..3 {options}"));
        assert_eq!(run_line(&merge).json()["hash"], direct["hash"]);
        let mut stored: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
        stored["options"]["revision"] = json!(0);
        std::fs::write(&file, stored.to_string()).unwrap();
        assert_eq!(run_line(&merge).code, 2);
    }
}

#[test]
fn the_first_line_of_every_search_names_an_injected_bug_that_changed_no_run() {
    let scenario = root().join("simulations/kip-1170");
    let scenario = files(&scenario, &[".scenario"]).remove(0);
    for search in [
        "explore --profile tiny --seeds 1..4 --no-failures".to_owned(),
        "explore --profile upgrade --seeds 1..3 --no-failures".to_owned(),
        format!("sweep {} --only crashes", scenario.display()),
    ] {
        let output = run_line(&format!("{search} --with KAFKA-19522"));
        let headline: Vec<_> = output.out.lines().take(3).collect();
        let headline = kraftsim_tests::cli::unwrapped(&headline.join(" "));
        assert!(
            headline.contains("KAFKA-19522 changed no run"),
            "{}",
            output.out
        );
    }
    let effective = report("--seeds 1..4 --with MUTANT-ZERO-CHECKPOINT-IGNORED");
    assert_eq!(effective["rules_not_consulted"], json!([]));
}

/// Shards and resume files of the last release must not be mixed with other runs of the same seeds.
#[test]
fn the_revision_of_the_last_release_is_kept_only_with_its_runs() {
    let (version_in_progress, released_revision) = ("0.1.5", 3);
    assert_eq!(
        version_in_progress,
        env!("CARGO_PKG_VERSION"),
        "record the revision and the hashes of the release here"
    );
    assert!(LATEST_REVISION >= released_revision);
    for (options, released_hash) in [
        ("--seeds 1..31 --new-only", "d1607ccda33cae88"),
        ("--seeds 1..7 --from 3.9.2", "10ec786b9eb9bd2a"),
    ] {
        let report = report(&format!("--profile latest {options}"));
        assert!(
            report["revision"] != released_revision || report["hash"] == released_hash,
            "the seeds of latest have changed: raise LATEST_REVISION"
        );
    }
}

#[cfg(feature = "long-tests")]
#[test]
fn a_search_finds_a_bug_that_only_the_pedantic_checks_show() {
    let is_found = |first: u64| {
        let options = "--profile latest --new-only --with VOTER-UPDATE-SPINS";
        let report = report(&format!("{options} --seeds {first}..{}", first + 100));
        elements(&report["distinct"]).any(|row| row["known_bugs"] == json!(["VOTER-UPDATE-SPINS"]))
    };
    assert!((1..10_000).step_by(100).any(is_found));
}

/// Other profiles accept KAFKA-18106 with any list. It is so common on 3.9.2 that any generator soon shows it.
#[test]
fn a_list_of_accepted_causes_is_exact() {
    let accepting = |cause: &str, seed: u64| {
        report(&format!(
            "--profile latest --kafka 3.9.2 --seeds {seed} --accept {cause}"
        ))
    };
    let fails_only_for_the_bug = |seed: &u64| {
        let report = accepting("KAFKA-19489", *seed);
        let mut failures = elements(&report["distinct"]);
        report["passed"] == false && failures.all(|row| row["known_bugs"] == json!(["KAFKA-18106"]))
    };
    let seed = (1..=200).find(fails_only_for_the_bug).unwrap();
    assert_eq!(accepting("KAFKA-18106", seed)["passed"], true);
}

#[test]
fn a_pass_with_an_injected_bug_says_if_only_pedantic_would_report_it() {
    let warns = |bug: &str| {
        let line = format!("explore --profile tiny --seeds 1..2 --no-failures --with {bug}");
        run_line(&line).err.contains("`pedantic`")
    };
    assert!(warns("KAFKA-19975") && !warns("KAFKA-15665"));
}
