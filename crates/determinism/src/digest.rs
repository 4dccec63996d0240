/// A 64-bit hash over a sequence of events. It is the same on every machine and in every build.
///
/// The mixing function resembles wyhash. It is not cryptographic: it only detects that two simulation runs differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Digest(u64);

impl Default for Digest {
    fn default() -> Self {
        Digest::new()
    }
}

impl Digest {
    /// The hash of an empty sequence.
    pub const fn new() -> Self {
        Digest(0xa076_1d64_78bd_642f)
    }

    /// Mixes one word into the hash.
    #[inline]
    pub fn write_u64(&mut self, word: u64) {
        let product = u128::from(self.0 ^ word ^ 0xe703_7ed1_a0b4_28db)
            * u128::from(self.0.rotate_left(32) | 0x8ebc_6af0_9c88_c6e3);
        self.0 = (product as u64) ^ ((product >> 64) as u64);
    }

    /// Mixes one signed word into the hash.
    #[inline]
    pub fn write_i64(&mut self, word: i64) {
        self.write_u64(word as u64);
    }

    /// Mixes the bytes and their length into the hash.
    pub fn write_bytes(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<8>();
        for word in words {
            self.write_u64(u64::from_le_bytes(*word));
        }
        self.write_u64(
            rest.iter()
                .rfold(0, |word, byte| word << 8 | u64::from(*byte)),
        );
        self.write_u64(bytes.len() as u64);
    }

    pub const fn value(self) -> u64 {
        self.0
    }
}

/// Hashes values that derive `Hash`. Derived hashes can differ between builds, so they must not be part of a run's digest.
impl std::hash::Hasher for Digest {
    fn write(&mut self, bytes: &[u8]) {
        self.write_bytes(bytes);
    }

    fn write_u64(&mut self, word: u64) {
        Digest::write_u64(self, word);
    }

    fn write_usize(&mut self, word: usize) {
        Digest::write_u64(self, word as u64);
    }

    fn write_u32(&mut self, word: u32) {
        Digest::write_u64(self, word.into());
    }

    fn write_u8(&mut self, word: u8) {
        Digest::write_u64(self, word.into());
    }

    fn finish(&self) -> u64 {
        self.value()
    }
}

#[cfg(test)]
mod tests {
    use super::Digest;

    fn digest_of(parts: &[&[u8]]) -> u64 {
        let mut digest = Digest::new();
        for part in parts {
            digest.write_bytes(part);
        }
        digest.value()
    }

    #[test]
    fn digest_depends_on_order_boundaries_and_every_byte() {
        assert_ne!(digest_of(&[b"ab", b"c"]), digest_of(&[b"a", b"bc"]));
        assert_ne!(digest_of(&[b"a", b"b"]), digest_of(&[b"b", b"a"]));
        assert_ne!(digest_of(&[b"a"]), digest_of(&[b"a\0"]));
        let data = [7u8; 40];
        for at in 0..40 {
            let mut other = data;
            other[at] ^= 1;
            assert_ne!(digest_of(&[&data]), digest_of(&[&other]), "byte {at}");
        }
    }
}
