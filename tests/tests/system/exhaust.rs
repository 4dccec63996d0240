//! Tests `kraftsim exhaust` from the command line.

use kraftsim_tests::cli::{Answer, ask};
use kraftsim_tests::repository::root;

fn exhaust(name: &str, options: &str) -> Answer {
    let file = root().join(format!("simulations/exhaust/{name}.scenario"));
    let words = ["exhaust", file.to_str().unwrap()];
    ask(&words
        .into_iter()
        .chain(options.split(' '))
        .collect::<Vec<_>>())
}

#[test]
fn one_voter_survives_every_crash_in_each_state_of_kip_1170() {
    for state in 1..=4 {
        for release in ["4.3.1", "4.4.0", "kip-1170"] {
            let answer = exhaust(
                &format!("state-{state}-one-voter"),
                &format!("--kafka {release}"),
            );
            assert!(
                answer.code == 0 && answer.out.contains("no violation within these bounds"),
                "{}{}",
                answer.out,
                answer.err
            );
        }
    }
}

#[test]
fn the_counterexample_fails_as_a_scenario_and_holds_without_the_bug() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("found.scenario");
    let file = file.to_str().unwrap();
    let answer = exhaust(
        "first-leader",
        &format!("--crashes 0 --drops 0 --timeouts 2 --write {file}"),
    );
    assert!(
        answer.code == 1 && answer.out.contains("this is KAFKA-20839"),
        "{}",
        answer.out
    );
    let is_violated = |more: &[&str]| {
        let answer = ask(&[&["run", file], more].concat());
        (answer.out + &answer.err).contains("BOOT-1 violated")
    };
    assert!(is_violated(&[]) && !is_violated(&["--without", "KAFKA-20839"]));
}

#[test]
fn a_search_that_reaches_a_limit_is_incomplete() {
    for limit in ["--for 1ms", "--max-memory 1"] {
        let answer = exhaust("state-3-three-voters", limit);
        assert!(
            answer.code == 130
                && answer.out.contains("incomplete")
                && !answer.out.contains("no violation"),
            "{}{}",
            answer.out,
            answer.err
        );
    }
}
