//! Generates, runs, checks and shrinks upgrade paths: sequences of operator steps, such as rolls and feature upgrades.
//!
//! Kafka is upgraded in two stages. A *roll* restarts the nodes on the new release, one at a time, and can be undone because the
//! cluster still writes the old formats. Raising `metadata.version` or another feature then enables new records, which older
//! releases cannot read.
//!
//! A *path* is a cluster's setup and a list of such steps, possibly with faults during them. The state that Kafka's guide promises
//! after each step is computed without the model. The path then runs on simulated nodes, and fails if the cluster reaches another
//! state or violates an invariant.
//!
//! Reading order: [`Step`] and [`UpgradePath`], `step_text` (steps as scenario commands), `expected` (what Kafka's guide supports, and the state that it promises),
//! [`Generator`], `operator` (carries out steps), `fault`, `execution` (one run), [`Checker`] and its [`Verdict`], `shrink`.
//!
//! [`UnsupportedStep`] has the steps that Kafka does not support, and the outcomes that each allows.

mod builder;
mod checker;
mod error;
mod execution;
mod expected;
mod fault;
mod format;
mod generator;
mod hazard;
mod old;
mod operator;
mod path;
mod path_text;
mod preamble;
mod precaution;
mod precautious_path;
mod requests;
mod shrink;
mod stage;
mod step;
mod step_text;
mod stored_config;
mod unsupported;
mod unsupported_step;
mod verdict;

pub use builder::UpgradePathBuilder;
pub use checker::Checker;
pub use engine::operator::RollOrder;
pub use error::Error;
pub use fault::InjectedFault;
pub use format::{EarlyUpgrade, FormatOptions};
pub use generator::Generator;
pub use hazard::Hazard;
pub use invariants::known_failures::Occasion;
pub use path::{Brokers, History, Setup, UpgradePath};
#[doc(hidden)]
pub use precaution::Precaution;
pub use search::workload::Fault;
pub use stage::Stage;
pub use step::{FeatureLevel, Mistake, NodeList, Step, UnsupportedStep};
pub use stored_config::{ConfigFate, endangered_configs};
pub use unsupported::Unsupported;
pub use unsupported_step::{ClusterState, UnsupportedOperation};
pub use verdict::{Outcome, StepReport, Verdict};
