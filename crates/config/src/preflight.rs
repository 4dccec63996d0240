//! Predicts startup and connection failures from the configurations of a quorum, without running it.
//!
//! A check reports a problem only if the properties prove it. Whatever depends on a key store, a JAAS file, a plug-in
//! or an unresolved variable is assumed to work, and [`not_checked`] lists it.
//!
//! Reading order: [`Misconfiguration`] and [`Cause`], `startup` (why a process exits), `security` (the settings of one
//! listener), `jaas`, [`rejection`] (why a request fails), `addresses`, `classes`, [`Fix`], [`NotChecked`],
//! [`RemovedProperty`].

mod addresses;
mod cause;
mod classes;
mod fix;
mod jaas;
mod lines;
mod not_checked;
mod problem;
mod removed;
mod requests;
mod security;
mod start_limits;
mod startup;

pub use cause::{Cause, Effect};
pub use fix::{Fix, PropertyChange};
#[doc(hidden)]
pub use jaas::{JaasEntry, JaasError, pseudonym};
pub use lines::{REDACTED, has_placeholder};
pub use not_checked::{NotChecked, not_checked};
pub use problem::{Misconfiguration, problems_with};
pub use removed::{RemovedProperty, removed_properties};
pub use requests::{AclMatch, LoadedMetadata, has_unknown_principal, may_reject, rejection};
pub use start_limits::low_limits;
pub use startup::exit_causes;
