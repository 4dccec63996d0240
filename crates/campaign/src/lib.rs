//! Runs many seeds of any profile, and merges their results. It prints nothing.
//!
//! A *campaign* is a range of seeds of one profile. Each seed is independent of the others, so threads and machines can share the range
//! in any way, and a campaign can stop and resume. A *shard* is the stored result of one part. The *gate* runs the same seeds on two
//! builds of Kafka, and decides which failures a patch has introduced.
//!
//! Reading order: [`ProfileKind`] (the profiles), [`Campaign`] (what a seed runs), [`SeedResult`], [`Summary`] (any set of seeds;
//! merging is associative and commutative, so the result does not depend on threads or machines), [`Runner`] (threads and time
//! limits), [`Ledger`] (the files of `--resume` and `--coverage`), [`shard`] (one campaign on many machines), [`Gate`] (the
//! comparison with a baseline).
//!
//! ```
//! use campaign::{Campaign, Summary};
//! use releases::Release;
//! use search::explore::{Exploration, Profile, BugOverrides};
//!
//! let campaign = Campaign::from_exploration(Exploration::new(Profile::Bootstrap, &[Release::V4_4_0], BugOverrides::default())?);
//! let mut summary = Summary::of(&campaign.run_seed(2, &[]));
//! summary.merge(Summary::of(&campaign.run_seed(3, &[])))?;
//! assert_eq!((summary.seed_count(), summary.results.passed), (2, 2));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod acceptance;
mod activity;
mod build_run;
mod campaign;
mod changed_lines;
mod compared_failure;
mod consequences;
mod control;
mod counts;
pub mod coverage;
mod differences;
mod gate;
mod inactive_builds;
pub mod jobs;
mod ledger;
mod old;
mod path_result;
mod profile;
mod profile_file;
mod replay;
mod result;
mod resume;
mod runner;
mod runs_hash;
mod seeds;
pub mod shard;
mod stored_checks;
mod summary;
#[cfg(test)]
mod tests;
mod upgrades;

pub use activity::Activity;
pub use changed_lines::{ChangedLine, ChangedLines, Executed};
pub use compared_failure::{Attempts, Change, ComparedFailure};
pub use consequences::{FailureGroup, PathGroup};
pub use control::Control;
pub use counts::{Count, Counts};
pub use differences::{DifferenceGroup, Differences};
pub use engine::judge::{AcceptedBugs, ResultCounts};
pub use gate::{Gate, Replacement};
pub use ledger::{Ledger, LedgerFiles};
pub use old::REVISION;
pub use path_result::{PathEvent, PathFailure, PathOutcome, PathResult, Transition};
pub use profile::{ProfileKind, bundled_recipe};
pub use replay::Replay;
pub use result::{CoveragePoint, SeedResult, ViolationRecord};
pub use resume::{ForeignSearch, ResumeFile};
pub use runner::{Runner, StopReason};
pub use runs_hash::runs_hash;
pub use seeds::{ParseSeedsError, Seeds, UNBOUNDED};
pub use summary::{DistinctFailure, Overlap, Summary};

pub use self::campaign::Campaign;
