//! A process that runs outside the model: real Kafka classes. It is not a stable API.
//!
//! Reading order: [`Driver`] (what executes the steps), [`Step`] and [`Output`] (what passes between the two), [`ExternalNode`] (the
//! process as the world sees it), `traffic` (from payloads to Kafka's bytes and back), `observed` (from outputs to the view).

mod driver;
mod observed;
mod process;
mod stable;
mod traffic;

pub use driver::{
    Activated, Driver, DriverError, Fault, Format, Handle, Input, Metadata, Moment, Output, Runner,
    Severity, Start, State, Step,
};
pub use process::{ExternalNode, Refusal};
