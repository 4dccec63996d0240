//! Verdicts and recovery procedures that an operator can act on.

mod advice;
mod brokers;
mod cases;
mod claims;
mod forms;
mod loss;
mod mistakes;
mod site;
mod steps;
