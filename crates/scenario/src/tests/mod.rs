//! Tests parsing, printing and errors.

mod problems;
mod round_trip;
mod strategies;
mod values;
