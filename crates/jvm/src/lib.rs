//! Runs real Kafka classes in a JVM, as nodes of the simulated cluster. The API of this crate is not stable.
//!
//! Reading order:
//!
//! * [`Jars`] is a build of Kafka, and starts its nodes.
//! * `class_path`, `entry`, `class_file` and `version` inspect the contents of a build. `maven` fetches a release into the `cache`.
//! * `launch` compiles the Java sources in `java/`, and starts a `jvm` with its `options` and its `class_log`.
//! * `levels` queries a build for its feature levels and record versions.
//! * `process` is one node in a JVM. `command` and `reply` are the frames on its pipes, `mirror` replays its file operations on the
//!   simulated disk, and `logs` collects its log messages.

mod cache;
mod class_file;
mod class_log;
mod class_path;
mod command;
mod entry;
mod jars;
mod jvm;
mod launch;
mod levels;
mod logs;
mod maven;
mod mirror;
mod options;
mod process;
#[cfg(test)]
mod recorded;
mod reply;
mod version;

pub use cache::cache_directory;
pub use class_path::releases_to_fetch;
pub use jars::Jars;
pub use logs::{LogEntry, Logs};
