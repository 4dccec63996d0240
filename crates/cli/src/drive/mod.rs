//! Runs Raft replicas and quorum controllers step by step. Commands advance the clock and deliver the messages.
//!
//! This module takes the same commands and gives the same responses as the Java harness, which runs real Kafka classes
//! (`oracle/README.md`, "Schedules"). It follows the conventions of the Java harness: a controller handles all its events between two
//! polls of its replica, random numbers come from `java.util.Random`, directory ids are fixed, and a node has neither a metadata loader
//! nor a registration manager.
//!
//! [`schedule`] parses the commands, and `Drive` executes them and responds in JSON. The nodes run in a
//! [manually driven world](world::World::manual), in which an [observer](engine::observer::Observer) checks the invariants.

mod after_crash;
mod bodies;
mod call;
mod call_recorder;
mod directories;
mod driver_node;
mod exception;
mod in_flight;
mod lifecycle;
mod network;
mod polling;
mod results;
mod run;
pub mod schedule;
mod setup;
mod state;
mod state_machine;
