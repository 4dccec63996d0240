//! The parts of a page that belong to no single run.

use crate::{Embedding, Grid, Verdict};

/// The page-level content and options of an HTML report.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Report<'a> {
    /// The verdict at the top of the page. The runs then only illustrate it, and get no verdict of their own.
    pub verdict: Option<&'a Verdict>,
    pub grids: &'a [Grid],
    /// The command that made the runs.
    pub made_by: Option<&'a str>,
    pub embedding: Embedding,
}
