//! The options for printing the events of a run.

use clap::{Args, ValueEnum};
use world::TraceOptions;

/// The `--trace` option, which prints the events of a run.
#[derive(Clone, Debug, Default, Args)]
pub struct TraceArgs {
    /// Print everything that happens, with times; with =messages,disk also messages and disk operations
    #[arg(long, value_name = "DETAIL,…", num_args = 0.., require_equals = true, value_delimiter = ',')]
    pub trace: Option<Vec<TraceDetail>>,
}

/// Events that a trace contains only on request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum TraceDetail {
    /// Messages that are sent, received or lost
    Messages,
    /// Operations on disks
    Disk,
}

impl TraceArgs {
    /// Whether a trace is printed.
    pub fn is_on(&self) -> bool {
        self.trace.is_some()
    }

    /// The additional events that a run must record for the trace.
    pub fn detail(&self) -> TraceOptions {
        let details = self.trace.as_deref().unwrap_or_default();
        TraceOptions {
            messages: details.contains(&TraceDetail::Messages),
            disk: details.contains(&TraceDetail::Disk),
            progress: self.is_on(),
        }
    }
}
