//! Makes `cargo run`, `cargo test --workspace` and `cargo test -p CRATE` share one build.
//!
//! Cargo resolves a dependency's features from the packages that a command selects, and rebuilds all of its dependents
//! if the features differ. This crate has no code. It enables the union of those features, and the other crates have it as a
//! dev-dependency, which is omitted from their published packages. `tests/source-checks` fails if a feature is missing here.
