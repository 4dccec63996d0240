//! Generates, runs, checks and shrinks upgrade paths: sequences of operator steps, such as rolls and feature upgrades.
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
mod shrink;
mod stage;
mod step;
mod step_text;
mod stored_config;
mod unsupported;
mod unsupported_step;
mod verdict;
mod workload;

pub use ::workload::Fault;
pub use builder::UpgradePathBuilder;
pub use checker::Checker;
pub use error::Error;
pub use fault::InjectedFault;
pub use format::{EarlyUpgrade, FormatOptions};
pub use generator::Generator;
pub use hazard::Hazard;
pub use invariants::known_failures::Occasion;
pub use path::{Brokers, History, Setup, UpgradePath};
#[doc(hidden)]
pub use precaution::Precaution;
pub use stage::Stage;
pub use step::{FeatureLevel, Mistake, NodeList, RollOrder, Step, UnsupportedStep};
pub use stored_config::{ConfigFate, endangered_configs};
pub use unsupported::Unsupported;
pub use unsupported_step::{ClusterState, UnsupportedOperation};
pub use verdict::{Outcome, StepReport, Verdict};
