//! The options for printing reports.

use clap::Args;

/// The format of the results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[deprecated = "RENAME OutputFormat"]
pub enum OutputForm {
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
    #[deprecated = "RENAME format"]
    pub fn form(&self) -> OutputForm {
        if self.json {
            OutputForm::Json
        } else {
            OutputForm::Text
        }
    }
}
