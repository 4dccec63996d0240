//! Compares a patched build of Kafka with a baseline build.
//!
//! A patch that changes timing makes existing bugs appear under different seeds, so failures are compared statistically over all seeds.
//! [`Gate`] drives the comparison: `tally` groups the failures, `reproducer` reproduces one failure, `decision` tests for significance, and
//! `cache` stores the baseline's results.

mod cache;
mod comparison;
mod decision;
mod reproducer;
mod tally;
#[cfg(test)]
mod tests;

pub use comparison::{Gate, Replacement};
