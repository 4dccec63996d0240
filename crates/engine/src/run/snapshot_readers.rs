//! [`SnapshotReaders`]: the releases with which an audit loads snapshots.

use std::sync::{Arc, OnceLock};

use releases::{Release, Rules};

use super::setting::ClusterSpec;

/// The rules of the releases that must be able to load a snapshot. They are built at the first audit, and clones of a run share them.
#[derive(Clone, Debug, Default)]
pub(super) struct SnapshotReaders(Arc<OnceLock<Vec<Rules>>>);

impl SnapshotReaders {
    pub(super) fn get(&self, spec: &ClusterSpec) -> &[Rules] {
        self.0.get_or_init(|| {
            let all = Release::ALL.iter().map(|release| spec.rules(*release));
            let mut readers: Vec<Rules> = all.collect();
            readers.dedup_by_key(|rules| (rules.features.line, image::Dialect::from_rules(rules)));
            readers
        })
    }
}
