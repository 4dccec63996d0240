use super::*;
use crate::log::{OpenError, RecoveryStep, Step};
use crate::{Damage, partition_metadata};

#[test]
fn a_new_directory_gets_an_empty_log() {
    let mut fixture = Fixture::new(LogConfig::default());
    assert_eq!(
        fixture.file_names(),
        [
            "00000000000000000000.log",
            "leader-epoch-checkpoint",
            "partition.metadata"
        ]
    );
    assert_eq!(fixture.file("leader-epoch-checkpoint"), "");
    assert_eq!(fixture.offsets(), (0, 0));
    assert_eq!(fixture.log.recovery(), []);
    assert_eq!(fixture.log.last_epoch(), Ok(0));
}

#[test]
fn appends_survive_reopening() {
    let mut fixture = Fixture::new(SMALL_SEGMENTS);
    let batches: Vec<Batch> = [1, 1, 1, 2, 2, 4]
        .map(|epoch| fixture.append(epoch, 1))
        .to_vec();
    fixture.reopen();
    assert_eq!(fixture.log.batches().cloned().collect::<Vec<_>>(), batches);
    assert_eq!(
        (fixture.log.end_offset(), fixture.log.last_epoch()),
        (6, Ok(4))
    );
    assert_eq!(fixture.log.segments().count(), 2);
    assert_eq!(
        fixture.file("leader-epoch-checkpoint"),
        "0\n3\n1 0\n2 3\n4 5\n"
    );
    assert_eq!(
        fixture.files_ending(".snapshot"),
        [
            "00000000000000000003.snapshot",
            "00000000000000000006.snapshot"
        ]
    );
    assert_eq!(fixture.log.recovery(), []);
}

#[test]
fn recovery_keeps_the_complete_batches_of_a_torn_segment() {
    let mut fixture = Fixture::new(LogConfig::default());
    for count in [1, 3, 2] {
        fixture.append(1, count);
    }
    let content = fixture.file("00000000000000000000.log");
    // The file size and the log end offset at each batch boundary.
    let ends: Vec<(u64, i64)> = std::iter::once((0, 0))
        .chain(fixture.log.batches().scan(0, |position, batch| {
            *position += batch.size() as u64;
            Some((*position, batch.next_offset()))
        }))
        .collect();
    for length in 0..=content.len() {
        fixture.write_file("00000000000000000000.log", &content[..length]);
        fixture.reopen();
        let (size, end_offset) = *ends.iter().rfind(|(end, _)| *end <= length as u64).unwrap();
        assert_eq!(
            (fixture.log.size(), fixture.log.end_offset()),
            (size, end_offset)
        );
        assert_eq!(fixture.file("00000000000000000000.log").len() as u64, size);
        match fixture.log.recovery() {
            [] => assert_eq!(size, length as u64),
            [
                RecoveryStep::TruncatedSegment {
                    valid_bytes,
                    lost_bytes,
                    cause,
                    ..
                },
            ] => {
                assert_eq!(*valid_bytes, size);
                assert_eq!(valid_bytes + lost_bytes, length as u64);
                assert_eq!(cause.damage, Damage::Torn);
            }
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn recovery_truncates_at_a_corrupt_batch() {
    let mut fixture = Fixture::new(SMALL_SEGMENTS);
    fixture.append_batches(1, 9);
    let mut bytes = fixture.file("00000000000000000003.log").to_vec();
    bytes[72 + 65] ^= 1;
    fixture.write_file("00000000000000000003.log", &bytes);
    fixture.reopen();
    assert_eq!(fixture.log.end_offset(), 4);
    assert_eq!(fixture.file("00000000000000000003.log").len(), 72);
    assert!(fixture.has_file("00000000000000000006.log.deleted"));
    assert!(matches!(
        fixture.log.recovery(),
        [
            RecoveryStep::TruncatedSegment {
                valid_bytes: 72,
                ..
            },
            RecoveryStep::DroppedSegment { .. }
        ]
    ));
    fixture.append(2, 1);
    assert_eq!(fixture.file("leader-epoch-checkpoint"), "0\n2\n1 0\n2 4\n");
    fixture.run_deletions(60_000);
    assert!(fixture.files_ending(".deleted").is_empty());
}

#[test]
fn a_missing_or_stale_epoch_file_is_rebuilt() {
    let mut fixture = Fixture::new(LogConfig::default());
    fixture.append(1, 1);
    fixture.append(3, 1);
    fixture.remove_file("leader-epoch-checkpoint");
    fixture.reopen();
    assert_eq!(fixture.file("leader-epoch-checkpoint"), "0\n2\n1 0\n3 1\n");
    fixture.write_file("leader-epoch-checkpoint", b"0\n3\n1 0\n3 1\n5 2\n");
    fixture.reopen();
    assert_eq!(fixture.file("leader-epoch-checkpoint"), "0\n2\n1 0\n3 1\n");
    fixture.write_file("leader-epoch-checkpoint", b"garbage");
    let error = fixture.try_open().unwrap_err();
    assert!(matches!(error, OpenError::Corrupt(error) if error.position == 0));
}

#[test]
fn recovery_removes_leftovers_and_orphaned_indexes() {
    let mut fixture = Fixture::new(LogConfig::default());
    fixture.append(1, 1);
    let stale_files = [
        "00000000000000000000-0000000000-123.checkpoint.part",
        "00000000000000000000-0000000000.checkpoint.deleted",
        "00000000000000000007.index",
        "00000000000000000007.log.deleted",
        "00000000000000000007.snapshot",
        "00000000000000000007.timeindex",
    ];
    let kept_files = [
        "00000000000000000000.index",
        "quorum-state",
        "quorum-state.tmp",
    ];
    for name in stale_files.iter().chain(&kept_files) {
        fixture.write_file(name, b"x");
    }
    fixture.reopen();
    for name in stale_files.iter().chain(&kept_files) {
        assert_eq!(fixture.has_file(name), kept_files.contains(name), "{name}");
    }
    // The recovery does not report producer state files.
    assert_eq!(fixture.log.recovery().len(), stale_files.len() - 1);
}

#[test]
fn malformed_file_names_are_fatal() {
    for (name, message) in [
        ("x.checkpoint", "begin 0, end 20, length 12"),
        ("x.log", "x.log"),
        ("x.snapshot", "x.snapshot"),
        ("x.index", "x.index"),
    ] {
        let mut fixture = Fixture::new(LogConfig::default());
        fixture.write_file(name, b"");
        let error = fixture.try_open().unwrap_err();
        assert!(error.to_string().contains(message), "{error}");
    }
}

#[test]
fn the_topic_id_must_be_that_of_the_metadata_log() {
    let mut fixture = Fixture::new(LogConfig::default());
    fixture.write_file(
        partition_metadata::FILE_NAME,
        b"version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAg",
    );
    let error = fixture.try_open().unwrap_err();
    assert!(matches!(error, OpenError::InconsistentTopicId { .. }));
    fixture.write_file(partition_metadata::FILE_NAME, b"");
    let error = fixture.try_open().unwrap_err();
    assert!(matches!(error, OpenError::Corrupt(_)));
}

#[test]
fn a_log_behind_its_checkpoint_is_fully_truncated() {
    let mut fixture = Fixture::new(SMALL_SEGMENTS);
    fixture.append_batches(2, 5);
    fixture.write_snapshot(id(3, 2), 0);
    fixture.write_snapshot(id(9, 2), 0);
    fixture.reopen();
    assert_eq!(fixture.offsets(), (9, 9));
    assert_eq!(fixture.log.last_epoch(), Ok(2));
    assert_eq!(fixture.log.snapshot_ids().collect::<Vec<_>>(), [id(9, 2)]);
    assert_eq!(
        fixture.log.recovery(),
        [RecoveryStep::RestartedAtSnapshot { id: id(9, 2) }]
    );
    assert_eq!(fixture.files_ending(".log"), ["00000000000000000009.log"]);
    assert_eq!(fixture.file("leader-epoch-checkpoint"), "0\n0\n");
    fixture.reopen();
    assert_eq!(fixture.offsets(), (9, 9));
}

#[test]
fn a_log_that_starts_above_zero_needs_a_checkpoint() {
    let mut fixture = Fixture::new(SMALL_SEGMENTS);
    fixture.append_batches(1, 5);
    fixture.remove_file("00000000000000000000.log");
    fixture.write_snapshot(id(2, 1), 0);
    let error = fixture.try_open().unwrap_err();
    assert_eq!(
        error,
        OpenError::InconsistentSnapshots {
            start_offset: 3,
            latest: None
        }
    );
    fixture.write_snapshot(id(4, 1), 0);
    fixture.reopen();
    assert_eq!(fixture.log.snapshot_ids().collect::<Vec<_>>(), [id(4, 1)]);
    assert_eq!(fixture.log.start_offset(), 3);
}

#[test]
fn a_renamed_checkpoint_is_listed_but_unreadable() {
    for (missing_snapshot, fails) in [
        (MissingSnapshot::Fails, true),
        (MissingSnapshot::Forgotten, false),
    ] {
        let mut fixture = Fixture::new(LogConfig {
            missing_snapshot,
            ..SMALL_SEGMENTS
        });
        fixture.append(1, 1);
        fixture.write_file("00000000000000000001-0000000001-old.checkpoint", b"");
        fixture.reopen();
        assert_eq!(fixture.log.latest_snapshot_id(), Some(id(1, 1)));
        let read = fixture.log.latest_snapshot(&mut fixture.disk);
        assert_eq!(read.is_err(), fails, "{read:?}");
        let latest_id = fixture.log.latest_snapshot_id();
        assert_eq!(latest_id.is_some(), fails, "{latest_id:?}");
    }
}

#[test]
fn opening_fails_if_an_obsolete_checkpoint_is_misnamed() {
    let mut fixture = Fixture::new(SMALL_SEGMENTS);
    fixture.append(1, 1);
    fixture.write_file("00000000000000000001-0000000001-old.checkpoint", b"");
    fixture.write_snapshot(id(2, 1), 0);
    let error = fixture.try_open().unwrap_err();
    let OpenError::Disk(error) = error else {
        panic!("{error}");
    };
    assert_eq!(
        error.to_string(),
        "data/__cluster_metadata-0/00000000000000000001-0000000001.checkpoint: cannot rename: no such file or directory"
    );
}

#[test]
fn decreasing_offsets_are_reported_with_their_position() {
    let mut fixture = Fixture::new(LogConfig::default());
    fixture.append(1, 1);
    fixture.append(1, 1);
    let mut bytes = fixture.file("00000000000000000000.log").to_vec();
    bytes[72..80].copy_from_slice(&0_i64.to_be_bytes());
    fixture.write_file("00000000000000000000.log", &bytes);
    let error = fixture.try_open().unwrap_err();
    assert!(matches!(error, OpenError::Corrupt(error) if error.position == 72));
}

#[test]
fn a_magic_above_2_is_fatal_rather_than_truncated() {
    let mut fixture = Fixture::new(LogConfig::default());
    fixture.append(1, 1);
    let content = fixture.file("00000000000000000000.log").to_vec();
    for (magic, is_fatal) in [
        (0_u8, false),
        (1, false),
        (3, true),
        (127, true),
        (128, false),
    ] {
        let mut bytes = content.clone();
        bytes[16] = magic;
        fixture.write_file("00000000000000000000.log", &bytes);
        let result = fixture.try_open();
        assert_eq!(result.is_err(), is_fatal, "magic {magic}");
    }
}

#[test]
fn a_fully_cleaned_log_restarts_at_its_checkpoint() {
    let mut config = LogConfig::default();
    config.steps.complete_epochs = Step::Omitted;
    let mut fixture = Fixture::new(config);
    fixture.append(1, 1);
    fixture.append(1, 1);
    fixture.log.update_high_watermark(2);
    fixture.write_snapshot(id(2, 1), 0);
    let Fixture { disk, log } = &mut fixture;
    assert!(log.delete_before_snapshot(disk, id(2, 1), 0).is_ok());
    // Reopening drops the epoch entry, which now starts at the log end. The checkpoint is then ahead of the log.
    fixture.reopen();
    assert_eq!(
        fixture.log.recovery(),
        [RecoveryStep::RestartedAtSnapshot { id: id(2, 1) }]
    );
    assert_eq!(
        (fixture.log.start_offset(), fixture.log.end()),
        (2, Ok(id(2, 1)))
    );
}

/// Simulates a crash after cleaning rewrote the epoch file, but before it deleted the old segment.
#[test]
fn epochs_that_the_file_lacks_are_read_from_the_log() {
    for (complete_epochs, expected) in [
        (Step::Done, vec![(1, 0), (3, 2)]),
        (Step::Omitted, vec![(3, 3)]),
    ] {
        let mut config = LogConfig::default();
        config.steps.complete_epochs = complete_epochs;
        let mut fixture = Fixture::new(config);
        for epoch in [1, 1, 3, 3] {
            fixture.append(epoch, 1);
        }
        fixture.write_file("leader-epoch-checkpoint", b"0\n1\n3 3\n");
        fixture.reopen();
        let epochs = fixture.log.epochs().entries().iter();
        let epochs: Vec<_> = epochs
            .map(|entry| (entry.epoch, entry.start_offset))
            .collect();
        assert_eq!(epochs, expected);
    }
}
