//! Variable-length integers of Kafka's record format: zig-zag encoding, then base 128 with the lowest group first.

/// Returns a varint and its size in bytes; `None` if it is truncated or longer than 5 bytes.
pub(crate) fn read_varint(bytes: &[u8]) -> Option<(i32, usize)> {
    let (raw, size) = read_unsigned(bytes, 5)?;
    let raw = u32::try_from(raw & 0xffff_ffff).ok()?;
    Some((((raw >> 1) as i32) ^ -((raw & 1) as i32), size))
}

/// Returns a varlong and its size in bytes; `None` if it is truncated or longer than 10 bytes.
pub(crate) fn read_varlong(bytes: &[u8]) -> Option<(i64, usize)> {
    let (raw, size) = read_unsigned(bytes, 10)?;
    Some((((raw >> 1) as i64) ^ -((raw & 1) as i64), size))
}

fn read_unsigned(bytes: &[u8], max_bytes: usize) -> Option<(u64, usize)> {
    let mut value = 0_u64;
    for (index, byte) in bytes.iter().take(max_bytes).enumerate() {
        value |= u64::from(byte & 0x7f) << (7 * index);
        if byte & 0x80 == 0 {
            return Some((value, index + 1));
        }
    }
    None
}

/// Appends `value` in zig-zag encoding: one to five bytes.
pub(crate) fn write_varint(value: i32, out: &mut Vec<u8>) {
    write_varlong(i64::from(value), out);
}

/// Appends `value` in zig-zag encoding: one to ten bytes.
pub(crate) fn write_varlong(value: i64, out: &mut Vec<u8>) {
    let mut raw = ((value << 1) ^ (value >> 63)) as u64;
    while raw >= 0x80 {
        out.push((raw as u8 & 0x7f) | 0x80);
        raw >>= 7;
    }
    out.push(raw as u8);
}

/// Number of bytes that [`write_varint`] appends.
pub(crate) fn varint_len(value: i32) -> usize {
    let raw = ((value << 1) ^ (value >> 31)) as u32;
    let bits = (32 - raw.leading_zeros()).max(1) as usize;
    bits.div_ceil(7)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn encodings_match_known_values() {
        let bytes = |value| {
            let mut out = Vec::new();
            write_varint(value, &mut out);
            out
        };
        assert_eq!(bytes(0), [0]);
        assert_eq!(bytes(-1), [1]);
        assert_eq!(bytes(1), [2]);
        assert_eq!(bytes(65), [0x82, 0x01]);
        assert_eq!(bytes(i32::MIN), [0xff, 0xff, 0xff, 0xff, 0x0f]);
        assert_eq!(read_varint(&[0x80; 5]), None);
        assert_eq!(read_varint(&[]), None);
        assert_eq!(read_varlong(&[0x80; 10]), None);
    }

    proptest! {
        #[test]
        fn varints_round_trip(value: i32, long: i64) {
            let mut out = Vec::new();
            write_varint(value, &mut out);
            prop_assert_eq!(out.len(), varint_len(value));
            prop_assert_eq!(read_varint(&out), Some((value, out.len())));
            out.clear();
            write_varlong(long, &mut out);
            prop_assert_eq!(read_varlong(&out), Some((long, out.len())));
        }
    }
}
