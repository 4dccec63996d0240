//! Tests the wire encoding against bytes recorded from Kafka and the schemas in `tests/kafka-recordings/tables`, with round trips, and
//! with malformed input.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod controller;
mod expected;
mod frames;
mod json;
mod malformed_input;
mod recorded;
mod reference_codec;
mod replies;
mod reply_errors;
mod round_trips;
mod schemas;
mod server_rewrites;
mod strategies;
mod transit;
mod unknown_fields;
mod versions;
