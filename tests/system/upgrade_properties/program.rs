//! Tests `kraftsim explore --from … --to …`, which checks generated upgrade paths.

use kraftsim::Release::{V3_9_2, V4_4_0};
use kraftsim::property::{Checker, Generator, Outcome};
use kraftsim_tests::cli::{CliOutput, run_cli};
use kraftsim_tests::tier;
use serde_json::{Value, json};

use crate::support::{assert_bad_input, assert_contains, elements};

/// A deliberate bug that the simulated controller can be run with.
const MUTANT: &str = "MUTANT-UPGRADE-WITHOUT-MIN-ISR";

fn run_line(line: &str) -> CliOutput {
    run_cli(&shlex::split(line).unwrap())
}

fn run_json(line: &str) -> (u8, Value) {
    let output = run_line(&format!("{line} --json"));
    (output.code, output.json())
}

#[test]
fn the_program_and_the_library_agree_on_every_path() {
    let default_checker = Checker::accepting_known_hazards;
    for (options, checker) in [
        (String::new(), default_checker()),
        (
            format!("--with {MUTANT}"),
            default_checker().with_bug(MUTANT),
        ),
        (
            "--with KAFKA-19192".to_owned(),
            default_checker().with_bug("KAFKA-19192"),
        ),
    ] {
        let mut failure_count = 0;
        // The JSON output lists a limited number of failures, so compare 10 seeds at a time.
        for first_seed in (1..=tier::by_tier(10, 10, tier::overnight(20, 200))).step_by(10) {
            let (mut failures, mut passed_count) = (Vec::new(), 0);
            for seed in first_seed..first_seed + 10 {
                match checker.check(&Generator::new([V3_9_2], [V4_4_0]).generate(seed).unwrap()) {
                    Ok(verdict) => passed_count += u64::from(verdict.outcome() == Outcome::Passed),
                    Err(kraftsim::property::Error::Failed(verdict)) => {
                        failures.push(json!([seed, format!("{verdict}\n")]));
                    }
                    Err(error) => panic!("{error}"),
                }
            }
            let (status, result) = run_json(&format!(
                "explore --from 3.9.2 --to 4.4.0 --seeds {first_seed}..{} --no-failures --accept all {options}",
                first_seed + 10
            ));
            let mut reported_failures: Vec<_> = elements(&result["failures"])
                .map(|failure| json!([failure["seed"], failure["outcome"]]))
                .collect();
            reported_failures.sort_by_key(|failure| failure[0].as_u64());
            // There is no verdict if an injected bug changes none of these paths.
            let is_unreached = status == 2 && failures.is_empty() && !options.is_empty();
            assert_eq!(
                (status, &reported_failures, &result["passed_count"]),
                (
                    if is_unreached {
                        2
                    } else {
                        u8::from(!failures.is_empty())
                    },
                    &failures,
                    &json!(passed_count)
                )
            );
            failure_count += failures.len();
        }
        assert_eq!(failure_count > 0, !options.is_empty(), "{options}");
    }
}

#[test]
fn the_last_reversible_step_is_derived_from_simulated_rollbacks() {
    for (options, expected_step) in [
        ("--from 3.9.2 --to 4.4.0", json!("roll")),
        ("--from 4.0.2 --to 4.1.2", json!("roll")),
        ("--from 4.4.0 --to kip-1170", json!("finalization")),
        ("--from 4.3.0 --to 4.3.1", json!("finalization")),
        (
            "--from 3.7.2 --to 4.0.2 --with MUTANT-QUORUM-STATE-TOO-NEW",
            Value::Null,
        ),
    ] {
        let (_, result) = run_json(&format!(
            "explore {options} --seeds 1..41 --voters 1 --no-failures"
        ));
        assert_eq!(
            result["last_reversible_step"], expected_step,
            "{options}: {}",
            result["rollbacks"]
        );
    }
}

#[test]
fn a_failed_path_is_shrunk_printed_once_and_written() {
    let args = "--from 3.9.2 --to 4.4.0 --seeds 5 --accept all";
    let folder = tempfile::tempdir().unwrap();
    let line = format!(
        "explore {args} --with {MUTANT} --effort 2000000 --failures '{}'",
        folder.path().display()
    );
    let printed = run_line(&format!("{line} --verbose")).out;
    assert_eq!(printed.matches(" quorum of 1").count(), 1, "{printed}");
    let (status, result) = run_json(&line);
    let failure = &result["distinct"][0];
    assert!(
        status == 1
            && failure["existed"] == true
            && failure["steps"].as_array().unwrap().len() <= 3,
        "{failure}"
    );
    let run_shrunk = format!(
        "run '{}/shrunk.scenario'",
        failure["folder"].as_str().unwrap()
    );
    run_line(&run_shrunk).assert_code(1);
    run_line(&format!("{run_shrunk} --without {MUTANT} --accept all")).assert_code(0);
}

#[test]
fn merged_shards_and_the_html_report_match_an_unsharded_run() {
    let folder = tempfile::tempdir().unwrap();
    let (args, folder) = (
        "explore --from 3.8.1,3.9.2 --to kip-1170 --seeds 1..9 --accept all",
        folder.path().display(),
    );
    for shard in [1, 2] {
        let line = format!("{args} --shard {shard}/2 --out '{folder}/{shard}'");
        run_line(&line).assert_code(0);
    }
    let unsharded_output = run_line(&format!(
        "{args} --no-failures --report '{folder}/page.html'"
    ))
    .out;
    assert_eq!(
        run_line(&format!("merge --no-failures '{folder}/1' '{folder}/2'")).out,
        unsharded_output
    );
    let page = std::fs::read_to_string(format!("{folder}/page.html")).unwrap();
    let (label, _) = unsharded_output.split_once(": ").unwrap();
    for text in [
        label,
        "3.8.1,3.9.2 to kip-1170: no new failure in 8 paths",
        "until you finalize, upgrade a feature, or format a disk with kip-1170",
        "Before the roll",
    ] {
        assert_contains(&unsharded_output, text);
        assert_contains(&page, text);
    }
}

#[test]
fn the_faults_that_never_triggered_are_counted() {
    let steps =
        "on 4.3.1; voters 1; history None; roll 4.4.0; fault Partition; roll 4.3.1; fault Crash";
    let (_, result) = run_json(&format!(
        "explore --to 4.4.0 --seeds 1..4 --no-failures --steps '{steps}'"
    ));
    assert_eq!(result["faults"], json!({"fired": 3, "unfired": 3}));
}

#[test]
fn impossible_options_are_refused() {
    for options in [
        "--from 4.4.0 --to 3.9.2",
        "--from 3.7.2 --quorum dynamic",
        "--from 3.6.0",
        "--to 4.4.0,",
        "--to any --profile bootstrap",
        "--to any --kafka 4.4.0",
    ] {
        let output = run_line(&format!("explore {options}"));
        assert_bad_input(&output, options);
    }
}
