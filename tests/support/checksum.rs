//! Computes the file checksums used in recordings and release artifacts.

use std::fmt::Write as _;

use sha2::{Digest as _, Sha256};

/// The SHA-256 in lowercase hexadecimal, as `sha256sum` prints it.
pub fn sha256(bytes: &[u8]) -> String {
    Sha256::digest(bytes)
        .iter()
        .fold(String::new(), |mut text, byte| {
            write!(text, "{byte:02x}").expect("writing to a string does not fail");
            text
        })
}
