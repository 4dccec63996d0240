//! The conformance checks: a node does what its release does. They read the release's rules, so they expect the release's bugs.

pub(crate) mod audit;
pub(crate) mod bootstrap_as_formatted;
pub(crate) mod brokers;
pub(crate) mod format_matches;
pub(crate) mod formatted_as_requested;
pub(crate) mod image_ladder;
pub(crate) mod versions_allowed;
