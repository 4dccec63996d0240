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
