//! Every entry point gives the same verdict on the same run.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod cases;
mod entry_points;
mod generator;
mod properties;
