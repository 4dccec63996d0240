use std::fmt::{self, Write as _};
use std::hash::Hash;

use crate::Digest;

/// A 128-bit hash that identifies a simulation state. Unlike a [`Digest`] of a run, it is never stored, and may differ between builds.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Fingerprint([Digest; 2]);

impl Default for Fingerprint {
    fn default() -> Self {
        let mut second = Digest::new();
        second.write_u64(1);
        Fingerprint([Digest::new(), second])
    }
}

impl Fingerprint {
    /// Hashes the `Debug` output of `value`. This is for values without `Hash`, such as custom invariants.
    pub fn add(&mut self, value: &impl fmt::Debug) {
        write!(self, "{value:?};").expect("writing to a fingerprint cannot fail");
    }

    /// Hashes `value` through its `Hash` implementation.
    pub fn add_hash(&mut self, value: &impl Hash) {
        self.0.iter_mut().for_each(|half| value.hash(half));
    }

    /// Hashes raw bytes.
    pub fn add_bytes(&mut self, bytes: &[u8]) {
        for half in &mut self.0 {
            half.write_bytes(bytes);
        }
    }

    pub fn value(self) -> u128 {
        u128::from(self.0[0].value()) << 64 | u128::from(self.0[1].value())
    }
}

impl fmt::Write for Fingerprint {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.add_bytes(text.as_bytes());
        Ok(())
    }
}
