//! Renders the overall result of a command at the top of its HTML report.

use engine::judge::RunResult;
use summary::{Block, Summary, Tone};

/// The overall result of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Status {
    Passed,
    Warning,
    Failed,
    KnownBug,
    AsExpected,
}

impl From<RunResult> for Status {
    fn from(result: RunResult) -> Self {
        match result {
            RunResult::Passed => Status::Passed,
            RunResult::AsExpected => Status::AsExpected,
            RunResult::KnownBug => Status::KnownBug,
            _ => Status::Failed,
        }
    }
}

/// The summary that the command printed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub(crate) summary: Summary,
    pub(crate) is_of_only_run: bool,
}

impl From<Summary> for Verdict {
    fn from(summary: Summary) -> Self {
        Verdict {
            summary,
            is_of_only_run: false,
        }
    }
}

impl Verdict {
    /// Creates a verdict that has only a headline.
    pub fn new(status: Status, headline: impl Into<String>) -> Self {
        let (tone, label) = match status {
            Status::Passed => (Tone::Good, "passed"),
            Status::Warning => (Tone::Warning, "warning"),
            Status::AsExpected => (Tone::Good, "as expected"),
            Status::KnownBug => (Tone::Warning, "known bug"),
            Status::Failed => (Tone::Bad, "failed"),
        };
        Summary::new(tone, label, headline).into()
    }

    /// Adds lines below the headline. Their indentation is kept.
    #[must_use]
    pub fn details(mut self, lines: impl IntoIterator<Item = String>) -> Self {
        self.summary.push(Block::lines(lines));
        self
    }

    /// Adds a line below the headline that opens the run with this index.
    #[must_use]
    pub fn link(mut self, line: String, run: usize) -> Self {
        self.summary
            .push(Summary::new(Tone::Strong, "run", line).opening(run));
        self
    }

    /// Marks this as the verdict of the report's only run, which is then not presented as one example of many.
    #[must_use]
    pub fn of_only_run(mut self) -> Self {
        self.is_of_only_run = true;
        self
    }

    /// Adds items to the "Not checked" list.
    #[must_use]
    pub fn not_checked(mut self, lines: impl IntoIterator<Item = String>) -> Self {
        let lines = lines.into_iter().map(Block::text);
        self.summary
            .push(Summary::section("Not checked").with_all(lines));
        self
    }
}
