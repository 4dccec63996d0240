//! Compares conditions and effects with their definitions in docs/scenarios.md, over generated scenarios.

mod conditions;
mod contents;
mod definitions;
mod generator;
mod removals;
mod writes;
