//! The integer fields of a batch header and of each record's framing, with their byte positions.

use std::ops::Range;

use super::{BATCH_OVERHEAD, Batch, RecordView};
use crate::varint::read_varlong;

/// An integer field of an encoded batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchField {
    pub name: &'static str,
    /// The byte range of the field in the batch.
    pub bytes: Range<usize>,
    pub value: i64,
}

/// The fields of the header, with their sizes in bytes.
const HEADER: [(&str, usize); 13] = [
    ("base offset", 8),
    ("length", 4),
    ("leader epoch", 4),
    ("magic", 1),
    (CRC, 4),
    ("attributes", 2),
    ("last offset delta", 4),
    ("base timestamp", 8),
    ("max timestamp", 8),
    ("producer id", 8),
    ("producer epoch", 2),
    ("base sequence", 4),
    ("record count", 4),
];
/// The only unsigned field of the header.
const CRC: &str = "CRC-32C";

impl Batch {
    /// The fields of the header in their order. They fill the first [`BATCH_OVERHEAD`] bytes.
    pub fn header_fields(&self) -> Vec<BatchField> {
        let mut position = 0;
        let fields = HEADER.iter().map(|&(name, size)| {
            let bytes = position..position + size;
            position = bytes.end;
            let is_negative = name != CRC && (self.bytes()[bytes.start] as i8) < 0;
            let sign_extension = -i64::from(is_negative);
            let value = self.bytes()[bytes.clone()]
                .iter()
                .fold(sign_extension, |acc, byte| (acc << 8) | i64::from(*byte));
            BatchField { name, bytes, value }
        });
        let fields: Vec<BatchField> = fields.collect();
        assert_eq!(position, BATCH_OVERHEAD, "the fields fill the header");
        fields
    }
}

impl RecordView {
    /// The record's framing: all fields except the bytes of its key and value.
    pub fn frame_fields(&self, batch: &Batch) -> Vec<BatchField> {
        let length = |part: &Option<bytes::Bytes>| part.as_ref().map_or(0, bytes::Bytes::len);
        let mut fields = Vec::new();
        let mut position = self.position;
        for (name, payload_size) in [
            ("record length", 0),
            ("record attributes", 0),
            ("timestamp delta", 0),
            ("offset delta", 0),
            ("key length", length(&self.key)),
            ("value length", length(&self.value)),
            ("header count", 0),
        ] {
            let rest = &batch.bytes()[position..];
            let (value, size) = match name {
                "record attributes" => (i64::from(rest[0]), 1),
                _ => read_varlong(rest).expect("the record was read before"),
            };
            let bytes = position..position + size;
            position = bytes.end + payload_size;
            fields.push(BatchField { name, bytes, value });
        }
        fields
    }
}

#[cfg(test)]
mod tests {
    use records::metadata::feature_record;

    use super::*;
    use crate::batch::BatchBuilder;

    #[test]
    fn the_fields_and_the_values_fill_the_batch() {
        let mut builder = BatchBuilder::data(7, 3, 1_700_000_000_000);
        for feature_level in [21, 22] {
            let record = feature_record("metadata.version", feature_level);
            builder.append_data(&record).unwrap();
        }
        let batch = builder.finish();
        let header = batch.header_fields();
        let value = |name| {
            header
                .iter()
                .find(|field| field.name == name)
                .map(|f| f.value)
        };
        assert_eq!(value("base offset"), Some(7));
        assert_eq!(value("leader epoch"), Some(3));
        assert_eq!(value(CRC), Some(i64::from(batch.stored_checksum())));
        assert_eq!(value("base timestamp"), Some(1_700_000_000_000));
        assert_eq!(value("producer id"), Some(-1));
        assert_eq!(value("record count"), Some(2));
        let mut end = BATCH_OVERHEAD;
        for view in batch.records().map_while(Result::ok) {
            let frame = view.frame_fields(&batch);
            assert_eq!(frame[0].bytes.start, end);
            assert_eq!(frame[3].value, view.offset - 7);
            assert_eq!(frame[5].bytes.end, view.value_position);
            end = frame[6].bytes.end;
        }
        assert_eq!(end, batch.size());
    }
}
