use std::fmt;
use std::str::FromStr;

/// A built-in test profile: the kind of cluster, workload and faults that each seed generates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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
        [
            Profile::Bootstrap,
            Profile::Quorum,
            Profile::Membership,
            Profile::Brokers,
            Profile::Combined,
            Profile::Setup,
            Profile::Admin,
            Profile::Storage,
            Profile::Metadata,
            Profile::Voters,
            Profile::Directories,
            Profile::Limits,
        ]
        .into_iter()
    }

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Profile::Bootstrap => "bootstrap",
            Profile::Quorum => "quorum",
            Profile::Membership => "membership",
            Profile::Brokers => "brokers",
            Profile::Combined => "combined",
            Profile::Setup => "setup",
            Profile::Admin => "admin",
            Profile::Storage => "storage",
            Profile::Metadata => "metadata",
            Profile::Voters => "voters",
            Profile::Directories => "directories",
            Profile::Limits => "limits",
        }
    }
}

impl fmt::Display for Profile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The error for a name that is not a built-in profile.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "unknown profile `{0}`: there are bootstrap, quorum, membership, brokers, combined, setup, admin, storage, metadata, voters, directories and limits"
)]
pub struct UnknownProfile(String);

impl FromStr for Profile {
    type Err = UnknownProfile;

    fn from_str(text: &str) -> Result<Self, UnknownProfile> {
        let profile = Profile::all().find(|profile| profile.name() == text);
        profile.ok_or_else(|| UnknownProfile(text.to_owned()))
    }
}
