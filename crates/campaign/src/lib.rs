//! Runs many seeds of any profile, and merges their results.

pub mod jobs;
pub mod runs_hash;
