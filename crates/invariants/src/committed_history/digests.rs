//! Compares images and snapshots with the reference model at each change, by the sums of the hashes of their [entries](crate::entries).

use std::collections::BTreeMap;
use std::sync::Arc;

use determinism::RecentResults;
use image::MetadataImage;
use records::NodeId;
use records::metadata::{MetadataRecord, VersionedRecord};

use crate::entries::{Key, Visitor, entries_of_image, entries_of_metadata, entries_of_record};
use crate::metadata::Metadata;

/// The last state of each source, with its sum. The next state of a source shares most of its structure, so its sum needs only the
/// entries that differ.
#[derive(Clone, Default)]
pub(super) struct Digests {
    /// By node, and by whether the image is that of its controller instead of its loader.
    images: BTreeMap<(NodeId, bool), (MetadataImage, u64)>,
    reference: (Arc<Metadata>, u64),
}

impl Digests {
    pub(super) fn of_image(&mut self, source: (NodeId, bool), image: &MetadataImage) -> u64 {
        let (old, sum) = self.images.entry(source).or_default();
        entries_of_image(old, image, &mut |_, hash| *sum = sum.wrapping_sub(hash));
        entries_of_image(image, old, &mut |_, hash| *sum = sum.wrapping_add(hash));
        old.clone_from(image);
        *sum
    }

    pub(super) fn of_reference(&mut self, metadata: &Arc<Metadata>) -> u64 {
        let (old, sum) = &mut self.reference;
        entries_of_metadata(old, metadata, &mut |_, hash| *sum = sum.wrapping_sub(hash));
        entries_of_metadata(metadata, old, &mut |_, hash| *sum = sum.wrapping_add(hash));
        old.clone_from(metadata);
        *sum
    }
}

/// The sum of the entries that a record adds; `None` if it changes or removes one.
pub(super) fn of_record(record: &MetadataRecord) -> Option<u64> {
    let mut sum = 0_u64;
    entries_of_record(record, &mut |_, hash| sum = sum.wrapping_add(hash)).then_some(sum)
}

/// Like [`of_record`], for an encoded record. The result is cached, because consecutive snapshots share most records.
pub(super) fn of_encoded_record(value: &[u8]) -> Option<u64> {
    thread_local!(static SUMS: RecentResults<u64> = const { RecentResults::new() });
    let compute = || of_record(&VersionedRecord::decode(value).map_err(drop)?.record).ok_or(());
    SUMS.with(|recent| recent.get_or_try_compute(value, compute).ok())
}

/// All entries of some metadata, to find the one that makes two sums differ.
pub(super) struct Entries(BTreeMap<Key, u64>);

impl Entries {
    fn collect(visit_all: impl FnOnce(&mut Visitor<'_>)) -> Self {
        let mut entries = BTreeMap::new();
        visit_all(&mut |key, hash| _ = entries.insert(key.into_owned(), hash));
        Entries(entries)
    }

    pub(super) fn of_reference(metadata: &Metadata) -> Self {
        Self::collect(|visit| entries_of_metadata(metadata, &Metadata::default(), visit))
    }

    pub(super) fn of_image(image: &MetadataImage) -> Self {
        Self::collect(|visit| entries_of_image(image, &MetadataImage::default(), visit))
    }

    /// A record that cannot be applied, such as a partition without its topic, still counts.
    pub(super) fn of_snapshot(records: &[VersionedRecord]) -> Self {
        Self::collect(|visit| {
            let mut metadata = Metadata::default();
            for VersionedRecord { record, .. } in records {
                if metadata.apply(record).is_none() {
                    entries_of_record(record, visit);
                }
            }
            entries_of_metadata(&metadata, &Metadata::default(), visit);
        })
    }

    /// The keys that `is_compared` accepts and in which `actual` differs, and the description of the first; `None` if there is none.
    pub(super) fn difference(
        &self,
        Entries(actual): &Entries,
        mut is_compared: impl FnMut(&Key) -> bool,
    ) -> Option<(Vec<Key>, String)> {
        let missing = self.0.keys().filter(|key| !actual.contains_key(key));
        let others = actual
            .iter()
            .filter_map(|(key, hash)| (self.0.get(key) != Some(hash)).then_some(key));
        let keys = missing.chain(others).filter(|key| is_compared(key));
        let keys: Vec<Key> = keys.cloned().collect();
        let key = keys.first()?;
        let text = match (self.0.get(key), actual.get(key)) {
            (_, None) => format!("{key} is missing"),
            (Some(_), _) => format!("{key} has another value"),
            (None, _) => format!("{key} should not exist"),
        };
        Some((keys, text))
    }
}

#[cfg(test)]
mod tests {
    use super::Entries;
    use crate::testing::metadata_version;

    #[test]
    fn differences_are_reported() {
        let entries =
            |level: Option<i16>| Entries::of_snapshot(level.map(metadata_version).as_slice());
        for (expected, actual, text) in [
            (Some(20), Some(20), None),
            (Some(20), Some(21), Some("has another value")),
            (Some(20), None, Some("is missing")),
            (None, Some(20), Some("should not exist")),
        ] {
            let difference = entries(expected).difference(&entries(actual), |_| true);
            let text = text.map(|text| format!("feature metadata.version {text}"));
            assert_eq!(difference.map(|(_, text)| text), text);
        }
    }
}
