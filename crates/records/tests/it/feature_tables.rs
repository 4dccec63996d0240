//! Compares the feature tables with every row of the TSV files in `tests/kafka-recordings/tables`, which were extracted from Kafka's releases.

use std::collections::{BTreeMap, BTreeSet};

use records::feature::{
    Capability, FeatureTable, METADATA_VERSION, MetadataChange, MetadataVersion,
    MetadataVersionInfo, ReleaseLine, UnstableFeatureVersions,
};
use records::metadata::{RecordKind, record_version_for};

use crate::common::{Row, assert_column, fact_table, number, or_dash, parse_branch};

fn version_name(table: &FeatureTable, version: MetadataVersion) -> &'static str {
    table.metadata_version(version).expect("a level").name
}

fn yes_no(yes: bool) -> &'static str {
    if yes { "yes" } else { "no" }
}

/// The feature table and the level of `metadata.version` to which a row refers.
fn table_and_level(
    row: &Row,
    level_column: &str,
) -> (&'static FeatureTable, &'static MetadataVersionInfo) {
    let table = FeatureTable::for_line(parse_branch(&row["branch"]));
    let version = MetadataVersion(number(row, level_column));
    (table, table.metadata_version(version).expect("a level"))
}

#[test]
fn metadata_versions_match_every_row() {
    let rows = fact_table("metadata_versions.tsv");
    let level_count: usize = ReleaseLine::ALL
        .map(|line| FeatureTable::for_line(line).metadata_versions.len())
        .iter()
        .sum();
    assert_eq!(rows.len(), level_count);
    for row in &rows {
        let (table, info) = table_and_level(row, "level");
        let version = info.version;
        assert_column(row, "metadata_version", info.name);
        assert_column(row, "release_line", info.release());
        let constant = format!("IBP_{}", info.name.replace(['.', '-'], "_"));
        assert_column(row, "enum_name", constant);
        let stability = if table.is_production(version) {
            "production"
        } else {
            "unstable"
        };
        assert_column(row, "stability", stability);
        let marker = match version {
            _ if version == table.latest_production => "latest-production",
            _ if version == table.latest_testing => "latest-testing",
            _ => "-",
        };
        assert_column(row, "marker", marker);
        assert_column(
            row,
            "can_be_bootstrap_mv",
            yes_no(version >= table.minimum_bootstrap),
        );
        let changed = info.changes_metadata == MetadataChange::Changed;
        assert_column(row, "metadata_changed", yes_no(changed));
        assert_column(row, "replica_fetch_ver", info.replica_fetch_version);
        assert_column(row, "list_offsets_ver", info.list_offsets_version);
        check_capabilities(table, info, row);
        check_record_versions(table, version, row);
        check_activation(table, version, row);
    }
}

fn check_capabilities(table: &FeatureTable, info: &MetadataVersionInfo, row: &Row) {
    for capability in Capability::ALL {
        let column = match capability {
            Capability::NoOpRecord => "noop_record",
            Capability::BrokerRegistrationChangeRecord => "broker_registration_change_record",
            Capability::InControlledShutdown => "in_controlled_shutdown",
            Capability::ZkMigration => "zk_migration_mv",
            Capability::Scram => "scram",
            Capability::LeaderEpochKeptOnIsrShrink => "leader_epoch_bump_on_isr_shrink",
            Capability::MetadataTransactions => "metadata_transactions",
            Capability::DelegationTokens => "delegation_tokens",
            Capability::ControllerRegistration => "controller_registration",
            Capability::DirectoryAssignment => "directory_assignment",
            Capability::ElrRecords => "elr_records",
            Capability::CordonedLogDirs => "cordoned_log_dirs",
            Capability::CidrAcl => "cidr_acl",
            Capability::ControllerUnregistration => "controller_unregistration",
        };
        let is_negated = capability == Capability::LeaderEpochKeptOnIsrShrink;
        let supported = table.supports(info.version, capability);
        assert_column(row, column, yes_no(supported != is_negated));
    }
}

fn check_record_versions(table: &FeatureTable, version: MetadataVersion, row: &Row) {
    for (column, kind) in [
        ("register_broker_rec_ver", RecordKind::RegisterBroker),
        (
            "register_controller_rec_ver",
            RecordKind::RegisterController,
        ),
        ("partition_rec_ver", RecordKind::Partition),
        ("partition_change_rec_ver", RecordKind::PartitionChange),
    ] {
        let written = record_version_for(table.line, kind, version);
        assert_column(row, column, or_dash(written));
    }
}

/// Checks that the feature table predicts the records that the first active controller writes to an empty log.
fn check_activation(table: &FeatureTable, version: MetadataVersion, row: &Row) {
    let has_transactions = table.supports(version, Capability::MetadataTransactions);
    let write_mode = if has_transactions {
        "transaction"
    } else {
        "atomic batch"
    };
    assert_eq!(write_mode, row["activation_empty_log"]);
    let elr = table.feature("eligible.leader.replicas.version");
    let writes_min_isr = match elr {
        Some(elr) if elr.default_level(version) > 0 => "yes",
        Some(_) if table.supports(version, Capability::ElrRecords) => "if ELR level>0 given",
        _ => "no",
    };
    assert_eq!(writes_min_isr, row["min_isr_config_written_at_activation"]);
    let writes_zk_state = has_transactions && table.line <= ReleaseLine::V3_9;
    assert_eq!(
        row["zk_state_record_at_activation"].starts_with("yes"),
        writes_zk_state
    );
}

#[test]
fn version_limits_match_every_row() {
    let rows = fact_table("metadata_version_limits.tsv");
    assert_eq!(rows.len(), ReleaseLine::ALL.len());
    for row in &rows {
        let table = FeatureTable::for_line(parse_branch(&row["branch"]));
        for (column, version) in [
            ("latest_production", table.latest_production),
            ("latest_testing", table.latest_testing),
            ("minimum_supported", table.minimum_supported),
            ("minimum_bootstrap", table.minimum_bootstrap),
        ] {
            assert_column(row, &format!("{column}_level"), version);
            assert_column(row, column, version_name(table, version));
        }
        assert_eq!(table.metadata_versions[0].version, table.minimum_supported);
        assert_eq!(
            table.metadata_versions.last().map(|info| info.version),
            Some(table.latest_testing)
        );
    }
}

#[test]
fn features_match_every_row() {
    let rows = fact_table("features.tsv");
    let mut levels_by_branch: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for row in &rows {
        let table = FeatureTable::for_line(parse_branch(&row["branch"]));
        let feature = table
            .feature(&row["feature"])
            .expect("the line has the feature");
        let level_id = number(row, "level");
        let level = feature.level(level_id).expect("the feature has the level");
        assert_column(row, "level_name", level.name);
        let bootstrap_version = version_name(table, level.bootstrap_metadata_version);
        assert_column(row, "bootstrap_mv", bootstrap_version);
        let dependencies: Vec<String> = level
            .dependencies
            .iter()
            .map(|(name, level)| format!("{name}={level}"))
            .collect();
        let dependencies = if dependencies.is_empty() {
            "none".to_owned()
        } else {
            dependencies.join(",")
        };
        assert_column(row, "depends_on", dependencies);
        let default_at: Vec<&str> = table
            .metadata_versions
            .iter()
            .filter(|info| feature.default_level(info.version) == level_id)
            .map(|info| info.name)
            .collect();
        let range = match (default_at.first(), default_at.last()) {
            (Some(first), Some(last)) => format!("{first}..{last}"),
            _ => "-".to_owned(),
        };
        assert_column(row, "default_at_mv_range", range);
        assert_column(
            row,
            "production_ready",
            yes_no(level_id <= feature.latest_production),
        );
        assert_column(row, "latest_production", feature.latest_production);
        assert_column(row, "latest_testing", feature.latest_testing());
        assert_column(row, "minimum", feature.minimum());
        check_dependency_text(table, level.dependencies, row);
        let levels = levels_by_branch.entry(table.line).or_default();
        levels.push((&*row["feature"], level_id));
    }
    for (line, expected) in levels_by_branch {
        let features = FeatureTable::for_line(line).features;
        let actual: Vec<_> = features
            .iter()
            .flat_map(|feature| {
                feature
                    .levels
                    .iter()
                    .map(|level| (feature.name, level.level))
            })
            .collect();
        assert_eq!(actual, expected, "features of {line}, in order");
    }
}

fn check_dependency_text(table: &FeatureTable, dependencies: &[(&str, i16)], row: &Row) {
    let tool_output = &row["feature_dependencies_tool_says"];
    match dependencies {
        [] => assert!(
            tool_output.starts_with("has no") || tool_output.starts_with("(tool"),
            "{tool_output}"
        ),
        [(METADATA_VERSION, level)] => {
            let name = version_name(table, MetadataVersion(*level));
            assert_eq!(
                *tool_output,
                format!("requires: {METADATA_VERSION}={level} ({name})")
            );
        }
        others => panic!("no tool output is known for {others:?}"),
    }
}

#[test]
fn defaults_match_every_row() {
    let rows = fact_table("feature_defaults.tsv");
    for row in &rows {
        let (table, info) = table_and_level(row, "mv_level");
        assert_eq!(info.name, row["metadata_version"]);
        let mut feature_names = BTreeSet::new();
        for (name, level) in table.default_levels(info.version) {
            assert_column(row, name, level);
            feature_names.insert(name);
        }
        let columns = row.keys().filter(|name| name.ends_with(".version"));
        for unsupported in columns.filter(|name| !feature_names.contains(name.as_str())) {
            assert_eq!(row[unsupported], "-", "{unsupported} on {}", table.line);
        }
        let defaults = table.default_levels(info.version);
        let kraft_version = defaults.filter(|(name, _)| *name == records::feature::KRAFT_VERSION);
        let levels: Vec<i16> = kraft_version.map(|(_, level)| level).collect();
        assert_eq!(levels, [number(row, "kraft.version")]);
    }
}

#[test]
fn version_names_resolve_as_in_kafka() {
    use ReleaseLine::{V3_9, V4_0, V4_1, V4_4};
    for (line, text, level) in [
        (V4_4, "3.9-IV0", Some(21)),
        (V4_4, "3.9", Some(21)),
        (V4_4, "4.0.2", Some(25)),
        (V4_4, "3.9-IV0.7", Some(21)),
        (V4_4, "3.9.", None),
        (V4_4, "3", None),
        (V4_4, "", None),
        (V3_9, "3.3", Some(7)),
        (V3_9, "4.0", None), // no level of 4.0 is fit for production on 3.9
        (V3_9, "4.0-IV0", Some(22)),
        (V4_0, "3.3-IV2", None), // below what 4.0 runs with
        (V4_1, "4.1", Some(27)),
    ] {
        let info = FeatureTable::for_line(line).metadata_version_named(text);
        assert_eq!(info.map(|info| info.version.0), level, "{text} on {line}");
    }
}

/// The expected ranges are those that real controllers registered in their metadata logs, except for 4.0, of which no log was captured.
#[test]
fn supported_features_match_recorded_registrations() {
    let registered = |branch: &str, unstable| -> Vec<(&str, i16, i16)> {
        let table = FeatureTable::for_line(parse_branch(branch));
        let supported = table.supported_features(unstable);
        supported
            .into_iter()
            .map(|(name, range)| (name, range.min, range.max))
            .collect()
    };
    let stable = UnstableFeatureVersions::Disabled;
    assert_eq!(
        registered("3.9", stable),
        [("kraft.version", 0, 1), ("metadata.version", 1, 21)]
    );
    assert_eq!(
        registered("4.0", stable),
        [
            ("group.version", 0, 1),
            ("transaction.version", 0, 2),
            ("eligible.leader.replicas.version", 0, 1),
            ("kraft.version", 0, 1),
            ("metadata.version", 7, 25),
        ]
    );
    assert_eq!(
        registered("4.1", stable),
        [
            ("group.version", 0, 1),
            ("transaction.version", 0, 2),
            ("eligible.leader.replicas.version", 0, 1),
            ("kraft.version", 0, 1),
            ("metadata.version", 7, 27),
            ("share.version", 0, 1),
        ]
    );
    assert_eq!(
        registered("4.4", stable),
        [
            ("group.version", 0, 1),
            ("kraft.version", 0, 1),
            ("metadata.version", 7, 33),
            ("share.version", 0, 2),
            ("streams.version", 0, 1),
            ("transaction.version", 0, 2),
            ("eligible.leader.replicas.version", 0, 1),
        ]
    );
    let unstable = registered("4.3", UnstableFeatureVersions::Enabled);
    assert!(unstable.contains(&("metadata.version", 7, 31)));
}
