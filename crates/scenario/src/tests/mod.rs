//! Tests parsing, printing and errors.

mod conditions;
mod problems;
mod round_trip;
mod strategies;
mod values;
mod words;
