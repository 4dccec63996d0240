//! Hashes the entries of a metadata image. The image hash is the sum of the entry hashes, so it is independent of their order,
//! and removing an entry only takes a subtraction.

use determinism::Digest;
use records::digest_text::Text;
use records::metadata::{RECORD_BUFFER_CAPACITY, RecordBody};

/// The hash of an entry that is stored as a record, computed from the encoding of the record at `version`.
pub(crate) fn hash_record(version: i16, record: &(impl RecordBody + Text)) -> u64 {
    let mut bytes = Vec::with_capacity(RECORD_BUFFER_CAPACITY);
    if record.encode_as(version, &mut bytes).is_err() {
        // Records read from a log always encode. Only a hand-built record can fail.
        bytes = record.to_text().into_bytes();
    }
    let mut digest = Digest::new();
    digest.write_bytes(&bytes);
    digest.value()
}

/// The hash of an entry that consists of several fields. `kind` distinguishes entries of different maps.
pub(crate) fn hash_fields(kind: &str, fields: &[&[u8]]) -> u64 {
    let mut digest = Digest::new();
    digest.write_bytes(kind.as_bytes());
    for field in fields {
        digest.write_bytes(field);
    }
    digest.value()
}
