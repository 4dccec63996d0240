//! Applies random operations to a log, and to a simple model: a list with the epoch of each record.

use proptest::prelude::*;

use super::*;

#[derive(Clone, Debug)]
enum Step {
    Append { epoch_bump: i32, count: usize },
    Truncate { max_end_offset: usize },
    Snapshot { batches_back: usize },
    Clean,
    Reopen,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => (0..3_i32, 1..4_usize).prop_map(|(epoch_bump, count)| Step::Append { epoch_bump, count }),
        2 => (0..20_usize).prop_map(|max_end_offset| Step::Truncate { max_end_offset }),
        2 => (0..5_usize).prop_map(|batches_back| Step::Snapshot { batches_back }),
        1 => Just(Step::Clean),
        2 => Just(Step::Reopen),
    ]
}

struct Model {
    epochs: Vec<i32>,
    /// The end offset of each batch. The test truncates only at these offsets, so that no batch is split.
    batch_ends: Vec<usize>,
}

fn check_against_model(log: &MetadataLog, model: &Model) -> Result<(), TestCaseError> {
    prop_assert_eq!(log.end_offset() as usize, model.epochs.len());
    let mut offset = log.segments().next().unwrap().base_offset();
    for batch in log.batches() {
        prop_assert_eq!(batch.base_offset(), offset);
        for record_offset in offset..batch.next_offset() {
            prop_assert_eq!(batch.leader_epoch(), model.epochs[record_offset as usize]);
        }
        offset = batch.next_offset();
    }
    // The start offset is not stored on disk. After opening, it is the base offset of the first segment, while the
    // leader epoch cache may still begin at the later start offset that cleaning had set.
    let first_epoch_start = log
        .epochs()
        .earliest()
        .map_or(i64::MAX, |entry| entry.start_offset);
    for offset in log.start_offset()..log.end_offset() {
        let read = log.read(offset, 1).unwrap();
        prop_assert!(read[0].base_offset() <= offset && offset <= read[0].last_offset());
        let epoch = (offset >= first_epoch_start).then(|| model.epochs[offset as usize]);
        prop_assert_eq!(log.epochs().epoch_at(offset), epoch);
    }
    match log.last_epoch() {
        Ok(epoch) => prop_assert_eq!(epoch, model.epochs.last().copied().unwrap_or(0)),
        // The log was cleaned, opened again, and truncated to the start of its first epoch.
        Err(error) => {
            prop_assert_eq!(log.epochs().latest(), None);
            prop_assert_ne!(error.snapshot.offset, log.start_offset());
        }
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]
    #[test]
    fn the_log_agrees_with_a_list_of_epochs(steps in proptest::collection::vec(step(), 1..40)) {
        let config = LogConfig { segment_bytes: 200, retention_bytes: 400, ..SMALL_SEGMENTS };
        let mut fixture = Fixture::new(config);
        let mut model = Model { epochs: Vec::new(), batch_ends: vec![0] };
        let mut epoch = 1;
        for step in steps {
            match step {
                Step::Append { epoch_bump, count } => {
                    epoch += epoch_bump;
                    fixture.append(epoch, count);
                    model.epochs.resize(model.epochs.len() + count, epoch);
                    model.batch_ends.push(model.epochs.len());
                }
                Step::Truncate { max_end_offset } => {
                    let committed = fixture.log.high_watermark() as usize;
                    model.batch_ends.retain(|end| *end <= max_end_offset.max(committed));
                    let end = model.batch_ends.last().copied().unwrap_or(0).max(committed);
                    model.batch_ends.push(end);
                    model.epochs.truncate(end);
                    fixture.log.truncate_to(&mut fixture.disk, end as i64, 0).unwrap();
                    epoch = epoch.max(1) + 1;
                }
                Step::Snapshot { batches_back } => {
                    let offset = model.batch_ends[model.batch_ends.len().saturating_sub(1 + batches_back)];
                    let is_after_start = offset as i64 > fixture.log.start_offset();
                    if let Some(last) = offset.checked_sub(1).filter(|_| is_after_start) {
                        let high_watermark = fixture.log.high_watermark().max(offset as i64);
                        fixture.log.update_high_watermark(high_watermark);
                        let id = id(offset as i64, model.epochs[last]);
                        if !fixture.log.snapshot_ids().any(|existing_id| existing_id == id) {
                            fixture.write_snapshot(id, 0);
                        }
                    }
                }
                Step::Clean => {
                    fixture.log.maybe_clean(&mut fixture.disk, 0).unwrap();
                }
                Step::Reopen => {
                    let high_watermark = fixture.log.high_watermark();
                    fixture.log.flush(&mut fixture.disk).unwrap();
                    fixture.reopen();
                    fixture.log.update_high_watermark(high_watermark);
                    prop_assert_eq!(fixture.log.recovery().iter().filter(|step| {
                        matches!(step, crate::log::RecoveryStep::TruncatedSegment { .. })
                    }).count(), 0);
                }
            }
            check_against_model(&fixture.log, &model)?;
        }
    }
}
