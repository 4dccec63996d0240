//! Releases with KAFKA-19851 drop the dynamic configs that they do not define.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kraftsim_tests::cli::ask;
use kraftsim_tests::repository::{files, root};
use regex::Regex;
use releases::{Release, SupportedConfigs};

fn case() -> PathBuf {
    root().join("tests/operators/removed-topic-configs")
}

/// The names of the topics, features and configs in a checkpoint.
fn names_in(checkpoint: &Path) -> BTreeSet<String> {
    let answer = ask(&["inspect", "--json", checkpoint.to_str().unwrap()]);
    let name = Regex::new(r#""name": ?"([a-z.]+)""#).unwrap();
    let names = name
        .captures_iter(&answer.out)
        .map(|found| found[1].to_owned());
    // Registrations list the features that their release supports.
    names
        .filter(|name| name.rsplit('.').next() != Some("version"))
        .collect()
}

fn names_after(releases: &[&str]) -> BTreeSet<String> {
    let folder = tempfile::tempdir().unwrap();
    let kept = folder.path().join("kept");
    let (config, data) = (
        case().join("server.properties"),
        format!("1={}", case().join("data").display()),
    );
    let mut args = vec![
        "rehearse",
        "-c",
        config.to_str().unwrap(),
        "--data",
        &data,
        "--on",
        "3.9.2",
    ];
    args.extend(releases.iter().flat_map(|release| ["--then", release]));
    args.extend(["--seeds", "1", "--keep", kept.to_str().unwrap()]);
    let answer = ask(&args);
    assert!(answer.code < 2, "{answer:?}");
    assert!(
        !answer.out.contains("SNAP-3") && !answer.out.contains("BOOT-2"),
        "{answer:?}"
    );
    let snapshots = files(&kept, &[".checkpoint"]).into_iter();
    names_in(
        &snapshots
            .filter(|path| !path.ends_with("bootstrap.checkpoint"))
            .max()
            .unwrap(),
    )
}

#[test]
fn a_snapshot_has_the_configs_that_real_kafka_keeps() {
    let real = names_in(&case().join("real-4.4.0.checkpoint"));
    for path in [&["4.2.1"][..], &["4.4.0"], &["4.4.0", "3.9.2"]] {
        assert_eq!(names_after(path), real, "{path:?}");
    }
    assert_eq!(
        names_after(&["4.2.0"])
            .difference(&real)
            .collect::<Vec<_>>(),
        [
            "message.downconversion.enable",
            "message.timestamp.difference.max.ms"
        ]
    );
}

#[test]
fn every_resource_type_but_brokers_is_filtered() {
    let releases = [Release::V4_2_0, Release::V4_2_1, Release::V4_3_0];
    let kept =
        |kind, name| releases.map(|release| SupportedConfigs::of(release).contains(kind, name));
    assert_eq!(kept(4, "anything"), [true; 3]);
    assert_eq!(kept(8, "anything"), [true, false, false]);
    assert_eq!(kept(16, "interval.ms"), [true; 3]);
    assert_eq!(kept(16, "anything"), [true, false, false]);
    assert_eq!(kept(32, "share.delivery.count.limit"), [true, false, true]);
}
