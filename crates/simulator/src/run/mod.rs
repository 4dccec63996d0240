//! Runs: the actions that change a world, the conditions that can be checked, and the only loop that advances time.
//!
//! A scenario parses [`Action`]s and [`Condition`]s, a seed draws them, and a rehearsal lists them. This module does
//! not know how they are written as text.
//!
//! Reading order: [`action`] and [`condition`] (the vocabulary), [`Setting`] (the description of the world), [`Run`]
//! and [`Agent`] (the loop), `perform` (the effect of each action), `facts` and `select` (the meaning of conditions
//! and roles), [`Roles`] (placeholders for ids), [`Problem`] and [`Spanned`] (errors with their positions in the
//! text).

pub mod action;
mod agent;
mod answers;
pub mod condition;
pub mod duration;
mod facts;
mod liveness;
pub mod moment;
pub(crate) mod nearest;
mod perform;
mod problem;
mod quirks;
mod roles;
#[expect(
    clippy::module_inception,
    reason = "the main type's file bears its name"
)]
mod run;
mod said;
mod select;
pub(crate) mod setting;
mod sharing;
mod span;
mod stopping;
mod wishes;

pub use action::Action;
pub use agent::Agent;
pub use condition::Condition;
pub use nearest::{nearest, nearest_key};
pub use problem::Problem;
pub use quirks::Quirks;
pub use roles::Roles;
pub use run::{Files, Run};
pub use said::Said;
pub use setting::{Delays, Setting};
pub use span::{Place, Span, Spanned};
pub use stopping::until_stopped;

pub(crate) use facts::version_name;
pub use perform::feature_level;
pub(crate) use select::is_active;
