//! Tests KAFKA-21629: from 4.0 to 4.4.0, an I/O error during the recovery of the metadata log erases records.

use itertools::iproduct;
use serde_json::Value;

use crate::tier::by_tier;
use crate::workdir::{Workdir, column, kept_nodes, list, repo_file};

const BUG: &str = "KAFKA-21629";
const HAS_CONFIG: &str = "config cluster log.retention.ms=123456789";

/// A cluster whose nodes all know that the config is committed.
fn configured(nodes: &str) -> String {
    format!(
        "version 5\nenvironment ideal\n{nodes}\nformat all\nstart all\nrun until stable\n\
         admin alter-config cluster set log.retention.ms 123456789\nrun 2s\n"
    )
}

/// Whether the run fails for the bug. It must have no other violation.
#[track_caller]
fn hits_bug(text: &str, options: &str) -> bool {
    let result = Workdir::with_scenario(text).run_result(format!("a.scenario {options}").trim());
    let is_hit = result["result"] != "passed";
    if is_hit {
        assert_eq!(result["result"], "known-bug", "{text}\n{result}");
        let names = column(&result["known_bugs_hit"], "/name");
        assert_eq!(list(&names), [BUG], "{text}");
    }
    is_hit
}

#[test]
fn a_start_on_a_full_disk_ends_as_on_real_kafka() {
    let full = configured("controllers 1") + "disk 1 full\nrun until down 1 within 10s\n";
    for release in ["3.9.2", "4.4.0"] {
        let path = format!("tests/kafka-recordings/samples/known-bugs/{BUG}@{release}.json");
        let recording: Value = repo_file(&path).parse().unwrap();
        for (run, room) in [("observed", ""), ("control", "disk 1 works\n")] {
            let real = recording[run].as_str().unwrap();
            let (has_exited, has_lost) = (real.contains("exits"), real.contains("lacks"));
            let text = format!(
                "{full}{room}try start 1\nrun 1s\nexpect {} 1\ntry disk 1 works\ntry start 1\nrun until stable\nexpect {}{HAS_CONFIG}\n",
                if has_exited { "down" } else { "running" },
                if has_lost { "no " } else { "" },
            );
            assert_eq!(hits_bug(&text, &format!("--kafka {release}")), has_lost);
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn the_bug_is_named_for_any_node_and_each_error_that_recovery_catches() {
    let clusters = [
        ("controllers 1", "1"),
        ("controllers 1 2 3", "2"),
        ("controllers 1 2 3", "all"),
        ("controllers 1\nbrokers 11", "11"),
    ];
    let faults = [
        "crash N\ndisk N full",
        "stop N\ndisk N full",
        "crash N\nfail N at append 1 of *.snapshot",
        "stop N\nfail N at sync 1 of *.snapshot",
        "stop N\nfail N at remove 1 of *.snapshot",
    ];
    let releases = ["4.4.0", "4.0.0", "4.3.2", "4.1.2"];
    let cases = iproduct!(faults, clusters.into_iter().zip(releases));
    for (fault, ((nodes, target), release)) in cases.step_by(by_tier(7, 1, 1)) {
        let text = format!("{}{fault}\ntry start N\nrun 1s\n", configured(nodes));
        let text = text.replace(" N", &format!(" {target}"));
        assert!(hits_bug(&text, &format!("--kafka {release}")), "{text}");
        let fixed = format!("--kafka {release} --without {BUG}");
        assert!(!hits_bug(&text, &fixed), "{text}");
        assert!(!hits_bug(&text, "--kafka 3.9.2"), "{text}");
    }
}

#[test]
fn other_errors_of_a_start_leave_the_log() {
    for (fault, repair) in [
        ("disk 1 read-only", "disk 1 works\n"),
        ("fail 1 at read 1 of *.log", ""),
        ("fail 1 at create 1 of quorum-state*", ""),
    ] {
        let text = format!(
            "{}stop 1\n{fault}\nrefused start 1\n{repair}start 1\nrun until stable\nexpect {HAS_CONFIG}\n",
            configured("controllers 1")
        );
        assert!(!hits_bug(&text, ""), "{text}");
    }
}

#[test]
fn diagnose_warns_of_a_restart_on_the_log_that_a_full_disk_leaves() {
    let full = configured("controllers 1") + "disk 1 full\nrun until down 1 within 10s\n";
    let dir = Workdir::after(&full);
    let nodes = kept_nodes(&[1]);
    let (_, output) = dir.output(&format!("diagnose {nodes} --on 4.4.0"));
    assert!(
        output.contains("free space") && output.contains(BUG),
        "{output}"
    );
}
