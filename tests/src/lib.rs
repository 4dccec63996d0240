//! Tests of the whole kraftsim: the comparison with real Kafka, and the command line.
//!
//! This crate does not know how kraftsim computes its results. It runs kraftsim like a user (or calls the same
//! function in this process) and compares the results.
//!
//! Modules in reading order: [`repository`] (the paths in the repository), [`recorded`] (typed recordings of real Kafka), [`agree`]
//! (judges the cells), [`lived`] (judges the cluster histories), [`cli`] (command lines and their output), [`kafka_files`] (the files
//! of real Kafka), [`readers`] (the readers of files), [`hostile`] (unusual inputs), [`museum`] (Kafka's known bugs and their
//! scenarios), [`mutants`] (injected bugs that random runs must find), [`bug_search`] (searches both kinds of bugs), [`schedules`]
//! (comparison with real Kafka classes, step by step), [`upgrade_paths`] (random upgrades of real servers, compared with rehearsals),
//! [`tier`] (the length of tests), [`xtask`] (the tools).
#![allow(
    clippy::float_arithmetic,
    reason = "recordings of Kafka have times and values as floats"
)]

pub mod agree;
pub mod bug_search;
pub mod checksum;
pub mod cli;
pub mod hostile;
pub mod kafka_files;
pub mod lived;
pub mod museum;
pub mod mutants;
pub mod readers;
pub mod recorded;
pub mod repository;
pub mod schedules;
pub mod tier;
pub mod upgrade_paths;
pub mod xtask;
