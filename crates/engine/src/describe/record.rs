//! Describes batches, records and feature levels.

use determinism::escape_unprintable;
use invariants::one_line::OneLineFormatter;
use itertools::Itertools as _;
use raft_log::batch::{Batch, RecordView};
use records::build::{Build, Schemas};
use records::control::ControlRecord;
use records::feature::{FeatureTable, MetadataVersion, ReleaseLine};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::secrets::is_secret;

/// One record of a batch, as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordLine {
    pub offset: i64,
    pub text: String,
}

/// Describes the records of a batch. If a record cannot be read, the last line contains the error.
pub fn batch_lines(batch: &Batch) -> Vec<RecordLine> {
    let mut offset = batch.base_offset();
    let lines = batch.records().map(|result| {
        let text = match result {
            Ok(view) => {
                offset = view.offset;
                describe_view(batch, &view)
            }
            Err(error) => format!("unreadable: {error}"),
        };
        RecordLine { offset, text }
    });
    lines.collect()
}

fn describe_view(batch: &Batch, view: &RecordView) -> String {
    let value = view.value.as_deref().unwrap_or_default();
    let decoded = if batch.is_control() {
        ControlRecord::decode(view.key.as_deref().unwrap_or_default(), value)
            .map(|decoded| control_record(&decoded))
    } else {
        Schemas::Declared
            .decode(value)
            .map(|decoded| record(&decoded))
    };
    decoded.unwrap_or_else(|error| escape_unprintable(&format!("unreadable: {error}")).into_owned())
}

/// The name of a metadata.version, such as `4.4-IV2`, from the newest release line that defines the level. If a custom
/// Kafka build adds the level or promotes it to production, the name comes from that build.
pub fn version_name(version: MetadataVersion) -> String {
    let from_release = |line: &ReleaseLine| FeatureTable::for_line(*line).metadata_version(version);
    let from_custom_build = |build: &Build| build.features.metadata_version(version);
    let is_promoted = |build: &&Build| {
        build.features.is_production(version)
            && !FeatureTable::for_line(build.features.line).is_production(version)
    };
    let info = Build::all()
        .filter(is_promoted)
        .find_map(from_custom_build)
        .or_else(|| ReleaseLine::ALL.iter().rev().find_map(from_release))
        .or_else(|| Build::all().find_map(from_custom_build));
    info.map_or_else(
        || format!("level {}", version.0),
        |info| info.name.to_owned(),
    )
}

/// Describes a feature level, such as `metadata.version 33 (4.4-IV2)` or `group.version 1`.
pub fn feature_level(name: &str, level: i16) -> String {
    let lookup =
        |line: &ReleaseLine| FeatureTable::for_line(*line).metadata_version(MetadataVersion(level));
    // Use the newest release line that defines the level: older ones may have an outdated name for an unstable level.
    match ReleaseLine::ALL.iter().rev().find_map(lookup) {
        Some(info) if name == "metadata.version" => format!("{name} {level} ({})", info.name),
        _ => format!("{name} {level}"),
    }
}

/// Describes a metadata record.
pub fn record(record: &VersionedRecord) -> String {
    escape_unprintable(&describe(record)).into_owned()
}

fn describe(record: &VersionedRecord) -> String {
    // Omit the content of an undecoded record, because any part of it can be a secret.
    if let Some(raw) = record.as_opaque() {
        return format!("{} ({} bytes, not decoded)", raw.type_name, raw.bytes.len());
    }
    match &record.record {
        MetadataRecord::FeatureLevel(feature) => {
            feature_level(&feature.name, feature.feature_level)
        }
        MetadataRecord::NoOp(_) => "no-op".to_owned(),
        MetadataRecord::BeginTransaction(begin) => match &begin.name {
            Some(name) => format!("begin transaction '{name}'"),
            None => "begin transaction".to_owned(),
        },
        MetadataRecord::EndTransaction(_) => "end transaction".to_owned(),
        MetadataRecord::AbortTransaction(abort) => match &abort.reason {
            Some(reason) => format!("abort transaction: {reason}"),
            None => "abort transaction".to_owned(),
        },
        MetadataRecord::RegisterController(controller) => {
            format!("controller {} registers", controller.controller_id)
        }
        MetadataRecord::Config(config) => {
            let resource = config_resource_label(config.resource_type, &config.resource_name);
            let value = match &config.value {
                None => "removed".to_owned(),
                Some(value) => format!("= {}", config_value(&config.name, value)),
            };
            format!("{resource}: {} {value}", config.name)
        }
        MetadataRecord::UserScramCredential(user) => {
            format!(
                "SCRAM credential of {} ({})",
                user.name,
                scram_mechanism(user.mechanism)
            )
        }
        MetadataRecord::ZkMigrationState(state) => {
            format!("ZooKeeper migration state {}", state.zk_migration_state)
        }
        _ => {
            let mut fields = OneLineFormatter::default();
            fields.secret_field = releases::secrets::token_id_field(&record.record);
            record.accept(&mut fields);
            format!("{} {}", record.record.type_name(), fields.finish())
        }
    }
}

/// A label such as `config of broker 1`. In Kafka's `ConfigResource.Type`, 2 is a topic and 4 a broker.
pub(crate) fn config_resource_label(resource_type: i8, resource_name: &str) -> String {
    match (resource_type, resource_name) {
        (4, "") => "config of all brokers".to_owned(),
        (4, name) => format!("config of broker {name}"),
        (2, name) => format!("config of topic {name}"),
        (kind, name) => format!("config of resource type {kind} '{name}'"),
    }
}

pub(crate) fn config_value<'a>(key: &str, value: &'a str) -> &'a str {
    if is_secret(key, value) {
        "(redacted)"
    } else {
        value
    }
}

fn scram_mechanism(mechanism: i8) -> String {
    match mechanism {
        1 => "SCRAM-SHA-256".to_owned(),
        2 => "SCRAM-SHA-512".to_owned(),
        other => format!("mechanism {other}"),
    }
}

/// Describes a control record.
pub fn control_record(record: &ControlRecord) -> String {
    match record {
        ControlRecord::LeaderChange(change) => {
            let voters = format_id_set(change.voters.iter().map(|voter| voter.voter_id));
            format!("leader {}, voters {voters}", change.leader_id)
        }
        ControlRecord::SnapshotHeader(_) => "snapshot header".to_owned(),
        ControlRecord::SnapshotFooter(_) => "snapshot footer".to_owned(),
        ControlRecord::KRaftVersion(version) => {
            feature_level("kraft.version", version.kraft_version)
        }
        ControlRecord::KRaftVoters(record) => {
            let voters = format_id_set(record.voters.iter().map(|voter| voter.voter_id));
            format!("voters {voters}")
        }
        ControlRecord::Unknown { type_id, value, .. } => {
            format!(
                "control record of unknown type {type_id}, {} bytes",
                value.len()
            )
        }
    }
}

fn format_id_set(ids: impl Iterator<Item = i32>) -> String {
    format!("{{{}}}", ids.sorted().join(", "))
}

#[cfg(test)]
mod tests {
    use records::control::{LeaderChangeMessage, LeaderChangeVoter};
    use records::metadata::{
        BeginTransactionRecord, FeatureLevelRecord, TopicRecord, UserScramCredentialRecord,
    };

    use super::*;

    fn describe(metadata: impl Into<MetadataRecord>) -> String {
        record(&VersionedRecord::new(0, metadata))
    }

    #[test]
    fn metadata_records_are_described_on_one_line() {
        let level = |name: &str, feature_level| FeatureLevelRecord {
            name: name.to_owned(),
            feature_level,
            ..Default::default()
        };
        for (name, number, expected) in [
            ("metadata.version", 21, "metadata.version 21 (3.9-IV0)"),
            ("metadata.version", 4, "metadata.version 4 (3.3-IV0)"),
            ("metadata.version", 200, "metadata.version 200"),
            ("group.version", 1, "group.version 1"),
        ] {
            assert_eq!(describe(level(name, number)), expected);
        }
        let begin = BeginTransactionRecord {
            name: Some("Bootstrap records".to_owned()),
            ..Default::default()
        };
        assert_eq!(describe(begin), "begin transaction 'Bootstrap records'");
        let topic = TopicRecord {
            name: "a".to_owned(),
            ..Default::default()
        };
        assert_eq!(
            describe(topic),
            "TOPIC_RECORD {name: a, topicId: AAAAAAAAAAAAAAAAAAAAAA}"
        );
    }

    #[test]
    fn scram_keys_are_not_shown() {
        let credential = UserScramCredentialRecord {
            name: "alice".to_owned(),
            mechanism: 1,
            stored_key: bytes::Bytes::from_static(b"secret"),
            ..Default::default()
        };
        assert_eq!(
            describe(credential),
            "SCRAM credential of alice (SCRAM-SHA-256)"
        );
    }

    #[test]
    fn a_leader_change_lists_its_voters_in_order() {
        let voter = |voter_id| LeaderChangeVoter {
            voter_id,
            ..Default::default()
        };
        let change = LeaderChangeMessage {
            leader_id: 2,
            voters: vec![voter(3), voter(1), voter(2)],
            ..Default::default()
        };
        assert_eq!(control_record(&change.into()), "leader 2, voters {1, 2, 3}");
    }
}
