//! Path files and the archives of `collect` describe the same clusters.

use serde_json::json;

use super::{files_of, releases_since};
use crate::workdir::column;

#[test]
#[cfg(feature = "full-tests")]
fn a_path_file_has_the_same_phases() {
    let (old, next, new) = ("3.9.2", "4.0.2", "4.4.0");
    let steps = (
        json!([old, next, new, new, new, new, new, new, new]),
        json!([21, 21, 21, 21, 21, 22, 21, 21, 21]),
    );
    let upgrade = (json!([old, next, new, new]), json!([21, 21, 21, 33]));
    // No other release has changed a path file.
    for (release, name, expected) in [
        ("0.1.0", "steps", steps),
        ("0.1.0", "restart", (json!([old]), json!([21]))),
        ("0.1.0", "to-4.4", upgrade.clone()),
        ("0.1.5", "to-4.4", upgrade.clone()),
        ("0.2.0", "to-4.4", upgrade),
        ("0.1.5", "brokers", (json!([old, old]), json!([21, 21]))),
    ] {
        let line = format!("rehearse --seeds 1 --path simulations/upgrades/{name}.path");
        let report = files_of(release).json(&line);
        let releases = column(&report["phases"], "/nodes/1/release");
        let levels = column(&report["outcomes"][0]["phases"], "/quorum/metadata_version");
        assert_eq!((releases, levels), expected, "{release}: {name}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn collected_archives_give_a_cluster_that_starts_with_its_metadata() {
    for release in releases_since("0.1.3") {
        let files = files_of(release);
        let input = "--seeds 1 --on 4.4.0 host-1.tar.gz host-2.tar.gz host-3.tar.gz";
        let report = files.json(&format!("rehearse {input}"));
        let quorum = &report["outcomes"][0]["phases"][0]["quorum"];
        assert_eq!(quorum["metadata_version"], 33, "{release}");
        for report in [report, files.json(&format!("diagnose {input}"))] {
            assert_eq!(report["verdict"]["metadata"]["state"], "kept", "{release}");
        }
    }
}

/// The logs have a joined password and the id of a token, which 0.2.0 did not mask.
#[test]
fn masked_archives_agree_with_each_other_and_with_an_unmasked_one() {
    let files = files_of("0.2.0");
    for third in ["masked-3", "blank-3"] {
        let line =
            format!("diagnose --seeds 1 --on 4.4.0 masked-1.tar.gz shown-2.tar.gz {third}.tar.gz");
        let report = files.json(&line);
        assert_eq!(report["findings"], json!([]), "{third}");
        assert_eq!(report["verdict"]["metadata"]["state"], "kept", "{third}");
    }
}
