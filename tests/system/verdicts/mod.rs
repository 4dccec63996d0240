//! Tests the verdicts and recovery procedures of `rehearse` and `diagnose`.

mod advice;
mod brokers;
mod cases;
mod claims;
mod env;
mod loss;
mod mistakes;
mod output_formats;
mod requirements;
mod steps;
