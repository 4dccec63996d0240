//! Records about topics and partitions.

use crate::Uuid;
use crate::wire::message;

message! {
    /// A topic was created.
    pub struct TopicRecord {
        name: String = "name";
        topic_id: Uuid = "topicId";
    }

    /// A topic was removed, with its partitions and its configuration.
    pub struct RemoveTopicRecord {
        topic_id: Uuid = "topicId";
    }

    /// The complete state of a partition.
    pub struct PartitionRecord {
        partition_id: i32 = "partitionId", default -1;
        topic_id: Uuid = "topicId";
        /// Brokers that hold a replica; the preferred leader comes first.
        replicas: Vec<i32> = "replicas";
        isr: Vec<i32> = "isr";
        removing_replicas: Vec<i32> = "removingReplicas";
        adding_replicas: Vec<i32> = "addingReplicas";
        /// The leader; -1 for none.
        leader: i32 = "leader", default -1;
        /// 1 while the partition recovers from an unclean election, else 0.
        leader_recovery_state: i8 = "leaderRecoveryState", tag 0;
        leader_epoch: i32 = "leaderEpoch", default -1;
        /// Increases with every change of the partition.
        partition_epoch: i32 = "partitionEpoch", default -1;
        /// Log directory of each replica, in the order of `replicas`.
        directories: Vec<Uuid> = "directories", since 1;
        /// Replicas that are not in sync but may still become leader; `None` if there are none.
        eligible_leader_replicas: Option<Vec<i32>> = "eligibleLeaderReplicas", since 2, default None, tag 1;
        /// The last known eligible leader replicas; `None` if there are none.
        last_known_elr: Option<Vec<i32>> = "lastKnownElr", since 2, default None, tag 2;
    }

    /// A change of a partition. A field that is `None` keeps its current value.
    pub struct PartitionChangeRecord {
        partition_id: i32 = "partitionId", default -1;
        topic_id: Uuid = "topicId";
        isr: Option<Vec<i32>> = "isr", default None, tag 0;
        /// -2 for no change, -1 for no leader.
        leader: i32 = "leader", default -2, tag 1;
        replicas: Option<Vec<i32>> = "replicas", default None, tag 2;
        removing_replicas: Option<Vec<i32>> = "removingReplicas", default None, tag 3;
        adding_replicas: Option<Vec<i32>> = "addingReplicas", default None, tag 4;
        /// -1 for no change.
        leader_recovery_state: i8 = "leaderRecoveryState", default -1, tag 5;
        directories: Option<Vec<Uuid>> = "directories", since 1, default None, tag 8;
        eligible_leader_replicas: Option<Vec<i32>> = "eligibleLeaderReplicas", since 2, default None, tag 6;
        last_known_elr: Option<Vec<i32>> = "lastKnownElr", since 2, default None, tag 7;
    }

    /// Removes all eligible leader replicas of a topic.
    pub struct ClearElrRecord {
        /// The topic; empty for all topics.
        topic_name: String = "topicName";
    }
}
