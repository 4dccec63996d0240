//! Makes `cargo run`, `cargo test --workspace` and `cargo test -p CRATE` share one build.
//!
//! Cargo chooses the features of a dependency from the packages that a command selects, and compiles everything above it
//! again if they differ. This crate has no code. It asks for the union of those features, and the other crates have it as a
//! dev-dependency, which is left out of their published packages. A source check says when a feature is missing here.
