//! Rules (behaviours that vary by release) for parsing and validating `server.properties`.

use crate::rule::{behaviours, rules};

behaviours! {
    /// The address of a controller that listens on all addresses and advertises none.
    UnadvertisedController {
        /// The address in `controller.quorum.voters` for its first controller listener, or, without one, the host
        /// name of its machine.
        AtItsVoterAddress,
        /// The host name of its machine.
        AtMachineName,
        /// `0.0.0.0` if it is bound to that address, or else the host name of its machine.
        AsBound,
    }
    /// Whether `process.roles` can be missing, for a server that uses `ZooKeeper`.
    ZooKeeperServer {
        /// Yes. The server then needs `zookeeper.connect`. A controller can take part in a migration.
        Known,
        /// No.
        Gone,
    }
    /// What happens if a role appears twice in `process.roles`.
    DuplicateRoles {
        /// The configuration is refused.
        Refused,
        /// The role counts once.
        Merged,
    }
    /// How `controller.listener.names` is read.
    ControllerListenerNames {
        /// The value is split at commas. Whitespace around items and empty items between commas are kept.
        CutAtCommas,
        /// The value is a list, and whitespace around its items is removed.
        List,
    }
    /// What happens if a listener has two security protocols, with names that differ only in upper and lower case.
    ListenerMapDuplicates {
        /// The last protocol applies.
        LastCounts,
        /// The configuration is refused.
        Refused,
    }
    /// What can precede the address of a voter or a bootstrap server.
    HostPrefix {
        /// Any text, if an address follows.
        AnyText,
        /// Only `PROTOCOL://`.
        Protocol,
    }
    /// Whether the inter-broker listener can be a controller listener, on a node without the broker role.
    InterBrokerListenerOfController {
        /// Yes.
        Any,
        /// No. The configuration is refused.
        NoControllerListener,
    }
    /// Whether a controller listener can be bound to `0.0.0.0` without being advertised.
    WildcardControllerListener {
        /// Yes.
        Accepted,
        /// No. The configuration is refused; this is a bug.
        Refused,
    }
    /// How nodes discover the addresses of the controllers.
    QuorumAddresses {
        /// Only with `controller.quorum.voters`. A controller listener cannot be advertised, and a node without the
        /// broker role cannot have `advertised.listeners`.
        StaticVoters,
        /// With `controller.quorum.voters`, or with `controller.quorum.bootstrap.servers` and advertised controller listeners
        /// (KIP-853).
        Advertised,
    }
    /// How many log directories a node with tiered storage can have.
    TieredLogDirs {
        /// One. A configuration with several is refused.
        One,
        /// Several.
        Several,
    }
}

rules! {
    /// Rules of the configuration.
    ConfigRules, "config" {
        /// What is the address of a controller that listens on all addresses and advertises none?
        unadvertised_controller: UnadvertisedController = AsBound, since V3_9 AtItsVoterAddress;
            "core/src/main/scala/kafka/server/KafkaConfig.scala";
        /// Can process.roles be missing?
        zookeeper_server: ZooKeeperServer = Known, since V4_0 Gone;
            "core/src/main/scala/kafka/server/KafkaConfig.scala";
        /// What happens if a role appears twice in process.roles?
        duplicate_roles: DuplicateRoles = Refused, since V4_2 Merged;
            "core/src/main/scala/kafka/server/KafkaConfig.scala";
        /// How is controller.listener.names read?
        controller_listener_names: ControllerListenerNames = CutAtCommas, since V4_1 List;
            "server/src/main/java/org/apache/kafka/server/config/AbstractKafkaConfig.java";
        /// What happens if a listener has two security protocols?
        listener_map_duplicates: ListenerMapDuplicates = LastCounts, since V4_1 Refused;
            "server/src/main/java/org/apache/kafka/server/config/AbstractKafkaConfig.java";
        /// What can precede the address of a voter or a bootstrap server?
        host_prefix: HostPrefix = AnyText, since V4_0 Protocol;
            "clients/src/main/java/org/apache/kafka/common/utils/Utils.java";
        /// Can the inter-broker listener be a controller listener, on a node without the broker role?
        inter_broker_listener_of_controller: InterBrokerListenerOfController = Any,
            since V4_0 NoControllerListener;
            "core/src/main/scala/kafka/server/KafkaConfig.scala";
        /// Can a controller listener be bound to 0.0.0.0 without being advertised?
        wildcard_controller_listener: WildcardControllerListener = Accepted;
            "3.9:core/src/main/scala/kafka/server/KafkaConfig.scala";
        /// How can a node find the controllers?
        quorum_addresses: QuorumAddresses = StaticVoters, since V3_9 Advertised;
            "3.8:core/src/main/scala/kafka/server/KafkaConfig.scala";
        /// How many log directories can a node with tiered storage have?
        tiered_log_dirs: TieredLogDirs = One, since V3_8 Several;
            "3.7:core/src/main/scala/kafka/server/KafkaConfig.scala";
    }
}
