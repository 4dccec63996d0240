//! [`Schemas`]: the records that a reader knows.

use super::declared::Build;
use crate::DecodeError;
use crate::feature::FeatureTable;
use crate::metadata::{RecordKind, VersionedRecord};
use crate::wire::{Path, Reader};

/// The records that a reader knows.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Schemas {
    /// The schemas of the published releases.
    Published,
    /// The published schemas, plus the additions of one build.
    Of(&'static Build),
    /// The published schemas, plus the additions of all declared builds, for readers that see the records of all nodes.
    Declared,
}

impl Schemas {
    /// The schemas of a node with these features.
    pub fn of(features: &FeatureTable) -> Self {
        Build::of(features).map_or(Schemas::Published, Schemas::Of)
    }

    fn builds(self) -> impl Iterator<Item = &'static Build> {
        Build::all().filter(move |build| match self {
            Schemas::Published => false,
            Schemas::Of(selected) => std::ptr::eq(selected, *build),
            Schemas::Declared => true,
        })
    }

    /// Whether [`Self::decode`] can differ from [`VersionedRecord::decode`].
    pub fn has_new_records(self) -> bool {
        self.builds().any(|build| !build.records.is_empty())
    }

    /// Reads the value of one data record. A new record that does not fit its declared shape is read as a published release would.
    pub fn decode(self, bytes: &[u8]) -> Result<VersionedRecord, DecodeError> {
        let new = self.builds().find_map(|build| decode_new(build, bytes));
        new.map_or_else(|| VersionedRecord::decode(bytes), Ok)
    }
}

fn decode_new(build: &Build, bytes: &[u8]) -> Option<VersionedRecord> {
    let (mut reader, path) = (Reader::new(bytes), Path::Root("frame"));
    let [Ok(1), Ok(api_key), Ok(version)] = [(); 3].map(|()| reader.uvarint(&path)) else {
        return None;
    };
    let new = build.record(api_key, version.try_into().ok()?)?;
    let (frame, mut body) = bytes.split_at(reader.position());
    let Some(shape) = &new.shape else {
        return Some(VersionedRecord::wrapping_unknown(
            &new.type_name,
            new.version,
            bytes,
        ));
    };
    let mut stripped = frame.to_vec();
    shape.copy_known(
        RecordKind::from_api_key(api_key)?,
        new.version,
        &mut body,
        &mut stripped,
    )?;
    VersionedRecord::decode(&stripped)
        .ok()
        .filter(|_| body.is_empty())
}
