//! Writes the archives of `kraftsim collect`: what a rehearsal needs of one node, without passwords and messages.
//!
//! Reading order: [`Collector`] (the order in which a node is read), `neighbours` (unconfigured directories), `activity`
//! (whether the node runs), `folder` (a partition) and `open_files` (the files that are copied).

mod activity;
mod collector;
mod folder;
mod neighbours;
mod open_files;

pub use self::collector::{Collector, Report};
