//! Tests unreleased feature levels and records. The "prototype" is a fake build, made by editing the feature listing of Kafka 4.4.0.

use std::sync::LazyLock;

use determinism::{Rng, Time};
use disk::{Disk as _, MemDisk};
use image::{Delta, Dialect, MetadataImage};
use invariants::inspection::Inspection;
use invariants::observation::ObservedImage;
use invariants::{
    ExpectedBootstrap, Invariants, Observation, Observed, ObservedActivation, Skip, SourceKind,
};
use raft::{Address, Draws, RaftConfig, Replica};
use raft_log::batch::{Batch, BatchBuilder};
use records::build::{Build, Schemas};
use records::feature::{METADATA_VERSION, MetadataVersion, ReleaseLine};
use records::metadata::{RegisterControllerRecord, VersionedRecord};
use records::{NodeId, Uuid};
use releases::Release;

use super::listing::Listing;

/// The output of `Versions.java` for the published jars, without the records.
const PUBLISHED_LISTING: &str =
    include_str!("../../../../tests/kafka-recordings/samples/levels-4.4.0.txt");
const ADDED_LINES: &str = "version 35 4.5-IV1 true 18 11\nfeature new.version 1\nlevel 0 N_0 7\nlevel 1 N_1 35 metadata.version 33\n\
    record 77 0 NEW_RECORD - { }\n\
    record 27 1 REGISTER_CONTROLLER_RECORD 35 { zones array nullable { name COMPACT_STRING } controller_id INT32 incarnation_id UUID \
    zk_migration_ready BOOLEAN end_points array { name COMPACT_STRING host COMPACT_STRING port UINT16 security_protocol INT16 } \
    features array { name COMPACT_STRING weight INT8 min_supported_version INT16 max_supported_version INT16 } }\nproduction 35";
const NEW_TYPE: &[u8] = b"\x01\x4d\x00anything";
/// A version 1 `RegisterControllerRecord` of controller 7. It has the new fields `zones` and `weight` from `ADDED_LINES`.
const NEW_VERSION: &[u8] =
    b"\x01\x1b\x01\x03\xff\x01\x02z\0\0\0\0\x07an incarnation..\0\x01\x02\x02f\x09\0\x01\0\x02\0\0";
const NO_OP: &[u8] = b"\x01\x14\x00\x00";
/// A `NoOpRecord` of version 1, which no schema declares.
const NO_OP_V1: &[u8] = b"\x01\x14\x01\x00";

fn edited_listing(from: &str, to: &str) -> Listing {
    assert!(PUBLISHED_LISTING.contains(from));
    Listing::parse(PUBLISHED_LISTING.replace(from, to).leak()).unwrap()
}

fn prototype() -> Release {
    static BUILD: LazyLock<&Build> = LazyLock::new(|| {
        let listing = edited_listing("production 33", ADDED_LINES);
        listing.register_build(ReleaseLine::V4_4).unwrap().unwrap()
    });
    Release::V4_4_0.with_build(&BUILD)
}

fn decode(bytes: &[u8]) -> Option<VersionedRecord> {
    Schemas::for_features(prototype().features())
        .decode(bytes)
        .ok()
}

fn feature_record(name: &str, feature_level: i16) -> Vec<u8> {
    let mut bytes = Vec::new();
    let record = image::feature_record(name, feature_level);
    record.encode(&mut bytes).unwrap();
    bytes
}

fn batch(values: &[&[u8]]) -> Batch {
    let mut builder = BatchBuilder::data(0, 1, 1_700_000_000_000);
    for value in values {
        builder.append_value(value);
    }
    builder.finish()
}

fn observe(invariants: &mut Invariants, node: i32, event: Observed<'_>) {
    let node = NodeId(node);
    invariants.observe(Time::ZERO, &Observation { node, what: event });
}

/// Whether invariant `id` is violated: BOOT-3 (bootstrap records), FEAT-2 (allowed record versions) or SNAP-3 (images match the log).
fn violates(invariants: &Invariants, id: &str) -> bool {
    let mut violations = invariants.violations().iter();
    violations.any(|violation| violation.id == id)
}

/// Returns the invariant checker after node 1, formatted with `values[0]`, has committed all encoded records `values` on activation.
fn activated_with(values: &[&[u8]]) -> Invariants {
    let written: Vec<_> = values.iter().map(|value| decode(value).unwrap()).collect();
    let (source, batch) = (SourceKind::LegacyFile, batch(values));
    let activation = ObservedActivation {
        epoch: 1,
        source,
        expected: vec![ExpectedBootstrap::new(source, written[..1].to_vec())],
        formatted: written[..1].to_vec(),
        written,
        end_offset: batch.next_offset(),
    };
    let mut invariants = Invariants::new();
    for event in [
        Observed::Activated(&activation),
        Observed::Appended(&batch),
        Observed::HighWatermark(batch.next_offset()),
    ] {
        observe(&mut invariants, 1, event);
    }
    invariants
}

#[test]
fn only_unpublished_levels_come_from_the_jars() {
    let differs = |from, to| {
        let build = edited_listing(from, to).register_build(ReleaseLine::V4_4);
        build.unwrap().is_some()
    };
    assert!(!differs("4.4-IV2 true", "4.4-IV2 false"));
    assert!(!differs(" metadata.version 23", ""));
    assert!(differs("4.5-IV0 false", "4.5-IV0 true"));
    let features = prototype().rules().features;
    let version_name = engine::describe::version_name(MetadataVersion(35));
    assert_eq!(version_name, "4.5-IV1");
    assert_eq!(features.latest_production, MetadataVersion(35));
    let mut default_levels = features.default_levels(MetadataVersion(35));
    assert!(default_levels.any(|level| level == ("new.version", 1)));
    let name = scenario::Spanned::unspanned("4.5-IV1".to_owned());
    let level = scenario::feature_level(METADATA_VERSION, &name);
    assert_eq!(level.ok(), Some(35));
    assert_eq!(
        Release::V4_4_0.rules().features.latest_production,
        MetadataVersion(33)
    );
}

#[test]
fn an_incomplete_listing_and_a_changed_field_are_refused() {
    assert!(
        (0..PUBLISHED_LISTING.len()).all(|end| Listing::parse(&PUBLISHED_LISTING[..end]).is_none())
    );
    for field in ["controller_id INT64", ""] {
        let added = ADDED_LINES.replace("controller_id INT32", field);
        let listing = edited_listing("production 33", &added);
        assert!(listing.register_build(ReleaseLine::V4_4).is_err());
    }
}

#[test]
fn a_record_of_a_new_type_keeps_its_bytes_and_offset() {
    let record = decode(NEW_TYPE).unwrap();
    let opaque = record.as_opaque().unwrap();
    assert_eq!((opaque.type_name, opaque.bytes), ("NEW_RECORD", NEW_TYPE));
    assert_eq!(decode(b"\x01\x4e\x00undeclared"), None);
    let mixed = batch(&[NO_OP, NEW_TYPE, NO_OP]);
    assert_eq!(
        invariants::records(&mixed)[1..],
        [record, decode(NO_OP).unwrap()]
    );
    assert!(!invariants::is_no_op(&mixed) && mixed.data_records().is_err());
}

#[test]
fn a_new_record_version_is_read_without_its_new_fields() {
    let feature = records::metadata::ControllerFeature {
        name: "f".to_owned(),
        min_supported_version: 1,
        max_supported_version: 2,
        ..Default::default()
    };
    let expected = RegisterControllerRecord {
        controller_id: 7,
        incarnation_id: Uuid::from_bytes(*b"an incarnation.."),
        features: vec![feature],
        ..Default::default()
    };
    assert_eq!(decode(NEW_VERSION), Some(VersionedRecord::new(1, expected)));
    assert!((0..NEW_VERSION.len()).all(|end| decode(&NEW_VERSION[..end]).is_none()));
    assert_eq!(decode(&[NEW_VERSION, &[0]].concat()), None);
}

#[test]
fn only_the_prototype_can_open_a_log_with_its_new_records() {
    let starts = |release: Release, value| {
        let (mut disk, directory) = (MemDisk::new(), "/kafka/__cluster_metadata-0");
        disk.create_dir_all(directory).unwrap();
        let segment = format!("{directory}/{:020}.log", 0);
        disk.create(&segment).unwrap();
        disk.append(&segment, batch(&[value]).bytes()).unwrap();
        let config = RaftConfig {
            static_voters: [(NodeId(1), Address::new("localhost", 9093))].into(),
            ..RaftConfig::defaults(NodeId(2), Uuid::from_bytes([7; 16]), directory)
        };
        let random = Draws::from_rng(Rng::from_seed(1));
        Replica::open(config, &release.rules(), Time::ZERO, random, &mut disk).is_ok()
    };
    for (value, is_published) in [(NO_OP, true), (NEW_TYPE, false), (NEW_VERSION, false)] {
        assert!(starts(prototype(), value));
        assert_eq!(
            [Release::V4_3_1, Release::V4_4_0].map(|release| starts(release, value)),
            [is_published; 2]
        );
    }
}

#[test]
fn checks_of_unknown_records_are_reported_as_skipped() {
    for (value, skipped) in [
        (NO_OP, [false, false]),
        (NEW_TYPE, [true, false]),
        (NEW_VERSION, [false, true]),
    ] {
        let invariants = activated_with(&[&feature_record(METADATA_VERSION, 35), value]);
        assert_eq!(
            [Skip::UnknownRecord, Skip::UnknownRecordVersion]
                .map(|skip| invariants.has_skipped(skip)),
            skipped
        );
        assert_eq!(
            violates(&invariants, "BOOT-3"),
            value != NEW_TYPE,
            "an activation may add only unknown types"
        );
    }
}

#[test]
fn a_new_record_version_requires_a_new_feature_level() {
    for (value, version, feature_level, is_allowed) in [
        (NEW_VERSION, 35, 0, true),
        (NEW_VERSION, 34, 0, false),
        (NO_OP_V1, 34, 0, true),
        (NO_OP_V1, 33, 0, false),
        (NO_OP_V1, 33, 1, true),
    ] {
        let invariants = activated_with(&[
            &feature_record(METADATA_VERSION, version),
            &feature_record("new.version", feature_level),
            value,
        ]);
        assert_eq!(
            violates(&invariants, "FEAT-2"),
            !is_allowed,
            "{value:?} at {version} and {feature_level}"
        );
    }
}

#[test]
fn a_snapshot_may_contain_a_new_record_type_only_at_an_unpublished_level() {
    for (level, is_allowed) in [(35, true), (33, false)] {
        let values = [feature_record(METADATA_VERSION, level), NEW_TYPE.to_vec()];
        let mut invariants = activated_with(&[&values[0], &values[1]]);
        let audit = Inspection::AuditedSnapshot {
            end: 2,
            values: &values,
            readers: &[Release::V4_4_0.rules()],
        };
        invariants.inspect(Time::ZERO, NodeId(1), &audit);
        assert_eq!(violates(&invariants, "SNAP-3"), !is_allowed);
    }
}

#[test]
fn image_checks_resume_once_an_active_controller_shows_that_an_unknown_record_has_no_effect() {
    let (rules, version) = (prototype().rules(), feature_record(METADATA_VERSION, 35));
    let (mut correct_image, wrong_image) = (MetadataImage::empty(), MetadataImage::empty());
    let (record, dialect) = (decode(&version).unwrap(), Dialect::from_rules(&rules));
    let applied = correct_image.apply(&record, &dialect, &mut Delta::default());
    applied.unwrap();
    // Only the first case proves that the unknown record has no effect: node 2 was never active, and offset 0 precedes the record.
    for (node_id, offset, is_checked) in [(1, 1, true), (2, 1, false), (1, 0, false)] {
        let mut invariants = activated_with(&[&version, NEW_TYPE, NO_OP]);
        for (node, offset, image) in [(node_id, offset, &correct_image), (3, 2, &wrong_image)] {
            let observed = ObservedImage {
                offset,
                hash: image.hash(),
                image,
                rules: &rules,
            };
            observe(&mut invariants, node, Observed::Image(observed));
        }
        assert_eq!(violates(&invariants, "SNAP-3"), is_checked);
        let skipped = invariants.check_summary().skipped;
        assert_eq!(skipped.contains(&Skip::UnknownEffect), !is_checked);
    }
}
