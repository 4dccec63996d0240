//! Tries every combination of a few faults, from the state that a scenario reaches.
//!
//! Without a fault, events run in time order. Between two timestamps, the search can add a *deviation*: a crash, a lost message, a
//! delayed message or an early timeout. Each is an ordinary action, so every path is a scenario.
//!
//! Reading order: [`Bounds`], `deviation` (what is possible in a state), [`ExhaustiveSearch`] (the start, and the division into tasks),
//! `goal` (where a path ends), `walk` (the depth-first search and its pruning of equivalent paths).

mod bounds;
mod deviation;
mod exhaustion;
mod goal;
#[cfg(test)]
mod tests;
mod walk;

pub use bounds::Bounds;
pub use exhaustion::{ExhaustiveSearch, StartError};
pub use walk::{Counterexample, PathEnd, Reductions, SearchResult};

#[doc(hidden)]
pub use crate::compat::{Exhaustion, NoStart, Searched};
