//! Embeds the example scenarios and their data files from the subfolders, for `kraftsim examples`.

/// The relative path and the content of each file, in alphabetical order.
pub static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/files.rs"));
