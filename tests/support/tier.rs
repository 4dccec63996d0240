//! Selects the size of a test by its tier. `crates/kraftsim/tests/it` shares this file.

use std::ops::Mul;

/// Whether this is the default tier. Its few cases cannot meet a test's demands on coverage, or reproduce a generated page.
pub const IS_DEFAULT: bool = !cfg!(feature = "full-tests");

/// Returns `default` in `cargo test --workspace`, `full` in `.ci/run`, and `long` in `.ci/long`.
pub fn by_tier<T>(default: T, full: T, long: T) -> T {
    if IS_DEFAULT {
        default
    } else if cfg!(feature = "long-tests") {
        long
    } else {
        full
    }
}

/// Sizes a costly test of the long tier: `usual`, or `whole` if `KRAFTSIM_OVERNIGHT` is set.
pub fn overnight<T>(usual: T, whole: T) -> T {
    match std::env::var_os("KRAFTSIM_OVERNIGHT") {
        None => usual,
        Some(_) => whole,
    }
}

/// The number of generated cases: `default`, `full`, three times that in the long tier, and `whole` overnight.
pub fn scaled<T: Copy + From<u8> + Mul<Output = T>>(default: T, full: T, whole: T) -> T {
    by_tier(default, full, overnight(full * T::from(3), whole))
}

/// Returns at most `count` evenly spaced items in the default tier, and all of them in the others.
pub fn sample<T>(count: usize, items: impl IntoIterator<Item = T>) -> Vec<T> {
    let items = Vec::from_iter(items);
    assert!(!items.is_empty(), "there is nothing to sample");
    let stride = by_tier(items.len().div_ceil(count), 1, 1);
    items.into_iter().step_by(stride).collect()
}
