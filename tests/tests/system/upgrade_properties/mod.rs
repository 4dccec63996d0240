//! Tests the generated upgrade paths of `explore --from … --to …` and of `kraftsim::property`.
#![cfg(feature = "full-tests")]

mod detection;
mod latest;
mod library;
mod program;
