//! Tests when a snapshot is written.

use determinism::Time;
use image::SnapshotDecision::{NotBatchAligned, NotDue, Schedule, StillWriting};
use image::{
    Alignment, Delta, Manifest, MetadataImage, Provenance, Publication, SnapshotDecision,
    SnapshotGenerator, SnapshotReason, SnapshotTriggers,
};
use releases::Release;

fn generator(release: Release) -> SnapshotGenerator {
    let triggers = SnapshotTriggers {
        max_bytes_between_snapshots: 100,
        max_interval: Some(Time::from_secs(60)),
    };
    SnapshotGenerator::new(Time::ZERO, triggers, &release.rules().loader)
}

fn publication(bytes: u64, alignment: Alignment) -> Publication {
    Publication {
        image: MetadataImage::empty(),
        provenance: Provenance {
            alignment,
            ..Provenance::EMPTY
        },
        delta: Delta::default(),
        manifest: Manifest::LogDelta { batches: 1, bytes },
    }
}

/// Publishes `bytes` of new records that end at a batch boundary.
fn publish(generator: &mut SnapshotGenerator, now_secs: u64, bytes: u64) -> SnapshotDecision {
    generator.on_publication(
        Time::from_secs(now_secs),
        &publication(bytes, Alignment::BatchAligned),
    )
}

const DUE_BY_BYTES: SnapshotDecision = Schedule(SnapshotReason::Bytes);

#[test]
fn bytes_are_counted_since_the_last_snapshot() {
    let mut generator = generator(Release::V4_4_0);
    assert_eq!(publish(&mut generator, 0, 99), NotDue);
    assert_eq!(publish(&mut generator, 0, 1), DUE_BY_BYTES);
    let decision = publish(&mut generator, 0, 100);
    assert_eq!(decision, StillWriting(SnapshotReason::Bytes));
    generator.writing_started(Time::ZERO);
    generator.writing_ended();
    assert_eq!(publish(&mut generator, 0, 99), NotDue);
}

#[test]
fn the_interval_is_checked_on_each_publication() {
    let mut generator = generator(Release::V4_4_0);
    let due_by_interval = Schedule(SnapshotReason::Interval);
    assert_eq!(publish(&mut generator, 59, 1), NotDue);
    assert_eq!(publish(&mut generator, 90, 1), due_by_interval);
    generator.writing_started(Time::from_secs(91));
    generator.writing_ended();
    assert_eq!(publish(&mut generator, 150, 1), NotDue);
    assert_eq!(publish(&mut generator, 151, 1), due_by_interval);
}

#[test]
fn only_3_9_resets_counters_at_scheduling() {
    for (release, decision) in [
        (Release::V3_9_2, NotDue),
        (Release::V4_0_2, StillWriting(SnapshotReason::Bytes)),
    ] {
        let mut generator = generator(release);
        assert_eq!(publish(&mut generator, 0, 100), DUE_BY_BYTES);
        assert_eq!(publish(&mut generator, 0, 1), decision, "{release}");
    }
}

#[test]
fn snapshots_require_batch_alignment_since_4_0() {
    let unaligned = publication(100, Alignment::WithinBatch);
    assert_eq!(
        generator(Release::V3_9_2).on_publication(Time::ZERO, &unaligned),
        DUE_BY_BYTES
    );
    let expected = NotBatchAligned(SnapshotReason::Bytes);
    assert_eq!(
        generator(Release::V4_4_0).on_publication(Time::ZERO, &unaligned),
        expected
    );
}

#[test]
fn loading_a_snapshot_resets_the_counters() {
    let mut generator = generator(Release::V4_4_0);
    publish(&mut generator, 0, 99);
    let snapshot = Publication {
        manifest: Manifest::Snapshot,
        ..publication(0, Alignment::BatchAligned)
    };
    assert_eq!(generator.on_publication(Time::ZERO, &snapshot), NotDue);
    assert_eq!(publish(&mut generator, 0, 99), NotDue);
}
