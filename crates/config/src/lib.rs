//! The configuration of a server: `server.properties`, `meta.properties`, and the text format of both.
//!
//! A server has two sources of identity. The operator writes `server.properties`, with the node's id, roles, listeners and
//! directories, and the way to find the quorum. `kafka-storage format` writes `meta.properties` into each directory, with the ids
//! of the cluster, the node and the directory. A server exits at startup if the two disagree.
//!
//! This crate reads no files. It converts text to typed settings as the selected Kafka release does, and
//! rejects the settings that the release rejects.
//!
//! Reading order:
//!
//! * [`properties`]: Java's `.properties` text; [`java_date`]: the date in its comment.
//! * [`meta_properties`]: the cluster and the node to which a log directory belongs.
//! * [`environment`]: the same settings as environment variables; [`providers`]: config providers.
//! * [`ServerConfig`]: the content of `server.properties`; [`ConfigError`]: validation errors.
//! * [`preflight`]: static checks that predict startup and connection failures from a quorum's configurations.
//!
//! ```
//! use config::ServerConfig;
//! use config::properties::Properties;
//! let text = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
//!     listeners=CONTROLLER://localhost:9093\ncontroller.quorum.voters=1@localhost:9093\n";
//! let properties = Properties::parse("server.properties", &text.into())?;
//! let config = ServerConfig::parse(&releases::Release::V4_4_0.rules(), properties.iter())?;
//! assert_eq!(config.metadata_log_dir, "/tmp/kafka-logs");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub mod environment;
mod java_date;
mod java_number;
pub mod meta_properties;
pub mod preflight;
pub mod properties;
pub mod providers;
mod server;

pub use java_date::java_date;
pub use java_number::{parse_java_double, parse_java_integer, parse_java_ipv4};
pub use server::{
    AutoJoin, ConfigError, HostAndPort, Listener, MAX_ITEMS, MIN_ISR, MetadataLogSettings,
    ProcessRole, QuorumSettings, ServerConfig, TopicSettings, ZookeeperMigration,
    is_metadata_version, java_trim,
};
