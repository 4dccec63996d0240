//! Support code for kraftsim's system tests: the comparison with real Kafka, and the command line.
//!
//! This crate runs kraftsim through its command line or the public APIs of its crates, and checks the results.
//!
//! Modules in reading order: [`repository`] (paths), [`recorded`] (typed recordings of real Kafka), [`agree`] (compares recorded
//! restarts), [`histories`] (replays cluster histories), [`cli`] (runs command lines), [`kafka_files`] (files written by real Kafka),
//! [`readers`] (file parsers), [`hostile`] (fuzz inputs), [`museum`] (known Kafka bugs), [`mutants`] (injected bugs), [`bug_search`]
//! (searches for both kinds of bugs), [`schedules`] (step-by-step comparison with Kafka classes), [`upgrade_paths`] (random upgrades of
//! real servers), [`tier`] (short or long test runs), [`xtask`] (`cargo xtask`).
#![allow(
    clippy::float_arithmetic,
    reason = "recordings of Kafka have times and values as floats"
)]

pub mod agree;
pub mod bug_search;
pub mod checksum;
pub mod cli;
pub mod histories;
pub mod hostile;
pub mod kafka_files;
pub mod museum;
pub mod mutants;
pub mod readers;
pub mod recorded;
pub mod repository;
pub mod schedules;
pub mod tier;
pub mod upgrade_paths;
mod words;
pub mod xtask;
