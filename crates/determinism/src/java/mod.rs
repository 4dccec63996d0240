//! Reimplements the deterministic Java 17 behaviour that affects the content of Kafka's messages and
//! records: hash codes, the iteration order of hash tables and immutable sets, and the numbers of `java.util.Random`.
//!
//! `tests/java_orders.rs` compares them with orders that were recorded from a real JVM.

mod concurrent_table;
mod hash;
mod hash_table;
mod immutable_set;
mod random;

pub use concurrent_table::ConcurrentTable;
pub use hash::{hash_all, hash_bool, hash_long, hash_string, hash_uuid};
pub use hash_table::HashTable;
pub use immutable_set::sort_as_immutable_set;
pub(crate) use random::JavaRandom;
