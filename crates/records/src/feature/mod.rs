//! Feature levels: their names, the supported levels and the defaults in each release line.
//!
//! * [`ReleaseLine`] is a minor release with its patch releases, and [`MetadataVersion`] a level of `metadata.version`.
//! * [`FeatureTable`] describes the features of one release line. `tables` holds the data.
//! * [`Capability`] lists the Kafka functionality that requires a minimum `metadata.version`.

mod capability;
mod feature_table;
mod line;
mod metadata_version;
mod tables;

pub use capability::Capability;
pub use feature_table::{
    Feature, FeatureLevel, FeatureTable, UnstableFeatureVersions, VersionRange,
};
pub use line::{ParseLineError, ReleaseLine};
pub use metadata_version::{MetadataChange, MetadataVersion, MetadataVersionInfo};

pub const METADATA_VERSION: &str = "metadata.version";
/// Name of the feature that Raft itself manages, in control records.
pub const KRAFT_VERSION: &str = "kraft.version";
pub const TRANSACTION_VERSION: &str = "transaction.version";
pub const GROUP_VERSION: &str = "group.version";
pub const ELIGIBLE_LEADER_REPLICAS_VERSION: &str = "eligible.leader.replicas.version";
pub const SHARE_VERSION: &str = "share.version";
pub const STREAMS_VERSION: &str = "streams.version";
