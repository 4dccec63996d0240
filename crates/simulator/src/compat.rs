//! Deprecated aliases, each re-exported at its released path.

#[deprecated = "use `FileView`"]
pub type FileSight<'a> = world::FileView<'a>;

#[deprecated = "use `PendingMessage`"]
pub type Letter = world::PendingMessage;

#[deprecated = "use `LivenessProperty`"]
pub type Judged = invariants::LivenessProperty;

#[deprecated = "use `ElectionState`"]
pub type Beliefs = invariants::observation::ElectionState;

#[deprecated = "use `Rollback`"]
pub type WayBack = rehearse::Rollback;

#[deprecated = "use `RecoveryProcedure`"]
pub type WayOut = rehearse::diagnose::RecoveryProcedure;
