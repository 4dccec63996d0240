//! Writes varints and length prefixes.

use super::Encoding;
use crate::error::EncodeError;

/// Appends `value` as an unsigned varint.
pub fn write_uvarint(out: &mut Vec<u8>, mut value: u32) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

/// Writes the length prefix of a byte string or an array. The flexible encoding stores the length plus one, because 0 means null.
pub(super) fn write_count(
    field: &'static str,
    len: usize,
    encoding: Encoding,
    out: &mut Vec<u8>,
) -> Result<(), EncodeError> {
    let count = i32::try_from(len).ok();
    match (encoding, count, count.and_then(|len| len.checked_add(1))) {
        (Encoding::Flexible, _, Some(plus_one)) => write_uvarint(out, plus_one.cast_unsigned()),
        (Encoding::Plain, Some(len), _) => out.extend_from_slice(&len.to_be_bytes()),
        _ => return Err(EncodeError::TooLong { field, len }),
    }
    Ok(())
}
