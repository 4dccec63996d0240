//! Tests what `rehearse` and `diagnose` say about runs that hit a known bug.

use kraftsim::Release;
use kraftsim::rehearsal::rehearse;
use serde_json::{Value, json};

use super::library::kept_request;
use crate::workdir::{Workdir, assert_contains, kept_nodes, list};

const BUG: &str = "KAFKA-19522";
/// The only replica is killed. When it registers again, 4.0.2 elects it while it is fenced.
const KILLED_REPLICA: &str = "\
release 4.0.2
controllers 1
brokers 11
format all feature eligible.leader.replicas.version=1
start all
run until stable
admin create-topic t partitions 1
crash 11
run until partition t 0 leader none within 20s
stop 1
run 2s
";
const BOTH_NODES: &str = "-c kept/a/node-1/server.properties -c kept/a/node-11/server.properties";

fn cluster_after(commands: &str) -> Workdir {
    let scenario = format!("version 5\nenvironment ideal\nseed 1000\n{commands}");
    Workdir::after_with(&scenario, "--bless")
}

/// The result, the exit status, and each known bug with its acceptance.
fn answer(document: &Value) -> Value {
    let bugs = list(&document["known_bugs_hit"]).iter();
    let bugs: Vec<_> = bugs.map(|bug| [&bug["name"], &bug["acceptance"]]).collect();
    assert_eq!(document["result"], document["verdict"]["result"]);
    json!([document["result"], document["verdict"]["exit_status"], bugs])
}

#[test]
#[cfg(feature = "full-tests")]
fn a_known_bug_fails_unless_it_is_accepted_by_name() {
    let dir = cluster_after(KILLED_REPLICA);
    dir.write("accept.path", "accept KAFKA-18106 KAFKA-19522\n");
    let line = |command| format!("{command} {BOTH_NODES} --seeds 1 --jobs 1");
    let [refused, accepted] = [(1, "not-accepted"), (0, "explicitly")]
        .map(|(status, acceptance)| json!(["known-bug", status, [[BUG, acceptance]]]));
    for (command, expected) in [
        ("rehearse --on 4.0.2", &refused),
        ("diagnose --on 4.0.2", &refused),
        ("rehearse --on 4.0.2 --accept KAFKA-18106", &refused),
        ("diagnose --on 4.0.2 --accept kafka-18106,19522", &accepted),
        (
            "rehearse --on 4.0.2 --require passed --path accept.path",
            &accepted,
        ),
        (
            "rehearse --on 4.0.2 --require no-known-bug --accept KAFKA-19522",
            &refused,
        ),
        (
            "rehearse --on 4.1.2 --require no-known-bug",
            &json!(["passed", 0, []]),
        ),
        (
            "rehearse --on 4.1.2 --with kafka-19522 --accept KAFKA-19522",
            &json!(["failed", 1, [[BUG, "injected"]]]),
        ),
    ] {
        assert_eq!(answer(&dir.json(&line(command))), *expected, "{command}");
    }
    for command in ["rehearse --on 4.0.2", "diagnose --on 4.0.2"] {
        let harm = kraftsim::releases::harm(BUG).unwrap().sentence;
        for (option, part) in [
            ("", "--accept KAFKA-19522"),
            (
                " --accept KAFKA-19522",
                "KAFKA-19522 occurs, and is accepted",
            ),
        ] {
            let text = dir.stdout(&(line(command) + option));
            assert_contains(&text, harm);
            assert_contains(&text, part);
            assert!(!text.contains("no safe recovery procedure"), "{text}");
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn the_library_accepts_a_known_bug_by_name() {
    let dir = cluster_after(KILLED_REPLICA);
    let request = kept_request(&dir, Release::V4_0_2, &[1, 11]);
    let status = |names: &[&str]| {
        let request = names
            .iter()
            .fold(request.clone(), |request, name| request.accept(name));
        rehearse(&request)
            .ok()
            .map(|report| report.verdict().exit_status())
    };
    assert_eq!(status(&[BUG]), Some(0));
    for names in [&[][..], &["none"], &["KAFKA-18106"]] {
        assert_eq!(status(names), Some(1), "{names:?}");
    }
    for names in [&["all"][..], &["none", BUG], &["KAFKA-1"], &["BRK-3"]] {
        assert_eq!(status(names), None, "{names:?}");
    }
}

#[test]
fn a_cluster_that_does_not_start_has_failed() {
    let dir = cluster_after(
        "release 4.4.0\ncontrollers 1\nstart-time 0s\nformat all\nstart all\nrun 2s\n",
    );
    let document = dir.json("rehearse -c kept/a/node-1/server.properties --on 4.0.2 --seeds 1");
    assert_eq!(answer(&document), json!(["failed", 1, []]));
}

/// 3.9.2 lets a restarted broker keep its leaderships (KAFKA-18106).
#[cfg(feature = "full-tests")]
const RESTARTED_BROKERS: &str = "\
    version 5\nenvironment ideal\nseed 1000\nrelease 3.9.2\ncontrollers 1\nbrokers 11 12 13\nformat all\nstart all\nrun until stable\n\
    admin create-topic t partitions 3 replication-factor 3\nrun until stable\ncrash 1 11 12 13\nstart 1\nrun 12s\n\
    start 11\nrun 20s\nstart 12 13\nrun until stable\n";

/// The bug's records stay in the log after an upgrade.
#[test]
#[cfg(feature = "full-tests")]
fn a_bug_in_the_given_log_is_no_event_of_the_rehearsal() {
    let dir = Workdir::with_scenario(RESTARTED_BROKERS);
    let run = dir.run_result("a.scenario --keep kept --accept all");
    assert_eq!(run["known_bugs_hit"][0]["name"], "KAFKA-18106");
    for options in ["3.9.2 --live-copies", "4.4.0 --live-copies", "4.4.0"] {
        let line = format!("rehearse {BOTH_NODES} --require no-known-bug --seeds 1 --on {options}");
        assert_eq!(answer(&dir.json(&line)), json!(["passed", 0, []]), "{line}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_bug_in_the_given_log_does_not_hide_its_next_occurrence() {
    let dir = Workdir::after_with(&format!("{RESTARTED_BROKERS}crash all\n"), "--accept all");
    let nodes = kept_nodes(&[1, 11, 12, 13]);
    let line = format!("rehearse {nodes} --require no-known-bug --seeds 1 --on 3.9.2");
    assert_eq!(
        answer(&dir.json(&line)),
        json!(["known-bug", 1, [["KAFKA-18106", "not-accepted"]]])
    );
}
