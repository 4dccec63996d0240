//! Tries every combination of a few faults, from the end of a scenario or from one of its lines.
//!
//! Without a fault, events run in time order. Between two timestamps, the search can add a *deviation*: a crash, a lost message, a
//! delayed message or an early timeout. Each is an ordinary action, so every path is a scenario.
//!
//! Reading order: [`Bounds`], `deviation` (what is possible in a state), [`ExhaustiveSearch`] (the start, and the division into tasks),
//! `goal` (where a path ends), `walk` (the depth-first search and its pruning of equivalent paths).
//! For a search that begins at a [line](Start::Line): `steps` (the later lines), `playthrough` (one path), `replay` (all paths).

mod bounds;
mod deviation;
mod exhaustion;
mod goal;
mod inputs;
mod playthrough;
mod recording;
mod replay;
mod result;
mod start;
mod steps;
#[cfg(test)]
mod tests;
mod walk;

pub use bounds::Bounds;
pub use exhaustion::ExhaustiveSearch;
pub use result::{Counterexample, LostResponses, PathEnd, PathExample, PathScript, SearchResult};
pub use start::{Start, StartError};
pub use walk::Reductions;
