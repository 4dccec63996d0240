//! Runs the program on inputs as operators have them.

#![cfg(feature = "cli")]

mod archives;
mod case;
mod compose;
mod compose_projects;
mod configurations;
mod data;
mod errors;
mod formatting;
mod mistakes;
mod next_restart;
mod step_effects;
