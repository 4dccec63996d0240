//! Names of earlier releases.

pub use crate::ContractViolation as BrokenContract;
