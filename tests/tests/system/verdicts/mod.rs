//! Verdicts and recovery procedures that an operator can act on.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod advice;
mod brokers;
mod cases;
mod claims;
mod forms;
mod loss;
mod mistakes;
mod site;
mod steps;
