//! The option `--jobs`.

use campaign::jobs::{Jobs, MAX_JOBS};
use clap::Args;
use terminal::Diagnosis;

/// The option that sets the number of threads.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct JobsArgs {
    /// Number of worker threads; the default is the number of processors
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MAX_JOBS))]
    pub(crate) jobs: Option<u16>,
}

impl JobsArgs {
    /// Starts the threads. From now on, Ctrl-C stops their runs instead of the program.
    pub(crate) fn start(self) -> Result<Jobs, Diagnosis> {
        Jobs::new(self.jobs)
    }
}
