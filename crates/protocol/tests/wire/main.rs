//! Tests of the encoding. They compare it with the bytes of Kafka's own classes and with the table of facts, decode
//! what was encoded, and try invalid bytes.

#![allow(clippy::unwrap_used, reason = "tests end at what does not work")]

mod controller;
mod expected;
mod frames;
mod hostile;
mod json;
mod library;
mod recorded;
mod replies;
mod reply_errors;
mod round_trips;
mod schemas;
mod sent;
mod strategies;
mod transit;
mod unknown_fields;
mod versions;
