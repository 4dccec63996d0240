//! The conformance checks: a node does what its release does. They read the release's rules, so they expect the release's bugs.

pub(crate) mod audit;
pub mod bootstrap_as_formatted;
pub(crate) mod brokers;
pub(crate) mod format_matches;
pub mod formatted_as_requested;
pub mod image_ladder;
pub mod versions_allowed;
