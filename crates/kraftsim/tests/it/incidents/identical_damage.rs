//! Tests that identical damage on every replica, such as from a disk cleanup script, is detected although the replicas still agree.
#![cfg(feature = "full-tests")]

use serde_json::Value;

use super::{Incident, keeps_given_messages};
use crate::workdir::has_kind;

const DAMAGE_COMMANDS: [&str; 4] = [
    "rm $log",
    "rm ${log%log}*",
    "truncate -s 0 $log",
    "truncate -s -1 $log",
];

/// The verdict on the archives of a healthy cluster with two disks per node, after a script has run.
fn verdict_after(script: &str) -> Value {
    let incident = Incident::after("seed-6004", &format!("rm host-*; {script}"));
    let archives = incident.collect(&[1, 2, 3]);
    let line = format!("rehearse --on 4.4.0 --seeds 1 {archives}");
    incident.0.verdict(&line)
}

/// Returns a script that damages the first (`head`) or the last (`tail`) segment of every replica.
fn on_all_replicas(partition: &str, head_or_tail: &str, damage: &str) -> String {
    format!(
        "for dir in data-*/*/{partition}; do log=$(ls $dir/*.log | {head_or_tail} -1); {damage}; done"
    )
}

#[test]
fn destroyed_messages_are_never_reported_as_kept() {
    assert!(keeps_given_messages(&verdict_after("true")["messages"]));
    for partition in ["orders-0", "state-0"] {
        for head_or_tail in ["head", "tail"] {
            for damage in DAMAGE_COMMANDS {
                let script = on_all_replicas(partition, head_or_tail, damage);
                let verdict = verdict_after(&script);
                assert!(!keeps_given_messages(&verdict["messages"]), "{script}");
            }
        }
    }
    for script in [
        "rm data-1/b/logs-0/*; : > data-1/b/replication-offset-checkpoint",
        "truncate -s 0 data-*/*/state-0/*00.log",
    ] {
        let verdict = verdict_after(script);
        assert!(verdict["messages"]["losses"][0].is_object(), "{script}");
    }
}

#[test]
fn destroyed_metadata_is_never_reported_as_kept() {
    assert_eq!(verdict_after("true")["metadata"]["state"], "kept");
    for damage in DAMAGE_COMMANDS {
        let script = on_all_replicas("__cluster_metadata-0", "tail", damage);
        let verdict = verdict_after(&script);
        assert_ne!(verdict["metadata"]["state"], "kept", "{script}");
    }
}

#[test]
fn any_leftover_file_reveals_a_deleted_last_metadata_segment() {
    // Remove or hide every file that proves that the segment existed. Each case then brings back at most one kind of file.
    let remove_evidence = "rm -r $dir/*89[45].* $dir/leader-epoch-checkpoint; \
        for file in $dir/*895-* $dir/quorum-state $dir/../../*/*/leader-epoch-checkpoint; do mv $file $file.deleted; done";
    let restore = |files| format!("for file in {files}.deleted; do mv $file ${{file%.*}}; done");
    for (add_evidence, is_detected) in [
        ("true".to_owned(), false),
        ("touch $log".to_owned(), true),
        ("touch ${log%log}index".to_owned(), true),
        (restore("$dir/*895-*"), true),
        (restore("$dir/quorum-state"), true),
        (restore("$dir/../../*/*/leader-epoch-checkpoint"), true),
    ] {
        let damage = format!("{remove_evidence}; {add_evidence}; rm -f $dir/*.deleted");
        let verdict = verdict_after(&on_all_replicas("__cluster_metadata-0", "tail", &damage));
        assert_eq!(
            has_kind(&verdict["problems"], "missing-log-end"),
            is_detected,
            "{add_evidence}"
        );
    }
}
