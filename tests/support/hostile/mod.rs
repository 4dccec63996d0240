//! Generates fuzz inputs by mutating real inputs. The fuzzer's bytes select the mutations.
//!
//! Each module generates the input of some commands: [`archive`] for `load` and `inspect`, [`scenario`] for `run`, [`schedule`] for
//! `drive`, and [`properties`] for `rehearse` and `info`. [`Sampler`] turns the fuzzer's bytes into choices.

pub mod archive;
pub mod properties;
mod sampler;
pub mod scenario;
pub mod schedule;

pub use sampler::Sampler;
