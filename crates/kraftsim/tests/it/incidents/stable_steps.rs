//! Tests that each step of a rehearsal waits until the cluster is stable, and that one which never is counts as unhealthy.
#![cfg(feature = "full-tests")]

use itertools::Itertools as _;
use serde_json::Value;

use crate::workdir::{Workdir, assert_contains, causes, list, rows_with};

const SERVERS: &str = "c1:PORT,c2:PORT,c3:PORT";

/// Writes `{name}1.properties` to `{name}3.properties`, and returns an option for each. `ID` stands for the node id in all texts.
fn controllers(dir: &Workdir, name: &str, lines: &str, option: &str) -> String {
    let options = ["1", "2", "3"].map(|id| {
        let text = format!("process.roles=controller\nnode.id=ID\nlog.dirs=data-ID\n{lines}\n");
        dir.write(&format!("{name}{id}.properties"), text.replace("ID", id));
        format!("{option}{name}ID.properties").replace("ID", id)
    });
    options.join(" ")
}

fn with_fetch_timeout(command: &str, release: &str, lines: &str) -> Value {
    with_setting(command, release, &format!("fetch.timeout.ms={lines}"))
}

fn with_setting(command: &str, release: &str, setting: &str) -> Value {
    let dir = Workdir::new();
    let lines = format!(
        "controller.quorum.voters=1@c1:9093,2@c2:9093,3@c3:9093\ncontroller.listener.names=CONTROLLER\n\
         listeners=CONTROLLER://cID:9093\ncontroller.quorum.{setting}"
    );
    let nodes = controllers(&dir, "", &lines, "-c ");
    let cluster = format!("--new-cluster --on {release} --seeds 4 {nodes}");
    dir.json(&format!("{command} {cluster}"))
}

/// With a timeout of 400 ms, real Kafka 3.9.2 had 41 leaders in 50 s.
#[test]
fn a_leader_that_does_not_last_is_unhealthy_in_every_seed() {
    for (release, timeout) in [("3.9.2", "400"), ("3.9.2", "200"), ("4.4.0", "400")] {
        let document = with_fetch_timeout("rehearse", release, timeout);
        let unstable = rows_with(&document["verdict"]["problems"], "kind", "unstable");
        let runs: u64 = list(&unstable)
            .iter()
            .filter_map(|problem| problem["runs"].as_u64())
            .sum();
        assert_eq!(runs, 4, "{release} {timeout}: {}", document["verdict"]);
        assert_eq!(document["verdict"]["status"], "unhealthy");

        let diagnosis = with_fetch_timeout("diagnose", release, timeout);
        assert_eq!(causes(&diagnosis), ["configuration"]);
        let commands = diagnosis["procedures"][0]["commands"].to_string();
        assert_contains(&commands, "controller.quorum.fetch.timeout.ms=2000");
    }
}

#[test]
fn a_fetch_timeout_that_outlasts_the_fetches_is_healthy() {
    for lines in ["700", "400\nmetadata.max.idle.interval.ms=100", "30000"] {
        for release in ["3.9.2", "4.4.0"] {
            let document = with_fetch_timeout("rehearse", release, lines);
            assert_eq!(document["verdict"]["status"], "passed", "{release} {lines}");
        }
    }
}

#[test]
fn the_waits_follow_long_timeouts() {
    for setting in [
        "election.timeout.ms=20000",
        "fetch.timeout.ms=60000",
        "append.linger.ms=5000",
    ] {
        for release in ["3.9.2", "4.4.0"] {
            let command = format!("rehearse --kill 1 --roll {release} --require active");
            let verdict = &with_setting(&command, release, setting)["verdict"];
            assert_eq!(verdict["exit_status"], 0, "{release} {setting}: {verdict}");
        }
    }
}

#[test]
fn a_timeout_that_keeps_the_quorum_from_settling_is_the_cause() {
    for (key, value, default) in [
        ("request.timeout.ms", 1, 2_000),
        ("request.timeout.ms", 400, 2_000),
        ("election.timeout.ms", 2, 1_000),
        ("election.timeout.ms", i32::MAX, 1_000),
    ] {
        let diagnosis = with_setting("diagnose", "4.4.0", &format!("{key}={value}"));
        assert_eq!(causes(&diagnosis), ["configuration"], "{key}={value}");
        let commands = diagnosis["procedures"][0]["commands"].to_string();
        assert!(commands.contains(&format!("{key}={default}")), "{commands}");
    }
}

#[test]
fn a_timeout_that_only_fast_servers_meet_is_a_warning() {
    for key in ["request.timeout.ms", "election.timeout.ms"] {
        for (value, status) in [(99, "warning"), (100, "passed")] {
            // From 4.1 on, such a request timeout can also keep a voter from reporting its endpoints.
            let verdict = &with_setting("rehearse", "4.0.2", &format!("{key}={value}"))["verdict"];
            assert_eq!(verdict["status"], status, "{key}={value}: {verdict}");
        }
    }
}

/// KIP-853 changes the controller listener in three rolls. The second needs the endpoints that the voters report after the first.
#[test]
fn a_step_waits_for_the_voters_to_report_their_endpoints() {
    let dir = Workdir::new();
    let stage = |name: &str, listeners: &[(&str, &str)], option: &str| {
        let names = listeners.iter().map(|(name, _)| name).join(",");
        let address = |(name, port): &(_, _)| format!("{name}://cID:{port}");
        let lines = format!(
            "controller.quorum.bootstrap.servers={}\ncontroller.listener.names={}\nlisteners={}\n\
             listener.security.protocol.map=OLD:PLAINTEXT,NEW:PLAINTEXT",
            SERVERS.replace("PORT", listeners[0].1),
            names,
            listeners.iter().map(address).join(",")
        );
        controllers(&dir, name, &lines, option)
    };
    let (old, new) = (("OLD", "9093"), ("NEW", "9094"));
    let nodes = stage("a", &[old], "-c ");
    let rolls = [("b", &[old, new][..]), ("c", &[new, old]), ("d", &[new])];
    let rolls = rolls.map(|(name, listeners)| stage(name, listeners, "--then-config ID="));
    for (release, status) in [
        ("3.9.2", "warning"),
        ("4.0.2", "warning"),
        ("4.4.0", "passed"),
    ] {
        let roll = |configs| format!("{configs} --roll {release}");
        let steps = rolls.iter().map(roll).join(" ");
        let line = format!("rehearse --new-cluster --on {release} --seeds 4 {nodes} {steps}");
        let verdict = &dir.verdict(&line);
        assert_eq!(verdict["status"], status, "{release}: {verdict}");
    }
}
