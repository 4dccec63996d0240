//! Implements the kafka-storage commands of each Kafka release: format, info, random-uuid, version-mapping and
//! feature-dependencies.
//!
//! A KRaft server refuses to start on an unformatted directory, because it could not tell a new node from one that has lost its
//! data. `format` writes the node's identity to `meta.properties`. It also writes the *bootstrap records*, which are the initial
//! feature levels and SCRAM users, and for a dynamic quorum the initial voters. The first active controller copies the bootstrap
//! records into the log.
//!
//! [`plan`] validates the options as the chosen release would, generates the directory ids and salts, and reads the
//! directories. [`FormatPlan::write`] then does the same disk operations as Kafka, in the same order and with the same
//! bytes. Real and simulated directories use the same code, because the disk is a trait. [`ValueSource`] likewise abstracts
//! random values and times.
//!
//! This crate does not parse the command line or model how a server later uses the files.
//!
//! Reading order: [`FormatRequest`] (the request), [`ValueSource`] (random values and times), `version` and `levels` (the
//! features), `scram` (the credentials), `dynamic_voters`, `directory_scan`
//! (the current state of the directories), `plan`, `write`, [`ValidationError`]; separate commands are in [`info`](fn@info)
//! and `feature_queries`.
//!
//! ```
//! use determinism::Rng;
//! use disk::{Disk, MemDisk};
//! use config::ServerConfig;
//! use releases::Release;
//! use storage_tool::{FormatRequest, QuorumFlag, SeededValues, plan};
//!
//! let config = ServerConfig::parse(&Release::V4_3_1.rules(), [
//!     ("process.roles", "controller"),
//!     ("node.id", "1"),
//!     ("controller.quorum.bootstrap.servers", "localhost:9093"),
//!     ("controller.listener.names", "CONTROLLER"),
//!     ("listeners", "CONTROLLER://localhost:9093"),
//!     ("log.dirs", "/kafka"),
//! ])?;
//! let request = FormatRequest { quorum: QuorumFlag::Standalone, ..FormatRequest::new("cluster") };
//! let mut values = SeededValues::new(Rng::from_seed(1), 1_700_000_000_000);
//! let mut disk = MemDisk::new();
//! let plan = plan(&Release::V4_3_1.rules(), &config, &request, &mut disk, &mut values)?;
//! plan.write(&mut disk, &mut values)?;
//! assert_eq!(plan.version.name, "4.3-IV0");
//! assert_eq!(disk.size("/kafka/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint")?, Some(241));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod directory_scan;
mod dynamic_voters;
mod error;
mod feature_queries;
mod info;
mod levels;
mod plan;
mod request;
mod scram;
mod value_source;
mod version;
mod write;

pub use dynamic_voters::DynamicVotersError;
pub use error::{FormatError, ValidationError};
pub use feature_queries::{
    FeatureDependencies, FeatureQueryError, VersionMapping, feature_dependencies, version_mapping,
};
pub use info::{DirectoryInfo, info};
pub use plan::{DirectoryKind, FormatPlan, PlannedDirectory, plan};
pub use request::{AlreadyFormatted, FormatRequest, QuorumFlag};
pub use scram::ScramError;
pub use value_source::{PresetValues, SeededValues, ValueSource, salt_text};
