//! Runs Kafka's own classes in a JVM, as nodes of the simulated world. It is no stable API.
//!
//! Reading order: [`Jars`] (a build of Kafka as a driver), `directory` (which jars, and which release), `launch` (compiles the Java
//! sources in `java/`, and starts a JVM), `process` (one node in a JVM), `command` and `reply` (the frames on its pipes), `mirror` (its
//! file operations on the simulated disk).

mod command;
mod directory;
mod jars;
mod launch;
mod mirror;
mod process;
#[cfg(test)]
mod recorded;
mod reply;

pub use jars::Jars;
