//! Runs real Kafka classes as a node of the simulation. This module is not a stable API.
//!
//! Reading order: [`Driver`] (executes steps), [`Step`] and [`Output`] (the driver's input and output), [`ExternalNode`] (the
//! simulated node), `message_bridge` (encodes and decodes messages), `reported_state` (stores the state that the process reports).

mod driver;
pub(crate) mod message_bridge;
mod process;
mod reported_state;
mod stable_state;

pub use driver::{
    ActivationReport, CommandContext, Driver, DriverError, Fault, FormatCommand, Handle, Input,
    Metadata, Output, Runner, Severity, StartCommand, State, Step,
};
pub use process::{ExternalNode, StartFailure};
