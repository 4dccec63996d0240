/// Returns the same value as `String.hashCode()`, computed from UTF-16 units.
pub fn hash_string(text: &str) -> i32 {
    let add = |hash: i32, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit));
    if text.is_ascii() {
        return text.bytes().map(u16::from).fold(0, add);
    }
    text.encode_utf16().fold(0, add)
}

/// Returns the same value as Java's `Long.hashCode()`: the exclusive or of both halves.
pub fn hash_long(value: i64) -> i32 {
    (value ^ (value >> 32)) as i32
}

/// Returns the same value as Java's `Boolean.hashCode()`.
pub fn hash_bool(value: bool) -> i32 {
    if value { 1231 } else { 1237 }
}

/// Returns the same value as `hashCode()` of Java's `UUID` and Kafka's `Uuid`: the exclusive or of the four words.
pub fn hash_uuid(bytes: &[u8; 16]) -> i32 {
    let words = bytes.as_chunks::<4>().0;
    let fold = |hash, word: &[u8; 4]| hash ^ i32::from_be_bytes(*word);
    words.iter().fold(0, fold)
}

/// Combines hash codes like `Objects.hash(…)` and `List.hashCode()`. The hash code of `null` is 0.
pub fn hash_all(hashes: impl IntoIterator<Item = i32>) -> i32 {
    let add = |combined: i32, hash| combined.wrapping_mul(31).wrapping_add(hash);
    hashes.into_iter().fold(1, add)
}

/// The index of the bucket that `HashMap` and `ConcurrentHashMap` choose for a hash code.
pub(super) fn bucket(hash: i32, buckets: usize) -> usize {
    let hash = hash.cast_unsigned();
    (hash ^ (hash >> 16)) as usize & (buckets - 1)
}
