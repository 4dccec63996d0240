//! Tests the binary on the inputs that operators supply: configuration files, Compose projects, log directories and archives.

#![cfg(feature = "cli")]

mod archives;
mod case;
mod compose;
mod compose_projects;
mod configurations;
mod data;
mod errors;
mod formatting;
mod invisible;
mod mistakes;
mod named_causes;
mod next_restart;
mod step_effects;
