//! Decodes metadata records, including the types and versions that custom Kafka builds add.

use super::registry::Build;
use crate::DecodeError;
use crate::feature::FeatureTable;
use crate::metadata::{RecordKind, VersionedRecord};
use crate::wire::{Path, Reader};

/// The set of record schemas that a decoder uses.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Schemas {
    /// The schemas of the published releases.
    Published,
    /// The published schemas, plus the additions of one build.
    WithBuild(&'static Build),
    /// The published schemas, plus the additions of every build registered with [`Build::declare`], to decode the records of any node.
    Declared,
}

impl Schemas {
    /// The schemas of a node with these features.
    pub fn for_features(features: &FeatureTable) -> Self {
        Build::for_features(features).map_or(Schemas::Published, Schemas::WithBuild)
    }

    fn builds(self) -> impl Iterator<Item = &'static Build> {
        Build::all().filter(move |build| match self {
            Schemas::Published => false,
            Schemas::WithBuild(selected) => std::ptr::eq(selected, *build),
            Schemas::Declared => true,
        })
    }

    /// Whether [`Self::decode`] can differ from [`VersionedRecord::decode`].
    pub fn has_new_records(self) -> bool {
        self.builds().any(|build| !build.records.is_empty())
    }

    /// Decodes the value of one data record. It tries the additions of the builds first, and then the published schemas.
    pub fn decode(self, bytes: &[u8]) -> Result<VersionedRecord, DecodeError> {
        let record = self
            .builds()
            .find_map(|build| decode_added_record(build, bytes));
        record.map_or_else(|| VersionedRecord::decode(bytes), Ok)
    }
}

/// `None` unless `bytes` is a valid record (frame version 1, API key, version, body) of a type or version that `build` adds.
fn decode_added_record(build: &Build, bytes: &[u8]) -> Option<VersionedRecord> {
    let (mut reader, path) = (Reader::new(bytes), Path::Root("frame"));
    let [Ok(1), Ok(api_key), Ok(version)] = [(); 3].map(|()| reader.uvarint(&path)) else {
        return None;
    };
    let addition = build.record(api_key, version.try_into().ok()?)?;
    let (frame, mut body) = bytes.split_at(reader.position());
    let Some(shape) = &addition.shape else {
        return Some(VersionedRecord::new_opaque(
            &addition.type_name,
            addition.version,
            bytes,
        ));
    };
    let mut known_fields = frame.to_vec();
    shape.copy_known_fields(
        RecordKind::from_api_key(api_key)?,
        addition.version,
        &mut body,
        &mut known_fields,
    )?;
    VersionedRecord::decode(&known_fields)
        .ok()
        .filter(|_| body.is_empty())
}
