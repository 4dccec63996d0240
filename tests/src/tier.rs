//! Selects the size of a test. `cargo test` runs a sample of the seeds or inputs, and `.ci/long` runs all of them.

/// Returns `full` if the environment variable `KRAFTSIM_LONG` is set, and `sample` otherwise.
pub fn sample_or_full<T>(sample: T, full: T) -> T {
    match std::env::var_os("KRAFTSIM_LONG") {
        Some(_) => full,
        None => sample,
    }
}
