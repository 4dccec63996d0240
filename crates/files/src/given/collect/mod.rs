//! The archives of `kraftsim collect`: what a rehearsal needs of one node, without passwords and messages.
//!
//! Reading order: `format` (the members), [`Collector`] (the order in which a node is read), with `redaction` (the
//! configuration), `neighbours` (unconfigured directories), `activity` (whether the node runs), `folder` (a partition) and
//! `open_files` (the files that are copied); `collected` (reading an archive).

mod activity;
mod collected;
mod collector;
mod folder;
mod format;
mod neighbours;
mod open_files;
mod redaction;

pub(super) use self::collected::Collected;
pub use self::collector::{Collector, Report};
pub use self::format::Collection;
pub(super) use self::redaction::redact_jaas_entries;
