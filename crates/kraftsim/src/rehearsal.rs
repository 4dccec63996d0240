//! Rehearsals on the files of real nodes: what happens if this cluster is restarted or upgraded?
//!
//! [`rehearse()`] reads the files of a [`Request`], and its [`Report`] has the [`Verdict`] of `kraftsim rehearse`.
//!
//! ```
//! use kraftsim::Release;
//! use kraftsim::rehearsal::{Request, Requirement, rehearse};
//!
//! # let folder = tempfile::tempdir()?;
//! # let server_properties = folder.path().join("server.properties");
//! # std::fs::write(&server_properties, "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
//! #     listeners=CONTROLLER://c1:9093\ncontroller.quorum.voters=1@c1:9093\nlog.dirs=data\n")?;
//! let request = Request::new(Release::V4_3_1)
//!     .config(&server_properties)
//!     .new_cluster() // Without this, the log directories of the configuration are read.
//!     .roll(Release::V4_4_0)
//!     .step("upgrade-feature release-version 4.4")
//!     .seeds(2)
//!     .require(Requirement::Active);
//! let report = rehearse(&request)?;
//! let verdict = report.verdict();
//! assert_eq!(verdict.exit_status(), 0, "{}", verdict.headline());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

#[doc(inline)]
pub use rehearse::input::rehearsal::{Report, Request, rehearse};
#[doc(inline)]
pub use rehearse::verdict::{
    Conclusion, MetadataState, Problem, ProblemKind, Requirement, Status, Verdict,
};
