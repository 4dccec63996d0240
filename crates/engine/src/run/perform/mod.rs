//! The effect of each action.

mod client;
mod disk;
mod formatted;
mod machine;
mod network;
mod process;
