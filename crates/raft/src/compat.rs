//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::Replica;
use crate::WaitState;
use crate::WallClock;
use determinism::Time;
#[doc(hidden)]
impl WallClock {
    #[deprecated = "use `shifted_by`"]
    #[must_use]
    pub fn moved_by(self, ms: i64) -> Self {
        self.shifted_by(ms)
    }

    #[deprecated = "use `with_drift`"]
    #[must_use]
    pub fn gaining(self, drift_ppm: i32, now: Time) -> Self {
        self.with_drift(drift_ppm, now)
    }

    #[deprecated = "use `is_drift_free`"]
    pub fn keeps_pace(self) -> bool {
        self.is_drift_free()
    }
}

#[doc(hidden)]
impl Replica {
    #[deprecated = "use `wait_state`"]
    pub fn waiting(&self) -> WaitState {
        self.wait_state()
    }

    #[deprecated = "use `api_versions_response`"]
    pub fn answer_api_versions(&self) -> crate::message::ApiVersionsResponse {
        self.api_versions_response()
    }
}
