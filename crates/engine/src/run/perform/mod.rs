//! The effect of each action.

mod client;
mod disk;
mod format;
mod formatted;
mod machine;
mod metadata;
mod network;
mod process;
mod tool;
