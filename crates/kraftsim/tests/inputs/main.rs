//! Runs the program on inputs as operators have them.

#![cfg(feature = "cli")]
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod case;
mod compose;
mod configurations;
mod data;
