use crate::{DistributionTable, Embedding, Grid, ResultSection};

/// The content and options of an HTML report that apply to all of its runs.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Report<'a> {
    /// The verdict at the top of the report. If it is set, the individual runs show no verdict.
    pub verdict: Option<&'a ResultSection>,
    pub grids: &'a [Grid],
    pub distributions: &'a [DistributionTable],
    /// The command line that generated the runs; `None` if they come from scenario files.
    pub made_by: Option<&'a str>,
    pub embedding: Embedding,
}
