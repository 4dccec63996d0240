//! The effect of each action.

mod client;
mod disk;
mod format;
mod formatted;
mod machine;
mod network;
mod process;
