//! The two tiers of the tests. `cargo test` runs samples of the long ranges, and `.ci/long` runs them whole.

/// `sample`, or `whole` if the variable `KRAFTSIM_LONG` is set.
pub fn sample_or_whole<T>(sample: T, whole: T) -> T {
    match std::env::var_os("KRAFTSIM_LONG") {
        Some(_) => whole,
        None => sample,
    }
}
