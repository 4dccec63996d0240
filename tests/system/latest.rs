//! Tests the profile `latest`, which is the default of every search.
//!
//! Its seeds change between releases, so no test relies on what one of them does.
#![cfg(feature = "full-tests")]

use kraftsim_tests::bug_search::first_seed;
use kraftsim_tests::cli::{run_line, unwrapped};
use kraftsim_tests::repository::{files, root};
use serde_json::{Value, json};

use crate::support::elements;

fn report(options: &str) -> Value {
    run_line(&format!("explore --no-failures --jobs 1 --json {options}")).json()
}

#[test]
fn latest_is_the_default_whatever_the_other_options_are() {
    for options in [
        "--seeds 1",
        "--for 1ms",
        "--for 1ms --seeds 1..3",
        "--seeds 1 --from 4.3.1",
    ] {
        let report = report(options);
        assert_eq!(report["profile"], "latest", "{options}");
        assert_eq!(report["revision"], campaign::REVISION, "{options}");
    }
    run_line("explore --from 4.3.1 --profile tiny").assert_err(2, "leave out --profile");
    for name in ["all", "full"] {
        run_line(&format!("explore --profile {name}")).assert_err(2, "`latest`");
    }
}

#[test]
fn a_seed_has_the_same_run_in_its_own_profile() {
    let mixed = report("--seeds 1 --with MUTANT-VOTE-WRITTEN-IN-PLACE");
    let description = mixed["failures"][0]["drawn"].as_str().unwrap();
    let (profile, _) = description.split_once(':').unwrap();
    let alone = report(&format!(
        "--{profile} --seeds 1 --with MUTANT-VOTE-WRITTEN-IN-PLACE"
    ));
    assert_eq!(alone["hash"], mixed["hash"]);
}

#[test]
fn a_search_has_the_bugs_that_a_deletion_triggers() {
    let (seed, _) = first_seed("--profile chaos3 --accept none", |report| {
        elements(&report["known_bugs_hit"]).any(|bug| bug["name"] == "CONFIG-OF-A-DELETED-TOPIC")
    });
    let line = format!("explore --profile chaos3 --no-failures --seed {seed}");
    run_line(&line).assert_out(1, "CONFIG-OF-A-DELETED-TOPIC");
}

#[test]
fn the_bugs_that_some_seeds_switch_off_are_named() {
    let (options, bug) = ("--profile bootstrap", "KAFKA-21657");
    first_seed(options, |report| report["switched_off"] == json!({}));
    let (seed, found) = first_seed(options, |report| report["switched_off"] != json!({}));
    assert_eq!(
        found["switched_off"][bug],
        json!({"seeds": 1, "first_seed": seed})
    );
    let out = run_line(&format!("explore {options} --no-failures --seed {seed}")).out;
    let out = unwrapped(&out);
    assert!(
        out.contains("1 ran without some known bugs") && out.contains(bug),
        "{out}"
    );
    for option in ["--with", "--without"] {
        let report = report(&format!("{options} --seed {seed} {option} {bug}"));
        assert_eq!(report["switched_off"][bug], Value::Null, "{option}");
    }
}

#[test]
fn shards_of_another_revision_are_not_merged() {
    let folder = tempfile::tempdir().unwrap();
    for (number, options) in ["--new-only", "--from 4.3.1 --accept all"]
        .into_iter()
        .enumerate()
    {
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
        "explore --from 4.3.1 --voters 1 --seeds 1..3 --no-failures".to_owned(),
        format!("sweep {} --only crashes", scenario.display()),
    ] {
        let output = run_line(&format!("{search} --with KAFKA-19522"));
        let headline: Vec<_> = output.out.lines().take(3).collect();
        let headline = unwrapped(&headline.join(" "));
        assert!(
            headline.contains("KAFKA-19522 changed no run"),
            "{}",
            output.out
        );
    }
    let effective =
        report("--profile bootstrap --seeds 1..4 --with MUTANT-ZERO-CHECKPOINT-IGNORED");
    assert_eq!(effective["rules_not_consulted"], json!([]));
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

/// KAFKA-18106 is so common on 3.9.2 that any generator soon shows it.
#[test]
fn a_list_of_accepted_causes_is_exact() {
    let accepting = |cause: &str, seed: u64| {
        report(&format!(
            "--profile latest --kafka 3.9.2 --seed {seed} --accept {cause}"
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
