//! [`Dialect`]: the release-specific settings that determine how metadata records are applied.

use records::feature::FeatureTable;
use releases::controller::{KRaftVersionFeatureRecord, ZkMigration};
use releases::loader::{ElrInSnapshot, UnnamedListeners};
use releases::{Mutants, Rules, SupportedConfigs};

/// The subset of a release's [`Rules`] that determines how a record changes an image.
#[derive(Clone, Copy, Debug)]
pub struct Dialect {
    /// The feature levels that the release knows.
    pub features: &'static FeatureTable,
    /// The effect of a feature record for kraft.version.
    pub kraft_version_record: KRaftVersionFeatureRecord,
    /// When partitions in a snapshot contain their eligible leader replicas.
    pub elr_in_snapshot: ElrInSnapshot,
    /// Whether a broker can register a listener without a name.
    pub unnamed_listeners: UnnamedListeners,
    /// Whether the release stores the state of a migration from `ZooKeeper`.
    pub zk_migration: ZkMigration,
    /// The configs whose records are replayed.
    pub supported_configs: SupportedConfigs,
    /// The enabled mutants: deliberate bugs that test the invariant checkers.
    pub mutants: Mutants,
}

impl PartialEq for Dialect {
    fn eq(&self, other: &Self) -> bool {
        let Dialect {
            features,
            kraft_version_record,
            elr_in_snapshot,
            unnamed_listeners,
            zk_migration,
            supported_configs,
            mutants,
        } = *self;
        std::ptr::eq(features, other.features)
            && kraft_version_record == other.kraft_version_record
            && elr_in_snapshot == other.elr_in_snapshot
            && unnamed_listeners == other.unnamed_listeners
            && zk_migration == other.zk_migration
            && supported_configs == other.supported_configs
            && mutants == other.mutants
    }
}

impl Dialect {
    /// The dialect of a release.
    pub fn from_rules(rules: &Rules) -> Self {
        Dialect {
            features: rules.features,
            kraft_version_record: rules.controller.kraft_version_feature_record,
            elr_in_snapshot: if rules.safeguards.snapshot_keeps_elr.is_present() {
                ElrInSnapshot::WithMetadataVersion
            } else {
                rules.loader.elr_in_snapshot
            },
            unnamed_listeners: rules.loader.unnamed_listeners,
            zk_migration: rules.controller.zk_migration,
            supported_configs: SupportedConfigs::from_rules(rules),
            mutants: rules.mutants,
        }
    }

    pub(crate) fn keeps_zk_state(&self) -> bool {
        self.zk_migration == ZkMigration::Supported
    }
}
