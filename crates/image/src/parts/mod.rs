//! The components of a metadata image, in the order in which a snapshot contains them:
//! [`features`], [`cluster`], [`topics`], [`configs`], [`client_quotas`], [`producer_ids`], [`acls`], [`scram`],
//! [`delegation_tokens`].
//!
//! Brokers, controllers, partitions, ACLs, credentials and tokens are stored as the records that a snapshot would contain.

pub mod acls;
pub mod client_quotas;
pub mod cluster;
pub mod configs;
pub mod delegation_tokens;
pub mod features;
pub mod producer_ids;
pub mod scram;
pub mod topics;

use std::sync::Arc;

use records::digest_text::Text;
use records::metadata::RecordBody;

use crate::entry_hash;

/// Inserts an entry and updates `hash`, the sum of the image's entry hashes. An entry is hashed as a record encoded at `version`.
pub(crate) fn insert<K: Ord + Clone, R: RecordBody + Text>(
    map: &mut imbl::OrdMap<K, Arc<R>>,
    key: K,
    value: R,
    hash: &mut u64,
    version: i16,
) {
    *hash = hash.wrapping_add(entry_hash::hash_record(version, &value));
    if let Some(old) = map.insert(key, Arc::new(value)) {
        *hash = hash.wrapping_sub(entry_hash::hash_record(version, &*old));
    }
}

pub(crate) fn remove<K: Ord + Clone, R: RecordBody + Text>(
    map: &mut imbl::OrdMap<K, Arc<R>>,
    key: &K,
    hash: &mut u64,
    version: i16,
) -> Option<Arc<R>> {
    let old = map.remove(key)?;
    *hash = hash.wrapping_sub(entry_hash::hash_record(version, &*old));
    Some(old)
}

/// The added, removed and updated entries. An updated entry appears twice, with its old and its new value.
fn changed_entries<'a, K: Ord, V: PartialEq>(
    old: &'a imbl::OrdMap<K, V>,
    new: &'a imbl::OrdMap<K, V>,
) -> impl Iterator<Item = (&'a K, &'a V)> {
    use imbl::ordmap::DiffItem;
    let entries = old.diff(new).flat_map(|item| match item {
        DiffItem::Add(key, value) | DiffItem::Remove(key, value) => [Some((key, value)), None],
        DiffItem::Update { old, new } => [Some(old), Some(new)],
    });
    entries.flatten()
}
