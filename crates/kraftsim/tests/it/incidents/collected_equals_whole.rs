//! The archives of `collect` give the same verdict, findings and procedures as the whole directories.

use std::fmt::Write as _;
use std::fs;

use serde_json::Value;

use super::collect::kraftsim;
use super::{Incident, list, root};

/// These have only a Compose file. `collect` reads the properties file that a container writes.
const WITHOUT_PROPERTIES: [&str; 2] = ["invented-cluster-id", "log-dir-on-no-volume"];

/// The configurations of an incident, and the other arguments for its whole directories.
fn arguments(name: &str, incident: &Incident) -> (Vec<String>, Vec<(String, String)>) {
    let Ok(recording) = fs::read(root().join(format!("tests/incidents/{name}/result.json"))) else {
        let names = (1..=13)
            .map(|id| format!("{id}.properties"))
            .chain(["server.properties".to_owned()]);
        let options = [("--on", "4.3.1"), ("--now", "2026-12-29")]
            .map(|(option, value)| (option.to_owned(), value.to_owned()));
        return (
            names
                .filter(|name| incident.0.path().join(name).exists())
                .collect(),
            options.into(),
        );
    };
    let recording: Value = serde_json::from_slice(&recording).unwrap();
    let words: Vec<&str> = list(&recording["arguments"])
        .iter()
        .filter_map(Value::as_str)
        .collect();
    let pairs = words
        .windows(2)
        .filter(|pair| ["-c", "--on", "--now", "--unformatted"].contains(&pair[0]));
    let (configs, options): (Vec<_>, _) = pairs
        .map(|pair| (pair[0].to_owned(), pair[1].to_owned()))
        .partition(|(option, _)| option == "-c");
    (configs.into_iter().map(|(_, file)| file).collect(), options)
}

/// The results for the whole directories and for their archives. `script` changes the former after the collection.
fn results(name: &str, script: &str) -> [Value; 2] {
    let incident = Incident::new(name);
    let (folder, (configs, options)) = (incident.0.path(), arguments(name, &incident));
    assert!(!configs.is_empty(), "{name}");
    let [mut whole, mut collected] = ["diagnose --json --seeds 2 --jobs 1"; 2].map(str::to_owned);
    for (option, value) in options {
        write!(whole, " {option} {value}").unwrap();
        if option != "--unformatted" {
            write!(collected, " {option} {value}").unwrap();
        }
    }
    // A directory without segments looks like a copy that omits the shutdown marker, so only its archive would show the
    // crash. It gets the lock file that a killed server leaves.
    incident.shell("for dir in data*; do ls $dir/[a-z]*/*.log || [ -e $dir/.kafka_cleanshutdown ] || [ ! -e $dir/replication-offset-checkpoint ] || touch $dir/.lock; done");
    let mut is_refused = false;
    for config in configs {
        // Each node gets a host with only the directories that the other run is given.
        incident.shell(&format!(
            r"mkdir host-{config}; for dir in $(sed -nE 's/^(metadata\.)?log\.dirs?=//p' {config} | tr , ' '); do ln -sfn ../${{dir%%/*}} host-{config}/${{dir%%/*}}; done"
        ));
        let file = folder.join(&config).display().to_string();
        let output = kraftsim(
            &folder.join(format!("host-{config}")),
            &format!("collect -c {file} -o ../{config}.tar.gz"),
        );
        is_refused |= output.status.code() == Some(2);
        write!(whole, " -c {file}").unwrap();
        write!(collected, " {config}.tar.gz").unwrap();
    }
    incident.shell(script);
    [whole, collected].map(|line| {
        let output = kraftsim(folder, &line);
        // Only a configuration that no server starts with has no result.
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| {
            assert!(
                is_refused || String::from_utf8_lossy(&output.stderr).contains(".properties:"),
                "{name}: {output:?}"
            );
            output.status.code().into()
        })
    })
}

#[test]
fn every_incident_has_the_same_diagnosis() {
    let folders = fs::read_dir(root().join("tests/incidents"))
        .unwrap()
        .map(Result::unwrap);
    let folders = folders.filter(|folder| folder.path().join("input.tar.gz").exists());
    let mut names: Vec<String> = folders
        .map(|folder| folder.file_name().into_string().unwrap())
        .collect();
    names.retain(|name| !WITHOUT_PROPERTIES.contains(&name.as_str()));
    names.sort();
    assert!(names.len() > 100);
    let step = std::env::var_os("KRAFTSIM_LONG").map_or(12, |_| 1);
    let different = names.iter().step_by(step).filter(|name| {
        let [mut whole, collected] = results(name, "");
        // Only plain directories leave open whether their nodes were running, so only they get the hint at that option.
        if let Some(Value::Array(notes)) = whole.pointer_mut("/verdict/notes") {
            notes.retain(|note| !note.as_str().unwrap().ends_with("--live-copies"));
        }
        whole != collected
    });
    assert_eq!(different.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn an_archive_with_other_log_ends_has_another_verdict() {
    let script = "for segment in data-11/[a-z]*/*.log; do : > $segment; done";
    let [whole, collected] = results("tiered-storage-without-plugin", script);
    assert_eq!(collected["verdict"]["messages"]["state"], "kept");
    assert_ne!(whole["verdict"]["messages"]["state"], "kept");
}
