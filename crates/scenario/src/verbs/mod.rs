//! Parsers and printers for scenario commands, with one module per group of commands.
//!
//! Reading order: [`declaration`], [`disk`], [`process`], [`time`], [`network`], [`machine`], [`client`],
//! `metadata` with `metadata_text`, [`inspection`], [`assertion`].

pub mod assertion;
pub mod client;
pub mod declaration;
pub mod disk;
pub(crate) mod environment;
pub mod inspection;
pub mod machine;
mod metadata;
mod metadata_text;
pub mod network;
pub mod process;
mod request_flaws;
pub(crate) mod syntax;
pub mod time;
