//! Aliases that keep the names of earlier kraftsim releases compiling.

pub use crate::ContractViolation as BrokenContract;
