//! The files in the folders beside this one, for `kraftsim examples`.

/// Each file with its path below this folder, in alphabetical order.
pub static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/files.rs"));
