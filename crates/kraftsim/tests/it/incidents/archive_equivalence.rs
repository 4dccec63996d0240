//! Tests that `diagnose` gives the same result for the archives of `kraftsim collect` as for the complete log directories.
#![cfg(feature = "full-tests")]

use std::fmt::Write as _;

use serde_json::Value;

use super::{Incident, incidents_with, read_recording, strings};

/// The broken clusters in `tests/kafka-recordings/incidents` that are skipped: they have only a Compose file, and `collect` needs a properties file.
const WITHOUT_PROPERTIES: [&str; 2] = ["invented-cluster-id", "log-dir-on-no-volume"];

/// Returns the properties files of an incident, and the other `diagnose` options with their values.
fn arguments(name: &str, incident: &Incident) -> (Vec<String>, Vec<String>) {
    let Some(recording) = read_recording(name) else {
        let names = incident
            .config_files()
            .chain(["server.properties".to_owned()]);
        let options = ["--on 4.3.1", "--now 2026-12-29"].map(str::to_owned);
        let configs = names.filter(|name| incident.0.join(name).exists());
        return (configs.collect(), options.into());
    };
    let args: Vec<&str> = strings(&recording["arguments"]).collect();
    let (mut configs, mut options) = (Vec::new(), Vec::new());
    for pair in args.windows(2) {
        match pair[0] {
            "-c" => configs.push(pair[1].to_owned()),
            "--on" | "--now" | "--unformatted" => options.push(pair.join(" ")),
            _ => {}
        }
    }
    (configs, options)
}

/// Returns the diagnoses of the directories and of their archives, in that order. `script` edits the directories after collection.
fn diagnose_both(name: &str, script: &str) -> [Value; 2] {
    let incident = Incident::new(name);
    let (configs, mut options) = arguments(name, &incident);
    assert!(!configs.is_empty(), "{name}");
    let mut from_dirs = format!("diagnose --json --seeds 2 --jobs 1 {}", options.join(" "));
    options.retain(|option| !option.starts_with("--unformatted"));
    let mut from_archives = format!("diagnose --json --seeds 2 --jobs 1 {}", options.join(" "));
    // In a plain directory without segments, a missing clean-shutdown marker may just not have been copied, while an archive
    // proves a crash. Add the lock file that a killed server leaves, so that both inputs show the crash.
    incident.shell("for dir in data*; do ls $dir/[a-z]*/*.log || [ -e $dir/.kafka_cleanshutdown ] || [ ! -e $dir/replication-offset-checkpoint ] || touch $dir/.lock; done");
    let mut collect_failed = false;
    for config in configs {
        // Collect each node in a separate folder, which has only the node's configured log directories.
        incident.shell(&format!(
            r"mkdir host; for dir in $(sed -nE 's/^(metadata\.)?log\.dirs?=//p' {config} | tr , ' '); do [ ! -e ${{dir%%/*}} ] || cp -al ${{dir%%/*}} host; done"
        ));
        let file = incident.0.arg(&config);
        let line = format!("collect -c {file} -o ../{config}.tar.gz");
        let host = incident.0.join("host");
        let output = incident.0.command(&line).current_dir(host).output();
        collect_failed |= output.unwrap().status.code() == Some(2);
        incident.shell("rm -r host");
        write!(from_dirs, " -c {file}").unwrap();
        write!(from_archives, " {config}.tar.gz").unwrap();
    }
    incident.shell(script);
    from_dirs.push_str(" --assume stopped");
    [from_dirs, from_archives].map(|line| {
        let output = incident.0.run(&line);
        // Only an invalid configuration may prevent the JSON output. The exit status is then compared instead.
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| {
            assert!(
                collect_failed || String::from_utf8_lossy(&output.stderr).contains(".properties:"),
                "{name}: {output:?}"
            );
            output.status.code().into()
        })
    })
}

/// Masks the hashes in the names of backups. They cover values that an archive leaves out.
fn without_tags(document: &Value) -> String {
    let text = document.to_string();
    let tags = text
        .split("backup-")
        .filter_map(|rest| rest.get(..14)?.strip_suffix("-node-"));
    tags.fold(text.clone(), |text, tag| text.replace(tag, "TAG"))
}

#[test]
fn every_incident_has_the_same_diagnosis() {
    let mut names = incidents_with("input.tar.gz");
    names.retain(|name| !WITHOUT_PROPERTIES.contains(&name.as_str()));
    names.sort();
    assert!(names.len() > 100);
    let stride = crate::tier::by_tier(24, 24, crate::tier::overnight(11, 1));
    let mismatches = names.iter().step_by(stride).filter(|name| {
        let [mut from_dirs, mut from_archives] = diagnose_both(name, "");
        // Only an archive records whether its node was running.
        for document in [&mut from_dirs, &mut from_archives] {
            if let Some(keys) = document.as_object_mut() {
                keys.remove("when_copied");
            }
        }
        without_tags(&from_dirs) != without_tags(&from_archives)
    });
    assert_eq!(mismatches.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn the_comparison_detects_segments_truncated_after_collection() {
    let script = "for segment in data-11/[a-z]*/*.log; do : > $segment; done";
    let [from_dirs, from_archives] = diagnose_both("tiered-storage-without-plugin", script);
    assert_eq!(from_archives["verdict"]["messages"]["state"], "kept");
    assert_ne!(from_dirs["verdict"]["messages"]["state"], "kept");
}
