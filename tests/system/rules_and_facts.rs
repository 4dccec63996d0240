//! Compares the rules (modelled behaviours) of each release with the tables in `tests/kafka-recordings/tables`, which come from the released jars.

use std::collections::BTreeMap;
use std::fs;

use config::ServerConfig;
use kraftsim_tests::repository;
use records::feature::{Capability, ELIGIBLE_LEADER_REPLICAS_VERSION, MetadataVersion};
use releases::bootstrap::DefaultSource;
use releases::controller::{ElrConfigRecord, ZkStateRecord};
use releases::listener::ZeroCheckpointCallback;
use releases::raft::{AutoJoin, FetchLimit};
use releases::storage::{BootstrapFile, ToolCommands};
use releases::{Release, RuleSet, Rules};
use serde_json::Value;

use crate::support::fact_table;

fn rules_of(row: &BTreeMap<String, String>) -> Rules {
    row["release"].parse::<Release>().unwrap().rules()
}

/// The rules of the newest release of each minor version. The rule set `Kip1170` is skipped, because no jars were released for it.
fn rules_per_minor_version() -> impl Iterator<Item = (RuleSet, Rules)> {
    let newest = |rule_set| {
        Release::ALL
            .into_iter()
            .rfind(|release| release.rule_set() == rule_set)
            .unwrap()
    };
    RuleSet::ALL
        .into_iter()
        .filter(|rule_set| *rule_set != RuleSet::Kip1170)
        .map(move |set| (set, newest(set).rules()))
}

#[test]
#[cfg(feature = "full-tests")]
fn the_model_uses_every_rule() {
    let sources = repository::files(&repository::root().join("crates"), &[".rs"]);
    // The model reads one rule through `SupportedConfigs`.
    let is_outside_releases = |path: &std::path::PathBuf| {
        !path.components().any(|part| part.as_os_str() == "releases")
            || path.ends_with("supported_configs.rs")
    };
    let sources = sources.iter().filter(|path| is_outside_releases(path));
    let code: String = sources
        .map(|path| fs::read_to_string(path).unwrap())
        .collect();
    for row in Release::V4_4_0.rules().rows() {
        assert!(code.contains(&format!(".{}", row.name)), "{}", row.name);
    }
}

#[test]
fn activation_rules_match_the_recorded_records() {
    let is_yes = |text: &str| text.starts_with("yes");
    let mut count = 0;
    for row in fact_table("metadata_versions.tsv") {
        let rules = rules_of(&row);
        let version = MetadataVersion(row["level"].parse().unwrap());
        let context = format!("{} at {version}", row["release"]);
        let has_transactions = rules
            .features
            .supports(version, Capability::MetadataTransactions);
        assert_eq!(
            row["activation_empty_log"],
            if has_transactions {
                "transaction"
            } else {
                "atomic batch"
            },
            "{context}"
        );
        let has_zk_state = match rules.controller.zk_state_record {
            ZkStateRecord::InTransaction => has_transactions,
            ZkStateRecord::Never => false,
        };
        assert_eq!(
            is_yes(&row["zk_state_record_at_activation"]),
            has_zk_state,
            "{context}"
        );
        let elr = rules.features.feature(ELIGIBLE_LEADER_REPLICAS_VERSION);
        let is_elr_default = elr.is_some_and(|elr| elr.default_level(version) > 0);
        let writes_min_isr = match rules.controller.elr_config_record {
            ElrConfigRecord::Never => false,
            ElrConfigRecord::WhenElrEnabled => is_elr_default,
        };
        assert_eq!(
            is_yes(&row["min_isr_config_written_at_activation"]),
            writes_min_isr,
            "{context}"
        );
        count += 1;
    }
    assert!(count > 100, "{count} rows");
}

#[test]
fn release_specific_settings_match_the_rules() {
    let settings = fact_table("config_defaults.tsv");
    let has_config = |key: &str, minor: RuleSet| {
        let row = settings.iter().find(|row| row["config"] == key).unwrap();
        row[minor.name()] != "-"
    };
    for (minor, rules) in rules_per_minor_version() {
        let auto_join = rules.raft.auto_join == AutoJoin::Configurable;
        assert_eq!(
            has_config("controller.quorum.auto.join.enable", minor),
            auto_join,
            "{minor}"
        );
        let is_configurable = rules.raft.fetch_limit == FetchLimit::Configured;
        for key in ["fetch.max.bytes", "fetch.snapshot.max.bytes"] {
            let key = format!("controller.quorum.{key}");
            assert_eq!(has_config(&key, minor), is_configurable, "{minor}");
        }
        let has_zk_state = has_config("zookeeper.metadata.migration.enable", minor);
        assert_eq!(
            rules.controller.zk_state_record == ZkStateRecord::InTransaction,
            has_zk_state,
            "{minor}"
        );
    }
}

#[test]
fn config_defaults_match_the_jars() {
    let settings = fact_table("config_defaults.tsv");
    let mut compared_count = 0;
    for (minor, rules) in rules_per_minor_version() {
        for (key, value) in numeric_config_defaults(&rules) {
            let row = settings.iter().find(|row| row["config"] == key).unwrap();
            if row[minor.name()] != "-" {
                assert_eq!(row[minor.name()], value.to_string(), "{key} of {minor}");
                compared_count += 1;
            }
        }
    }
    assert!(compared_count >= 100, "{compared_count} defaults");
}

fn numeric_config_defaults(rules: &Rules) -> Vec<(String, i64)> {
    let properties = [
        ("process.roles", "controller"),
        ("node.id", "1"),
        ("controller.quorum.voters", "1@localhost:9093"),
        ("controller.listener.names", "CONTROLLER"),
        ("listeners", "CONTROLLER://localhost:9093"),
    ];
    let config = ServerConfig::parse(rules, properties).unwrap();
    let (quorum, log) = (&config.quorum, &config.metadata_log);
    let quorum_defaults = [
        ("election.timeout.ms", quorum.election_timeout_ms),
        ("fetch.timeout.ms", quorum.fetch_timeout_ms),
        ("election.backoff.max.ms", quorum.election_backoff_max_ms),
        ("append.linger.ms", quorum.append_linger_ms),
        ("request.timeout.ms", quorum.request_timeout_ms),
        ("retry.backoff.ms", quorum.retry_backoff_ms),
        ("fetch.max.bytes", quorum.fetch_max_bytes),
        ("fetch.snapshot.max.bytes", quorum.fetch_snapshot_max_bytes),
    ]
    .map(|(key, value)| (format!("controller.quorum.{key}"), i64::from(value)));
    let other_defaults = [
        (
            "broker.heartbeat.interval.ms",
            i64::from(quorum.broker_heartbeat_interval_ms),
        ),
        (
            "broker.session.timeout.ms",
            i64::from(quorum.broker_session_timeout_ms),
        ),
        ("metadata.log.segment.bytes", i64::from(log.segment_bytes)),
        ("metadata.log.segment.ms", log.segment_ms),
        ("metadata.max.retention.bytes", log.max_retention_bytes),
        ("metadata.max.retention.ms", log.max_retention_ms),
        (
            "metadata.log.max.record.bytes.between.snapshots",
            log.max_record_bytes_between_snapshots,
        ),
        (
            "metadata.log.max.snapshot.interval.ms",
            log.max_snapshot_interval_ms,
        ),
        (
            "metadata.max.idle.interval.ms",
            i64::from(log.max_idle_interval_ms),
        ),
        ("min.insync.replicas", i64::from(config.min_insync_replicas)),
    ]
    .map(|(key, value)| (key.to_owned(), value));
    [&quorum_defaults[..], &other_defaults].concat()
}

#[test]
fn storage_tool_rules_match_the_facts() {
    for row in fact_table("features.tsv") {
        let lacks_command = row["feature_dependencies_tool_says"].contains("no such command");
        assert_eq!(
            rules_of(&row).storage.commands == ToolCommands::Basic,
            lacks_command,
            "{}",
            row["release"]
        );
    }
    for row in fact_table("format_matrix.tsv")
        .iter()
        .filter(|row| row["case"] == "static-controller")
    {
        let writes_legacy_file = row["files_and_sizes"].contains("bootstrap.checkpoint");
        assert_eq!(
            rules_of(row).storage.bootstrap_file == BootstrapFile::LegacyFile,
            writes_legacy_file,
            "{}",
            row["release"]
        );
    }
}

/// The rules must predict the bootstrap source that real servers logged in the cases `b0-*` and `b3-*` of `tests/kafka-recordings/restarts`.
#[test]
fn rules_match_the_golden_cases() {
    let mut source_count = 0;
    for case in kraftsim_tests::agree::cases_in(&repository::golden()).unwrap() {
        let id = case.id();
        if !id.starts_with("b0-") && !id.starts_with("b3-") {
            continue;
        }
        let folder = repository::golden().join(&id);
        let read = |name: &str| -> Value {
            serde_json::from_str(&fs::read_to_string(folder.join(name)).unwrap()).unwrap()
        };
        let (spec, result) = (read("spec.json"), read("result.json"));
        let release: Release = spec["phases"][0]["version"]
            .as_str()
            .unwrap()
            .parse()
            .unwrap();
        let rules = release.rules();
        let Some(source) = result["phases"][0]["nodes"]["1"]["bootstrap_source"].as_str() else {
            continue;
        };
        let uses_zero_checkpoint = rules.listener.zero_checkpoint
            == ZeroCheckpointCallback::LoadBootstrap
            && rules.storage.bootstrap_file != BootstrapFile::LegacyFile;
        let expected = match rules.bootstrap.default_source {
            _ if id.starts_with("b3-") && uses_zero_checkpoint => "bootstrap",
            DefaultSource::Configured => "configured",
            DefaultSource::NewestProduction => "default",
        };
        assert!(source.contains(expected), "{id}: {source}");
        source_count += 1;
    }
    assert!(source_count >= 8, "{source_count} cases with a source");
}

#[test]
fn each_known_bug_changes_one_rule_and_its_scenario_exists() {
    for bug in releases::KNOWN_BUGS {
        if let Some(scenario) = bug.scenario {
            assert!(
                repository::root().join(scenario).is_file(),
                "{}: {scenario}",
                bug.id
            );
        }
        let all_rules = Release::V4_4_0.rules().rows();
        let is_rule = all_rules.iter().any(|row| bug.field == row.full_name());
        assert!(
            is_rule,
            "{} decides {}, which is no rule",
            bug.id, bug.field
        );
        let rules_with_bug = Release::V4_4_0.rules().with(bug.id).unwrap().rows();
        let rules_without_bug = Release::V4_4_0.rules().without(bug.id).unwrap().rows();
        let changed_rules: Vec<String> = rules_without_bug
            .iter()
            .zip(&rules_with_bug)
            .filter(|(before, after)| before.behaviour != after.behaviour)
            .map(|(before, _)| before.full_name())
            .collect();
        assert_eq!(
            changed_rules,
            [bug.field],
            "{} changes one rule, the one it names",
            bug.id
        );
    }
}
