//! Tests the exit status of `rehearse` and `diagnose`, what `--accept` changes, and when there is no verdict.

use serde_json::{Value, json};

use crate::workdir::{Workdir, assert_contains, list};

const CONTROLLER: &str = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
    listeners=CONTROLLER://c1:9093\nlog.dirs=data-1\n";
const BROKER: &str = "process.roles=broker\nnode.id=11\ncontroller.listener.names=CONTROLLER\n\
    listeners=PLAINTEXT://b11:9092\nlog.dirs=data-11\n";
pub(super) const STATIC: &str = "controller.quorum.voters=1@c1:9093\n";
pub(super) const NEW: &str = "--new-cluster -c 1.properties -c 11.properties --seeds 1 --jobs 1";
const UPGRADE: &str = "--on 3.9.2 --roll 4.4.0 --roll-brokers 4.4.0 --release-version 4.4";

pub(super) fn configurations(of_both: &str, of_broker: &str) -> Workdir {
    let dir = Workdir::new();
    dir.write("1.properties", format!("{CONTROLLER}{of_both}"));
    dir.write("11.properties", format!("{BROKER}{of_both}{of_broker}"));
    dir
}

/// Checks that the first words, the result and the exit status are those of `label`. Returns the text and the JSON.
#[track_caller]
pub(super) fn check(dir: &Workdir, line: &str, label: &str) -> (String, Value) {
    let (result, status) = match label {
        "passed" | "passed with warnings" => (json!("passed"), 0),
        "as expected" => (json!("as-expected"), 0),
        "failed" => (json!("failed"), 1),
        "no verdict" => (Value::Null, 2),
        _ => panic!("{label}"),
    };
    let output = dir.run(line);
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.starts_with(&format!("{label}: ")), "{line}: {text}");
    assert_eq!(output.status.code(), Some(status), "{line}");
    let document = dir.json(line);
    assert_eq!(document["result"], result, "{line}");
    assert_eq!(document["verdict"]["exit_status"], status, "{line}");
    (text, document)
}

/// The option that the output offers.
fn offered(text: &str) -> &str {
    let option = text.lines().find_map(|line| line.strip_prefix("to accept"));
    option.unwrap_or_else(|| panic!("{text}")).trim()
}

/// Checks that a command fails only because of the problem `name`, and that the printed option accepts it.
#[track_caller]
fn check_only_failure(dir: &Workdir, line: &str, name: &str) -> String {
    let (text, _) = check(dir, line, "failed");
    assert_eq!(offered(&text), format!("--accept {name}"));
    check(dir, &format!("{line} --accept {name}"), "as expected");
    text
}

#[test]
#[cfg(feature = "full-tests")]
fn a_lower_minimum_isr_fails_and_a_higher_one_is_a_warning() {
    let dir = configurations(STATIC, "min.insync.replicas=2\n");
    let line = format!("rehearse {NEW} {UPGRADE} --require healthy --require no-loss");
    check_only_failure(&dir, &line, "min-isr-overridden");
    let accepted = format!("{line} --accept min-isr-overridden");
    let (text, _) = check(&dir, &accepted, "as expected");
    assert_eq!(offered(&text), "--accept dynamic-quorum,quorum-unavailable");
    let unused = format!("{line} --accept all,min-isr-raised");
    let (text, _) = check(&dir, &unused, "failed");
    assert_contains(&text, "did not occur: min-isr-raised");
    let of_both = format!("{STATIC}min.insync.replicas=2\n");
    let dir = configurations(&of_both, "min.insync.replicas=1\n");
    let (text, _) = check(&dir, &line, "passed with warnings");
    assert_contains(offered(&text), "min-isr-raised");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_reviewed_warning_meets_the_strictest_requirement() {
    let dir = configurations(STATIC, "");
    let steps = "--on 4.3.1 --release-version 4.3";
    let line = format!("rehearse {NEW} {steps} --require passed");
    check_only_failure(&dir, &line, "dynamic-quorum");
    check(&dir, &format!("{line} --accept kafka-21426"), "as expected");
    check(&dir, &format!("{line} --accept torn-tail"), "failed");
}

#[test]
fn a_new_file_with_weaker_durability_fails() {
    let dir = configurations(STATIC, "min.insync.replicas=2\n");
    let line =
        format!("rehearse {NEW} --on 3.9.2 --then-config 11=new.properties --roll-brokers 3.9.2");
    let write = |more| dir.write("new.properties", dir.read("11.properties") + more);
    write("min.insync.replicas=1");
    let text = check_only_failure(&dir, &line, "min-isr-lowered");
    assert_contains(&text, "from 2 to 1");
    write("unclean.leader.election.enable=true");
    check_only_failure(&dir, &line, "unclean-elections-enabled");
    write("min.insync.replicas=3\nunclean.leader.election.enable=false");
    check(&dir, &line, "passed");
}

#[test]
fn a_cluster_that_ends_without_a_broker_fails() {
    let dir = configurations(STATIC, "");
    let line = format!("rehearse {NEW} --on 3.9.2 --stop 11");
    check_only_failure(&dir, &line, "no-broker");
    check(&dir, &format!("{line} --start 11"), "passed");
}

#[test]
fn a_retention_of_milliseconds_fails_from_the_configuration_alone() {
    for command in ["rehearse", "diagnose"] {
        let line = format!("{command} {NEW} --on 4.4.0");
        let dir = configurations(STATIC, "log.retention.ms=168\n");
        let text = check_only_failure(&dir, &line, "retention-deletes-messages");
        assert_contains(&text, "log.retention.ms=168");
        for harmless in ["hours=168", "ms=-1", "ms=168\nlog.cleanup.policy=compact"] {
            let dir = configurations(STATIC, &format!("log.retention.{harmless}\n"));
            check(&dir, &line, "passed");
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn an_alias_as_the_bootstrap_server_leaves_no_verdict_until_it_is_confirmed() {
    for command in ["rehearse", "diagnose"] {
        let line = format!("{command} {NEW} --on 4.1.2");
        let with = |server| {
            let servers = format!("controller.quorum.bootstrap.servers={server}\n");
            configurations(&servers, "")
        };
        for alias in ["quorum:9093", "balancer:443"] {
            let dir = with(alias);
            let (text, document) = check(&dir, &line, "no verdict");
            assert_contains(&text, alias);
            assert_contains(document["doubts"][0].as_str().unwrap(), alias);
            check(&dir, &format!("{line} --accept assumption"), "no verdict");
            check(&dir, &format!("{line} --assume voter-addresses"), "passed");
        }
        check(&with("quorum:9093,c1:9093"), &line, "passed");
        check(&with("c1:9094"), &line, "failed");
    }
}

#[test]
fn an_injected_change_without_effect_leaves_no_verdict() {
    let dir = configurations(STATIC, "");
    for command in ["rehearse", "diagnose"] {
        let line = format!("{command} {NEW} --on 4.4.0 --with KAFKA-19522");
        let (text, _) = check(&dir, &line, "no verdict");
        assert_contains(&text, "KAFKA-19522 changed no run");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_broker_on_a_new_disk_answers_for_what_it_will_fetch() {
    let dir = Workdir::after(
        "version 5\ncontrollers 1\nbrokers 11 12\nformat all\nstart all\nrun until stable\n\
         admin create-topic orders on 11 12\nrun until stable\nstop 11\nrun until stable\nformat 11 again\nstop 1\n",
    );
    let line = "rehearse --seeds 1 --on 4.4.0 -c kept/a/node-1/server.properties -c kept/a/node-11/server.properties";
    check(&dir, line, "passed");
    dir.shell("echo log.retention.minutes=5 >>kept/a/node-11/server.properties");
    let text = check_only_failure(&dir, line, "retention-deletes-messages");
    assert_contains(&text, "orders-0");
    let diagnose = line.replace("rehearse", "diagnose");
    let accepted = format!("{diagnose} --accept retention-deletes-messages");
    for (line, label) in [(diagnose, "failed"), (accepted, "as expected")] {
        let (text, _) = check(&dir, &line, label);
        assert_contains(text.lines().next().unwrap(), "deletes messages");
    }
    let line = format!("{line} --accept retention-deletes-messages --stop 11 --stop 12");
    let (text, _) = check(&dir, &line, "failed");
    assert_contains(offered(&text), "partitions-stay-unavailable");
}

#[test]
#[cfg(feature = "full-tests")]
fn plain_copies_that_differ_need_the_state_of_their_nodes() {
    let dir = Workdir::copy_of("tests/inputs/misconfigured-clusters/live-copies");
    dir.shell("tar xf live-copies.tar.xz");
    let nodes = [1, 2, 3]
        .map(|id| format!("-c live/node-{id}/server.properties --data {id}=live/node-{id}"));
    let line = format!("diagnose --on 3.9.2 --seeds 2 {}", nodes.join(" "));
    let (text, document) = check(&dir, &line, "no verdict");
    assert_eq!(list(&document["procedures"]).len(), 0);
    assert!(!text.contains("__cluster_metadata-0"), "{text}");
    check(&dir, &format!("{line} --live-copies"), "passed");
    let (_, document) = check(&dir, &format!("{line} --assume stopped"), "failed");
    assert_eq!(document["procedures"][0]["kind"], "copy-log");
    dir.expect_error(
        &format!("{line} --assume stopped --live-copies"),
        &["contradict"],
    );
}

#[cfg(feature = "full-tests")]
mod recorded {
    use std::collections::BTreeMap;

    use super::super::{Incident, incidents_with, read_recording, recorded_arguments};
    use super::*;
    use crate::tier::{by_tier, overnight};

    #[test]
    fn restored_brokers_are_a_suspected_loss() {
        let incident = Incident::new("seed-70027");
        let nodes = "-c 1.properties -c 2.properties -c 3.properties";
        let line = format!("diagnose --seeds 1 --on 4.4.0 --now 2027-01-02T02:52:54Z {nodes}");
        let text = check_only_failure(&incident.0, &line, "restored-disks");
        assert!(!text.contains("add --live-copies"), "{text}");
        let line = format!("{line} --live-copies");
        let (text, document) = check(&incident.0, &line, "failed");
        assert_contains(offered(&text), "restored-disks");
        assert_eq!(document["verdict"]["messages"]["state"], "unchecked");
    }

    #[test]
    fn the_messages_of_killed_brokers_are_not_called_kept() {
        let incident = Incident::new("killed-and-restored");
        for option in ["", " --live-copies"] {
            let line = format!("rehearse --on 4.3.1 --seeds 1{option}");
            let verdict = &incident.verdict(&line);
            assert_eq!(verdict["exit_status"], 0);
            assert_eq!(verdict["messages"]["state"], "unchecked");
            let strict = format!("{line} --require messages");
            assert_eq!(incident.exit_code(&strict), Some(1));
        }
    }

    /// Whether a node or a partition of the real cluster did not work, or something was lost.
    fn was_damaged(recording: &Value) -> bool {
        let (run, held) = (&recording["plain"], &recording["held"]);
        let mut nodes = run["nodes"].as_object().unwrap().values();
        let lost = run["lost"].as_object().unwrap().values();
        let mut lists = lost.chain([&run["offline"], &held["gone"], &held["diminished"]]);
        nodes.any(|state| state != "serving")
            || lists.any(|list| *list != json!([]) && *list != json!({}))
    }

    /// Outside the long tier, this takes only the incidents without a mistake, and every tenth other.
    #[test]
    fn no_damaged_cluster_gets_status_0_and_none_without_a_mistake_status_1() {
        let mut counts = BTreeMap::<_, usize>::new();
        let mut names = incidents_with("result.json");
        names.retain(|name| name.starts_with("seed-"));
        names.sort();
        for (index, name) in names.iter().enumerate() {
            let recording = read_recording(name).unwrap();
            let (has_mistake, is_damaged) =
                (recording["mistakes"] != json!([]), was_damaged(&recording));
            if has_mistake && index % 10 != 0 && !cfg!(feature = "long-tests") {
                continue;
            }
            let incident = Incident::new(name);
            let arguments = recorded_arguments(name);
            for command in ["rehearse", "diagnose"] {
                let status = |seeds| {
                    incident.exit_code(&format!("{command} --jobs 1 --seeds {seeds} {arguments}"))
                };
                // The 32 seeds of the default include the first, and fail if that fails.
                let status = match status(1) {
                    Some(0) => status(by_tier(4, 4, overnight(4, 32))),
                    status => status,
                };
                assert!(!is_damaged || status != Some(0), "{command} passes {name}");
                assert!(
                    has_mistake || status == Some(0),
                    "{command} does not pass {name}"
                );
                *counts
                    .entry((command, is_damaged, has_mistake, status))
                    .or_default() += 1;
            }
        }
        let passed = counts[&("rehearse", false, false, Some(0))];
        let failed = counts[&("diagnose", true, true, Some(1))];
        assert!(passed == 5 && failed >= 5, "{counts:?}");
    }
}
