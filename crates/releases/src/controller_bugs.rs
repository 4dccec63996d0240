//! Bugs of the controller, the loader and the storage tool that kraftsim first modelled as differences between releases.
//! [`crate::history`] has the commits that fixed them.

use crate::bug_declaration::known_bugs;
use crate::controller::MetadataVersionBeforeRecords;
use crate::loader::BatchAlignment;
use crate::release::between;
use crate::replication::{
    BrokerRegistration, ConfigurableNodes, CordonedAssignment, EligibleLeadersAtAssignment,
    IsrShrinkEpoch, LastKnownLeader, NewIncarnation, ReassignmentEnd, SessionsAtActivation,
};
use crate::storage::{FormatKRaftVersion, UnreadableDirectory};
use crate::with_commands;
use crate::{Release, Safeguard};

known_bugs! {
    CONTROLLER_BUGS:
    /// When a broker assigns a replica to a log directory, the controller empties the partition's ELR. A replica that has all committed
    /// messages is then not elected, and one that has lost them can be.
    ELR_CLEARED_BY_ASSIGNMENT = "ELR-CLEARED-BY-ASSIGNMENT" {
        harm: High "Acknowledged messages can be lost.",
        sets: replication.eligible_leaders_at_assignment = EligibleLeadersAtAssignment::Cleared,
        affects: between(Release::V4_0_0, Release::V4_2_2),
        source: "fixed in 4.3.0 (pull request 20716): metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java; \
            docs/findings/elr-cleared-by-assignment.md",
        properties: [ComesWithRule],
        precondition: "A broker with a new disk, or with a moved replica, reports its directories while a partition has eligible leader \
            replicas. The partition loses them.",
        workaround: "Start the brokers that have their data first, or upgrade the controllers to 4.3.",
    }
    /// A reassignment that lowers the replication factor completes while remaining replicas are out of sync. The ISR can shrink to one
    /// member.
    KAFKA_15665 = "KAFKA-15665" {
        harm: High "A reassignment can leave a single replica in sync, so one more failure can lose messages.",
        sets: replication.reassignment_end = ReassignmentEnd::OnlyAddedInSync,
        affects: &[Release::V3_7_2],
        source: "fixed in 3.8.0: metadata/src/main/java/org/apache/kafka/controller/PartitionReassignmentReplicas.java",
        properties: [ComesWithRule],
        workaround: with_commands!("Lower a replication factor only while `{}` lists the remaining replicas in the Isr.", DescribeTopics),
    }
    /// The storage tool formats no directory if the meta.properties of one of them is unreadable.
    KAFKA_16363 = "KAFKA-16363" {
        harm: Low "The storage tool formats nothing while one log directory is unreadable.",
        sets: storage.unreadable_directory = UnreadableDirectory::Refused,
        affects: &[Release::V3_7_2],
        source: "fixed in 3.8.0: core/src/main/scala/kafka/tools/StorageTool.scala",
        scenario: None,
        properties: [ComesWithRule],
        workaround: "Remove the failed directory from log.dirs.",
    }
    /// Below metadata.version 3.6-IV0, each attempt to remove the last member of an ISR writes a record that only raises the leader epoch.
    KAFKA_16624 = "KAFKA-16624" {
        harm: Low "Needless records raise the leader epoch of a partition.",
        sets: replication.isr_shrink_epoch = IsrShrinkEpoch::WhenWanted,
        affects: &[Release::V3_7_2],
        source: "fixed in 3.8.0: metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java",
        properties: [Pedantic, ComesWithRule],
    }
    /// A running broker that registers again, as after an upgrade to metadata.version 3.7-IV2, gets a new epoch. Its requests with the
    /// old epoch are refused.
    KAFKA_16952 = "KAFKA-16952" {
        harm: Low "Requests of a running broker can be refused after it has registered again.",
        sets: replication.broker_registration = BrokerRegistration::NamedFeatures,
        except_in: V3_7_2 => BrokerRegistration::NamedFinalizedFeatures,
        affects: between(Release::V3_7_2, Release::V3_8_1),
        source: "fixed in 3.9.0: metadata/src/main/java/org/apache/kafka/controller/ClusterControlManager.java",
        properties: [ComesWithRule],
    }
    /// A broker can register although it does not know a finalized feature, because only the features that it lists are checked.
    KAFKA_17305 = "KAFKA-17305" {
        harm: Low "A broker can join a cluster whose finalized features it does not support.",
        sets: safeguards.unlisted_features_are_checked = Safeguard::Missing,
        affects: between(Release::V3_7_2, Release::V3_8_1),
        source: "fixed in 3.9.0: metadata/src/main/java/org/apache/kafka/controller/ClusterControlManager.java",
        properties: [ComesWithRule],
    }
    /// The metadata loader can ask for a snapshot that ends inside a batch, if a ZooKeeper migration begins a transaction there. A
    /// replica cannot continue to fetch from such a snapshot.
    KAFKA_17713 = "KAFKA-17713" {
        harm: Low "After a ZooKeeper migration, a node can load a snapshot from which it cannot continue to fetch.",
        sets: loader.batch_alignment = BatchAlignment::NotTracked,
        affects: between(Release::V3_7_2, Release::V3_9_2),
        source: "fixed in 4.0.0: metadata/src/main/java/org/apache/kafka/image/loader/MetadataBatchLoader.java",
        scenario: None,
        properties: [ComesWithRule],
    }
    /// The controller places any number of new partitions before it refuses a request for too many, and can run out of memory.
    KAFKA_17870 = "KAFKA-17870" {
        harm: Low "One request for very many partitions can make the active controller run out of memory.",
        sets: safeguards.new_topics_are_limited = Safeguard::Missing,
        affects: between(Release::V3_7_2, Release::V3_9_0),
        source: "fixed in 3.9.1: metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
        scenario: None,
        properties: [ComesWithRule],
    }
    /// The storage tool takes --no-initial-controllers to mean kraft.version 0, and refuses it together with --feature kraft.version=1.
    KAFKA_18028 = "KAFKA-18028" {
        harm: Low "The storage tool refuses a valid way to format a new controller.",
        sets: storage.kraft_version = FormatKRaftVersion::WithInitialVoters,
        affects: &[Release::V3_9_0],
        source: "fixed in 3.9.1: metadata/src/main/java/org/apache/kafka/metadata/storage/Formatter.java",
        properties: [ComesWithRule],
        workaround: "Format without --feature kraft.version=1.",
    }
    /// The controller stores an ACL whose principal does not have the form TYPE:NAME, which an authorizer cannot parse.
    KAFKA_18051 = "KAFKA-18051" {
        harm: Medium "An authorizer can fail on a stored ACL with a malformed principal, until that ACL is deleted.",
        sets: safeguards.principal_is_checked = Safeguard::Missing,
        affects: between(Release::V3_7_2, Release::V3_9_0),
        source: "fixed in 3.9.1: metadata/src/main/java/org/apache/kafka/controller/AclControlManager.java",
        properties: [ComesWithRule],
    }
    /// A new broker process that registers before the old one was fenced keeps its leaderships and its places in the ISRs. It is fenced
    /// meanwhile, and may have lost messages.
    /// If it is injected into a cluster with metadata.version 4.0-IV1 or later, every restart counts as unclean instead, which violates ELR-1.
    KAFKA_18106 = "KAFKA-18106" {
        harm: High "A broker that lost acknowledged messages in an unclean shutdown can stay a leader or in the ISR.",
        sets: replication.new_incarnation = NewIncarnation::UncleanWithElrRecords,
        affects: between(Release::V3_7_2, Release::V3_9_2),
        source: "fixed in 4.0.0: metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
        properties: [ComesWithRule],
        precondition: "A new broker process that registers before the old one was fenced keeps its leaderships and its places in the \
            ISRs. It is fenced meanwhile, and may have lost messages.",
        workaround: "After a kill, wait until the broker is fenced (broker.session.timeout.ms, by default 9 s) before starting it again.",
    }
    /// Until a record sets metadata.version, the controller assumes the newest one.
    KAFKA_18858 = "KAFKA-18858" {
        harm: Low "A controller of a new cluster briefly assumes the wrong metadata.version.",
        sets: controller.metadata_version_before_records = MetadataVersionBeforeRecords::NewestProduction,
        affects: between(Release::V4_0_0, Release::V4_0_2),
        source: "fixed in 4.1.0: metadata/src/main/java/org/apache/kafka/controller/FeatureControlManager.java",
        scenario: None,
        properties: [ComesWithRule],
    }
    /// A controller of a dynamic quorum cannot be given a dynamic config of its own, because it counts as an unknown node.
    KAFKA_18928 = "KAFKA-18928" {
        harm: Low "A dynamic config for one controller of a dynamic quorum is refused.",
        sets: replication.configurable_nodes = ConfigurableNodes::BrokersAndVoters,
        affects: between(Release::V3_9_0, Release::V4_2_2),
        source: "fixed in 4.3.0: metadata/src/main/java/org/apache/kafka/controller/QuorumController.java",
        properties: [ComesWithRule],
        workaround: with_commands!("Set the config in server.properties, or for the whole cluster with `{}`.", SetClusterConfig),
    }
    /// A new active controller gives a session to brokers that are already fenced. A combined node that was stopped cleanly cannot
    /// register again until that session has expired.
    KAFKA_19130 = "KAFKA-19130" {
        harm: Low "A combined node that restarts has to wait for a session timeout before it can register.",
        sets: replication.sessions_at_activation = SessionsAtActivation::AllBrokers,
        affects: between(Release::V4_0_0, Release::V4_0_2),
        source: "fixed in 4.1.0: metadata/src/main/java/org/apache/kafka/controller/ClusterControlManager.java",
        properties: [Pedantic, ComesWithRule],
    }
    /// The controller adds a new ACL to its memory before the record is written.
    KAFKA_19347 = "KAFKA-19347" {
        harm: Low "The active controller can briefly count an ACL as existing although it was not written.",
        sets: safeguards.acls_wait_for_their_records = Safeguard::Missing,
        affects: between(Release::V3_7_2, Release::V4_0_2),
        source: "fixed in 4.1.0: metadata/src/main/java/org/apache/kafka/controller/AclControlManager.java",
        scenario: None,
        properties: [ComesWithRule],
    }
    /// The controller resigns if one request deletes more than 10,000 ACLs.
    KAFKA_19411 = "KAFKA-19411" {
        harm: Low "A deletion of more than 10,000 ACLs fails, and causes a controller failover.",
        sets: safeguards.large_deletion_is_refused = Safeguard::Missing,
        affects: &[Release::V3_7_2, Release::V3_8_1, Release::V3_9_0, Release::V3_9_1, Release::V4_0_0],
        source: "fixed in 3.9.2, 4.0.1: metadata/src/main/java/org/apache/kafka/controller/AclControlManager.java",
        scenario: None,
        properties: [ComesWithRule],
        workaround: "Remove the ACLs with several narrower filters.",
    }
    /// If a partition has neither in-sync nor eligible replicas, the controller elects its last known leader even while that is fenced.
    KAFKA_19522 = "KAFKA-19522" {
        harm: Medium "An offline partition can get a fenced broker as its leader, and stay unavailable.",
        sets: replication.last_known_leader = LastKnownLeader::EvenIfFenced,
        affects: between(Release::V4_0_0, Release::V4_0_2),
        source: "fixed in 4.1.0: metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java",
        properties: [ComesWithRule],
        workaround: "Raise eligible.leader.replicas.version with kafka-features.sh only when the controllers run 4.1 or later.",
    }
    /// A request for more than 10,000 additional partitions fails, and still creates some of them.
    KAFKA_19673 = "KAFKA-19673" {
        harm: Low "A refused request leaves a topic with a partition count that nobody asked for.",
        sets: safeguards.new_partitions_are_limited = Safeguard::Missing,
        affects: between(Release::V3_7_2, Release::V4_3_1),
        source: "fixed in 4.3.2: metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
        properties: [ComesWithRule],
        workaround: "Add at most 10,000 partitions with one request.",
    }
    /// If a topic still has a config that 4.0 has removed, such as message.format.version, every change of its other configs is refused.
    KAFKA_19851 = "KAFKA-19851" {
        harm: Low "Config changes of a topic are refused while it has a config that 4.0 has removed.",
        sets: safeguards.removed_configs_are_dropped = Safeguard::Missing,
        affects: between(Release::V4_0_0, Release::V4_2_0),
        source: "fixed in 4.2.1: metadata/src/main/java/org/apache/kafka/controller/ConfigurationControlManager.java",
        properties: [ComesWithRule],
        workaround: with_commands!("Before the upgrade to 4.x, remove such configs with `{}`, or upgrade to 4.2.1 or later.", DeleteTopicConfig),
    }
    /// A reassignment does not complete while a replica that it neither adds nor removes is out of sync.
    KAFKA_19975 = "KAFKA-19975" {
        harm: Low "A reassignment does not complete until an unrelated replica is in sync again.",
        sets: replication.reassignment_end = ReassignmentEnd::AllInSync,
        affects: between(Release::V3_8_1, Release::V4_2_2),
        source: "fixed in 4.3.0: metadata/src/main/java/org/apache/kafka/controller/PartitionReassignmentReplicas.java",
        properties: [Pedantic, ComesWithRule],
        workaround: "Move the lagging replica too, with kafka-reassign-partitions.sh.",
    }
    /// A manual assignment can place a replica on a broker whose log directories are all cordoned.
    KAFKA_20832 = "KAFKA-20832" {
        harm: Low "A replica can be placed on a broker whose log directories are all cordoned.",
        sets: replication.cordoned_assignment = CordonedAssignment::Accepted,
        affects: between(Release::V4_3_0, Release::V4_3_1),
        source: "fixed in 4.3.2: metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
        properties: [ComesWithRule],
    }
    /// The partition counts of a CreateTopics request are added as 32-bit integers. If the sum overflows, the request passes the limit of
    /// 10,000 partitions, which protects the controller's memory.
    PARTITION_COUNT_OVERFLOW = "PARTITION-COUNT-OVERFLOW" {
        harm: Low "One request for very many partitions can make the active controller run out of memory.",
        sets: safeguards.partition_sum_is_exact = Safeguard::Missing,
        affects: between(Release::V3_9_1, Release::V4_3_2),
        source: "fixed in 4.4.0 (pull request 22722): metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java",
        workaround: "With kafka-acls.sh, allow only trusted clients to create topics.",
    }
}
