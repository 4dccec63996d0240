use super::*;
use crate::log::{LogAppendError, OpenError, RecoveryStep};

const FIRST_SEGMENT: &str = "00000000000000000000.log";

/// Two segments: offsets 0 to 2, and 3 to 4.
fn two_segments() -> Fixture {
    let mut fixture = Fixture::new(SMALL_SEGMENTS);
    fixture.append_batches(1, 5);
    fixture
}

#[test]
fn a_swap_file_replaces_the_segments_that_it_covers() {
    let mut fixture = two_segments();
    let swap_batch = batch_at(1, 1, 3, 7);
    fixture.write_file(&format!("{FIRST_SEGMENT}.swap"), swap_batch.bytes());
    fixture.reopen();
    let batches: Vec<Batch> = fixture.log.batches().cloned().collect();
    assert_eq!(
        batches,
        [swap_batch],
        "offset 3 is covered, so its whole segment is removed"
    );
    assert_eq!(fixture.offsets(), (0, 4));
    assert!(fixture.files_ending(".swap").is_empty());
    assert!(
        fixture
            .log
            .recovery()
            .contains(&RecoveryStep::CompletedSwap {
                name: FIRST_SEGMENT.to_owned()
            })
    );
}

#[test]
fn an_empty_swap_file_empties_its_segment() {
    let mut fixture = Fixture::new(LogConfig::default());
    fixture.append(1, 3);
    fixture.write_file(&format!("{FIRST_SEGMENT}.swap"), b"");
    fixture.reopen();
    assert_eq!(fixture.offsets(), (0, 0));
    assert_eq!(fixture.file("leader-epoch-checkpoint"), "0\n0\n");
}

#[test]
fn an_unfinished_split_is_undone() {
    let mut fixture = two_segments();
    fixture.write_file("00000000000000000003.log.cleaned", b"");
    fixture.write_file("00000000000000000003.log.swap", b"");
    fixture.reopen();
    assert_eq!(fixture.log.end_offset(), 5);
    assert!(
        fixture.files_ending(".swap").is_empty() && fixture.files_ending(".cleaned").is_empty()
    );
    // A `.swap` file is valid if its offset is below that of the `.cleaned` file.
    fixture.write_file("00000000000000000003.log.cleaned", b"");
    fixture.write_file(&format!("{FIRST_SEGMENT}.swap"), b"");
    fixture.reopen();
    assert_eq!(
        fixture.files_ending(".log"),
        [FIRST_SEGMENT, "00000000000000000003.log"]
    );
    assert_eq!(fixture.log.batches().count(), 2);
}

#[test]
fn names_without_an_offset_are_refused() {
    for name in ["x.swap", "x.cleaned", "x.index"] {
        let mut fixture = two_segments();
        fixture.write_file(name, b"");
        let result = fixture.try_open();
        assert_eq!(
            result.unwrap_err(),
            OpenError::SegmentName {
                name: name.to_owned()
            }
        );
    }
}

#[test]
fn a_swap_file_with_an_invalid_batch_length_is_refused() {
    let mut fixture = two_segments();
    fixture.write_file(&format!("{FIRST_SEGMENT}.swap"), &[0; 40]);
    let result = fixture.try_open();
    assert!(matches!(result, Err(OpenError::Corrupt(_))));
}

/// An epoch bump from `i32::MAX` overflows to `i32::MIN`.
#[test]
fn an_epoch_below_zero_is_refused_before_anything_is_written() {
    let mut fixture = two_segments();
    let before = fixture.file("leader-epoch-checkpoint");
    let error = LogAppendError::InvalidEpochEntry {
        epoch: i32::MIN,
        start_offset: 5,
    };
    let result = fixture
        .log
        .initialize_leader_epoch(&mut fixture.disk, i32::MIN);
    assert_eq!(result, Err(error.clone()));
    let batch = batch_at(5, i32::MIN, 1, 0);
    let result = fixture
        .log
        .append_as_leader(&mut fixture.disk, &[batch], i32::MIN, 0);
    assert_eq!(result, Err(error));
    assert_eq!(fixture.file("leader-epoch-checkpoint"), before);
    assert_eq!(fixture.log.end_offset(), 5);
}
