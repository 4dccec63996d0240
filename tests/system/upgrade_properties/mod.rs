//! Tests the generated upgrade paths of `explore --from … --to …` and of `kraftsim::property`.
#![cfg(feature = "full-tests")]

mod commands;
mod detection;
mod faults;
mod inputs;
mod library;
mod program;
mod unsupported;
