//! Tests that releases with the KAFKA-19851 change drop the dynamic configs that they do not define.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository::{files, root};
use regex_lite::Regex;
use releases::{Release, SupportedConfigs};

use crate::support::{Workdir, split_args};

fn fixture_dir() -> PathBuf {
    root().join("tests/inputs/misconfigured-clusters/removed-topic-configs")
}

fn topic_and_config_names_in(checkpoint: &Path) -> BTreeSet<String> {
    let output = run_cli(&["inspect", "--json", checkpoint.to_str().unwrap()]);
    let name = Regex::new(r#""name": ?"([a-z.]+)""#).unwrap();
    let names = name
        .captures_iter(&output.out)
        .map(|captures| captures[1].to_owned());
    // Skip the feature names (`*.version`): registrations list the supported features, which differ between releases.
    names
        .filter(|name| name.rsplit('.').next() != Some("version"))
        .collect()
}

/// Rehearses restarts from 3.9.2 through `releases`, and returns the names in the newest snapshot.
fn metadata_names_after(releases: &[&str]) -> BTreeSet<String> {
    let folder = Workdir::new();
    let output_dir = folder.join("kept");
    let config = fixture_dir().join("server.properties");
    let data = format!("1={}", fixture_dir().join("data").display());
    let mut args = split_args(
        "rehearse --on 3.9.2",
        &["-c", config.to_str().unwrap(), "--data", &data],
    );
    args.extend(releases.iter().flat_map(|release| ["--then", release]));
    args.extend(["--seeds", "1", "--keep", output_dir.to_str().unwrap()]);
    let output = run_cli(&args);
    assert!(output.code < 2, "{output:?}");
    assert!(
        !output.out.contains("SNAP-3") && !output.out.contains("BOOT-2"),
        "{output:?}"
    );
    let snapshots = files(&output_dir, &[".checkpoint"]).into_iter();
    let snapshots = snapshots.filter(|path| !path.ends_with("bootstrap.checkpoint"));
    topic_and_config_names_in(&snapshots.max().unwrap())
}

#[test]
fn a_snapshot_has_the_configs_that_real_kafka_keeps() {
    let real_names = topic_and_config_names_in(&fixture_dir().join("real-4.4.0.checkpoint"));
    for releases in [&["4.2.1"][..], &["4.4.0"], &["4.4.0", "3.9.2"]] {
        assert_eq!(metadata_names_after(releases), real_names, "{releases:?}");
    }
    assert_eq!(
        metadata_names_after(&["4.2.0"])
            .difference(&real_names)
            .collect::<Vec<_>>(),
        [
            "message.downconversion.enable",
            "message.timestamp.difference.max.ms"
        ]
    );
}

#[test]
fn every_resource_type_but_brokers_is_filtered() {
    // Config resource types: 4 is a broker, 8 a broker logger, 16 client metrics, and 32 a group.
    let releases = [Release::V4_2_0, Release::V4_2_1, Release::V4_3_0];
    let is_supported = |resource_type, name| {
        releases.map(|release| SupportedConfigs::of(release).contains(resource_type, name))
    };
    assert_eq!(is_supported(4, "anything"), [true; 3]);
    assert_eq!(is_supported(8, "anything"), [true, false, false]);
    assert_eq!(is_supported(16, "interval.ms"), [true; 3]);
    assert_eq!(is_supported(16, "anything"), [true, false, false]);
    assert_eq!(
        is_supported(32, "share.delivery.count.limit"),
        [true, false, true]
    );
}
