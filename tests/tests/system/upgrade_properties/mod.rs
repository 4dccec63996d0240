//! The paths of `explore --from … --to …` and of `kraftsim::property`.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod detection;
mod library;
mod program;
