//! Overwrites bytes in place.

pub(super) const MASK: u8 = b'*';

/// Removes the content of bytes that cannot be decoded. Zeros stay, because they tell a power loss from other damage.
pub(super) fn erase(bytes: &mut [u8]) {
    for byte in bytes.iter_mut().filter(|byte| **byte != 0) {
        *byte = MASK;
    }
}
