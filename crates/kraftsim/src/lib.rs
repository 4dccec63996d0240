//! A deterministic simulator of Kafka's controller quorum (KRaft), available as a library and as the `kraftsim` binary.
//!
//! The library has six parts:
//!
//! * [`Cluster`]: controllers that are formatted, started, killed, rolled to other releases and sent requests, while simulated time passes.
//! * [`property`]: upgrade paths, which are generated, checked and shrunk in property tests.
//! * `rehearsal` (feature `cli`): the verdict of `kraftsim rehearse` on the files of real nodes.
//! * [`Invariants`]: the properties that are checked after every event. Add a custom [`Invariant`] with [`Cluster::must_hold`]
//!   or [`property::Checker::with_invariant`]. The record types are in [`metadata`].
//! * [`Scenario`]: a text file with commands and their expected output; [`play`] runs one, and
//!   [`judge()`] gives the verdict of `kraftsim run`.
//! * [`Release`]: the Kafka version of a node. Its [`Rules`] are data: [`Cluster::propose`] changes them, as a KIP would.
//!
//! `examples/` has programs for a property test, a custom invariant, a scenario and a rule change.
//!
//! ```
//! use kraftsim::Release;
//! use kraftsim::property::{Checker, Generator};
//!
//! let path = Generator::new([Release::V3_9_2], [Release::V4_4_0]).generate(1)?;
//! println!("{}", Checker::accepting_known_hazards().check(&path)?);
//! # Ok::<(), kraftsim::property::Error>(())
//! ```
//!
//! # Features
//!
//! * `cli` (default): the program, and [`run`], which executes one command line. Without it, the
//!   library needs no crate for terminals, archives or JSON.
//! * `jars` (enabled by `cli`): `Jars`, which runs controllers from real Kafka jars in a JVM.
//! * `mutants` (default): the injected bugs that test the invariants. Without it, selecting such a bug is an error.
//! * `proptest` (default): the strategy of [`property`].

mod cluster;
#[cfg(feature = "jars")]
mod jars;
pub mod judge;
pub mod metadata;
pub mod property;
#[cfg(feature = "cli")]
pub mod rehearsal;
mod scenario;
pub mod simulator;
pub mod vary;

pub use self::scenario::{judge, play};
pub use self::vary::vary;
pub use ::scenario::action::{EnvironmentKind, QuorumKind};
pub use ::scenario::rule_file::parse_rule_set as rule_set;
pub use ::scenario::{Problem, Scenario};
pub use cluster::{Action, Cluster, Error, Request, Response, State, Target};
pub use determinism::Time;
pub use engine::observer::{BootstrapItem, BootstrapOutcome, Difference, EventData, ResponseCode};
pub use engine::playback::ScenarioOutcome;
#[cfg(feature = "cli")]
pub use files::limits;
pub use invariants::logs::Logs;
pub use invariants::{
    Breach, CustomInvariant, Invariant, Invariants, Observation, Observed, Symptom, Violation,
};
pub use records::NodeId;
pub use releases;
pub use releases::{Release, RuleChange, RuleError, Rules};
#[cfg(feature = "cli")]
pub use {
    ::cli::run,
    terminal::{CommandError, Console, Diagnosis, Exit, Style},
};
#[cfg(feature = "jars")]
pub use {
    invariants::signature,
    jars::{Jars, JarsError},
};
