//! Compares a build of Kafka with a baseline.
//!
//! A patch that changes the timing moves the bugs of both builds to other seeds, so no seed has a verdict by itself. Reading order:
//! `build_run` (what a seed shows on one build), `tally` (all seeds, by failure), `decision` (the statistics), `probe` (further runs around
//! one failure), [`Gate`] (puts them together), `cache` (the seeds of the baseline).

mod cache;
mod comparison;
mod decision;
mod probe;
mod tally;
#[cfg(test)]
mod tests;

pub use comparison::{Gate, Replacement};
