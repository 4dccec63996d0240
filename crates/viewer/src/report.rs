use output::Summary;

use crate::{DistributionTable, Embedding, Grid};

/// The content and options of an HTML report that apply to all of its runs.
#[derive(Clone, Copy, Debug, Default)]
pub struct Report<'a> {
    /// The verdict at the top of the report. If it is set, the individual runs show no verdict.
    pub summary: Option<&'a Summary>,
    /// Whether `summary` is about the report's only run, which is then not presented as one example of many.
    pub is_of_only_run: bool,
    pub grids: &'a [Grid],
    pub distributions: &'a [DistributionTable],
    /// The command line that generated the runs; `None` if they come from scenario files.
    pub made_by: Option<&'a str>,
    pub embedding: Embedding,
}
