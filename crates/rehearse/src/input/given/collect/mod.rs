//! Writes the archives of `kraftsim collect`. An archive has the files needed to simulate one node, without passwords or topic data.
//!
//! Reading order: [`Collector`] (the order in which a node is read), `configuration`, `activity` (whether the node runs), `folder` (a partition),
//! `open_files` (the files that are copied) and `member` (one of them in the archive).

mod activity;
mod collector;
mod configuration;
mod folder;
mod member;
mod open_files;

pub use self::collector::{Collector, Report};
pub use super::redaction::Checksums;
