//! The commands of kafka-storage as each release has them: format, info, random-uuid, version-mapping and
//! feature-dependencies.
//!
//! [`plan`] checks a request with the rules of a release. It also makes all random choices and reads everything that
//! it needs. [`FormatPlan::write`] then does the same disk operations as Kafka, in the same order and with the same
//! bytes. Real and simulated directories use the same code, because the disk is a trait. [`Draws`] likewise abstracts
//! random values and times.
//!
//! This crate does not parse the command line or model how a server later uses the files.
//!
//! Reading order: [`FormatRequest`] (the request), [`Draws`] (random values and times), `version` and `levels` (the
//! features), `bootstrap_records` and [`scram`] (the records), [`dynamic_voters`] and `voters_record`, `existing`
//! (the current state of the directories), `plan`, `write`, [`Refusal`]; separate commands are in [`info`](fn@info)
//! and `tables`.
//!
//! ```
//! use determinism::Rng;
//! use disk::{Disk, MemDisk};
//! use config::ServerConfig;
//! use releases::Release;
//! use storage_tool::{FormatRequest, QuorumFlag, SeededDraws, plan};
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
//! let mut draws = SeededDraws::new(Rng::from_seed(1), 1_700_000_000_000);
//! let mut disk = MemDisk::new();
//! let plan = plan(&Release::V4_3_1.rules(), &config, &request, &mut disk, &mut draws)?;
//! plan.write(&mut disk, &mut draws)?;
//! assert_eq!(plan.version.name, "4.3-IV0");
//! assert_eq!(disk.size("/kafka/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint")?, Some(241));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod bootstrap_records;
mod compat;
mod draws;
pub mod dynamic_voters;
mod existing;
mod info;
mod levels;
mod plan;
mod refusal;
mod request;
pub mod scram;
mod tables;
mod version;
mod voters_record;
mod write;

pub use draws::{Draws, PresetValues, SeededDraws, salt_text};
pub use info::{DirectoryInfo, info};
pub use plan::{DirectoryKind, FormatPlan, PlannedDirectory, plan};
pub use refusal::{FormatError, Refusal};
pub use request::{AlreadyFormatted, FormatRequest, QuorumFlag};
pub use tables::{
    FeatureDependencies, TableRefusal, VersionMapping, feature_dependencies, version_mapping,
};
