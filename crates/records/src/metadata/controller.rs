//! Records about controllers, feature levels, transactions, and the log itself.

use crate::Uuid;
use crate::wire::message;

message! {
    /// A controller registered with the active controller.
    pub struct RegisterControllerRecord {
        controller_id: i32 = "controllerId";
        /// A random id; it is regenerated at each process start.
        incarnation_id: Uuid = "incarnationId";
        /// Whether the controller is ready for a migration from `ZooKeeper`.
        zk_migration_ready: bool = "zkMigrationReady";
        end_points: Vec<ControllerEndpoint> = "endPoints";
        /// The feature levels that the controller's software supports.
        features: Vec<ControllerFeature> = "features";
    }

    /// A listener of a controller.
    pub struct ControllerEndpoint {
        name: String = "name";
        host: String = "host";
        port: u16 = "port";
        /// Id of the security protocol: 0 PLAINTEXT, 1 SSL, 2 `SASL_PLAINTEXT`, 3 `SASL_SSL`.
        security_protocol: i16 = "securityProtocol";
    }

    /// The levels of one feature that a controller supports.
    pub struct ControllerFeature {
        name: String = "name";
        min_supported_version: i16 = "minSupportedVersion";
        max_supported_version: i16 = "maxSupportedVersion";
    }

    /// A controller was removed permanently.
    pub struct UnregisterControllerRecord {
        controller_id: i32 = "controllerId";
    }

    /// A feature level was finalized.
    pub struct FeatureLevelRecord {
        /// Name of the feature. It may be `metadata.version`, but never `kraft.version`.
        name: String = "name";
        /// The new level; 0 disables the feature.
        feature_level: i16 = "featureLevel";
    }

    /// A record without effect. It keeps the high watermark moving in an idle cluster.
    pub struct NoOpRecord {}

    /// The state of a migration from `ZooKeeper`.
    pub struct ZkMigrationStateRecord {
        /// 0: none; 1: migration; 2: pre-migration; 3: post-migration.
        zk_migration_state: i8 = "zkMigrationState";
    }

    /// Begins a transaction. The records up to its end take effect together, or not at all.
    pub struct BeginTransactionRecord {
        /// Purpose of the transaction.
        name: Option<String> = "name", default None, tag 0;
    }

    /// Commits the open transaction.
    pub struct EndTransactionRecord {}

    /// Aborts the open transaction, so that its records have no effect.
    pub struct AbortTransactionRecord {
        reason: Option<String> = "reason", default None, tag 0;
    }
}
