//! Records about brokers: registrations, changes to them, and their removal.

use crate::Uuid;
use crate::wire::message;

message! {
    /// A broker registered, for the first time or again after a restart.
    pub struct RegisterBrokerRecord {
        broker_id: i32 = "brokerId";
        /// Whether the broker belongs to a `ZooKeeper` cluster under migration.
        is_migrating_zk_broker: bool = "isMigratingZkBroker", since 2;
        /// A random id; it is regenerated at each process start.
        incarnation_id: Uuid = "incarnationId";
        /// Offset of this record, which the controller predicts before the append.
        broker_epoch: i64 = "brokerEpoch";
        end_points: Vec<BrokerEndpoint> = "endPoints";
        /// The feature levels that the broker's software supports.
        features: Vec<BrokerFeature> = "features";
        /// The broker's `broker.rack` setting.
        rack: Option<String> = "rack", default Some(String::new());
        /// Whether the broker starts fenced.
        fenced: bool = "fenced", default true;
        /// Whether the broker is shutting down.
        in_controlled_shutdown: bool = "inControlledShutdown", since 1;
        /// Ids of the broker's usable log directories.
        log_dirs: Vec<Uuid> = "logDirs", since 3, tag 0;
        /// Ids of the log directories that accept no new replicas; `None` if the broker does not support cordoning.
        cordoned_log_dirs: Option<Vec<Uuid>> = "cordonedLogDirs", since 4, default None, tag 1;
    }

    /// A listener of a broker.
    pub struct BrokerEndpoint {
        name: String = "name";
        host: String = "host";
        port: u16 = "port";
        /// Id of the security protocol: 0 PLAINTEXT, 1 SSL, 2 `SASL_PLAINTEXT`, 3 `SASL_SSL`.
        security_protocol: i16 = "securityProtocol";
    }

    /// The levels of one feature that a broker supports.
    pub struct BrokerFeature {
        name: String = "name";
        min_supported_version: i16 = "minSupportedVersion";
        max_supported_version: i16 = "maxSupportedVersion";
    }

    /// A broker was removed permanently.
    pub struct UnregisterBrokerRecord {
        broker_id: i32 = "brokerId";
        broker_epoch: i64 = "brokerEpoch";
    }

    /// A broker was fenced; written only if metadata.version is older than 3.3-IV2.
    pub struct FenceBrokerRecord {
        id: i32 = "id";
        epoch: i64 = "epoch";
    }

    /// A broker was unfenced; written only if metadata.version is older than 3.3-IV2.
    pub struct UnfenceBrokerRecord {
        id: i32 = "id";
        epoch: i64 = "epoch";
    }

    /// The registration of a broker changed.
    pub struct BrokerRegistrationChangeRecord {
        broker_id: i32 = "brokerId";
        broker_epoch: i64 = "brokerEpoch";
        /// -1: unfenced; 0: no change; 1: fenced.
        fenced: i8 = "fenced", tag 0;
        /// 0: no change; 1: the broker is shutting down.
        in_controlled_shutdown: i8 = "inControlledShutdown", since 1, tag 1;
        /// Ids of the broker's usable log directories; empty for no change.
        log_dirs: Vec<Uuid> = "logDirs", since 2, tag 2;
        /// Ids of the log directories that accept no new replicas; `None` for no change.
        cordoned_log_dirs: Option<Vec<Uuid>> = "cordonedLogDirs", since 3, default None, tag 3;
    }
}
