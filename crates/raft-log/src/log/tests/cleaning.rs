use super::*;

/// Ten committed records, with a checkpoint after each of the three full segments.
fn fixture_with_three_checkpoints(config: LogConfig) -> Fixture {
    let mut fixture = Fixture::new(config);
    fixture.append_batches(1, 10);
    for (offset, timestamp) in [(3, 100), (6, 200), (9, 300)] {
        fixture.write_snapshot(id(offset, 1), timestamp);
    }
    fixture.log.update_high_watermark(10);
    fixture
}

/// Applies the retention limits. Returns whether anything was deleted, and the log start offset.
fn clean(fixture: &mut Fixture, now_ms: i64) -> (bool, i64) {
    let cleaned = fixture.log.maybe_clean(&mut fixture.disk, now_ms).unwrap();
    (cleaned, fixture.log.start_offset())
}

#[test]
fn nothing_is_deleted_without_limits() {
    let mut fixture = fixture_with_three_checkpoints(SMALL_SEGMENTS);
    assert_eq!(clean(&mut fixture, i64::MAX), (false, 0));
}

#[test]
fn retention_by_age_keeps_the_latest_snapshot() {
    let mut fixture = fixture_with_three_checkpoints(LogConfig {
        retention_ms: 1_000,
        ..SMALL_SEGMENTS
    });
    assert_eq!(clean(&mut fixture, 1_100), (false, 0));
    assert_eq!(clean(&mut fixture, 1_101), (true, 6));
    assert_eq!(fixture.files_ending(".log").len(), 2);
    assert_eq!(fixture.file("leader-epoch-checkpoint"), "0\n1\n1 6\n");
    assert_eq!(clean(&mut fixture, 9_999), (true, 9));
    assert_eq!(clean(&mut fixture, 99_999), (false, 9));
    assert_eq!(fixture.log.snapshot_ids().collect::<Vec<_>>(), [id(9, 1)]);
    fixture.run_deletions(99_999);
    fixture.reopen();
    assert_eq!(fixture.log.start_offset(), 9);
    assert_eq!(
        fixture.files_ending(".checkpoint"),
        ["00000000000000000009-0000000001.checkpoint"]
    );
}

#[test]
fn retention_by_size_deletes_the_oldest() {
    let (log_bytes, checkpoint_bytes) = (10 * 72, 3 * 158);
    let total = log_bytes + checkpoint_bytes;
    let cases = [(total, (false, 0)), (total - 1, (true, 6)), (0, (true, 9))];
    for (retention_bytes, expected) in cases {
        let mut fixture = fixture_with_three_checkpoints(LogConfig {
            retention_bytes,
            ..SMALL_SEGMENTS
        });
        assert_eq!(clean(&mut fixture, 0), expected);
    }
}

#[test]
fn uncommitted_records_block_cleaning() {
    let mut fixture = Fixture::new(LogConfig {
        retention_bytes: 0,
        ..SMALL_SEGMENTS
    });
    fixture.append_batches(1, 10);
    fixture.write_snapshot(id(3, 1), 0);
    fixture.write_snapshot(id(6, 1), 0);
    fixture.log.update_high_watermark(5);
    assert_eq!(clean(&mut fixture, 0), (false, 0));
}

#[test]
fn closing_writes_a_producer_snapshot() {
    let mut fixture = Fixture::new(SMALL_SEGMENTS);
    fixture.append_batches(1, 4);
    fixture.log.flush(&mut fixture.disk).unwrap();
    fixture.log.close(&mut fixture.disk).unwrap();
    assert!(fixture.has_file("00000000000000000004.snapshot"));
}
