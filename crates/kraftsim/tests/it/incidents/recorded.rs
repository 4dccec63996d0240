//! The random incidents that `oracle/kafka-oracle incidents` has recorded. `oracle/README.md` has the format.

use std::fs;

use serde_json::{Value, json};

use super::{Incident, list, root, strings_at};

/// What a real run has lost, and a trial does not name. `gone` are the partitions that had no messages left before it.
fn unreported_losses(run: &Value, gone: &Value, trial: &Value) -> Vec<String> {
    let is_missing = |kind: &str, name: &str| {
        list(&trial["missing"]).contains(&json!({ "kind": kind, "name": name }))
    };
    let is_named = |partition: &str, offset: Option<i64>| {
        let covers = |loss: &Value| {
            let range = loss["first_offset"].as_i64().unwrap_or(0)
                ..=loss["last_offset"].as_i64().unwrap_or(i64::MAX);
            loss["partition"] == partition && offset.is_none_or(|offset| range.contains(&offset))
        };
        is_missing("topic", partition.rsplit_once('-').unwrap().0)
            || list(&trial["messages"]["losses"]).iter().any(covers)
    };
    let mut unreported_losses = Vec::new();
    for (key, kind) in [
        ("topics", "topic"),
        ("acls", "acl"),
        ("scram_users", "scram-user"),
    ] {
        let names = list(&run["lost"][key])
            .iter()
            .map(|name| name.as_str().unwrap());
        unreported_losses.extend(
            names
                .filter(|name| !is_missing(kind, name))
                .map(str::to_owned),
        );
    }
    for (partition, range) in run["lost"]["messages"].as_object().unwrap() {
        let mut offsets =
            range["first_offset"].as_i64().unwrap()..=range["last_offset"].as_i64().unwrap();
        unreported_losses.extend(
            offsets
                .any(|offset| !is_named(partition, Some(offset)))
                .then(|| partition.clone()),
        );
    }
    let gone = list(gone).iter().map(|name| name.as_str().unwrap());
    unreported_losses.extend(gone.filter(|name| !is_named(name, None)).map(str::to_owned));
    unreported_losses
}

fn is_serving(run: &Value) -> bool {
    run["nodes"]
        .as_object()
        .unwrap()
        .values()
        .all(|state| state == "serving")
}

/// What the commands do, without the tag in the names of their files.
fn effects(procedure: &Value) -> String {
    let commands = list(&procedure["commands"]).iter();
    let effects = commands.map(|command| {
        ["node", "action", "shell", "release", "until", "nodes"].map(|key| &command[key])
    });
    let text = json!(effects.collect::<Vec<_>>()).to_string();
    let tag = ["backup-", "elect-"]
        .iter()
        .find_map(|name| Some(&text.split_once(name)?.1[..8]));
    tag.map_or(text.clone(), |tag| text.replace(tag, "TAG"))
}

/// Returns, for an incident that has harmed the real cluster, whether a cause of one of its mistakes was found.
fn check(name: &str) -> Option<bool> {
    let recording: Value = serde_json::from_slice(
        &fs::read(root().join(format!("tests/incidents/{name}/result.json"))).unwrap(),
    )
    .unwrap();
    let arguments: Vec<&str> = list(&recording["arguments"])
        .iter()
        .map(|word| word.as_str().unwrap())
        .collect();
    let (incident, line) = (
        Incident::new(name),
        format!("diagnose --seeds 32 --jobs 1 {}", arguments.join(" ")),
    );
    let (plain, gone) = (&recording["plain"], &recording["held"]["gone"]);
    let output = incident.run(&format!("{line} --json"));
    if output.status.code() == Some(2) {
        let (error, nodes) = (
            String::from_utf8(output.stderr).unwrap(),
            plain["nodes"].as_object().unwrap(),
        );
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
    let nothing = json!({ "missing": [], "messages": { "losses": [] } });
    let is_lossless = |run: &Value| unreported_losses(run, gone, &nothing).is_empty();
    assert_eq!(
        unreported_losses(plain, gone, &document["now"]),
        [""; 0],
        "{name}"
    );
    assert!(verdict["lossless"] == false || is_lossless(plain), "{name}");
    let is_broken = !is_serving(plain) || !is_lossless(plain);
    assert!(
        !is_broken || verdict["exit_status"] == 1,
        "{name} is falsely green"
    );

    let is_diminished = recording["held"]["diminished"] != json!([]);
    for trial in [&document["now"], &document["ways_out"][0]["then"]] {
        assert!(
            !is_diminished || trial["messages"]["state"] != "kept",
            "{name}"
        );
    }

    let (offered, applied) = (&document["ways_out"][0], &recording["procedure"]);
    assert_eq!(
        offered.is_null(),
        applied.is_null(),
        "{name}: record it again"
    );
    if !offered.is_null() {
        assert_eq!(
            effects(offered),
            effects(applied),
            "{name}: record it again"
        );
        assert!(
            applied["failure"].is_null() && is_serving(&applied["result"]),
            "{name}"
        );
        assert_eq!(applied["result"]["offline"], json!([]), "{name}");
        assert_eq!(
            unreported_losses(&applied["result"], gone, &offered["then"]),
            [""; 0],
            "{name}"
        );
        assert!(
            offered["lossless"] == false || is_lossless(&applied["result"]),
            "{name}"
        );
    }
    let causes = strings_at(&document["findings"], "cause");
    is_broken.then(|| {
        list(&recording["causes"])
            .iter()
            .any(|cause| causes.contains(&cause.as_str().unwrap()))
    })
}

#[test]
fn no_incident_is_falsely_green_or_loses_more_than_reported() {
    let folders = fs::read_dir(root().join("tests/incidents")).unwrap();
    let names = folders.map(|entry| entry.unwrap().file_name().into_string().unwrap());
    // Most of the consecutive seeds are left to the long tests. Each of these found a fault.
    let is_long = std::env::var_os("KRAFTSIM_LONG").is_some();
    let explained: Vec<bool> = names
        .filter(|name| name.starts_with("seed-"))
        .filter(|name| {
            is_long
                || name.len() < 9
                || [
                    "seed-1023",
                    "seed-1045",
                    "seed-1117",
                    "seed-4013",
                    "seed-4018",
                ]
                .contains(&name.as_str())
        })
        .filter_map(|name| check(&name))
        .collect();
    let count = explained
        .iter()
        .filter(|is_explained| **is_explained)
        .count();
    assert!(
        explained.len() >= 15 && 5 * count >= 4 * explained.len(),
        "{count} of {}",
        explained.len()
    );
}

#[test]
fn clusters_that_stopped_under_load_raise_no_alarm() {
    for (name, release) in [("seed-2102", "3.9.2"), ("seed-2107", "4.4.0")] {
        let line = format!("diagnose --on {release} --now 2026-12-30");
        let document = Incident::new(name).json(&line);
        assert_eq!(document["verdict"]["exit_status"], 0, "{name}");
        assert_eq!(document["verdict"]["metadata"]["state"], "kept", "{name}");
        assert_eq!(document["ways_out"], json!([]), "{name}");
    }
}

/// Broker 12 was down while `events` was recreated. With the new id in its old folder, real Kafka lost the new topic's messages.
#[test]
fn a_folder_gets_no_topic_id_that_its_broker_has_never_seen() {
    let document = Incident::new("seed-3009").json("diagnose --on 4.3.1 --now 2026-12-30");
    let procedures = document["ways_out"].to_string();
    assert!(
        procedures.contains("orders-0/partition.metadata")
            && !procedures.contains("events-0/partition.metadata")
    );
}
