//! Decides which fields and record versions a snapshot uses.

use records::feature::{Capability, FeatureTable, MetadataVersion};
use records::metadata::{RecordKind, record_version_for};
use releases::loader::ElrInSnapshot;

use crate::Dialect;

#[derive(Clone, Copy, Debug)]
pub(crate) struct WriteOptions {
    features: &'static FeatureTable,
    version: MetadataVersion,
    pub(crate) writes_elr: bool,
}

impl WriteOptions {
    /// `is_elr_enabled` says whether the image has finalized the feature for eligible leader replicas (ELR).
    pub(crate) fn new(version: MetadataVersion, dialect: &Dialect, is_elr_enabled: bool) -> Self {
        let keeps_elr = match dialect.elr_in_snapshot {
            ElrInSnapshot::WithMetadataVersion => true,
            ElrInSnapshot::WithFeature => is_elr_enabled,
        };
        // Older record versions do not have the ELR fields, even if the feature is enabled.
        let has_elr_fields = dialect.features.supports(version, Capability::ElrRecords);
        WriteOptions {
            features: dialect.features,
            version,
            writes_elr: keeps_elr && has_elr_fields,
        }
    }

    pub(crate) fn supports(&self, capability: Capability) -> bool {
        self.features.supports(self.version, capability)
    }

    pub(crate) fn record_version(&self, kind: RecordKind) -> i16 {
        record_version_for(self.features.line, kind, self.version).unwrap_or(0)
    }
}
