//! The commands of `kraftsim`: converts arguments to calls of the other crates, and their results to text, JSON, tables and an
//! exit status. It contains no behaviour of Kafka.
//!
//! Reading order: [`run`] (from arguments to exit status), [`cli`] (the command line), [`command`] (one module for each
//! subcommand), and the options that commands share: [`release_args`], [`output_args`], [`trace_args`], [`log_args`]. Every command with a
//! verdict ends in `verdict`.
#![allow(
    clippy::float_arithmetic,
    reason = "rates and progress are printed, and are not part of a run"
)]

mod accept;
mod builds;
pub mod cli;
pub mod command;
mod command_line;

pub mod drive;
mod given_args;
mod help;
pub mod jars_args;
mod jobs_args;
pub mod log_args;
pub mod output_args;
mod printing;
mod problems;
pub mod release_args;
mod report_file;
pub mod trace_args;
pub mod tui;
pub mod vary;
mod verdict;

pub use command_line::run;
