//! Compares `diagnose` with the random incidents that `oracle/kafka-oracle incidents` recorded on real Kafka (see `oracle/README.md`).
//! In a diagnosis, `now` predicts a start without repair, `procedures` lists the recovery procedures, and `then` predicts their result.

use std::collections::BTreeSet;
use std::panic::{catch_unwind, resume_unwind};

use crate::tier;
use serde_json::{Value, json};

use super::{Incident, causes, list, read_recording, strings, strings_at, unknown_replicas};
use crate::workdir::rows_with;

/// Returns the losses of a real run that `prediction` omits. `prior_losses` lists the partitions that had lost all messages before the run.
fn unreported_losses(run: &Value, prior_losses: &Value, prediction: &Value) -> Vec<String> {
    let predicts_missing = |kind: &str, name: &str| {
        list(&prediction["missing"]).contains(&json!({ "kind": kind, "name": name }))
    };
    let is_reported = |partition: &str, offset: Option<i64>| {
        let covers = |loss: &Value| {
            let range = loss["first_offset"].as_i64().unwrap_or(0)
                ..=loss["last_offset"].as_i64().unwrap_or(i64::MAX);
            loss["partition"] == partition && offset.is_none_or(|offset| range.contains(&offset))
        };
        predicts_missing("topic", partition.rsplit_once('-').unwrap().0)
            || list(&prediction["messages"]["losses"]).iter().any(covers)
    };
    let mut unreported_losses = Vec::new();
    for (key, kind) in [
        ("topics", "topic"),
        ("acls", "acl"),
        ("scram_users", "scram-user"),
    ] {
        let names = strings(&run["lost"][key]).filter(|name| !predicts_missing(kind, name));
        unreported_losses.extend(names.map(str::to_owned));
    }
    for (partition, range) in run["lost"]["messages"].as_object().unwrap() {
        let mut offsets =
            range["first_offset"].as_i64().unwrap()..=range["last_offset"].as_i64().unwrap();
        if offsets.any(|offset| !is_reported(partition, Some(offset))) {
            unreported_losses.push(partition.clone());
        }
    }
    let names = strings(prior_losses).filter(|name| !is_reported(name, None));
    unreported_losses.extend(names.map(str::to_owned));
    unreported_losses
}

fn all_nodes_serve(run: &Value) -> bool {
    run["nodes"]
        .as_object()
        .unwrap()
        .values()
        .all(|state| state == "serving")
}

/// Serializes the commands of a procedure for comparison, masking the generated suffix of backup and election file names.
fn normalized_commands(procedure: &Value) -> String {
    let mut commands = list(&procedure["commands"]).to_vec();
    // The backups follow the order of the arguments, which differs if the recording was made from archives.
    for backups in commands.chunk_by_mut(|a, b| a["action"] == "backup" && b["action"] == "backup")
    {
        backups.sort_by_key(|command| command["node"].as_i64());
    }
    let normalized_commands = commands.iter().map(|command| {
        ["node", "action", "shell", "release", "until", "nodes"].map(|key| &command[key])
    });
    let text = json!(normalized_commands.collect::<Vec<_>>()).to_string();
    let tag = ["backup-", "elect-", "> add-"]
        .iter()
        .find_map(|name| Some(&text.split_once(name)?.1[..8]));
    tag.map_or(text.clone(), |tag| text.replace(tag, "TAG"))
}

/// Checks the diagnosis of an incident against its recording. Returns whether the diagnosis found one of the injected causes, or
/// `None` if the real cluster was unharmed.
fn check_incident(name: &str, seeds: u32) -> Option<bool> {
    let recording = read_recording(name).unwrap();
    let arguments: Vec<&str> = strings(&recording["arguments"]).collect();
    let incident = Incident::new(name);
    let options = format!("--seeds {seeds} --jobs 1");
    let state = match recording["live_copies"].as_array() {
        _ if !arguments.contains(&"-c") => "",
        Some(running) if !running.is_empty() => " --live-copies",
        _ => " --assume stopped",
    };
    let line = format!("diagnose {options}{state} {}", arguments.join(" "));
    // `plain` is the real start without repair. `held` describes the disks before that start: it lists the partitions that had already
    // lost all (`gone`) or some (`diminished`) of their messages.
    let (unrepaired_run, prior_losses) = (&recording["plain"], &recording["held"]["gone"]);
    let output = incident.run(&format!("{line} --json"));
    if output.status.code() == Some(2) {
        let error = String::from_utf8(output.stderr).unwrap();
        let nodes = unrepaired_run["nodes"].as_object().unwrap();
        assert!(
            nodes
                .iter()
                .any(|(id, state)| state == "exited"
                    && error.contains(&format!(" {id}.properties:"))),
            "{name}: {error}"
        );
        return Some(list(&recording["causes"]).contains(&json!("configuration")));
    }
    let document: Value = serde_json::from_slice(&output.stdout).unwrap();
    let verdict = &document["verdict"];
    let no_losses = json!({ "missing": [], "messages": { "losses": [] } });
    let is_lossless = |run: &Value| unreported_losses(run, prior_losses, &no_losses).is_empty();
    assert_eq!(
        unreported_losses(unrepaired_run, prior_losses, &document["now"]),
        [""; 0],
        "{name}"
    );
    assert!(
        verdict["lossless"] == false || is_lossless(unrepaired_run),
        "{name}"
    );
    let is_broken = !all_nodes_serve(unrepaired_run) || !is_lossless(unrepaired_run);
    assert!(
        !is_broken || verdict["exit_status"] == 1,
        "{name} passes although the real cluster was broken"
    );

    let lacks_messages = recording["held"]["diminished"] != json!([]);
    for prediction in [&document["now"], &document["procedures"][0]["then"]] {
        assert!(
            !lacks_messages || prediction["messages"]["state"] != "kept",
            "{name}"
        );
    }

    check_procedure(name, &document, &recording, is_lossless);
    let causes = causes(&document);
    is_broken.then(|| strings(&recording["causes"]).any(|cause| causes.contains(&cause)))
}

/// The first procedure is the one that ran on real Kafka, and predicts its losses.
fn check_procedure(
    name: &str,
    document: &Value,
    recording: &Value,
    is_lossless: impl Fn(&Value) -> bool,
) {
    let prior_losses = &recording["held"]["gone"];
    let (procedure, real_repair) = (&document["procedures"][0], &recording["procedure"]);
    // The recorded procedure let a damaged replica lead, and real Kafka lost messages that another replica had.
    let is_withheld = name == "seed-3009";
    assert_eq!(
        procedure.is_null(),
        real_repair.is_null() || is_withheld,
        "{name}: record it again"
    );
    if !procedure.is_null() {
        assert_eq!(
            normalized_commands(procedure),
            normalized_commands(real_repair),
            "{name}: record it again"
        );
        assert!(
            real_repair["failure"].is_null() && all_nodes_serve(&real_repair["result"]),
            "{name}"
        );
        assert_eq!(real_repair["result"]["offline"], json!([]), "{name}");
        assert_eq!(
            unreported_losses(&real_repair["result"], prior_losses, &procedure["then"]),
            [""; 0],
            "{name}"
        );
        assert!(
            procedure["lossless"] == false || is_lossless(&real_repair["result"]),
            "{name}"
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn no_incident_passes_wrongly_or_loses_more_than_reported() {
    let names = super::incidents_with("result.json").into_iter();
    // Outside the long tier, only the three-digit seeds and these regression cases run.
    let regressions = [1014, 1023, 1045, 1117, 4013, 4018, 10005, 60025, 200_006]
        .map(|seed| format!("seed-{seed}"));
    let is_long_test_run = cfg!(feature = "long-tests");
    let names: BTreeSet<String> = names
        .filter(|name| name.starts_with("seed-"))
        .filter(|name| is_long_test_run || name.len() < 9 || regressions.contains(name))
        .collect();
    let results = tier::sample(3, &names).into_iter();
    let seeds = tier::by_tier(2, 4, tier::overnight(4, 32));
    let check = |name: &String| match catch_unwind(|| check_incident(name, seeds)) {
        Ok(result) => result,
        // In some incidents, a rare order of the starts decides. The claims are about the 32 seeds of the default.
        Err(_) if is_long_test_run => check_incident(name, 32),
        Err(panic) => resume_unwind(panic),
    };
    let results: Vec<bool> = results.filter_map(check).collect();
    let diagnosed_count = results.iter().filter(|found_cause| **found_cause).count();
    assert!(
        tier::IS_DEFAULT || results.len() >= 15 && 5 * diagnosed_count >= 4 * results.len(),
        "{diagnosed_count} of {}",
        results.len()
    );
}

/// The partitions that are offline after a start: those that `diagnose` predicts, and those of the real cluster.
fn offline_partitions(name: &str, options: &str) -> (Vec<Value>, Vec<Value>) {
    let verdict = Incident::new(name).verdict(&format!("diagnose {options}"));
    let predicted = &verdict["answers"]["after_start"]["offline_partitions"];
    let real = &read_recording(name).unwrap()["plain"]["offline"];
    (list(predicted).to_vec(), list(real).to_vec())
}

#[test]
#[cfg(feature = "full-tests")]
fn a_partition_can_stay_offline_if_a_killed_broker_has_lost_its_directory() {
    let (predicted, real) = offline_partitions(
        "seed-150016",
        "--on 4.4.0 --now 2027-01-02T12:37:40Z --seeds 2",
    );
    assert_eq!(predicted, real);
}

#[test]
#[cfg(feature = "full-tests")]
fn clusters_that_stopped_under_load_raise_no_alarm() {
    for (name, release) in [("seed-2102", "3.9.2"), ("seed-2107", "4.4.0")] {
        let line = format!("diagnose --on {release} --now 2026-12-30");
        let document = Incident::new(name).json(&line);
        assert_eq!(document["verdict"]["exit_status"], 0, "{name}");
        assert_eq!(document["verdict"]["metadata"]["state"], "kept", "{name}");
        assert_eq!(document["procedures"], json!([]), "{name}");
    }
}

/// With seed 29, node 2 wins and loses an election before another record is committed.
#[test]
#[cfg(feature = "full-tests")]
fn one_record_after_a_snapshot_is_a_warning_also_if_a_run_would_forget_it() {
    let document = Incident::new("seed-40010")
        .json("diagnose --on 3.9.2 --now 2027-01-02T00:41:41Z --seeds 29..=29");
    assert_eq!(document["verdict"]["status"], "warning");
    assert_eq!(causes(&document), ["unsafe-restart"]);
}

/// Broker 3 did not start in the real run, so its own partitions were offline too.
#[test]
#[cfg(feature = "full-tests")]
fn the_partitions_behind_a_damaged_checkpoint_stay_offline() {
    let (predicted, real) =
        offline_partitions("seed-40013", "--on 3.9.2 --now 2027-01-02T00:42:00Z");
    assert!(predicted.iter().all(|name| real.contains(name)));
    let omitted: Vec<_> = real
        .iter()
        .filter(|name| !predicted.contains(name))
        .collect();
    assert_eq!(omitted, ["logs-2"]);
}

/// The brokers were restored, and kept their shutdown markers. Only broker 11 has `logs-0`, and a snapshot of the controllers covers its shutdown.
#[test]
#[cfg(feature = "full-tests")]
fn a_disk_without_the_shutdown_of_its_broker_is_too_old() {
    let document = Incident::new("seed-70017")
        .json("diagnose --on 4.3.1 --now 2027-01-02T03:00:00Z --seeds 1");
    assert!(strings_at(unknown_replicas(&document), "partition").contains(&"logs-0"));
}

/// Both brokers got `log.cleanup.policy=compact`, and real Kafka removed the first five messages of these partitions.
#[test]
#[cfg(feature = "full-tests")]
fn messages_that_a_setting_can_clean_away_are_unknown() {
    let incident = Incident::new("compaction-enabled");
    let unknown = || {
        let document = incident.json("diagnose --on 4.3.1 --now 2027-01-02T05:30:00Z --seeds 1");
        rows_with(unknown_replicas(&document), "reason", "retention-changes")
    };
    let gate = "rehearse --on 4.3.1 --now 2027-01-02T05:30:00Z --seeds 1 --require no-loss";
    assert_eq!(incident.exit_code(gate), Some(1));
    let compacted = unknown();
    for name in ["orders-0", "orders-1", "logs-0", "logs-1"] {
        assert!(
            strings_at(&compacted, "partition").contains(&name),
            "{name}"
        );
    }
    for (minutes, expires) in [(600, false), (1, true)] {
        incident.shell(&format!(
            "sed -i '$c offsets.retention.minutes={minutes}' 1?.properties"
        ));
        let replicas = unknown();
        let names = strings_at(&replicas, "partition");
        assert_eq!(!names.is_empty(), expires, "{names:?}");
        assert!(
            names
                .iter()
                .all(|name| name.starts_with("__consumer_offsets"))
        );
        assert_eq!(incident.exit_code(gate), Some(0));
    }
}

/// The combined nodes were killed, and restored without their metadata logs.
#[test]
#[cfg(feature = "full-tests")]
fn the_disk_of_a_leader_without_its_epoch_is_too_old() {
    let document = Incident::new("seed-70027")
        .json("diagnose --on 4.4.0 --now 2027-01-02T03:00:00Z --seeds 1");
    let unknown = strings_at(unknown_replicas(&document), "partition");
    for name in ["orders-0", "logs-0", "logs-1", "logs-2"] {
        assert!(unknown.contains(&name), "{name}");
    }
}

/// Broker 2 registered again just before broker 1, which does not start, was fenced.
#[test]
#[cfg(feature = "full-tests")]
fn partitions_that_a_race_can_leave_offline_are_listed() {
    let (predicted, real) = offline_partitions(
        "seed-60016",
        "--on 4.4.0 --now 2027-01-02T03:00:00Z --seeds 1",
    );
    assert!(real.iter().all(|name| predicted.contains(name)));
    assert!(!predicted.contains(&json!("logs-1")));
}

/// Nodes 1 and 2 have lost their segments, and node 2 has the newest snapshot.
#[test]
#[cfg(feature = "full-tests")]
fn the_recorded_state_names_the_node_that_has_it() {
    let document = Incident::new("seed-60011")
        .json("diagnose --on 3.9.2 --now 2027-01-02T03:00:00Z --seeds 1");
    let now = &document["verdict"]["answers"]["now"];
    assert_eq!(json!([now["node"], now["offset"]]), json!([2, 520]));
}

/// Broker 12 was down while `events` was recreated. With the new id in its old folder, real Kafka lost the new topic's messages.
#[test]
#[cfg(feature = "full-tests")]
fn a_folder_gets_no_topic_id_that_its_broker_never_replayed() {
    let incident = Incident::new("seed-3009");
    // Undo the other mistake of this incident, because of which no procedure is offered.
    incident.shell("cp data-12/*/orders-1/*00.log $(echo data-11/*/orders-1)");
    let document = incident.json("diagnose --on 4.3.1 --now 2026-12-30");
    let procedures = document["procedures"].to_string();
    assert!(
        procedures.contains("orders-0/partition.metadata")
            && !procedures.contains("events-0/partition.metadata")
    );
}
