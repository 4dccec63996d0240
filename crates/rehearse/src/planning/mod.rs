//! Turns the scenario commands of a path into [`Plan`](crate::Plan)s.
//!
//! Reading order: [`PathLine`], `refusal` (the commands that a path does not take), [`Assignment`] (releases of nodes), [`Setup`] (the
//! first start), [`plans`] with `configs`, `rolls`, `lifecycle` and `requests` (the steps of a plan), [`check_nodes`].

mod assignment;
mod builder;
mod configs;
mod error;
mod lifecycle;
mod line;
mod nodes;
mod refusal;
mod requests;
mod rolls;
mod setup;
mod start_time;

pub use assignment::{Assignment, Assignments, initial_releases};
pub use builder::{MAX_PERMUTED_NODES, MAX_WAIT, NextConfigs, plans};
pub use error::{PlanError, PlanErrorKind};
pub use line::{Entry, PathLine, PathStep};
pub use nodes::check_nodes;
pub use setup::Setup;
