//! Tests that searches name the bugs that kraftsim 0.1.3 overlooked, and keep their exit status.

use kraftsim_tests::cli::{run_cli, run_line};
use kraftsim_tests::repository::root;
use releases::{BugProperty, KNOWN_BUGS};

#[test]
fn explore_accepts_a_former_rule_unless_it_is_injected_or_nothing_is_accepted() {
    let explore = "explore --profile brokers --kafka 3.9.2 --seeds 12 --jobs 1 --no-failures";
    for (options, code) in [
        ("", 0),
        ("--new-only", 0),
        ("--accept sole-voter-killed-while-voting", 0),
        ("--accept none", 1),
        ("--with KAFKA-18106", 1),
    ] {
        run_line(format!("{explore} {options}").trim()).assert_out(code, "KAFKA-18106");
    }
    let fixed = run_line(&format!("{explore} --without KAFKA-18106"));
    fixed.assert_code(0);
    assert!(!fixed.out.contains("KAFKA-18106 in"), "{}", fixed.out);
}

#[test]
fn the_scenario_of_a_former_rule_fails_without_its_expectations_and_names_the_bug() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("input.scenario");
    for bug in KNOWN_BUGS
        .iter()
        .filter(|bug| bug.has(BugProperty::FormerRule))
    {
        let Some(scenario) = bug.scenario.filter(|path| path.contains("museum")) else {
            continue;
        };
        let text = std::fs::read_to_string(root().join(scenario)).unwrap();
        let lines = text
            .lines()
            .filter(|line| !line.starts_with("expect") && !line.starts_with('|'));
        std::fs::write(&path, lines.collect::<Vec<_>>().join("\n")).unwrap();
        run_cli(&["run", path.to_str().unwrap()]).assert_out(1, &format!("this is {bug}"));
    }
}
