//! The tests of the crates `search` and `campaign` that need too many runs for a unit test.

mod exhaust;
mod explore;
mod latest;
mod shrink;
mod summaries;
mod sweep;
