//! Compares conditions and effects with their definitions in docs/scenarios.md, over generated scenarios.
#![allow(
    clippy::disallowed_methods,
    reason = "these tests read the internals of modelled nodes"
)]

mod conditions;
mod contents;
mod definitions;
mod generator;
mod removals;
mod writes;

/// Whether this is the default tier of the tests. It is not optimised, so it takes a few seeds, and demands no coverage of them.
const IS_DEFAULT_TIER: bool = !cfg!(feature = "full-tests");

/// The seeds below `count`, or the first two in the default tier.
fn seeds(count: usize) -> std::ops::Range<usize> {
    0..if IS_DEFAULT_TIER { 2 } else { count }
}
