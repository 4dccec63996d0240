//! [`Differences`]: what a patch changes in the tool's files, the committed records and the responses, whether or not a check objects.

use serde::Serialize;

/// The first difference from the baseline in each of some seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Differences {
    /// The number of seeds whose outputs were compared, or whose hash is that of the baseline.
    pub examined_seeds: u64,
    /// The most frequent first.
    pub groups: Vec<DifferenceGroup>,
    /// The seeds whose runs differ first in a way that timing can explain.
    pub timing_seeds: Vec<u64>,
    /// The number of seeds that have another hash on the baseline, and were not examined.
    pub unexamined_seeds: u64,
    /// The seeds that have another hash on the baseline, and could not be compared, because one of the runs has no outputs.
    pub seeds_without_outputs: Vec<u64>,
}

/// The seeds whose first difference is of one kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct DifferenceGroup {
    /// A type of record, a file, or a kind of response.
    pub kind: String,
    /// In ascending order. The other fields are of the first.
    pub seeds: Vec<u64>,
    pub at_us: u64,
    pub what: String,
}
