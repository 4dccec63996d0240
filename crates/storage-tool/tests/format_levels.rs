//! Compares the model with each release's real `kafka-storage format`, for every metadata version and feature level.
//! `oracle/kafka-oracle format-levels` recorded the answers, and the oracle's manual explains the table.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use config::ServerConfig;
use determinism::Rng;
use disk::{Disk, MemDisk};
use raft_log::legacy::LegacyFile;
use records::control::ControlRecord;
use records::metadata::MetadataRecord;
use releases::Release;
use storage_tool::{FormatRequest, QuorumFlag, SeededValues, plan};

const TABLE: &str = include_str!("../../../tests/kafka-recordings/samples/format-levels.tsv");
const FILES: [&str; 2] = [
    "/k/bootstrap.checkpoint",
    "/k/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint",
];

/// The columns that describe a call. The answers of the releases follow them.
type Call<'a> = [&'a str; 5];

fn properties([unstable, quorum, ..]: Call<'_>) -> [(&str, &str); 7] {
    [
        ("process.roles", "controller"),
        ("node.id", "1"),
        ("controller.listener.names", "CONTROLLER"),
        ("listeners", "CONTROLLER://localhost:9093"),
        ("log.dirs", "/k"),
        ("unstable.feature.versions.enable", unstable),
        match quorum {
            "voters" => ("controller.quorum.voters", "1@localhost:9093"),
            _ => ("controller.quorum.bootstrap.servers", "localhost:9093"),
        },
    ]
}

fn request([.., flag, version, features]: Call<'_>) -> FormatRequest {
    let voter = "1@localhost:9093:MvDxzVmcRsaTz33bUuRU6A";
    let features = features.split(' ').filter(|feature| *feature != "-");
    FormatRequest {
        quorum: match flag {
            "standalone" => QuorumFlag::Standalone,
            "initial" => QuorumFlag::InitialControllers(voter.to_owned()),
            "no-initial" => QuorumFlag::NoInitialControllers,
            _ => QuorumFlag::None,
        },
        release_version: (version != "-").then(|| version.to_owned()),
        features: features.map(str::to_owned).collect(),
        ..FormatRequest::new("a3JhZnRzaW0tb3JhY2xlMQ")
    }
}

/// The records in the written files, in the notation of the table; `None` if the call is refused.
fn written(release: Release, call: Call<'_>) -> Option<String> {
    let rules = release.rules();
    let config = ServerConfig::parse(&rules, properties(call)).ok()?;
    let mut disk = MemDisk::new();
    let mut values = SeededValues::new(Rng::from_seed(1), 1_764_000_000_000);
    let plan = plan(&rules, &config, &request(call), &mut disk, &mut values).ok()?;
    plan.write(&mut disk, &mut values).unwrap();
    let (mut features, mut kraft_versions) = (Vec::new(), Vec::new());
    for path in FILES {
        let Ok(bytes) = disk.read(path) else { continue };
        // Both files consist of the same kinds of batches.
        let file = LegacyFile::parse(path, &bytes).unwrap();
        for record in file.records() {
            if let MetadataRecord::FeatureLevel(feature) = &record.record {
                features.push(format!("{}{}", &feature.name[..2], feature.feature_level));
            }
        }
        for record in file.control_records() {
            if let ControlRecord::KRaftVersion(version) = record {
                kraft_versions.push(format!("K{}", version.kraft_version));
            }
        }
    }
    Some([features, kraft_versions].concat().join(" "))
}

#[test]
fn every_version_and_level_is_refused_or_written_as_by_kafka() {
    let mut rows = TABLE
        .lines()
        .map(|line| line.split('\t').collect::<Vec<_>>());
    let header = rows.next().unwrap();
    let (_, releases): (&Call<'_>, _) = header.split_first_chunk().unwrap();
    let (mut count, mut differences) = (0, Vec::new());
    for row in rows {
        let (call, answers) = row.split_first_chunk().unwrap();
        let mut expected = "";
        for (release, &answer) in releases.iter().zip(answers) {
            if answer != "=" {
                expected = answer;
            }
            let actual = written(release.parse().unwrap(), *call);
            let actual = actual.as_deref().unwrap_or("refused");
            if actual != expected {
                differences.push(format!("{release} {call:?}: {actual}, not {expected}"));
            }
            count += 1;
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert_eq!(count, 5_299, "docs/validation.md states this number");
}
