//! The answer of a command, with which its HTML report begins.

use crate::summary::Summary;

/// The summary that the command printed. It displays as the element `#result`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResultSection {
    pub(crate) summary: Summary,
    pub(crate) is_of_only_run: bool,
}

impl From<Summary> for ResultSection {
    fn from(summary: Summary) -> Self {
        ResultSection {
            summary,
            is_of_only_run: false,
        }
    }
}

impl ResultSection {
    /// Marks this as the verdict of the report's only run, which is then not presented as one example of many.
    #[must_use]
    pub fn of_only_run(mut self) -> Self {
        self.is_of_only_run = true;
        self
    }
}
