//! [`State`]: what a controller knows after some committed records, and the comparison of the metadata with a whole image.

use std::collections::BTreeSet;
use std::sync::Arc;

use image::MetadataImage;
use imbl::OrdMap;
use records::ReplicaKey;
use records::feature::{KRAFT_VERSION, VersionRange};
use records::metadata::RegisterControllerRecord;
use releases::SupportedConfigs;

use super::plain_image::{PlainImage, SupportedFeatures, first_differing_key};
use crate::metadata::{Metadata, levels_of};

/// The metadata, and what the control records add to them.
#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    pub(crate) metadata: Arc<Metadata>,
    pub(crate) kraft_version: i16,
    /// `None` until the log contains a voter set.
    pub(crate) voters: Option<BTreeSet<ReplicaKey>>,
}

pub(super) fn supported_features(record: &RegisterControllerRecord) -> SupportedFeatures {
    let entries = record.features.iter().map(|feature| {
        let (min, max) = (feature.min_supported_version, feature.max_supported_version);
        (feature.name.clone(), VersionRange { min, max })
    });
    entries.collect()
}

/// How an image differs from the model.
pub(crate) struct Difference {
    pub(crate) text: String,
    /// The first key that differs, unless `text` names it.
    pub(crate) key: Option<String>,
}

impl From<String> for Difference {
    fn from(text: String) -> Self {
        Difference { text, key: None }
    }
}

impl Difference {
    /// Compares all of an image, except the configs that some release drops. Only the replay of each release checks those.
    pub(crate) fn between(metadata: &Metadata, image: &MetadataImage) -> Option<Self> {
        let named = |what: &str, key: String| Difference {
            text: format!("the {what} differ from the model's"),
            key: Some(key),
        };
        let levels = levels_of(image).filter(|(name, _)| *name != KRAFT_VERSION);
        let [expected, actual]: [OrdMap<&str, i16>; 2] =
            [metadata.finalized().collect(), levels.collect()];
        if let Some(name) = first_differing_key(&expected, &actual) {
            return Some(named("finalized features", format!("feature {name}")));
        }
        let entry =
            |record: &RegisterControllerRecord| (record.controller_id, supported_features(record));
        let expected: OrdMap<i32, SupportedFeatures> = metadata.controllers().map(entry).collect();
        let actual = image.cluster().controllers().map(entry).collect();
        if let Some(id) = first_differing_key(&expected, &actual) {
            return Some(named("registered controllers", format!("controller {id}")));
        }
        let mut both = [PlainImage::from_metadata(metadata), PlainImage::default()];
        both[1].update(&MetadataImage::empty(), image);
        for PlainImage { configs, .. } in &mut both {
            for key @ (kind, _, name) in configs.clone().keys() {
                if !SupportedConfigs::in_every_release(*kind, name) {
                    configs.remove(key);
                }
            }
        }
        both[0].difference(&both[1]).map(Difference::from)
    }
}
