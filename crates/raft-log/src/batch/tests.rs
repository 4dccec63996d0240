use bytes::Bytes;
use proptest::prelude::*;

use super::*;
use crate::Damage;

/// The file `bootstrap.checkpoint` that Kafka 3.9.2 wrote at metadata.version 3.9-IV0. Its batches begin at bytes 0, 83 and 174.
fn kafka_file() -> Bytes {
    let text = "
        0000000000000000 00000047 00000000 02 083bf9f7 0020 00000000 000001a229115256 000001a229115256
        ffffffffffffffff ffff ffffffff 00000001 2a 00 00 00 08 00000003 16 0000 0000000000000000 00 00
        0000000000000001 0000004f 00000000 02 5922d9bf 0000 00000000 000001a229115271 000001a229115271
        ffffffffffffffff ffff ffffffff 00000001
        3a 00 00 00 01 2e 01 0c 00 11 6d657461646174612e76657273696f6e 0015 00 00
        0000000000000002 0000003f 00000000 02 606098e7 0020 00000000 000001a229115272 000001a229115272
        ffffffffffffffff ffff ffffffff 00000001 1a 00 00 00 08 00000004 06 0000 00 00";
    let digits: Vec<u8> = text.bytes().filter(u8::is_ascii_hexdigit).collect();
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    digits.chunks(2).map(byte).collect()
}

/// An empty builder with the type, base offset, epoch and base timestamp of `batch`.
fn builder_like(batch: &Batch) -> BatchBuilder {
    let (offset, epoch) = (batch.base_offset(), batch.leader_epoch());
    if batch.is_control() {
        BatchBuilder::control(offset, epoch, batch.base_timestamp())
    } else {
        BatchBuilder::data(offset, epoch, batch.base_timestamp())
    }
}

fn copy_raw_records(batch: &Batch) -> Batch {
    let mut builder = builder_like(batch);
    for record in batch.records() {
        let record = record.unwrap();
        assert_eq!(
            builder.append(record.key.as_deref(), record.value.as_deref()),
            record.offset
        );
    }
    builder.finish()
}

fn reencode(batch: &Batch) -> Batch {
    let mut builder = builder_like(batch);
    if batch.is_control() {
        for record in batch.control_records().unwrap() {
            builder.append_control(&record).unwrap();
        }
        return builder.finish();
    }
    for record in batch.data_records().unwrap() {
        builder.append_data(&record).unwrap();
    }
    builder.finish()
}

#[test]
fn a_file_written_by_kafka_round_trips() {
    let file = kafka_file();
    assert_eq!(file.len(), 249);
    let batches: Vec<Batch> = read_batches("bootstrap.checkpoint", &file, 0)
        .collect::<Result<_, _>>()
        .unwrap();
    let sizes: Vec<_> = batches
        .iter()
        .map(|b| (b.base_offset(), b.is_control(), b.size()))
        .collect();
    assert_eq!(sizes, [(0, true, 83), (1, false, 91), (2, true, 75)]);
    for batch in &batches {
        assert_eq!(copy_raw_records(batch), *batch);
        assert_eq!(reencode(batch), *batch);
    }
    let value = batches[1].records().next().unwrap().unwrap().value.unwrap();
    assert_eq!(value[4..20], *b"metadata.version");
}

#[test]
fn flipped_bytes_are_detected_except_in_offset_and_epoch() {
    let file = kafka_file();
    for at in 0..file.len() {
        let mut flipped = file.to_vec();
        flipped[at] ^= 0x41;
        let result: Result<Vec<Batch>, _> = read_batches("f", &Bytes::from(flipped), 0).collect();
        // The checksum does not cover the base offset and the leader epoch.
        let position_in_batch = [0, 83, 174]
            .iter()
            .rev()
            .find(|start| at >= **start)
            .map_or(0, |start| at - start);
        let is_outside_checksum = position_in_batch < 8 || (12..16).contains(&position_in_batch);
        assert_eq!(result.is_ok(), is_outside_checksum, "byte {at}: {result:?}");
        if let Err(error) = result {
            assert!(error.position <= file.len() as u64);
        }
    }
}

#[test]
fn a_truncated_file_reports_its_valid_prefix() {
    let file = kafka_file();
    for length in 0..=file.len() {
        let part = file.slice(..length);
        let mut reader = read_batches("f", &part, 0);
        let errors: Vec<_> = reader.by_ref().filter_map(Result::err).collect();
        let valid_bytes = [0, 83, 174, 249]
            .into_iter()
            .rfind(|end| *end <= length)
            .unwrap();
        assert_eq!(reader.position(), valid_bytes as u64);
        assert_eq!(errors.len(), usize::from(length > valid_bytes));
        for error in errors {
            assert_eq!(error.damage, Damage::Torn);
            assert_eq!(error.position, length as u64);
        }
    }
}

#[test]
fn an_invalid_length_is_reported_at_the_length_field() {
    let error_for_length = |length: i32| {
        let mut bytes = kafka_file().to_vec();
        bytes[8..12].copy_from_slice(&length.to_be_bytes());
        let mut reader = read_batches("f", &Bytes::from(bytes), 0);
        reader.next().unwrap().unwrap_err()
    };
    for length in [-1, 0, 13, 48, i32::MIN] {
        let error = error_for_length(length);
        assert_eq!((error.position, error.damage), (8, Damage::Invalid));
        assert_eq!(error.found, length.to_string());
    }
    assert_eq!(error_for_length(i32::MAX).damage, Damage::Torn);
}

#[test]
fn the_checksum_can_be_ignored() {
    let mut bytes = kafka_file().to_vec();
    bytes[83 + 89] ^= 0xff;
    let bytes = Bytes::from(bytes);
    assert_eq!(read_batches("f", &bytes, 0).flatten().count(), 1);
    let reader = read_batches_with("f", &bytes, 0, Checksum::Ignore);
    assert_eq!(reader.flatten().count(), 3);
}

#[test]
fn a_crafted_record_never_reaches_past_its_batch() {
    let batch = Batch::parse("f", &kafka_file().slice(83..174)).unwrap();
    for at in BATCH_OVERHEAD..batch.size() {
        for value in [0x00, 0x01, 0x7e, 0x7f, 0x80, 0xfe, 0xff] {
            let mut bytes = batch.bytes().to_vec();
            bytes[at] = value;
            let crafted = Batch::new_unchecked(Bytes::from(bytes));
            for record in crafted.records() {
                match record {
                    Ok(record) => assert!(record.position < crafted.size()),
                    Err(error) => assert!(error.position <= crafted.size(), "{error}"),
                }
            }
        }
    }
}

#[test]
fn sizes_are_known_before_appending() {
    let mut builder = BatchBuilder::data(0, 1, 0);
    for length in [0, 1, 54, 55, 63, 64, 8_000, 70_000] {
        let before = builder.size();
        let expected = BatchBuilder::record_size(builder.count(), length);
        builder.append_value(&vec![0; length]);
        assert_eq!(builder.size() - before, expected, "value of {length} bytes");
    }
}

proptest! {
    #[test]
    fn batches_round_trip(
        base_offset in 0..i64::MAX / 2,
        epoch: i32,
        time: i64,
        records in proptest::collection::vec(
            (
                proptest::option::of(proptest::collection::vec(any::<u8>(), 0..20)),
                proptest::option::of(proptest::collection::vec(any::<u8>(), 0..200)),
            ),
            1..80,
        ),
    ) {
        let mut builder = BatchBuilder::data(base_offset, epoch, time);
        for (key, value) in &records {
            builder.append(key.as_deref(), value.as_deref());
        }
        let built = builder.finish();
        let batch = Batch::parse("built", built.bytes()).unwrap();
        prop_assert_eq!(batch.base_offset(), base_offset);
        prop_assert_eq!(batch.leader_epoch(), epoch);
        prop_assert_eq!(batch.max_timestamp(), time);
        prop_assert_eq!(batch.count() as usize, records.len());
        prop_assert_eq!(batch.last_offset(), base_offset + records.len() as i64 - 1);
        let read: Vec<_> = batch.records().collect::<Result<_, _>>().unwrap();
        for (view, (key, value)) in read.iter().zip(&records) {
            prop_assert_eq!(view.key.as_deref(), key.as_deref());
            prop_assert_eq!(view.value.as_deref(), value.as_deref());
        }
        prop_assert_eq!(read.len(), records.len());
    }
}

#[test]
fn a_search_from_the_end_finds_every_partition_point() {
    for length in 0..40 {
        let log: Vec<usize> = (0..length).collect();
        for point in 0..=length {
            assert_eq!(partition_point_near_end(&log, |at| *at < point), point);
        }
    }
}
