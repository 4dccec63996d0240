//! Runs: the actions that change a world, the conditions that can be checked, and the only loop that advances time.
//!
//! A scenario parses [`Action`]s and [`Condition`]s, a seed draws them, and a rehearsal lists them. This module does
//! not know how they are written as text.
//!
//! Reading order: [`action`] and [`condition`] (the vocabulary), [`Setting`] (the description of the world), [`Run`]
//! and [`Agent`] (the loop), `perform` (the effect of each action), `facts` and `select` (the meaning of conditions
//! and roles), [`Roles`] (placeholders for ids), [`Problem`] and [`Spanned`] (errors with their positions in the
//! text).

mod admin_changes;
mod agent;
mod answers;
mod facts;
mod liveness;
mod perform;
mod quirks;
mod roles;
#[expect(
    clippy::module_inception,
    reason = "the main type's file bears its name"
)]
mod run;
mod said;
mod select;
pub mod setting;
mod sharing;
mod stopping;

pub use agent::Agent;
pub use quirks::Quirks;
pub use roles::Roles;
pub use run::{Files, Run};
pub use said::Said;
pub use setting::{Delays, Setting};
pub use stopping::until_stopped;

pub use facts::version_name;
pub(crate) use select::is_active;
