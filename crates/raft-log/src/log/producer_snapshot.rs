//! `.snapshot` files: the producer state. The metadata log has no producers.
//!
//! Kafka writes such a file when a segment rolls, and when the log opens or closes.

use bytes::Bytes;
use disk::{Disk, DiskError, path};

const SUFFIX: &str = ".snapshot";

/// Version 1, the CRC-32C of the rest, and no producers.
const EMPTY_SNAPSHOT_BYTES: &[u8] = &[0x00, 0x01, 0x48, 0x67, 0x4b, 0xc7, 0x00, 0x00, 0x00, 0x00];

/// Name of the file with the state up to this offset (exclusive).
pub(super) fn file_name(offset: i64) -> String {
    format!("{offset:020}{SUFFIX}")
}

pub(super) fn is_snapshot(name: &str) -> bool {
    name.ends_with(SUFFIX)
}

pub(super) fn write(disk: &mut dyn Disk, dir: &str, offset: i64) -> Result<(), DiskError> {
    let path = path::join(dir, &file_name(offset));
    disk.create(&path)?;
    disk.append(&path, &Bytes::from_static(EMPTY_SNAPSHOT_BYTES))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_constant_has_a_valid_checksum() {
        let checksum = crc32c::crc32c(&EMPTY_SNAPSHOT_BYTES[6..]);
        assert_eq!(EMPTY_SNAPSHOT_BYTES[2..6], checksum.to_be_bytes());
    }
}
