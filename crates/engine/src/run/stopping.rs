//! Ends runs early, for a program that got a signal.

use std::cell::Cell;

use scenario::Problem;

thread_local! {
    static STOPS: Cell<fn() -> bool> = const { Cell::new(never) };
}

fn never() -> bool {
    false
}

/// How many events pass between two questions.
const EVENTS: u64 = 256;

/// Calls `runs` on this thread. All runs in it end soon after `stops` returns true.
///
/// Such a run of a scenario returns an error. The outcome of such a seed is meaningless, so the caller has to drop it.
pub fn until_stopped<R>(stops: fn() -> bool, runs: impl FnOnce() -> R) -> R {
    let before = STOPS.replace(stops);
    let result = runs();
    STOPS.set(before);
    result
}

pub(super) fn check_stopped(events: u64) -> Result<(), Problem> {
    if events.is_multiple_of(EVENTS) && STOPS.get()() {
        return Err(Problem::new(0..0, "the run was interrupted"));
    }
    Ok(())
}
