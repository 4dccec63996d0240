//! Runs real Kafka classes in a JVM, as nodes of the simulated cluster. The API of this crate is not stable.
//!
//! A *real node* is a controller whose code is Kafka's own, from a release or from a patched build. It has no threads, sockets or clock
//! of its own. The simulator sends it each event over a pipe, and gets back its messages and its file operations. So it meets the same
//! faults and invariants as a modelled node, and a seed repeats its run. Unlike a modelled node, it cannot be cloned.
//!
//! Reading order:
//!
//! * [`Jars`] is a build of Kafka, and starts its nodes.
//! * `class_path`, `entry`, `class_file` and `version` inspect the contents of a build. `maven` fetches a release into the `cache`.
//! * `launch` compiles the Java sources in `java/` with the `jdk`, and starts a `jvm` with its `options` and its `jvm_logs`.
//! * `patch` finds the lines in which two builds differ, and measures which of them the JVMs execute.
//! * `levels` queries a build for its feature levels and record versions.
//! * `process` is one node in a JVM. `command` and `reply` are the frames on its pipes, `mirror` replays its file operations on the
//!   simulated disk, and `logs` collects its log messages.

mod cache;
mod class_file;
mod class_path;
mod command;
mod entry;
mod jars;
mod jdk;
mod jvm;
mod jvm_logs;
mod launch;
mod levels;
mod logs;
mod maven;
mod mirror;
mod options;
mod patch;
mod process;
#[cfg(test)]
mod recorded;
mod reply;
mod version;

pub use cache::cache_directory;
pub use class_path::releases_to_fetch;
pub use jars::Jars;
pub use logs::{LogEntry, Logs};
pub use patch::{ChangedLine, PatchCoverage};
