//! Writes the archives of `kraftsim collect`. An archive has the files needed to simulate one node, without passwords or topic data.
//!
//! Reading order: [`Collector`] (the order in which a node is read), `configuration`, `activity` (whether the node runs), `folder` (a partition)
//! and `open_files` (the files that are copied).

mod activity;
mod collector;
mod configuration;
mod folder;
mod open_files;

pub use self::collector::{Collector, Report};
pub use super::redaction::Checksums;
