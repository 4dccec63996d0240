//! The errors of formatting.

use disk::DiskError;

use crate::dynamic_voters::DynamicVotersError;
use crate::scram::ScramError;

/// Why `kafka-storage` of the simulated Kafka release would refuse to format. Nothing has been written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ValidationError {
    #[error(
        "process.roles is not set: this is a configuration for ZooKeeper, and only nodes of a KRaft cluster are \
         formatted; set process.roles to broker, controller or both"
    )]
    NoRoles,
    /// `metadata.log.dir` is set to an empty string. Kafka would format the root of the file system.
    #[error(
        "metadata.log.dir is empty, which kafka-storage takes for the root of the file system: name a directory, or \
         leave the line out"
    )]
    NoMetadataDirectory,
    /// The configuration has static voters, but the command-line option `flag` requests a dynamic quorum.
    #[error(
        "controller.quorum.voters is set, so the quorum is static, but {flag} makes a dynamic one: leave {flag} out, \
         or set controller.quorum.bootstrap.servers instead of controller.quorum.voters"
    )]
    StaticVoters { flag: &'static str },
    /// The node is a controller of a dynamic quorum, but no option specifies the initial voters.
    #[error(
        "controller.quorum.voters is not set, so the quorum is dynamic and this controller must know its first \
         voters: add --standalone, --initial-controllers or --no-initial-controllers"
    )]
    NoQuorumFlag,
    #[error(
        "--standalone makes this node the only voter, but process.roles has no controller: leave it out"
    )]
    StandaloneBroker,
    /// With `--standalone`, Kafka cannot represent an IPv6 address or an invalid port.
    #[error(
        "--standalone: the controller listener is advertised at host {host} and port {port}, which kafka-storage cannot \
         put into a voter by itself: advertise a host name, or name the voter with --initial-controllers"
    )]
    StandaloneAddress { host: String, port: i32 },
    #[error("--initial-controllers: {0}")]
    InitialControllers(#[from] DynamicVotersError),
    #[error("unknown metadata.version {found}: expected {expected}")]
    UnknownVersion {
        /// The requested version, and the option or configuration key that requested it.
        found: String,
        expected: String,
    },
    #[error(
        "metadata.version {found} is not stable in this release, whose newest stable one is {newest}: choose that or an \
         older one, or set unstable.feature.versions.enable=true"
    )]
    UnstableVersion {
        found: &'static str,
        newest: &'static str,
    },
    #[error(
        "metadata.version {found} is too old to start a cluster with: choose {minimum} or a newer one"
    )]
    VersionTooOld {
        found: &'static str,
        minimum: &'static str,
    },
    #[error(
        "--feature metadata.version and {other} both name a metadata.version: keep one of them"
    )]
    ConflictingVersions {
        /// `--release-version` or `inter.broker.protocol.version`.
        other: &'static str,
    },
    #[error("--feature {found}: expected NAME=LEVEL with a number of 16 bits")]
    FeatureSyntax { found: String },
    #[error("--feature {name}: this release has no such feature; it has {known}")]
    UnknownFeature { name: String, known: String },
    /// The release does not know the level, or does not allow it yet.
    #[error("--feature {name}={found}: expected {expected}")]
    FeatureLevel {
        name: String,
        found: i16,
        expected: String,
    },
    /// The level requires a higher level of another feature.
    #[error("{name}={level} needs {dependency} at level {min_level} or above, which is at {found}")]
    Dependency {
        name: String,
        level: i16,
        dependency: &'static str,
        min_level: i16,
        found: i16,
    },
    #[error("kraft.version 0 was requested, but {DYNAMIC_QUORUM_HINT}")]
    DynamicQuorumVersionMismatch,
    #[error("kraft.version {level} was requested, but {STATIC_QUORUM_HINT}")]
    StaticQuorumVersionMismatch { level: i16 },
    #[error(
        "--add-scram: metadata.version {found} has no SCRAM credentials; choose 3.5-IV2 or a newer one"
    )]
    ScramUnsupported { found: &'static str },
    #[error(transparent)]
    Scram(#[from] ScramError),
    #[error(
        "the bootstrap records take {found} bytes, but must fit into one batch of {limit}: add fewer credentials"
    )]
    BatchTooLarge {
        /// Size of the batch of bootstrap records, in bytes.
        found: usize,
        limit: usize,
    },
    #[error(
        "{directory} is formatted already: add --ignore-formatted to leave it as it is and format the others"
    )]
    AlreadyFormatted { directory: String },
    /// A `meta.properties` belongs to another cluster or node.
    #[error(
        "{file}: expected {key} {expected}, found {found}: the directory belongs to another {owner}"
    )]
    IdMismatch {
        file: String,
        /// `cluster.id` or `node.id`.
        key: &'static str,
        expected: String,
        found: String,
        /// The kind of id, for the message: `cluster` or `node`.
        owner: &'static str,
    },
    /// The directory id in a `meta.properties` is a reserved UUID, or another directory has the same id.
    #[error("{file}: directory.id {found} {problem}")]
    DirectoryId {
        file: String,
        found: String,
        problem: String,
    },
    #[error(
        "the kafka-storage of this release does not accept {option}: leave it out, or use Kafka {since} or later"
    )]
    UnknownOption {
        option: &'static str,
        /// The first Kafka version that accepts the option.
        since: &'static str,
    },
    #[error(
        "metadata.version {found} does not support a broker with several log directories: choose 3.7-IV2 or a newer one"
    )]
    SeveralLogDirs { found: &'static str },
    /// One directory cannot be read, and the release's kafka-storage does not skip it.
    #[error("a meta.properties is unreadable ({problem}): repair or remove it")]
    UnreadableDirectory { problem: String },
    #[error(
        "none of the directories can be formatted: the meta.properties of every one is unreadable ({first})"
    )]
    NoUsableDirectory {
        /// Why the first directory's `meta.properties` is unreadable.
        first: String,
    },
}

/// Why formatting failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// The release's `kafka-storage` would refuse the request. Nothing has been written.
    #[error(transparent)]
    Refused(#[from] ValidationError),
    /// The disk failed, or the process crashed during a disk operation. Some directories may be incomplete. A directory
    /// without `meta.properties` is treated as unformatted.
    #[error(transparent)]
    Disk(#[from] DiskError),
}

const DYNAMIC_QUORUM_HINT: &str = "a dynamic quorum needs 1: leave --feature kraft.version out";
const STATIC_QUORUM_HINT: &str = "static voters need 0: leave --feature kraft.version out, or make the \
    quorum dynamic by removing controller.quorum.voters and adding --standalone, --initial-controllers or \
    --no-initial-controllers";
