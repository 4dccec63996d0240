use disk::DiskError;

use crate::ExitReason;

/// Why a broker exits.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum BrokerFault {
    #[error("the broker could not register within initial.broker.registration.timeout.ms: {why}")]
    NotRegistered { why: String },
    #[error(
        "{path} is not the folder of a partition, and a broker accepts no other one in log.dirs"
    )]
    UnknownFolder { path: String },
    #[error("{first} and {second} hold the same partition; move one of them out of log.dirs")]
    DuplicatePartition { first: String, second: String },
    #[error(
        "the metadata gives topic {topic} {key}={value}, {why}; change or delete that config before this release starts"
    )]
    TopicConfig {
        topic: String,
        key: String,
        value: String,
        why: String,
    },
    /// The `partition.metadata` file, which holds the topic id, is truncated.
    #[error("{path} is damaged, so the broker cannot load this log directory")]
    TopicId { path: String },
    /// All log directories are offline, or a simulated crash interrupted a disk operation.
    #[error("all log directories have failed: {0}")]
    Disk(#[from] DiskError),
}

impl From<&BrokerFault> for ExitReason {
    fn from(fault: &BrokerFault) -> Self {
        match fault {
            BrokerFault::NotRegistered { .. } => ExitReason::BrokerRegistration,
            BrokerFault::UnknownFolder { .. }
            | BrokerFault::DuplicatePartition { .. }
            | BrokerFault::TopicId { .. } => ExitReason::PartitionFolders,
            BrokerFault::TopicConfig { .. } => ExitReason::TopicConfig,
            BrokerFault::Disk(_) => ExitReason::DiskError,
        }
    }
}
