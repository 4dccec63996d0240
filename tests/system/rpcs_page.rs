//! Tests that the table in `docs/rpcs.md` lists exactly the implemented APIs, and that its example command for `kraftsim drive` works.

use kraftsim_tests::schedules::simulate_schedule;
use protocol::wire::Api;
use releases::Release;
use serde_json::{Value, json};

use crate::support::{assert_contains, read_repo_file};

fn read_rpcs_page() -> String {
    read_repo_file("docs/rpcs.md")
}

/// Returns the name, the API key and the handler ("raft" or "controller") of each RPC that the table marks as implemented.
fn documented_apis(page: &str) -> Vec<[String; 3]> {
    let rows = page
        .lines()
        .map(|line| line.split('|').map(str::trim).collect::<Vec<_>>());
    let rows =
        rows.filter(|cells| cells.len() > 4 && cells[1].starts_with('`') && cells[4] == "yes");
    rows.map(|cells| [cells[1].trim_matches('`'), cells[2], cells[3]].map(str::to_owned))
        .collect()
}

fn implemented_apis() -> Vec<[String; 3]> {
    let row = |api: Api| {
        let handler = if matches!(api, Api::Raft(_)) {
            "raft"
        } else {
            "controller"
        };
        [api.name(), &api.code().to_string(), handler].map(str::to_owned)
    };
    Api::all().map(row).collect()
}

#[test]
fn the_table_has_exactly_the_apis_of_the_code() {
    assert_eq!(documented_apis(&read_rpcs_page()), implemented_apis());
}

#[test]
fn a_wrong_row_is_detected() {
    for (correct_row, wrong_row) in [
        ("| 30 | controller | yes", "| 30 | controller | no"),
        ("| 58 | controller | live", "| 58 | controller | yes"),
        ("| 52 | raft", "| 25 | raft"),
    ] {
        assert_ne!(
            documented_apis(&read_rpcs_page().replace(correct_row, wrong_row)),
            implemented_apis(),
            "{wrong_row}"
        );
    }
}

/// Sends a `drive` command to an active controller, and returns all responses as JSON text.
fn responses_to(command: Value) -> String {
    let schedule = [
        json!({ "cmd": "init", "nodes": [1], "trace": true }),
        json!({ "cmd": "run", "ms": 5000, "until": { "active": true } }),
        command,
        json!({ "cmd": "run", "ms": 100 }),
        json!({ "cmd": "log", "node": 1 }),
    ];
    Value::from(simulate_schedule(Release::V4_4_0, &schedule)).to_string()
}

#[test]
fn the_example_creates_an_acl() {
    let page = read_rpcs_page();
    let example = page.lines().find(|line| line.trim().starts_with('{'));
    let responses = responses_to(serde_json::from_str(example.unwrap()).unwrap());
    assert_contains(&responses, "ACCESS_CONTROL_ENTRY_RECORD");
}

#[test]
fn no_response_echoes_a_salted_password() {
    for (password, expected) in [
        ("aHVudGVyMg==", "USER_SCRAM_CREDENTIAL_RECORD"),
        ("hunter2!", "`saltedPassword` has a wrong value"),
    ] {
        let upsertion = json!({ "name": "a", "mechanism": 1, "iterations": 4096, "salt": "", "saltedPassword": password });
        let responses = responses_to(json!({
            "cmd": "controller", "node": 1, "op": "alterUserScramCredentials",
            "request": { "deletions": [], "upsertions": [upsertion] },
        }));
        assert!(
            responses.contains(expected) && !responses.contains(password),
            "{responses}"
        );
    }
}
