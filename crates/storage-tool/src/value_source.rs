//! Provides the random values and timestamps that formatting needs. A caller can preset them for reproducible output.

use std::collections::{BTreeMap, VecDeque};

use determinism::Rng;
use records::Uuid;

/// The source of ids, times and salts.
pub trait ValueSource {
    /// The id for a directory that is being formatted.
    fn directory_id(&mut self, directory: &str) -> Uuid;
    /// The current time in ms since 1970. It is read once for each timestamp that is written to a file: for each
    /// batch of `bootstrap.checkpoint`; for the header and for each batch of the snapshot at offset 0;
    /// and for the date in `meta.properties`.
    fn now_ms(&mut self) -> i64;
    /// The salt for a SCRAM credential.
    fn salt(&mut self) -> Vec<u8>;
    /// The random suffix of a temporary snapshot file.
    fn file_number(&mut self) -> u64;
}

/// A deterministic source for simulations, with a seeded RNG and a fixed clock.
#[derive(Clone, Debug)]
pub struct SeededValues {
    rng: Rng,
    now_ms: i64,
}

impl SeededValues {
    /// Creates a source whose clock always reads `now_ms`.
    pub fn new(rng: Rng, now_ms: i64) -> Self {
        SeededValues { rng, now_ms }
    }
}

impl ValueSource for SeededValues {
    fn directory_id(&mut self, _directory: &str) -> Uuid {
        loop {
            if let Some(id) = Uuid::generate_from(self.rng.bytes16()) {
                return id;
            }
        }
    }

    fn now_ms(&mut self) -> i64 {
        self.now_ms
    }

    fn salt(&mut self) -> Vec<u8> {
        let mut random = [self.rng.below(256) as u8; 17];
        random[1..].copy_from_slice(&self.rng.bytes16());
        salt_text(random)
    }

    fn file_number(&mut self) -> u64 {
        self.rng.next_u64()
    }
}

/// A salt in Kafka's format: a random number of 130 bits in base 36. Uses the lowest 130 bits of `random`.
pub fn salt_text(random: [u8; 17]) -> Vec<u8> {
    let mut number = random;
    number[0] &= 0b11;
    let mut digits = Vec::new();
    while digits.is_empty() || number.iter().any(|byte| *byte != 0) {
        let mut remainder = 0_u16;
        for byte in &mut number {
            let dividend = remainder << 8 | u16::from(*byte);
            *byte = (dividend / 36) as u8;
            remainder = dividend % 36;
        }
        digits.push(b"0123456789abcdefghijklmnopqrstuvwxyz"[usize::from(remainder)]);
    }
    digits.reverse();
    digits
}

/// Returns preset directory ids and timestamps first, and then falls back to the source `D`.
#[derive(Clone, Debug)]
pub struct PresetValues<D> {
    ids_by_path: BTreeMap<String, Uuid>,
    ids: VecDeque<Uuid>,
    timestamps_ms: VecDeque<i64>,
    last_timestamp_ms: Option<i64>,
    fallback: D,
}

impl<D: ValueSource> PresetValues<D> {
    /// Begins without preset values, so all values come from `fallback`.
    pub fn with_fallback(fallback: D) -> Self {
        PresetValues {
            ids_by_path: BTreeMap::new(),
            ids: VecDeque::new(),
            timestamps_ms: VecDeque::new(),
            last_timestamp_ms: None,
            fallback,
        }
    }

    /// Sets the id of the directory at `path`.
    pub fn set_directory_id(&mut self, path: &str, id: Uuid) {
        self.ids_by_path.insert(path.to_owned(), id);
    }

    /// Queues an id for the next directory that has none set by path. With `--standalone`, the metadata directory comes first,
    /// and the others follow in ascending order.
    pub fn push_directory_id(&mut self, id: Uuid) {
        self.ids.push_back(id);
    }

    /// Queues the next clock reading. After the last one, the clock does not advance.
    pub fn push_timestamp(&mut self, ms: i64) {
        self.timestamps_ms.push_back(ms);
    }

    /// The preset ids that no directory used. The path is `None` for an id from [`Self::push_directory_id`].
    pub fn unused_ids(&self) -> impl Iterator<Item = (Option<&str>, Uuid)> {
        let by_path = self
            .ids_by_path
            .iter()
            .map(|(path, id)| (Some(path.as_str()), *id));
        by_path.chain(self.ids.iter().map(|id| (None, *id)))
    }
}

impl<D: ValueSource> ValueSource for PresetValues<D> {
    fn directory_id(&mut self, directory: &str) -> Uuid {
        let by_path = self.ids_by_path.remove(directory);
        by_path
            .or_else(|| self.ids.pop_front())
            .unwrap_or_else(|| self.fallback.directory_id(directory))
    }

    fn now_ms(&mut self) -> i64 {
        if let Some(reading) = self.timestamps_ms.pop_front() {
            self.last_timestamp_ms = Some(reading);
        }
        self.last_timestamp_ms
            .unwrap_or_else(|| self.fallback.now_ms())
    }

    fn salt(&mut self) -> Vec<u8> {
        self.fallback.salt()
    }

    fn file_number(&mut self) -> u64 {
        self.fallback.file_number()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preset_values_take_precedence() {
        let id = |byte: u8| Uuid::from_bytes([byte; 16]);
        let mut values = PresetValues::with_fallback(SeededValues::new(Rng::from_seed(1), 7));
        assert_eq!(values.now_ms(), 7);
        values.set_directory_id("/b", id(2));
        values.push_directory_id(id(1));
        values.push_timestamp(10);
        values.push_timestamp(20);
        let [a, b, c] = ["/a", "/b", "/c"].map(|path| values.directory_id(path));
        assert_eq!([a, b], [id(1), id(2)]);
        assert!(![a, b].contains(&c));
        assert_eq!([(); 3].map(|()| values.now_ms()), [10, 20, 20]);
        values.set_directory_id("/z", id(3));
        assert!(values.unused_ids().eq([(Some("/z"), id(3))]));
    }

    #[test]
    fn salts_are_base_36_numbers() {
        let salt = |number: u32| {
            let mut random = [0; 17];
            random[13..].copy_from_slice(&number.to_be_bytes());
            salt_text(random)
        };
        assert_eq!(salt(0), b"0");
        assert_eq!(salt(36 * 36 + 35), b"10z");
        assert_eq!(salt_text([0xff; 17]).len(), 26);
    }
}
