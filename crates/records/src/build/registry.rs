//! The process-wide registry of custom Kafka builds.

use std::sync::OnceLock;

use super::shape::Shape;
use crate::feature::{FeatureTable, MetadataVersion};

/// A metadata record type or version that a custom build adds to its release line (the minor release it is based on).
#[derive(Clone, Debug)]
pub struct NewRecord {
    pub api_key: u32,
    pub version: i16,
    /// Kafka's name of the type, such as `TOPIC_RECORD`.
    pub type_name: String,
    /// The byte layout, if this is a new version of a known type; `None` for a new type.
    pub shape: Option<Shape>,
    /// The first metadata.version at which this version is written; `None` if the build does not specify one.
    pub since: Option<MetadataVersion>,
}

/// A build of Kafka whose feature levels or records differ from those of its release line.
#[derive(Debug)]
pub struct Build {
    pub features: FeatureTable,
    pub records: Vec<NewRecord>,
    /// The next build in the list that begins at `HEAD`.
    next: OnceLock<&'static Build>,
}

/// The first registered build. The list only grows, so readers need no lock.
static HEAD: OnceLock<&'static Build> = OnceLock::new();

impl Build {
    /// Registers a build for the rest of the process. Scenarios can then use its feature levels, and invariant checkers and
    /// tools can decode its records. A simulated node can decode them only if its release has this build's `features`.
    pub fn declare(features: FeatureTable, records: Vec<NewRecord>) -> &'static Build {
        let build: &'static Build = Box::leak(Box::new(Build {
            features,
            records,
            next: OnceLock::new(),
        }));
        let mut last = *HEAD.get_or_init(|| build);
        while !std::ptr::eq(last, build) {
            last = last.next.get_or_init(|| build);
        }
        build
    }

    /// All builds, in order of registration.
    pub fn all() -> impl Iterator<Item = &'static Build> {
        std::iter::successors(HEAD.get().copied(), |build| build.next.get().copied())
    }

    /// The build that owns this table; `None` for the table of a published release.
    pub fn for_features(features: &FeatureTable) -> Option<&'static Build> {
        Build::all().find(|build| std::ptr::eq(&raw const build.features, features))
    }

    /// Looks up a record version that this build adds.
    pub fn record(&self, api_key: u32, version: i16) -> Option<&NewRecord> {
        self.records
            .iter()
            .find(|record| (record.api_key, record.version) == (api_key, version))
    }
}
