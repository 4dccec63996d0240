//! Runs the program on inputs as operators have them.

#![cfg(feature = "cli")]

mod case;
mod compose;
mod configurations;
mod data;
