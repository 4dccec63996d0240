//! Tests the simulated times that `run --seeds` reports.
#![cfg(feature = "full-tests")]

use serde_json::{Value, json};

use crate::support::{Workdir, assert_contains, elements, run_scenario};

const START: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until writable within 20s\n";

fn measurements(text: &str, options: &[&str]) -> Value {
    let output = run_scenario(text, &[options, &["--json"]].concat());
    output.json()["scenarios"][0]["seeds"]["measurements"].clone()
}

#[test]
fn the_figures_are_those_of_the_single_runs_for_any_number_of_jobs() {
    let text = format!("{START}crash leader\nrun until writable within 20s\n");
    // A single run is not measured, but says when it ended.
    let end = |text: &str, seed: u64| {
        let output = run_scenario(text, &["--seed", &seed.to_string(), "--json"]);
        output.json()["scenarios"][0]["simulated_us"]
            .as_u64()
            .unwrap()
    };
    let mut times = (1..=5)
        .map(|seed| end(&text, seed) - end(START, seed))
        .collect::<Vec<_>>();
    times.sort_unstable();
    let expected = json!({"count": 5, "failed": 0, "min": times[0], "median": times[2], "p99": times[4], "max": times[4]});
    let result = measurements(&text, &["--seeds", "5", "--jobs", "1"]);
    assert_eq!(
        result["waits"][1],
        json!({"line": 8, "command": "run until writable within 20s", "time_us": expected})
    );
    assert_eq!(result["unwritable_us"], expected);
    let most = |key: &str| result[key]["max"].as_u64().unwrap();
    assert_eq!(most("elections") - most("elections_without_winner"), 2);
    assert_eq!(
        result,
        measurements(&text, &["--seeds", "5", "--jobs", "3"])
    );
}

#[test]
fn a_line_inside_repeat_has_one_row_for_all_its_executions() {
    let text = format!("{START}repeat 3\nroll\nrun 1s\nend\nstop leader\n");
    let result = measurements(&text, &["--seeds", "2"]);
    let rows = elements(&result["waits"]).map(|row| json!([row["line"], row["time_us"]["count"]]));
    assert_eq!(rows.collect::<Value>(), json!([[6, 2], [8, 6], [11, 2]]));
}

#[test]
fn timeouts_do_not_improve_the_figures() {
    let text = format!("{START}crash leader\nrun until writable within 3500ms\n");
    let output = run_scenario(&text, &["--seeds", "20", "--json"]).json();
    let seeds = &output["scenarios"][0]["seeds"];
    let (failed, times) = (
        elements(&seeds["failed"]).len(),
        &seeds["measurements"]["waits"][1]["time_us"],
    );
    assert!((1..20).contains(&failed), "{failed}");
    assert_eq!([&times["count"], &times["failed"]], [20, failed]);
    assert!(times["min"].is_u64() && times["p99"].is_null() && times["max"].is_null());
    assert_eq!(seeds["measurements"]["unwritable_us"], *times);
    let printed = run_scenario(&text, &["--seeds", "20"]).out;
    let row = printed
        .lines()
        .find(|line| line.starts_with("line 8: "))
        .unwrap();
    assert_contains(row, &format!("3500ms 20 {failed} "));
    assert!(row.ends_with("unfinished"), "{row}");
    assert_contains(&printed, &format!("in {failed} of 20 seeds"));
}

#[test]
fn an_outage_that_the_end_of_the_scenario_cuts_short_is_reported() {
    let text = format!("{START}crash leader\nrun 1s\n");
    let result = measurements(&text, &["--seeds", "2"]);
    assert_eq!(
        [
            &result["unwritable_us"]["max"],
            &result["outages_cut_short"]
        ],
        [1_000_000, 2]
    );
    let printed = run_scenario(&text, &["--seeds", "2"]).out;
    assert_contains(&printed, "2 of 2 seeds ended without a writable quorum");
}

#[test]
fn a_quorum_that_is_never_writable_has_no_outage_of_zero() {
    let result = measurements(
        "controllers 1 2 3\nstart-time 0s\nformat all\nstart 1\nrun 5s\n",
        &["--seeds", "2"],
    );
    let failed =
        json!({"count": 2, "failed": 2, "min": null, "median": null, "p99": null, "max": null});
    assert_eq!(
        [&result["first_writable_us"], &result["unwritable_us"]],
        [&failed; 2]
    );
}

#[test]
fn the_report_has_the_printed_figures() {
    let folder = Workdir::new();
    folder.write("a.scenario", START);
    let printed = folder.run("run @a.scenario --seeds 4 --report @a.html").out;
    let label = "line 6: run until writable within 20s";
    let cells = printed.lines().find_map(|line| line.strip_prefix(label));
    let mut cells: Vec<_> = cells.unwrap().split_whitespace().collect();
    // The text leaves out a column of zeros.
    cells.insert(1, "0");
    let row = format!("{label}</th><td>{}</td><td><svg ", cells.join("</td><td>"));
    assert!(folder.read("a.html").contains(&row), "{row}");
}
