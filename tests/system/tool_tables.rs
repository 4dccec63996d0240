//! Compares `version-mapping` and `feature-dependencies` with the output of `kafka-storage.sh` in `tests/kafka-recordings/tables`, and the complete
//! output of these commands, `format`, `info` and `explain` with the snapshot files in `tests/expected-output/cli`.

use std::fs;

use kraftsim::Exit;
use kraftsim_tests::cli::{Session, unpack_golden};

use crate::support::{assert_snapshot, fact_table, run_captured};

#[test]
fn version_mapping_prints_the_recorded_defaults() {
    let mut count = 0;
    for row in fact_table("feature_defaults.tsv") {
        let (release, version) = (row["release"].as_str(), row["metadata_version"].as_str());
        let (exit, out, _) = run_captured(&["version-mapping", "--kafka", release, "-r", version]);
        if row["branch"] == "3.9" {
            assert_eq!(
                (exit, out.as_str()),
                (Exit::Failed, ""),
                "{release} has no such command"
            );
            continue;
        }
        let mut printed: Vec<&str> = out.lines().collect();
        assert_eq!(
            printed.remove(0),
            format!("metadata.version={} ({version})", row["mv_level"])
        );
        let mut expected: Vec<String> = row
            .iter()
            .filter(|(name, level)| name.ends_with(".version") && level.as_str() != "-")
            .map(|(name, level)| format!("{name}={level}"))
            .collect();
        printed.sort_unstable();
        expected.sort_unstable();
        assert_eq!(printed, expected, "{release} at {version}");
        count += 1;
    }
    assert!(count > 100, "{count} mappings");
}

#[test]
fn feature_dependencies_matches_kafka_storage() {
    let mut count = 0;
    for row in fact_table("features.tsv")
        .iter()
        .filter(|row| row["branch"] != "3.9")
    {
        let feature = format!("{}={}", row["feature"], row["level"]);
        let (exit, out, _) = run_captured(&[
            "feature-dependencies",
            "--kafka",
            &row["release"],
            "-f",
            &feature,
        ]);
        assert_eq!(exit, Exit::Success, "{feature}");
        let printed = out.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(
            printed,
            format!("{feature} {}", row["feature_dependencies_tool_says"]),
            "{}",
            row["release"]
        );
        count += 1;
    }
    assert!(count > 40, "{count} levels");
}

#[test]
fn version_and_dependency_output_matches_its_snapshot() {
    let mut session = Session::default();
    for line in [
        "version-mapping --kafka 4.0.2",
        "version-mapping --kafka 4.4.0 -r 4.0.1 --json",
        "version-mapping --kafka 4.1.2 -r 4.9",
        "version-mapping --kafka 3.9.2",
        "feature-dependencies --kafka 4.0.1 -f kraft.version=1 -f group.version=1",
        "feature-dependencies --kafka 4.4.0 -f metadata.version=21 -f group.version=9",
    ] {
        session.run(&line.split(' ').collect::<Vec<_>>());
    }
    assert_snapshot("feature-tables", session.finish());
}

#[test]
fn format_output_matches_its_snapshot() {
    let tmp = unpack_golden("d-scram-dup-4.3.1");
    let config = tmp.config("formatted/node-1");
    let unformatted_config = fs::read_to_string(&config)
        .unwrap()
        .replace("/data", "/fresh");
    let unformatted_config = tmp.write("fresh.properties", &unformatted_config);
    let ids = [
        "--directory-id",
        "rKbpSS2gSkUD5MsL3sIKaQ",
        "--timestamp-ms",
        "1796000000000",
    ];
    let format = |session: &mut Session, config: &str, release: &str, options: &[&str]| {
        let cluster_id = "a3JhZnRzaW0tb3JhY2xlMQ";
        let args = ["format", "-c", config, "-t", cluster_id, "--kafka", release];
        session.run(&[&args[..], options].concat());
    };
    let mut session = Session::in_folder(&tmp);
    session.run(&["info", "-c", &unformatted_config, "--kafka", "4.3.1"]);
    format(&mut session, &config, "4.3.1", &[]);
    format(&mut session, &config, "4.3.1", &["--ignore-formatted"]);
    for options in [
        &["--standalone"][..],
        &["--release-version", "9.9"],
        &["--feature", "share.version=7"],
        &["--directory-id", "/elsewhere=rKbpSS2gSkUD5MsL3sIKaQ"],
        &["-s", "-N"],
    ] {
        format(&mut session, &unformatted_config, "4.3.1", options);
    }
    let scram = "SCRAM-SHA-256=[name=alice,iterations=8192,salt=\"MWx2NHBkbnc0ZndxN25vdGN4bTB5Y2o=\",password=alice-secret]";
    let options = [&ids[..], &["--add-scram", scram, "--json"]].concat();
    format(&mut session, &unformatted_config, "4.4.0", &options);
    session.run(&["info", "-c", &unformatted_config, "--kafka", "4.4.0"]);
    format(&mut session, &config, "4.3.9", &[]);
    // Where a message is wrapped depends on the length of the temporary path.
    let mut lines: Vec<String> = session.finish().lines().map(str::to_owned).collect();
    lines.dedup_by(|next, line| {
        let rest = next
            .strip_prefix("stderr: ")
            .filter(|_| line.starts_with("stderr: "));
        rest.map(|rest| *line = format!("{} {}", line.trim_end(), rest.trim()))
            .is_some()
    });
    assert_snapshot("format", lines.join("\n") + "\n");
}

#[test]
fn explain_output_matches_its_snapshot() {
    let mut session = Session::default();
    session.run(&["explain", "KAFKA-20839"]);
    session.run(&["explain", "controller.empty_log_test"]);
    session.run(&["explain", "empty_log"]);
    session.run(&["explain", "MUTANT-VOTE-NOT-STORED"]);
    assert_snapshot("explain", session.finish());
}
