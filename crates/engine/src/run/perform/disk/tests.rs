use records::NodeId;
use scenario::action::NodeSelector;

use super::*;

fn file_ref() -> Spanned<FileRef> {
    Spanned::unspanned(FileRef {
        node: NodeSelector::Number(NodeId(1)),
        path: "x.log".to_owned(),
    })
}

fn batch(offset: i64, records: &[&str]) -> Batch {
    let mut builder = BatchBuilder::data(offset, 3, 7);
    for value in records {
        builder.append(None, Some(value.as_bytes()));
    }
    builder.finish()
}

/// One control batch, and then two data batches: records 1 and 2, and records 3, 4 and 5.
fn file() -> Bytes {
    let mut control = BatchBuilder::control(0, 3, 7);
    control.append(Some(&[0, 0, 0, 2]), Some(&[0]));
    let batches = [
        control.finish(),
        batch(1, &["a", "b"]),
        batch(3, &["c", "d", "e"]),
    ];
    batches
        .iter()
        .flat_map(|batch| batch.bytes().to_vec())
        .collect()
}

fn truncated(keep: TruncateTo) -> Result<Vec<Batch>, String> {
    let kept = truncate(&file(), keep, &file_ref()).map_err(|problem| problem.message)?;
    Ok(read_batches("", &kept, 0).map(Result::unwrap).collect())
}

fn record_counts(keep: TruncateTo) -> Vec<i32> {
    truncated(keep).unwrap().iter().map(Batch::count).collect()
}

#[test]
fn truncates_to_whole_batches() {
    assert_eq!(record_counts(TruncateTo::Batches(0)), [] as [i32; 0]);
    assert_eq!(record_counts(TruncateTo::Batches(1)), [1]);
    assert_eq!(record_counts(TruncateTo::Batches(3)), [1, 2, 3]);
    let error = truncated(TruncateTo::Batches(4)).unwrap_err();
    assert!(error.ends_with("has only 3 batches"), "{error}");
}

#[test]
fn a_partly_kept_batch_is_rebuilt_as_a_valid_batch() {
    let keep = |batches, records| TruncateTo::Records { batches, records };
    assert_eq!(record_counts(keep(2, 2)), [1, 2, 2]);
    assert_eq!(record_counts(keep(2, 3)), [1, 2, 3]);
    let last = truncated(keep(2, 2)).unwrap().pop().unwrap();
    assert_eq!(
        (last.base_offset(), last.leader_epoch(), last.is_control()),
        (3, 3, false)
    );
    let values: Vec<_> = last
        .records()
        .map(|record| record.unwrap().value.unwrap())
        .collect();
    assert_eq!(values, ["c", "d"]);
    let error = truncated(keep(2, 4)).unwrap_err();
    assert!(
        error.ends_with("has only 3 records in that batch"),
        "{error}"
    );
    let error = truncated(keep(3, 1)).unwrap_err();
    assert!(error.ends_with("has only 3 batches"), "{error}");
}

#[test]
fn keeps_only_control_batches() {
    let kept = truncated(TruncateTo::ControlBatches).unwrap();
    assert!(kept.len() == 1 && kept[0].is_control());
}

#[test]
fn truncates_to_a_byte_count_unless_it_exceeds_the_file_size() {
    let size = file().len() as u64;
    for bytes in [0, 5, size] {
        let kept = truncate(&file(), TruncateTo::Bytes(bytes), &file_ref()).unwrap();
        assert_eq!(kept, file().slice(..bytes as usize));
    }
    assert!(truncate(&file(), TruncateTo::Bytes(size + 1), &file_ref()).is_err());
}
