//! Tests that `diagnose` offers no procedure that violates an invariant, and names voter sets that allow two leaders.
#![cfg(feature = "full-tests")]

use itertools::Itertools as _;
use serde_json::{Value, json};

use super::{Incident, causes, recorded_arguments, strings_at};
use crate::workdir::{Workdir, assert_contains, list};

const FIVE_VOTERS: &str = "version 5\nrelease 4.3.1\ncontrollers 1 2 3 4 5\nformat all initial-controllers\nstart all\n\
    make-leader 1\nrun until stable\n";

/// Keeps the five voters in `old`, and in `new` after all but the first `remaining` were removed.
fn shrunk_quorum(remaining: i32) -> Workdir {
    let dir = Workdir::new();
    let removals = (remaining + 1..=5)
        .map(|id| format!("admin remove-voter {id}\n"))
        .join("");
    dir.write("old.scenario", format!("{FIVE_VOTERS}crash all\n"));
    dir.write(
        "new.scenario",
        format!("{FIVE_VOTERS}{removals}run until stable\ncrash all\n"),
    );
    dir.run_ok("run old.scenario new.scenario --keep kept --jobs 1");
    dir
}

/// The options that give the nodes `new` with their latest files, and the nodes `old` as if restored from a backup.
fn mixed(new: &[i32], old: &[i32]) -> String {
    let option = |state, id| format!(" -c kept/{state}/node-{id}/server.properties");
    let new = new.iter().map(|id| option("new", id));
    let nodes: String = new.chain(old.iter().map(|id| option("old", id))).collect();
    format!("--on 4.3.1 --seeds 2 --jobs 1{nodes}")
}

fn status_of_voter_sets(document: &Value) -> Option<&str> {
    let mut problems = list(&document["verdict"]["problems"]).iter();
    problems.find(|problem| problem["text"] == "the voter sets of the nodes allow two leaders")?["status"]
        .as_str()
}

#[test]
fn the_former_voters_join_the_survivor_one_at_a_time() {
    let dir = shrunk_quorum(1);
    let document = dir.json(&format!("diagnose {}", mixed(&[1], &[2, 3, 4, 5])));
    assert_eq!(causes(&document)[0], "other-voters");
    assert_contains(
        document["findings"][0]["description"].as_str().unwrap(),
        "node 1 has the voters {1}, while nodes 2, 3, 4 and 5 have the voters {1, 2, 3, 4, 5}",
    );
    let procedure = &document["procedures"][0];
    assert_eq!(procedure["lossless"], true, "{procedure}");
    let mut steps = strings_at(&procedure["commands"], "action");
    steps.retain(|action| !["stop", "backup"].contains(action));
    assert_eq!(steps[..10], ["start", "wait"].repeat(5), "{procedure}");
    assert_eq!(steps.len(), 14, "four voters are added: {procedure}");
    for procedure in list(&document["procedures"]) {
        assert!(procedure["warnings"].is_null(), "{procedure}");
    }
}

#[test]
fn voter_sets_are_named_only_if_both_sides_can_win() {
    let dir = shrunk_quorum(2);
    for (new, old, order, status) in [
        (&[1, 2][..], &[3, 4, 5][..], "", Some("unhealthy")),
        (&[1, 2], &[3, 4, 5], " --start-order 1,2", Some("warning")),
        // The missing node decides whether the old voters have a majority.
        (&[1, 2], &[3, 4], "", Some("warning")),
        // A node with the newer log votes for none of the old side.
        (&[1, 2, 3], &[4, 5], "", None),
    ] {
        let line = format!("rehearse {}{order}", mixed(new, old));
        assert_eq!(status_of_voter_sets(&dir.json(&line)), status, "{line}");
    }
}

/// Node 7 is node 1 with another `node.id`, and lists itself as a voter.
#[test]
fn a_node_that_cannot_start_is_no_second_leader() {
    let arguments = recorded_arguments("seed-1135");
    let document = Incident::new("seed-1135").json(&format!("rehearse --seeds 1 {arguments}"));
    assert_eq!(status_of_voter_sets(&document), None);
}

/// The brokers were killed, and 3.9.2 lets their new processes keep the leaderships.
#[test]
fn a_bug_that_any_start_hits_is_a_risk_unless_it_is_injected() {
    let incident = Incident::new("seed-114");
    let arguments = recorded_arguments("seed-114");
    let diagnose = |options| incident.json(&format!("diagnose --seeds 2 {arguments}{options}"));
    for (options, risks) in [
        ("", json!(["KAFKA-18106"])),
        (" --accept KAFKA-19522", json!(["KAFKA-18106"])),
        (" --accept KAFKA-18106", Value::Null),
    ] {
        let procedure = diagnose(options)["procedures"][0].take();
        assert_eq!(procedure["kind"], "move-aside", "{options}");
        assert_eq!(procedure["risks"], risks, "{options}");
    }
    let document = diagnose(" --accept KAFKA-18106 --with KAFKA-18106");
    assert_eq!(document["procedures"], json!([]));
    let reasons = strings_at(&document["rejected_procedures"], "description");
    assert!(
        reasons.contains(&"it violates the invariant BRK-3"),
        "{reasons:?}"
    );
}
