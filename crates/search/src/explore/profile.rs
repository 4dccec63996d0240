use strum::{Display, EnumString, IntoStaticStr, VariantArray};

/// A built-in test profile: the kind of cluster, workload and faults that each seed generates.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Display,
    EnumString,
    IntoStaticStr,
    VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Profile {
    /// The first start of a quorum of one to five controllers, with faults at every stage of it.
    Bootstrap,
    /// One of ten scripted failure patterns, modelled on Kafka's raft simulation, then random faults.
    Quorum,
    /// Voters are added, removed and moved, and kraft.version is upgraded, while faults are injected.
    Membership,
    /// Controllers and separate brokers with topics, while faults are injected and releases and features are upgraded.
    Brokers,
    /// Like `Brokers`, with combined nodes.
    Combined,
    /// Unusual `kafka-storage` options and configurations, directories of older releases, and requests while the controller activates.
    Setup,
    /// Valid and invalid admin requests while faults are injected, followed by leader handovers.
    Admin,
    /// Snapshots, retention and clock jumps, with files that are damaged at random positions.
    Storage,
    /// Requests about brokers, partitions, configs and security, one at a time, with failovers between them.
    Metadata,
    /// Changes of the voters, each with a fault at the same moment.
    Voters,
    /// Like `Bootstrap`, but nodes can differ in where their bootstrap records are stored (KIP-1170), and in their `kafka-storage` options.
    Directories,
    /// Boundary-value requests, deleted and recreated entities, restarts and leader handovers. Some seeds add the opt-in `pedantic` checks.
    Limits,
}

impl Profile {
    pub fn all() -> impl Iterator<Item = Profile> {
        Self::VARIANTS.iter().copied()
    }

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        self.into()
    }
}
