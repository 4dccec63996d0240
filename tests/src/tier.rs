//! Selects the size of a test by its tier. `crates/kraftsim/tests/it` shares this file.

/// Returns `default` in `cargo test --workspace`, `full` in `.ci/run`, and `long` in `.ci/long`.
pub fn by_tier<T>(default: T, full: T, long: T) -> T {
    if cfg!(feature = "long-tests") {
        long
    } else if cfg!(feature = "full-tests") {
        full
    } else {
        default
    }
}
