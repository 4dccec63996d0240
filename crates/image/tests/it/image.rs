//! Tests applying records, the hash, and snapshots of an image.

use image::{ApplyError, Delta, Dialect, MetadataImage, feature_record};
use proptest::prelude::*;
use records::feature::MetadataVersion;
use records::metadata::{
    AccessControlEntryRecord, BrokerRegistrationChangeRecord, ClearElrRecord, ClientQuotaRecord,
    ConfigRecord, DelegationTokenRecord, EntityData, FenceBrokerRecord, MetadataRecord, NoOpRecord,
    PartitionChangeRecord, PartitionRecord, ProducerIdsRecord, RegisterBrokerRecord,
    RegisterControllerRecord, RemoveAccessControlEntryRecord, RemoveDelegationTokenRecord,
    RemoveTopicRecord, RemoveUserScramCredentialRecord, TopicRecord, UnfenceBrokerRecord,
    UnregisterBrokerRecord, UnregisterControllerRecord, UserScramCredentialRecord, VersionedRecord,
    ZkMigrationStateRecord,
};
use records::{Float64, NodeId, Uuid};
use releases::Release;

const IDS: std::ops::Range<i32> = 0..3;

fn v0_record(record: impl Into<MetadataRecord>) -> VersionedRecord {
    VersionedRecord::new(0, record)
}

fn uuid(n: i32) -> Uuid {
    Uuid::from_bytes([n as u8 + 1; 16])
}

/// A random record from a small set of ids and names, so that records often refer to the same entries.
fn any_record() -> impl Strategy<Value = VersionedRecord> {
    prop_oneof![
        2 => feature_or_no_op_record(),
        3 => cluster_record(),
        3 => topic_record(),
        2 => config_quota_or_producer_record(),
        2 => security_record(),
    ]
}

fn cluster_record() -> impl Strategy<Value = VersionedRecord> {
    prop_oneof![
        IDS.prop_map(|n| VersionedRecord::new(
            4,
            RegisterBrokerRecord {
                broker_id: n,
                broker_epoch: 7,
                incarnation_id: uuid(n),
                log_dirs: vec![uuid(n)],
                fenced: true,
                ..Default::default()
            }
        )),
        IDS.prop_map(|n| v0_record(UnregisterBrokerRecord {
            broker_id: n,
            ..Default::default()
        })),
        IDS.prop_map(|n| v0_record(FenceBrokerRecord {
            id: n,
            epoch: 7,
            ..Default::default()
        })),
        IDS.prop_map(|n| v0_record(UnfenceBrokerRecord {
            id: n,
            epoch: 7,
            ..Default::default()
        })),
        (IDS, -1..2i8, 0..2i8).prop_map(|(n, fenced, shutdown)| VersionedRecord::new(
            3,
            BrokerRegistrationChangeRecord {
                broker_id: n,
                broker_epoch: 7,
                fenced,
                in_controlled_shutdown: shutdown,
                cordoned_log_dirs: Some(vec![uuid(9)]),
                ..Default::default()
            }
        )),
        (IDS, IDS).prop_map(|(n, i)| v0_record(RegisterControllerRecord {
            controller_id: n,
            incarnation_id: uuid(i),
            ..Default::default()
        })),
        IDS.prop_map(|n| v0_record(UnregisterControllerRecord {
            controller_id: n,
            ..Default::default()
        })),
    ]
}

fn topic_record() -> impl Strategy<Value = VersionedRecord> {
    prop_oneof![
        (IDS, IDS).prop_map(|(n, id)| v0_record(TopicRecord {
            name: format!("topic-{n}"),
            topic_id: uuid(id),
            ..Default::default()
        })),
        IDS.prop_map(|id| v0_record(RemoveTopicRecord {
            topic_id: uuid(id),
            ..Default::default()
        })),
        (IDS, IDS).prop_map(|(id, p)| VersionedRecord::new(
            2,
            PartitionRecord {
                topic_id: uuid(id),
                partition_id: p,
                replicas: vec![1, 2],
                isr: vec![1],
                leader: 1,
                eligible_leader_replicas: Some(vec![2]),
                ..Default::default()
            }
        )),
        (IDS, IDS, -2..3i32).prop_map(|(id, p, leader)| VersionedRecord::new(
            2,
            PartitionChangeRecord {
                topic_id: uuid(id),
                partition_id: p,
                leader,
                isr: Some(vec![2, 1]),
                ..Default::default()
            }
        )),
        IDS.prop_map(|n| {
            let topic_name = if n == 0 {
                String::new()
            } else {
                format!("topic-{n}")
            };
            v0_record(ClearElrRecord {
                topic_name,
                ..Default::default()
            })
        }),
    ]
}

fn config_quota_or_producer_record() -> impl Strategy<Value = VersionedRecord> {
    prop_oneof![
        (IDS, proptest::option::of(0..3u8)).prop_map(|(n, value)| v0_record(ConfigRecord {
            resource_type: if n == 2 { 4 } else { 2 },
            resource_name: format!("topic-{n}"),
            name: "retention.ms".to_owned(),
            value: value.map(|v| v.to_string()),
            ..Default::default()
        })),
        (IDS, any::<bool>(), 0..3u8).prop_map(|(n, remove, value)| v0_record(ClientQuotaRecord {
            entity: vec![EntityData {
                entity_type: "user".to_owned(),
                entity_name: (n > 0).then(|| format!("user-{n}")),
                ..Default::default()
            }],
            key: "consumer_byte_rate".to_owned(),
            value: Float64::from(f64::from(value)),
            remove,
            ..Default::default()
        })),
        (-1..9i64).prop_map(|next| v0_record(ProducerIdsRecord {
            next_producer_id: next,
            ..Default::default()
        })),
    ]
}

fn security_record() -> impl Strategy<Value = VersionedRecord> {
    prop_oneof![
        (IDS, IDS).prop_map(|(id, host)| v0_record(AccessControlEntryRecord {
            id: uuid(id),
            host: host.to_string(),
            ..Default::default()
        })),
        IDS.prop_map(|id| v0_record(RemoveAccessControlEntryRecord {
            id: uuid(id),
            ..Default::default()
        })),
        (IDS, 0..4i8, 1..3i32).prop_map(|(n, mechanism, iterations)| {
            v0_record(UserScramCredentialRecord {
                name: n.to_string(),
                mechanism,
                iterations,
                ..Default::default()
            })
        }),
        (IDS, 0..4i8).prop_map(|(n, mechanism)| v0_record(RemoveUserScramCredentialRecord {
            name: n.to_string(),
            mechanism,
            ..Default::default()
        })),
        (IDS, 0..3i64).prop_map(|(n, issued_at)| v0_record(DelegationTokenRecord {
            token_id: n.to_string(),
            issue_timestamp: issued_at,
            ..Default::default()
        })),
        IDS.prop_map(|n| v0_record(RemoveDelegationTokenRecord {
            token_id: n.to_string(),
            ..Default::default()
        })),
    ]
}

fn feature_or_no_op_record() -> impl Strategy<Value = VersionedRecord> {
    prop_oneof![
        (0..5i16).prop_map(|level| feature_record("transaction.version", level.min(2))),
        (0..2i16).prop_map(|level| feature_record("eligible.leader.replicas.version", level)),
        (0..2i16).prop_map(|level| feature_record("kraft.version", level)),
        (0..6i8).prop_map(|state| v0_record(ZkMigrationStateRecord {
            zk_migration_state: state,
            ..Default::default()
        })),
        Just(v0_record(NoOpRecord::default())),
    ]
}

fn newest_dialect() -> Dialect {
    Dialect::from_rules(&Release::V4_4_0.rules())
}

/// The records of a snapshot at the image's own metadata.version.
fn snapshot_of(image: &MetadataImage, dialect: &Dialect) -> Vec<VersionedRecord> {
    let version = image.features().metadata_version().unwrap();
    image.snapshot_records(version, dialect).unwrap()
}

/// Applies `records` to an empty image, skipping those that fail.
fn replay(dialect: &Dialect, records: &[VersionedRecord]) -> MetadataImage {
    let mut image = MetadataImage::empty();
    for record in records {
        let before = image.clone();
        if image.apply(record, dialect, &mut Delta::default()).is_err() {
            assert_eq!(
                image, before,
                "an error leaves the image as it was: {record:?}"
            );
        }
    }
    image
}

/// The image after setting each of these features to its level.
fn replay_features(dialect: &Dialect, features: &[(&str, i16)]) -> MetadataImage {
    let to_record = |&(name, level): &(&str, i16)| feature_record(name, level);
    replay(dialect, &features.iter().map(to_record).collect::<Vec<_>>())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 192, failure_persistence: None, ..Default::default() })]

    #[test]
    fn an_image_round_trips_through_its_snapshot(records in proptest::collection::vec(any_record(), 0..60)) {
        for (release, level) in [(Release::V3_9_2, 21), (Release::V4_0_2, 25), (Release::V4_4_0, 33)] {
            let dialect = Dialect::from_rules(&release.rules());
            let mut log = vec![feature_record("metadata.version", level)];
            log.extend(records.iter().cloned());
            let image = replay(&dialect, &log);
            let snapshot = snapshot_of(&image, &dialect);
            let mut reloaded = MetadataImage::empty();
            for record in &snapshot {
                let mut bytes = Vec::new();
                record.encode(&mut bytes).unwrap();
                let record = VersionedRecord::decode(&bytes).unwrap();
                reloaded.apply(&record, &dialect, &mut Delta::default()).unwrap();
            }
            let second_snapshot = snapshot_of(&reloaded, &dialect);
            prop_assert_eq!(&snapshot, &second_snapshot, "{}", release);
            if release == Release::V4_4_0 && image.features().is_elr_enabled() {
                // At the newest version with all features enabled, no data is left out.
                prop_assert_eq!(&image, &reloaded);
                prop_assert_eq!(image.hash(), reloaded.hash());
            }
        }
    }

    #[test]
    fn the_incremental_hash_matches_the_content(
        records in proptest::collection::vec(any_record(), 0..60),
    ) {
        let dialect = newest_dialect();
        let feature_records = [feature_record("metadata.version", 33), feature_record("eligible.leader.replicas.version", 1)];
        let image = replay(&dialect, &[&records[..], &feature_records].concat());
        let mut snapshot = snapshot_of(&image, &dialect);
        let replayed_hash = replay(&dialect, &snapshot).hash();
        prop_assert_eq!(image.hash(), replayed_hash);
        // Entries of one kind can be in any order, but topics must come before their partitions.
        snapshot.sort_by_key(|record| (record.record.api_key(), format!("{record:?}")));
        prop_assert_eq!(image.hash(), replay(&dialect, &snapshot).hash());
    }
}

#[test]
fn different_entries_have_different_hashes() {
    let dialect = newest_dialect();
    let hash = |features: &[(&str, i16)]| replay_features(&dialect, features).hash();
    let a = ("transaction.version", 1);
    let b = ("transaction.version", 2);
    let c = ("group.version", 1);
    assert_ne!(hash(&[a]), hash(&[b]));
    assert_ne!(hash(&[a]), hash(&[c]));
    assert_eq!(hash(&[a, c]), hash(&[c, a]));
    assert_eq!(hash(&[a, b]), hash(&[b]));
    assert_eq!(hash(&[]), 0);
}

#[test]
fn invalid_records_are_rejected_as_in_kafka() {
    let dialect = newest_dialect();
    let apply_error = |record: VersionedRecord| {
        MetadataImage::empty()
            .apply(&record, &dialect, &mut Delta::default())
            .unwrap_err()
    };
    let fence = v0_record(FenceBrokerRecord {
        id: 4,
        ..Default::default()
    });
    assert_eq!(
        apply_error(fence),
        ApplyError::UnknownBroker {
            action: "fence",
            broker: NodeId(4)
        }
    );
    let partition = v0_record(PartitionRecord {
        topic_id: uuid(1),
        ..Default::default()
    });
    assert_eq!(
        apply_error(partition),
        ApplyError::UnknownTopicId {
            id: uuid(1),
            record: "PartitionRecord"
        }
    );
    let clear = v0_record(ClearElrRecord {
        topic_name: "t".to_owned(),
        ..Default::default()
    });
    assert!(matches!(
        apply_error(clear),
        ApplyError::UnknownTopic { .. }
    ));
    let acl = v0_record(RemoveAccessControlEntryRecord {
        id: uuid(1),
        ..Default::default()
    });
    assert_eq!(apply_error(acl), ApplyError::UnknownAcl { id: uuid(1) });
    assert_eq!(
        apply_error(feature_record("metadata.version", 6)),
        ApplyError::UnknownMetadataVersion {
            level: 6,
            lowest: 7,
            highest: 34
        }
    );
}

#[test]
fn kraft_version_and_the_migration_state_are_kept_by_3_9_only() {
    let state = v0_record(ZkMigrationStateRecord {
        zk_migration_state: 2,
        ..Default::default()
    });
    let records = [feature_record("kraft.version", 1), state];
    for (release, level, migration) in [
        (Release::V3_9_2, 1, 2),
        (Release::V4_0_0, 0, 0),
        (Release::V4_4_0, 0, 0),
    ] {
        let rules = release.rules();
        let image = replay(&Dialect::from_rules(&rules), &records);
        assert_eq!(image.features().level("kraft.version"), level, "{release}");
        assert_eq!(
            image.features().zk_migration_state(),
            migration,
            "{release}"
        );
    }
}

#[test]
fn snapshots_of_3_9_include_the_migration_state_if_supported() {
    let dialect = Dialect::from_rules(&Release::V3_9_2.rules());
    let record_names = |level: i16| -> Vec<&'static str> {
        let image = replay(&dialect, &[feature_record("metadata.version", level)]);
        let records = image
            .snapshot_records(MetadataVersion(level), &dialect)
            .unwrap();
        records.iter().map(|record| record.record.name()).collect()
    };
    assert_eq!(
        record_names(21),
        ["FeatureLevelRecord", "ZkMigrationStateRecord"]
    );
    assert_eq!(record_names(7), ["FeatureLevelRecord"]);
    assert_eq!(record_names(3), Vec::<&str>::new());
}

#[test]
fn snapshot_feature_order_matches_kafka() {
    let dialect = newest_dialect();
    let features = [
        ("metadata.version", 33),
        ("eligible.leader.replicas.version", 1),
        ("group.version", 1),
        ("share.version", 2),
        ("streams.version", 1),
        ("transaction.version", 2),
    ];
    let image = replay_features(&dialect, &features);
    let order = [
        "metadata.version",
        "group.version",
        "streams.version",
        "transaction.version",
        "eligible.leader.replicas.version",
        "share.version",
    ];
    let level = |name| features.iter().find(|(n, _)| *n == name).unwrap().1;
    let expected: Vec<_> = order
        .iter()
        .map(|name| feature_record(name, level(*name)))
        .collect();
    assert_eq!(snapshot_of(&image, &dialect), expected);
}
