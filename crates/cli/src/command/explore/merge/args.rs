//! The arguments of `kraftsim merge`.

use std::path::PathBuf;

use campaign::LedgerFiles;
use clap::Args;

use crate::command::shrink::EffortArgs;
use crate::jobs_args::JobsArgs;
use crate::verdict::VerdictArgs;

const AFTER_HELP: &str = "\
The output, the failures, the coverage and the report are those of `kraftsim explore` with the same seeds on one machine. \
If this kraftsim has other runs for the seeds, it reports the stored results, also those of an incomplete campaign.\n\n\
Exit status: as in explore; 2 also if a shard is missing, duplicate, foreign, unfinished or unreadable.";

/// Arguments of `kraftsim merge`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(arg = crate::output_args::verbose_flag())]
#[non_exhaustive]
pub struct MergeArgs {
    /// The files that `explore --shard I/N --out FILE` wrote, in any order
    #[arg(value_name = "FILE", required = true)]
    pub files: Vec<PathBuf>,
    /// The jars that the shards ran; repeat the option for each build and for the baseline. They are matched by content
    #[arg(long, visible_alias = "baseline", value_name = "DIR", value_parser = crate::jars_args::parse_jars)]
    pub jars: Vec<releases::Release>,
    /// Shrink each distinct failure, and write it to a new folder in DIR. Without --effort, shrinking a failure with a known cause ends after
    /// 200000 events
    #[arg(long, value_name = "DIR", default_value = "failures")]
    pub failures: PathBuf,
    /// Write no failures, and do not shrink them
    #[arg(long, conflicts_with = "failures")]
    pub no_failures: bool,
    /// The shrinking budget.
    #[command(flatten)]
    pub effort: EffortArgs,
    /// Exit with 0 although these known bugs occur; or `all`, or `none`. It replaces what the shards have accepted
    #[arg(long, value_name = "NAME,…|all|none", value_delimiter = ',', value_parser = crate::accept::parse_name)]
    pub accept: Vec<&'static str>,
    /// Accumulate coverage in this file, and print the coverage points that were never reached
    #[arg(long, value_name = "FILE")]
    pub coverage: Option<PathBuf>,
    /// Write an HTML report with each distinct failure
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    #[command(flatten)]
    pub(super) jobs: JobsArgs,
    /// The output format.
    #[command(flatten)]
    pub output: VerdictArgs,
}

impl MergeArgs {
    pub(super) fn ledger_files(&self) -> LedgerFiles {
        LedgerFiles {
            coverage: self.coverage.clone(),
            ..LedgerFiles::default()
        }
    }
}
