//! Deprecated aliases, kept for compatibility with earlier releases.

pub use crate::WaitState as Waiting;
use crate::{Replica, WaitState, WallClock};
use determinism::{Time, deprecated_aliases};
#[doc(hidden)]
impl WallClock {
    deprecated_aliases! {
        moved_by => shifted_by(self, ms: i64) -> Self;
        gaining => with_drift(self, drift_ppm: i32, now: Time) -> Self;
        keeps_pace => is_drift_free(self) -> bool;
    }
}

#[doc(hidden)]
impl Replica {
    deprecated_aliases! {
        waiting => wait_state(&self) -> WaitState;
        answer_api_versions => api_versions_response(&self) -> crate::message::ApiVersionsResponse;
    }
}
