//! The arguments of `kraftsim live`.

use std::path::PathBuf;

use clap::Args;
use releases::Release;
use tracing::level_filters::LevelFilter;

use crate::release_args::{OverrideArgs, release_parser};

const AFTER_HELP: &str = "\
This is a laboratory tool: PLAINTEXT only, no authorization, and only a part of Kafka's requests. The directory must be formatted, \
by `kraftsim format` or kafka-storage. SIGTERM and Ctrl-C shut the node down cleanly.\n\n  \
kraftsim live -c server.properties --kafka 4.4.0 --record node.jsonl\n  \
kraftsim live --replay node.jsonl --report node.html\n\n\
Exit status: 0 a clean shutdown, or a replay with the recorded outputs; 1 a fatal fault, or a replay that differs; 2 the node does \
not start, or a recording cannot be written or read.";

/// Arguments of `kraftsim live`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[non_exhaustive]
pub struct LiveArgs {
    /// The controller's properties file
    #[arg(
        short,
        long,
        value_name = "FILE",
        required_unless_present = "replay",
        requires = "kafka"
    )]
    pub config: Option<PathBuf>,
    /// The release whose rules are followed; by default, a replay uses those of its recording
    #[arg(long, value_name = "RELEASE", value_parser = release_parser())]
    pub kafka: Option<Release>,
    /// The bug and rule overrides.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// Listen on and connect to non-loopback addresses; anyone who reaches the port can change the metadata
    #[arg(long)]
    pub allow_remote: bool,
    /// Start on a log that Kafka has written, and write to it
    #[arg(long)]
    pub allow_foreign_log: bool,
    /// Write all inputs to this new file; it contains the directory and every request, with their secrets
    #[arg(long, value_name = "FILE")]
    pub record: Option<PathBuf>,
    /// Run a recording again, without sockets or disk, and compare the outputs of every step
    #[arg(long, value_name = "FILE", conflicts_with_all = ["config", "record", "allow_remote", "allow_foreign_log"])]
    pub replay: Option<PathBuf>,
    /// Write the replay as an HTML report
    #[arg(
        long,
        value_name = "FILE",
        requires = "replay",
        conflicts_with = "config"
    )]
    pub report: Option<PathBuf>,
    /// How much is written to standard error: off, error, warn, info, debug, or trace for every message [default: info; off in a replay]
    #[arg(long, value_name = "LEVEL")]
    pub log_level: Option<LevelFilter>,
}
