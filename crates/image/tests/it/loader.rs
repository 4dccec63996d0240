//! Tests the metadata loader: catching up, transactions, snapshots and faults.

use std::assert_matches;

use determinism::Time;
use image::{
    Alignment, FaultPolicy, Loader, LoaderConfig, LoadingFault, Manifest, Part, Publication,
    feature_record,
};
use listener::{Event, ListenerId};
use records::OffsetAndEpoch;
use records::metadata::VersionedRecord;
use releases::{Release, Rules};
use serde_json::Value;

use crate::fake_raft::{
    FakeRaft, abort, begin, commit, control_batch, data_batch, end, no_op, snapshot, version,
};

struct Fixture {
    loader: Loader,
    raft: FakeRaft,
    now: Time,
}

impl Fixture {
    /// A loader without publishers.
    fn new(rules: &Rules, fault_policy: FaultPolicy) -> Self {
        let config = LoaderConfig {
            listener: ListenerId(0),
            fault_policy,
        };
        Fixture {
            loader: Loader::new(config, rules),
            raft: FakeRaft::new(),
            now: Time::ZERO,
        }
    }

    fn controller(release: Release) -> Self {
        let mut fixture = Self::new(&release.rules(), FaultPolicy::Fatal);
        fixture.loader.install_publishers(Time::ZERO);
        fixture
    }

    /// A 4.4 controller that has published its first image, at offset 0.
    fn caught_up() -> Self {
        let mut fixture = Self::controller(Release::V4_4_0);
        fixture.raft.high_watermark = Some(1);
        fixture.commit(0, &[version(33)]);
        fixture
    }

    #[track_caller]
    fn commit(&mut self, offset: i64, records: &[VersionedRecord]) -> Vec<Publication> {
        self.try_commit(offset, records).unwrap()
    }

    fn try_commit(
        &mut self,
        offset: i64,
        records: &[VersionedRecord],
    ) -> Result<Vec<Publication>, LoadingFault> {
        self.deliver(commit(vec![data_batch(offset, 1, records)]))
    }

    /// Delivers `event`, runs the loader for 250 ms of simulated time, and returns what it published.
    fn deliver(&mut self, event: Event) -> Result<Vec<Publication>, LoadingFault> {
        self.loader.handle_event(self.now, event);
        let until = self.now + Time::from_millis(250);
        while let Some(at) = self.loader.next_event_at().filter(|at| *at <= until) {
            self.now = self.now.max(at);
            self.loader.poll_event(self.now, &mut self.raft)?;
        }
        Ok(std::iter::from_fn(|| self.loader.poll_publication()).collect())
    }
}

/// A record for an arbitrary feature, whose level shows which records an image contains.
fn feature(level: i16) -> VersionedRecord {
    feature_record("transaction.version", level)
}

fn feature_level(image: &image::MetadataImage) -> i16 {
    image.features().level("transaction.version")
}

#[test]
fn nothing_is_published_before_the_high_watermark_is_reached() {
    let mut fixture = Fixture::controller(Release::V4_4_0);
    assert_eq!(fixture.commit(0, &[version(33)]), []);
    fixture.raft.high_watermark = Some(3);
    assert_eq!(fixture.commit(1, &[no_op()]), []);
    let publications = fixture.commit(2, &[no_op()]);
    assert_eq!(
        publications.len(),
        1,
        "the full image, as publishers are new"
    );
    assert_eq!(publications[0].manifest, Manifest::Snapshot);
    assert_eq!(publications[0].provenance.last_contained_offset, 2);
    let publications = fixture.commit(3, &[feature(1)]);
    assert_eq!(publications.len(), 1);
    assert!(publications[0].delta.has(Part::Features));
    assert_matches!(
        publications[0].manifest,
        Manifest::LogDelta { batches: 1, .. }
    );
    assert_eq!(fixture.raft.reader_close_offsets, [1, 2, 3, 4]);
}

#[test]
fn a_control_batch_alone_counts_as_a_record_on_3_9_only() {
    for (release, expected_count) in [
        (Release::V3_9_2, 1),
        (Release::V4_0_2, 0),
        (Release::V4_4_0, 0),
    ] {
        let mut fixture = Fixture::controller(release);
        fixture.raft.high_watermark = Some(1);
        // In 3.9, the flush after the commit sets `has_seen_record` without any metadata record, so an empty image is published.
        let publications = fixture.deliver(commit(vec![control_batch(0, 1)])).unwrap();
        assert_eq!(publications.len(), expected_count, "{release}");
        assert_eq!(
            fixture.loader.is_catching_up(),
            expected_count == 0,
            "{release}"
        );
    }
}

#[test]
fn a_transaction_is_published_as_a_whole() {
    let mut fixture = Fixture::caught_up();
    assert_eq!(fixture.commit(1, &[begin(), feature(1)]).len(), 0);
    assert_eq!(fixture.commit(3, &[feature(2)]).len(), 0);
    let publications = fixture.commit(4, &[end()]);
    assert_eq!(publications.len(), 1);
    assert_eq!(feature_level(&publications[0].image), 2);
    assert_matches!(
        publications[0].manifest,
        Manifest::LogDelta { batches: 3, .. }
    );
}

#[test]
fn an_aborted_transaction_leaves_nothing_behind() {
    let mut fixture = Fixture::caught_up();
    fixture.commit(1, &[begin(), feature(1)]);
    let publications = fixture.commit(3, &[abort()]);
    assert_eq!(publications.len(), 1);
    assert!(publications[0].delta.is_empty());
    assert_eq!(feature_level(&publications[0].image), 0);
    assert_eq!(publications[0].provenance.last_contained_offset, 3);
}

#[test]
fn aborted_records_are_published_if_the_commit_continues_after_the_abort() {
    // Kafka's batch loader discards the collected changes only if the flush comes directly after the abort.
    let mut fixture = Fixture::caught_up();
    let batches = vec![
        data_batch(1, 1, &[begin(), feature(1)]),
        data_batch(3, 1, &[abort()]),
        data_batch(4, 1, &[no_op()]),
    ];
    let publications = fixture.deliver(commit(batches)).unwrap();
    assert_eq!(feature_level(&publications.last().unwrap().image), 1);
}

#[test]
fn a_transaction_that_begins_mid_batch_flushes_the_preceding_records() {
    let mut fixture = Fixture::caught_up();
    let publications = fixture.commit(1, &[feature(1), begin(), feature(2)]);
    assert_eq!(publications.len(), 1);
    assert_eq!(feature_level(&publications[0].image), 1);
    assert_eq!(publications[0].provenance.last_contained_offset, 1);
    assert_eq!(publications[0].provenance.alignment, Alignment::WithinBatch);
    let batches = vec![
        data_batch(4, 1, &[end()]),
        data_batch(5, 1, &[begin(), feature(1), end()]),
    ];
    let publications = fixture.deliver(commit(batches)).unwrap();
    let positions: Vec<_> = publications
        .iter()
        .map(|p| (p.provenance.last_contained_offset, p.provenance.alignment))
        .collect();
    assert_eq!(
        positions,
        [(4, Alignment::BatchAligned), (7, Alignment::BatchAligned)]
    );
}

#[test]
fn unbalanced_transaction_markers_are_fatal() {
    for records in [vec![begin(), begin()], vec![end()], vec![abort()]] {
        let mut fixture = Fixture::controller(Release::V4_4_0);
        let fault = fixture.try_commit(0, &records).unwrap_err();
        assert_matches!(fault, LoadingFault::LogRecord { .. }, "{fault}");
        assert_eq!(
            fixture.loader.next_event_at(),
            None,
            "nothing runs after a fault"
        );
    }
}

#[test]
fn a_broker_logs_a_fault_and_continues() {
    let mut fixture = Fixture::new(&Release::V4_4_0.rules(), FaultPolicy::Logged);
    fixture.loader.install_publishers(Time::ZERO);
    fixture.raft.high_watermark = Some(3);
    let publications = fixture.commit(0, &[version(33), end(), feature(1)]);
    assert_eq!(feature_level(&publications.last().unwrap().image), 1);
    assert_eq!(fixture.loader.faults().len(), 1);
}

#[test]
fn an_unknown_metadata_version_is_fatal() {
    for (release, level) in [
        (Release::V4_0_2, 4),
        (Release::V4_4_0, 6),
        (Release::V3_9_2, 33),
        (Release::V4_3_1, 33),
    ] {
        let mut fixture = Fixture::controller(release);
        let fault = fixture.try_commit(0, &[version(level)]).unwrap_err();
        assert_matches!(
            fault,
            LoadingFault::LogRecord { offset: 0, .. },
            "{release}: {fault}"
        );
    }
    let mut fixture = Fixture::controller(Release::V3_9_2);
    assert_eq!(fixture.commit(0, &[version(4)]), []);
}

#[test]
fn metadata_without_a_version_is_an_error_from_4_0_on() {
    for (release, is_fatal) in [
        (Release::V3_9_2, false),
        (Release::V4_0_2, true),
        (Release::V4_4_0, true),
    ] {
        let mut fixture = Fixture::controller(release);
        fixture.raft.high_watermark = Some(1);
        match fixture.try_commit(0, &[feature(1)]) {
            Ok(publications) => assert!(!is_fatal && publications.len() == 1, "{release}"),
            Err(fault) => {
                assert_eq!(fault, LoadingFault::NoMetadataVersion { image_offset: 0 });
                assert!(is_fatal, "{release}");
            }
        }
    }
}

#[test]
fn the_checkpoint_at_offset_0_is_loaded_only_up_to_4_2() {
    let zero_checkpoint = snapshot(OffsetAndEpoch::new(0, 0), &[version(25)]);
    let mut fixture = Fixture::controller(Release::V4_2_1);
    fixture
        .deliver(Event::LoadSnapshot(zero_checkpoint.clone()))
        .unwrap();
    assert!(
        fixture
            .loader
            .image()
            .features()
            .metadata_version()
            .is_some()
    );
    assert_eq!(fixture.loader.provenance().last_contained_offset, -1);
    assert_eq!(fixture.loader.provenance().last_contained_log_time_ms, 77);
    let load_bootstrap = Event::LoadBootstrap(zero_checkpoint.clone());
    for (release, event) in [
        (Release::V4_3_1, load_bootstrap.clone()),
        (Release::V4_4_0, load_bootstrap),
        (Release::Kip1170, Event::LoadSnapshot(zero_checkpoint)),
    ] {
        let mut fixture = Fixture::controller(release);
        fixture.deliver(event).unwrap();
        assert!(fixture.loader.image().is_empty(), "{release}");
    }
}

#[test]
fn a_snapshot_replaces_the_image_and_discards_an_open_transaction() {
    let mut fixture = Fixture::controller(Release::V4_4_0);
    fixture.raft.high_watermark = Some(3);
    fixture.commit(0, &[version(33), feature(1), begin()]);
    fixture.raft.high_watermark = Some(10);
    let id = OffsetAndEpoch::new(10, 2);
    let reader = snapshot(id, &[feature_record("group.version", 1)]);
    let publications = fixture.deliver(Event::LoadSnapshot(reader)).unwrap();
    let image = &publications.last().unwrap().image;
    assert_eq!(image.features().level("transaction.version"), 0);
    assert_eq!(image.features().level("group.version"), 1);
    assert!(
        image.features().metadata_version().is_some(),
        "finishSnapshot keeps the metadata.version"
    );
    assert_eq!(publications.last().unwrap().provenance.snapshot_id(), id);
    // The transaction was discarded, so a new one can begin.
    fixture.commit(10, &[begin(), feature(2), end()]);
    assert_eq!(feature_level(fixture.loader.image()), 2);
}

#[test]
fn a_corrupt_snapshot_is_fatal() {
    let mut reader = snapshot(OffsetAndEpoch::new(4, 1), &[version(33)]);
    let mut bytes = reader.bytes.to_vec();
    let at = bytes.len() - 80;
    bytes[at] ^= 1;
    reader.bytes = bytes.into();
    let fault = Fixture::controller(Release::V4_4_0)
        .deliver(Event::LoadSnapshot(reader))
        .unwrap_err();
    assert_matches!(
        fault,
        LoadingFault::UnreadableSnapshot {
            last_contained_offset: 3,
            ..
        },
        "{fault}"
    );
}

fn decode_hex_records(records: &Value) -> Vec<VersionedRecord> {
    let decode = |hex: &str| {
        let bytes = (0..hex.len())
            .step_by(2)
            .map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap());
        VersionedRecord::decode(&bytes.collect::<Vec<_>>()).unwrap()
    };
    records
        .as_array()
        .unwrap()
        .iter()
        .map(|hex| decode(hex.as_str().unwrap()))
        .collect()
}

/// Whether our loader builds the same image as Kafka's loader for one case in `tests/kafka-recordings/samples/deltas`.
fn agrees_with_kafka(rules: &Rules, case: &Value) -> bool {
    let [mut actual, mut expected] = [(); 2].map(|()| Fixture::new(rules, FaultPolicy::Logged));
    let mut offset = 0;
    for batch_records in case["groups"]
        .as_array()
        .unwrap()
        .iter()
        .map(decode_hex_records)
    {
        actual.commit(offset, &batch_records);
        offset += batch_records.len() as i64;
    }
    let load = |records| {
        Event::LoadSnapshot(snapshot(
            OffsetAndEpoch::new(offset + 1, 1),
            &decode_hex_records(records),
        ))
    };
    if let Some(records) = case.get("snapshot") {
        actual.deliver(load(records)).unwrap();
    }
    expected.deliver(load(&case["image"])).unwrap();
    let [actual, expected] = [actual, expected].map(|fixture| {
        let image = fixture.loader.image();
        image
            .features()
            .metadata_version()
            .map(|version| image.snapshot_records(version, &image::Dialect::from_rules(rules)))
    });
    actual == expected
}

#[test]
fn multi_record_deltas_produce_the_same_images_as_kafka() {
    for (release, lines, bug) in [
        (
            Release::V3_7_2,
            include_str!("../../../../tests/kafka-recordings/samples/deltas/3.7.2.jsonl"),
            "LOST-SCRAM-USERS",
        ),
        (
            Release::V3_9_2,
            include_str!("../../../../tests/kafka-recordings/samples/deltas/3.9.2.jsonl"),
            "CONFIG-OF-A-DELETED-TOPIC",
        ),
        (
            Release::V4_1_2,
            include_str!("../../../../tests/kafka-recordings/samples/deltas/4.1.2.jsonl"),
            "KAFKA-19497",
        ),
        (
            Release::V4_4_0,
            include_str!("../../../../tests/kafka-recordings/samples/deltas/4.4.0.jsonl"),
            "CONFIG-OF-A-DELETED-TOPIC",
        ),
    ] {
        let mismatched_lines = |rules| {
            let cases = lines.lines().zip(1..);
            let mismatches =
                cases.filter(|(line, _)| !agrees_with_kafka(&rules, &line.parse().unwrap()));
            mismatches.map(|(_, number)| number).collect::<Vec<u32>>()
        };
        assert_eq!(mismatched_lines(release.rules()), [0_u32; 0], "{release}");
        assert!(
            !mismatched_lines(release.rules().without(bug).unwrap()).is_empty(),
            "{release} without {bug}"
        );
    }
}
