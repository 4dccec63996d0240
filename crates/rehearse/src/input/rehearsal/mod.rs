//! Gets from the files of real nodes to the input of a rehearsal, and to its verdict.
//!
//! Reading order: [`rehearse()`] and its [`Request`], [`LoadedCluster`] (which the commands share with it), `plan_error`.

mod cluster;
mod plan_error;
mod request;

pub use cluster::{ClusterFiles, LoadedCluster};
pub use plan_error::of_problem;
pub use request::{Report, Request, rehearse};
