//! Compares kraftsim's record batches with the kafka-protocol crate. Each must decode the batches that the other encodes, and
//! both must decode every batch of real Kafka to the same records.

use std::collections::BTreeSet;

use bytes::{Bytes, BytesMut};
use kafka_protocol::indexmap::IndexMap;
use kafka_protocol::records::{
    Compression, Record, RecordBatchDecoder, RecordBatchEncoder, RecordEncodeOptions, TimestampType,
};
use kraftsim_tests::kafka_files::distinct_files;
use proptest::prelude::*;
use raft_log::batch::{Batch, BatchBuilder, read_batches};

#[derive(Debug, PartialEq, Eq)]
struct RecordFields {
    offset: i64,
    timestamp: i64,
    epoch: i32,
    control: bool,
    key: Option<Bytes>,
    value: Option<Bytes>,
}

fn decode_with_kraftsim(batch: &Batch) -> Vec<RecordFields> {
    let fields = |record: raft_log::batch::RecordView| RecordFields {
        offset: record.offset,
        timestamp: batch.base_timestamp(),
        epoch: batch.leader_epoch(),
        control: batch.is_control(),
        key: record.key,
        value: record.value,
    };
    batch
        .records()
        .map(|record| fields(record.expect("the batch is valid")))
        .collect()
}

fn decode_with_kafka_protocol(bytes: &Bytes) -> Vec<RecordFields> {
    let fields = |record: Record| RecordFields {
        offset: record.offset,
        timestamp: record.timestamp,
        epoch: record.partition_leader_epoch,
        control: record.control,
        key: record.key,
        value: record.value,
    };
    let set = RecordBatchDecoder::decode(&mut bytes.clone()).expect("the batch is valid");
    set.records.into_iter().map(fields).collect()
}

#[test]
fn both_implementations_decode_real_batches_to_the_same_records() {
    let files = distinct_files();
    let batch_files = files.iter().filter(|file| {
        !file.tampered
            && [".log", ".checkpoint"]
                .iter()
                .any(|suffix| file.name.ends_with(suffix))
    });
    let batches: BTreeSet<Bytes> = batch_files
        .flat_map(|file| read_batches(&file.name, &file.content, 0).flatten())
        .map(|batch| batch.bytes().clone())
        .collect();
    assert!(batches.len() > 1_000, "{} batches", batches.len());
    for bytes in &batches {
        let batch = Batch::parse("batch", bytes).expect("the batch is valid");
        assert_eq!(
            decode_with_kraftsim(&batch),
            decode_with_kafka_protocol(bytes),
            "{batch:?}"
        );
    }
}

proptest! {
    #[test]
    fn each_implementation_reads_the_batches_of_the_other(
        base_offset in 0..i64::from(i32::MAX),
        epoch in 0..i32::MAX,
        timestamp in 0..i64::from(i32::MAX) * 1_000,
        values in proptest::collection::vec(proptest::collection::vec(any::<u8>(), 1..100), 1..40),
    ) {
        let mut builder = BatchBuilder::data(base_offset, epoch, timestamp);
        for value in &values {
            builder.append_value(value);
        }
        let batch = builder.finish();
        prop_assert_eq!(decode_with_kafka_protocol(batch.bytes()), decode_with_kraftsim(&batch));

        let record = |(index, value): (usize, &Vec<u8>)| Record {
            transactional: false,
            control: false,
            delete_horizon: false,
            partition_leader_epoch: epoch,
            producer_id: -1,
            producer_epoch: -1,
            timestamp_type: TimestampType::Creation,
            offset: base_offset + index as i64,
            // kafka-protocol expects consecutive sequence numbers. Start at -1, the base sequence of a batch without a producer.
            sequence: index as i32 - 1,
            timestamp,
            key: None,
            value: Some(Bytes::copy_from_slice(value)),
            headers: IndexMap::new(),
        };
        let records: Vec<Record> = values.iter().enumerate().map(record).collect();
        let options = RecordEncodeOptions { version: 2, compression: Compression::None };
        let mut encoded = BytesMut::new();
        RecordBatchEncoder::encode(&mut encoded, &records, &options).expect("it can be encoded");
        prop_assert_eq!(encoded.freeze(), batch.bytes().clone());
    }
}
