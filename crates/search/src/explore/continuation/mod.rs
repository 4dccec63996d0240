//! Continues a run with further faults and requests, and describes the states that it passes through.
//!
//! Reading order: [`Lineage`] (names a state), [`Branch`] (the state itself), `new_cluster` (where most lineages begin), `step` (one random fault or request), `abstraction`
//! (what makes two states different).

mod abstraction;
mod branch;
mod lineage;
mod metadata_abstraction;
pub(super) mod new_cluster;
mod step;

pub(super) use abstraction::{Abstraction, Aspect, State};
pub(super) use branch::Branch;
pub(super) use lineage::Origin;
pub use lineage::{Lineage, ParseLineageError};
