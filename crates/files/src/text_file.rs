//! Reads hand-edited text files.

use std::path::Path;

use disk::regular;
use encoding_rs::{Encoding, UTF_8};

/// The byte order mark, which Windows editors and `PowerShell` put at the start of a file.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";

/// The text of a regular file of at most `max_bytes`. The error does not name the file, so the caller must.
pub fn read(path: &Path, max_bytes: u64) -> Result<String, String> {
    decode(&regular::read(path, max_bytes).map_err(|error| error.to_string())?)
}

/// Whether the bytes begin with the byte order mark of UTF-16.
pub fn is_utf_16(bytes: &[u8]) -> bool {
    Encoding::for_bom(bytes).is_some_and(|(encoding, _)| encoding != UTF_8)
}

/// Decodes UTF-8, or UTF-16 with a byte order mark, and removes the mark.
fn decode(bytes: &[u8]) -> Result<String, String> {
    let (text, encoding, is_malformed) = UTF_8.decode(bytes);
    if is_malformed {
        let before = text
            .chars()
            .take_while(|c| *c != char::REPLACEMENT_CHARACTER);
        let line = 1 + before.filter(|c| *c == '\n').count();
        return Err(format!("line {line} is not {} text", encoding.name()));
    }
    Ok(text.into_owned())
}

/// Decodes text that may be damaged, and replaces the invalid bytes with U+FFFD.
pub fn decode_lossy(bytes: &[u8]) -> String {
    UTF_8.decode(bytes).0.into_owned()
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
        assert_eq!(decode(b"a\n\xe4").unwrap_err(), "line 2 is not UTF-8 text");
        assert!(decode(b"\xff\xfea\0b").is_err());
    }
}
