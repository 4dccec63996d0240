//! The table of `docs/rpcs.md` must agree with the APIs of the code, and the page's claims about `drive` must hold.

use std::fs;

use kraftsim_tests::repository::root;
use kraftsim_tests::schedules::ours;
use protocol::wire::Api;
use releases::Release;
use serde_json::{Value, json};

use crate::support::assert_contains;

fn page() -> String {
    fs::read_to_string(root().join("docs/rpcs.md")).unwrap()
}

/// The name, key and server of each RPC that a page calls modelled.
fn modelled(page: &str) -> Vec<[String; 3]> {
    let rows = page
        .lines()
        .map(|line| line.split('|').map(str::trim).collect::<Vec<_>>());
    let rows =
        rows.filter(|cells| cells.len() > 4 && cells[1].starts_with('`') && cells[4] == "yes");
    rows.map(|cells| [cells[1].trim_matches('`'), cells[2], cells[3]].map(str::to_owned))
        .collect()
}

fn in_code() -> Vec<[String; 3]> {
    let row = |api: Api| {
        let server = if matches!(api, Api::Raft(_)) {
            "raft"
        } else {
            "controller"
        };
        [api.name(), &api.code().to_string(), server].map(str::to_owned)
    };
    Api::all().map(row).collect()
}

#[test]
fn the_table_has_exactly_the_apis_of_the_code() {
    assert_eq!(modelled(&page()), in_code());
}

#[test]
fn a_wrong_row_is_noticed() {
    for (right, wrong) in [
        ("| 30 | controller | yes", "| 30 | controller | no"),
        ("| 33 | controller | no", "| 33 | controller | yes"),
        ("| 52 | raft", "| 25 | raft"),
    ] {
        assert_ne!(
            modelled(&page().replace(right, wrong)),
            in_code(),
            "{wrong}"
        );
    }
}

/// The answers to a command on an active controller.
fn answers(command: Value) -> String {
    let schedule = [
        json!({ "cmd": "init", "nodes": [1], "trace": true }),
        json!({ "cmd": "run", "ms": 5000, "until": { "active": true } }),
        command,
        json!({ "cmd": "run", "ms": 100 }),
        json!({ "cmd": "log", "node": 1 }),
    ];
    Value::from(ours(Release::V4_4_0, &schedule)).to_string()
}

#[test]
fn the_example_creates_an_acl() {
    let page = page();
    let example = page.lines().find(|line| line.trim().starts_with('{'));
    let responses = answers(serde_json::from_str(example.unwrap()).unwrap());
    assert_contains(&responses, "ACCESS_CONTROL_ENTRY_RECORD");
}

#[test]
fn no_answer_repeats_a_salted_password() {
    for (password, expected) in [
        ("aHVudGVyMg==", "USER_SCRAM_CREDENTIAL_RECORD"),
        ("hunter2!", "`saltedPassword` has a wrong value"),
    ] {
        let upsertion = json!({ "name": "a", "mechanism": 1, "iterations": 4096, "salt": "", "saltedPassword": password });
        let responses = answers(json!({
            "cmd": "controller", "node": 1, "op": "alterUserScramCredentials",
            "request": { "deletions": [], "upsertions": [upsertion] },
        }));
        assert!(
            responses.contains(expected) && !responses.contains(password),
            "{responses}"
        );
    }
}
