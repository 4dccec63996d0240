//! Performs scenario actions, with one module per group of commands.

mod client;
mod compound;
mod disk;
mod format;
mod formatted;
mod machine;
mod metadata;
mod network;
mod process;
mod tool;

pub(crate) use network::links_between;
