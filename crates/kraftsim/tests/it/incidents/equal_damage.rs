//! A script that frees disk space does the same on every host. The copies then agree with each other, which proves nothing.

use std::fmt::Write as _;

use serde_json::Value;

use super::Incident;
use super::collect::kraftsim;

/// Commands that destroy records of the segment `$log`.
const DAMAGES: [&str; 4] = [
    "rm $log",
    "rm ${log%log}*",
    "truncate -s 0 $log",
    "truncate -s -1 $log",
];

/// The verdict on the archives of a healthy cluster with two disks per node, after a script has run.
fn verdict_after(script: &str) -> Value {
    let incident = Incident::new("seed-6004");
    incident.shell(script);
    let mut line = "rehearse --on 4.4.0 --seeds 1 --json".to_owned();
    for id in 1..=3 {
        let collect = format!("collect -c {id}.properties -o {id}.tgz");
        assert!(kraftsim(incident.0.path(), &collect).status.success());
        write!(line, " {id}.tgz").unwrap();
    }
    let output = kraftsim(incident.0.path(), &line);
    serde_json::from_slice::<Value>(&output.stdout).unwrap()["verdict"].take()
}

/// Damages the first (`head`) or the last (`tail`) segment of every replica.
fn on_all_replicas(partition: &str, end: &str, damage: &str) -> String {
    format!("for dir in data-*/*/{partition}; do log=$(ls $dir/*.log | {end} -1); {damage}; done")
}

#[test]
fn destroyed_messages_are_never_kept() {
    assert_eq!(verdict_after("true")["messages"]["state"], "kept");
    for partition in ["orders-0", "state-0"] {
        for end in ["head", "tail"] {
            for damage in DAMAGES {
                let script = on_all_replicas(partition, end, damage);
                assert_ne!(
                    verdict_after(&script)["messages"]["state"],
                    "kept",
                    "{script}"
                );
            }
        }
    }
    for script in [
        "rm data-1/b/logs-0/*; : > data-1/b/replication-offset-checkpoint",
        "truncate -s 0 data-*/*/state-0/*00.log",
    ] {
        assert!(
            verdict_after(script)["messages"]["losses"][0].is_object(),
            "{script}"
        );
    }
}

#[test]
fn destroyed_metadata_is_never_kept() {
    assert_eq!(verdict_after("true")["metadata"]["state"], "kept");
    for damage in DAMAGES {
        let script = on_all_replicas("__cluster_metadata-0", "tail", damage);
        assert_ne!(
            verdict_after(&script)["metadata"]["state"],
            "kept",
            "{script}"
        );
    }
}

#[test]
fn any_one_trace_shows_that_the_newest_metadata_is_missing() {
    let without_traces = "rm -r $dir/*89[45].* $dir/leader-epoch-checkpoint; \
        for file in $dir/*895-* $dir/quorum-state $dir/../../*/*/leader-epoch-checkpoint; do mv $file $file.deleted; done";
    let restored = |files| format!("for file in {files}.deleted; do mv $file ${{file%.*}}; done");
    for (trace, is_found) in [
        ("true".to_owned(), false),
        ("touch $log".to_owned(), true),
        ("touch ${log%log}index".to_owned(), true),
        (restored("$dir/*895-*"), true),
        (restored("$dir/quorum-state"), true),
        (restored("$dir/../../*/*/leader-epoch-checkpoint"), true),
    ] {
        let damage = format!("{without_traces}; {trace}; rm -f $dir/*.deleted");
        let verdict = verdict_after(&on_all_replicas("__cluster_metadata-0", "tail", &damage));
        let kinds = super::strings_at(&verdict["problems"], "kind");
        assert_eq!(kinds.contains(&"missing-log-end"), is_found, "{trace}");
    }
}
