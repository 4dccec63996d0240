//! Reads hand-edited text files.

use std::path::Path;

use disk::regular;

/// The byte order mark, which Windows editors and `PowerShell` put at the start of a file.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";

/// The text of a regular file of at most `max_bytes`. The error does not name the file, so the caller must.
pub fn read(path: &Path, max_bytes: u64) -> Result<String, String> {
    decode(&regular::read(path, max_bytes).map_err(|error| error.to_string())?)
}

/// Whether the bytes begin with the byte order mark of UTF-16.
pub fn is_utf_16(bytes: &[u8]) -> bool {
    matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..])
}

/// Decodes UTF-8, or UTF-16 with a byte order mark, and removes the mark.
pub fn decode(bytes: &[u8]) -> Result<String, String> {
    if is_utf_16(bytes) {
        let to_code_unit = if bytes[0] == 0xff {
            u16::from_le_bytes
        } else {
            u16::from_be_bytes
        };
        let (pairs, rest) = bytes[2..].as_chunks();
        let text =
            char::decode_utf16(pairs.iter().copied().map(to_code_unit)).collect::<Result<_, _>>();
        let text = text.ok().filter(|_| rest.is_empty());
        return text.ok_or_else(|| "it is not UTF-8 text, nor valid UTF-16".to_owned());
    }
    let text = std::str::from_utf8(bytes);
    let text = text.map_err(|error| format!("byte {} is not UTF-8 text", error.valid_up_to()))?;
    Ok(text.trim_start_matches(BYTE_ORDER_MARK).to_owned())
}

/// Decodes text that may be damaged, and replaces the invalid bytes.
pub fn decode_lossy(bytes: &[u8]) -> String {
    decode(bytes).unwrap_or_else(|_| String::from_utf8_lossy(bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_byte_order_mark_selects_the_encoding() {
        for bytes in [
            &b"a\xc3\xa4"[..],
            b"\xef\xbb\xbfa\xc3\xa4",
            b"\xff\xfea\0\xe4\0",
            b"\xfe\xff\0a\0\xe4",
        ] {
            assert_eq!(decode(bytes).as_deref(), Ok("a\u{e4}"));
        }
        assert!(decode(b"a\xe4").is_err());
        assert!(decode(b"\xff\xfea\0b").is_err());
    }
}
