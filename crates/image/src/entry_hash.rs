//! The hash of one entry. The hash of an image is the sum of these hashes. It therefore does not depend on the order
//! of the entries, and entries can be removed.

use determinism::Digest;
use records::digest_text::Text;
use records::metadata::{RecordBody, USUAL_SIZE};

/// The hash of an entry that has the form of a record, computed from its bytes in this version.
pub(crate) fn of_record(version: i16, record: &(impl RecordBody + Text)) -> u64 {
    let mut bytes = Vec::with_capacity(USUAL_SIZE);
    if record.encode_as(version, &mut bytes).is_err() {
        // Records read from a log always encode. Only a hand-built record can fail.
        bytes = record.to_text().into_bytes();
    }
    let mut digest = Digest::new();
    digest.write_bytes(&bytes);
    digest.value()
}

/// The hash of an entry that consists of several parts. `kind` distinguishes entries of different maps.
pub(crate) fn of_parts(kind: &str, parts: &[&[u8]]) -> u64 {
    let mut digest = Digest::new();
    digest.write_bytes(kind.as_bytes());
    for part in parts {
        digest.write_bytes(part);
    }
    digest.value()
}
