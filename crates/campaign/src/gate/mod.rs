//! Compares a patched build of Kafka with a baseline build.
//!
//! A patch that changes timing makes existing bugs appear under different seeds, so failures are compared statistically over all seeds.
//! [`Gate`] runs the baseline, and `cache` stores its results. `sample` says which seeds have run on it, and `verdicts` runs as many
//! more as the verdicts need. `tally` groups the failures, `reproducer` reproduces one, and `decision` tests for significance.
//! `differences` shows what the patch changes apart from failures.

mod cache;
mod comparison;
mod decision;
mod differences;
mod reproducer;
mod sample;
mod tally;
#[cfg(test)]
mod tests;
mod verdicts;
#[cfg(test)]
mod verdicts_tests;

pub use comparison::{Gate, Replacement};
