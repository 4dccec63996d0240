//! Cancels simulation runs early, for example when the process receives a signal.
//!
//! Cancellation unwinds the stack up to [`unless_stopped`], so the callers in between never see an incomplete run.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

thread_local! {
    static SHOULD_STOP: Cell<fn() -> bool> = const { Cell::new(|| false) };
}

struct StopPayload;

/// Calls `body` on this thread. Returns `None` if `body` calls [`unwind_if_stopped`] while `should_stop` returns true.
///
/// State that `body` has modified may then be incomplete. Stopping needs `panic = "unwind"`, the default.
pub fn unless_stopped<R>(should_stop: fn() -> bool, body: impl FnOnce() -> R) -> Option<R> {
    let previous = SHOULD_STOP.replace(should_stop);
    let result = catch_unwind(AssertUnwindSafe(body));
    SHOULD_STOP.set(previous);
    match result {
        Ok(result) => Some(result),
        Err(payload) if payload.is::<StopPayload>() => None,
        Err(panic) => resume_unwind(panic),
    }
}

/// Unwinds to the innermost [`unless_stopped`] of this thread, if its `should_stop` returns true.
pub fn unwind_if_stopped() {
    if SHOULD_STOP.get()() {
        // Unlike `panic!`, this prints nothing.
        resume_unwind(Box::new(StopPayload));
    }
}
