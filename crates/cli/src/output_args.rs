//! The options for printing reports.

use clap::Args;

#[doc(hidden)]
pub use crate::compat::OutputForm;

/// The format of the results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutputFormat {
    Text,
    /// One JSON document.
    Json,
}

/// The option `--json`, which every reporting command has.
#[derive(Clone, Debug, Args)]
pub struct OutputArgs {
    /// Print one JSON document instead of text
    #[arg(long)]
    json: bool,
}

impl OutputArgs {
    /// The requested format.
    pub fn format(&self) -> OutputFormat {
        if self.json {
            OutputFormat::Json
        } else {
            OutputFormat::Text
        }
    }
}
