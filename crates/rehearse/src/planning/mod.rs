//! Turns the steps that a user has typed into [`Plan`](crate::Plan)s.
//!
//! Reading order: [`StepArg`], [`Assignment`] (releases of nodes), [`scenario_steps`] (steps in scenario syntax), [`plans`] and
//! `groups` (the steps of a plan), [`check_nodes`] and [`LaterNodes`].

mod assignment;
mod builder;
mod error;
mod groups;
mod nodes;
pub mod scenario_steps;
mod step_arg;

pub use assignment::{Assignment, Assignments, initial_releases};
pub use builder::{MAX_PERMUTED_NODES, NextConfigs, plans};
pub use error::{PlanError, PlanErrorKind};
pub use nodes::{LaterNodes, check_nodes};
pub use step_arg::{Group, RollOrderArg, StepArg};
