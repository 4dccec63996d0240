//! The arguments of `kraftsim rehearse`, and those that it shares with `diagnose`.

use std::path::PathBuf;

use campaign::Seeds;
use clap::Args;
use rehearse::diagnose::Assumption;
use rehearse::input::given::NodesArgs;
use rehearse::planning::Assignment;
use rehearse::verdict::Requirement;
use rehearse::{MAX_SEEDS, RunSettings};

use super::steps::PathArgs;
use crate::jobs_args::JobsArgs;
use crate::log_args::LogArgs;
use crate::release_args::OverrideArgs;

const AFTER_HELP: &str = "\
A step ends when the cluster is stable and has not changed for 1.5 s, or after 12 s of simulated time. Brokers, an active controller \
and long quorum timeouts extend that wait. The rehearsal works on copies in memory; the directories are only read.\n\n\
Exit status: 0 nothing is wrong that you have not accepted; 1 a predicted or suspected loss, weaker durability, a cluster that does not work, \
a corrupt file, a violated invariant or an unmet --require; 130 interrupted; 2 no verdict, because an unconfirmed assumption decides the answer, \
the files suggest a loss and cannot settle it, the meaning of a path file depends on its missing version, --with or --rule changed no run, a --require has nothing to check, or the usage or the input is bad, as with files that cannot be read completely. \
docs/limits.md says how much is read at most.";

/// The options that select the nodes to copy into the simulator, and control the simulated runs.
#[derive(Clone, Debug, Args)]
#[command(mut_arg("config", |config| config.required(false).required_unless_present_any(["archives", "path"])))]
pub struct CopiesArgs {
    /// An archive of kraftsim collect for each node. It replaces -c, --data, --now and --live-copies
    #[arg(value_name = "ARCHIVE")]
    pub archives: Vec<String>,
    /// The configurations, directories and clock of the nodes.
    #[command(flatten)]
    pub nodes: NodesArgs,
    /// The release that the nodes run: RELEASE for all of them, ID=RELEASE for one. In rehearse, any release can be jars:DIR
    #[arg(
        long,
        value_name = "[ID=]RELEASE",
        required_unless_present = "path",
        value_parser = |text: &str| Assignment::parse(text, crate::builds::parse_release)
    )]
    pub on: Vec<Assignment>,
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// The first seed: it decides delays, elections and pauses between starts [default: 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Number of seeds, beginning with --seed; or a range: A..B without B, A..=B with it. Without it, fewer are
    /// tried if brokers with very many partitions restart [default: 32]
    #[arg(long, value_name = "N|A..B", value_parser = parse_seeds)]
    pub seeds: Option<SeedCount>,
    /// The directories were copied from running nodes at different moments: shorter logs catch up with the longest first
    #[arg(long)]
    pub live_copies: bool,
    /// Confirm the assumptions of this kind that the verdict lists. `stopped` says that the directories were copied from stopped nodes
    #[arg(long, value_name = "KIND", value_parser = clap::builder::PossibleValuesParser::new(Assumption::NAMES))]
    pub assume: Vec<String>,
    /// Exit with 0 although these problems or known bugs occur; the output prints their names. `all` accepts every known bug, and
    /// needs --new-cluster. What follows from a bug needs its own name, and a bug that --with injects is never accepted
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    pub accept: Vec<String>,
    #[command(flatten)]
    pub(crate) jobs: JobsArgs,
}

impl CopiesArgs {
    pub(super) fn first_seed(&self) -> u64 {
        let of_range = self.seeds.and_then(|seeds| seeds.first);
        of_range.or(self.seed).unwrap_or(1)
    }

    pub(crate) fn run_settings(&self) -> RunSettings {
        RunSettings {
            seeds: self.seeds.map(|seeds| seeds.count),
            ..RunSettings::default()
        }
    }
}

/// The value of `--seeds`.
#[derive(Clone, Copy, Debug)]
pub struct SeedCount {
    /// The first seed, if a range names it.
    pub(super) first: Option<u64>,
    count: u64,
}

fn parse_seeds(text: &str) -> Result<SeedCount, String> {
    let (first, count) = if text.contains("..") {
        let range = text.parse::<Seeds>().map_err(|error| error.to_string())?;
        (Some(range.from), range.count())
    } else {
        (None, text.parse().unwrap_or(0))
    };
    if !(1..=MAX_SEEDS).contains(&count) {
        return Err(format!("a rehearsal has 1 to {MAX_SEEDS} seeds"));
    }
    Ok(SeedCount { first, count })
}

/// Arguments of `kraftsim rehearse`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag().help(
    "Show the files that were found, the logs, what Kafka's tools would print, and what a real start would have changed, under the first seed"
))]
pub struct RehearseArgs {
    /// The nodes and their initial releases.
    #[command(flatten)]
    pub copies: CopiesArgs,
    /// The steps that follow the first start.
    #[command(flatten)]
    pub path: PathArgs,
    /// The values of the parameters of the path file.
    #[command(flatten)]
    pub vary: crate::vary::VaryArgs,
    /// Run the path once for every disk operation and every arriving message, and kill that node there
    #[arg(long, conflicts_with_all = ["leader", "seeds"])]
    pub crash_each: bool,
    /// Also exit with status 1 unless this holds in every run
    #[arg(long, value_name = "WHAT")]
    pub require: Vec<Requirement>,
    /// Write one run per outcome as a scenario, with the directories that it loads and an HTML report, into a new folder
    #[arg(long, value_name = "DIR")]
    pub write: Option<PathBuf>,
    /// Write one run per outcome as an HTML report: one file that needs no network. It contains the metadata
    /// of the nodes, but no secrets without --show-secrets
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Write the final directories of one run per outcome into a new folder
    #[arg(long, value_name = "DIR")]
    pub keep: Option<PathBuf>,
    /// Use only runs in which this node wins the first election, if there are any
    #[arg(long, value_name = "ID", allow_negative_numbers = true)]
    pub leader: Option<i32>,
    /// The log output of the simulated nodes.
    #[command(flatten)]
    pub log: LogArgs,
    /// Show SCRAM keys, passwords and other secrets in the records of --json, and keep them in HTML reports, which then get mode 0600
    #[arg(long)]
    pub show_secrets: bool,
    /// The output format.
    #[command(flatten)]
    pub output: crate::verdict::VerdictArgs,
}
