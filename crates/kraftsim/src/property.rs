//! Property tests of upgrades: is every path from one release to another safe?
//!
//! A [`Generator`] generates a random [`UpgradePath`], or [`UpgradePath::builder`] builds one. A [`Checker`] runs it, and returns the
//! [`Verdict`] of `kraftsim explore --from … --to …`. With the feature `proptest`, `upgrade_paths` is a strategy that shrinks.
//!
//! ```
//! use kraftsim::Release;
//! use kraftsim::property::{Checker, Fault, RunResult, UpgradePath};
//!
//! let path = UpgradePath::builder(Release::V3_9_2)
//!     .without_clients()
//!     .command("roll to 4.4.0")
//!     .with_fault(Fault::Crash)
//!     .finalize()
//!     .build()?;
//! let verdict = Checker::strict().check(&path)?;
//! assert_eq!(verdict.result(), RunResult::Passed);
//! assert!(verdict.steps[2].makes_quorum_dynamic);
//! # Ok::<(), kraftsim::property::Error>(())
//! ```

#[cfg(feature = "proptest")]
mod strategy;

#[doc(inline)]
pub use crate::judge::RunResult;
#[cfg(feature = "proptest")]
pub use strategy::upgrade_paths;
#[doc(inline)]
pub use upgrade::{
    Brokers, Checker, ClusterState, EarlyUpgrade, Error, Fault, FeatureLevel, FormatOptions,
    Generator, Hazard, History, InjectedFault, Mistake, NodeList, Outcome, RollOrder, Setup, Stage,
    Step, StepReport, Unsupported, UnsupportedOperation, UnsupportedStep, UpgradePath,
    UpgradePathBuilder, Verdict,
};
